//! The parts of `server.toml` that a new server takes over from the server that admits it.
//!
//! The admitting server reads them with [`Settings::of`], and sends them in its reply. The new
//! server writes its own `server.toml` from them. Most sections are copied as raw TOML. Listening
//! addresses can't be copied, so the new server derives its own from the ports in here.

use std::error::Error;
use std::net::SocketAddr;

use chatty_runtime::system::files;
use serde::{Deserialize, Serialize};
use toml::Table;

use crate::config::{self, Config, GuestPolicy, Https};

/// The keys of `[web]` that are the same on all servers.
const SHARED_WEB_KEYS: [&str; 4] = ["https", "acme_directory", "acme_email", "guests"];

/// The parts of `server.toml` from which the file of a new server is written. `limits`, `retention`
/// and `push` are the whole sections with those names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    /// The top-level keys that all servers share, which is only `guests`.
    pub top: Table,
    /// The keys of `[web]` that all servers share: `SHARED_WEB_KEYS`.
    pub web: Table,
    /// The keys of `[web]` that apply to one machine only, because it has its own proxy or
    /// certificate. They are left out of what a joining server receives.
    #[serde(default)]
    pub own_web: Table,
    pub limits: Table,
    pub retention: Table,
    pub push: Table,
    /// The port for HTTPS, if the servers get certificates by themselves (the key `https`).
    pub web_port: Option<u16>,
    /// Whether browsers connect to port 443, which is forwarded to `web_port` if that differs. ACME
    /// needs port 443.
    #[serde(default)]
    pub is_forwarded: bool,
    /// The root certificate of the ACME directory: the contents of the file that the key
    /// `acme_authority` names.
    pub acme_authority: Option<String>,
    /// The admitting server's IRC gateway, if it has a TCP listener.
    pub irc: Option<IrcSettings>,
}

/// What a new server's `[irc]` section is derived from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IrcSettings {
    /// The admitting server's first IRC listener.
    listen: SocketAddr,
    /// The admitting server's UDP port.
    udp_port: u16,
    allows_guests: bool,
    /// The network name that IRC clients see.
    network: String,
}

impl IrcSettings {
    fn of(config: &Config) -> Option<Self> {
        let irc = config.irc.as_ref()?;
        Some(Self {
            listen: *irc.listen.first()?,
            udp_port: config.listen.port(),
            allows_guests: irc.guests == GuestPolicy::Allowed,
            network: irc.network.clone(),
        })
    }

    /// Builds the `[irc]` section for a new server that listens for UDP on `udp`. `has_https` says
    /// whether that server gets a certificate by itself. Returns `None` if its IRC listener would
    /// be reachable from other machines without a certificate.
    pub fn section(self, udp: SocketAddr, has_https: bool) -> Option<Table> {
        let listen = if udp.ip().is_loopback() {
            // Servers on loopback share a machine, so each needs an IRC port of its own. It is as
            // far from the UDP port as on the admitting server. That offset may be negative.
            let offset = self.listen.port().wrapping_sub(self.udp_port);
            SocketAddr::new(udp.ip(), udp.port().wrapping_add(offset))
        } else if self.listen.ip().is_loopback() {
            // The admitting server offers IRC only to its own machine, and the new one does too.
            self.listen
        } else if has_https {
            SocketAddr::new(udp.ip(), self.listen.port())
        } else {
            return None;
        };

        let guests = if self.allows_guests { "yes" } else { "no" };
        let keys =
            [("listen", listen.to_string()), ("guests", guests.into()), ("network", self.network)];
        Some(keys.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

impl Settings {
    /// Replaces the settings for how the web app is reached, such as its port, proxy and
    /// certificate, with those of `other`. Only `guests` in `[web]` stays as it is.
    pub fn replace_hosting(&mut self, other: Self) {
        self.web.retain(|key, _| key == "guests");
        self.web.extend(other.web.into_iter().filter(|(key, _)| key != "guests"));
        self.own_web = other.own_web;
        self.acme_authority = other.acme_authority;
        self.web_port = other.web_port;
        self.is_forwarded = other.is_forwarded;
    }

    /// The entries of `trusted_proxies`, as they are written in the file.
    pub fn proxies(&self) -> Vec<String> {
        let value = self.own_web.get("trusted_proxies");
        // The value is a list of strings or a single string. In the first case, the value itself is
        // not a string and is filtered out. In the second, there are no list items.
        let list_items = value.and_then(toml::Value::as_array).into_iter().flatten();
        list_items.chain(value).filter_map(|item| item.as_str().map(str::to_owned)).collect()
    }

    /// Reads the settings from a server's configuration file.
    pub fn of(config: &Config) -> Result<Self, Box<dyn Error + Send + Sync>> {
        let text = files::read(&config.file)?;
        let mut top: Table = config::from_toml(&config.file, &text)?;
        let mut take_section = |name: &str| {
            let section = top.remove(name).and_then(|value| value.try_into::<Table>().ok());
            section.unwrap_or_default()
        };
        let mut web = take_section("web");
        let limits = take_section("limits");
        let retention = take_section("retention");
        let push = take_section("push");
        top.retain(|key, _| key == "guests");

        // The file's name is relative to the folder of `server.toml`.
        let folder = config.file.with_file_name("");
        let acme_authority = match web.get("acme_authority").and_then(toml::Value::as_str) {
            Some(file) => Some(files::read(&folder.join(file))?),
            None => None,
        };

        // A server that gets its certificate by itself has no machine-specific keys.
        let mut own_web = if config.web.https.is_none() { web.clone() } else { Table::new() };
        own_web.retain(|key, _| key != "guests");
        web.retain(|key, _| SHARED_WEB_KEYS.contains(&key));

        let first_web_port = config.web.listen.first().map(SocketAddr::port);
        let uses_acme = matches!(config.web.https, Some(Https::Acme(_)));
        Ok(Self {
            web_port: if web.contains_key("https") { first_web_port } else { None },
            is_forwarded: uses_acme && config.web.address.as_deref().is_some_and(has_default_port),
            acme_authority,
            irc: IrcSettings::of(config),
            own_web,
            top,
            web,
            limits,
            retention,
            push,
        })
    }
}

/// Whether an origin names no port, as in `https://chat.example.org`.
fn has_default_port(origin: &str) -> bool {
    // Without a port, the last colon is that of the scheme, or is inside an IPv6 address.
    origin.rsplit_once(':').is_some_and(|(_, after_colon)| after_colon.parse::<u16>().is_err())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_server_serves_irc_where_it_can() {
        // The new server's IRC listener, given that of the admitting server.
        let listen = |admitting: &str, udp: &str, has_https| {
            let listen = admitting.parse().unwrap();
            let network = "chatty".into();
            let irc = IrcSettings { listen, udp_port: 7400, allows_guests: false, network };
            let section = irc.section(udp.parse().unwrap(), has_https)?;
            assert_eq!(section["guests"].as_str(), Some("no"));
            section["listen"].as_str().map(str::to_owned)
        };
        assert_eq!(listen("127.0.0.1:6667", "127.0.0.1:7403", false).unwrap(), "127.0.0.1:6670");
        assert_eq!(listen("127.0.0.1:6667", "[::]:7400", true).unwrap(), "127.0.0.1:6667");
        assert_eq!(listen("10.0.0.1:6697", "[::]:7400", true).unwrap(), "[::]:6697");
        assert_eq!(listen("10.0.0.1:6697", "[::]:7400", false), None);
    }
}

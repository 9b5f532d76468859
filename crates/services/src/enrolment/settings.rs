//! The settings that a new server takes over from the one that admits it.

use std::error::Error;
use std::net::SocketAddr;

use chatty_runtime::system::files;
use serde::{Deserialize, Serialize};
use toml::Table;

use crate::config::{self, Config, GuestPolicy, Https};

/// The keys of `[web]` that are the same on all servers.
const SHARED_WEB_KEYS: [&str; 4] = ["https", "acme_directory", "acme_email", "guests"];

/// The cluster-wide parts of `server.toml`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    /// Only `guests`.
    pub top: Table,
    /// Only `SHARED_WEB_KEYS`.
    pub web: Table,
    /// The keys of `[web]` for one machine's own proxy or certificate. A joining server doesn't take them over.
    #[serde(default)]
    pub own_web: Table,
    pub limits: Table,
    pub retention: Table,
    pub push: Table,
    /// The port for HTTPS, if servers get their own certificates.
    pub web_port: Option<u16>,
    /// Whether browsers use port 443 whatever `web_port` is, because it is forwarded for ACME.
    #[serde(default)]
    pub is_forwarded: bool,
    /// The contents of the file `acme_authority`.
    pub acme_authority: Option<String>,
    /// The admitting server's IRC gateway, if it has a TCP listener.
    pub irc: Option<IrcSettings>,
}

/// What a new server's `[irc]` section is derived from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IrcSettings {
    /// The first listener.
    listen: SocketAddr,
    /// The UDP port of the same server.
    udp_port: u16,
    allows_guests: bool,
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

    /// The section for a server with this UDP address, unless it would lack a certificate. Servers on
    /// loopback share a machine, so there the IRC port keeps its distance from the UDP port.
    pub fn section(self, udp: SocketAddr, has_https: bool) -> Option<Table> {
        let listen = match (udp.ip().is_loopback(), self.listen.ip().is_loopback()) {
            (true, _) => {
                let port = udp.port().wrapping_add(self.listen.port().wrapping_sub(self.udp_port));
                SocketAddr::new(udp.ip(), port)
            }
            (false, true) => self.listen,
            (false, false) if has_https => SocketAddr::new(udp.ip(), self.listen.port()),
            (false, false) => return None,
        };
        let guests = if self.allows_guests { "yes" } else { "no" };
        let keys =
            [("listen", listen.to_string()), ("guests", guests.into()), ("network", self.network)];
        Some(keys.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

impl Settings {
    /// Takes over how the web app is reached, but not who may join in it.
    pub fn replace_hosting(&mut self, other: Self) {
        self.web.retain(|key, _| key == "guests");
        self.web.extend(other.web.into_iter().filter(|(key, _)| key != "guests"));
        self.own_web = other.own_web;
        self.acme_authority = other.acme_authority;
        self.web_port = other.web_port;
        self.is_forwarded = other.is_forwarded;
    }

    /// The trusted proxies, as the file names them.
    pub fn proxies(&self) -> Vec<String> {
        let value = self.own_web.get("trusted_proxies");
        let list = value.and_then(toml::Value::as_array).into_iter().flatten();
        list.chain(value).filter_map(|item| Some(item.as_str()?.to_owned())).collect()
    }

    /// Reads them from a server's configuration file.
    pub fn of(config: &Config) -> Result<Self, Box<dyn Error + Send + Sync>> {
        let text = files::read(&config.file)?;
        let mut top: Table = config::from_toml(&config.file, &text)?;
        let mut section = |name| top.remove(name).and_then(|value| value.try_into::<Table>().ok());
        let [mut web, limits, retention, push] =
            ["web", "limits", "retention", "push"].map(|name| section(name).unwrap_or_default());
        let authority = web.get("acme_authority").and_then(toml::Value::as_str);
        let authority =
            authority.map(|file| files::read(&config.file.with_file_name("").join(file)));
        let web_port = config.web.listen.first().map(SocketAddr::port);
        top.retain(|key, _| key == "guests");

        let mut own_web = web.clone();
        own_web.retain(|key, _| key != "guests" && config.web.https.is_none());
        web.retain(|key, _| SHARED_WEB_KEYS.contains(&key));

        Ok(Self {
            web_port: web_port.filter(|_| web.contains_key("https")),
            is_forwarded: matches!(config.web.https, Some(Https::Acme(_)))
                && config
                    .web
                    .address
                    .as_deref()
                    .and_then(|address| address.rsplit_once(':'))
                    .is_some_and(|(_, port)| port.parse::<u16>().is_err()),
            acme_authority: authority.transpose()?,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_server_serves_irc_where_it_can() {
        let listen = |first: &str, udp: &str, has_https| {
            let listen = first.parse().unwrap();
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

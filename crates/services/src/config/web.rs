//! Reads the `[web]` section of `server.toml` into a [`Web`].
//!
//! The section configures a server's TCP listeners and their certificate for browsers. The
//! listeners serve the web app, and also native clients on networks that block UDP.
//!
//! An *origin* here is a web origin: a scheme, a host and an optional port, such as
//! `https://chat.example.org`. The origin at which people open a server's web app is called its
//! *page*, or its web address.
//!
//! Reading a key removes it from its `Section`. The text after the key's name in such a call is an
//! example for error messages, not a default. The call returns the value and its location in the
//! file (`at`), from which an error is built.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use chatty_core::id::ServerName;
pub use chatty_core::io::GuestPolicy;

use super::reader::Section;
use super::{Config, ConfigError, Proxies, keys};

/// The default ACME directory.
const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

/// The `[web]` section: how a server is reached over TCP.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Web {
    /// The addresses to listen on. If empty, there is no web app and no TCP fallback.
    pub listen: Vec<SocketAddr>,
    /// The public origin of this server's web app: `https://`, a host and an optional port.
    pub address: Option<String>,
    /// How the server gets a certificate for browsers by itself. `None` if it does not.
    pub https: Option<Https>,
    /// The certificate presented to browsers, if the operator provides it.
    pub certificate: Option<Certificate>,
    /// The proxies whose `X-Forwarded-For` header is trusted.
    pub trusted_proxies: Proxies,
    /// Whether people without an account may join in the web app.
    pub guests: GuestPolicy,
    /// The origin of each server's web app, in the order of `[[servers]]`. An entry is `None` if
    /// that server is not known to have a web app.
    pub addresses: Vec<Option<String>>,
}

impl Web {
    /// Whether other machines can reach the web app, directly or through a proxy.
    pub(super) fn is_public(&self) -> bool {
        !self.trusted_proxies.is_empty()
            || self.listen.iter().any(|address| !address.ip().is_loopback())
            || self.address.as_ref().is_some_and(|page| page.starts_with("https://"))
    }

    /// Returns the TCP addresses that this server announces to native clients.
    ///
    /// `udp` is the address on which the server listens for UDP, and `listed_address` is its
    /// `host:port` in the list of servers. The result omits the addresses that clients try anyway:
    /// `listed_address` itself, and port 443 on the same host.
    pub(crate) fn tcp_addresses(&self, udp: SocketAddr, listed_address: &str) -> Vec<String> {
        let (host, _port) = listed_address.rsplit_once(':').unwrap_or((listed_address, ""));

        let mut addresses = Vec::new();
        for listener in &self.listen {
            let ip = listener.ip();
            let address = if ip.is_unspecified() || ip == udp.ip() {
                // The listener covers the IP address that UDP uses, so the listed host leads to it.
                // The machine's own IP address would be wrong behind NAT.
                format!("{host}:{}", listener.port())
            } else if ip.to_canonical().is_loopback() && !is_loopback(host) {
                // A loopback address is useless to other machines.
                continue;
            } else {
                listener.to_string()
            };

            if address != listed_address && address != format!("{host}:443") {
                addresses.push(address);
            }
        }
        addresses
    }
}

impl Config {
    /// Each server's name with the origin of its web app, or with `None` if it is not known to have
    /// a web app.
    pub(crate) fn web_addresses(&self) -> impl Iterator<Item = (ServerName, Option<String>)> {
        let names = self.servers.iter().map(|server| server.name.clone());
        names.zip(self.web.addresses.clone())
    }
}

/// How a server gets and renews its certificate for browsers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Https {
    /// From a certificate authority, by ACME (RFC 8555).
    Acme(Acme),
    /// From the cluster's own root certificate, which users install on their devices.
    Private,
}

/// The certificate authority from which a server orders its certificate by ACME.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acme {
    /// The URL of the authority's ACME directory.
    pub directory: String,
    /// The file with a root certificate to trust for that URL, instead of the system's.
    pub authority: Option<PathBuf>,
    /// The contact address for the server's account at the authority.
    pub email: Option<String>,
}

/// The files of a certificate that browsers trust.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The certificate and its intermediates.
    pub chain: PathBuf,
    /// The certificate's private key.
    pub key: PathBuf,
}

/// A `[[servers]]` entry, with the fields needed to find its web app.
pub(super) struct ListedServer {
    /// Whether this is the server whose configuration is being read.
    pub(super) is_me: bool,
    /// The server's UDP address, as `host:port`.
    pub(super) addr: String,
    /// The origin of the server's web app, if the entry names one.
    pub(super) page: Option<String>,
}

/// Reads the `[web]` section from `top`, the top level of the file. `udp` is the address on which
/// this server listens for UDP, and `servers` are all servers, including this one.
pub(super) fn web(
    top: &mut Section<'_>,
    udp: SocketAddr,
    servers: &[ListedServer],
) -> Result<Web, ConfigError> {
    let mut section = top.section("web", keys::WEB)?;
    let listen = listeners(&mut section, udp)?;
    let address = match section.optional_text("address", "https://chat.example.org")? {
        None => servers.iter().find(|server| server.is_me).and_then(|own| own.page.clone()),
        Some((text, at)) => Some(page(&text).map_err(|problem| at.error(problem))?),
    };
    let certificate = certificate(&mut section)?;
    let has_listener = !listen.is_empty();
    let https = https(&mut section, certificate.is_some(), has_listener)?;
    let trusted_proxies = trusted_proxies(&mut section)?;

    // This server's web app is at the configured address, or else at its loopback listener. Without
    // any listener, there is no web app.
    let loopback_listener = listen.iter().find(|listener| listener.ip().is_loopback());
    let loopback_page = loopback_listener.map(|listener| format!("http://{listener}"));
    let own_page = if has_listener { address.clone().or(loopback_page) } else { None };
    let addresses = servers
        .iter()
        .map(|server| if server.is_me { own_page.clone() } else { web_address_of(server) })
        .collect();

    // `guests` is read last, because its default depends on the other keys.
    let web =
        Web { listen, address, https, certificate, trusted_proxies, addresses, ..Web::default() };
    let default = if web.is_public() { GuestPolicy::Refused } else { GuestPolicy::Allowed };
    Ok(Web { guests: guests(&mut section, default)?, ..web })
}

/// Reads `listen`. By default, only a server whose UDP address is on loopback listens on TCP.
fn listeners(section: &mut Section<'_>, udp: SocketAddr) -> Result<Vec<SocketAddr>, ConfigError> {
    let example = "\"0.0.0.0:443\"";
    let Some(texts) = section.texts("listen", example)? else {
        return Ok(if udp.ip().is_loopback() { vec![udp] } else { Vec::new() });
    };

    let mut addresses = Vec::new();
    for (text, at) in texts {
        match text.parse::<SocketAddr>() {
            Ok(address) if address.port() != 0 => addresses.push(address),
            _ => {
                let problem = format!("{text:?} is not address:port; use one as in [{example}]");
                return Err(at.error(problem));
            }
        }
    }
    Ok(addresses)
}

/// Reads `trusted_proxies` and `direct_address`. The latter is an origin that the proxies forward
/// to this server alone, so it is an error without them.
fn trusted_proxies(section: &mut Section<'_>) -> Result<Proxies, ConfigError> {
    let mut trusted_proxies = Proxies::default();
    for (text, at) in section.texts("trusted_proxies", "\"127.0.0.1\"")?.unwrap_or_default() {
        trusted_proxies.add(&text).map_err(|problem| at.error(problem))?;
    }

    if let Some((text, at)) = section.optional_text("direct_address", "https://s1.example.org")? {
        if trusted_proxies.is_empty() {
            return Err(at.error("it has no effect without trusted_proxies; add that or remove it"));
        }
        trusted_proxies.direct_address = Some(page(&text).map_err(|problem| at.error(problem))?);
    }
    Ok(trusted_proxies)
}

/// Reads `https`, and the `acme_…` keys that belong to it. Returns `None` if `https` is not set.
fn https(
    section: &mut Section<'_>,
    has_certificate: bool,
    has_listener: bool,
) -> Result<Option<Https>, ConfigError> {
    let https = match section.optional_text("https", "acme")? {
        None => None,
        Some((_, at)) if has_certificate => {
            return Err(at.error("it conflicts with certificate and key; remove one or the other"));
        }
        Some((_, at)) if !has_listener => {
            return Err(at.error("it needs a listener; add a line such as listen = [\"[::]:443\"]"));
        }
        Some((text, at)) => match text.to_lowercase().as_str() {
            "acme" => Some(Https::Acme(acme(section)?)),
            "private" => Some(Https::Private),
            _ => {
                return Err(at.error(format!("{text:?} is not valid; use \"acme\" or \"private\"")));
            }
        },
    };

    // With `https = "acme"`, these keys were removed above. Any that remain would have no effect.
    for key in ["acme_directory", "acme_authority", "acme_email"] {
        if let Some((at, _)) = section.take(key) {
            return Err(
                at.error("it has no effect without https = \"acme\"; add that or remove it")
            );
        }
    }
    Ok(https)
}

/// Reads the `acme_…` keys. A file name is relative to the folder of the configuration file.
fn acme(section: &mut Section<'_>) -> Result<Acme, ConfigError> {
    let folder = section.file().parent().unwrap_or(Path::new("."));
    let directory = match section.optional_text("acme_directory", LETS_ENCRYPT)? {
        None => LETS_ENCRYPT.to_owned(),
        // The ACME library panics on a URL that it cannot parse.
        Some((url, _)) if url.starts_with("https://") && url.parse::<hyper::Uri>().is_ok() => url,
        Some((url, at)) => {
            return Err(at.error(format!("{url:?} is not an HTTPS URL such as {LETS_ENCRYPT:?}")));
        }
    };

    let authority_file = section.optional_text("acme_authority", "acme-root.pem")?;
    let authority = authority_file.map(|(file, _)| folder.join(file));

    let email = match section.optional_text("acme_email", "admin@example.org")? {
        None => None,
        Some((email, _)) if email.contains('@') => Some(email),
        Some((email, at)) => return Err(at.error(format!("{email:?} is not an email address"))),
    };
    Ok(Acme { directory, authority, email })
}

/// Reads `certificate` and `key`, which must be set together. Returns `None` if neither is set.
fn certificate(section: &mut Section<'_>) -> Result<Option<Certificate>, ConfigError> {
    let folder = section.file().parent().unwrap_or(Path::new("."));
    if let Some((chain, _)) = section.optional_text("certificate", "fullchain.pem")? {
        let (key, _) = section.text("key", "privkey.pem")?;
        return Ok(Some(Certificate { chain: folder.join(chain), key: folder.join(key) }));
    }

    match section.optional_text("key", "privkey.pem")? {
        None => Ok(None),
        Some((_, at)) => Err(at.error(
            "a key needs its certificate; add a line such as certificate = \"fullchain.pem\"",
        )),
    }
}

/// Reads the key `guests`, which the top level and `[irc]` have too. Returns `default` if it is not
/// set.
pub(super) fn guests(
    section: &mut Section<'_>,
    default: GuestPolicy,
) -> Result<GuestPolicy, ConfigError> {
    let is_allowed = section.boolean("guests", default == GuestPolicy::Allowed)?;
    Ok(if is_allowed { GuestPolicy::Allowed } else { GuestPolicy::Refused })
}

/// The origin of another server's web app: the one in its entry, or else the default on loopback.
fn web_address_of(server: &ListedServer) -> Option<String> {
    server.page.clone().or_else(|| loopback_origin(&server.addr))
}

/// The default origin of the web app of a server whose UDP address is `addr`. `None` unless that
/// address is on loopback.
pub(crate) fn loopback_origin(addr: &str) -> Option<String> {
    let socket: SocketAddr = addr.parse().ok()?;
    socket.ip().is_loopback().then(|| format!("http://{addr}"))
}

/// Checks the origin of a web app, and normalizes it as browsers do: in lowercase, and without the
/// default port. For example, `HTTPS://Chat.Example.org:443/` becomes `https://chat.example.org`.
/// Plain `http://` is accepted only on loopback.
///
/// # Errors
/// The text is not such an origin. The error says what is wrong and how to fix it.
#[doc(hidden)]
pub fn page(text: &str) -> Result<String, String> {
    let invalid = |problem: &str| {
        Err(format!(
            "{text:?} {problem}; use the address that people open, as in \
             \"https://chat.example.org\""
        ))
    };
    let lower = text.to_ascii_lowercase();
    let Some((scheme, rest)) = lower.split_once("://") else {
        return invalid("does not begin with https://");
    };

    let host_and_port = rest.strip_suffix('/').unwrap_or(rest);
    let (host, port) = match host_and_port.rsplit_once(':') {
        // The last colon may be inside a bracketed IPv6 address.
        Some((host, port)) if !port.ends_with(']') => (host, Some(port)),
        _ => (host_and_port, None),
    };
    if !is_valid_host(host) || port.is_some_and(|port| !is_valid_port(port)) {
        return invalid("must contain only a host and an optional port");
    }

    let default_port = match scheme {
        "https" => "443",
        "http" if is_loopback(host) => "80",
        "http" => return invalid("is not encrypted"),
        _ => return invalid("does not begin with https://"),
    };
    let port = port.map(|port| port.trim_start_matches('0'));
    match port.filter(|port| *port != default_port) {
        Some(port) => Ok(format!("{scheme}://{host}:{port}")),
        None => Ok(format!("{scheme}://{host}")),
    }
}

/// Whether this is a host name, an IPv4 address, or an IPv6 address in brackets.
fn is_valid_host(host: &str) -> bool {
    if let Some(inner) = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        return inner.parse::<std::net::Ipv6Addr>().is_ok();
    }
    !host.is_empty()
        && host.bytes().all(|c| c.is_ascii_alphanumeric() || matches!(c, b'.' | b'-' | b'_'))
}

fn is_valid_port(port: &str) -> bool {
    // `parse` alone would accept a leading `+`.
    port.bytes().all(|c| c.is_ascii_digit()) && port.parse::<u16>().is_ok_and(|port| port != 0)
}

/// Whether `host` is `localhost` or a loopback IP address. An IPv6 address may be in brackets.
pub(crate) fn is_loopback(host: &str) -> bool {
    let address = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.to_canonical().is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origins_are_normalized_as_in_browsers() {
        let good = [
            ("https://chat.example.org", "https://chat.example.org"),
            ("HTTPS://Chat.Example.org:443/", "https://chat.example.org"),
            ("https://chat.example.org:0443", "https://chat.example.org"),
            ("https://[2001:db8::1]:8443", "https://[2001:db8::1]:8443"),
            ("http://127.0.0.1:7400", "http://127.0.0.1:7400"),
            ("http://localhost:80/", "http://localhost"),
            ("http://[::1]:7400", "http://[::1]:7400"),
        ];
        for (given, normalized) in good {
            assert_eq!(page(given).as_deref(), Ok(normalized));
        }
    }

    #[test]
    fn tcp_addresses_omit_defaults_and_unreachable_loopback() {
        let announced = |udp: &str, listed: &str, listen: &[&str]| {
            let listen = listen.iter().map(|address| address.parse().unwrap()).collect();
            let web = Web { listen, ..Web::default() };
            web.tcp_addresses(udp.parse().unwrap(), listed).join(" ")
        };
        let udp = "10.0.0.1:7400";
        let listed = "chat.example.org:7400";
        assert_eq!(announced(udp, listed, &["0.0.0.0:7400", "10.0.0.1:443", "127.0.0.1:80"]), "");
        let elsewhere = announced(udp, listed, &["0.0.0.0:8443", "10.0.0.1:22", "192.0.2.7:443"]);
        assert_eq!(elsewhere, "chat.example.org:8443 chat.example.org:22 192.0.2.7:443");
        let loopback = "127.0.0.1:7400";
        assert_eq!(announced(loopback, loopback, &[loopback, "[::1]:8443"]), "[::1]:8443");
    }

    #[test]
    fn invalid_origin_is_reported_with_an_example() {
        let bad = [
            "chat.example.org",
            "ftp://chat.example.org",
            "http://chat.example.org",
            "https://",
            "https://a b",
            "https://chat.example.org/chat",
            "https://chat.example.org:0",
            "https://me@chat.example.org",
            "https://a;script-src",
        ];
        for given in bad {
            let error = page(given).unwrap_err();
            assert!(error.contains("as in \"https://chat.example.org\""), "{error}");
        }
    }
}

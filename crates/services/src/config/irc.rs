//! The `[irc]` section: the IRC gateway.

use std::net::SocketAddr;

use chatty_core::id::ServerName;

use super::reader::Section;
use super::web::{self, GuestPolicy, Web};
use super::{ConfigError, keys};

/// The longest server or network name. RFC 2812 sets this limit for the former.
const NAME_BYTES_MAX: usize = 63;

/// The IRC gateway's settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Irc {
    /// The TCP addresses to listen on. If empty, IRC is only served over the web app's WebSocket.
    pub listen: Vec<SocketAddr>,
    /// Whether people can connect without logging in, and register.
    pub guests: GuestPolicy,
    /// What IRC clients call this server.
    pub server_name: String,
    /// What IRC clients call the cluster.
    pub network: String,
}

/// Reads the section of the server with this name. Without `listen`, the gateway is off.
pub(super) fn irc(
    top: &mut Section<'_>,
    name: &ServerName,
    web: &Web,
) -> Result<Option<Irc>, ConfigError> {
    let mut given = top.section("irc", keys::IRC)?;
    let Some(addresses) = given.texts("listen", "\"[::]:6697\"")? else {
        let reason = "it has no effect without listen; add a line such as listen = [\"[::]:6697\"]";
        return keys::IRC
            .iter()
            .find_map(|key| given.take(key))
            .map_or(Ok(None), |(at, _)| Err(at.error(reason)));
    };

    let mut listen = Vec::new();
    for (text, at) in addresses {
        let Some(address) = text.parse::<SocketAddr>().ok().filter(|address| address.port() != 0)
        else {
            return Err(at.error(format!("{text:?} is not address:port, as in \"[::]:6697\"")));
        };
        if !address.ip().is_loopback() && web.https.is_none() && web.certificate.is_none() {
            return Err(at.error(format!(
                "IRC on {address} needs TLS, which uses the web app's certificate; set https or \
                 certificate in [web], or listen on 127.0.0.1"
            )));
        }
        if web.listen.contains(&address) {
            return Err(at.error(format!("the web app listens on {address}; use another port")));
        }
        listen.push(address);
    }

    // The web app's listeners serve IRC too.
    let is_open = web.guests == GuestPolicy::Allowed
        && !web.is_public()
        && listen.iter().all(|address| address.ip().is_loopback());
    let default = if is_open { GuestPolicy::Allowed } else { GuestPolicy::Refused };
    let guests = web::guests(&mut given, default)?;

    let server_name = match given.optional_text("server_name", "irc.example.org")? {
        None => format!("{name}.chatty"),
        // Clients tell a server from a user by the dot.
        Some((text, _)) if is_name(&text) && text.contains('.') => text,
        Some((text, at)) => {
            return Err(at.error(format!(
                "{text:?} is not a host name with a dot, as in \"irc.example.org\""
            )));
        }
    };

    let network = match given.optional_text("network", "Example")? {
        None => "chatty".to_owned(),
        Some((text, _)) if is_name(&text) => text,
        Some((text, at)) => {
            return Err(at.error(format!(
                "{text:?} is not valid; use 1 to {NAME_BYTES_MAX} of a-z, A-Z, 0-9, '.' and '-'"
            )));
        }
    };
    Ok(Some(Irc { listen, guests, server_name, network }))
}

fn is_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-'))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config;

    const LOCAL: &str = "listen = '127.0.0.1:6667'";

    fn read(web: &str, irc: &str) -> Result<Option<Irc>, String> {
        let text = format!(
            "name = 's1'\nlisten = '127.0.0.1:7400'\ndata = ''\ncertificate = ''\nkey = ''\n\
             authority = ''\ntoken_key = ''\nservers = [{{ name = 's1', addr = '127.0.0.1:7400' }}]\n\
             [web]\n{web}\n[irc]\n{irc}"
        );
        config::parse(Path::new("f"), &text)
            .map(|parsed| parsed.irc)
            .map_err(|error| error.to_string())
    }

    #[test]
    fn gateway_is_off_without_listen() {
        assert_eq!(read("", ""), Ok(None));
        let irc = read("", LOCAL).unwrap().unwrap();
        assert_eq!((&*irc.server_name, &*irc.network), ("s1.chatty", "chatty"));
    }

    #[test]
    fn guests_are_allowed_by_default_only_on_loopback() {
        for (web, irc, is_allowed) in [
            ("", LOCAL, true),
            ("guests = 'no'", LOCAL, false),
            ("address = 'https://a.example'\nguests = 'yes'", LOCAL, false),
            ("https = 'private'", "listen = '[::]:6697'", false),
            ("https = 'private'", "listen = '[::]:6697'\nguests = 'yes'", true),
        ] {
            let guests = read(web, irc).unwrap().unwrap().guests;
            assert_eq!(guests == GuestPolicy::Allowed, is_allowed, "{web} {irc}");
        }
    }

    #[test]
    fn errors_name_the_key_and_the_fix() {
        for (keys, expected) in [
            ("guests = 'yes'", "irc.guests: it has no effect without listen"),
            ("listen = '6667'", "irc.listen: \"6667\" is not address:port"),
            ("listen = '0.0.0.0:6667'", "needs TLS"),
            ("listen = '127.0.0.1:7400'", "use another port"),
            ("listen = []\nserver_name = 'irc'", "not a host name with a dot"),
            ("listen = []\nnetwork = 'a b'", "irc.network: \"a b\" is not valid"),
        ] {
            let error = read("", keys).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}

//! The `[monitoring]` section: a separate listener for `/health` and `/metrics`.

use std::net::{IpAddr, SocketAddr};

use ipnet::IpNet;

use super::reader::Section;
use super::{ConfigError, keys};

/// Loopback and the private ranges, including the one that VPNs such as Tailscale use.
const PRIVATE: [&str; 7] = [
    "127.0.0.0/8",
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "::1/128",
    "fc00::/7",
];

/// The monitoring listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Monitoring {
    /// Its TCP address, if there is one.
    pub listen: Option<SocketAddr>,
    /// The networks that it answers.
    allow: Vec<IpNet>,
}

impl Monitoring {
    /// Whether the listener answers this address.
    pub fn allows(&self, address: IpAddr) -> bool {
        self.allow.iter().any(|network| network.contains(&address.to_canonical()))
    }
}

/// Reads the section.
pub(super) fn monitoring(top: &mut Section<'_>) -> Result<Monitoring, ConfigError> {
    let mut given = top.section("monitoring", keys::MONITORING)?;
    let listen = given.optional_text("listen", "127.0.0.1:9740")?.map(|(text, at)| {
        let address = text.parse::<SocketAddr>().ok().filter(|address| address.port() != 0);
        address.ok_or_else(|| {
            at.error(format!("{text:?} is not address:port, as in \"127.0.0.1:9740\""))
        })
    });

    let allow = match given.texts("allow", "\"10.0.0.9\"")? {
        None => PRIVATE.iter().filter_map(|text| network(text)).collect(),
        Some(texts) => {
            let networks = texts.into_iter().map(|(text, at)| {
                network(&text).ok_or_else(|| {
                    at.error(format!(
                        "{text:?} is not an IP address or a network, as in \"10.0.0.9\" or \"10.0.0.0/24\""
                    ))
                })
            });
            networks.collect::<Result<_, _>>()?
        }
    };
    Ok(Monitoring { listen: listen.transpose()?, allow })
}

fn network(text: &str) -> Option<IpNet> {
    let single = text.parse().map(|address: IpAddr| address.to_canonical().into());
    single.or_else(|_| text.parse()).ok()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    fn read(keys: &str) -> Result<Monitoring, ConfigError> {
        let file = Path::new("server.toml");
        let text = format!("[monitoring]\n{keys}");
        monitoring(&mut Section::parse_file(Source { file, text: &text }, &["monitoring"])?)
    }

    #[test]
    fn only_private_networks_are_allowed_unless_others_are_listed() {
        let addresses = ["::1", "::ffff:192.168.1.2", "203.0.113.7", "2001:db8::1"];
        let allowed =
            |keys| addresses.map(|text| read(keys).unwrap().allows(text.parse().unwrap()));
        assert_eq!(allowed(""), [true, true, false, false]);
        assert_eq!(
            allowed("allow = [\"203.0.113.7\", \"2001:db8::/32\"]"),
            [false, false, true, true]
        );
    }

    #[test]
    fn errors_name_the_key() {
        for (keys, key) in [("listen = \"9740\"", "listen"), ("allow = \"lan\"", "allow")] {
            let error = read(keys).unwrap_err().to_string();
            assert!(error.contains(&format!("line 2: monitoring.{key}: ")), "{error}");
        }
    }
}

//! Reads the `[monitoring]` section of `server.toml`. It configures a separate HTTP listener for
//! `/health` and `/metrics`, and the networks that may use it.

use std::net::{IpAddr, SocketAddr};

use ipnet::IpNet;

use super::reader::{KeyLocation, Section};
use super::{ConfigError, keys};

/// The default of `allow`: loopback and the private ranges, including the one that VPNs such as
/// Tailscale use.
const PRIVATE_NETWORKS: [&str; 7] = [
    "127.0.0.0/8",
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "::1/128",
    "fc00::/7",
];

/// The settings of the monitoring listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Monitoring {
    /// The TCP address to listen on. `None` turns the listener off.
    pub listen: Option<SocketAddr>,
    /// The networks whose requests the listener answers.
    allow: Vec<IpNet>,
}

impl Monitoring {
    /// Whether the listener answers requests from `address`.
    pub fn allows(&self, address: IpAddr) -> bool {
        self.allow.iter().any(|network| network.contains(&address.to_canonical()))
    }
}

/// Reads the section from the file's top level.
pub(super) fn read_section(top: &mut Section<'_>) -> Result<Monitoring, ConfigError> {
    let mut section = top.section("monitoring", keys::MONITORING)?;

    // The second arguments are examples for error messages. Each text comes with its location.
    let listen_text = section.optional_text("listen", "127.0.0.1:9740")?;
    let allow_texts = section.texts("allow", "\"10.0.0.9\"")?;

    let allow = match allow_texts {
        None => PRIVATE_NETWORKS.iter().filter_map(|text| parse_network(text)).collect(),
        Some(texts) => parse_allow(texts)?,
    };
    let listen = match listen_text {
        None => None,
        Some((text, at)) => Some(parse_listen(&text, &at)?),
    };
    Ok(Monitoring { listen, allow })
}

/// Parses the value of `listen`, which is at the location `at` in the file.
fn parse_listen(text: &str, at: &KeyLocation<'_>) -> Result<SocketAddr, ConfigError> {
    match text.parse::<SocketAddr>() {
        Ok(address) if address.port() != 0 => Ok(address),
        _ => Err(at.error(format!("{text:?} is not address:port, as in \"127.0.0.1:9740\""))),
    }
}

/// Parses the entries of `allow`.
fn parse_allow(texts: Vec<(String, KeyLocation<'_>)>) -> Result<Vec<IpNet>, ConfigError> {
    let mut networks = Vec::new();
    for (text, at) in texts {
        let Some(network) = parse_network(&text) else {
            return Err(at.error(format!(
                "{text:?} is not an IP address or a network, as in \"10.0.0.9\" or \"10.0.0.0/24\""
            )));
        };
        networks.push(network);
    }
    Ok(networks)
}

/// Parses a network in CIDR notation, or a single address as a network of one.
fn parse_network(text: &str) -> Option<IpNet> {
    match text.parse::<IpAddr>() {
        Ok(address) => Some(IpNet::from(address.to_canonical())),
        Err(_) => text.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::reader::Source;

    /// Reads a section that has these lines.
    fn read(lines: &str) -> Result<Monitoring, ConfigError> {
        let file = Path::new("server.toml");
        let text = format!("[monitoring]\n{lines}");
        read_section(&mut Section::parse_file(Source { file, text: &text }, &["monitoring"])?)
    }

    #[test]
    fn only_private_networks_are_allowed_unless_others_are_listed() {
        let addresses = ["::1", "::ffff:192.168.1.2", "203.0.113.7", "2001:db8::1"];
        let allowed =
            |lines| addresses.map(|text| read(lines).unwrap().allows(text.parse().unwrap()));
        assert_eq!(allowed(""), [true, true, false, false]);
        assert_eq!(
            allowed("allow = [\"203.0.113.7\", \"2001:db8::/32\"]"),
            [false, false, true, true]
        );
    }

    #[test]
    fn errors_name_the_key() {
        for (lines, key) in [("listen = \"9740\"", "listen"), ("allow = \"lan\"", "allow")] {
            let error = read(lines).unwrap_err().to_string();
            assert!(error.contains(&format!("line 2: monitoring.{key}: ")), "{error}");
        }
    }
}

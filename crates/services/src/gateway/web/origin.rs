//! Checks the `Host` and `Origin` headers of requests, and finds a client's address behind a proxy.
//!
//! Other websites must not be able to use this server. Browsers let their pages open sockets to
//! this machine, so `Origin` is checked. Their names can also be pointed at this machine (DNS
//! rebinding), so `Host` is checked too.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

use chatty_core::id::ServerName;
use hyper::HeaderMap;
use hyper::header::{AsHeaderName, HOST, ORIGIN};

use crate::config::{Proxies, is_loopback};

const FORWARDED_FOR: &str = "x-forwarded-for";

/// This server's host names and the web origins of its cluster.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Origins {
    name: ServerName,
    hosts: BTreeSet<String>,
    origins: BTreeSet<String>,
}

impl Origins {
    pub(super) fn new<'a>(
        name: ServerName,
        hosts: impl Iterator<Item = &'a str>,
        origins: impl Iterator<Item = &'a str>,
    ) -> Self {
        let hosts = hosts.map(str::to_ascii_lowercase).collect();
        Self { name, hosts, origins: origins.map(normalize).collect() }
    }

    /// Returns the requested host if it names this server. `local` is the connection's local
    /// address.
    ///
    /// # Errors
    /// Why the request is refused.
    pub(super) fn host<'a>(
        &self,
        headers: &'a HeaderMap,
        local: SocketAddr,
    ) -> Result<&'a str, String> {
        let host = single_header(headers, HOST)
            .ok_or("the request must have exactly one `Host` header")?;
        let name = host_of(host).to_ascii_lowercase();
        let local = local.ip().to_canonical();
        let is_local_address =
            name.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip == local);
        let is_over_loopback = is_loopback(&name) && local.is_loopback();
        if is_local_address || is_over_loopback || self.hosts.contains(&name) {
            return Ok(host);
        }

        Err(format!(
            "{} does not serve the host {name:?}; to allow it, set address in the [web] section of its server.toml",
            self.name
        ))
    }

    /// Whether the origin `page` belongs to the cluster, or to `host`, the name by which the
    /// request reached this server.
    pub(super) fn contains(&self, page: &str, host: &str) -> bool {
        let is_own = |scheme: &str| {
            let own = page.strip_prefix(scheme).and_then(|rest| rest.strip_prefix("://"));
            own.is_some_and(|own| own.eq_ignore_ascii_case(host))
        };
        // This server serves plain HTTP only to its own machine.
        is_own("https")
            || (is_loopback_authority(host) && is_own("http"))
            || self.origins.contains(&normalize(page))
    }

    /// Returns the request's origin, if it has one. It must belong to the cluster or to `host`,
    /// which is this server.
    ///
    /// # Errors
    /// Why the request is refused.
    pub(super) fn origin<'a>(
        &self,
        headers: &'a HeaderMap,
        host: &str,
    ) -> Result<Option<&'a str>, String> {
        if !headers.contains_key(ORIGIN) {
            return Ok(None); // not a browser
        }
        let page = single_header(headers, ORIGIN).unwrap_or_default();
        if self.contains(page, host) {
            return Ok(Some(page));
        }

        Err(format!(
            "the origin {page:?} does not belong to this cluster; to allow it, set it as page under \
             [[servers]] in the server.toml of {}",
            self.name
        ))
    }
}

/// Returns the client's address: that of the connection, or the one that a trusted proxy reports.
pub(super) fn client_address(peer: IpAddr, headers: &HeaderMap, trusted: &Proxies) -> IpAddr {
    let mut client = peer.to_canonical();
    let values = headers.get_all(FORWARDED_FOR).iter().filter_map(|value| value.to_str().ok());
    let list: Vec<&str> = values.flat_map(|value| value.split(',')).collect();

    // Each proxy appends its peer, so read from the end. Anything that the client supplied comes
    // first.
    for hop in list.into_iter().rev() {
        if !trusted.contains(&client) {
            break;
        }
        let hop = hop.trim();
        let without_port = hop.trim_matches(['[', ']']).parse::<IpAddr>();
        let with_port = hop.parse::<SocketAddr>().map(|address| address.ip());
        let Ok(next) = without_port.or(with_port) else { break };
        client = next.to_canonical();
    }
    client
}

/// Whether the request has a header that a proxy adds.
pub(super) fn is_forwarded(headers: &HeaderMap) -> bool {
    [FORWARDED_FOR, "x-forwarded-host", "forwarded", "via"]
        .iter()
        .any(|name| headers.contains_key(*name))
}

/// Returns the value of a header that occurs exactly once.
fn single_header(headers: &HeaderMap, name: impl AsHeaderName) -> Option<&str> {
    let mut values = headers.get_all(name).iter();
    let value = values.next()?.to_str().ok()?;
    if values.next().is_some() {
        return None;
    }
    Some(value)
}

/// Whether a host, with or without a port, is loopback.
pub(super) fn is_loopback_authority(authority: &str) -> bool {
    is_loopback(&host_of(authority).to_ascii_lowercase())
}

/// Strips the port from `host:port`. An IPv6 address keeps its brackets.
pub(super) fn host_of(authority: &str) -> &str {
    match authority.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => host,
        _ => authority,
    }
}

/// Normalizes an origin, treating all loopback names as the same.
fn normalize(page: &str) -> String {
    let page = page.to_ascii_lowercase();
    let Some((scheme, authority)) = page.split_once("://") else { return page };
    let host = host_of(authority);
    if !is_loopback(host) {
        return page;
    }

    let port_suffix = authority.get(host.len()..).unwrap_or_default();
    format!("{scheme}://localhost{port_suffix}")
}

#[cfg(test)]
mod tests {
    use hyper::header::{HeaderName, HeaderValue};

    use super::*;
    use crate::gateway::web::site::tests::fixed_site;

    /// The origins of `s1` at this address, with this `[web]` section.
    fn origins(addr: &str, web: &str) -> Origins {
        fixed_site(addr, web).allowed
    }

    fn headers(given: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for &(name, value) in given {
            headers.append(HeaderName::from_static(name), HeaderValue::from_str(value).unwrap());
        }
        headers
    }

    #[test]
    fn only_own_host_names_are_accepted() {
        let here = origins("127.0.0.1:7400", "");
        let there = origins("10.0.0.1:7400", "address = \"https://chat.example.org\"");
        let knows = |origins: &Origins, local: &str, host: &str| {
            origins.host(&headers(&[("host", host)]), local.parse().unwrap()).is_ok()
        };
        for host in ["127.0.0.1:7400", "localhost:7400", "[::1]:7400", "LOCALHOST", "127.0.0.1:9"] {
            assert!(knows(&here, "127.0.0.1:7400", host), "{host}");
            assert!(!knows(&there, "10.0.0.1:443", host), "{host}");
        }
        for host in ["chat.example.org", "Chat.Example.org:443", "10.0.0.1:7400"] {
            assert!(knows(&there, "10.0.0.1:443", host), "{host}");
        }
        for host in
            ["evil.example", "chat.example.org.evil.example", "10.0.0.2", "", "localhost.evil"]
        {
            assert!(!knows(&here, "127.0.0.1:7400", host), "{host}");
            assert!(!knows(&there, "10.0.0.1:443", host), "{host}");
        }
        let twice = headers(&[("host", "localhost"), ("host", "evil.example")]);
        assert!(here.host(&twice, "127.0.0.1:7400".parse().unwrap()).is_err());
    }

    #[test]
    fn only_cluster_origins_are_accepted() {
        let here = origins("127.0.0.1:7400", "");
        let there = origins("10.0.0.1:7400", "address = \"https://chat.example.org\"");
        let is_allowed = |origins: &Origins, host: &str, page: &str| {
            origins.origin(&headers(&[("origin", page)]), host).is_ok()
        };
        let others = ["http://127.0.0.1:7401", "http://localhost:7401", "http://[::1]:7400"];
        for page in ["http://127.0.0.1:7400"].into_iter().chain(others) {
            assert!(is_allowed(&here, "127.0.0.1:7400", page), "{page}");
        }
        assert!(is_allowed(&there, "chat.example.org", "https://chat.example.org"));
        let evil =
            ["http://evil.example", "null", "", "http://127.0.0.1:9", "http://127.0.0.1:7400.evil"];
        for page in evil.into_iter().chain(["http://chat.example.org", "https://evil.example"]) {
            assert!(!is_allowed(&here, "127.0.0.1:7400", page), "{page}");
            assert!(!is_allowed(&there, "chat.example.org", page), "{page}");
        }
        assert_eq!(here.origin(&headers(&[]), "127.0.0.1:7400"), Ok(None), "programs have no page");
    }

    #[test]
    fn forwarded_for_is_used_only_from_trusted_proxies() {
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        let proxy = ip("10.0.0.9");
        let stranger = ip("10.0.0.8");
        let mut trusted = Proxies::default();
        trusted.add("10.0.0.9").unwrap();
        trusted.add("127.0.0.0/8").unwrap();
        let client = |peer: IpAddr, forwarded: &[&str]| {
            let forwarded: Vec<_> =
                forwarded.iter().map(|forwarded| (FORWARDED_FOR, *forwarded)).collect();
            client_address(peer, &headers(&forwarded), &trusted).to_string()
        };
        assert_eq!(client(stranger, &["192.0.2.1"]), "10.0.0.8");
        assert_eq!(client(proxy, &["192.0.2.1"]), "192.0.2.1");
        assert_eq!(
            client(proxy, &["192.0.2.7, 192.0.2.1"]),
            "192.0.2.1",
            "the first is supplied by the client"
        );
        assert_eq!(client(proxy, &["192.0.2.7", "192.0.2.1:555, 127.0.0.1"]), "192.0.2.1");
        assert_eq!(client(proxy, &["[2001:db8::1]:555"]), "2001:db8::1");
        assert_eq!(client(proxy, &["unknown"]), "10.0.0.9");
        assert_eq!(client(proxy, &[]), "10.0.0.9");
    }
}

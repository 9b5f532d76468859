//! Checks the `Host` and `Origin` headers of requests, and finds a client's address behind a proxy.
//!
//! Other websites must not be able to use this server. Browsers let any website open a WebSocket to
//! this machine, so `Origin` is checked. A website can also point its own name at this machine (DNS
//! rebinding), so `Host` is checked too.
//!
//! In `https://chat.example.org:8443`, the whole text is an *origin*, `chat.example.org:8443` is
//! its *authority*, and `chat.example.org` is its *host*. Despite its name, the `Host` header holds
//! an authority.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

use chatty_core::id::ServerName;
use hyper::HeaderMap;
use hyper::header::{AsHeaderName, HOST, ORIGIN};

use crate::config::{Proxies, is_loopback};

const FORWARDED_FOR: &str = "x-forwarded-for";

/// The hosts and origins that requests to this server may have. `site.rs` works them out.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Origins {
    /// This server's name, for error messages.
    server_name: ServerName,
    /// The hosts that name this server, in lower case.
    hosts: BTreeSet<String>,
    /// The origins of the cluster's web apps, in the form that [`normalize_origin`] returns.
    origins: BTreeSet<String>,
}

impl Origins {
    pub(super) fn new<'a>(
        server_name: ServerName,
        hosts: impl Iterator<Item = &'a str>,
        origins: impl Iterator<Item = &'a str>,
    ) -> Self {
        let hosts = hosts.map(str::to_ascii_lowercase).collect();
        Self { server_name, hosts, origins: origins.map(normalize_origin).collect() }
    }

    /// Checks that the request's `Host` header names this server, and returns the header's value.
    /// `local` is the connection's local address.
    ///
    /// # Errors
    /// Why the request is refused.
    pub(super) fn check_host<'a>(
        &self,
        headers: &'a HeaderMap,
        local: SocketAddr,
    ) -> Result<&'a str, String> {
        let authority = single_header(headers, HOST)
            .ok_or("the request must have exactly one `Host` header")?;
        let host = host_of(authority).to_ascii_lowercase();

        // Besides the known hosts, accept the IP address at which the connection has arrived, and
        // any loopback host on a loopback connection.
        let local_ip = local.ip().to_canonical();
        let is_local_ip =
            host.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip == local_ip);
        let is_over_loopback = is_loopback(&host) && local_ip.is_loopback();
        if is_local_ip || is_over_loopback || self.hosts.contains(&host) {
            return Ok(authority);
        }

        Err(format!(
            "{} does not serve the host {host:?}; to allow it, set address in the [web] section \
             of its server.toml",
            self.server_name
        ))
    }

    /// Whether `origin` is one of the cluster's, or the one at which the request has reached this
    /// server. `own_authority` is the result of [`Self::check_host`].
    pub(super) fn contains(&self, origin: &str, own_authority: &str) -> bool {
        let is_own_with_scheme = |scheme: &str| {
            let authority = origin.strip_prefix(scheme).and_then(|rest| rest.strip_prefix("://"));
            authority.is_some_and(|authority| authority.eq_ignore_ascii_case(own_authority))
        };
        // This server serves plain HTTP only to its own machine.
        is_own_with_scheme("https")
            || (is_loopback_authority(own_authority) && is_own_with_scheme("http"))
            || self.origins.contains(&normalize_origin(origin))
    }

    /// Checks the request's `Origin` header with [`Self::contains`], and returns the header's
    /// value. A request without that header passes, and gives `None`.
    ///
    /// # Errors
    /// Why the request is refused.
    pub(super) fn check_origin<'a>(
        &self,
        headers: &'a HeaderMap,
        own_authority: &str,
    ) -> Result<Option<&'a str>, String> {
        if !headers.contains_key(ORIGIN) {
            return Ok(None);
        }

        // A repeated or unreadable header becomes the empty origin, which is refused.
        let origin = single_header(headers, ORIGIN).unwrap_or_default();
        if self.contains(origin, own_authority) {
            return Ok(Some(origin));
        }

        Err(format!(
            "the origin {origin:?} does not belong to this cluster; to allow it, set it as page \
             under [[servers]] in the server.toml of {}",
            self.server_name
        ))
    }
}

/// Returns the client's address. That is `peer`, the connection's remote address, unless `peer` is
/// a trusted proxy that reports another address in `X-Forwarded-For`.
pub(super) fn client_address(peer: IpAddr, headers: &HeaderMap, trusted: &Proxies) -> IpAddr {
    let mut client = peer.to_canonical();
    let values = headers.get_all(FORWARDED_FOR).iter().filter_map(|value| value.to_str().ok());
    let hops: Vec<&str> = values.flat_map(|value| value.split(',')).collect();

    // Each proxy appends the address of its own peer, so walk backwards from this server. An entry
    // is believed only if a trusted proxy has appended it, because a client can forge the others.
    for hop in hops.into_iter().rev() {
        if !trusted.contains(&client) {
            break;
        }
        let hop = hop.trim();
        let without_port = hop.trim_matches(['[', ']']).parse::<IpAddr>();
        let with_port = hop.parse::<SocketAddr>().map(|address| address.ip());
        let Ok(hop_ip) = without_port.or(with_port) else { break };
        client = hop_ip.to_canonical();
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

/// Whether an authority's host is `localhost` or a loopback address.
pub(super) fn is_loopback_authority(authority: &str) -> bool {
    is_loopback(&host_of(authority).to_ascii_lowercase())
}

/// Strips the port, if there is one, from an authority. An IPv6 address keeps its brackets.
pub(super) fn host_of(authority: &str) -> &str {
    match authority.rsplit_once(':') {
        // In `[::1]`, the last colon is part of the address.
        Some((host, port)) if !port.ends_with(']') => host,
        _ => authority,
    }
}

/// Converts an origin to lower case, and replaces any loopback host with `localhost`, so that
/// equivalent origins compare equal.
fn normalize_origin(origin: &str) -> String {
    let origin = origin.to_ascii_lowercase();
    let Some((scheme, authority)) = origin.split_once("://") else { return origin };
    let host = host_of(authority);
    if !is_loopback(host) {
        return origin;
    }

    let port_suffix = authority.get(host.len()..).unwrap_or_default();
    format!("{scheme}://localhost{port_suffix}")
}

#[cfg(test)]
mod tests {
    use hyper::header::{HeaderName, HeaderValue};

    use super::*;
    use crate::gateway::web::site::tests::fixed_site;

    /// What a server at `addr` with this `[web]` section accepts. Its cluster also has a server at
    /// `127.0.0.1:7401`.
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
        let loopback = origins("127.0.0.1:7400", "");
        let public = origins("10.0.0.1:7400", "address = \"https://chat.example.org\"");
        let accepts = |origins: &Origins, local: &str, host: &str| {
            origins.check_host(&headers(&[("host", host)]), local.parse().unwrap()).is_ok()
        };
        for host in ["127.0.0.1:7400", "localhost:7400", "[::1]:7400", "LOCALHOST", "127.0.0.1:9"] {
            assert!(accepts(&loopback, "127.0.0.1:7400", host), "{host}");
            assert!(!accepts(&public, "10.0.0.1:443", host), "{host}");
        }
        for host in ["chat.example.org", "Chat.Example.org:443", "10.0.0.1:7400"] {
            assert!(accepts(&public, "10.0.0.1:443", host), "{host}");
        }
        for host in
            ["evil.example", "chat.example.org.evil.example", "10.0.0.2", "", "localhost.evil"]
        {
            assert!(!accepts(&loopback, "127.0.0.1:7400", host), "{host}");
            assert!(!accepts(&public, "10.0.0.1:443", host), "{host}");
        }
        let twice = headers(&[("host", "localhost"), ("host", "evil.example")]);
        assert!(loopback.check_host(&twice, "127.0.0.1:7400".parse().unwrap()).is_err());
    }

    #[test]
    fn only_cluster_origins_are_accepted() {
        let loopback = origins("127.0.0.1:7400", "");
        let public = origins("10.0.0.1:7400", "address = \"https://chat.example.org\"");
        let is_allowed = |origins: &Origins, host: &str, origin: &str| {
            origins.check_origin(&headers(&[("origin", origin)]), host).is_ok()
        };
        let other_loopback_origins =
            ["http://127.0.0.1:7401", "http://localhost:7401", "http://[::1]:7400"];
        for origin in ["http://127.0.0.1:7400"].into_iter().chain(other_loopback_origins) {
            assert!(is_allowed(&loopback, "127.0.0.1:7400", origin), "{origin}");
        }
        assert!(is_allowed(&public, "chat.example.org", "https://chat.example.org"));
        let evil =
            ["http://evil.example", "null", "", "http://127.0.0.1:9", "http://127.0.0.1:7400.evil"];
        for origin in evil.into_iter().chain(["http://chat.example.org", "https://evil.example"]) {
            assert!(!is_allowed(&loopback, "127.0.0.1:7400", origin), "{origin}");
            assert!(!is_allowed(&public, "chat.example.org", origin), "{origin}");
        }
        assert_eq!(
            loopback.check_origin(&headers(&[]), "127.0.0.1:7400"),
            Ok(None),
            "a request without an origin passes"
        );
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
            "the client may have forged the first entry"
        );
        assert_eq!(client(proxy, &["192.0.2.7", "192.0.2.1:555, 127.0.0.1"]), "192.0.2.1");
        assert_eq!(client(proxy, &["[2001:db8::1]:555"]), "2001:db8::1");
        assert_eq!(client(proxy, &["unknown"]), "10.0.0.9");
        assert_eq!(client(proxy, &[]), "10.0.0.9");
    }
}

//! Validates and resolves server addresses, and dials them in the style of Happy Eyeballs (RFC
//! 8305, section 5).

use std::net::SocketAddr;
use std::time::Duration;

use tokio::task::JoinSet;

use crate::endpoint::DialError;

/// The delay before dialling the next address of a name.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// The most addresses of one name that are tried.
const ADDRESSES_MAX: usize = 8;

/// Whether this has the form host:port. The host is not resolved.
pub fn is_address(addr: &str) -> bool {
    if addr.parse::<SocketAddr>().is_ok_and(|addr| addr.port() != 0) {
        return true;
    }

    let Some((host, port)) = addr.rsplit_once(':') else { return false };
    let is_host = !host.is_empty()
        && host.chars().all(|c| c.is_alphanumeric() || matches!(c, '.' | '-' | '_'));
    // `parse` accepts a sign, which a port must not have.
    let is_port =
        port.bytes().all(|c| c.is_ascii_digit()) && port.parse::<u16>().is_ok_and(|port| port != 0);
    is_host && is_port
}

/// Resolves host:port.
pub(crate) async fn look_up(name: &str) -> Result<Vec<SocketAddr>, DialError> {
    match tokio::net::lookup_host(name).await {
        Ok(found) => Ok(found.take(ADDRESSES_MAX).collect()),
        Err(error) => Err(unresolved(name, &error)),
    }
}

/// Dials each address once the previous one has failed or has not answered promptly. Returns the
/// first success, or else the last error.
pub(crate) async fn dial_any<T, F>(
    name: &str,
    addresses: Vec<SocketAddr>,
    dial: impl Fn(SocketAddr) -> F,
) -> Result<(SocketAddr, T), DialError>
where
    T: Send + 'static,
    F: Future<Output = Result<T, DialError>> + Send + 'static,
{
    let mut untried = addresses.into_iter();
    let mut dials = JoinSet::new();
    let mut last_error = unresolved(name, &"it has no address");

    loop {
        if let Some(address) = untried.next() {
            let attempt = dial(address);
            dials.spawn(async move { attempt.await.map(|reached| (address, reached)) });
        }

        // This yields `None` if no dial is running, or if a dial's task has panicked.
        let next_result = async {
            let joined = dials.join_next().await?;
            joined.ok()
        };
        tokio::select! {
            result = next_result => match result {
                Some(Err(error)) => last_error = error,
                Some(Ok(reached)) => return Ok(reached),
                None => return Err(last_error),
            },
            () = tokio::time::sleep(ATTEMPT_DELAY), if untried.len() > 0 => {}
        }
    }
}

fn unresolved(name: &str, reason: &dyn std::fmt::Display) -> DialError {
    DialError::Unresolved { name: name.into(), reason: reason.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_needs_a_host_and_a_port() {
        let good = ["127.0.0.1:1", "[::1]:7400", "chat.example.org:7400", "s1:7400"];
        assert!(good.into_iter().all(is_address));
        let bad =
            ["", "host", "host:", ":7400", "host:0", "host:+7", "host:70000", "a b:1", "::1:7400"];
        assert_eq!(bad.into_iter().find(|addr| is_address(addr)), None);
    }
}

//! Turns a server's `host:port` into socket addresses, and connects to one of them. Clients use
//! this for both QUIC and TCP.
//!
//! To *dial* is to open a connection. A host may have several addresses, of which some don't work.
//! So the dials start one after another with a short delay, run in parallel, and the first to
//! succeed wins. This is known as Happy Eyeballs (RFC 8305, section 5).

use std::net::SocketAddr;
use std::time::Duration;

use tokio::task::JoinSet;

use crate::endpoint::DialError;

/// How long a dial may be unanswered before the next address is dialled too.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// The maximum number of addresses that a lookup returns.
const ADDRESSES_MAX: usize = 8;

/// Whether `addr` has the form `host:port`, with a port other than 0. The host is not resolved.
pub fn is_address(addr: &str) -> bool {
    if addr.parse::<SocketAddr>().is_ok_and(|parsed| parsed.port() != 0) {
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

/// Resolves `name`, which has the form `host:port`, to its socket addresses.
pub(crate) async fn look_up(name: &str) -> Result<Vec<SocketAddr>, DialError> {
    match tokio::net::lookup_host(name).await {
        Ok(found) => Ok(found.take(ADDRESSES_MAX).collect()),
        Err(error) => Err(unresolved(name, &error)),
    }
}

/// Calls `dial` for each address in turn, until a dial succeeds. The next dial starts as soon as
/// one fails, or after [`ATTEMPT_DELAY`].
///
/// Returns the address that was reached and its connection, and cancels the other dials. If all
/// fail, returns the last error. `name` is only used in the error for an empty list of addresses.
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
            dials.spawn(async move { attempt.await.map(|connection| (address, connection)) });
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
            // The running dials are slow, so go round again to start the next one.
            () = tokio::time::sleep(ATTEMPT_DELAY), if untried.len() > 0 => {}
        }
    }
}

/// Creates the error for a name that yields no address.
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

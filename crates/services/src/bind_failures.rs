//! Retries binding a TCP listener until that succeeds, and meanwhile keeps the error for
//! monitoring.
//!
//! The web app, the IRC gateway and the monitoring listener use this. Replication does not depend
//! on them, so the server keeps running if one of their ports is taken.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpListener as StdListener};
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Identifies a listener.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ListenerKey {
    service: &'static str,
    address: SocketAddr,
}

/// The listeners that can't be bound now, each with its error message. Clones share their state.
/// The channel has no receivers, and only serves as a shared cell.
#[derive(Clone, Default)]
pub(crate) struct BindFailures(watch::Sender<BTreeMap<ListenerKey, String>>);

impl BindFailures {
    /// Returns the current error messages, such as
    /// "cannot serve IRC on 127.0.0.1:6697 (TCP): Address already in use".
    pub(crate) fn list(&self) -> Vec<String> {
        self.0.borrow().values().cloned().collect()
    }

    /// Returns the listener of the caller's `first_attempt` if that has succeeded. Otherwise calls
    /// `bind` until that succeeds. `service` names the listener in messages, as in "IRC".
    pub(crate) async fn listen(
        &self,
        service: &'static str,
        address: SocketAddr,
        first_attempt: io::Result<StdListener>,
        bind: impl Fn() -> io::Result<StdListener>,
    ) -> TcpListener {
        let key = ListenerKey { service, address };
        let mut attempt = first_attempt;
        loop {
            match attempt.and_then(TcpListener::from_std) {
                Ok(listener) => {
                    self.0.send_modify(|failures| {
                        failures.remove(&key);
                    });
                    tracing::info!("serving {service} on {address} (TCP)");
                    return listener;
                }
                Err(error) => self.record(key, &error),
            }

            tokio::time::sleep(RETRY_DELAY).await;
            attempt = bind();
        }
    }

    /// Stores a listener's error, and logs it unless it is the same as the last time.
    fn record(&self, key: ListenerKey, error: &io::Error) {
        let ListenerKey { service, address } = key;
        let failure = format!("cannot serve {service} on {address} (TCP): {error}");
        self.0.send_modify(|failures| {
            if failures.get(&key) != Some(&failure) {
                tracing::warn!("{failure}; retrying");
                failures.insert(key, failure);
            }
        });
    }
}

//! Binds a TCP listener as soon as that is possible. Chat between the servers does not depend on it, so the server keeps
//! running meanwhile, and reports the failure.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpListener as StdListener};
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::watch;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The listeners that can't be bound now, each with its error. Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct BindFailures(watch::Sender<BTreeMap<(&'static str, SocketAddr), String>>);

impl BindFailures {
    /// Each reads like "cannot serve IRC on 127.0.0.1:6697 (TCP): Address already in use".
    pub(crate) fn list(&self) -> Vec<String> {
        self.0.borrow().values().cloned().collect()
    }

    /// Retries `bind` until it succeeds. `bound` is the result of the first attempt.
    pub(crate) async fn listen(
        &self,
        service: &'static str,
        address: SocketAddr,
        mut bound: io::Result<StdListener>,
        bind: impl Fn() -> io::Result<StdListener>,
    ) -> TcpListener {
        loop {
            match bound.and_then(TcpListener::from_std) {
                Ok(listener) => {
                    self.0.send_modify(|failures| drop(failures.remove(&(service, address))));
                    tracing::info!("serving {service} on {address} (TCP)");
                    return listener;
                }
                Err(error) => self.0.send_modify(|failures| {
                    let failure = format!("cannot serve {service} on {address} (TCP): {error}");
                    if failures.get(&(service, address)) != Some(&failure) {
                        tracing::warn!("{failure}; retrying");
                        failures.insert((service, address), failure);
                    }
                }),
            }
            tokio::time::sleep(RETRY_DELAY).await;
            bound = bind();
        }
    }
}

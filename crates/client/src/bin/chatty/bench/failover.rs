//! Measures a failover for `bench --crowd` and `bench --logins`.
//!
//! All clients are attached to one server on this machine, and the user has been asked to stop it.
//! [`wait_for_exit`] notes when its process exits. [`wait_for_recovery`] then measures from that
//! moment until each client reports an [`Arrival`], which means that it is ready at another server.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::processes::ServerProcess;
use super::storm::{
    Arrival, ArrivalReceiver, EXIT_TIMEOUT, Recovery, next_arrival, too_few_attached,
};
use crate::Trouble;

/// How often to check whether the server has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Waits for the process to exit, and returns when the exit was noticed.
pub(super) async fn wait_for_exit(process: &ServerProcess) -> Result<Instant, Trouble> {
    let began = Instant::now();
    while !process.has_exited() {
        if began.elapsed() > EXIT_TIMEOUT {
            return Err(Trouble::Say("the server has not ended".into()));
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(Instant::now())
}

/// Waits until all clients are ready at a server other than `stopped_server`, for at most `timeout`
/// after `exited_at`. Returns each client's recovery, by the client's number.
pub(super) async fn wait_for_recovery(
    client_count: usize,
    arrivals: &mut ArrivalReceiver,
    stopped_server: &str,
    exited_at: Instant,
    timeout: Duration,
) -> Result<BTreeMap<usize, Recovery>, Trouble> {
    let deadline = (exited_at + timeout).into();
    let mut recoveries: BTreeMap<usize, Recovery> = BTreeMap::new();
    while recoveries.len() < client_count {
        let Some(arrival) = next_arrival(arrivals, deadline).await? else {
            return Err(too_few_attached(recoveries.len(), client_count));
        };

        // A client that moves again is counted at its last server.
        let Arrival { client, server, at, .. } = arrival;
        if server != stopped_server {
            let took = at.saturating_duration_since(exited_at);
            recoveries.insert(client, Recovery { server, took });
        }
    }
    Ok(recoveries)
}

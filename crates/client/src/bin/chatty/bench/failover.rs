//! Waits for the server that holds all clients to exit, and measures how long each client takes to
//! recover.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout_at};

use super::processes::ServerProcess;
use super::storm::{Arrival, ArrivalReceiver, EXIT_TIMEOUT, incomplete};
use crate::Trouble;

/// How often to check whether the server has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Waits for the process to exit and returns the time.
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

/// Waits until `clients` clients have moved to another server. Returns each one's server and the
/// time since the exit.
pub(super) async fn wait_for_recovery(
    clients: usize,
    arrivals: &mut ArrivalReceiver,
    server: &str,
    ended: Instant,
    within: Duration,
) -> Result<BTreeMap<usize, (String, Duration)>, Trouble> {
    let until = (ended + within).into();
    let mut home: BTreeMap<usize, (String, Duration)> = BTreeMap::new();
    while home.len() < clients {
        match timeout_at(until, arrivals.recv()).await {
            Ok(Some(Ok(Arrival { client, server: next, at, .. }))) => {
                // A client that moves again is counted at its last server.
                if next != server {
                    home.insert(client, (next, at.saturating_duration_since(ended)));
                }
            }
            Ok(Some(Err(error))) => return Err(Trouble::Say(error)),
            Ok(None) | Err(_) => return Err(incomplete(home.len(), clients)),
        }
    }
    Ok(home)
}

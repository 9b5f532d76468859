//! The end of a server at which all clients are, and how long after it each has again what it had there.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout_at};

use super::servers::Running;
use super::storm::{Arrival, Arrivals, END_MAX, incomplete};
use crate::Trouble;

/// How often it is looked whether the server has ended.
const LOOK: Duration = Duration::from_millis(2);

/// Waits for it.
pub(super) async fn of(process: &Running) -> Result<Instant, Trouble> {
    let began = Instant::now();
    while !process.has_ended() {
        if began.elapsed() > END_MAX {
            return Err(Trouble::Say("the server has not ended".into()));
        }
        sleep(LOOK).await;
    }
    Ok(Instant::now())
}

/// Waits until so many clients have arrived elsewhere; tells of each where, and how long after the end.
pub(super) async fn survived(
    clients: usize,
    arrivals: &mut Arrivals,
    (server, ended): (&str, Instant),
    within: Duration,
) -> Result<BTreeMap<usize, (String, Duration)>, Trouble> {
    let until = (ended + within).into();
    let mut home: BTreeMap<usize, (String, Duration)> = BTreeMap::new();
    while home.len() < clients {
        match timeout_at(until, arrivals.recv()).await {
            Ok(Some(Ok(Arrival { client, server: next, at, .. }))) => {
                // One that moves on is counted where it is at last.
                if next != server {
                    home.insert(client, (next, at.saturating_duration_since(ended)));
                }
            }
            Ok(Some(Err(why))) => return Err(Trouble::Say(why)),
            Ok(None) | Err(_) => return Err(incomplete(home.len(), clients)),
        }
    }
    Ok(home)
}

//! How long senders wait when their server goes away, in simulated time.

use std::time::Duration;

use super::load_balancing::attached_world;
use crate::history::stats;
use crate::world::{Action, Failure};

/// How long each server is away, which is longer than any promised limit.
const OUTAGE_MICROS: u64 = 6_000_000;

/// How a server goes away.
#[derive(Clone, Copy, Debug)]
pub enum Outage {
    /// Its process is killed.
    Kill,
    /// It stops responding.
    Freeze,
    /// It is drained and restarted.
    Restart,
}

/// Takes each server away in turn while users chat. Returns, in ascending order, each user's
/// longest wait for the answer to a message.
///
/// # Errors
/// An invariant was violated.
pub fn longest_waits(seed: u64, outage: Outage) -> Result<Vec<Duration>, Failure> {
    let mut world = attached_world(seed, 6)?;
    let away = Duration::from_micros(OUTAGE_MICROS);
    for server in 0..world.servers.len() {
        match outage {
            Outage::Kill => {
                world.kill(server);
                world.later(OUTAGE_MICROS, Action::Start { server });
            }
            Outage::Freeze => _ = world.pause(server, away),
            Outage::Restart => world.restart_gracefully(server)?,
        }
        world.send_messages(100, Duration::from_secs(1))?;
        world.send_messages(20, away * 2)?;
    }

    world.settle()?;
    let mut waits: Vec<_> = stats(world.history()).stalls.values().map(|it| it.answer).collect();
    waits.sort();
    Ok(waits)
}

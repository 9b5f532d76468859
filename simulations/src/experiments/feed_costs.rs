//! Measures the cost of each `feeds` setting in a fault-free mesh: the copies pushed per broadcast
//! event, before and after the receivers have pruned.

use std::num::NonZeroU8;
use std::time::Duration;

use chatty_core::config::Feeds;
use chatty_core::node::broadcast::BroadcastStats;
use chatty_core::rng::Rng;

use crate::faults::Swarm;
use crate::world::{Failure, World};

/// One row of the results.
#[derive(Clone, Copy, Debug)]
pub struct Cost {
    /// The number of servers, fully connected.
    pub servers: usize,
    /// How many links push each log to a server.
    pub feeds: Feeds,
    /// Copies pushed per event before any pruning.
    pub first: f64,
    /// Copies pushed per event after pruning has settled.
    pub settled: f64,
    /// `Have` frames sent per event after pruning has settled.
    pub haves: f64,
    /// The total number of copies sent on request. It is zero without faults.
    pub repairs: u64,
}

/// Measures one setting, with one user sending at each server.
///
/// # Errors
/// An invariant was violated.
pub fn cost(servers: usize, feeds: Feeds, seed: u64) -> Result<Cost, Failure> {
    let swarm = Swarm { feeds, ..Swarm::calm(servers, servers) };
    let mut world = World::with(swarm, Rng::new(seed));
    world.wait_for_clients()?;
    let start = world.totals();
    world.send_messages(2 * servers, Duration::from_secs(2))?;
    let first = world.totals();

    // There is at most one prune per second for each log and link.
    world.send_messages(20 * servers, Duration::from_secs(30))?;
    let warm = world.totals();
    let sent = 10 * servers;
    world.send_messages(sent, Duration::from_secs(10))?;

    let end = world.totals();
    let per =
        |from: BroadcastStats,
         to: BroadcastStats,
         pick: fn(&BroadcastStats) -> u64,
         events: u64| { (pick(&to) - pick(&from)) as f64 / events.max(1) as f64 };
    Ok(Cost {
        servers,
        feeds,
        first: per(start.0, first.0, |c| c.payload_sends, first.1 - start.1),
        settled: per(warm.0, end.0, |c| c.payload_sends, end.1 - warm.1),
        haves: per(warm.0, end.0, |c| c.have_frames, end.1 - warm.1),
        repairs: end.0.range_sends - start.0.range_sends,
    })
}

/// The settings to measure.
pub fn settings() -> Vec<(usize, Feeds)> {
    let some = |n| NonZeroU8::new(n).map_or(Feeds::All, Feeds::Some);
    let mut settings = Vec::new();
    for servers in [3, 5, 25] {
        settings.extend([Feeds::All, some(2), some(1)].map(|feeds| (servers, feeds)));
    }
    settings
}

//! Three servers push a log to each other in a cycle, and its own server pushes it to none of them.
//! Each has as many feeds as it wants, yet a new event is pushed to nobody. The announcement breaks
//! the cycle: a server that requests the event from the log's own server is fed by it again, and
//! the better feed displaces the worse one.

use std::num::NonZeroU8;
use std::time::Duration;

use chatty_core::config::{Feeds, InitialPush, Mesh, Timing};
use chatty_core::rng::Rng;
use chatty_core::wire::frame::{Frame, Lagging, Logs};

use super::graph;
use super::network::{FSYNC_MICROS_MAX, LATENCY_MICROS_MAX, Network};
use crate::world::Failure;

/// The server whose log circulates. The others form the ring.
const ORIGIN: usize = 0;
const SERVERS: usize = 4;
/// Pruning has stopped after this many events, at one per second.
const SETTLED_EVENTS: usize = 5;

/// Runs the experiment. Returns how long the first event took to reach all disks.
///
/// # Errors
/// It took longer than an announcement, its timeout and two round trips, or the ring still causes
/// extra copies or requests a few events later.
pub fn ring_opens(seed: u64) -> Result<Duration, Failure> {
    let mut rng = Rng::new(seed);
    // Disable digests, which would also open the ring and request events in flight.
    let timing = Timing { digest_period: Duration::from_secs(3600), ..Timing::default() };
    let graph = graph::links(SERVERS, &mut rng);
    let mesh = Mesh { start: InitialPush::Flooded, ..Mesh::default() };
    let one = Feeds::Some(NonZeroU8::MIN);
    let mut network = Network::new(graph, one, mesh, timing.clone(), rng);
    let second = Duration::from_secs(1);
    network.run_until(network.now() + second);
    close(&mut network);

    let send = |network: &mut Network| {
        network.send_event(ORIGIN, true);
        network.run_until(network.now() + second);
        match network.spread.missing() {
            Some(what) => Err(Failure { what, at: network.now() }),
            None => Ok(network.spread.times.last().copied().unwrap_or_default()),
        }
    };
    let took = send(&mut network)?;
    let ways = Duration::from_micros(4 * LATENCY_MICROS_MAX + 2 * FSYNC_MICROS_MAX);
    let bound = timing.have_tick + timing.ihave_timeout + ways;
    if took > bound {
        let what = format!("an event took {took:?} out of the ring, and may take {bound:?}");
        return Err(Failure { what, at: network.now() });
    }
    for _ in 0..SETTLED_EVENTS {
        send(&mut network)?;
    }
    network.traffic = Default::default();
    for _ in 0..SETTLED_EVENTS {
        send(&mut network)?;
    }
    let traffic = &network.traffic;
    let least = traffic.said * (SERVERS as u64 - 1);
    if traffic.copies != least || traffic.wants.frames > 0 {
        let copies = traffic.copies;
        let wants = traffic.wants.frames;
        let what = format!("{copies} copies for {least}, {wants} asked for: the ring is not open");
        return Err(Failure { what, at: network.now() });
    }
    Ok(took)
}

/// Builds the ring, so that only its predecessor pushes the log to each server. The others are
/// pruned and report that they stopped.
fn close(network: &mut Network) {
    let log = network.log(ORIGIN);
    for to in (0..SERVERS).filter(|to| *to != ORIGIN) {
        let before = if to == 1 { SERVERS - 1 } else { to - 1 };
        for from in (0..SERVERS).filter(|from| ![to, before].contains(from)) {
            network.inject_frame(from, to, Frame::Prune(Logs { logs: vec![log] }));
            network.inject_frame(to, from, Frame::Lagging(Lagging {}));
        }
    }
}

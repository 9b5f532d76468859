//! All servers restart with an old clock, as machines without a battery-backed clock do after a power cut; and all
//! restart after one of them wrote with a clock that was ahead; and a server starts alone with a date far ahead.

use std::time::Duration;

use chatty_core::event::Retention;
use chatty_core::id::{Mid, RoomId};
use chatty_core::kit::WALL_MS;
use chatty_core::replica::Replica;
use chatty_core::rng::Rng;
use chatty_core::session::ServerState;

use crate::faults::Swarm;
use crate::user::room_name;
use crate::world::{Action, Failure, World};

const HOUR_MS: u64 = 3_600_000;
const SERVERS: usize = 3;
/// Messages in each phase.
const MESSAGES: usize = 6;

/// All servers restart at different times, with old clocks and disks of different ages. The clocks
/// are corrected later.
///
/// # Errors
/// A server accepted no messages, a message was misplaced or erased, or another invariant was
/// violated.
pub fn all_boot_with_old_clocks(seed: u64) -> Result<(), Failure> {
    let mut rng = Rng::new(seed);
    let mut world = world_with_retention(&mut rng, SERVERS)?;
    let first = rng.below(SERVERS as u64) as usize;
    world.kill(first);
    world.run_to(world.time + Duration::from_secs(10))?;
    let before = send(&mut world, (first + 1) % SERVERS)?;

    // The clock restarts in 1970, or from a time that was saved to a file some hours ago.
    let behind_ms = if seed.is_multiple_of(2) { 2 * HOUR_MS } else { WALL_MS - 60_000 };
    for n in 0..SERVERS {
        world.kill(n);
        world.servers[n].drift_ms = -(behind_ms + rng.below(30_000)).cast_signed();
        world.later(1_000_000 + rng.below(900_000), Action::Start { server: n });
    }
    all_ready(&mut world)?;
    let during = send(&mut world, first)?;
    expect_appended(&world, &before, &during)?;

    for n in 0..SERVERS {
        world.servers[n].drift_ms = 0;
        world.run_to(world.time + Duration::from_millis(rng.below(3000)))?;
    }
    all_ready(&mut world)?;
    let after = send(&mut world, first)?;
    expect_appended(&world, &during, &after)?;
    world.settle().map(drop)
}

/// An isolated server accepts messages with a clock that is ahead, and they reach every disk. Then
/// all servers restart, with correct clocks or old ones.
///
/// # Errors
/// The cluster followed that clock, a message was erased, or another invariant was violated.
pub fn one_clock_was_ahead(seed: u64) -> Result<(), Failure> {
    let mut rng = Rng::new(seed);
    let mut world = world_with_retention(&mut rng, SERVERS)?;
    let before = send(&mut world, 0)?;
    (0..SERVERS).for_each(|n| world.kill(n));
    world.servers[0].drift_ms = (24 * HOUR_MS).cast_signed();
    world.later(0, Action::Start { server: 0 });
    world.run_to(world.time + Duration::from_secs(5))?;
    send(&mut world, 0)?;
    let true_ms = |world: &World| WALL_MS + world.time.as_micros() / 1000;
    let ahead = |world: &World, n: usize| {
        let events = world.servers[n].disk.logs().values().flatten();
        let (ahead, others): (Vec<_>, Vec<_>) = events
            .map(|entry| &entry.event)
            .partition(|event| event.hlc.ms() > true_ms(world) + HOUR_MS);
        // A write that overrides a value from the future has a copy there.
        ahead.iter().filter(|event| !others.iter().any(|other| other.mid == event.mid)).count()
    };
    if ahead(&world, 0) == 0 {
        return Err(world.failure("the isolated server wrote nothing".into()));
    }
    (1..SERVERS).for_each(|server| world.later(0, Action::Start { server }));
    world.run_to(world.time + Duration::from_secs(3))?;
    world.servers[0].drift_ms = 0;
    // With this write, the server persists that its clock was overruled.
    let wrote_ahead = ahead(&world, 0);
    send(&mut world, 1)?;

    for n in 0..SERVERS {
        world.kill(n);
        world.servers[n].drift_ms = if seed.is_multiple_of(2) { 0 } else { -600_000 };
        world.later(rng.below(900_000), Action::Start { server: n });
    }
    all_ready(&mut world)?;
    let after = send(&mut world, 1)?;
    if (0..SERVERS).any(|n| ahead(&world, n) != wrote_ahead) {
        return Err(world.failure("the cluster follows the clock that was ahead".into()));
    }
    if !after.starts_with(&before) {
        return Err(world.failure("messages were erased or misplaced".into()));
    }
    world.settle().map(drop)
}

/// One of three servers starts alone with a date far ahead, and is corrected later.
///
/// # Errors
/// It accepted messages meanwhile or none afterwards, or another invariant was violated.
pub fn isolated_server_jumps_ahead(seed: u64) -> Result<(), Failure> {
    let mut world = world_with_retention(&mut Rng::new(seed), SERVERS)?;
    let before = send(&mut world, 0)?;
    start_alone_far_ahead(&mut world)?;
    let state = world.servers[0].replica.as_ref().map(Replica::state);
    if send(&mut world, 0)? != before || state != Some(ServerState::Fenced) {
        return Err(world.failure("an isolated server accepts writes after a jump".into()));
    }

    world.servers[0].drift_ms = 0;
    (1..SERVERS).for_each(|server| world.later(0, Action::Start { server }));
    all_ready(&mut world)?;
    let after = send(&mut world, 0)?;
    expect_appended(&world, &before, &after)?;
    world.settle().map(drop)
}

/// A cluster of one restarts with a date far ahead, which is corrected later.
///
/// # Errors
/// It erased messages or stopped serving, or another invariant was violated.
pub fn sole_server_jumps_ahead(seed: u64) -> Result<(), Failure> {
    let mut world = world_with_retention(&mut Rng::new(seed), 1)?;
    let before = send(&mut world, 0)?;
    start_alone_far_ahead(&mut world)?;
    all_ready(&mut world)?;
    if before.is_empty() || timeline(&world, 0) != before {
        return Err(world.failure("retention ran on an unconfirmed date".into()));
    }
    Ok(())
}

/// Kills all servers, and starts the first with a clock that is a year ahead.
fn start_alone_far_ahead(world: &mut World) -> Result<(), Failure> {
    (0..world.swarm.servers).for_each(|n| world.kill(n));
    world.servers[0].drift_ms = (365 * 24 * HOUR_MS).cast_signed();
    world.later(0, Action::Start { server: 0 });
    world.run_to(world.time + Duration::from_secs(5))
}

/// A healthy cluster that retains messages for an hour.
fn world_with_retention(rng: &mut Rng, servers: usize) -> Result<World, Failure> {
    let retention = Retention { age_ms: HOUR_MS, messages: 0 };
    let swarm = Swarm { retention, ..Swarm::calm(servers, MESSAGES) };
    let mut world = World::with(swarm, Rng::new(rng.bits()));
    world.wait_for_clients()?;
    world.run_to(world.time + Duration::from_secs(1))?;
    Ok(world)
}

fn all_ready(world: &mut World) -> Result<(), Failure> {
    let is_ready = |world: &World| {
        world.originals().all(|server| {
            server.replica.as_ref().is_some_and(|replica| replica.state() == ServerState::Ready)
        })
    };

    // Servers that fence each other do so once they have compared their clocks.
    world.run_to(world.time + Duration::from_secs(5))?;
    if is_ready(world) {
        return Ok(());
    }
    Err(world.failure("not all servers take messages".into()))
}

/// Every user sends a message, and retention has time to run. Returns the room's messages on server
/// `n`, in order.
fn send(world: &mut World, n: usize) -> Result<Vec<Mid>, Failure> {
    world.send_messages(MESSAGES, Duration::from_secs(1))?;
    world.run_to(world.time + Duration::from_secs(5))?;
    Ok(timeline(world, n))
}

fn timeline(world: &World, n: usize) -> Vec<Mid> {
    let timeline = world.servers[n].disk.timeline(RoomId::public(&room_name(0)));
    timeline.iter().filter_map(|entry| Some(entry.event.identity()?.mid)).collect()
}

fn expect_appended(world: &World, old: &[Mid], new: &[Mid]) -> Result<(), Failure> {
    if new.len() > old.len() && new.starts_with(old) {
        return Ok(());
    }
    Err(world.failure(format!("new messages do not follow the old ones: {old:?}, then {new:?}")))
}

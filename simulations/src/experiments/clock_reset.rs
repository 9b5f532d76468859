//! All servers restart with an old clock, as machines without a battery-backed clock do after a power cut; and all
//! restart after one of them wrote with a clock that was ahead.

use std::time::Duration;

use chatty_core::event::Retention;
use chatty_core::id::{Mid, RoomId};
use chatty_core::kit::WALL_MS;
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
    let mut world = world_with_retention(&mut rng)?;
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
    let mut world = world_with_retention(&mut rng)?;
    let before = send(&mut world, 0)?;
    (0..SERVERS).for_each(|n| world.kill(n));
    world.servers[0].drift_ms = (24 * HOUR_MS).cast_signed();
    world.later(0, Action::Start { server: 0 });
    world.run_to(world.time + Duration::from_secs(5))?;
    send(&mut world, 0)?;
    let true_ms = |world: &World| WALL_MS + world.time.as_micros() / 1000;
    let ahead = |world: &World, n: usize| {
        let events = world.servers[n].disk.logs().values().flatten();
        events.filter(|entry| entry.event.hlc.ms() > true_ms(world) + HOUR_MS).count()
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

/// A healthy cluster that retains messages for an hour.
fn world_with_retention(rng: &mut Rng) -> Result<World, Failure> {
    let retention = Retention { age_ms: HOUR_MS, messages: 0 };
    let swarm = Swarm { retention, ..Swarm::calm(SERVERS, MESSAGES) };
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
    let timeline = world.servers[n].disk.timeline(RoomId::public(&room_name(0)));
    Ok(timeline.iter().filter_map(|entry| Some(entry.event.identity()?.mid)).collect())
}

fn expect_appended(world: &World, old: &[Mid], new: &[Mid]) -> Result<(), Failure> {
    if new.len() > old.len() && new.starts_with(old) {
        return Ok(());
    }
    Err(world.failure(format!("new messages do not follow the old ones: {old:?}, then {new:?}")))
}

//! A server starts, and the only server that holds the events it must fetch crashes. The starting
//! server and the third form a majority and must accept clients.

use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::session::ServerState;

use crate::faults::Swarm;
use crate::world::{Action, Failure, World};

/// Runs the experiment. Returns how many events only the crashed server held, as far as the
/// starting one knew. With a few seeds, it has them all before it is linked to both others. The
/// result is then zero and nobody crashes.
///
/// # Errors
/// The server was not ready in time, or an invariant was violated.
pub fn the_only_holder_dies(seed: u64) -> Result<u64, Failure> {
    // With this delay, a server learns what a peer holds well before it receives it.
    let swarm = Swarm { delay_micros: (150_000, 1), ..Swarm::calm(3, 6) };
    let mut world = World::with(swarm, Rng::new(seed));
    world.wait_for_clients()?;
    world.kill(0);
    world.block(1, 2, None);
    world.block(2, 1, None);
    world.send_messages(12, Duration::from_secs(2))?;
    world.later(0, Action::Start { server: 0 });

    let heard = |world: &World| {
        let replica = world.servers[0].replica.as_ref();
        replica.map_or(0, |replica| match replica.broadcast().links_announced() {
            2 => replica.broadcast().claimed().ahead_of(replica.durable()),
            _ => 0,
        })
    };
    if !world.run_until(Duration::from_secs(10), |world| heard(world) > 0)? {
        return match world.servers[0].replica.as_ref().map(|replica| replica.state()) {
            Some(ServerState::Ready) => Ok(0),
            _ => Err(world.failure("the starting server heard of nothing to fetch".into())),
        };
    }

    let alone = heard(&world);
    world.kill(1);
    let ready = |world: &World| {
        let replica = world.servers[0].replica.as_ref();
        replica.is_some_and(|replica| replica.state() == ServerState::Ready)
    };
    if !world.run_until(Duration::from_secs(20), ready)? {
        return Err(world.failure("two of three servers live, and one takes no clients".into()));
    }
    Ok(alone)
}

//! Servers whose retention settings differ.

use std::time::Duration;

use chatty_core::event::Retention;
use chatty_core::id::RoomId;
use chatty_core::rng::Rng;

use crate::faults::Swarm;
use crate::user::room_name;
use crate::world::{Action, Failure, World};

const SERVERS: usize = 3;
const MESSAGES: usize = 12;
/// Enough for servers to link, and to apply retention several times.
const PHASE: Duration = Duration::from_secs(8);

/// One server after the other gets a strict limit, and is down for a while on the way.
///
/// # Errors
/// Messages expired before all servers had the limit, or none did afterwards.
pub fn limit_applies_once_all_servers_have_it(seed: u64) -> Result<(), Failure> {
    let mut world = World::with(Swarm::calm(SERVERS, MESSAGES), Rng::new(seed));
    world.wait_for_clients()?;
    world.send_messages(MESSAGES, Duration::from_secs(1))?;
    world.run_to(world.time + PHASE)?;

    let room = RoomId::public(&room_name(0));
    let held = |world: &World| world.originals().map(|it| it.disk.timeline(room).len()).min();
    let before = held(&world);
    for server in 0..SERVERS {
        world.kill(server);
        world.run_to(world.time + PHASE)?;
        if held(&world) != before {
            return Err(world.failure("messages expired that one server retains".into()));
        }
        world.servers[server].retention = Some(Retention { age_ms: 0, messages: 1 });
        world.later(0, Action::Start { server });
        world.run_to(world.time + PHASE)?;
    }

    if held(&world) == before {
        return Err(world.failure("nothing expires although all servers agree".into()));
    }
    Ok(())
}

//! Checks that clients rebalance evenly as servers come and go: promptly, with one move each, and
//! without long outages.

use std::time::Duration;

use chatty_core::client::{ClientEvent, LostWhy};
use chatty_core::io::Input;
use chatty_core::rng::Rng;
use chatty_core::session::ServerState;
use chatty_core::time::Time;

use crate::environment::randomness::RandomStream;
use crate::faults::Swarm;
use crate::world::{Action, Failure, World};

/// The number of servers.
const SERVERS: usize = 3;

/// A client's attach to a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Arrival {
    at: Time,
    /// How long it was disconnected, and whether it was asked to move or lost its server.
    after: Option<(Duration, LeaveReason)>,
}

/// Why a client left a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LeaveReason {
    Asked,
    Lost,
}

/// The history of a client's attaches.
#[derive(Debug, Default)]
pub(crate) struct ConnectionHistory {
    arrivals: Vec<Arrival>,
    lost: bool,
}

impl ConnectionHistory {
    pub(crate) fn note(&mut self, now: Time, event: &ClientEvent) {
        match event {
            ClientEvent::Lost { why: reason, .. } => {
                self.lost = !matches!(reason, LostWhy::Leaving)
            }
            ClientEvent::Attached(attached) => {
                let left = if std::mem::take(&mut self.lost) {
                    LeaveReason::Lost
                } else {
                    LeaveReason::Asked
                };
                let after = attached.outage.map(|outage| (outage, left));
                self.arrivals.push(Arrival { at: now, after });
            }
            _ => {}
        }
    }
}

/// How the clients are distributed, and how they moved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientDistribution {
    /// The number of clients on each server.
    pub clients: Vec<usize>,
    /// How many moves they made because a server asked them to.
    pub moves: usize,
    /// The longest outage that such a move caused.
    pub outage: Duration,
    /// The shortest time between attaching to a server and being asked to move.
    pub stay: Duration,
}

/// Restarts all servers in turn while users chat, then runs without faults for `calm`. Returns the
/// distribution right after the restarts and at the end.
///
/// # Errors
/// An invariant was violated.
pub fn rolling_restart(
    seed: u64,
    clients: usize,
    calm: Duration,
) -> Result<(ClientDistribution, ClientDistribution), Failure> {
    let mut world = attached_world(seed, clients)?;
    for n in 0..SERVERS {
        world.restart_gracefully(n)?;
    }

    let restarted = world.time;
    let left = world.distribution(Time::default());
    world.send_messages(clients * 20, calm)?;
    let after = world.distribution(restarted);
    world.settle()?;
    Ok((left, after))
}

/// Lets users chat without any faults.
///
/// # Errors
/// An invariant was violated.
pub fn calm(seed: u64, clients: usize, long: Duration) -> Result<ClientDistribution, Failure> {
    let mut world = attached_world(seed, clients)?;
    let began = world.time;
    world.send_messages(clients * 10, long)?;
    let spread = world.distribution(began);
    world.settle()?;
    Ok(spread)
}

/// Kills and restarts one server per period. Returns the distribution during that, and in the
/// fault-free time afterwards.
///
/// # Errors
/// An invariant was violated.
pub fn repeated_crashes(
    seed: u64,
    clients: usize,
    every: Duration,
    kills: usize,
    calm: Duration,
) -> Result<(ClientDistribution, ClientDistribution), Failure> {
    let mut world = attached_world(seed, clients)?;
    let began = world.time;
    for _ in 0..kills {
        let n = world.randomness.of(RandomStream::Injection).below(SERVERS as u64) as usize;
        world.kill(n);
        world.later(2_000_000, Action::Start { server: n });
        world.send_messages(clients, every.saturating_sub(Duration::from_secs(1)))?;
    }

    let going = world.distribution(began);
    world.send_messages(clients * 10, calm)?;
    let last = world.time;
    world.send_messages(clients * 10, calm)?;
    let after = world.distribution(last);
    world.settle()?;
    Ok((going, after))
}

pub(super) fn attached_world(seed: u64, clients: usize) -> Result<World, Failure> {
    let mut world = World::with(Swarm::calm(SERVERS, clients), Rng::new(seed));
    world.wait_for_clients()?;
    Ok(world)
}

impl World {
    /// Restarts a server as an operator would: drain, stop, start and wait.
    pub(super) fn restart_gracefully(&mut self, n: usize) -> Result<(), Failure> {
        let limit = Duration::from_secs(60);
        self.send_input(n, Input::Drain);
        let drained = move |world: &Self| {
            let replica = world.servers[n].replica.as_ref();
            replica.is_some_and(|replica| {
                replica.state() == ServerState::Stopping && replica.drain().is_done()
            })
        };
        self.send_messages(30, Duration::from_secs(2))?;
        if !self.run_until(limit, drained)? {
            return Err(self.failure(format!("s{} is not drained", n + 1)));
        }

        self.kill(n);
        self.later(500_000, Action::Start { server: n });
        let all_ready = |world: &Self| {
            world.servers.iter().all(|server| {
                server.replica.as_ref().is_some_and(|replica| {
                    replica.state() == ServerState::Ready
                        && replica.broadcast().links_announced() == SERVERS - 1
                })
            })
        };
        if self.run_until(limit, all_ready)? {
            return Ok(());
        }
        Err(self.failure("the servers are not linked again".into()))
    }

    /// The clients' current distribution, and their moves since this time.
    fn distribution(&self, since: Time) -> ClientDistribution {
        let at = |n: usize| {
            let here = |user: &&crate::user::SimUser| {
                user.client().server() == Some(&self.servers[n].server_name)
            };
            self.users.iter().filter(here).count()
        };
        let mut spread = ClientDistribution {
            clients: (0..SERVERS).map(at).collect(),
            moves: 0,
            outage: Duration::ZERO,
            stay: Duration::MAX,
        };

        for user in &self.users {
            let arrivals = &user.connection_history.arrivals;
            for two in arrivals.windows(2) {
                let Some((outage, LeaveReason::Asked)) = two[1].after else { continue };
                if two[1].at < since {
                    continue;
                }
                spread.moves += 1;
                spread.outage = spread.outage.max(outage);
                spread.stay = spread.stay.min(two[1].at.since(two[0].at));
            }
        }
        spread
    }
}

//! Overloads the cluster in one way at a time. A request beyond a limit is refused with a retry
//! time. Data pushed or delivered beyond a limit is dropped and fetched later. In the end, every
//! sent message must be stored once and delivered to everyone.
//!
//! The limits are so tight that a short run hits them a hundred times. They are checked after every
//! step (`assert_invariants`) and by the peaks recorded here.

use std::time::Duration;

use chatty_core::config::Limits;
use chatty_core::event::Retention;
use chatty_core::rng::Rng;
use chatty_core::session::{Code, Item};

use crate::environment::randomness::RandomStream;
use crate::faults::Swarm;
use crate::injection::FaultStep;
use crate::world::{Action, Failure, World};

/// The kind of overload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flood {
    /// A client sends at ten times its rate limit.
    Client,
    /// Many clients send to one room at ten times a server's rate limit for it.
    Room,
    /// Servers push to one whose disk takes half a second per write.
    Server,
    /// A client reads nothing for seconds while the others send.
    SlowClient,
    /// A server reads nothing for seconds while the others send.
    SlowPeer,
}

impl Flood {
    /// All kinds.
    pub const ALL: [Self; 5] =
        [Self::Client, Self::Room, Self::Server, Self::SlowClient, Self::SlowPeer];
}

/// How often the limits were hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct OverloadStats {
    /// Requests refused as busy.
    pub refusals: u64,
    /// Gaps reported to clients.
    pub gaps: u64,
    /// Live queues dropped.
    pub overflows: u64,
    /// Loop iterations after which the disk was too far behind to accept more.
    pub full: u64,
    /// The peak number of bytes waiting for a disk.
    pub unsaved: usize,
    /// Messages sent.
    pub messages: u64,
}

impl OverloadStats {
    /// Records an item sent to a client. A temporary refusal must include a retry time.
    pub(crate) fn record_item(&mut self, item: &Item) -> Result<(), String> {
        match item {
            Item::Refused(refused) if refused.code == Code::Busy => {
                self.refusals += 1;
                if refused.retry_ms == 0 {
                    return Err(format!("{:?} was refused without a time", refused.reason));
                }
            }
            Item::Gap(_) => self.gaps += 1,
            _ => {}
        }
        Ok(())
    }
}

/// The messages per second allowed for a session or a room, when that is the overloaded limit.
const RATE: u32 = 20;
/// The size of the queue that is deliberately too small.
pub const QUEUE_BYTES: usize = 4000;
/// How long the slow party stalls. It is too short to end a link or a session.
const STALL: Duration = Duration::from_millis(1500);

/// Overloads a healthy cluster and waits until it has recovered.
///
/// # Errors
/// An invariant was violated.
pub fn run(flood: Flood, seed: u64) -> Result<OverloadStats, Failure> {
    let mut rng = Rng::new(seed);
    let drawn = Swarm::draw_first(&mut rng);
    let swarm = Swarm {
        servers: 3,
        clients: 6,
        rooms: 1,
        faults: Vec::new(),
        injections: 0,
        retention: Retention::default(),
        limits: limits(flood),
        ..drawn
    };
    let mut world = World::with(swarm, rng);
    world.wait_for_clients()?;

    let slow = world.randomness.of(RandomStream::Injection).below(3) as usize;
    let lagging = world.randomness.of(RandomStream::Injection).below(6) as usize;
    match flood {
        Flood::Client | Flood::Room => {}
        Flood::Server => world.servers[slow].slow_micros = 500_000,
        Flood::SlowClient => world.cut_client(lagging, None),
        Flood::SlowPeer => (0..3).filter(|n| *n != slow).for_each(|n| world.block(n, slow, None)),
    }

    let speakers: Vec<usize> = match flood {
        Flood::Client => vec![lagging],
        Flood::SlowClient => (0..6).filter(|user| *user != lagging).collect(),
        Flood::Room | Flood::Server | Flood::SlowPeer => (0..6).collect(),
    };
    for nth in 0..300 {
        let user = speakers[nth % speakers.len()];
        world.later(nth as u64 * 3000, Action::Send { user });
    }

    let end = world.time + STALL;
    world.run_to(end)?;
    let over = match flood {
        Flood::Client | Flood::Room => Ok(()),
        Flood::Server => world.advance_fault(FaultStep::FastDisk(slow)),
        Flood::SlowClient => world.advance_fault(FaultStep::Uncut(lagging, None)),
        Flood::SlowPeer => {
            (0..3).filter(|n| *n != slow).for_each(|n| world.unblock(n, slow, None));
            Ok(())
        }
    };
    over.map_err(|what| world.failure(what))?;
    world.settle()?;
    Ok(OverloadStats { overflows: world.totals().0.overflows, ..world.overload })
}

fn limits(flood: Flood) -> Limits {
    let defaults = Limits::default();
    match flood {
        Flood::Client => Limits { session_rate: RATE, ..defaults },
        Flood::Room => Limits { room_rate: RATE, ..defaults },
        // A batch is accepted as a whole: a frame, and the events that waited for it.
        Flood::Server => Limits {
            unsaved_bytes: QUEUE_BYTES,
            range_window_bytes: QUEUE_BYTES / 2,
            buffer_bytes: QUEUE_BYTES / 2,
            ..defaults
        },
        Flood::SlowClient => Limits { session_queue_bytes: QUEUE_BYTES, ..defaults },
        Flood::SlowPeer => Limits { live_queue_bytes: QUEUE_BYTES, ..defaults },
    }
}

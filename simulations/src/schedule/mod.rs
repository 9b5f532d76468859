//! A run as data: the world's parameters, and what happens to it when.
//!
//! A seed generates a schedule, and running it depends on nothing else. A run records which faults
//! were injected, which yields a schedule without randomness. That can be minimized ([`shrink`]),
//! and saved and replayed ([`text`]).

pub mod shrink;
pub mod text;

use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::session::Level;
use chatty_core::time::Time;

use crate::faults::{Fault, Swarm};
use crate::scenes::Play;

/// One in this many messages and reads is moved to the busy room.
const BUSY_ONE_IN: u64 = 4;

/// One seed in this many enables each of the later kinds of fault, about as many as enable one of
/// the others.
const LATER_ONE_IN: u64 = 8;
/// The lowest value of the maximum strength of those faults.
const LATER_HARDEST: u64 = 60;

/// A run as data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The world's parameters.
    pub swarm: Swarm,
    /// The seed of all randomness during the run.
    pub luck: u64,
    /// The entries, in time order.
    pub entries: Vec<Entry>,
    /// Whether injections that cannot happen are retried.
    pub redraws: Redraws,
    /// A fault in the simulator itself, to test that the checks detect it.
    pub plant: Option<Plant>,
    /// The scenarios, which run in order from the start.
    pub plays: Vec<Play>,
}

/// What happens to an injection that finds no target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redraws {
    /// It is retried later with another target.
    Again,
    /// It is dropped.
    Never,
}

/// A fault in the simulator itself. No seed generates one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plant {
    /// Disks report data as synced, but a crash loses it.
    LyingDisk,
}

/// One scheduled event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The time since all clients were in their rooms.
    pub at: Duration,
    /// The event.
    pub what: Planned,
}

/// The kinds of scheduled event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Planned {
    /// A fault injection.
    Strike(Strike),
    /// A user's action.
    Act(Act),
}

/// A scheduled fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strike {
    /// The kind of fault.
    pub fault: Fault,
    /// The target, if it affects a server.
    pub server: usize,
    /// The other end, if it affects a link.
    pub other: usize,
    /// The target, if it affects a client.
    pub client: usize,
    /// How long it lasts.
    pub long: Duration,
    /// Its strength, from 1 to 100.
    pub hard: u8,
    /// The seed of its random choices.
    pub luck: u64,
}

/// A user's scheduled action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Act {
    /// The user.
    pub client: usize,
    /// The action.
    pub does: Does,
}

/// The actions that a user can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Does {
    /// Sends a message to a room.
    Says {
        /// The room.
        room: usize,
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Sends a direct message.
    Tells {
        /// The recipient.
        client: usize,
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Reads a room's newest entries.
    Reads {
        /// The room.
        room: usize,
        /// The number of entries.
        lines: u32,
    },
    /// Changes their name.
    Renames(u64),
    /// Sets the topic of the busy room.
    Topic(u64),
    /// Kicks a user from the busy room.
    Kicks(usize),
    /// Joins the busy room.
    Enters,
    /// Sends a message to the busy room.
    Calls {
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Reads this many of the busy room's newest entries.
    Looks(u32),
}

impl Schedule {
    /// Generates the schedule of a seed.
    pub fn draw(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let mut swarm = Swarm::draw(&mut rng);
        let luck = rng.bits();
        let span = u64::try_from(swarm.turmoil.as_micros()).unwrap_or(u64::MAX);
        let mut entries = Vec::new();
        for _ in 0..swarm.strikes {
            let (fault, hard) = swarm.faults[rng.below(swarm.faults.len() as u64) as usize];
            // Leave time after the fault for it to take effect and to be followed by another.
            let at = Duration::from_micros(rng.below(span - span / 8));
            let strike = Strike::draw(&mut rng, &swarm, fault, hard);
            entries.push(Entry { at, what: Planned::Strike(strike) });
        }
        for _ in 0..swarm.messages {
            let at = Duration::from_micros(rng.below(span));
            entries.push(Entry { at, what: Planned::Act(Act::draw(&mut rng, &swarm)) });
        }
        go_busy(seed, &mut entries);
        strike_more(seed, &mut swarm, &mut entries);
        entries.sort_by_key(|entry| entry.at);
        let plays = Play::draw(seed);
        Self { swarm, luck, entries, redraws: Redraws::Again, plant: None, plays }
    }

    /// Whether it contains a fault of this kind.
    pub(crate) fn has(&self, fault: Fault) -> bool {
        let is_it = |entry: &Entry| matches!(&entry.what, Planned::Strike(s) if s.fault == fault);
        self.entries.iter().any(is_it)
    }

    /// The number of injections.
    pub fn strikes(&self) -> usize {
        self.entries.iter().filter(|entry| matches!(entry.what, Planned::Strike(_))).count()
    }
}

/// Moves some messages and reads to the busy room, where users are kicked. It uses a separate
/// generator, so that the rest of the schedule stays the same.
fn go_busy(seed: u64, entries: &mut [Entry]) {
    let mut rng = Rng::new(!seed);
    for entry in entries {
        let Planned::Act(act) = &mut entry.what else { continue };
        if rng.one_in(BUSY_ONE_IN) {
            act.does = match act.does {
                Does::Says { level, length, .. } => Does::Calls { level, length },
                Does::Reads { lines, .. } => Does::Looks(lines),
                _ => continue,
            };
        }
    }
}

/// Adds the kinds of fault that were introduced later. It uses a separate generator, so that the
/// rest of the schedule stays the same. Most seeds get none.
fn strike_more(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(32));
    let span = u64::try_from(swarm.turmoil.as_micros()).unwrap_or(u64::MAX);
    for fault in &Fault::ALL[Fault::SECOND..] {
        if !rng.one_in(LATER_ONE_IN) {
            continue;
        }
        let hardest = (LATER_HARDEST + rng.below(101 - LATER_HARDEST)) as u8;
        swarm.faults.push((*fault, hardest));
        for _ in 0..1 + rng.below(3) {
            swarm.strikes += 1;
            let at = Duration::from_micros(rng.below(span - span / 8));
            let strike = Strike::draw(&mut rng, swarm, *fault, hardest);
            entries.push(Entry { at, what: Planned::Strike(strike) });
        }
    }
}

impl Strike {
    fn draw(rng: &mut Rng, swarm: &Swarm, fault: Fault, hardest: u8) -> Self {
        let hard = 1 + rng.below(u64::from(hardest)) as u8;
        let long = 20_000 + rng.below(60_000 * u64::from(hard));
        let mut strike = Self {
            fault,
            server: 0,
            other: 0,
            client: 0,
            long: Duration::from_micros(long),
            hard,
            // Small enough for a TOML integer.
            luck: rng.below(1 << 32),
        };
        strike.aim(rng, swarm);
        strike
    }

    /// Chooses the targets at random.
    pub(crate) fn aim(&mut self, rng: &mut Rng, swarm: &Swarm) {
        let servers = swarm.servers as u64;
        self.server = rng.below(servers) as usize;
        self.other = (self.server + 1 + rng.below(servers - 1) as usize) % swarm.servers;
        self.client = rng.below(swarm.clients as u64) as usize;
    }

    /// The duration in microseconds.
    pub(crate) fn micros(&self) -> u64 {
        u64::try_from(self.long.as_micros()).unwrap_or(u64::MAX)
    }
}

impl Act {
    fn draw(rng: &mut Rng, swarm: &Swarm) -> Self {
        let client = rng.below(swarm.clients as u64) as usize;
        let (rooms, clients) = (swarm.rooms as u64, swarm.clients as u64);
        let level = if rng.one_in(2) { Level::Stored } else { Level::Replicated };
        let length = rng.below(60) as usize;
        let does = match rng.below(20) {
            0 => Does::Renames(rng.below(4)),
            1 => Does::Topic(rng.below(1000)),
            2 => Does::Kicks(rng.below(clients) as usize),
            3 => Does::Enters,
            4 | 5 => Does::Tells { client: rng.below(clients) as usize, level, length },
            6..8 => {
                Does::Reads { room: rng.below(rooms) as usize, lines: 1 + rng.below(40) as u32 }
            }
            _ => Does::Says { room: rng.below(rooms) as usize, level, length },
        };
        Self { client, does }
    }
}

/// A fault that was injected.
#[derive(Clone, Debug)]
pub struct Happened {
    /// The injection, with its actual targets.
    pub strike: Strike,
    /// Its scheduled time, since all clients were in their rooms.
    pub planned: Duration,
    /// When it started.
    pub from: Time,
    /// When it ended, if it has a duration.
    pub until: Time,
    /// The affected servers.
    pub servers: Vec<usize>,
    /// The affected client.
    pub client: Option<usize>,
}

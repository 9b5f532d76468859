//! A run as data: the world's parameters, and what happens to it when.
//!
//! A seed generates a schedule, and running it depends on nothing else. A run records which faults
//! were injected, which yields a schedule without randomness. That can be minimized ([`shrink`]),
//! and saved and replayed ([`text`]).

mod annotations;
mod files;
mod lasting;
mod sites;
pub mod shrink;
pub mod text;

use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::session::Level;
use chatty_core::time::Time;

use crate::faults::{Fault, Founding, Swarm};
use crate::files::UploadPlan;
use crate::scenarios::ScenarioRun;

pub use annotations::{EMOJI, MessageAction};

/// One in this many messages and reads is moved to the busy room.
const BUSY_ONE_IN: u64 = 4;

/// One seed in this many enables each of the later kinds of fault, about as many as enable one of
/// the others.
const LATER_ONE_IN: u64 = 8;
/// The lowest value of the maximum strength of those faults.
const LATER_STRENGTH_MIN: u64 = 60;

/// One seed in this many changes the cluster's servers.
const ROSTERS_ONE_IN: u64 = 8;
/// One seed in this many has a site.
const SITES_ONE_IN: u64 = 24;
/// In one seed of this many, users edit, delete, react and reply.
const ANNOTATIONS_ONE_IN: u64 = 5;
/// In one seed of this many, they also upload files.
const FILES_ONE_IN: u64 = 2 * ANNOTATIONS_ONE_IN;
/// One seed in this many has faults that last a minute or two. None of them changes the servers or
/// has a site.
const LASTING_ONE_IN: u64 = 16;
/// One seed in this many starts from an aged cluster. The number is a prime, so that those seeds
/// have their share of roster changes, sites and annotations.
const AGED_ONE_IN: u64 = 17;
/// The old logs of an aged cluster. A vector of them all exceeds 4,096 bytes, and the invariants
/// can still be checked over all of them after every step.
const OLD_LOGS: usize = 300;

/// A run as data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The world's parameters.
    pub swarm: Swarm,
    /// The seed of all randomness during the run.
    pub seed: u64,
    /// The entries, in time order.
    pub entries: Vec<Entry>,
    /// Whether injections that cannot happen are retried.
    pub redraws: Redraws,
    /// A fault in the simulator itself, to test that the checks detect it.
    pub planted_fault: Option<PlantedFault>,
    /// The scenarios, which run in order from the start.
    pub scenarios: Vec<ScenarioRun>,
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
pub enum PlantedFault {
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
    Injection(Injection),
    /// A user's action.
    Act(Act),
}

/// A scheduled fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Injection {
    /// The kind of fault.
    pub fault: Fault,
    /// The target, if it affects a server.
    pub server: usize,
    /// The other end, if it affects a link.
    pub other: usize,
    /// The target, if it affects a client.
    pub client: usize,
    /// How long it lasts.
    pub duration: Duration,
    /// Its strength, from 1 to 100.
    pub strength: u8,
    /// The seed of its random choices.
    pub seed: u64,
}

/// A user's scheduled action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Act {
    /// The user.
    pub client: usize,
    /// The action.
    pub action: UserAction,
}

/// The actions that a user can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserAction {
    /// Sends a message to a room.
    Send {
        /// The room.
        room: usize,
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Sends a direct message.
    SendDirect {
        /// The recipient.
        client: usize,
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Reads a room's newest entries.
    Read {
        /// The room.
        room: usize,
        /// The number of entries.
        lines: u32,
    },
    /// Changes their name.
    Rename(u64),
    /// Sets the topic of the busy room.
    Topic(u64),
    /// Kicks a user from the busy room.
    Kick(usize),
    /// Joins the busy room.
    JoinBusy,
    /// Sends a message to the busy room.
    SendBusy {
        /// The required durability.
        level: Level,
        /// The length of the text, excluding its unique prefix.
        length: usize,
    },
    /// Reads this many of the busy room's newest entries.
    ReadBusy(u32),
    /// Does something to a message that the user has received, in any conversation.
    Annotate {
        /// Which of the suitable messages, counting from the newest at 0.
        nth: usize,
        /// What they do.
        action: MessageAction,
    },
    /// Joins the private room, which is public at first.
    JoinPrivate,
    /// Makes that room private. Only a program does this.
    MakePrivate,
    /// Sends a message of this length to it.
    SendPrivate(usize),
    /// Bans a user from it. Only a program does this.
    Ban(usize),
    /// Deletes the user's account with its messages. Only a program does this, and then starts again
    /// as a new user.
    DeleteAccount,
    /// Sends a file of this many pieces. Only a program does this.
    Upload(UploadPlan, u32),
    /// Deletes the user's newest file. Only a program does this.
    DeleteFile,
}

impl Schedule {
    /// Generates the schedule of a seed.
    pub fn draw(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let mut swarm = Swarm::draw(&mut rng);
        let random_seed = rng.bits();
        let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
        let mut entries = Vec::new();
        for _ in 0..swarm.injections {
            let (fault, hard) = swarm.faults[rng.below(swarm.faults.len() as u64) as usize];
            // Leave time after the fault for it to take effect and to be followed by another.
            let at = Duration::from_micros(rng.below(span - span / 8));
            let injection = Injection::draw(&mut rng, &swarm, fault, hard);
            entries.push(Entry { at, what: Planned::Injection(injection) });
        }

        for _ in 0..swarm.messages {
            let at = Duration::from_micros(rng.below(span));
            entries.push(Entry { at, what: Planned::Act(Act::draw(&mut rng, &swarm)) });
        }

        move_to_busy_room(seed, &mut entries);
        add_later_faults(seed, &mut swarm, &mut entries);
        if Self::changes_servers(seed) {
            add_roster_changes(seed, &mut swarm, &mut entries);
        }
        if Self::has_site(seed) {
            sites::add(seed, &mut swarm, &mut entries);
        }

        // An older release refuses to open data with annotations.
        let upgrades = swarm.faults.iter().any(|(fault, _)| *fault == Fault::Upgrade);
        if Self::annotates(seed) && !upgrades {
            annotations::add(seed, &mut swarm, &mut entries);
            if Self::has_files(seed) {
                files::add(seed, &mut swarm, &mut entries);
            }
        }

        if Self::has_lasting_faults(seed) {
            lasting::add(seed, &mut swarm, &mut entries);
        }
        if Self::is_aged(seed) {
            swarm.old_logs = OLD_LOGS;
        }

        entries.sort_by_key(|entry| entry.at);
        let scenarios = if Self::has_site(seed) { Vec::new() } else { ScenarioRun::draw(seed) };
        Self {
            swarm,
            seed: random_seed,
            entries,
            redraws: Redraws::Again,
            planted_fault: None,
            scenarios,
        }
    }

    /// Whether servers join and leave in the schedule of this seed.
    pub const fn changes_servers(seed: u64) -> bool {
        seed % ROSTERS_ONE_IN == 2
    }

    /// Whether a server is at another site in the schedule of this seed.
    pub const fn has_site(seed: u64) -> bool {
        seed % SITES_ONE_IN == SITES_ONE_IN - 1
    }

    /// Whether users edit, delete, react and reply in the schedule of this seed.
    pub const fn annotates(seed: u64) -> bool {
        seed.is_multiple_of(ANNOTATIONS_ONE_IN)
    }

    /// Whether users upload files in the schedule of this seed.
    pub const fn has_files(seed: u64) -> bool {
        seed.is_multiple_of(FILES_ONE_IN)
    }

    /// Whether faults last a minute or two in the schedule of this seed.
    pub const fn has_lasting_faults(seed: u64) -> bool {
        seed % LASTING_ONE_IN == 13
    }

    /// Whether the cluster has old logs at the start of this seed's schedule. The runs with lasting
    /// faults would take too long with them.
    pub const fn is_aged(seed: u64) -> bool {
        seed % AGED_ONE_IN == 5 && !Self::has_lasting_faults(seed)
    }

    /// Whether it contains a fault of this kind.
    pub(crate) fn has(&self, fault: Fault) -> bool {
        let is_it =
            |entry: &Entry| matches!(&entry.what, Planned::Injection(s) if s.fault == fault);
        self.entries.iter().any(is_it)
    }

    /// The number of injections.
    pub fn injections(&self) -> usize {
        self.entries.iter().filter(|entry| matches!(entry.what, Planned::Injection(_))).count()
    }
}

/// Moves some messages and reads to the busy room, where users are kicked. It uses a separate
/// generator, so that the rest of the schedule stays the same.
fn move_to_busy_room(seed: u64, entries: &mut [Entry]) {
    let mut rng = Rng::new(!seed);
    for entry in entries {
        let Planned::Act(act) = &mut entry.what else { continue };
        if rng.one_in(BUSY_ONE_IN) {
            act.action = match act.action {
                UserAction::Send { level, length, .. } => UserAction::SendBusy { level, length },
                UserAction::Read { lines, .. } => UserAction::ReadBusy(lines),
                _ => continue,
            };
        }
    }
}

/// Adds the kinds of fault that were introduced later. It uses a separate generator, so that the
/// rest of the schedule stays the same. Most seeds get none.
fn add_later_faults(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(32));
    let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
    for fault in &Fault::ALL[Fault::SECOND..Fault::THIRD] {
        if !rng.one_in(LATER_ONE_IN) {
            continue;
        }

        let hardest = (LATER_STRENGTH_MIN + rng.below(101 - LATER_STRENGTH_MIN)) as u8;
        swarm.faults.push((*fault, hardest));
        for _ in 0..1 + rng.below(3) {
            swarm.injections += 1;
            let at = Duration::from_micros(rng.below(span - span / 8));
            let injection = Injection::draw(&mut rng, swarm, *fault, hardest);
            entries.push(Entry { at, what: Planned::Injection(injection) });
        }
    }
}

/// Makes some of the machines a cluster, and adds the operator's changes to its other faults.
fn add_roster_changes(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(48));
    let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
    swarm.servers = swarm.servers.max(3 + rng.below(2) as usize);
    let founders = [1, 2, 3, 3, swarm.servers][rng.below(5) as usize];
    let has_roster = !rng.one_in(2);
    swarm.founding = Some(Founding { founders, has_roster, has_site: false });
    for entry in entries.iter_mut() {
        if let Planned::Injection(injection) = &mut entry.what {
            injection.pick_targets(&mut rng, swarm);
        }
    }

    let changes = [
        (Fault::Adopt, u64::from(!has_roster), span / 4),
        (Fault::Join, 1 + rng.below(4), span - span / 8),
        (Fault::Remove, 1 + rng.below(3), span - span / 8),
        (Fault::Move, rng.below(3), span - span / 8),
    ];

    for (fault, count, within) in changes.into_iter().filter(|(_, count, _)| *count > 0) {
        swarm.faults.push((fault, 100));
        for _ in 0..count {
            swarm.injections += 1;
            let at = Duration::from_micros(rng.below(within));
            let injection = Injection::draw(&mut rng, swarm, fault, 100);
            entries.push(Entry { at, what: Planned::Injection(injection) });
        }
    }
}

impl Injection {
    fn draw(rng: &mut Rng, swarm: &Swarm, fault: Fault, hardest: u8) -> Self {
        let strength = 1 + rng.below(u64::from(hardest)) as u8;
        let long = 20_000 + rng.below(60_000 * u64::from(strength));
        let mut injection = Self {
            fault,
            server: 0,
            other: 0,
            client: 0,
            duration: Duration::from_micros(long),
            strength,
            // Small enough for a TOML integer.
            seed: rng.below(1 << 32),
        };
        injection.pick_targets(rng, swarm);
        injection
    }

    /// Chooses the targets at random.
    pub(crate) fn pick_targets(&mut self, rng: &mut Rng, swarm: &Swarm) {
        let servers = swarm.servers as u64;
        self.server = rng.below(servers) as usize;
        self.other = (self.server + 1 + rng.below(servers - 1) as usize) % swarm.servers;
        self.client = rng.below(swarm.clients as u64) as usize;
    }

    /// The duration in microseconds.
    pub(crate) fn micros(&self) -> u64 {
        u64::try_from(self.duration.as_micros()).unwrap_or(u64::MAX)
    }
}

impl Act {
    fn draw(rng: &mut Rng, swarm: &Swarm) -> Self {
        let client = rng.below(swarm.clients as u64) as usize;
        let rooms = swarm.rooms as u64;
        let clients = swarm.clients as u64;
        let level = if rng.one_in(2) { Level::Stored } else { Level::Replicated };
        let length = rng.below(60) as usize;
        let action = match rng.below(20) {
            0 => UserAction::Rename(rng.below(4)),
            1 => UserAction::Topic(rng.below(1000)),
            2 => UserAction::Kick(rng.below(clients) as usize),
            3 => UserAction::JoinBusy,
            4 | 5 => UserAction::SendDirect { client: rng.below(clients) as usize, level, length },
            6..8 => UserAction::Read {
                room: rng.below(rooms) as usize,
                lines: 1 + rng.below(40) as u32,
            },
            _ => UserAction::Send { room: rng.below(rooms) as usize, level, length },
        };
        Self { client, action }
    }
}

/// A fault that was injected.
#[derive(Clone, Debug)]
pub struct InjectedFault {
    /// The injection, with its actual targets.
    pub injection: Injection,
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

//! The scopes to explore: the number of servers, their messages and the faults.

use std::num::NonZeroU8;
use std::time::Duration;

#[cfg(chatty_bugs)]
use chatty_core::bugs::{Bug, is_on};
use chatty_core::config::{Config, Feeds, InitialPush, Limits, Mesh, ServerIdentity, Timing};
use chatty_core::id::{Log, Origin, ServerId};
use chatty_core::kit;

use crate::environment::disk::Disk;

/// A small configuration that is explored exhaustively.
#[derive(Clone, Debug)]
pub struct Scope {
    /// Its name.
    pub name: &'static str,
    /// A one-line description.
    pub what: &'static str,
    /// How many messages each server sends. Its length is the number of servers.
    pub sends: &'static [u8],
    /// How many messages the first server has sent and replicated beforehand. A receiver prunes at
    /// its second duplicate, and exploring the first would take most of the time.
    pub before: u8,
    /// How many links push each log to a server.
    pub feeds: Feeds,
    /// Which links push which logs initially.
    pub start: InitialPush,
    /// The number of crashes, of any server at any moment. A write in progress may or may not
    /// survive.
    pub crashes: u8,
    /// The number of link cuts.
    pub cuts: u8,
    /// How many repair timers may fire while an answer is in flight. Without a limit, requests
    /// would repeat forever.
    pub early_timers: u8,
    /// The number of digest comparisons besides those of new links.
    pub digests: u8,
    /// Whether an fsync is a separate step.
    pub fsync: Pace,
    /// Whether `Have`s wait for their timer or are sent immediately.
    pub have: Pace,
    /// Whether all servers send the same message ID.
    pub mids: Mids,
    /// How many bytes of pushed frames may be queued for a link.
    pub live_queue_bytes: usize,
    /// Whether to merge equivalent states and take conflict-free steps immediately (`reduce.rs`).
    pub reduced: bool,
}

/// Whether something takes time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// It is done within the step.
    AtOnce,
    /// It is a step of its own.
    Slow,
}

/// How messages get their IDs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mids {
    /// Each has its own.
    Own,
    /// All have the same, as when a client resends one message to every server.
    Same,
}

/// How large a scope is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// Explored in `scripts/release-check`.
    Small,
    /// Explored by a command of its own.
    Large,
}

impl Scope {
    /// The configuration of a server's `run`-th run.
    pub(super) fn config(&self, n: usize, run: u8, disk: &Disk) -> Config {
        let prev = run.checked_sub(1).filter(|run| *run > 0).map(|run| {
            let origin = origin_of(n, run);
            (origin, disk.upto(Log::of(origin)))
        });
        let usual = kit::config(n as u8 + 1, self.sends.len() as u8);
        Config {
            me: ServerIdentity {
                server: server_of(n),
                origin: origin_of(n, run),
                prev,
                ..usual.me
            },
            feeds: self.feeds,
            mesh: Mesh { start: self.start, ..Mesh::default() },
            timing: Timing {
                have_tick: match self.have {
                    Pace::AtOnce => Duration::ZERO,
                    Pace::Slow => Timing::default().have_tick,
                },
                ..Timing::default()
            },
            limits: Limits { live_queue_bytes: self.live_queue_bytes, ..Limits::default() },
            ..usual
        }
    }

    /// Whether receivers have more links than the feeds that they want, and see a duplicate twice.
    pub(super) fn prunes(&self) -> bool {
        let twice = self.before > 0 || self.sends.iter().any(|count| *count > 1);
        self.start == InitialPush::Flooded && self.feeds.max() < self.sends.len() - 1 && twice
    }

    /// Whether the plan has only each log's own server feed everyone.
    pub(super) fn is_tree(&self) -> bool {
        self.start == InitialPush::Pruned && self.feeds.max() == 1
    }

    /// Whether queues are so small that they overflow without any fault.
    pub(super) const fn has_tiny_queues(&self) -> bool {
        self.live_queue_bytes < QUEUE
    }
}

pub(super) fn origin_of(n: usize, run: u8) -> Origin {
    #[cfg(chatty_bugs)]
    let run = if is_on(Bug::OneOrigin) { 1 } else { run };
    Origin::new(((n as u128 + 1) << 8) | u128::from(run))
}

pub(super) fn server_of(n: usize) -> ServerId {
    ServerId::new(n as u128 + 1)
}

const ONE: Feeds = Feeds::Some(NonZeroU8::MIN);
const QUEUE: usize = 8 * 1024 * 1024;

/// Three servers without faults, where everything takes time. The other scopes are variants of it.
const CALM: Scope = Scope {
    name: "calm",
    what: "nothing goes wrong: nothing is repaired, nobody is asked",
    sends: &[1, 0, 0],
    before: 0,
    feeds: Feeds::DEFAULT,
    start: InitialPush::Flooded,
    crashes: 0,
    cuts: 0,
    early_timers: 0,
    digests: 0,
    fsync: Pace::Slow,
    have: Pace::Slow,
    mids: Mids::Own,
    live_queue_bytes: QUEUE,
    reduced: true,
};

/// The same with instant fsyncs and no delay before a `Have`.
const FAST: Scope = Scope { fsync: Pace::AtOnce, have: Pace::AtOnce, ..CALM };

macro_rules! scope {
    ($size:ident, $name:literal, $what:literal, $($field:ident: $value:expr),+; ..$base:expr) => {
        (Size::$size, Scope { name: $name, what: $what, $($field: $value,)+ ..$base })
    };
}

/// All scopes.
pub const SCOPES: &[(Size, Scope)] = &[
    (Size::Small, CALM),
    scope!(Small, "talk", "two servers say three things", sends: &[2, 1]; ..CALM),
    scope!(Small, "cut", "a cable is cut, noticed by each end in its time, and mended",
        sends: &[1, 0, 0], cuts: 1; ..FAST),
    scope!(Small, "digest", "holdings are compared in the middle of it",
        sends: &[1, 0, 0], digests: 1; ..FAST),
    scope!(Small, "overflow", "links so slow that every queue is dropped",
        sends: &[2, 1], live_queue_bytes: 1; ..CALM),
    scope!(Small, "alias", "a client repeats one message at the other server",
        sends: &[1, 1], mids: Mids::Same; ..CALM),
    scope!(Small, "crash", "one of two servers dies in the middle of everything, and starts again",
        sends: &[1, 0], crashes: 1; ..CALM),
    scope!(Small, "prune-1", "receivers prune to one feed at their second duplicate",
        sends: &[1, 0, 0], before: 1, feeds: ONE; ..FAST),
    scope!(Small, "plan", "servers begin pruned, as real ones do, and repair nothing",
        sends: &[1, 0, 0], feeds: ONE, start: InitialPush::Pruned; ..FAST),
    scope!(Small, "plan-cut", "servers begin pruned, and a cable of the plan is cut",
        sends: &[1, 0, 0], feeds: ONE, start: InitialPush::Pruned, cuts: 1; ..FAST),
    scope!(Small, "plan-2", "servers begin pruned, and two of three say something at once",
        sends: &[1, 1, 0], feeds: ONE, start: InitialPush::Pruned; ..FAST),
    scope!(Small, "two-says", "two of three servers say something at once",
        sends: &[1, 1, 0]; ..FAST),
    scope!(Small, "cut-hasty", "the same as cut, and a timer fires too soon",
        sends: &[1, 0, 0], cuts: 1, early_timers: 1; ..FAST),
    scope!(Small, "cuts", "two cuts; disks and announcements take no time",
        sends: &[1, 0, 0], cuts: 2; ..FAST),
    scope!(Small, "prune", "receivers prune to one feed",
        sends: &[3, 0, 0], feeds: ONE; ..FAST),
    scope!(Small, "crash-fast", "one of three servers dies; disks and announcements take no time",
        sends: &[1, 0, 0], crashes: 1; ..FAST),
    scope!(Small, "crash-3", "one of three servers dies",
        sends: &[1, 0, 0], crashes: 1; ..CALM),
    scope!(Large, "prune-1-cut", "receivers prune at their second duplicate, and a cable is cut",
        sends: &[1, 0, 0], before: 1, feeds: ONE, cuts: 1; ..FAST),
    scope!(Large, "prune-cut", "receivers prune to one feed, and a cable is cut",
        sends: &[2, 0, 0], feeds: ONE, cuts: 1; ..FAST),
    scope!(Large, "alias-cut", "one message at two servers, and a cut",
        sends: &[1, 1, 0], mids: Mids::Same, cuts: 1; ..FAST),
    scope!(Large, "crash-2", "three events and a crash of one of two servers",
        sends: &[2, 1], crashes: 1; ..CALM),
    scope!(Large, "cut-slow", "a cable is cut while disks and announcements take their time",
        sends: &[1, 0, 0], cuts: 1; ..CALM),
    scope!(Large, "cuts-slow", "two cuts while disks and announcements take their time",
        sends: &[1, 0, 0], cuts: 2; ..CALM),
    scope!(Large, "cut-2-slow", "the same, and two servers say something",
        sends: &[1, 1, 0], cuts: 1; ..CALM),
    // Too large to explore completely: it has at least tens of millions of states.
    scope!(Large, "crash-3-2", "three servers, two of them say something, and one dies",
        sends: &[1, 1, 0], crashes: 1; ..CALM),
    scope!(Large, "crash-3-2-one", "three servers, one of them says two things, and one dies",
        sends: &[2, 0, 0], crashes: 1; ..CALM),
    scope!(Large, "crash-fast-2", "crash-3-2 with disks and announcements that take no time",
        sends: &[1, 1, 0], crashes: 1; ..FAST),
    scope!(Large, "crash-disk-2", "crash-3-2 with announcements that take no time",
        sends: &[1, 1, 0], crashes: 1, fsync: Pace::Slow; ..FAST),
    scope!(Large, "crash-cut", "one of three servers dies, and a cable is cut",
        sends: &[1, 0, 0], crashes: 1, cuts: 1; ..CALM),
    scope!(Large, "crash-twice", "of three servers two die, or one dies twice",
        sends: &[1, 0, 0], crashes: 2; ..CALM),
];

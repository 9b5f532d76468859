//! A server whose peers the test controls. Its outputs are formatted as lines for comparison.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::event::{CHAIN_START, Event};
use chatty_protocol::types::id::{
    AccountId, LinkId, Log, Mid, Origin, PersistToken, ReadToken, RoomId,
};
use chatty_protocol::types::time::{Hlc, Now, Time};
use chatty_protocol::wire::frame::{
    Class, Digest, Events, Frame, Have, Haves, Logs, Push, Range, Want,
};

use crate::broadcast::Broadcast;
use crate::config::{Config, Mesh};
use crate::io::Output;
use crate::kit::{self, WALL_MS};
use crate::store::{Batch, Entry, LoadedLog, LoadedState, Query};

pub(super) use crate::kit::{nth_name, peer};

/// What an event of [`event`] costs.
pub(super) const COST: usize = 100;

fn origin(n: u8) -> Origin {
    Origin::at(WALL_MS, u128::from(n))
}

/// The log of server `n`'s run.
pub(super) fn log(n: u8) -> Log {
    Log::of(origin(n))
}

pub(super) const fn link(n: u8) -> LinkId {
    LinkId(n as u64)
}

/// The server of a log. Logs of finished runs have numbers above 100.
fn of(log: Log) -> String {
    (0..=255).find(|n| self::log(*n) == log).map_or_else(|| log.to_string(), |n| format!("s{n}"))
}

/// The `seq`-th event of server `n`. Each has different content.
pub(super) fn event(n: u8, seq: u64) -> Arc<Event> {
    Arc::new(Event {
        seq,
        hlc: Hlc::at_ms(WALL_MS.wrapping_add(seq)),
        wall_ms: WALL_MS.wrapping_add(seq),
        room: RoomId::new(7),
        actor: AccountId::new(u128::from(n)),
        mid: Mid::at(WALL_MS, u128::from(seq)),
        kind: 2,
        body: vec![n; COST - chatty_protocol::types::event::EVENT_OVERHEAD_BYTES],
    })
}

/// The chain of server `n`'s log at its event `upto`.
pub(super) fn chain(n: u8, upto: u64) -> u64 {
    (1..=upto).fold(CHAIN_START, |chain, seq| event(n, seq).chain(chain))
}

pub(super) fn entry(n: u8, seq: u64) -> Entry {
    Entry { log: log(n), event: event(n, seq), chain: chain(n, seq) }
}

fn run(n: u8, from: u64, to: u64) -> Vec<Arc<Event>> {
    (from..=to).map(|seq| event(n, seq)).collect()
}

pub(super) fn events(n: u8, from: u64, to: u64, hops: u8) -> Frame {
    let events = run(n, from, to);
    Frame::Events(Events { log: log(n), base: from, hops, events, chain: chain(n, to) })
}

/// A part of a response. It is empty if `to` is below `from`.
pub(super) fn range(n: u8, from: u64, to: u64, done: bool) -> Frame {
    let events = run(n, from, to);
    Frame::Range(Range { log: log(n), base: from, events, chain: chain(n, to), done })
}

fn haves(all: &[(u8, u64)]) -> Haves {
    let have = |(n, upto): &(u8, u64)| Have { log: log(*n), upto: *upto, chain: chain(*n, *upto) };
    Haves { haves: all.iter().map(have).collect() }
}

pub(super) fn have(all: &[(u8, u64)]) -> Frame {
    Frame::Have(haves(all))
}

pub(super) fn vector(all: &[(u8, u64)]) -> Frame {
    Frame::Vector(haves(all))
}

pub(super) fn want(n: u8, from: u64, to: u64, push: Push) -> Frame {
    Frame::Want(Want { log: log(n), from, to, push })
}

pub(super) fn prune(n: u8) -> Frame {
    Frame::Prune(Logs { logs: vec![log(n)] })
}

/// The digest of a server that holds this.
pub(super) fn digest(all: &[(u8, u64)]) -> Frame {
    Frame::Digest(Digest::of(haves(all).haves))
}

/// A server that held this much of these logs when it started.
pub(super) fn loaded(all: &[(u8, u64)]) -> LoadedState {
    let logs = all.iter().map(|(n, upto)| LoadedLog {
        log: log(*n),
        upto: *upto,
        chain: chain(*n, *upto),
        hlc: Hlc::at_ms(WALL_MS + upto),
    });
    LoadedState { logs: logs.collect(), ..LoadedState::default() }
}

/// `s1` of `servers`. Every server initially pushes everything, unless a test enables the plan.
pub(super) fn config(servers: u8) -> Config {
    Config { mesh: Mesh::default(), ..kit::config(1, servers) }
}

pub(super) struct World {
    pub(super) broadcast: Broadcast,
    pub(super) now: Now,
    writes: VecDeque<(PersistToken, Arc<Batch>)>,
    pub(super) reads: VecDeque<(ReadToken, Query)>,
}

impl World {
    pub(super) fn new(config: &Config, loaded: &LoadedState) -> Self {
        let now = Now { time: Time::from_micros(0), wall_ms: WALL_MS };
        let broadcast = Broadcast::new(config, loaded, 1, now);
        let mut world = Self { broadcast, now, writes: VecDeque::new(), reads: VecDeque::new() };
        world.flush(); // records the holder of its own server name
        world.persist();
        world
    }

    /// A new server linked to all others, which are also empty, after the initial exchange.
    pub(super) fn linked(config: &Config) -> Self {
        let mut world = Self::new(config, &LoadedState::default());
        for n in 2..=u8::try_from(config.servers.len()).unwrap() {
            world.link(n);
            world.frame(n, vector(&[]));
        }
        world.flush();
        world.persist();
        world
    }

    /// A copy of the server, to try another sequence of inputs.
    pub(super) fn fork_state(&self) -> Self {
        let writes = self.writes.clone();
        let reads = self.reads.clone();
        Self { broadcast: self.broadcast.clone(), now: self.now, writes, reads }
    }

    pub(super) fn link(&mut self, n: u8) {
        self.broadcast.link_up(peer(n), link(n));
    }

    pub(super) fn frame(&mut self, from: u8, frame: Frame) {
        self.broadcast.frame(self.now, link(from), frame).unwrap();
    }

    /// Why a frame is refused.
    pub(super) fn refusal(&mut self, from: u8, frame: Frame) -> Option<String> {
        self.broadcast.frame(self.now, link(from), frame).err()
    }

    /// Appends the next own event.
    pub(super) fn append_event(&mut self) {
        let seq = self.broadcast.next_seq();
        self.broadcast.append(Arc::unwrap_or_clone(event(1, seq)));
    }

    /// Ends a tick and returns its outputs.
    pub(super) fn flush(&mut self) -> Vec<String> {
        self.broadcast.flush(self.now);
        let mut lines = Vec::new();
        while let Some(output) = self.broadcast.poll_output() {
            if let Some(line) = self.show(output) {
                lines.push(line);
            }
        }
        self.broadcast.assert_invariants();
        lines
    }

    /// Completes the write in progress.
    pub(super) fn persist(&mut self) -> bool {
        let Some((token, batch)) = self.writes.pop_front() else { return false };
        assert_eq!(self.broadcast.persisted(self.now, token), Some(batch));
        true
    }

    /// The outputs of a tick, with all its writes completed.
    pub(super) fn settle(&mut self) -> Vec<String> {
        let mut lines = self.flush();
        while self.persist() {
            lines.extend(self.flush());
        }
        lines
    }

    /// Advances the clock and returns the timers' outputs, with the milliseconds since the start.
    pub(super) fn pass_ms(&mut self, ms: u64) -> Vec<String> {
        let end = self.now.time + Duration::from_millis(ms);
        let mut lines = Vec::new();
        while let Some(at) = self.broadcast.next_deadline().filter(|at| *at <= end) {
            self.now.time = at.max(self.now.time);
            self.broadcast.handle_timeout(self.now);
            let at = self.now.time.as_micros() / 1000;
            lines.extend(self.flush().into_iter().map(|line| format!("{at} ms: {line}")));
        }
        self.now.time = end;
        lines
    }

    fn show(&mut self, output: Output) -> Option<String> {
        Some(match output {
            Output::Send { links, class, frame, cost } => {
                let to: Vec<String> = links.iter().map(|link| format!("s{}", link.0)).collect();
                let (message, of_class) = show_frame(&frame);
                assert_eq!(class, of_class, "{message}");
                if let Frame::Events(Events { events, .. }) | Frame::Range(Range { events, .. }) =
                    &*frame
                {
                    assert_eq!(cost, events.len() * COST, "{message}");
                }
                format!("to {}: {message}", to.join(" "))
            }
            Output::DropQueue(link, class) => format!("drop the {class:?} queue of s{}", link.0),
            Output::Persist(token, batch) => {
                let lines: Vec<String> = batch
                    .entries
                    .iter()
                    .map(|entry| format!("{} {}", of(entry.log), entry.event.seq))
                    .collect();
                self.writes.push_back((token, batch));
                if lines.is_empty() {
                    return None; // only bookkeeping, no events
                }
                format!("write {}", lines.join(", "))
            }
            Output::Read(token, query) => {
                self.reads.push_back((token, query.clone()));
                let Query::Events { log, from, to, bytes_max } = query else { unreachable!() };
                format!("read {} {from}..{to}, {bytes_max} bytes", of(log))
            }
            Output::Log(severity, text) => {
                let first = text.split([':', '(']).next().unwrap_or_default().trim();
                format!("log {severity:?}: {first}")
            }
            other => unreachable!("{other:?}"),
        })
    }
}

fn show_frame(frame: &Frame) -> (String, Class) {
    let logs = |logs: &Logs| logs.logs.iter().map(|l| of(*l)).collect::<Vec<_>>().join(" ");
    let listed = |haves: &Haves| {
        let all = haves.haves.iter().map(|have| {
            let n = (0..=255).find(|n| log(*n) == have.log).unwrap();
            assert_eq!(have.chain, chain(n, have.upto), "the chain of what is announced");
            format!("{} {}", of(have.log), have.upto)
        });
        all.collect::<Vec<_>>().join(", ")
    };
    match frame {
        Frame::Events(Events { log, base, hops, events, .. }) => {
            let last = base + events.len() as u64 - 1;
            (format!("events {} {base}..{last}, {hops} hops", of(*log)), Class::Live)
        }
        Frame::Range(Range { log, base, events, done, .. }) => {
            let end = if *done { ", done" } else { "" };
            let message = match events.len() as u64 {
                0 => format!("nothing of {} from {base}{end}", of(*log)),
                n => format!("range {} {base}..{}{end}", of(*log), base + n - 1),
            };
            (message, Class::CatchUp)
        }
        Frame::Have(haves) => (format!("have {}", listed(haves)), Class::Control),
        Frame::Vector(haves) => (format!("vector {}", listed(haves)), Class::Control),
        Frame::Digest(_) => ("digest".into(), Class::Control),
        Frame::Want(Want { log, from, to, push }) => {
            let push = if *push == Push::Start { ", and push" } else { "" };
            (format!("want {} {from}..{to}{push}", of(*log)), Class::Control)
        }
        Frame::Prune(pruned) => (format!("prune {}", logs(pruned)), Class::Control),
        Frame::Lagging(_) => ("lagging".into(), Class::Control),
        Frame::Forked(forked) => (format!("forked {}", logs(forked)), Class::Control),
        Frame::RolledBack(lost) => (
            format!("rolled back: {} {} not {}", of(lost.log), lost.held, lost.announced),
            Class::Control,
        ),
        Frame::Words(_) => ("log ranges".into(), Class::Control),
        Frame::Presence(_) => ("presence".into(), Class::Presence),
        other => unreachable!("{other:?}"),
    }
}

//! A server of a newer minor version, which also sends frames and writes events of kinds that the
//! others don't know. They skip the frames. They store, count, relay and hash the events, but
//! deliver them to no client. No release writes such events, but if one does by mistake, no log may
//! break.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::{Body, Change, Event};
use chatty_core::id::{AccountId, EventId, Log, Mid, RoomId};
use chatty_core::rng::Rng;
use chatty_core::session::{Item, ServerState};
use chatty_core::store::Batch;
use chatty_core::time::{Hlc, Time};
use chatty_core::wire::frame::{Class, Frame};
use chatty_core::wire::{DecodeError, Wire};

use super::FaultStep;
use super::effects::Cause;
use crate::environment::server_links::Payload;
use crate::schedule::Injection;
use crate::user::{BUSY_ROOM, room_name};
use crate::world::{Action, World};

/// Injections stronger than this last for the rest of the run.
const PERMANENT_STRENGTH: u8 = 80;
/// One in this many frames of such a server is followed by an unknown one.
const FRAMES_ONE_IN: u64 = 3;

/// Marks a server as running a newer version until some time.
#[derive(Clone, Debug)]
pub(crate) struct NewerVersion {
    until: Time,
    injection: usize,
    rng: Rng,
}

/// What newer servers have sent and written.
#[derive(Debug, Default)]
pub(crate) struct UnknownData {
    written: BTreeMap<EventId, UnknownEvent>,
    /// The injections whose unknown frame was received, and those whose unknown event reached
    /// another disk.
    received: BTreeSet<usize>,
    retained: BTreeSet<usize>,
}

/// An event of an unknown kind.
#[derive(Debug)]
struct UnknownEvent {
    event: Event,
    injection: usize,
    /// The servers whose disks had it.
    on: BTreeSet<usize>,
}

const fn is_known(kind: u16, kinds: &[(u16, &str)]) -> bool {
    let mut nth = 0;
    while nth < kinds.len() {
        if kinds[nth].0 == kind {
            return true;
        }
        nth += 1;
    }
    false
}

/// A random body of up to `most` bytes.
fn bytes(rng: &mut Rng, most: u64) -> Vec<u8> {
    let long = rng.below(most + 1);
    (0..long).map(|_| rng.below(256) as u8).collect()
}

impl World {
    /// Makes a server continue as a newer version.
    pub(super) fn upgrade(&mut self, nth: usize, injection: &Injection) -> bool {
        let n = injection.server;
        if !self.is_responsive(n) || self.servers[n].newer.is_some() {
            return false;
        }

        let is_permanent = injection.strength > PERMANENT_STRENGTH;
        let until =
            if is_permanent { Time::from_micros(u64::MAX) } else { self.time + injection.duration };
        self.servers[n].newer =
            Some(NewerVersion { until, injection: nth, rng: Rng::new(injection.seed) });
        self.later(1 + injection.seed % 20_000, Action::FaultStep(FaultStep::WriteUnknown(n, nth)));
        if !is_permanent {
            self.later(injection.micros(), Action::FaultStep(FaultStep::Downgrade(n, nth)));
        }
        true
    }

    /// Restarts the older version on the data that the newer one wrote.
    pub(super) fn downgrade(&mut self, n: usize, nth: usize) {
        if self.servers[n].newer.take_if(|newer| newer.injection == nth).is_some() {
            self.stop(n, 100_000);
        }
    }

    /// Makes a newer server write an unknown event, if it accepts writes, and schedules the next.
    pub(super) fn write_unknown(&mut self, n: usize, nth: usize) -> Result<(), String> {
        let now = self.now_of(n);
        let well = self.is_responsive(n);
        let rooms = self.swarm.rooms as u64;
        let users = self.users.len() as u64;
        let is_it = |newer: &&mut NewerVersion| newer.injection == nth && newer.until > now.time;
        let Some(newer) = self.servers[n].newer.as_mut().filter(is_it) else { return Ok(()) };
        if !self.faults_active {
            return Ok(());
        }

        let rng = &mut newer.rng;
        let again = 10_000 + rng.below(200_000);
        let room = match rng.below(4) {
            0 => RoomId::new(0),
            1 => RoomId::public(BUSY_ROOM),
            2 => RoomId::new(rng.bits128()),
            _ => RoomId::public(&room_name(rng.below(rooms) as usize)),
        };
        let known = self.users[rng.below(users) as usize].account();
        let actor = known.unwrap_or(AccountId::new(0));
        let mid = Mid::at(now.wall_ms, rng.bits128());
        let kind = 1000 + rng.below(60_000) as u16;
        let body = bytes(rng, 200);
        self.later(again, Action::FaultStep(FaultStep::WriteUnknown(n, nth)));

        let log = Log::of(self.servers[n].origin);
        let Some(replica) = self.servers[n].replica.as_mut().filter(|_| well) else {
            return Ok(());
        };

        replica.handle_timeout(now); // it checks its clock before writing
        if replica.state() != ServerState::Ready || replica.broadcast().is_full() {
            self.tick_soon(n);
            return Ok(());
        }

        let about = (room, actor, mid);
        let key = replica.append_kind(now, Hlc::default(), about, (kind, body.clone()))?;
        self.tick_soon(n);
        let seq = key.seq;
        let hlc = key.hlc;
        let wall_ms = now.wall_ms;
        let event = Event { seq, hlc, wall_ms, room, actor, mid, kind, body };
        let written = UnknownEvent { event, injection: nth, on: BTreeSet::new() };
        self.unknown.written.insert(EventId { log, seq }, written);
        Ok(())
    }

    /// Sometimes follows a newer server's frame with an unknown one.
    pub(crate) fn send_unknown(&mut self, link: u64, n: usize, class: Class) {
        let now = self.time;
        let Some(newer) = self.servers[n].newer.as_mut().filter(|newer| newer.until > now) else {
            return;
        };
        if !newer.rng.one_in(FRAMES_ONE_IN) {
            return;
        }

        let least = Frame::KINDS.iter().map(|(kind, _)| kind + 1).max().unwrap_or(0);
        let kind = least + newer.rng.below(256 - u64::from(least)) as u8;
        let body = bytes(&mut newer.rng, 60);
        let injection = newer.injection;
        self.send_payload(link, n, class, Payload::Unknown(kind, body.into(), injection), 0);
    }

    /// Skips a received frame of an unknown kind, as the driver does.
    pub(crate) fn on_unknown(&mut self, kind: u8, body: &[u8], nth: usize) -> Result<(), String> {
        if Frame::decode(kind, body) != Err(DecodeError::Unknown(kind)) {
            return Err(format!("a frame of the unknown kind {kind} is taken for something"));
        }
        self.unknown.received.insert(nth);
        self.record_effect_of(self.proof_of_newer(nth));
        Ok(())
    }

    /// The injection, if it had its full effect: a frame was skipped and an event was stored.
    fn proof_of_newer(&self, nth: usize) -> Cause {
        let UnknownData { received, retained, .. } = &self.unknown;
        (received.contains(&nth) && retained.contains(&nth)).then_some(nth)
    }

    /// Checks after a write that unknown events are stored unchanged.
    pub(crate) fn check_unknown_stored(&mut self, n: usize, batch: &Batch) -> Result<(), String> {
        if self.unknown.written.is_empty() {
            return Ok(());
        }

        let index = self.servers[n].index;
        let own = Log::of(self.servers[n].origin);
        for entry in &batch.entries {
            let log = entry.log;
            let id = entry.event.id(entry.log);
            let forked = self.is_forked(log);
            let Some(written) = self.unknown.written.get_mut(&id) else { continue };
            if *entry.event != written.event {
                if forked {
                    continue; // the other run's
                }
                let server_name = &self.servers[n].server_name;
                return Err(format!(
                    "{server_name} holds {id:?} of an unknown kind as something else"
                ));
            }

            written.on.insert(index);
            let nth = written.injection;
            if log != own {
                self.unknown.retained.insert(nth);
                self.record_effect_of(self.proof_of_newer(nth));
            }
        }
        Ok(())
    }

    /// Checks that no client receives an event of an unknown kind.
    pub(crate) fn check_unknown_not_delivered(&self, n: usize, item: &Item) -> Result<(), String> {
        if self.unknown.written.is_empty() {
            return Ok(());
        }

        let shown = |event: &Event| {
            let known = event.kind == Change::KIND || is_known(event.kind, Body::KINDS);
            let server_name = &self.servers[n].server_name;
            if known {
                Ok(())
            } else {
                Err(format!("{server_name} shows an event of an unknown kind"))
            }
        };
        match item {
            Item::Event(event) => shown(&event.line.event),
            Item::Page(page) => page.lines.iter().try_for_each(|message| shown(&message.event)),
            _ => Ok(()),
        }
    }

    /// Checks that unknown events that were on a majority of disks end up on all of them, byte for
    /// byte.
    pub(crate) fn check_unknown(&self) -> Result<(), String> {
        let most = self.swarm.servers / 2 + 1;
        for (id, written) in &self.unknown.written {
            if self.is_forked(id.log) {
                continue;
            }
            for server in self.originals() {
                let at = usize::try_from(id.seq - 1).unwrap_or(usize::MAX);
                let held = server.disk.logs().get(&id.log).and_then(|log| log.get(at));
                match held {
                    Some(held) if *held.event == written.event => {}
                    None if written.on.len() < most => {}
                    None => {
                        return Err(format!(
                            "{} lacks {id:?} of an unknown kind",
                            server.server_name
                        ));
                    }
                    Some(_) => {
                        let server_name = &server.server_name;
                        return Err(format!(
                            "{server_name} shows {id:?} of an unknown kind otherwise"
                        ));
                    }
                }
            }
        }
        Ok(())
    }
}

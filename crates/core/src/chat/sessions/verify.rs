//! A client asks that everything on the disk be read again and checked.
//!
//! One such task at a time, one piece of it outstanding: it goes on beside everything else. Damage is told to the
//! client that asked, and to the driver, which cuts it out.
//!
//! If a room does not match its sum, it is counted again in case lines came or went where it had been read already:
//! these are in one of the two and not in the other.

use std::sync::Arc;
use std::time::Duration;

use super::Sessions;
use super::reads::Reads;
use super::refuse::busy;
use crate::chat::Chat;
use crate::chat::access;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::scrub::{self, At, Miscount, Piece, RoomAt};
use crate::store::{Batch, Committed, Outcome, Query, Rows};
use crate::types::id::{ReadToken, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now, Time};
use crate::types::vector::Vector;
use crate::wire::session::{Item, Verified};

/// How often the client that asked is told how far it is.
const PROGRESS: Duration = Duration::from_secs(1);

/// How often a room is counted if it changes while it is counted. After that its sum is reported as unproved. That
/// every line has its event was checked all the same.
const COUNTS_MAX: u8 = 8;

/// A timeline is being counted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Counting {
    room: RoomId,
    /// Whether it changed where it was read already.
    changed: bool,
    /// The least place where it changed since the last piece was read.
    least: Option<Key>,
    /// How often it was counted before.
    before: u8,
}

impl Counting {
    /// Lines came or went at that place.
    fn change(&mut self, key: Key) {
        self.least = Some(self.least.map_or(key, |least| least.min(key)));
    }

    /// A piece was read, up to that line. What changed while it was read may be in it or not.
    fn read(&mut self, after: Key) {
        self.changed |= self.least.take().is_some_and(|least| least <= after);
    }
}

/// Everything is being read again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Verifying {
    session: SessionId,
    request: RequestId,
    token: ReadToken,
    within: Arc<Vector>,
    rooms: Arc<[RoomId]>,
    counting: Option<Counting>,
    events: u64,
    told_at: Time,
}

impl Verifying {
    /// Notes what a batch changed where it is being counted.
    fn written(&mut self, batch: &Batch, committed: &Committed) {
        let Some(counting) = &mut self.counting else { return };
        let swept = batch.sweep.is_some();
        counting.changed |= swept && committed.sums.iter().any(|(of, _)| *of == counting.room);
        let room = counting.room;
        let lines = batch.entries.iter().zip(&committed.outcomes);
        for (entry, outcome) in lines.filter(|(entry, _)| entry.event.room == room) {
            let key = entry.event.key(entry.log.origin);
            match outcome {
                Outcome::New => counting.change(key),
                Outcome::Moved { from } => counting.change(key.min(*from)),
                Outcome::NoMessage | Outcome::Alias { .. } | Outcome::Below => {}
            }
        }
    }

    /// Takes a piece in: where to go on, and what is wrong for certain.
    fn take(&mut self, piece: Piece) -> (Option<At>, Result<Option<String>, Miscount>) {
        if let Some(At::Room(at)) = &piece.next
            && let Some(counting) = self.counting.as_mut().filter(|c| c.room == at.room)
        {
            counting.read(at.after);
            return (piece.next, Ok(piece.damage));
        }
        let before = self.counting.take();
        if let (Some(mut counting), Some(miscount)) = (before, piece.miscount) {
            counting.read(miscount.last);
            if !counting.changed {
                return (None, Ok(Some(miscount.why)));
            }
            if counting.before + 1 < COUNTS_MAX {
                self.count(counting.room, counting.before + 1);
                return (Some(At::Room(RoomAt::begin(counting.room))), Ok(None));
            }
            self.begin(piece.next.as_ref());
            return (piece.next, Err(miscount));
        }
        self.begin(piece.next.as_ref());
        (piece.next, Ok(piece.damage))
    }

    fn begin(&mut self, at: Option<&At>) {
        if let Some(At::Room(at)) = at {
            self.count(at.room, 0);
        }
    }

    fn count(&mut self, room: RoomId, before: u8) {
        let counting = Counting { room, changed: false, least: None, before };
        self.counting = Some(counting);
    }
}

impl Reads {
    /// Whether everything is being read for that session.
    pub(super) fn is_verifying(&self, id: SessionId) -> bool {
        self.verifying.as_ref().is_some_and(|verifying| verifying.session == id)
    }
}

impl Sessions {
    /// A batch is on the disk.
    pub(crate) fn verify_written(&mut self, batch: &Batch, committed: &Committed) {
        if let Some(task) = &mut self.reads.verifying {
            task.written(batch, committed);
        }
    }
}

impl Chat {
    pub(super) fn verify(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        if self.sessions.reads.verifying.is_some() {
            let why = "this server's disk is already being verified";
            self.refuse_at_once(node, id, busy(request, why, 1000));
            return;
        }
        let within = node.broadcast.durable().clone();
        let rooms: Arc<[RoomId]> = self.rooms.sums().map(|(room, _)| room).collect();
        let Some(at) = scrub::start(&within, &rooms) else {
            let verified = Verified { request, events: 0, done: true, damage: None };
            self.deliver_answer(node, vec![id], Item::Verified(verified));
            return;
        };
        let token = self.sessions.read_token();
        let mut task = Verifying {
            session: id,
            request,
            token,
            within,
            rooms,
            counting: None,
            events: 0,
            told_at: now.time,
        };
        task.begin(Some(&at));
        self.sessions.reads.verifying = Some(task);
        self.read_piece(node, at);
    }

    fn read_piece(&mut self, node: &mut Node, at: At) {
        let Some(task) = &self.sessions.reads.verifying else { return };
        let (within, rooms) = (task.within.clone(), task.rooms.clone());
        node.say(Output::Read(task.token, Query::Scrub { at, within, rooms }));
    }

    /// Whether a read was a piece of this.
    pub(super) fn verify_read(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        rows: &Rows,
    ) -> bool {
        let Some(task) = self.sessions.reads.verifying.as_mut().filter(|task| task.token == token)
        else {
            return false;
        };
        let (session, request) = (task.session, task.request);
        let gone = !self.sessions.all.contains_key(&session);
        let piece = match rows {
            Rows::Scrubbed(piece) => piece.clone(),
            // If this is damage, the driver knows it. It may also be a full disk.
            Rows::Failed(why) => Piece { damage: Some(why.clone()), ..Piece::default() },
            _ => Piece {
                damage: Some("unexpected response from storage".into()),
                ..Piece::default()
            },
        };
        task.events = task.events.saturating_add(piece.events);
        let events = task.events;
        let (next, found) = task.take(piece);
        let damage = found.unwrap_or_else(|miscount| {
            let why = format!("{}: it changed too often to be counted", miscount.why);
            node.say(Output::Log(Severity::Warn, why));
            None
        });
        if gone && damage.is_none() {
            self.sessions.reads.verifying = None; // nobody waits for it any more
            return true;
        }
        if let (Some(at), None) = (next, &damage) {
            let told_at = self.sessions.reads.verifying.as_mut().map(|task| &mut task.told_at);
            if let Some(told_at) = told_at.filter(|at| now.time.since(**at) >= PROGRESS) {
                *told_at = now.time;
                let verified = Verified { request, events, done: false, damage: None };
                self.deliver_answer(node, vec![session], Item::Verified(verified));
            }
            self.read_piece(node, at);
            return true;
        }
        self.sessions.reads.verifying = None;
        let told = damage.as_deref().map(|why| self.damage_to_tell(why));
        let verified = Verified { request, events, done: true, damage: told };
        self.deliver_answer(node, vec![session], Item::Verified(verified));
        if let (Some(why), Rows::Scrubbed(_)) = (damage, rows) {
            node.log(Severity::Error, format!("DAMAGED: {why}"));
            node.say(Output::Damaged(why));
        }
        true
    }

    /// What anybody may hear about damage: nothing that names a room which is not public. Its id follows from its name,
    /// so people who guess the name know the id.
    fn damage_to_tell(&self, why: &str) -> String {
        let mut words = why.split(' ').filter_map(|word| word.parse::<RoomId>().ok());
        let is_public =
            |room| self.rooms.name(room).is_some() && access::is_public(&self.rooms, room);
        if why.starts_with("room ") && !words.next().is_some_and(is_public) {
            return "data in a non-public room is corrupt".into();
        }
        why.to_string()
    }
}

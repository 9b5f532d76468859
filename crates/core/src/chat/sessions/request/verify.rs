//! Verifies the whole disk at a client's request.
//!
//! One verification runs at a time, with one read outstanding, alongside normal work. Damage is
//! reported to the client and to the driver, which removes it.
//!
//! Attachments come last. The driver fetches a damaged one again while the server keeps running.
//!
//! A room that does not match its summary is counted again if entries were added or removed in the
//! part already read, because those are in only one of the two totals.

use std::sync::Arc;
use std::time::Duration;

use super::disk_reads::PendingReads;
use super::refuse::busy;
use crate::chat::Chat;
use crate::chat::access;
use crate::chat::sessions::Sessions;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::node::files::FileLedger;
use crate::store::scrub::{self, ChecksumMismatch, RoomPosition, ScrubPosition, ScrubStep};
use crate::store::{Batch, Committed, Outcome, Query, Rows};
use crate::types::event::Identity;
use crate::types::id::{ReadToken, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now, Time};
use crate::types::vector::Vector;
use crate::wire::session::{Item, Verified};

/// The interval between progress reports to the client.
const PROGRESS: Duration = Duration::from_secs(1);

/// How many times a changing room is counted before its summary is reported as unverified. That
/// every entry has its event is checked regardless.
const COUNTS_MAX: u8 = 8;

/// The progress of counting one timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Counting {
    room: RoomId,
    /// Whether the part already read has changed.
    changed: bool,
    /// The lowest key that changed since the last chunk was read.
    least: Option<Key>,
    /// The number of earlier attempts.
    before: u8,
}

impl Counting {
    /// Records that entries were added or removed at this key.
    fn change(&mut self, key: Key) {
        self.least = Some(self.least.map_or(key, |least| least.min(key)));
    }

    /// Records a chunk read up to this key. Concurrent changes may or may not be in it.
    fn read(&mut self, after: Key) {
        self.changed |= self.least.take().is_some_and(|least| least <= after);
    }
}

/// A verification in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Verifying {
    session: SessionId,
    request: RequestId,
    token: ReadToken,
    within: Arc<Vector>,
    rooms: Arc<[RoomId]>,
    counting: Option<Counting>,
    /// The file being read, and whether it has turned out to be damaged.
    file: Option<(Identity, bool)>,
    damaged_files: usize,
    events: u64,
    reported_at: Time,
}

impl Verifying {
    /// Records a batch's changes to the room being counted.
    fn written(&mut self, batch: &Batch, committed: &Committed) {
        let Some(counting) = &mut self.counting else { return };
        let removes = batch.sweep.is_some()
            || batch.compact.is_some()
            || committed.annotated.values().any(|state| state.is_deleted);
        counting.changed |= removes && committed.sums.iter().any(|(of, _)| *of == counting.room);

        let room = counting.room;
        let entries = batch.entries.iter().zip(&committed.outcomes);
        for (entry, outcome) in entries.filter(|(entry, _)| entry.event.room == room) {
            let key = entry.event.key(entry.log.origin);
            match outcome {
                Outcome::New => counting.change(key),
                Outcome::Moved { from } => counting.change(key.min(*from)),
                Outcome::NoMessage
                | Outcome::Alias { .. }
                | Outcome::Expired
                | Outcome::Deleted => {}
            }
        }
    }

    /// Processes a chunk. Returns where to continue, and any confirmed damage.
    fn take(
        &mut self,
        piece: ScrubStep,
    ) -> (Option<ScrubPosition>, Result<Option<String>, ChecksumMismatch>) {
        if let Some(ScrubPosition::Room(at)) = &piece.next
            && let Some(counting) = self.counting.as_mut().filter(|c| c.room == at.room)
        {
            counting.read(at.after);
            return (piece.next, Ok(piece.damage));
        }

        let before = self.counting.take();
        if let (Some(mut counting), Some(miscount)) = (before, piece.mismatch) {
            counting.read(miscount.last);
            if !counting.changed {
                return (None, Ok(Some(miscount.why)));
            }
            if counting.before + 1 < COUNTS_MAX {
                self.count(counting.room, counting.before + 1);
                return (
                    Some(ScrubPosition::Room(RoomPosition::start_of(counting.room))),
                    Ok(None),
                );
            }

            self.begin(piece.next.as_ref());
            return (piece.next, Err(miscount));
        }

        self.begin(piece.next.as_ref());
        (piece.next, Ok(piece.damage))
    }

    /// If this step was in a file, counts its damage instead of ending the verification.
    fn count_file_damage(&mut self, step: &mut ScrubStep) {
        if let Some((_, is_damaged)) = &mut self.file
            && step.damage.take().is_some()
        {
            self.damaged_files += usize::from(!std::mem::replace(is_damaged, true));
        }
    }

    fn next_file(&mut self, ledger: &FileLedger) -> Option<ScrubPosition> {
        let message = ledger.next_whole(self.file.as_ref().map(|(message, _)| message))?;
        self.file = Some((message, false));
        Some(ScrubPosition::File(message, 0))
    }

    fn describe_file_damage(&self) -> Option<String> {
        let files = match self.damaged_files {
            0 => return None,
            1 => "1 file is".to_owned(),
            count => format!("{count} files are"),
        };
        Some(format!("{files} damaged, and will be fetched from any server that has a good copy"))
    }

    fn begin(&mut self, at: Option<&ScrubPosition>) {
        if let Some(ScrubPosition::Room(at)) = at {
            self.count(at.room, 0);
        }
    }

    fn count(&mut self, room: RoomId, before: u8) {
        let counting = Counting { room, changed: false, least: None, before };
        self.counting = Some(counting);
    }
}

impl PendingReads {
    /// Whether this session has a verification in progress.
    pub(crate) fn is_verifying(&self, id: SessionId) -> bool {
        self.verifying.as_ref().is_some_and(|verifying| verifying.session == id)
    }
}

impl Sessions {
    /// Handles a batch that has reached the disk.
    pub(crate) fn verify_written(&mut self, batch: &Batch, committed: &Committed) {
        if let Some(task) = &mut self.reads.verifying {
            task.written(batch, committed);
        }
    }
}

impl Chat {
    pub(crate) fn verify(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        if self.sessions.reads.verifying.is_some() {
            let reason = "this server's disk is already being verified";
            self.refuse_at_once(node, id, busy(request, reason, 1000));
            return;
        }

        let within = node.broadcast.durable().clone();
        let rooms: Arc<[RoomId]> = self.state.sums().map(|(room, _)| room).collect();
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
            file: None,
            damaged_files: 0,
            events: 0,
            reported_at: now.time,
        };

        task.begin(Some(&at));
        self.sessions.reads.verifying = Some(task);
        self.read_piece(node, at);
    }

    fn read_piece(&mut self, node: &mut Node, at: ScrubPosition) {
        let Some(task) = &self.sessions.reads.verifying else { return };
        let within = task.within.clone();
        let rooms = task.rooms.clone();
        node.emit(Output::Read(task.token, Query::Scrub { at, within, rooms }));
    }

    /// Handles a read result, and returns whether it belonged to the verification.
    pub(crate) fn verify_read(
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

        let session = task.session;
        let request = task.request;
        let gone = !self.sessions.all.contains_key(&session);

        let piece = match rows {
            Rows::Scrubbed(piece) => {
                let mut piece = piece.clone();
                task.count_file_damage(&mut piece);
                piece
            }
            // If this is damage, the driver already knows. It may also be a full disk.
            Rows::Failed(error) => {
                ScrubStep { damage: Some(error.clone()), ..ScrubStep::default() }
            }
            _ => ScrubStep {
                damage: Some("unexpected response from storage".into()),
                ..ScrubStep::default()
            },
        };
        task.events = task.events.saturating_add(piece.events);

        let events = task.events;
        let (next, found) = task.take(piece);
        let next = next.or_else(|| task.next_file(&node.broadcast.files));
        let file_damage = task.describe_file_damage();
        let damage = found.unwrap_or_else(|miscount| {
            let error = format!("{}: it changed too often to be counted", miscount.why);
            node.emit(Output::Log(Severity::Warn, error));
            None
        });
        if gone && damage.is_none() {
            self.sessions.reads.verifying = None; // nobody waits for it any more
            return true;
        }

        if let (Some(at), None) = (next, &damage) {
            let reported_at =
                self.sessions.reads.verifying.as_mut().map(|task| &mut task.reported_at);
            if let Some(reported_at) = reported_at.filter(|at| now.time.since(**at) >= PROGRESS) {
                *reported_at = now.time;
                let verified = Verified { request, events, done: false, damage: None };
                self.deliver_answer(node, vec![session], Item::Verified(verified));
            }
            self.read_piece(node, at);
            return true;
        }

        self.sessions.reads.verifying = None;
        let reported = damage.as_deref().map(|error| self.redact_damage(error)).or(file_damage);
        let verified = Verified { request, events, done: true, damage: reported };
        self.deliver_answer(node, vec![session], Item::Verified(verified));
        if let (Some(error), Rows::Scrubbed(_)) = (damage, rows) {
            node.log(Severity::Error, format!("DAMAGED: {error}"));
            node.emit(Output::Damaged(error));
        }
        true
    }

    /// Removes references to non-public rooms from a damage report. A room's ID derives from its
    /// name, so anyone who guesses the name would recognise it.
    fn redact_damage(&self, reason: &str) -> String {
        let mut words = reason.split(' ').filter_map(|word| word.parse::<RoomId>().ok());
        let is_public = |room| {
            self.state.name(room).is_some()
                && access::is_public(&self.state, room)
                && !self.state.has_external_members()
        };
        if reason.starts_with("room ") && !words.next().is_some_and(is_public) {
            return "data in a non-public room is corrupt".into();
        }
        reason.to_string()
    }
}

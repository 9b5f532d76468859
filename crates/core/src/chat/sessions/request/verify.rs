//! Verifies the whole disk at a client's request.
//!
//! One verification runs at a time, with one read outstanding, alongside normal work. Damage is
//! reported to the client and to the driver, which removes it.
//!
//! Attachments come last. The driver fetches a damaged one again while the server keeps running.
//!
//! Each room's entries are counted in steps, and compared with the room's stored summary. If they
//! differ, but entries were added or removed in the part already read, the room is counted again:
//! such entries are in only one of the two totals.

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

/// The retry delay for a request that finds another verification running, in milliseconds.
const RETRY_MS: u32 = 1000;

/// How many times a changing room is counted before its summary is reported as unverified. Even
/// then, each of its entries has been checked to have its event.
const COUNTS_MAX: u8 = 8;

/// The progress of counting one timeline.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Counting {
    room: RoomId,
    /// Whether the part already read has changed.
    changed: bool,
    /// The lowest key that changed since the last chunk was read.
    least: Option<Key>,
    earlier_attempts: u8,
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
    /// The events to verify: those that were on disk when the verification began.
    within: Arc<Vector>,
    rooms: Arc<[RoomId]>,
    counting: Option<Counting>,
    /// The file being read, and whether it has turned out to be damaged.
    file: Option<(Identity, bool)>,
    damaged_files: usize,
    /// How many events have been verified so far.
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

    /// Processes a chunk. Returns where to continue, and any confirmed damage. The error is a
    /// mismatch that stays unconfirmed, because its room changed during every count.
    fn take(
        &mut self,
        piece: ScrubStep,
    ) -> (Option<ScrubPosition>, Result<Option<String>, ChecksumMismatch>) {
        // The room that is being counted has more chunks.
        if let Some(ScrubPosition::Room(at)) = &piece.next
            && let Some(counting) = &mut self.counting
            && counting.room == at.room
        {
            counting.read(at.after);
            return (piece.next, Ok(piece.damage));
        }

        let finished = self.counting.take();
        if let Some(mut counting) = finished
            && let Some(miscount) = piece.mismatch
        {
            counting.read(miscount.last);
            if !counting.changed {
                return (None, Ok(Some(miscount.why)));
            }

            let attempts = counting.earlier_attempts + 1;
            if attempts < COUNTS_MAX {
                self.count(counting.room, attempts);
                let restart = ScrubPosition::Room(RoomPosition::start_of(counting.room));
                return (Some(restart), Ok(None));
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
            && !*is_damaged
        {
            *is_damaged = true;
            self.damaged_files += 1;
        }
    }

    /// Moves on to the next attachment that this disk has in full, and returns where to read.
    fn next_file(&mut self, ledger: &FileLedger) -> Option<ScrubPosition> {
        let message = ledger.next_whole(self.file.as_ref().map(|(message, _)| message))?;
        self.file = Some((message, false));
        Some(ScrubPosition::File(message, 0))
    }

    /// Turns the result of a read into a step. A failed read counts as damage.
    fn step_from(&mut self, rows: &Rows) -> ScrubStep {
        match rows {
            Rows::Scrubbed(piece) => {
                let mut piece = piece.clone();
                self.count_file_damage(&mut piece);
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
        }
    }

    fn describe_file_damage(&self) -> Option<String> {
        let files = match self.damaged_files {
            0 => return None,
            1 => "1 file is".to_owned(),
            count => format!("{count} files are"),
        };
        Some(format!("{files} damaged, and will be fetched from any server that has a good copy"))
    }

    /// Starts counting a room, if this position is in one.
    fn begin(&mut self, at: Option<&ScrubPosition>) {
        if let Some(ScrubPosition::Room(at)) = at {
            self.count(at.room, 0);
        }
    }

    fn count(&mut self, room: RoomId, earlier_attempts: u8) {
        let counting = Counting { room, changed: false, least: None, earlier_attempts };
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
    /// Starts a verification, unless one is running.
    pub(crate) fn verify(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        if self.sessions.reads.verifying.is_some() {
            let reason = "this server's disk is already being verified";
            self.refuse_at_once(node, id, busy(request, reason, RETRY_MS));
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
        let is_client_gone = !self.sessions.all.contains_key(&session);

        let piece = task.step_from(rows);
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

        if is_client_gone && damage.is_none() {
            self.sessions.reads.verifying = None; // nobody waits for it any more
            return true;
        }

        if damage.is_none()
            && let Some(at) = next
        {
            if let Some(task) = &mut self.sessions.reads.verifying
                && now.time.since(task.reported_at) >= PROGRESS
            {
                task.reported_at = now.time;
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

        if let Some(error) = damage
            && matches!(rows, Rows::Scrubbed(_))
        {
            node.log(Severity::Error, format!("DAMAGED: {error}"));
            node.emit(Output::Damaged(error));
        }
        true
    }

    /// Removes references to non-public rooms from a damage report. A room's ID derives from its
    /// name, so anyone who guesses the name would recognise it.
    fn redact_damage(&self, reason: &str) -> String {
        let mut rooms = reason.split(' ').filter_map(|word| word.parse::<RoomId>().ok());
        let is_public = |room| {
            self.state.name(room).is_some()
                && access::is_public(&self.state, room)
                && !self.state.has_external_members()
        };
        if reason.starts_with("room ") && !rooms.next().is_some_and(is_public) {
            return "data in a non-public room is corrupt".into();
        }
        reason.to_string()
    }
}

//! Fetches the timeline entries that a server has skipped, and delivers them to the application.
//!
//! A server drops entries rather than wait for a slow client, and then reports a *gap*: the room,
//! and the key from which entries may be missing. The client *refetches* that room. It reads the
//! history backwards, page by page, down to that key, and then delivers the entries that it lacked,
//! oldest first. It can't stop at the first entry that it knows, because an entry that arrived late
//! sorts before entries that were delivered earlier. Direct conversations count as rooms here.
//!
//! The cursor stands still during a refetch, so that a failover resumes from before the gap.
//! Normally the server advances it with each *token* that it sends, whose vector covers the events
//! sent so far. Those vectors are collected here, and applied when the last refetch ends.
//!
//! A [`Client`] keeps this state in its field `rereads`.

use std::collections::BTreeMap;

use crate::features::History;
use crate::text;
use crate::types::id::{RequestId, RoomId};
use crate::types::message::MessageUpdate;
use crate::types::time::{Key, Time};
use crate::types::translatable::Text;
use crate::types::vector::Vector;
use crate::wire::session::{Line, PAGE_LINES_MAX, Page, Target};

use super::room_ref::encode_target;
use super::session::StreamPhase;
use super::{Client, Phase};

/// The maximum number of pages refetched per room (50,000 entries, about 15 MiB). The user has to
/// look up older entries in the history.
const PAGES_MAX: u32 = 100;

/// The state of the request for a refetch's next page.
#[derive(Clone, Debug, PartialEq, Eq)]
enum RefetchStage {
    /// The next page can be requested now.
    Due,
    /// The page was requested with this ID, and the response has not arrived.
    Requested(RequestId),
    /// The server has rejected the request for now. It is to be repeated at this time.
    Later(Time),
}

/// The progress of refetching one room.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Refetch {
    /// The room or direct conversation, as a history request names it.
    target: Target,
    stage: RefetchStage,
    /// The key of the oldest entry fetched so far. The next page ends before that entry.
    before: Option<Key>,
    /// The entries that the client lacked, as far as they have been found. None is delivered yet.
    missed: Vec<Line>,
    pages_fetched: u32,
    /// Nothing before this key is missing.
    gap_start: Key,
}

impl Refetch {
    /// Whether the next page can be requested at `now`.
    fn is_due(&self, now: Time) -> bool {
        match self.stage {
            RefetchStage::Due => true,
            RefetchStage::Later(at) => at <= now,
            RefetchStage::Requested(_) => false,
        }
    }

    /// When a rejected request is to be repeated, or `None` if there is no such request.
    const fn retry_at(&self) -> Option<Time> {
        match self.stage {
            RefetchStage::Later(at) => Some(at),
            RefetchStage::Due | RefetchStage::Requested(_) => None,
        }
    }
}

/// The refetches in progress, and the advance of the cursor that waits for them.
#[derive(Clone, Debug, Default)]
pub(super) struct Refetches {
    rooms: BTreeMap<RoomId, Refetch>,
    /// The joined vectors of the tokens that have arrived since the first gap.
    held_vector: Vector,
}

impl Refetches {
    pub(super) fn is_empty(&self) -> bool {
        self.rooms.is_empty()
    }

    /// Starts to refetch a room back to the key `since`. If a refetch of the room is running, it
    /// starts again from the newest page, because the pages that it has read may lack what the
    /// second gap dropped.
    pub(super) fn start(&mut self, room: RoomId, target: Target, since: Key) {
        let gap_start = match self.rooms.get(&room) {
            Some(running) => running.gap_start.min(since),
            None => since,
        };
        let refetch = Refetch {
            target,
            stage: RefetchStage::Due,
            before: None,
            missed: Vec::new(),
            pages_fetched: 0,
            gap_start,
        };
        self.rooms.insert(room, refetch);
    }

    /// The rooms whose next page can be requested now.
    pub(super) fn due(&self, now: Time) -> Vec<RoomId> {
        if self.rooms.is_empty() {
            return Vec::new();
        }

        let due = self.rooms.iter().filter(|(_, refetch)| refetch.is_due(now));
        due.map(|(room, _)| *room).collect()
    }

    /// Builds the request for a room's next page, and records that it is sent with the ID
    /// `request`. `minor` is the server's protocol version. Returns `None` if the room is not being
    /// refetched.
    pub(super) fn next_request(
        &mut self,
        room: RoomId,
        request: RequestId,
        minor: u16,
    ) -> Option<History> {
        let refetch = self.rooms.get_mut(&room)?;
        refetch.stage = RefetchStage::Requested(request);
        let target = encode_target(&refetch.target, Some(room), minor);
        Some(History { request, of: target, before: refetch.before, limit: PAGE_LINES_MAX })
    }

    /// The earliest time at which a postponed page request is due.
    pub(super) fn retry_at(&self) -> Option<Time> {
        self.rooms.values().filter_map(Refetch::retry_at).min()
    }

    /// The room whose refetch is waiting for the response to `request`.
    fn room_of(&self, request: RequestId) -> Option<RoomId> {
        let is_requested = |refetch: &Refetch| refetch.stage == RefetchStage::Requested(request);
        self.rooms.iter().find(|(_, refetch)| is_requested(refetch)).map(|(room, _)| *room)
    }

    /// Whether a refetch is waiting for the response to `request`.
    pub(super) fn expects(&self, request: RequestId) -> bool {
        self.room_of(request).is_some()
    }

    /// Postpones a page request until `retry_at`. Returns `false` if no refetch has made the
    /// request.
    pub(super) fn busy(&mut self, request: RequestId, retry_at: Time) -> bool {
        let room = self.room_of(request);
        let Some(refetch) = room.and_then(|room| self.rooms.get_mut(&room)) else { return false };
        refetch.stage = RefetchStage::Later(retry_at);
        true
    }

    /// Abandons the refetch that has made `request`. Returns what to call its conversation in a
    /// notice to the user.
    pub(super) fn give_up(&mut self, request: RequestId) -> Text {
        let refetch = self.room_of(request).and_then(|room| self.rooms.remove(&room));
        match refetch.map(|refetch| refetch.target) {
            Some(Target::Room(name)) => name.into(),
            Some(Target::Nick(_) | Target::Account(_)) | None => {
                text!("a-direct-conversation", "a direct conversation")
            }
        }
    }

    /// Applies an update, such as an edit, to a message that is refetched but not delivered yet.
    /// The update would otherwise be lost, because the application ignores updates of messages that
    /// it doesn't have. A deletion is not applied, because delivery skips deleted messages.
    pub(super) fn apply(&mut self, update: &MessageUpdate) {
        let MessageUpdate { message, annotations, .. } = update;
        let Some(refetch) = self.rooms.get_mut(&message.room) else { return };
        for entry in &mut refetch.missed {
            // `refresh` passes the identity of the entry's message, and applies the annotations
            // that it gets back.
            entry.refresh(|identity| {
                let is_affected = identity == message && !annotations.is_deleted;
                is_affected.then_some(annotations)
            });
        }
    }

    /// Abandons the refetch of a room that was closed.
    pub(super) fn drop_room(&mut self, room: RoomId) {
        self.rooms.remove(&room);
    }

    /// Keeps a token's vector until [`Client::resume_cursor`] adds it to the cursor.
    pub(super) fn hold(&mut self, vector: Vector) {
        self.held_vector.join(&vector);
    }

    /// Abandons all refetches after a lost connection. The next server receives the cursor from
    /// before the gap, and sends what is missing.
    pub(super) fn lost(&mut self) {
        *self = Self::default();
    }
}

impl Client {
    /// Handles a page of a refetch by collecting the entries that the client lacks. After the last
    /// page, it delivers everything that was collected.
    pub(super) fn on_refetch_page(&mut self, now: Time, page: Page) {
        let Some(room) = self.rereads.room_of(page.request) else { return };
        let Some(refetch) = self.rereads.rooms.get_mut(&room) else { return };

        // A page lists its oldest entry first. An empty page ends the refetch.
        let oldest = page.lines.first().map(Line::key);
        let has_reached_gap_start = oldest.is_none_or(|key| key <= refetch.gap_start);
        refetch.pages_fetched += 1;
        if oldest.is_some() {
            refetch.before = oldest;
        }

        // `base` is the part of the cursor that tokens have confirmed.
        let missed = page.lines.into_iter().filter(|entry| !self.rooms.has(entry, &self.base));
        refetch.missed.extend(missed);

        let is_incomplete = !has_reached_gap_start && page.more;
        if is_incomplete && refetch.pages_fetched < PAGES_MAX {
            refetch.stage = RefetchStage::Due;
            return;
        }

        let Some(finished) = self.rereads.rooms.remove(&room) else { return };
        let mut entries = finished.missed;
        entries.sort_by_key(Line::key);
        if is_incomplete {
            self.notify(text!(
                "messages-missed",
                "you missed more messages than are shown here: see the history"
            ));
        }

        for entry in entries {
            self.deliver(now, entry);
        }
        self.resume_cursor();
    }

    /// Advances the cursor by the tokens that were held back, if no room is being refetched any
    /// more.
    pub(super) fn resume_cursor(&mut self) {
        if !self.rereads.is_empty() || self.rereads.held_vector.is_empty() {
            return;
        }

        let held_vector = std::mem::take(&mut self.rereads.held_vector);
        self.base.join(&held_vector);
        self.cursor.join(&held_vector);
        self.rooms.covered();

        // A token also means that the server has finished replaying missed entries, so each new
        // entry can advance the cursor. Without this, the cursor would omit the entries delivered
        // before the next token, and the next server would not know that it has to fetch them.
        if let Phase::Attached(session) = &mut self.phase {
            session.stream = StreamPhase::Live;
        }
    }
}

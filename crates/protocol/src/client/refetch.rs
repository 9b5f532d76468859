//! Refetches a room's history after a gap.
//!
//! A server drops entries rather than wait for a slow client, and reports the gap. The client then
//! pages back as far as the server says that entries may be missing, and delivers the new ones,
//! oldest first. Finding a known entry proves nothing, because late entries sort before delivered
//! ones. The cursor is frozen meanwhile, so that a failover resumes from before the gap.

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

/// The maximum number of pages refetched per room (50,000 entries, about 15 MiB). The rest is left
/// to `history`.
const PAGES_MAX: u32 = 100;

#[derive(Clone, Debug, PartialEq, Eq)]
enum RefetchStage {
    /// The next page can be requested now.
    Due,
    Requested(RequestId),
    /// The request is to be repeated at this time.
    Later(Time),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Refetch {
    of: Target,
    stage: RefetchStage,
    /// The oldest entry fetched so far. The next page ends before it.
    before: Option<Key>,
    /// The missing entries that have been found, and are not delivered yet.
    entries: Vec<Line>,
    /// The number of pages fetched so far.
    pages: u32,
    /// Nothing before this key is missing.
    since: Key,
}

impl Refetch {
    fn is_due(&self, now: Time) -> bool {
        match self.stage {
            RefetchStage::Due => true,
            RefetchStage::Later(at) => at <= now,
            RefetchStage::Requested(_) => false,
        }
    }

    const fn retry_at(&self) -> Option<Time> {
        match self.stage {
            RefetchStage::Later(at) => Some(at),
            RefetchStage::Due | RefetchStage::Requested(_) => None,
        }
    }
}

/// The rooms being refetched.
#[derive(Clone, Debug, Default)]
pub(super) struct Refetches {
    rooms: BTreeMap<RoomId, Refetch>,
    /// The events covered by tokens received since the first gap.
    held: Vector,
}

impl Refetches {
    pub(super) fn is_empty(&self) -> bool {
        self.rooms.is_empty()
    }

    /// Starts or restarts a refetch. Pages read before a second gap may lack what it dropped.
    pub(super) fn start(&mut self, room: RoomId, of: Target, since: Key) {
        let since = match self.rooms.get(&room) {
            Some(running) => running.since.min(since),
            None => since,
        };
        let fresh = Refetch {
            of,
            stage: RefetchStage::Due,
            before: None,
            entries: Vec::new(),
            pages: 0,
            since,
        };
        self.rooms.insert(room, fresh);
    }

    /// The rooms whose next page can be requested now.
    pub(super) fn due(&self, now: Time) -> Vec<RoomId> {
        if self.rooms.is_empty() {
            return Vec::new();
        }

        let due = self.rooms.iter().filter(|(_, refetch)| refetch.is_due(now));
        due.map(|(room, _)| *room).collect()
    }

    /// The request for a room's next page, encoded for a server of version `minor`.
    pub(super) fn next_request(
        &mut self,
        room: RoomId,
        request: RequestId,
        minor: u16,
    ) -> Option<History> {
        let refetch = self.rooms.get_mut(&room)?;
        refetch.stage = RefetchStage::Requested(request);
        let of = encode_target(&refetch.of, Some(room), minor);
        Some(History { request, of, before: refetch.before, limit: PAGE_LINES_MAX })
    }

    pub(super) fn retry_at(&self) -> Option<Time> {
        self.rooms.values().filter_map(Refetch::retry_at).min()
    }

    fn room_of(&self, request: RequestId) -> Option<RoomId> {
        let is_requested = |refetch: &Refetch| refetch.stage == RefetchStage::Requested(request);
        self.rooms.iter().find(|(_, refetch)| is_requested(refetch)).map(|(room, _)| *room)
    }

    pub(super) fn expects(&self, request: RequestId) -> bool {
        self.room_of(request).is_some()
    }

    /// Postpones a page request until `again`. Returns false if no refetch has made the request.
    pub(super) fn busy(&mut self, request: RequestId, again: Time) -> bool {
        let room = self.room_of(request);
        let Some(refetch) = room.and_then(|room| self.rooms.get_mut(&room)) else { return false };
        refetch.stage = RefetchStage::Later(again);
        true
    }

    /// Abandons a refetch and returns a description of its conversation.
    pub(super) fn give_up(&mut self, request: RequestId) -> Text {
        let refetch = self.room_of(request).and_then(|room| self.rooms.remove(&room));
        match refetch.map(|refetch| refetch.of) {
            Some(Target::Room(name)) => name.into(),
            Some(Target::Nick(_) | Target::Account(_)) | None => {
                text!("a-direct-conversation", "a direct conversation")
            }
        }
    }

    /// Applies an update to a message that is refetched but not delivered yet. The application
    /// ignores updates of messages that it doesn't have. A deletion is not applied, because
    /// delivery skips deleted messages.
    pub(super) fn apply(&mut self, update: &MessageUpdate) {
        let MessageUpdate { message, annotations, .. } = update;
        let Some(refetch) = self.rooms.get_mut(&message.room) else { return };
        for entry in &mut refetch.entries {
            entry.refresh(|of| (of == message && !annotations.is_deleted).then_some(annotations));
        }
    }

    pub(super) fn drop_room(&mut self, room: RoomId) {
        self.rooms.remove(&room);
    }

    /// Keeps a token's vector until [`Client::resume_cursor`] adds it to the cursor.
    pub(super) fn hold(&mut self, vector: Vector) {
        self.held.join(&vector);
    }

    /// Resets after a lost connection. The next server receives the old cursor and sends what is
    /// missing.
    pub(super) fn lost(&mut self) {
        *self = Self::default();
    }
}

impl Client {
    /// Collects a page's missing entries, and delivers all of them if it is the last page.
    pub(super) fn on_refetch_page(&mut self, now: Time, page: Page) {
        let Some(room) = self.rereads.room_of(page.request) else { return };
        let Some(refetch) = self.rereads.rooms.get_mut(&room) else { return };

        let is_gap_covered = page.lines.first().is_none_or(|entry| entry.key() <= refetch.since);
        refetch.pages += 1;
        if let Some(first) = page.lines.first() {
            refetch.before = Some(first.key());
        }

        let missing = page.lines.into_iter().filter(|entry| !self.rooms.has(entry, &self.base));
        refetch.entries.extend(missing);

        let is_incomplete = !is_gap_covered && page.more;
        if is_incomplete && refetch.pages < PAGES_MAX {
            refetch.stage = RefetchStage::Due;
            return;
        }

        let Some(refetch) = self.rereads.rooms.remove(&room) else { return };
        let mut entries = refetch.entries;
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

    /// Lets the cursor advance again once no room is being refetched.
    pub(super) fn resume_cursor(&mut self) {
        if self.rereads.is_empty() && !self.rereads.held.is_empty() {
            let held = std::mem::take(&mut self.rereads.held);
            self.base.join(&held);
            self.cursor.join(&held);
            self.rooms.covered();

            // The held token ended the replay. Without this, entries delivered before the next
            // token would not advance the cursor, and the next server would not know that it lacks
            // them.
            if let Phase::Attached(session) = &mut self.phase {
                session.stream = StreamPhase::Live;
            }
        }
    }
}

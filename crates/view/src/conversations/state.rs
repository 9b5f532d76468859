//! One conversation: its timeline, unread counts, members and draft.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::client::{Ticket, named};
use chatty_protocol::event::Rank;
use chatty_protocol::features::room::policy::{Door, RoomRules};
use chatty_protocol::features::timeline::conversations::{ReadUpto, UNREAD_COUNT_MAX};
use chatty_protocol::id::{Log, RoomId};
use chatty_protocol::session::{Mode, by_id};
use chatty_protocol::time::{Key, Time};
use chatty_protocol::types::message::MessageRef;

use super::staleness::Staleness;
use super::thread::OpenThread;
use crate::conversations::composer_mode;
use crate::conversations::divider::Divider;
use crate::conversations::timeline::{INACTIVE_ENTRIES_MAX, RawEntry, Timeline};
use crate::conversations::topic::RoomTopic;
use crate::model::{EntryId, MemberList};
use crate::thread_drafts::ThreadDrafts;

/// For how many logs a read position is remembered.
const READ_LOGS_MAX: usize = 256;

/// The view's state of one room or direct conversation.
#[derive(Clone, Debug)]
pub(crate) struct Conversation {
    pub(crate) name: String,
    /// Whether its ID came from a server and is not a guess: see `correct_room_id` in
    /// `view/navigation.rs`.
    pub(crate) has_its_id: bool,
    pub(crate) topic: RoomTopic,
    pub(crate) pins: u16,
    pub(crate) pinned: BTreeSet<MessageRef>,
    /// The messages that the panel of pins or files lists.
    pub(crate) in_panel: BTreeSet<MessageRef>,
    /// The note that lists the pinned messages, and those messages.
    pub(crate) pins_note: Option<(EntryId, Vec<MessageRef>)>,
    pub(crate) timeline: Timeline,
    pub(crate) thread: Option<OpenThread>,
    pub(crate) referenced: Referenced,
    pub(crate) staleness: Staleness,
    pub(crate) members: MemberList,
    /// The room's settings, or `None` until a server sends them.
    pub(crate) rules: Option<RoomRules>,
    /// The join policy according to the conversation list.
    pub(crate) join_policy: Door,
    /// The user's rank, or `None` until a server sends it.
    pub(crate) rank: Option<Rank>,
    /// Why the user cannot post; empty if they can.
    pub(crate) read_only_reason: String,
    pub(crate) draft: String,
    /// Whether the user has been asked to confirm this draft.
    pub(crate) is_confirming: bool,
    /// The message whose deletion they were asked to confirm.
    pub(crate) confirming_deletion: Option<MessageRef>,
    pub(crate) composer_mode: Option<composer_mode::Mode>,
    pub(crate) thread_drafts: ThreadDrafts,
    /// Whether the next message from its composer is urgent.
    pub(crate) is_draft_urgent: bool,
    pub(crate) status: ConversationStatus,
    /// How to open it. A join requested while offline happens as soon as a server responds.
    pub(crate) mode: Mode,
    /// Whether the room did not exist when the user opened it.
    pub(crate) is_newly_created: bool,
    pub(crate) counts: UnreadCounts,
    /// The account's read position, if the unread count may be incomplete.
    pub(crate) read_upto: Option<ReadUpto>,
    /// The key up to which the user has seen it on screen.
    pub(crate) read: Option<Key>,
    /// The last key of each log up to there, because the entries may be gone before they are reported.
    pub(crate) read_logs: Vec<Key>,
    /// The read position last reported to the servers, and when.
    pub(crate) marked: Option<(Key, Time)>,
    /// The last unseen message that arrived late, before `read`.
    pub(crate) late: Option<Key>,
    /// Where the unread messages started when it became active.
    pub(crate) divider: Option<Divider>,
    /// The last message that caused a notification.
    pub(crate) notified_at: Option<Key>,
    /// The last message that any server reported in the conversation list.
    pub(crate) last: Option<Key>,
    /// How many entries it retains while it isn't active.
    pub(crate) entries_max: usize,
    /// When it was last active. The least recently active is closed first.
    pub(crate) visited: u64,
    /// The newest ticket when a server last listed it. `None` if it was never listed or is gone.
    pub(crate) listed_at: Option<Ticket>,
    /// The latest follow request at the time that the member list was requested.
    pub(crate) watched: Ticket,
}

/// This session's relationship to a conversation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ConversationStatus {
    /// It is listed, but nothing of it is loaded.
    Listed,
    /// Its history is loading.
    Opening,
    /// It receives live events.
    Open,
    /// The user was removed or left on another device, for this reason.
    Removed(String),
}

/// A conversation's unread counts, from the servers, or from this session if they do not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnreadCounts {
    pub(crate) unread: u8,
    pub(crate) mentions: u8,
    pub(crate) first: Option<Key>,
    pub(crate) newest: Option<Key>,
}

impl UnreadCounts {
    /// Counts one more message.
    pub(crate) fn add(&mut self, key: Key, notifies: bool) {
        self.unread = self.unread.saturating_add(1).min(UNREAD_COUNT_MAX);
        self.mentions = self.mentions.saturating_add(u8::from(notifies)).min(UNREAD_COUNT_MAX);
        self.first = Some(self.first.map_or(key, |first| first.min(key)));
    }

    /// Marks everything as read.
    pub(crate) const fn clear(&mut self) {
        self.unread = 0;
        self.mentions = 0;
        self.first = None;
    }
}

impl Conversation {
    /// Whether it is someone else's private room without any message, so that no unread count points to it.
    pub(crate) fn is_empty_group(&self) -> bool {
        self.join_policy == Door::Invited && self.rank != Some(Rank::Founder) && self.last.is_none()
    }

    /// Whether it has a draft or a refused message, of which there is no other copy.
    pub(crate) fn has_unsent_text(&self) -> bool {
        !self.draft.is_empty()
            || !self.thread_drafts.is_empty()
            || self.timeline.refused().next().is_some()
    }

    /// Whether the servers have refused to open it, and it is not in the user's list.
    pub(crate) fn was_never_opened(&self) -> bool {
        matches!(self.status, ConversationStatus::Removed(_))
            && self.listed_at.is_none()
            && self.rules.is_none()
            && self.timeline.newest().is_none()
    }

    pub(crate) fn new(name: String) -> Self {
        Self {
            name,
            has_its_id: false,
            topic: RoomTopic::default(),
            pins: 0,
            pinned: BTreeSet::new(),
            in_panel: BTreeSet::new(),
            pins_note: None,
            timeline: Timeline::default(),
            thread: None,
            referenced: Referenced::new(),
            staleness: Staleness::default(),
            members: MemberList::default(),
            rules: None,
            join_policy: Door::Open,
            rank: None,
            read_only_reason: String::new(),
            draft: String::new(),
            is_confirming: false,
            confirming_deletion: None,
            composer_mode: None,
            thread_drafts: ThreadDrafts::default(),
            is_draft_urgent: false,
            status: ConversationStatus::Listed,
            mode: Mode::Watch,
            is_newly_created: false,
            counts: UnreadCounts::default(),
            read_upto: None,
            read: None,
            read_logs: Vec::new(),
            marked: None,
            late: None,
            divider: None,
            notified_at: None,
            last: None,
            entries_max: INACTIVE_ENTRIES_MAX,
            visited: 0,
            listed_at: None,
            watched: Ticket::default(),
        }
    }

    /// How to refer to this room in a request, so that the server does not pick another with the
    /// same name.
    pub(crate) fn room_reference(&self, room: RoomId) -> String {
        // Its name may belong to another room by now without a server having said so.
        if self.has_its_id { by_id(room, &self.name) } else { named(room, &self.name) }
    }

    /// Whether seeing everything up to this key includes all late messages.
    pub(crate) fn has_late(&self, upto: Key) -> bool {
        self.late.is_some_and(|late| late <= upto)
    }

    /// The keys to mark as read: the last seen but unmarked entry of each log, because logs are not
    /// ordered relative to each other.
    pub(crate) fn to_mark(&self) -> Vec<Key> {
        let Some(read) = self.read else { return Vec::new() };
        let marked = self.marked.map(|(key, _)| key);
        let mut last: BTreeMap<Log, Key> = BTreeMap::new();
        for entry in self.timeline.newest_first() {
            let Some(key) = entry.key.filter(|key| *key <= read) else { continue };
            if marked.is_some_and(|marked| key < marked) {
                break;
            }
            last.entry(key.event().log).or_insert(key);
        }
        last.into_values().collect()
    }

    /// Adds the keys to mark to [`Self::read_logs`].
    pub(crate) fn remember_read_logs(&mut self) {
        for key in self.to_mark() {
            match self.read_logs.iter_mut().find(|read| read.event().log == key.event().log) {
                Some(known) => *known = key.max(*known),
                None => self.read_logs.push(key),
            }
        }
        self.read_logs.drain(..self.read_logs.len().saturating_sub(READ_LOGS_MAX));
    }
}

/// Joins two drafts of one conversation with a line break.
pub(crate) fn join_drafts(existing: String, more: String) -> String {
    let gap = if existing.is_empty() || more.is_empty() { "" } else { "\n" };
    existing + gap + &more
}

/// The messages that a conversation refers to but has in neither its timeline nor its thread. `None` means that the
/// server did not have it. Messages that nothing refers to any longer are dropped.
pub(crate) type Referenced = BTreeMap<MessageRef, Option<RawEntry>>;

impl Conversation {
    /// Its timeline, and that of its open thread.
    pub(crate) fn timelines(&self) -> impl Iterator<Item = &Timeline> {
        [&self.timeline].into_iter().chain(self.thread.as_ref().map(|thread| &thread.replies))
    }

    pub(crate) fn timelines_mut(&mut self) -> impl Iterator<Item = &mut Timeline> {
        [&mut self.timeline]
            .into_iter()
            .chain(self.thread.as_mut().map(|thread| &mut thread.replies))
    }

    /// Any copy of a message.
    pub(crate) fn message(&self, message: MessageRef) -> Option<&RawEntry> {
        let loaded = self.timelines().find_map(|timeline| timeline.message(message));
        loaded.or_else(|| self.referenced.get(&message)?.as_ref())
    }

    /// The entry that a front end refers to.
    pub(crate) fn entry(&self, id: EntryId) -> Option<&RawEntry> {
        let loaded = self.timelines().find_map(|timeline| timeline.get(id));
        loaded.or_else(|| self.referenced.values().flatten().find(|entry| entry.id == id))
    }

    /// All stored messages of which it has a copy.
    pub(crate) fn held(&self) -> BTreeSet<MessageRef> {
        let loaded = self.timelines().flat_map(Timeline::newest_first);
        loaded.filter_map(RawEntry::message).chain(self.referenced.keys().copied()).collect()
    }
}

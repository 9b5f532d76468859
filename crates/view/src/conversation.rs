//! One conversation: its lines, what is new in it, who is there, and what is half said in it.

use std::collections::BTreeMap;

use chatty_core::chat::features::doors::{Door, Rules};
use chatty_core::chat::features::mine::{COUNTED_MAX, ReadUpto};
use chatty_core::client::{Ticket, named};
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, Log, RoomId};
use chatty_core::session::{Mode, by_id};
use chatty_core::time::{Key, Time};

use crate::model::{ConversationId, MemberList};
use crate::timeline::{LINES_ASIDE_MAX, Timeline};
use crate::topic::RoomTopic;
use crate::view::Divider;

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct Conversation {
    pub(crate) name: String,
    /// Whether its id is the one by which the servers know it, and no guess: see `rooms.rs`.
    pub(crate) has_its_id: bool,
    pub(crate) topic: RoomTopic,
    pub(crate) pins: u16,
    pub(crate) lines: Timeline,
    pub(crate) crowd: MemberList,
    /// Who may come in and write; `None` until a server tells.
    pub(crate) rules: Option<Rules>,
    /// Who may come in, as it stands in the list.
    pub(crate) door: Door,
    /// What I may do there; `None` until a server tells.
    pub(crate) rank: Option<Rank>,
    /// Why I may not write there; empty: I may.
    pub(crate) silence: String,
    pub(crate) draft: String,
    /// Whether the user has been asked to confirm this draft.
    pub(crate) is_confirming: bool,
    pub(crate) standing: Standing,
    /// How to open it. Somebody who wanted to join it while no server answered joins it as soon as one does.
    pub(crate) mode: Mode,
    /// Whether there was no such room when I went there.
    pub(crate) is_made: bool,
    pub(crate) news: News,
    /// What my account has read of it, if there may be more new lines than are counted.
    pub(crate) read_upto: Option<ReadUpto>,
    /// Up to here its lines were on a screen in front of somebody.
    pub(crate) read: Option<Key>,
    /// How much of that the servers were told, and when.
    pub(crate) marked: Option<(Key, Time)>,
    /// The last line that came late, above `read`, and that nobody has seen.
    pub(crate) late: Option<Key>,
    /// Where the new lines began when it came in front.
    pub(crate) divider: Option<Divider>,
    /// The last line that a notification was about.
    pub(crate) called_at: Option<Key>,
    /// The last line that any server told of in the list.
    pub(crate) last: Option<Key>,
    /// How many entries it retains while it isn't active.
    pub(crate) entries_max: usize,
    /// When it was last in front: the one that was not for the longest time is closed first.
    pub(crate) visited: u64,
    /// The newest ticket when the servers last told of it; `None` if they never did, or if it is gone.
    pub(crate) told: Option<Ticket>,
    /// The last request for what this account has, at the time when the room's people were asked for.
    pub(crate) watched: Ticket,
}

/// How this session takes part in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// It is in the list, and nothing of it is here.
    Listed,
    /// Its lines are on their way.
    Opening,
    /// What happens in it comes by itself.
    Open,
    /// Somebody put me out, or I left on another device; why.
    Out(String),
}

/// What is new in it, counted by the servers, or by this session if they do not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct News {
    pub(crate) unread: u8,
    pub(crate) calls: u8,
    pub(crate) first: Option<Key>,
    pub(crate) newest: Option<Key>,
}

impl News {
    /// One more line.
    pub(crate) fn add(&mut self, key: Key, calls: bool) {
        self.unread = self.unread.saturating_add(1).min(COUNTED_MAX);
        self.calls = self.calls.saturating_add(u8::from(calls)).min(COUNTED_MAX);
        self.first = Some(self.first.map_or(key, |first| first.min(key)));
    }

    /// Everything was seen.
    pub(crate) const fn clear(&mut self) {
        (self.unread, self.calls, self.first) = (0, 0, None);
    }
}

impl Conversation {
    /// Whether it is someone else's private room without any message, so that no unread count points to it.
    pub(crate) fn is_empty_group(&self) -> bool {
        self.door == Door::Invited && self.rank != Some(Rank::Founder) && self.last.is_none()
    }

    pub(crate) fn new(name: String) -> Self {
        Self {
            name,
            has_its_id: false,
            topic: RoomTopic::default(),
            pins: 0,
            lines: Timeline::default(),
            crowd: MemberList::default(),
            rules: None,
            door: Door::Open,
            rank: None,
            silence: String::new(),
            draft: String::new(),
            is_confirming: false,
            standing: Standing::Listed,
            mode: Mode::Watch,
            is_made: false,
            news: News::default(),
            read_upto: None,
            read: None,
            marked: None,
            late: None,
            divider: None,
            called_at: None,
            last: None,
            entries_max: LINES_ASIDE_MAX,
            visited: 0,
            told: None,
            watched: Ticket::default(),
        }
    }

    /// How a server is told of this room, so that it takes no other one with the same name.
    pub(crate) fn said(&self, room: RoomId) -> String {
        // Its name may be another room's by now, and no server has told so yet.
        if self.has_its_id { by_id(room, &self.name) } else { named(room, &self.name) }
    }

    /// Whether somebody who sees everything up to that line sees all that came late.
    pub(crate) fn has_late(&self, upto: Key) -> bool {
        self.late.is_some_and(|late| late <= upto)
    }

    /// The lines to mark: the last of each log that was seen and is not marked. One for each, because lines of
    /// different logs have no order among each other.
    pub(crate) fn to_mark(&self) -> Vec<Key> {
        let Some(read) = self.read else { return Vec::new() };
        let marked = self.marked.map(|(key, _)| key);
        let mut last: BTreeMap<Log, Key> = BTreeMap::new();
        for entry in self.lines.upwards() {
            let Some(key) = entry.key.filter(|key| *key <= read) else { continue };
            if marked.is_some_and(|marked| key < marked) {
                break;
            }
            last.entry(key.event().log).or_insert(key);
        }
        last.into_values().collect()
    }
}

/// Joins two drafts of one place: a line each.
pub(crate) fn joined(half: String, more: String) -> String {
    let gap = if half.is_empty() || more.is_empty() { "" } else { "\n" };
    half + gap + &more
}

/// The room under which a conversation is kept.
pub(crate) fn room_of(conv: ConversationId, me: AccountId) -> RoomId {
    match conv {
        ConversationId::Room(room) => room,
        ConversationId::Person(other) => RoomId::direct(me, other),
    }
}

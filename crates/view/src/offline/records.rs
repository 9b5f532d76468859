//! The stored form of the offline cache, which `cache` writes and restores.
//!
//! There is one [`Record`] for the conversation list, one for full names, and two for each
//! conversation: its latest messages (its *page*) and its details. The front end stores each record
//! as bytes under its key.

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{Line, RawUpdate};
use chatty_protocol::time::Key;
use serde::{Deserialize, Serialize};

use crate::attention::items::Items;
use crate::conversations::state::Conversation;
use crate::conversations::topic::RoomTopic;
use crate::model::{ConversationId, Member, MemberList, Presence};
use crate::people::profiles::StoredName;
use crate::saved_state::SavedConversationId;
use crate::session::Session;

/// The first byte of a record. Records of other versions are ignored, and the next connection
/// replaces them.
const VERSION: u8 = 1;

/// The key of the [`List`].
pub(super) const LIST_KEY: &str = "list";
/// The key of the full names.
pub(super) const NAMES_KEY: &str = "names";

/// One stored value. Variants are encoded by position, so the obsolete ones have to stay.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Record {
    List(List),
    /// A page as it was stored before pages were compared. The fields are the first three of
    /// `Page`. Such a page is still shown, but has to be fetched again.
    EarlierPage(SavedConversationId, Vec<Line>, bool),
    Room(SavedConversationId, RoomDetails),
    /// Names as they were stored before there were external members. They are ignored.
    EarlierNames,
    Names(Vec<StoredName>),
    /// A conversation's latest messages, oldest first.
    Page {
        conv: SavedConversationId,
        lines: Vec<Line>,
        has_older: bool,
        extent: Option<Extent>,
    },
}

/// Which of a conversation's messages a page holds.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Extent {
    /// From this key on, the page has every message. Before that, it lacks the replies that stay in
    /// their threads.
    pub(super) whole_from: Key,
    /// Whether the page has fewer messages than usual, because the connection was slow.
    pub(super) is_short: bool,
}

/// The account and its conversations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct List {
    pub(super) account: AccountId,
    /// The updates that decide how conversations are shown, such as who is blocked.
    pub(super) updates: Vec<RawUpdate>,
    pub(super) conversations: Vec<Listing>,
}

/// A conversation as the sidebar shows it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Listing {
    pub(super) id: SavedConversationId,
    pub(super) name: String,
    join_policy: Door,
    rank: Option<Rank>,
    read_only_reason: String,
    unread: u8,
    mentions: u8,
    last: Option<Key>,
}

/// A room's topic and members. Who is online is not stored, because it would be wrong.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct RoomDetails {
    topic: String,
    total: u32,
    /// Each member's account, nickname and rank.
    members: Vec<(AccountId, String, Rank)>,
}

pub(super) fn page_key(conv: ConversationId) -> String {
    match conv {
        ConversationId::Room(room) => format!("page of room {room}"),
        ConversationId::Person(account) => format!("page of user {account}"),
    }
}

pub(super) fn details_key(conv: ConversationId) -> String {
    format!("details for {}", page_key(conv))
}

impl Record {
    pub(super) fn key(&self) -> String {
        match self {
            Self::List(_) => LIST_KEY.to_owned(),
            Self::Names(_) | Self::EarlierNames => NAMES_KEY.to_owned(),
            Self::Page { conv, .. } | Self::EarlierPage(conv, ..) => page_key(conv.clone().into()),
            Self::Room(conv, _) => details_key(conv.clone().into()),
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        chatty_protocol::types::to_bytes(&(VERSION, self))
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes.strip_prefix(&[VERSION])?).ok()
    }
}

impl Listing {
    pub(super) fn of(
        conv: ConversationId,
        conversation: &Conversation,
        items: &Items,
        session: &Session,
    ) -> Self {
        let counts = (conversation.counts.unread, conversation.counts.mentions);
        let (unread, mentions) = items.add_to_counts(conv, counts, session);
        Self {
            id: conv.into(),
            name: conversation.name.clone(),
            join_policy: conversation.join_policy,
            rank: conversation.rank,
            read_only_reason: conversation.read_only_reason.clone(),
            unread,
            mentions,
            last: conversation.last,
        }
    }

    pub(super) fn restore(self, conversation: &mut Conversation) {
        conversation.name = self.name;
        conversation.has_its_id = true;
        conversation.join_policy = self.join_policy;
        conversation.rank = self.rank;
        conversation.read_only_reason = self.read_only_reason;
        conversation.counts.unread = self.unread;
        conversation.counts.mentions = self.mentions;
        conversation.counts.newest = self.last;
        conversation.last = self.last;
        conversation.listed_at = Some(super::cache::LISTED_BY_CACHE);
    }
}

impl RoomDetails {
    pub(super) fn of(conversation: &Conversation) -> Self {
        let members = conversation.members.people.iter();
        Self {
            topic: conversation.topic.text().to_owned(),
            total: conversation.members.total,
            members: members
                .map(|member| (member.account, member.nick.clone(), member.role.into()))
                .collect(),
        }
    }

    pub(super) fn restore(self, conversation: &mut Conversation) {
        let member = |(account, nick, rank): (AccountId, String, Rank)| Member {
            account,
            nick,
            role: rank.into(),
            presence: Presence::Offline { since_ms: 0 },
            tag: crate::model::author_tag(account),
            is_external: false,
        };
        let people = self.members.into_iter().map(member).collect();
        conversation.members = MemberList { total: self.total, online: 0, people };
        conversation.topic = RoomTopic::of(&self.topic, &[]);
    }
}

//! State that survives a restart: drafts, the active conversation, and names to show until a server
//! sends them.
//!
//! Unacknowledged messages are stored by the client state machine, in its journal.

use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::message::Reply;
use serde::{Deserialize, Serialize};

use crate::model::ConversationId;
use crate::thread_drafts::ThreadDrafts;

/// The first byte of the saved state. Any other value means another version, which is ignored.
const VERSION: u8 = 1;

/// The view's state between runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SavedState {
    /// The active conversation and its name.
    pub(crate) active: Option<(ConversationId, String)>,
    /// Each draft, after its conversation and that conversation's name.
    pub(crate) drafts: Vec<(ConversationId, String, String)>,
    /// See [`SavedNames`].
    pub(crate) names: SavedNames,
    /// Direct conversations that the user closed. Earlier releases do not write this either.
    pub(crate) closed_directs: Vec<AccountId>,
    /// Groups without messages that the user has opened. Earlier releases neither write nor read this.
    pub(crate) opened_groups: Vec<RoomId>,
    /// The replies that are being written. Absent up to 0.2.0.
    pub(crate) replies: Vec<SavedReplies>,
    /// Group conversations that the user closed. Absent up to 0.3.0, like the next.
    pub(crate) closed_groups: Vec<RoomId>,
    /// What the user saved, followed or marked, and no server has accepted.
    pub(crate) flags: Vec<(RoomId, FlagChange)>,
    /// Absent up to 0.4.0, like the next two.
    pub(crate) refused: Vec<RefusedMessage>,
    /// The conversations whose drafts are urgent.
    pub(crate) urgent: Vec<SavedConversationId>,
    /// The due reminders that have had their notification, each with its time.
    pub(crate) notified_reminders: Vec<(Identity, u64)>,
}

/// A message that a server has refused, and that the user has neither retried nor discarded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RefusedMessage {
    pub(crate) conversation: SavedConversationId,
    pub(crate) name: String,
    pub(crate) has_its_id: bool,
    pub(crate) author: (AccountId, String),
    pub(crate) text: String,
    /// Whether it is ordinary text, even if it looks like a poll or a forward.
    pub(crate) is_text: bool,
    pub(crate) reply: Option<Reply>,
    pub(crate) is_thread_only: bool,
    pub(crate) is_urgent: bool,
    pub(crate) time_ms: u64,
    pub(crate) reason: String,
    /// Whether no server has accepted it. Otherwise it may still appear, under this ID.
    pub(crate) is_certain: bool,
    pub(crate) mid: Option<Mid>,
}

/// What a conversation's draft replies to, and the drafts of its threads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedReplies {
    pub(crate) conversation: SavedConversationId,
    pub(crate) name: String,
    pub(crate) reply: Option<Reply>,
    pub(crate) threads: ThreadDrafts,
}

/// Names needed to display and send messages when starting offline. They follow the original
/// fields, so earlier releases neither read nor write them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedNames {
    /// The user's last nickname.
    pub(crate) me: String,
    /// The names of the most recent direct conversation partners.
    pub(crate) people: Vec<(AccountId, String)>,
    /// Rooms whose IDs came from a server and were not guessed from their names.
    pub(crate) rooms: Vec<RoomId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SavedConversationId {
    Room(RoomId),
    Person(AccountId),
}

#[derive(Serialize, Deserialize)]
struct SavedDrafts {
    active: Option<(SavedConversationId, String)>,
    drafts: Vec<(SavedConversationId, String, String)>,
}

impl From<ConversationId> for SavedConversationId {
    fn from(conv: ConversationId) -> Self {
        match conv {
            ConversationId::Room(room) => Self::Room(room),
            ConversationId::Person(account) => Self::Person(account),
        }
    }
}

impl From<SavedConversationId> for ConversationId {
    fn from(of: SavedConversationId) -> Self {
        match of {
            SavedConversationId::Room(room) => Self::Room(room),
            SavedConversationId::Person(account) => Self::Person(account),
        }
    }
}

impl SavedState {
    /// Decodes the output of [`Self::write`]. Anything else yields the empty state.
    pub(crate) fn read(bytes: &[u8]) -> Self {
        let Some((&VERSION, body)) = bytes.split_first() else { return Self::default() };
        let Ok((SavedDrafts { active, drafts }, rest)) = postcard::take_from_bytes(body) else {
            return Self::default();
        };

        let (names, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let (closed_directs, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let (opened_groups, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let (replies, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let ((closed_groups, flags), rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let ((refused, urgent), rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let notified_reminders = postcard::from_bytes(rest).unwrap_or_default();
        Self {
            active: active.map(|(conv, name)| (conv.into(), name)),
            drafts: drafts
                .into_iter()
                .map(|(conv, name, text)| (conv.into(), name, text))
                .collect(),
            names,
            closed_directs,
            opened_groups,
            replies,
            closed_groups,
            flags,
            refused,
            urgent,
            notified_reminders,
        }
    }

    pub(crate) fn write(self) -> Vec<u8> {
        let active = self.active.map(|(conv, name)| (conv.into(), name));
        let drafts = self.drafts.into_iter().map(|(conv, name, text)| (conv.into(), name, text));
        let written = SavedDrafts { active, drafts: drafts.collect() };
        chatty_protocol::types::to_bytes(&(
            VERSION,
            written,
            self.names,
            self.closed_directs,
            self.opened_groups,
            self.replies,
            self.closed_groups,
            self.flags,
            self.refused,
            self.urgent,
            self.notified_reminders,
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_state_round_trips() {
        let room = ConversationId::Room(RoomId::new(1));
        let person = ConversationId::Person(AccountId::new(2));
        let saved = SavedState {
            active: Some((room, "deck".into())),
            drafts: vec![(person, "cook".into(), "is there".into())],
            names: SavedNames { me: "bosun".into(), people: vec![], rooms: vec![RoomId::new(1)] },
            closed_directs: vec![AccountId::new(3)],
            opened_groups: vec![RoomId::new(4)],
            closed_groups: vec![RoomId::new(5)],
            flags: vec![(RoomId::new(1), FlagChange::ClearUnread)],
            replies: vec![],
            refused: vec![],
            urgent: vec![person.into()],
            notified_reminders: vec![],
        };
        assert_eq!(SavedState::read(&saved.clone().write()), saved);
    }

    #[test]
    fn format_is_compatible_with_older_releases() {
        let active = Some((SavedConversationId::Room(RoomId::new(1)), "deck".to_owned()));
        let written = SavedDrafts { active, drafts: vec![] };
        let old = postcard::to_extend(&written, vec![VERSION]).unwrap();
        let saved = SavedState::read(&old);
        assert_eq!(saved.active, Some((ConversationId::Room(RoomId::new(1)), "deck".into())));
        assert!(saved.write().starts_with(&old));
    }

    #[test]
    fn undecodable_state_is_empty() {
        let good = SavedState::default().write();
        for bytes in [&[][..], &[9, 0, 0], &good[..1], b"\x01\xff\xff\xff\xff"] {
            assert_eq!(SavedState::read(bytes), SavedState::default(), "{bytes:?}");
        }
    }
}

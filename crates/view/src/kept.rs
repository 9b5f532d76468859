//! State that survives a restart: drafts, the active conversation, and names to show until a server
//! sends them.
//!
//! Unacknowledged messages are stored by the client state machine, in its journal.

use chatty_core::id::{AccountId, RoomId};
use serde::{Deserialize, Serialize};

use crate::model::ConversationId;

/// The first byte of the saved state. Any other value means another version, which is ignored.
const VERSION: u8 = 1;

/// The view's state between runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Kept {
    /// The active conversation and its name.
    pub(crate) front: Option<(ConversationId, String)>,
    /// Each draft, after its conversation and that conversation's name.
    pub(crate) drafts: Vec<(ConversationId, String, String)>,
    /// See [`SavedNames`].
    pub(crate) names: Names,
    /// Direct conversations that the user closed. Earlier releases do not write this either.
    pub(crate) taken_off: Vec<AccountId>,
    /// Groups without messages that the user has opened. Earlier releases neither write nor read this.
    pub(crate) opened_groups: Vec<RoomId>,
}

/// Names needed to display and send messages when starting offline. They follow the original
/// fields, so earlier releases neither read nor write them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Names {
    /// The user's last nickname.
    pub(crate) me: String,
    /// The names of the most recent direct conversation partners.
    pub(crate) people: Vec<(AccountId, String)>,
    /// Rooms whose IDs came from a server and were not guessed from their names.
    pub(crate) rooms: Vec<RoomId>,
}

#[derive(Serialize, Deserialize)]
enum Where {
    Room(RoomId),
    Person(AccountId),
}

#[derive(Serialize, Deserialize)]
struct Written {
    front: Option<(Where, String)>,
    drafts: Vec<(Where, String, String)>,
}

impl From<ConversationId> for Where {
    fn from(conv: ConversationId) -> Self {
        match conv {
            ConversationId::Room(room) => Self::Room(room),
            ConversationId::Person(account) => Self::Person(account),
        }
    }
}

impl From<Where> for ConversationId {
    fn from(of: Where) -> Self {
        match of {
            Where::Room(room) => Self::Room(room),
            Where::Person(account) => Self::Person(account),
        }
    }
}

impl Kept {
    /// Decodes the output of [`Self::write`]. Anything else yields the empty state.
    pub(crate) fn read(bytes: &[u8]) -> Self {
        let Some((&VERSION, body)) = bytes.split_first() else { return Self::default() };
        let Ok((Written { front, drafts }, rest)) = postcard::take_from_bytes(body) else {
            return Self::default();
        };
        let (names, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        let (taken_off, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        Self {
            front: front.map(|(conv, name)| (conv.into(), name)),
            drafts: drafts
                .into_iter()
                .map(|(conv, name, text)| (conv.into(), name, text))
                .collect(),
            names,
            taken_off,
            opened_groups: postcard::from_bytes(rest).unwrap_or_default(),
        }
    }

    pub(crate) fn write(self) -> Vec<u8> {
        let front = self.front.map(|(conv, name)| (conv.into(), name));
        let drafts = self.drafts.into_iter().map(|(conv, name, text)| (conv.into(), name, text));
        let written = Written { front, drafts: drafts.collect() };
        chatty_core::types::written(&(
            VERSION,
            written,
            self.names,
            self.taken_off,
            self.opened_groups,
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_state_round_trips() {
        let (room, person) =
            (ConversationId::Room(RoomId::new(1)), ConversationId::Person(AccountId::new(2)));
        let kept = Kept {
            front: Some((room, "deck".into())),
            drafts: vec![(person, "cook".into(), "is there".into())],
            names: Names { me: "bosun".into(), people: vec![], rooms: vec![RoomId::new(1)] },
            taken_off: vec![AccountId::new(3)],
            opened_groups: vec![RoomId::new(4)],
        };
        assert_eq!(Kept::read(&kept.clone().write()), kept);
    }

    #[test]
    fn format_is_compatible_with_older_releases() {
        let front = Some((Where::Room(RoomId::new(1)), "deck".to_owned()));
        let written = Written { front, drafts: vec![] };
        let old = postcard::to_extend(&written, vec![VERSION]).unwrap();
        let kept = Kept::read(&old);
        assert_eq!(kept.front, Some((ConversationId::Room(RoomId::new(1)), "deck".into())));
        assert!(kept.write().starts_with(&old));
    }

    #[test]
    fn undecodable_state_is_empty() {
        let good = Kept::default().write();
        for bytes in [&[][..], &[9, 0, 0], &good[..1], b"\x01\xff\xff\xff\xff"] {
            assert_eq!(Kept::read(bytes), Kept::default(), "{bytes:?}");
        }
    }
}

//! What outlives the program: drafts, and where its person was; and names, until a server tells them.
//!
//! Messages that were said and are not safe yet are the client machine's to keep (its journal).

use chatty_core::id::{AccountId, RoomId};
use serde::{Deserialize, Serialize};

use crate::model::ConversationId;

/// The first byte of what is kept. Any other byte means another version, and nothing is read.
const VERSION: u8 = 1;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Kept {
    /// What was in front, with its name.
    pub(crate) front: Option<(ConversationId, String)>,
    /// Each with its conversation and its name.
    pub(crate) drafts: Vec<(ConversationId, String, String)>,
    /// See [`Names`].
    pub(crate) names: Names,
    /// People who were taken off the list. Earlier programs leave nothing here, either.
    pub(crate) taken_off: Vec<AccountId>,
    /// Groups without messages that the user has opened. Earlier releases neither write nor read this.
    pub(crate) opened_groups: Vec<RoomId>,
}

/// Names that a program would not know if it begins without any server, for what it shows and sends. They stand behind
/// all else: earlier programs read no further, and leave nothing there.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Names {
    /// The name I went by.
    pub(crate) me: String,
    /// The names of the people with whom I talked last.
    pub(crate) people: Vec<(AccountId, String)>,
    /// Rooms whose ids are known from a server, and not guessed by their names.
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
    /// Reads what [`Self::write`] gave; nothing, if it is anything else.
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
    fn what_is_half_said_comes_back_with_its_conversation() {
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
    fn what_an_older_program_kept_is_read_and_it_reads_what_this_one_keeps() {
        let front = Some((Where::Room(RoomId::new(1)), "deck".to_owned()));
        let written = Written { front, drafts: vec![] };
        let old = postcard::to_extend(&written, vec![VERSION]).unwrap();
        let kept = Kept::read(&old);
        assert_eq!(kept.front, Some((ConversationId::Room(RoomId::new(1)), "deck".into())));
        assert!(kept.write().starts_with(&old));
    }

    #[test]
    fn what_cannot_be_read_is_as_nothing() {
        let good = Kept::default().write();
        for bytes in [&[][..], &[9, 0, 0], &good[..1], b"\x01\xff\xff\xff\xff"] {
            assert_eq!(Kept::read(bytes), Kept::default(), "{bytes:?}");
        }
    }
}

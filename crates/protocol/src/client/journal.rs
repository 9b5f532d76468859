//! The client's journal, which lets unsent messages survive a restart.
//!
//! The client emits [`JournalRecord`]s, which its driver appends to a file. No message is sent
//! before its text and ID are on disk. After a restart, the records are applied to a [`Journal`],
//! and the new client resends the unreplicated messages under the same IDs. So no server accepts a
//! message twice.
//!
//! The record format is released and can't be extended. Newer data is therefore encoded in the room
//! name of a `Said` record, as a prefix followed by hexadecimal bytes. Each prefix starts with a
//! NUL, which no real name contains. Two kinds of data are stored like that:
//!
//! - A message's [`Extras`], such as its file or the message that it replies to.
//! - The unreplicated restrictions, such as bans, that the client takes along to its next server.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::restrictions::RESTRICTIONS_MAX;
use crate::features::durability::{Dependents, UnreplicatedRestriction};
use crate::types::extension::Extensions;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::{Extras, Reply};
use crate::types::strings::hex;
use crate::types::time::Key;
use crate::wire::session::{Level, Target, by_id, id_and_name};

/// The highest valid message number. A new client counts on from the highest number in its journal,
/// so a damaged record must not bring that count close to overflowing.
const NTH_MAX: u64 = 1 << 48;

/// The number in a record that is not about a message. Messages are numbered from 1.
const NO_MESSAGE: u64 = 0;

/// Starts a room name that encodes a restriction.
const RESTRICTION_PREFIX: &str = "\0restriction ";

/// Starts a room name that encodes the key of a restriction which the client no longer needs.
const RESTRICTION_END_PREFIX: &str = "\0restriction-end ";

/// Starts a room name that encodes a message's real recipient and its extras.
const EXTRAS_PREFIX: &str = "\0extras ";

/// One change to the journal. A record refers to a message by its number, `nth`. Messages are
/// numbered in submission order, and a number is not reused while its message is pending.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalRecord {
    /// The account that owns the messages.
    Account(AccountId),
    /// A message was submitted. A later `Said` with the same number replaces it.
    Said {
        /// The message's number.
        nth: u64,
        /// The recipient.
        to: Target,
        /// The text.
        text: String,
        /// The durability level required before the first acknowledgement.
        level: Level,
    },
    /// A message was assigned this id.
    Named {
        /// The message's number.
        nth: u64,
        /// Its id.
        mid: Mid,
    },
    /// The recipient's nick was resolved to this account.
    Meant {
        /// The message's number.
        nth: u64,
        /// The recipient's account.
        account: AccountId,
    },
    /// A message must not be resent, because it was replicated, rejected or withdrawn.
    Done {
        /// The message's number.
        nth: u64,
    },
}

impl JournalRecord {
    /// Encodes records as bytes.
    pub fn encode(records: &Vec<Self>) -> Vec<u8> {
        let mut bytes = Vec::new();
        crate::wire::Payload::append(records, &mut bytes);
        bytes
    }

    /// Decodes records. Returns `None` if the bytes are malformed or a message number is out of
    /// range.
    pub fn decode(bytes: &[u8]) -> Option<Vec<Self>> {
        // The frame kind only labels the error, which is discarded here.
        let frame_kind = 0;
        let records: Vec<Self> = crate::wire::Payload::parse(frame_kind, bytes).ok()?;
        let are_numbers_valid = records.iter().all(|record| record.nth() <= NTH_MAX);
        are_numbers_valid.then_some(records)
    }

    /// The number of the message that the record refers to, or [`NO_MESSAGE`].
    const fn nth(&self) -> u64 {
        match self {
            Self::Account(_) => NO_MESSAGE,
            Self::Said { nth, .. }
            | Self::Named { nth, .. }
            | Self::Meant { nth, .. }
            | Self::Done { nth } => *nth,
        }
    }
}

/// A message that waits to be replicated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Waiting {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// The durability level required before the first acknowledgement.
    pub level: Level,
    /// Its id, once assigned. A server may already know it.
    pub mid: Option<Mid>,
}

/// The contents of a journal, which result from applying its records in order.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Journal {
    /// The account that owns the messages, if it is known.
    account: Option<AccountId>,
    /// Pending messages by number, which is submission order.
    messages: BTreeMap<u64, Waiting>,
    /// The rooms of the messages that are addressed by room ID, by message number.
    rooms: BTreeMap<u64, RoomId>,
    /// The extras of the messages that have any, by message number.
    extras: BTreeMap<u64, Extras>,
    /// The unreplicated restrictions that these messages, or later ones, may rely on. A restriction
    /// is identified by the key of its event. It has an entry for each of its [`Dependents`], which
    /// say which messages rely on it, such as those in one room.
    restrictions: BTreeMap<(Key, Dependents), UnreplicatedRestriction>,
}

/// The records that add a restriction to the journal.
pub(super) fn restriction_notes(restriction: &UnreplicatedRestriction) -> [JournalRecord; 2] {
    disguise_as_message(RESTRICTION_PREFIX, restriction)
}

/// The records that remove the restriction with this key from the journal.
pub(super) fn restriction_end_notes(key: Key) -> [JournalRecord; 2] {
    disguise_as_message(RESTRICTION_END_PREFIX, &key)
}

/// Encodes a value in the room name of an empty message. Versions before 0.6.0 take that for a real
/// message, so the second record marks it as done, which keeps them from sending it.
fn disguise_as_message(prefix: &str, value: &impl Serialize) -> [JournalRecord; 2] {
    let to = target_with_payload(prefix, &crate::types::to_bytes(value));
    [
        JournalRecord::Said { nth: NO_MESSAGE, to, text: String::new(), level: Level::Stored },
        JournalRecord::Done { nth: NO_MESSAGE },
    ]
}

/// The value that [`disguise_as_message`] has encoded in `to` under this prefix, if there is one.
fn disguised_in<T: DeserializeOwned>(prefix: &str, to: &Target) -> Option<T> {
    let payload = payload_in(prefix, to)?;
    postcard::from_bytes(&payload).ok()
}

/// A room target whose name is `prefix`, followed by `payload` in hexadecimal.
fn target_with_payload(prefix: &str, payload: &[u8]) -> Target {
    Target::Room(format!("{prefix}{}", hex::encode(payload)))
}

/// The payload of a target that [`target_with_payload`] made with this prefix, or else `None`.
fn payload_in(prefix: &str, to: &Target) -> Option<Vec<u8>> {
    let Target::Room(name) = to else { return None };
    hex::decode(name.strip_prefix(prefix)?)
}

/// Encodes a message's recipient, room and extras as the target of its `Said` record.
pub(super) fn journal_target(to: &Target, room: Option<RoomId>, extras: &Extras) -> Target {
    // Add the room's ID if it is known. After a restart, the name may belong to another room.
    let to = match (to, room) {
        (Target::Room(name), Some(room)) => Target::Room(by_id(room, name)),
        _ => to.clone(),
    };
    // `is_empty` does not consider the message's kind, such as a poll.
    if extras.is_empty() && extras.kind.is_none() {
        return to;
    }

    // Serialising `Extras` covers only the reply and the file. Two flags and the kind follow, if
    // any of them is set.
    let mut payload = crate::types::to_bytes(&(to, extras));
    let has_flags = extras.needs_activity();
    if has_flags || extras.kind.is_some() {
        payload.extend(crate::types::to_bytes(&(extras.is_thread_only, extras.is_urgent)));
        payload.extend(Extensions::marking(extras.kind).encode());
    }
    target_with_payload(EXTRAS_PREFIX, &payload)
}

/// Decodes the real recipient and the extras from a target that [`journal_target`] made. Returns
/// `None` if the target has no extras.
fn extras_in(to: &Target) -> Option<(Target, Extras)> {
    let payload = payload_in(EXTRAS_PREFIX, to)?;
    let ((recipient, mut extras), rest) =
        postcard::take_from_bytes::<(Target, Extras)>(&payload).ok()?;

    // The payload may end here. Both flags are then false, and there is no kind.
    let (flags, encoded_kind) = postcard::take_from_bytes(rest).unwrap_or_default();
    (extras.is_thread_only, extras.is_urgent) = flags;
    extras.kind = Extensions::decode(encoded_kind).mark();
    Some((recipient, extras))
}

impl Journal {
    /// Applies a record. Records about messages that are not pending are ignored.
    pub fn apply(&mut self, record: JournalRecord) {
        match record {
            JournalRecord::Account(account) => self.account = Some(account),
            JournalRecord::Said { nth, to, text, level } => {
                if let Some(restriction) = disguised_in(RESTRICTION_PREFIX, &to) {
                    self.add_restriction(restriction);
                } else if let Some(ended) = disguised_in::<Key>(RESTRICTION_END_PREFIX, &to) {
                    self.restrictions.retain(|(key, _), _| *key != ended);
                } else {
                    self.add_message(nth, to, text, level);
                }
            }
            JournalRecord::Named { nth, mid } => {
                if let Some(message) = self.messages.get_mut(&nth) {
                    message.mid = Some(mid);
                }
            }
            JournalRecord::Meant { nth, account } => {
                if let Some(message) = self.messages.get_mut(&nth) {
                    message.to = Target::Account(account);
                }
            }
            JournalRecord::Done { nth } => {
                self.messages.remove(&nth);
                self.rooms.remove(&nth);
                self.extras.remove(&nth);
            }
        }
    }

    /// Adds a message. `to` is a target that [`journal_target`] made, and is taken apart again.
    fn add_message(&mut self, nth: u64, mut to: Target, text: String, level: Level) {
        if let Some((recipient, extras)) = extras_in(&to) {
            to = recipient;
            self.extras.insert(nth, extras);
        }

        if let Target::Room(room_ref) = &mut to
            && let (Some(room), name) = id_and_name(room_ref)
        {
            self.rooms.insert(nth, room);
            *room_ref = name.to_owned();
        }
        self.messages.insert(nth, Waiting { to, text, level, mid: None });
    }

    /// Adds a restriction. If there are too many, the oldest is dropped.
    pub(super) fn add_restriction(&mut self, restriction: UnreplicatedRestriction) {
        self.restrictions.insert((restriction.key, restriction.dependents), restriction);
        if self.restrictions.len() > RESTRICTIONS_MAX {
            self.restrictions.pop_first();
        }
    }

    /// The restrictions that must reach a server before the messages. Some of them may have been
    /// replicated since they were recorded.
    pub(super) fn restrictions(&self) -> impl Iterator<Item = UnreplicatedRestriction> {
        self.restrictions.values().cloned()
    }

    /// Drops the messages and their account, and keeps only the restrictions. Those are not tied to
    /// an account, so any client can take them along.
    #[doc(hidden)]
    #[must_use]
    pub fn into_unowned(self) -> Self {
        Self { restrictions: self.restrictions, ..Self::default() }
    }

    /// Returns a journal with only those of the restrictions that `known` lacks.
    #[doc(hidden)]
    #[must_use]
    pub fn restrictions_beyond(&self, known: &Self) -> Self {
        let mut restrictions = self.restrictions.clone();
        restrictions.retain(|id, _| !known.restrictions.contains_key(id));
        Self { restrictions, ..Self::default() }
    }

    /// Removes the restrictions of `before`, and then adds those of `after`. Programs that share a
    /// journal use this to save their own changes without losing each other's.
    #[doc(hidden)]
    pub fn update_restrictions(&mut self, before: &Self, after: &Self) {
        self.restrictions.retain(|id, _| !before.restrictions.contains_key(id));
        after.restrictions().for_each(|restriction| self.add_restriction(restriction));
    }

    /// The shortest list of records that reproduces this state.
    pub fn notes(&self) -> Vec<JournalRecord> {
        let mut records: Vec<JournalRecord> =
            self.account.map(JournalRecord::Account).into_iter().collect();

        for (&nth, message) in &self.messages {
            let Waiting { to, text, level, mid } = message.clone();
            let to = journal_target(&to, self.room(nth), &self.extras(nth));
            records.push(JournalRecord::Said { nth, to, text, level });
            if let Some(mid) = mid {
                records.push(JournalRecord::Named { nth, mid });
            }
        }

        records.extend(self.restrictions().flat_map(|restriction| restriction_notes(&restriction)));
        records
    }

    /// The account that owns the messages, if known.
    pub const fn account(&self) -> Option<AccountId> {
        self.account
    }

    /// The pending messages by number, in submission order.
    pub const fn messages(&self) -> &BTreeMap<u64, Waiting> {
        &self.messages
    }

    /// The room of the message with this number, if the message is addressed by room ID.
    pub fn room(&self, nth: u64) -> Option<RoomId> {
        self.rooms.get(&nth).copied()
    }

    /// What the message with this number replies to.
    pub fn reply(&self, nth: u64) -> Option<Reply> {
        self.extras.get(&nth)?.reply
    }

    /// What the message with this number has besides its text.
    pub fn extras(&self, nth: u64) -> Extras {
        self.extras.get(&nth).cloned().unwrap_or_default()
    }

    /// Whether no message is pending. The journal may still have an account and restrictions.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }
}

impl FromIterator<JournalRecord> for Journal {
    fn from_iter<I: IntoIterator<Item = JournalRecord>>(records: I) -> Self {
        let mut journal = Self::default();
        for record in records {
            journal.apply(record);
        }
        journal
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::content::Kind;

    fn submitted(nth: u64) -> JournalRecord {
        let to = Target::Nick("bob".into());
        let text = format!("text {nth}");
        JournalRecord::Said { nth, to, text, level: Level::Stored }
    }

    #[test]
    fn mark_survives_a_restart() {
        for kind in [Kind::Text, Kind::Poll] {
            let extras = Extras::default().of_kind(kind);
            let to = Target::Room("tea".into());
            assert_eq!(extras_in(&journal_target(&to, None, &extras)), Some((to, extras)));
        }
    }

    #[test]
    fn journal_round_trips_through_minimal_records() {
        let account = AccountId::new(7);
        let records = [
            submitted(1),
            submitted(2),
            JournalRecord::Account(account),
            JournalRecord::Named { nth: 1, mid: Mid::new(5) },
            JournalRecord::Named { nth: 9, mid: Mid::new(6) },
            submitted(3),
            JournalRecord::Done { nth: 2 },
            JournalRecord::Meant { nth: 3, account },
            JournalRecord::Done { nth: 9 },
        ];
        let journal: Journal = records.into_iter().collect();
        let resolved_message = JournalRecord::Said {
            nth: 3,
            to: Target::Account(account),
            text: "text 3".into(),
            level: Level::Stored,
        };
        let fewest = [
            JournalRecord::Account(account),
            submitted(1),
            JournalRecord::Named { nth: 1, mid: Mid::new(5) },
            resolved_message,
        ];
        assert_eq!(journal.notes(), fewest);
        assert_eq!(journal.notes().into_iter().collect::<Journal>(), journal);
        assert_eq!((journal.account(), journal.is_empty()), (Some(account), false));
        assert!(Journal::default().is_empty());
        let bytes = JournalRecord::encode(&journal.notes());
        assert_eq!(JournalRecord::decode(&bytes), Some(fewest.to_vec()));
        assert_eq!(JournalRecord::decode(&bytes[1..]), None);
    }
}

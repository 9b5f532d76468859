//! The client's journal, which lets unsent messages survive a restart.
//!
//! The state machine emits records ([`JournalRecord`]) and sends no message before its text and id are
//! persisted. A client that restarts with those records ([`Journal`]) resends unreplicated messages
//! under the same ids, so no server accepts one twice. The driver does the file I/O.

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

/// The highest valid message number. The next client continues from the highest number that it
/// finds.
const NTH_MAX: u64 = 1 << 48;

/// A journal record. Messages are numbered in submission order, and a number is not reused while
/// its message is pending.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalRecord {
    /// The account that owns the messages.
    Account(AccountId),
    /// A message was submitted.
    Said {
        /// Its number.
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
        /// Its number.
        nth: u64,
        /// Its id.
        mid: Mid,
    },
    /// The recipient's nick was resolved to this account.
    Meant {
        /// Its number.
        nth: u64,
        /// The recipient's account.
        account: AccountId,
    },
    /// A message was replicated or rejected and must not be resent.
    Done {
        /// Its number.
        nth: u64,
    },
}

impl JournalRecord {
    /// Encodes records as bytes.
    pub fn encode(notes: &Vec<Self>) -> Vec<u8> {
        let mut bytes = Vec::new();
        crate::wire::Payload::append(notes, &mut bytes);
        bytes
    }

    /// Decodes records. Returns `None` if the bytes are malformed or a message number is out of
    /// range.
    pub fn decode(bytes: &[u8]) -> Option<Vec<Self>> {
        let notes: Option<Vec<Self>> = crate::wire::Payload::parse(0, bytes).ok();
        notes.filter(|notes| notes.iter().all(|note| note.nth() <= NTH_MAX))
    }

    /// The number of the message that the record refers to, or 0 for none.
    const fn nth(&self) -> u64 {
        match self {
            Self::Account(_) => 0,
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

/// The state that results from applying journal records.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Journal {
    account: Option<AccountId>,
    /// Pending messages by number, which is submission order.
    messages: BTreeMap<u64, Waiting>,
    /// The rooms of the messages that are addressed by room id.
    rooms: BTreeMap<u64, RoomId>,
    /// The extras of the messages that are replies or have files.
    extras: BTreeMap<u64, Extras>,
    /// The unreplicated restrictions that the messages, or those of a later run, may rely on.
    restrictions: BTreeMap<(Key, Dependents), UnreplicatedRestriction>,
}

/// A restriction is recorded as a message to a room whose name is this prefix, followed by the encoded restriction.
const RESTRICTION_PREFIX: &str = "\0restriction ";

/// A restriction that no longer needs to be carried is recorded likewise, with its encoded key.
const RESTRICTION_END_PREFIX: &str = "\0restriction-end ";

pub(super) fn restriction_notes(restriction: &UnreplicatedRestriction) -> [JournalRecord; 2] {
    disguise(RESTRICTION_PREFIX, restriction)
}

pub(super) fn restriction_end_notes(key: Key) -> [JournalRecord; 2] {
    disguise(RESTRICTION_END_PREFIX, &key)
}

/// Records a value as a message. The second record keeps versions before 0.6.0 from sending the first.
fn disguise(prefix: &str, value: &impl Serialize) -> [JournalRecord; 2] {
    let encoded = hex::encode(&crate::types::to_bytes(value));
    let to = Target::Room(format!("{prefix}{encoded}"));
    [
        JournalRecord::Said { nth: 0, to, text: String::new(), level: Level::Stored },
        JournalRecord::Done { nth: 0 },
    ]
}

fn disguised_in<T: DeserializeOwned>(prefix: &str, to: &Target) -> Option<T> {
    let Target::Room(name) = to else { return None };
    postcard::from_bytes(&hex::decode(name.strip_prefix(prefix)?)?).ok()
}

/// [`JournalRecord`] can't grow, so a message with extras is recorded as one to a room whose name is this
/// prefix, followed by the encoded recipient and extras. No real name contains a control character.
const EXTRAS_PREFIX: &str = "\0extras ";

/// The target as it is stored in the journal, bound to `room` if that is known. By the time that it is sent, its
/// name may belong to another room.
pub(super) fn journal_target(to: &Target, room: Option<RoomId>, extras: &Extras) -> Target {
    let to = match (to, room) {
        (Target::Room(name), Some(room)) => Target::Room(by_id(room, name)),
        _ => to.clone(),
    };
    if extras.is_empty() && extras.kind.is_none() {
        return to;
    }

    let mut bytes = crate::types::to_bytes(&(to, extras));
    if extras.needs_activity() || extras.kind.is_some() {
        bytes.extend(crate::types::to_bytes(&(extras.is_thread_only, extras.is_urgent)));
        bytes.extend(Extensions::marking(extras.kind).encode());
    }
    Target::Room(format!("{EXTRAS_PREFIX}{}", hex::encode(&bytes)))
}

/// The recipient and the extras in a journal's target, if it has any.
fn extras_in(to: &Target) -> Option<(Target, Extras)> {
    let Target::Room(name) = to else { return None };
    let bytes = hex::decode(name.strip_prefix(EXTRAS_PREFIX)?)?;
    let ((to, mut extras), rest) = postcard::take_from_bytes::<(Target, Extras)>(&bytes).ok()?;
    let (switches, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
    (extras.is_thread_only, extras.is_urgent) = switches;
    extras.kind = Extensions::decode(rest).mark();
    Some((to, extras))
}

impl Journal {
    /// Applies a record. Records about messages that are not pending are ignored.
    pub fn apply(&mut self, note: JournalRecord) {
        match note {
            JournalRecord::Account(account) => self.account = Some(account),
            JournalRecord::Said { nth, mut to, text, level } => {
                if let Some(restriction) = disguised_in(RESTRICTION_PREFIX, &to) {
                    return self.add_restriction(restriction);
                }
                if let Some(ended) = disguised_in::<Key>(RESTRICTION_END_PREFIX, &to) {
                    return self.restrictions.retain(|(key, _), _| *key != ended);
                }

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

    pub(super) fn add_restriction(&mut self, restriction: UnreplicatedRestriction) {
        self.restrictions.insert((restriction.key, restriction.dependents), restriction);
        if self.restrictions.len() > RESTRICTIONS_MAX {
            self.restrictions.pop_first();
        }
    }

    /// The restrictions that must reach a server before the messages. Some may have been replicated since.
    pub(super) fn restrictions(&self) -> impl Iterator<Item = UnreplicatedRestriction> {
        self.restrictions.values().cloned()
    }

    /// What is left without the messages and their owner. Any account can carry the restrictions.
    #[doc(hidden)]
    #[must_use]
    pub fn into_unowned(self) -> Self {
        Self { restrictions: self.restrictions, ..Self::default() }
    }

    /// The restrictions that `known` lacks.
    #[doc(hidden)]
    #[must_use]
    pub fn restrictions_beyond(&self, known: &Self) -> Self {
        let mut restrictions = self.restrictions.clone();
        restrictions.retain(|id, _| !known.restrictions.contains_key(id));
        Self { restrictions, ..Self::default() }
    }

    /// Applies another holder's changes to the restrictions: it had those of `before`, and now has those of `after`.
    #[doc(hidden)]
    pub fn update_restrictions(&mut self, before: &Self, after: &Self) {
        self.restrictions.retain(|id, _| !before.restrictions.contains_key(id));
        after.restrictions().for_each(|restriction| self.add_restriction(restriction));
    }

    /// The shortest list of records that reproduces this state.
    pub fn notes(&self) -> Vec<JournalRecord> {
        let mut notes: Vec<JournalRecord> =
            self.account.map(JournalRecord::Account).into_iter().collect();
        for (nth, message) in &self.messages {
            let Waiting { to, text, level, mid } = message.clone();
            let to = journal_target(&to, self.room(*nth), &self.extras(*nth));
            notes.push(JournalRecord::Said { nth: *nth, to, text, level });
            notes.extend(mid.map(|mid| JournalRecord::Named { nth: *nth, mid }));
        }
        notes.extend(self.restrictions().flat_map(|restriction| restriction_notes(&restriction)));
        notes
    }

    /// The account that owns the messages, if known.
    pub const fn account(&self) -> Option<AccountId> {
        self.account
    }

    /// The pending messages by number, in submission order.
    pub const fn messages(&self) -> &BTreeMap<u64, Waiting> {
        &self.messages
    }

    /// The room of a message that is addressed by room id.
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

    /// Whether no message is pending.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }
}

impl FromIterator<JournalRecord> for Journal {
    fn from_iter<I: IntoIterator<Item = JournalRecord>>(notes: I) -> Self {
        let mut journal = Self::default();
        for note in notes {
            journal.apply(note);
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
        let all = [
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
        let journal: Journal = all.into_iter().collect();
        let meant = JournalRecord::Said {
            nth: 3,
            to: Target::Account(account),
            text: "text 3".into(),
            level: Level::Stored,
        };
        let fewest = [
            JournalRecord::Account(account),
            submitted(1),
            JournalRecord::Named { nth: 1, mid: Mid::new(5) },
            meant,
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

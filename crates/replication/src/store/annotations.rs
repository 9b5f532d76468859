//! The stored effect of annotations: one record per annotated message, on disk only.
//!
//! An *annotation* is an event that edits, deletes or reacts to a message. One that deletes is
//! called a *tombstone*.
//!
//! A record depends only on which annotations and replies exist, not on their order of arrival. It
//! holds no message text, only the key of the winning edit.
//!
//! - `notes.rs`: counting votes, and finding the link preview
//! - `write.rs`: merging annotations, and queueing what they make erasable

mod notes;
mod write;

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;
use chatty_protocol::types::event::{Event, Identity};
use chatty_protocol::types::id::{AccountId, EventId, Mid, RoomId};
use chatty_protocol::types::message::{
    Annotations, AnnotationsFields, EMOJI_PER_MESSAGE_MAX, Edit, MessageUpdate, REACTORS_NAMED,
    Reaction, UPDATE,
};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;
use serde::{Deserialize, Serialize};

use super::StoreReader;
use super::execute_query::entry_at;
use super::register::{Register, RegisterKey};
use chatty_protocol::features::timeline::polls::VOTERS_NAMED;
use chatty_protocol::types::note::MessageNote;

/// How many emoji are remembered for each user and message, including removed ones. The oldest are
/// dropped. See [`MessageNote::share_limit`].
const EMOJI_PER_USER_MAX: usize = 64;

/// What is stored about an annotated message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct AnnotationRecord {
    /// The earliest event that deleted the message. It stays until the message expires, so that a
    /// resent copy stays deleted.
    pub tombstone: Option<Key>,
    /// The ID and key of the winning edit.
    pub edit: Option<(Mid, Key)>,
    /// Each user's latest change of each emoji, in ID order.
    pub reactions: Vec<StoredReaction>,
    /// How many replies each user has in the message's thread.
    pub replies: BTreeMap<AccountId, u32>,
    /// The access changes that these annotations name, and the event that last added one.
    pub access: Option<(Key, Vector)>,
}

/// A user's latest change of one emoji on a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredReaction {
    /// The change's ID.
    pub mid: Mid,
    /// The key of the change's event.
    pub key: Key,
    /// The user.
    pub account: AccountId,
    /// Their name at the time.
    pub nick: String,
    /// The emoji.
    pub emoji: String,
    /// Whether the reaction was added or removed.
    pub added: bool,
}

/// An event whose contents no longer count, and the event that superseded it.
type Superseded = (Key, Key);

/// Whether one write beats another: by the greater ID, and among retries by the smaller key.
fn beats(mid: Mid, key: Key, other_mid: Mid, other_key: Key) -> bool {
    if bug!(EditByStamp) {
        return key > other_key;
    }
    mid > other_mid || (mid == other_mid && key < other_key)
}

impl AnnotationRecord {
    /// Merges an annotation with this key. Returns the events that no longer count.
    pub fn merge(
        &mut self,
        event: &Event,
        key: Key,
        nick: String,
        kind: AnnotationKind,
    ) -> Vec<Superseded> {
        let mid = event.mid;
        match (kind, self.tombstone) {
            // The earliest tombstone supersedes every other annotation.
            (AnnotationKind::Tombstone { .. }, held) if held.is_none_or(|held| key < held) => {
                self.tombstone = Some(key);
                self.clear().chain(held).map(|lost| (lost, key)).collect()
            }
            (_, Some(tombstone)) => vec![(key, tombstone)],
            (AnnotationKind::Reaction { emoji, added }, None) => {
                self.react(StoredReaction { mid, key, account: event.actor, nick, emoji, added })
            }
            (_, None) => self.merge_edit(mid, key),
        }
    }

    fn merge_edit(&mut self, mid: Mid, key: Key) -> Vec<Superseded> {
        let mut lost = Vec::new();
        if let Some((held_mid, held_key)) = self.edit {
            if !beats(mid, key, held_mid, held_key) {
                return vec![(key, held_key)];
            }
            lost.push((held_key, key));
        }

        self.edit = Some((mid, key));
        lost
    }

    fn react(&mut self, new: StoredReaction) -> Vec<Superseded> {
        let account = new.account;
        let key = new.key;
        let is_same = |held: &StoredReaction| {
            held.account == account && MessageNote::compete(&held.emoji, &new.emoji)
        };
        let mut lost = Vec::new();
        if let Some(at) = self.reactions.iter().position(is_same) {
            let held = &self.reactions[at];
            if !beats(new.mid, key, held.mid, held.key) {
                return vec![(key, held.key)];
            }
            lost.push((self.reactions.remove(at).key, key));
        }

        let at = self.reactions.partition_point(|held| (held.mid, held.key) < (new.mid, key));
        let name = new.emoji.clone();
        self.reactions.insert(at, new);

        // If the user is over the limit now, their newest reaction supersedes their oldest.
        let is_rival = |held: &StoredReaction| {
            held.account == account
                && (MessageNote::share_limit(&held.emoji, &name) || bug!(ReactionsDisplaceNotes))
        };
        let own = || self.reactions.iter().enumerate().filter(|(_, held)| is_rival(held));
        if let Some((oldest, _)) = own().rev().nth(EMOJI_PER_USER_MAX)
            && let Some(newest) = own().next_back().map(|(_, held)| held.key)
        {
            lost.push((self.reactions.remove(oldest).key, newest));
        }
        lost
    }

    /// Removes the edit and the reactions, and returns their events.
    fn clear(&mut self) -> impl Iterator<Item = Key> + use<> {
        let reactions = std::mem::take(&mut self.reactions).into_iter().map(|held| held.key);
        reactions.chain(self.edit.take().map(|(_, key)| key))
    }

    /// Adds the access changes that the event with this key names.
    fn require(&mut self, key: Key, access: &[EventId]) {
        for change in access {
            let (by, all) = self.access.get_or_insert_with(|| (key, Vector::new()));
            if all.raise(change.log, change.seq) {
                *by = key;
            }
        }
    }
}

/// Looks up the current state of messages, including the changes of a batch that is being planned.
pub struct AnnotationReader<'a, S> {
    store: &'a S,
    /// The records that the batch changes.
    changed: BTreeMap<Identity, AnnotationRecord>,
    /// The batch's edits.
    edits: BTreeMap<Key, Arc<Event>>,
    /// The accounts looked up so far, with the event that erased each, if any.
    erased: BTreeMap<AccountId, Option<Key>>,
    /// How many voters are listed by name for each option of a poll.
    voters_named: usize,
}

impl<'a, S: StoreReader> AnnotationReader<'a, S> {
    /// Creates a reader of what is on disk, without any changes of a batch.
    pub const fn new(store: &'a S) -> Self {
        Self {
            store,
            changed: BTreeMap::new(),
            edits: BTreeMap::new(),
            erased: BTreeMap::new(),
            voters_named: REACTORS_NAMED,
        }
    }

    /// Makes the reader list up to [`VOTERS_NAMED`] voters by name for each option of a poll.
    pub(super) fn naming_voters(self) -> Self {
        Self { voters_named: VOTERS_NAMED, ..self }
    }

    fn record(&self, message: &Identity) -> Result<Option<AnnotationRecord>, S::Error> {
        match self.changed.get(message) {
            Some(record) => Ok(Some(record.clone())),
            None => self.store.annotations(message),
        }
    }

    /// The event that deleted all of an account's messages.
    pub(super) fn erasure(&mut self, account: AccountId) -> Result<Option<Key>, S::Error> {
        let entry = match self.erased.entry(account) {
            btree_map::Entry::Occupied(known) => return Ok(*known.get()),
            btree_map::Entry::Vacant(entry) => entry,
        };
        let register = RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), account.bits());
        let erasure = self.store.register(&register)?.as_ref().and_then(Register::winner);
        Ok(*entry.insert(erasure))
    }

    /// The event that deleted a message, alone or with its author's account.
    ///
    /// # Errors
    /// The read failed.
    pub fn deletion(&mut self, message: &Identity) -> Result<Option<Key>, S::Error> {
        let tombstone = self.record(message)?.and_then(|record| record.tombstone);
        Ok(tombstone.or(self.erasure(message.account)?))
    }

    /// A message's annotations, or `None` if it never had any.
    ///
    /// # Errors
    /// The read failed.
    pub fn annotations(&mut self, message: &Identity) -> Result<Option<Annotations>, S::Error> {
        if self.erasure(message.account)?.is_some() {
            return Ok(Some(Annotations::deleted()));
        }
        let Some(record) = self.record(message)? else { return Ok(None) };
        if record.tombstone.is_some() {
            return Ok(Some(Annotations::deleted()));
        }

        let replies = self.count_replies(&record)?;
        let edit = match record.edit {
            Some((_, key)) => self.edit(key)?,
            None => None,
        };
        let reactions = self.reactions(&record.reactions)?;
        let notes = self.notes(&record.reactions, edit.as_ref())?;
        let access = record.access.map(|(by, changes)| {
            let ids = changes.iter().map(|(log, seq)| EventId { log, seq }).collect();
            (by, ids)
        });

        let fields =
            AnnotationsFields { is_deleted: false, edit, reactions, replies, access, notes };
        Ok(Some(fields.build()))
    }

    /// Counts the replies in a thread, except those of erased accounts.
    fn count_replies(&mut self, record: &AnnotationRecord) -> Result<u32, S::Error> {
        let mut replies: u32 = 0;
        for (account, count) in &record.replies {
            if self.erasure(*account)?.is_none() {
                replies = replies.saturating_add(*count);
            }
        }
        Ok(replies)
    }

    /// The number of replies in a message's thread, even if the message was deleted.
    pub(super) fn reply_count(&mut self, message: &Identity) -> Result<u32, S::Error> {
        let Some(record) = self.record(message)? else { return Ok(0) };
        self.count_replies(&record)
    }

    /// The users who have replies in a message's thread.
    pub(super) fn repliers(&self, message: &Identity) -> Result<BTreeSet<AccountId>, S::Error> {
        Ok(self.record(message)?.unwrap_or_default().replies.into_keys().collect())
    }

    fn edit(&self, key: Key) -> Result<Option<Edit>, S::Error> {
        let event = match self.edits.get(&key) {
            Some(event) => Some(Arc::clone(event)),
            None => entry_at(self.store, key)?.map(|entry| entry.event),
        };
        Ok(event.and_then(|event| event.edit()))
    }

    /// Groups reactions by emoji. Servers that could not reach each other may have accepted too many
    /// different emoji, so only the earliest are shown. Acknowledgements are always shown.
    fn reactions(&mut self, stored: &[StoredReaction]) -> Result<Vec<Reaction>, S::Error> {
        let mut groups: Vec<(&str, Vec<(AccountId, &str)>)> = Vec::new();
        for reaction in stored {
            // Votes and link previews are stored as reactions too.
            if !reaction.added || MessageNote::is_name(&reaction.emoji) {
                continue;
            }
            if self.erasure(reaction.account)?.is_some() {
                continue;
            }

            let user = (reaction.account, reaction.nick.as_str());
            let is_full = groups.len() >= EMOJI_PER_MESSAGE_MAX;
            match groups.iter_mut().find(|(emoji, _)| *emoji == reaction.emoji) {
                Some((_, users)) => users.push(user),
                None if is_full && reaction.emoji != ACKNOWLEDGEMENT => {}
                None => groups.push((&reaction.emoji, vec![user])),
            }
        }
        Ok(groups.into_iter().map(|(emoji, users)| Reaction::new(emoji, users)).collect())
    }

    /// A message or an update in its current state. A deleted message becomes an update, which has
    /// no identity.
    ///
    /// # Errors
    /// The read failed.
    pub fn current(&mut self, entry: Line) -> Result<Line, S::Error> {
        let Some(message) = entry.event.subject() else { return Ok(entry) };
        Ok(match self.annotations(&message)? {
            Some(annotations) => entry.refreshed(&annotations),
            None => entry,
        })
    }

    /// A message as it was sent, or the update that reports its deletion.
    pub(super) fn find(&mut self, message: &Identity) -> Result<Option<Line>, S::Error> {
        if !message.is_of_change()
            && let Some(key) = self.deletion(message)?
        {
            let event = MessageUpdate::new(*message, Annotations::deleted()).to_event(UPDATE, key);
            return Ok(Some(Line { origin: key.origin, event }));
        }

        let Some(key) = self.store.keys(message)?.first().copied() else { return Ok(None) };
        entry_at(self.store, key)
    }
}

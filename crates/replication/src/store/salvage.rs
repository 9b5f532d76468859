//! Decides which events of a damaged database must be salvaged.
//!
//! A repair builds a new database. It copies each log up to the damage, and fetches the rest from
//! the other servers. The damaged database may still have readable events that no server could
//! supply, the *leftover* events. To *salvage* such an event is to write it again as a new event,
//! with its old ID but a new key, which sorts after all existing keys. (Only an imported event
//! keeps its timestamp.)
//!
//! A leftover event is salvaged only if the current database lacks its effect. Salvaging must not
//! bring back a message that is *gone*, which means deleted or expired, or an outdated value.
//!
//! The caller goes through the leftover events twice. It first passes all of them to
//! [`DamagedState::add`], and then asks [`DamagedState::is_missing`] about each.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::event::{Identity, Merge};
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;

use super::annotations::AnnotationReader;
use super::deleted_accounts::is_discarded;
use super::register::{Register, RegisterKey, write_of};
use super::{Entry, StoreReader};

/// What a damaged database says about deletions and registers, which the current one may not know.
pub struct DamagedState<F> {
    /// Returns whether the damaged database's registers and annotation records say that a message
    /// is gone.
    was_gone: F,
    /// The merged value of each register that the leftover events write.
    winners: BTreeMap<RegisterKey, Register>,
    /// The messages that the leftover events delete.
    deleted: BTreeSet<Identity>,
}

impl<F: Fn(&Identity) -> bool> DamagedState<F> {
    /// Creates the state, with no events added yet. `was_gone` must call [`is_gone`] on the damaged
    /// database, and return `false` if that read fails.
    pub const fn new(was_gone: F) -> Self {
        Self { was_gone, winners: BTreeMap::new(), deleted: BTreeSet::new() }
    }

    /// Records the register write or the deletion in a leftover event, if it has one.
    pub fn add(&mut self, entry: &Entry) {
        if let Some((key, value)) = write_of(entry.log, &entry.event) {
            self.winners.entry(key).and_modify(|winner| _ = winner.merge(&value)).or_insert(value);
        }
        if let Some((message, _, annotation)) = entry.event.annotation()
            && matches!(annotation.kind, AnnotationKind::Tombstone { .. })
        {
            self.deleted.insert(message);
        }
    }

    /// Whether the `current` database lacks the effect of a leftover event, so that the event must
    /// be salvaged. The text of a message that is gone in either database is never missing.
    ///
    /// # Errors
    /// A read failed.
    pub fn is_missing<S: StoreReader>(&self, current: &S, entry: &Entry) -> Result<bool, S::Error> {
        let event = &entry.event;

        // Messages and audit records are both stored under an identity.
        let identity =
            event.identity().or_else(|| event.audit_record().map(|(identity, _)| identity));
        if let Some(identity) = identity {
            let is_stored = !current.keys(&identity)?.is_empty();
            return Ok(!is_stored && !self.is_gone_in_either(current, &identity)?);
        }

        // A scheduled message is in its author's Activity record until it is sent. Then it has a
        // key.
        if let Some((message, Flag::Scheduled)) = event.flag() {
            let is_stored = current.activity(event.actor, &message)?.is_some()
                || !current.keys(&message)?.is_empty();
            return Ok(!is_stored && !self.is_gone_in_either(current, &message)?);
        }

        // Any other event can only be missing if it is an annotation or writes a register.
        let Some((message, nick, annotation)) = event.annotation() else {
            return self.is_register_write_missing(current, entry);
        };
        if is_gone(current, &message)? {
            return Ok(false);
        }
        if matches!(annotation.kind, AnnotationKind::Tombstone { .. }) {
            return Ok(true);
        }

        // An edit or a reaction goes with its message, and with the account that made it.
        let actor_erasure = erasure_register(event.actor);
        if self.is_gone_in_damaged(&message)
            || self.winners.contains_key(&actor_erasure)
            || current.register(&actor_erasure)?.is_some()
        {
            return Ok(false);
        }

        // Merge the annotation into a copy of the message's record, at a key that sorts last, as
        // its new key would. It is missing unless an annotation that is already there supersedes
        // it.
        let new_key = Key::MAX;
        let mut record = current.annotations(&message)?.unwrap_or_default();
        let superseded = record.merge(event, new_key, nick, annotation.kind);
        Ok(superseded.iter().all(|(loser, _)| *loser != new_key))
    }

    /// Whether a message is gone in the `current` database or in the damaged one.
    fn is_gone_in_either<S: StoreReader>(
        &self,
        current: &S,
        message: &Identity,
    ) -> Result<bool, S::Error> {
        Ok(is_gone(current, message)? || self.is_gone_in_damaged(message))
    }

    /// Whether a message is gone in the damaged database. The damage may have hit either the event
    /// that removed the message or the rows derived from that event, so both are checked.
    fn is_gone_in_damaged(&self, message: &Identity) -> bool {
        self.deleted.contains(message)
            || self.winners.contains_key(&erasure_register(message.account))
            || is_expired(message, self.winners.get(&RegisterKey::Floor(message.room)))
            || (self.was_gone)(message)
    }

    /// Whether a leftover event writes a register, and the `current` database lacks that write.
    fn is_register_write_missing<S: StoreReader>(
        &self,
        current: &S,
        entry: &Entry,
    ) -> Result<bool, S::Error> {
        let Some((register, value)) = write_of(entry.log, &entry.event) else { return Ok(false) };

        // Of several leftover writes, only the winner counts. With a new key, a loser could beat
        // it. `winner()` is the key of the event that set a value.
        let is_winner =
            self.winners.get(&register).is_none_or(|merged| merged.winner() == value.winner());
        // Servers write these by themselves: the owner of a log, and a room's retention cutoff.
        let is_automatic = matches!(register, RegisterKey::Log(_) | RegisterKey::Floor(_));
        if !is_winner || is_automatic {
            return Ok(false);
        }

        // The personal data of a deleted account would not be stored.
        if is_discarded(current, &register, &value)? {
            return Ok(false);
        }

        let Some(mut stored) = current.register(&register)? else { return Ok(true) };
        if is_first_write_wins(&stored) {
            // With its new key, the salvaged write would lose to the stored one.
            return Ok(false);
        }
        let would_change = stored.merge(&value);
        Ok(would_change)
    }
}

/// Whether a message is deleted or expired.
///
/// # Errors
/// A read failed.
pub fn is_gone<S: StoreReader>(store: &S, message: &Identity) -> Result<bool, S::Error> {
    Ok(is_expired(message, store.register(&RegisterKey::Floor(message.room))?.as_ref())
        || AnnotationReader::new(store).deletion(message)?.is_some())
}

/// Whether a message has expired. `cutoff` is its room's `Floor` register, which holds the
/// retention cutoff.
fn is_expired(message: &Identity, cutoff: Option<&Register>) -> bool {
    let cutoff_ms = if let Some(Register::Floor { ms, .. }) = cutoff { *ms } else { 0 };
    message.mid.unix_ms() <= cutoff_ms
}

/// The register that exists once an account has been deleted with all its messages and reactions.
fn erasure_register(account: AccountId) -> RegisterKey {
    RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), account.bits())
}

/// Whether a register keeps its earliest write, as a room's creation does.
pub(super) const fn is_first_write_wins(value: &Register) -> bool {
    matches!(value, Register::Room { .. } | Register::Feature { merge: Merge::First, .. })
}

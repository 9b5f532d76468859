//! Decides which events of a damaged database must be salvaged.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::annotation::{AnnotationKind, ERASED_ACCOUNT};
use chatty_protocol::types::event::{Identity, Merge};
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;

use super::annotations::AnnotationReader;
use super::deleted_accounts::is_discarded;
use super::register::{Register, RegisterKey, write_of};
use super::{Entry, StoreReader};
use chatty_protocol::types::flag::Flag;

/// What a damaged database knows beyond the events that were kept.
pub struct DamagedState<F> {
    /// Whether its derived rows say that a message is deleted or expired.
    was_gone: F,
    /// The registers that its remaining events write.
    winners: BTreeMap<RegisterKey, Register>,
    /// The messages that they delete.
    deleted: BTreeSet<Identity>,
}

impl<F: Fn(&Identity) -> bool> DamagedState<F> {
    /// `was_gone` is [`is_gone`] on the damaged database, or `false` where that cannot be read.
    pub const fn new(was_gone: F) -> Self {
        Self { was_gone, winners: BTreeMap::new(), deleted: BTreeSet::new() }
    }

    /// Adds one of the remaining events.
    pub fn add(&mut self, entry: &Entry) {
        if let Some((key, value)) = write_of(entry.log, &entry.event) {
            self.winners.entry(key).and_modify(|won| _ = won.merge(&value)).or_insert(value);
        }
        if let Some((message, _, annotation)) = entry.event.annotation()
            && matches!(annotation.kind, AnnotationKind::Tombstone { .. })
        {
            self.deleted.insert(message);
        }
    }

    /// Whether an event's effect is missing from the database in use. The text of a message that
    /// either database knows to be deleted or expired is never missing.
    ///
    /// # Errors
    /// A read failed.
    pub fn is_missing<S: StoreReader>(&self, now: &S, entry: &Entry) -> Result<bool, S::Error> {
        let event = &entry.event;
        if let Some(message) = event.identity().or_else(|| Some(event.audit_record()?.0)) {
            return Ok(now.keys(&message)?.is_empty()
                && !is_gone(now, &message)?
                && !self.is_gone(&message));
        }
        if let Some((message, Flag::Scheduled)) = event.flag() {
            let is_known =
                now.activity(event.actor, &message)?.is_some() || !now.keys(&message)?.is_empty();
            return Ok(!is_known && !is_gone(now, &message)? && !self.is_gone(&message));
        }

        let Some((message, nick, annotation)) = event.annotation() else {
            return self.is_write_missing(now, entry);
        };
        if is_gone(now, &message)? {
            return Ok(false);
        }
        if matches!(annotation.kind, AnnotationKind::Tombstone { .. }) {
            return Ok(true);
        }

        let erasure = erasure_of(event.actor);
        if self.is_gone(&message)
            || self.winners.contains_key(&erasure)
            || now.register(&erasure)?.is_some()
        {
            return Ok(false);
        }

        // A rewritten event sorts after all others.
        let mut record = now.annotations(&message)?.unwrap_or_default();
        let superseded = record.merge(event, Key::MAX, nick, annotation.kind);
        Ok(superseded.iter().all(|(lost, _)| *lost != Key::MAX))
    }

    /// The damage may have hit a deletion's event or the rows derived from it, so both are checked.
    fn is_gone(&self, message: &Identity) -> bool {
        self.deleted.contains(message)
            || self.winners.contains_key(&erasure_of(message.account))
            || is_expired(message, self.winners.get(&RegisterKey::Floor(message.room)))
            || (self.was_gone)(message)
    }

    /// If a register was written several times, only the winning write counts, because the others
    /// would be newer than it once rewritten. For first-write-wins registers, such as a room's
    /// creator, an existing value precedes anything that is rewritten.
    fn is_write_missing<S: StoreReader>(&self, now: &S, entry: &Entry) -> Result<bool, S::Error> {
        let Some((key, value)) = write_of(entry.log, &entry.event) else { return Ok(false) };
        let won = self.winners.get(&key).is_none_or(|won| won.winner() == value.winner());
        if !won || matches!(key, RegisterKey::Log(_) | RegisterKey::Floor(_)) {
            return Ok(false);
        }
        if is_discarded(now, &key, &value)? {
            return Ok(false);
        }

        Ok(now
            .register(&key)?
            .is_none_or(|mut held| !is_first_write_wins(&held) && held.merge(&value)))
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

fn is_expired(message: &Identity, cutoff: Option<&Register>) -> bool {
    let cutoff_ms = if let Some(Register::Floor { ms, .. }) = cutoff { *ms } else { 0 };
    message.mid.unix_ms() <= cutoff_ms
}

/// The register that deletes all messages and reactions of an account.
fn erasure_of(account: AccountId) -> RegisterKey {
    RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), account.bits())
}

/// Whether later writes never replace this one.
const fn is_first_write_wins(held: &Register) -> bool {
    matches!(held, Register::Room { .. } | Register::Feature { merge: Merge::First, .. })
}

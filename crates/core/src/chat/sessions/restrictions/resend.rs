//! Seals restrictions for clients, and applies those that clients bring from other servers.
//!
//! A restriction is a ban, kick, suspension or revocation. Until it is replicated, clients carry an
//! encrypted ("sealed") copy of its event to their next server. The parent module explains why.

use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::change_acks;
use crate::chat::sessions::rooms::creations::mark_copy;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::node::Node;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::types::event::Event;
use crate::types::id::{AccountId, Mid, Origin, RequestId, SessionId};
use crate::types::time::{Key, Now};
use crate::types::to_bytes;
use crate::wire::session::{ErrorReason, Item, Plain};

/// The context with which the cluster's token key encrypts a restriction. Data that was encrypted
/// for another purpose does not decrypt with it.
const PURPOSE: &str = "chatty 1 restrictions";
/// A sealed restriction is padded to a multiple of this, so that its size doesn't reveal the length
/// of a name in it.
const PADDED_TO_BYTES: usize = 512;
/// The maximum number of resends that wait for the disk. Further ones are refused as busy.
pub(super) const WAITING_MAX: usize = 4096;

/// The contents of a sealed restriction. They are encrypted, because they may concern rooms and
/// accounts that the client must not know of.
#[derive(Serialize, Deserialize)]
pub(super) struct CarriedRestriction {
    /// The key of the original event.
    pub(super) key: Key,
    /// The restriction's record in the audit log, if it has one. The audit log shows the record
    /// once, however often it is copied.
    pub(super) audit: Option<Event>,
    /// The event that makes the restriction.
    pub(super) event: Event,
    /// The creation of the event's room with which the event is marked, if it is.
    pub(super) creation: Option<Origin>,
}

impl CarriedRestriction {
    /// Encrypts the restriction, so that only servers of this cluster can read it.
    pub(super) fn seal(&self, node: &Node) -> Vec<u8> {
        // Decoding ignores the padding.
        let mut bytes = to_bytes(self);
        bytes.resize(bytes.len().next_multiple_of(PADDED_TO_BYTES), 0);
        node.config.token_key.encrypt(PURPOSE, &bytes)
    }

    /// Decrypts a restriction. Returns `None` unless a server of this cluster has sealed it.
    fn unseal(node: &Node, sealed: &[u8]) -> Option<Self> {
        postcard::from_bytes(&node.config.token_key.decrypt(PURPOSE, sealed)?).ok()
    }
}

/// A request that brought a restriction, and is answered once the restriction is on this disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct WaitingResend {
    pub(super) session: SessionId,
    request: RequestId,
    /// The account that made the restriction.
    author: AccountId,
    /// The author's ID for that change.
    mid: Mid,
    /// The key of the event on the server where the restriction was made.
    original: Key,
    /// The key of the event that settles the restriction here: the original, a copy, or a write
    /// that wins over it.
    pub(super) local: Key,
}

impl RequestContext<'_> {
    /// Puts a restriction from another server into force. The response waits until the restriction
    /// is on this server's disk.
    pub(crate) fn resend_restriction(&mut self, sealed: &[u8]) -> Result<(), Refusal> {
        let invalid = || (ErrorReason::Invalid, "no server of this chat has sealed that".into());
        let carried = CarriedRestriction::unseal(self.node, sealed).ok_or_else(invalid)?;
        let (register, value) =
            write_of(carried.key.event().log, &carried.event).ok_or_else(invalid)?;
        if self.chat.restrictions.waiting.len() >= WAITING_MAX {
            return Err((
                ErrorReason::Busy,
                "too many restrictions are waiting for the disk".into(),
            ));
        }

        // Many clients may bring the same restriction, and any of them can bring it again. It is
        // copied only once.
        let original = carried.key;
        let has_original = self.node.broadcast.held_of(original.event().log) >= original.seq;
        let waiting = &self.chat.restrictions.waiting;
        let earlier_resend = waiting.iter().find(|resend| resend.original == original);
        let voided_by = carried
            .creation
            .and_then(|creation| self.state().voided_by(carried.event.room, creation));
        let local = if has_original {
            original
        } else if let Some(resend) = earlier_resend {
            resend.local
        } else if let Some(key) =
            voided_by.or_else(|| deciding_write(self.state(), &register, &value, original))
        {
            key
        } else {
            self.append_restriction_copy(&carried)?
        };

        let Event { actor: author, mid, .. } = carried.event;
        let resend =
            WaitingResend { session: self.id, request: self.request, author, mid, original, local };
        self.chat.restrictions.waiting.push(resend);
        answer_durable(self.chat, self.node, self.now);
        Ok(())
    }

    /// Appends copies of a restriction and its audit record, with their original timestamps.
    /// Returns the key of the restriction's copy.
    fn append_restriction_copy(&mut self, carried: &CarriedRestriction) -> Result<Key, Refusal> {
        Chat::check_writable(self.node, self.request)?;
        let mut event = carried.event.clone();
        if bug!(RestrictionRestamped) {
            event.hlc = self.node.clock.stamp(self.now, event.hlc);
        }

        if let Some(audit) = &carried.audit {
            self.node.append_copy(self.now, audit);
        }

        // If the original turns out to be void, the copy has to be void too.
        if let Some(creation) = carried.creation {
            mark_copy(self.node, self.now, &event, carried.key, creation);
        }
        Ok(self.node.append_copy(self.now, &event))
    }
}

/// The key of the register's current value, if that makes a new copy of the restriction
/// unnecessary: it is a copy already, or it wins over the restriction. `value` is what the
/// restriction writes, and `original` is the key of its event.
fn deciding_write(
    state: &ReplicatedState,
    register: &RegisterKey,
    value: &Register,
    original: Key,
) -> Option<Key> {
    let current_write = state.winner(register)?;
    // A copy has another origin, but keeps the timestamp.
    let is_copy = current_write.hlc == original.hlc;
    let is_beaten = !state.would_change(register, value) && !bug!(RestrictionRestamped);
    (is_copy || is_beaten).then_some(current_write)
}

/// Responds to the resends whose restrictions have reached this disk.
pub(super) fn answer_durable(chat: &mut Chat, node: &mut Node, now: Now) {
    let durable = node.broadcast.durable();
    let waiting = &mut chat.restrictions.waiting;
    let ready: Vec<WaitingResend> =
        waiting.extract_if(.., |resend| durable.covers(resend.local.event())).collect();

    for WaitingResend { session, request, author, mid, local, .. } in ready {
        // The client may have to move again before this server has replicated the restriction.
        let dependents_override = None;
        super::hand_over(chat, node, session, local, dependents_override);

        // The author's client also tracks the restriction as a change of its own.
        if chat.sessions.account(session) == author {
            change_acks::report(chat, node, now, session, mid, local);
        }
        chat.answer(node, session, Item::Done(Plain { request }));
    }
}

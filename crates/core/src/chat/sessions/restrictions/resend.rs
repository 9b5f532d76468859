//! Seals restrictions for clients, and applies those that clients bring from other servers.
//!
//! A restriction is a ban, kick, suspension or revocation. Until it is replicated, clients carry an
//! encrypted ("sealed") copy of its event to their next server. The parent module explains why.

use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::change_acks;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::node::Node;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::types::event::Event;
use crate::types::id::{AccountId, Mid, RequestId, SessionId};
use crate::types::time::{Key, Now};
use crate::types::to_bytes;
use crate::wire::session::{ErrorReason, Item, Plain};

/// The context with which the token key encrypts a restriction.
const PURPOSE: &str = "chatty 1 restrictions";
/// The maximum number of requests that wait for the disk. Further ones are refused as busy.
pub(super) const WAITING_MAX: usize = 4096;

/// What a client carries. It is encrypted, because it may concern rooms and accounts that the
/// client must not know of.
#[derive(Serialize, Deserialize)]
pub(super) struct Contents {
    /// The key of the original event.
    pub(super) key: Key,
    /// The entry in the audit log. Copies of one entry count as one.
    pub(super) audit: Option<Event>,
    pub(super) event: Event,
}

impl Contents {
    pub(super) fn seal(&self, node: &Node) -> Vec<u8> {
        node.config.token_key.encrypt(PURPOSE, &to_bytes(self))
    }

    fn open(node: &Node, sealed: &[u8]) -> Option<Self> {
        postcard::from_bytes(&node.config.token_key.decrypt(PURPOSE, sealed)?).ok()
    }
}

/// A request whose restriction is on its way to the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct WaitingResend {
    pub(super) session: SessionId,
    request: RequestId,
    /// The account that made the restriction, and its ID for that change.
    author: AccountId,
    mid: Mid,
    /// The event on the server where the restriction was made.
    original: Key,
    /// The event that puts the restriction into force here.
    pub(super) local: Key,
}

impl RequestContext<'_> {
    /// Puts a restriction from another server into force. The response waits until the restriction
    /// is on this server's disk.
    pub(crate) fn resend_restriction(&mut self, sealed: &[u8]) -> Result<(), Refusal> {
        let invalid = || (ErrorReason::Invalid, "no server of this chat has sealed that".into());
        let contents = Contents::open(self.node, sealed).ok_or_else(invalid)?;
        let (register, value) =
            write_of(contents.key.event().log, &contents.event).ok_or_else(invalid)?;
        if self.chat.restrictions.waiting.len() >= WAITING_MAX {
            return Err((
                ErrorReason::Busy,
                "too many restrictions are waiting for the disk".into(),
            ));
        }

        // Many clients may bring the same restriction, and any of them can bring it again. It is
        // copied only once.
        let original = contents.key;
        let is_held = self.node.broadcast.held_of(original.event().log) >= original.seq;
        let waiting = &self.chat.restrictions.waiting;
        let copied = waiting.iter().find(|other| other.original == original);
        let local = if is_held {
            original
        } else if let Some(other) = copied {
            other.local
        } else if let Some(key) = deciding_write(self.state(), &register, &value, original) {
            key
        } else {
            self.copy(&contents)?
        };

        let Event { actor: author, mid, .. } = contents.event;
        let resend =
            WaitingResend { session: self.id, request: self.request, author, mid, original, local };
        self.chat.restrictions.waiting.push(resend);
        answer_durable(self.chat, self.node, self.now);
        Ok(())
    }

    /// Appends a restriction and its audit record here, with their original timestamps.
    fn copy(&mut self, contents: &Contents) -> Result<Key, Refusal> {
        Chat::check_writable(self.node, self.request)?;
        let mut event = contents.event.clone();
        if bug!(RestrictionRestamped) {
            event.hlc = self.node.clock.stamp(self.now, event.hlc);
        }

        if let Some(audit) = &contents.audit {
            self.node.append_copy(self.now, audit);
        }
        Ok(self.node.append_copy(self.now, &event))
    }
}

/// The write that makes a restriction unnecessary here: a copy of it, or a decision that beats it.
fn deciding_write(
    state: &ReplicatedState,
    register: &RegisterKey,
    value: &Register,
    original: Key,
) -> Option<Key> {
    let winner = state.winner(register)?;
    let is_copy = winner.hlc == original.hlc;
    let is_beaten = !state.would_change(register, value) && !bug!(RestrictionRestamped);
    (is_copy || is_beaten).then_some(winner)
}

/// Answers the requests whose restrictions are in force now.
pub(super) fn answer_durable(chat: &mut Chat, node: &mut Node, now: Now) {
    let durable = node.broadcast.durable();
    let waiting = &mut chat.restrictions.waiting;
    let ready: Vec<WaitingResend> =
        waiting.extract_if(.., |resend| durable.covers(resend.local.event())).collect();

    for WaitingResend { session, request, author, mid, local, .. } in ready {
        // The client may have to move again before this server has replicated it.
        super::hand_over(chat, node, session, local, None);
        if chat.sessions.account(session) == author {
            change_acks::report(chat, node, now, session, mid, local);
        }
        chat.answer(node, session, Item::Done(Plain { request }));
    }
}

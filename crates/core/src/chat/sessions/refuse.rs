//! The responses to refused requests.
//!
//! Every client gets a [`Refused`] with the closest first-release code. Clients that can decode it
//! first get the exact reason, if there is one.

use super::Session;
use crate::chat::Chat;
use crate::chat::features::refused::RefusedFor;
use crate::chat::features::{Refusal, Tell as _};
use crate::node::Node;
use crate::types::id::{RequestId, SessionId};
use crate::wire::session::{Item, Refused, Why};

/// The request ID in a refusal of the whole session.
pub(super) const SESSION: RequestId = RequestId(0);
/// The retry delay for a request that waits for the disk, in milliseconds.
pub(super) const BUSY_MS: u32 = 200;

/// The response to a refused request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct No {
    /// Which request, or [`SESSION`].
    request: RequestId,
    pub(super) why: Why,
    /// The human-readable reason.
    reason: String,
    /// The retry delay, if the refusal is temporary.
    pub(super) retry_ms: u32,
}

pub(super) fn refusal(request: RequestId, why: Why, reason: impl Into<String>) -> No {
    let retry_ms = if why == Why::Busy { BUSY_MS } else { 0 };
    No { request, why, reason: reason.into(), retry_ms }
}

/// A temporary refusal with a retry delay.
pub(super) fn busy(request: RequestId, reason: impl Into<String>, retry_ms: u32) -> No {
    No { retry_ms: retry_ms.max(1), ..refusal(request, Why::Busy, reason) }
}

/// Drops the request ID.
impl From<No> for Refusal {
    fn from(no: No) -> Self {
        (no.why, no.reason)
    }
}

impl Chat {
    /// Refuses a request, after all earlier effects of its session.
    pub(super) fn refuse(&mut self, node: &mut Node, id: SessionId, no: No) {
        for item in self.told_as(id, no) {
            self.answer(node, id, item);
        }
    }

    /// Refuses a request ahead of the responses to earlier ones.
    pub(super) fn refuse_at_once(&mut self, node: &mut Node, id: SessionId, no: No) {
        for item in self.told_as(id, no) {
            self.deliver_answer(node, vec![id], item);
        }
    }

    /// Ends a session that violates the protocol.
    pub(super) fn protocol_error(&mut self, node: &mut Node, id: SessionId, why: &str) {
        self.turn_away(node, id, refusal(SESSION, Why::Protocol, why));
    }

    /// The items that report a rejection to a session.
    fn told_as(&self, id: SessionId, no: No) -> Vec<Item> {
        let No { request, why, reason, retry_ms } = no;
        let refused = Item::Refused(Refused { request, code: why.into(), reason, retry_ms });
        let reads_facts = self.sessions.all.get(&id).is_some_and(Session::reads_facts);
        if reads_facts && why.is_finer() {
            return vec![Item::Fact(RefusedFor { request, why }.fact()), refused];
        }
        vec![refused]
    }
}

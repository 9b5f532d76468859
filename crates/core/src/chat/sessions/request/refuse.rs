//! The responses to refused requests.
//!
//! Every client gets a [`Refused`], with the closest error code that the first release knew. Newer
//! clients may get two updates before it: a [`TextCode`], with which they can translate the
//! message, and a [`RefusalDetail`] with the exact reason.

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::refusal_detail::RefusalDetail;
use chatty_protocol::features::text_code::TextCode;

use crate::chat::Chat;
use crate::chat::sessions::Session;
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::types::id::{RequestId, SessionId};
use crate::types::translatable::Text;
use crate::wire::session::{ErrorReason, Item, Refused};

/// The request ID in a refusal of the whole session.
pub(crate) const SESSION: RequestId = RequestId(0);
/// The retry delay for a request that waits for the disk, in milliseconds.
pub(crate) const BUSY_MS: u32 = 200;

/// The response to a refused request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestRejection {
    /// Which request, or [`SESSION`].
    request: RequestId,
    pub(crate) code: ErrorReason,
    /// The human-readable reason.
    reason: Text,
    /// The retry delay, if the refusal is temporary.
    pub(crate) retry_ms: u32,
}

/// Builds a refusal. If its code is `Busy`, it has the default retry delay.
pub(crate) fn refusal(
    request: RequestId,
    code: ErrorReason,
    reason: impl Into<Text>,
) -> RequestRejection {
    let retry_ms = if code == ErrorReason::Busy { BUSY_MS } else { 0 };
    RequestRejection { request, code, reason: reason.into(), retry_ms }
}

/// A temporary refusal with a retry delay.
pub(crate) fn busy(request: RequestId, reason: impl Into<Text>, retry_ms: u32) -> RequestRejection {
    RequestRejection { retry_ms: retry_ms.max(1), ..refusal(request, ErrorReason::Busy, reason) }
}

/// Drops the request ID.
impl From<RequestRejection> for Refusal {
    fn from(rejection: RequestRejection) -> Self {
        (rejection.code, rejection.reason)
    }
}

impl Chat {
    /// Refuses a request, after all earlier effects of its session.
    pub(crate) fn refuse(&mut self, node: &mut Node, id: SessionId, rejection: RequestRejection) {
        for item in self.rejection_items(id, rejection) {
            self.answer(node, id, item);
        }
    }

    /// Refuses a request ahead of the responses to earlier ones.
    pub(crate) fn refuse_at_once(
        &mut self,
        node: &mut Node,
        id: SessionId,
        rejection: RequestRejection,
    ) {
        for item in self.rejection_items(id, rejection) {
            self.deliver_answer(node, vec![id], item);
        }
    }

    /// Ends a session that violates the protocol.
    pub(crate) fn protocol_error(&mut self, node: &mut Node, id: SessionId, reason: &str) {
        self.reject_session(node, id, refusal(SESSION, ErrorReason::Protocol, reason));
    }

    /// The items that report a rejection to a session.
    fn rejection_items(&self, id: SessionId, rejection: RequestRejection) -> Vec<Item> {
        let RequestRejection { request, code: cause, reason, retry_ms } = rejection;
        let session = self.sessions.all.get(&id);
        let mut items = Vec::new();

        // An attached client retries a busy request without showing the text.
        let is_retried = cause == ErrorReason::Busy && session.is_some_and(Session::is_live);
        if !is_retried {
            items.extend(self.text_code(id, &reason));
        }

        // These reasons tell a client how to go on with a login, so it needs them even before its
        // version is known.
        let is_login_step = matches!(
            cause,
            ErrorReason::CodeRequired
                | ErrorReason::WrongCode
                | ErrorReason::SecondFactorRequired
                | ErrorReason::LoginExpired
                | ErrorReason::NoAccountYet
                | ErrorReason::ApprovalPending
        );

        let reads_detail = |session: &Session| {
            session.supports_updates() || (is_login_step && session.client.text_codes)
        };
        if session.is_some_and(reads_detail) && cause.is_finer() {
            items.push(RefusalDetail { request, why: cause }.to_item());
        }

        items.push(Item::Refused(Refused {
            request,
            code: cause.into(),
            reason: reason.into(),
            retry_ms,
        }));
        items
    }

    /// The update with which a session can translate a text. Gateways and unattended clients show
    /// only English.
    pub(crate) fn text_code(&self, id: SessionId, text: &Text) -> Option<Item> {
        let session = self.sessions.all.get(&id)?;
        let translates =
            session.client.text_codes && !session.client.unattended && session.gateway.is_none();
        if !translates || text.code().is_none() {
            return None;
        }
        Some(TextCode::of(text).to_item())
    }
}

//! What every feature declares about its request. Nothing has a default.

use super::ChatRank;
use crate::bugs::bug;
use crate::chat::access::{Permission, Scope};
use crate::chat::features::{FeatureHandler, TextField, feature};
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Request;

pub(crate) struct Access<R> {
    pub(super) scopes: Scopes,
    pub(super) needs: Needs<R>,
    pub(super) audit: Audit,
}

impl<R> Access<R> {
    pub(crate) const fn new(scopes: Scopes, needs: Needs<R>, audit: Audit) -> Self {
        Self { scopes, needs, audit }
    }
}

/// The scopes that may send a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scopes(u16);

impl Scopes {
    /// Only before the attach.
    pub(crate) const ANONYMOUS: Self = Self(0).and(Scope::Anonymous);
    pub(crate) const LOGIN: Self = Self(0).and(Scope::Login);
    /// For administering, and for managing logins.
    pub(crate) const FULL: Self = Self::LOGIN.and(Scope::Guest);
    /// For what would outlast a visitor.
    pub(crate) const ACCOUNT: Self = Self::FULL.and(Scope::Limited);
    pub(crate) const CHAT: Self = Self::ACCOUNT.and(Scope::Visitor);
    /// For what the HTTP API offers.
    pub(crate) const API: Self = Self::CHAT.and(Scope::ApiToken).and(Scope::Bot);
    /// For what the HTTP API offers and would outlast a visitor.
    pub(crate) const LASTING: Self = Self::ACCOUNT.and(Scope::ApiToken).and(Scope::Bot);
    pub(crate) const BOT: Self = Self(0).and(Scope::Bot);

    pub(crate) const fn and(self, scope: Scope) -> Self {
        Self(self.0 | 1 << scope as u8)
    }

    pub(crate) fn contains(self, scope: Scope) -> bool {
        self.and(scope) == self || (scope == Scope::ApiToken && bug!(ApiTokenUnrestricted))
    }
}

/// The permission that a request needs.
pub(crate) enum Needs<R> {
    /// It concerns only the requester, or what every user may know.
    Nothing,
    /// It contains a link, a password or a code, which its handler verifies.
    Secret,
    Rank(ChatRank),
    InRoom(Permission, fn(&R) -> RoomId),
    InNamedRoom(Permission, fn(&R) -> &str),
    /// Like `InRoom`, but the two users of a direct conversation have every permission in it.
    InConversation(Permission, fn(&R) -> RoomId),
    /// Its room may not exist yet, or has to be found first. What its handler calls requires a permit.
    Permit(#[cfg_attr(not(test), expect(dead_code))] Permission),
    /// It names no room. It lists or subscribes to what the requester has this permission for.
    Filtered(#[cfg_attr(not(test), expect(dead_code))] Permission),
    /// It depends on the request. The text is for the manual.
    Rule(
        #[cfg_attr(not(test), expect(dead_code))] &'static str,
        fn(&R, &mut RequestContext<'_>) -> Result<(), Refusal>,
    ),
}

/// The entries that a request leaves in the audit log if it changes something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Audit {
    None,
    /// One entry, of one of these kinds.
    One(&'static [AuditAction]),
    /// One for each of several effects.
    Each(&'static [AuditAction]),
}

/// A [`FeatureHandler`] of any type.
pub(crate) trait Handler {
    fn scopes(&self) -> Scopes;
    fn authorize(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal>;
    fn audit(&self) -> Audit;
    fn cost(&self) -> u64;
    fn texts(&self) -> Vec<TextField<'_>>;
    fn has_bounded_list(&self) -> bool;
    fn has_long_response(&self) -> bool;
    fn written_for(&self) -> Option<AccountId>;
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal>;
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal>;
}

impl<R: FeatureHandler> Handler for R {
    fn scopes(&self) -> Scopes {
        R::ACCESS.scopes
    }

    fn authorize(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        match R::ACCESS.needs {
            Needs::Nothing | Needs::Secret | Needs::Permit(_) | Needs::Filtered(_) => Ok(()),
            Needs::Rank(rank) => context.require_rank(rank),
            Needs::InRoom(permission, room) => context.authorize(room(self), permission),
            Needs::InNamedRoom(permission, room) => {
                context.authorize_named(room(self), permission).map(drop)
            }
            Needs::InConversation(permission, room) => {
                context.authorize_conversation(room(self), permission)
            }
            Needs::Rule(_, check) => check(self, context),
        }
    }

    fn audit(&self) -> Audit {
        R::ACCESS.audit
    }

    fn cost(&self) -> u64 {
        FeatureHandler::cost(self)
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        FeatureHandler::texts(self)
    }

    fn has_bounded_list(&self) -> bool {
        FeatureHandler::has_bounded_list(self)
    }

    fn has_long_response(&self) -> bool {
        FeatureHandler::has_long_response(self)
    }

    fn written_for(&self) -> Option<AccountId> {
        FeatureHandler::written_for(self)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        FeatureHandler::execute(self, context)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        FeatureHandler::execute_retry(self, context)
    }
}

/// The scopes that may send a request. One that this version doesn't know has none.
pub(crate) fn scopes_of(request: &Request) -> Scopes {
    match request {
        Request::Attach(_) | Request::Unattended(_) => Scopes::ANONYMOUS,
        Request::Send(_) | Request::Detach(_) => Scopes::API.and(Scope::PostingBot),
        Request::Ping(_) => Scopes::API.and(Scope::PostingBot).and(Scope::Anonymous),
        Request::Status(_) | Request::Verify(_) => Scopes::CHAT.and(Scope::Anonymous),
        Request::Open(_)
        | Request::Close(_)
        | Request::Nick(_)
        | Request::Topic(_)
        | Request::Kick(_)
        | Request::Role(_)
        | Request::History(_)
        | Request::Rooms(_)
        | Request::Who(_)
        | Request::Mark(_)
        | Request::Keep(_)
        | Request::Feature(_) => feature(request).map_or(Scopes(0), |handler| handler.scopes()),
    }
}

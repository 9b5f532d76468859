//! The types with which a request's handler declares who may send the request.
//!
//! Every [`FeatureHandler`] has a constant `ACCESS` of type [`Access`]. No part of it has a
//! default, so a check can't be forgotten. For example, this lets users who can pin messages in the
//! request's room send the request, though not with an API token, and logs nothing:
//!
//! ```text
//! Access::new(Scopes::CHAT, Needs::InRoom(Permission::Pin, |request| request.room), Audit::None)
//! ```
//!
//! The gate enforces a declaration through [`Handler`], which hides the request's type.

use super::ChatRank;
use crate::bugs::bug;
use crate::chat::access::{Permission, Scope};
use crate::chat::features::{FeatureHandler, TextField, feature};
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Request;

/// Who may send a request of type `R`, and what the request records in the audit log.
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

/// The kinds of credential that may send a request, as a set with one bit for each [`Scope`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scopes(u16);

impl Scopes {
    const EMPTY: Self = Self(0);

    /// Only connections that have not attached yet.
    pub(crate) const ANONYMOUS: Self = Self::EMPTY.and(Scope::Anonymous);
    /// Only devices that have logged in to a registered account.
    pub(crate) const LOGIN: Self = Self::EMPTY.and(Scope::Login);
    /// Logins and guests, which have all powers of their account. Administering the chat and
    /// managing logins need this.
    pub(crate) const FULL: Self = Self::LOGIN.and(Scope::Guest);
    /// Chat clients with an account, including those that use an app password. This is for requests
    /// whose effect would outlast a visitor, who has no account.
    pub(crate) const ACCOUNT: Self = Self::FULL.and(Scope::Limited);
    /// All chat clients, including those of visitors, but no API tokens.
    pub(crate) const CHAT: Self = Self::ACCOUNT.and(Scope::Visitor);
    /// Chat clients, and the API tokens of users and apps. This is for what the HTTP API offers.
    pub(crate) const API: Self = Self::CHAT.and(Scope::ApiToken).and(Scope::Bot);
    /// Like [`Self::API`] without visitors, for requests whose effect would outlast a visitor.
    pub(crate) const LASTING: Self = Self::ACCOUNT.and(Scope::ApiToken).and(Scope::Bot);
    /// Only the API tokens of apps.
    pub(crate) const BOT: Self = Self::EMPTY.and(Scope::Bot);

    /// This set with `scope` added.
    pub(crate) const fn and(self, scope: Scope) -> Self {
        Self(self.0 | (1 << scope as u8))
    }

    pub(crate) fn contains(self, scope: Scope) -> bool {
        let is_in_set = self.and(scope) == self;
        is_in_set || (scope == Scope::ApiToken && bug!(ApiTokenUnrestricted))
    }
}

/// The permission that a request of type `R` needs.
///
/// The fields that are marked as dead code are read only by `tables.rs`, for the documentation.
pub(crate) enum Needs<R> {
    /// No permission. The request concerns only the requester, or what every user may know.
    Nothing,
    /// A link, a password or a code in the request. The handler verifies it.
    Secret,
    /// At least this role in the whole chat.
    Rank(ChatRank),
    /// A permission in a room. The function takes the room's ID from the request.
    InRoom(Permission, fn(&R) -> RoomId),
    /// A permission in a room. The function takes the room's name or other reference from the
    /// request.
    InNamedRoom(Permission, fn(&R) -> &str),
    /// Like `InRoom`, but the ID may also be that of a direct conversation. Its two users can
    /// always read it, and have the other permissions as long as they may write to each other.
    InConversation(Permission, fn(&R) -> RoomId),
    /// A permission in a room that may not exist yet, or that the handler has to find first. The
    /// gate checks nothing, but the functions that the handler calls require a permit: see
    /// `permit.rs`.
    Permit(#[cfg_attr(not(test), expect(dead_code))] Permission),
    /// A permission in each room of a list or a subscription. The gate checks nothing, and the
    /// response leaves out the rooms in which the requester lacks the permission.
    Filtered(#[cfg_attr(not(test), expect(dead_code))] Permission),
    /// A rule of the request's own: its description for the manual, and the function that checks
    /// it.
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
    /// Several entries of these kinds, one for each effect that the request has.
    Each(&'static [AuditAction]),
}

/// A [`FeatureHandler`] in a form that can be a trait object, which its constants would prevent.
///
/// The first three methods apply the handler's [`Access`]. The others call the methods of the same
/// names, and are documented there.
pub(crate) trait Handler {
    fn scopes(&self) -> Scopes;
    /// Checks the request's [`Needs`], unless they are of a kind that is left to the handler.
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
            Needs::InRoom(permission, room_of) => context.authorize(room_of(self), permission),
            Needs::InNamedRoom(permission, room_of) => {
                context.authorize_named(room_of(self), permission).map(drop)
            }
            Needs::InConversation(permission, room_of) => {
                context.authorize_conversation(room_of(self), permission)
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

/// The scopes that may send a request. The set is empty if this version cannot decode the request.
pub(crate) fn scopes_of(request: &Request) -> Scopes {
    match request {
        // These requests have no handler that could declare their scopes.
        Request::Attach(_) | Request::Unattended(_) => Scopes::ANONYMOUS,
        Request::Send(_) | Request::Detach(_) => Scopes::API.and(Scope::PostingBot),
        Request::Ping(_) => Scopes::API.and(Scope::PostingBot).and(Scope::Anonymous),
        Request::Status(_) | Request::Verify(_) => Scopes::CHAT.and(Scope::Anonymous),
        // These are features, whose handlers declare them.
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
        | Request::Feature(_) => feature(request).map_or(Scopes::EMPTY, |handler| handler.scopes()),
    }
}

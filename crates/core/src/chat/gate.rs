//! The gate: the one place that decides who is acting, and whether a request gets to its handler.
//!
//! - Every attach and file ticket passes [`check_credential`], and so does every session when its
//!   account changes.
//! - Every request passes [`RequestContext::pass_gate`], with what its feature declares: see
//!   `declaration.rs`.
//! - A handler that has to find its rooms first needs a permit for each: see `permit.rs`.
//! - Pushes, webhooks and links have no session, and ask [`access::check_active`] about their
//!   account.
//!
//! `tables.rs` describes all of this for `docs/reference/permissions.md`.

#![deny(clippy::wildcard_enum_match_arm)]

mod declaration;
mod permit;
mod sessions;
#[cfg(test)]
mod tables;
#[cfg(test)]
#[allow(clippy::wildcard_enum_match_arm, reason = "tests look for one variant")]
pub(crate) mod tests;

pub(crate) use chatty_protocol::features::apps::posting_only;
pub(crate) use declaration::{Access, Audit, Handler, Needs, Scopes, scopes_of};
pub(crate) use permit::{Joinable, Readable, Writable};

use super::sessions::context::RequestContext;
use super::state::account_kinds::{Ability, AccountKind, not_a_person};
use super::state::ownership::owner;
use super::state::{Refusal, ReplicatedState};
use crate::bugs::bug;
use crate::chat::access::{self, Credential, Inactivity, Scope};
use crate::chat::features::account::api_tokens;
use crate::chat::features::account::reset::logout_reason;
use crate::chat::features::account::settings::ignores;
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::token::DeviceScope;
use crate::wire::session::ErrorReason;

/// A role in the chat as a whole. Each has the permissions of the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ChatRank {
    External,
    Member,
    Inviter,
    Administrator,
    Owner,
}

impl ChatRank {
    /// The role that an account has, whatever credential it uses.
    pub(crate) fn of(state: &ReplicatedState, account: AccountId) -> Self {
        if owner(state) == Some(account) {
            Self::Owner
        } else if state.is_external(account) {
            Self::External
        } else if state.is_administrator(account) {
            Self::Administrator
        } else if state.rank(RoomId::cluster(), account) >= Rank::Op {
            Self::Inviter
        } else {
            Self::Member
        }
    }
}

/// Who is acting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Actor {
    pub(crate) account: AccountId,
    pub(crate) scope: Scope,
}

impl Actor {
    /// The role that applies with this credential. It is at most `Member` if the scope is limited,
    /// or if an administrator lacks a login that the chat requires.
    pub(crate) fn rank(self, state: &ReplicatedState) -> ChatRank {
        let rank = ChatRank::of(state, self.account);
        let lacks_login =
            rank == ChatRank::Administrator && state.lacks_required_login(self.account);
        if lacks_login || !self.scope.is_full() { rank.min(ChatRank::Member) } else { rank }
    }

    /// Checks that the actor has at least the `required` role. A refusal says what they lack.
    pub(crate) fn require(
        self,
        state: &ReplicatedState,
        required: ChatRank,
    ) -> Result<(), Refusal> {
        if self.rank(state) >= required {
            return Ok(());
        }

        let reason = if state.is_external(self.account) {
            text!("external-forbidden", "external members can't do that; ask an administrator")
        } else if ChatRank::of(state, self.account) >= required && !self.scope.is_full() {
            access::limited_login()
        } else if ChatRank::of(state, self.account) >= required {
            text!(
                "administrator-must-register",
                "this chat requires a second factor, so register before you administer it"
            )
        } else if required == ChatRank::Inviter {
            text!(
                "inviters-only",
                "only the owner and inviters can invite people to the cluster; \
                 moderators can invite people to their rooms"
            )
        } else if owner(state).is_none() {
            text!(
                "no-owner-yet",
                "this cluster has no owner yet; run `chatty-server owner` on a server to get an owner's link"
            )
        } else if required == ChatRank::Administrator {
            text!("administrators-only", "only the owner and administrators can do that")
        } else {
            text!("owner-only", "only the owner of this cluster can do that")
        };
        Err((ErrorReason::Forbidden, reason))
    }
}

/// Checks that a credential has not ended, and that its account is active.
pub(crate) fn check_credential(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    credential: Credential,
) -> Result<(), Refusal> {
    // A deletion erases the account's credentials, which would give the wrong reason.
    if !state.is_account_deleted(account) {
        if let Some(token) = credential.api_token {
            api_tokens::check(state, account, token)?;
        } else if account.is_app() {
            return Err((ErrorReason::BadToken, "an app can only use its own tokens".into()));
        } else if let Err(reason) = state.accepts_token(account, credential.login.as_ref()) {
            let reason = logout_reason(state, account, credential.login.as_ref(), reason);
            return Err((ErrorReason::BadToken, reason));
        }
    }
    access::check_active(state, now_ms, account, credential.scope(state, account))
}

impl RequestContext<'_> {
    /// The requester's role in the chat, limited to what their credential allows.
    pub(crate) fn chat_rank(&self) -> ChatRank {
        self.actor().rank(self.state())
    }

    pub(crate) fn require_rank(&self, rank: ChatRank) -> Result<(), Refusal> {
        self.actor().require(self.state(), rank)
    }

    /// Executes a request, if its declaration allows that.
    pub(crate) fn pass_gate(
        &mut self,
        handler: &dyn Handler,
        is_retry: bool,
    ) -> Result<(), Refusal> {
        self.check_scope(handler.scopes())?;
        if handler.scopes() == Scopes::ANONYMOUS {
            self.require_ready_server()?;
        }

        if let Err(refusal) = handler.authorize(self) {
            if !is_retry {
                return Err(refusal);
            }

            // The change may itself have ended the permission, as a transfer does. But any request
            // can claim to be a retry, so nothing more is executed.
            self.done();
            return Ok(());
        }

        if is_retry { handler.execute_retry(self) } else { handler.execute(self) }
    }

    /// Checks that the requester does not use an administrator's powers on the owner or another
    /// administrator. A moderator of `room` does not need those powers.
    pub(crate) fn require_authority_over(
        &self,
        target: AccountId,
        room: Option<RoomId>,
    ) -> Result<(), Refusal> {
        let state = self.state();
        let requester = self.account();
        if !state.can_administer(target)
            || target == requester
            || owner(state) == Some(requester)
            || room.is_some_and(|room| access::has_room_role(state, room, requester, Rank::Op))
        {
            return Ok(());
        }

        let reason = text!(
            "administrator-protected",
            "administrators can't do that to the owner or to an administrator"
        );
        Err((ErrorReason::Forbidden, reason))
    }

    /// Checks that an account is active, and that its kind has an ability.
    pub(crate) fn require_able(&self, user: AccountId, ability: Ability) -> Result<(), Refusal> {
        let kind = self.state().account_kind(user);
        if kind.can(ability) {
            return self.require_present(user);
        }
        if ability == Ability::LogIn {
            return Err(not_a_person());
        }

        let reason = match kind {
            AccountKind::External => {
                text!("external-has-no-role", "an external member can't have a role or a voice")
            }
            AccountKind::App | AccountKind::Webhook => {
                text!("app-has-no-role", "an app can't have a role")
            }
            AccountKind::Member | AccountKind::Imported => {
                text!("no-such-account", "there is no such account")
            }
        };
        Err((ErrorReason::Forbidden, reason))
    }

    /// Checks that an account was not removed from the chat. Only administrators learn why it was.
    fn require_present(&self, user: AccountId) -> Result<(), Refusal> {
        let state = self.state();
        let now_ms = self.clock_ms();
        if !access::is_removed(state, now_ms, user) {
            return Ok(());
        }

        let nick = self.nick_of(user);
        let is_suspended = Inactivity::Suspended.check(state, now_ms, user).is_err();
        let reason = if is_suspended && self.chat_rank() >= ChatRank::Administrator {
            text!("user-is-suspended", "{nick} is suspended; lift the suspension first", nick)
        } else {
            text!("user-inactive", "the account of {nick} is not active", nick)
        };
        Err((ErrorReason::Forbidden, reason))
    }

    /// Refuses to lift an app's restriction while the user who is responsible for the app is
    /// restricted, because the app would stay restricted through them.
    pub(crate) fn require_person_unrestricted(
        &self,
        app: AccountId,
        is_restricted: impl Fn(AccountId) -> bool,
    ) -> Result<(), Refusal> {
        let Some(person) = self.state().person_behind(app).filter(|person| is_restricted(*person))
        else {
            return Ok(());
        };

        let reason = text!(
            "app-person-restricted",
            "{nick} is responsible for this app, and was removed from the room or made read-only; undo that, or replace the app",
            nick = self.nick_of(person)
        );
        Err((ErrorReason::Conflict, reason))
    }

    /// Whether the requester can add or admit a user to a room, as far as that user is concerned.
    pub(crate) fn can_add(&self, user: AccountId) -> bool {
        let is_blocked = ignores(self.state(), user, self.account()) && !bug!(BlockerAdded);
        !is_blocked
            && self.state().account_kind(user).can(Ability::BeAddedToRoom)
            && !access::is_removed(self.state(), self.clock_ms(), user)
    }
}

/// The refusal for a credential whose `scope` is not among those `allowed` for a request.
fn outside_scope(scope: Scope, device: DeviceScope, allowed: Scopes) -> Refusal {
    if allowed == Scopes::ANONYMOUS && scope != Scope::ApiToken {
        return (ErrorReason::Invalid, "send this before attaching, on a new connection".into());
    }

    let reason = match scope {
        Scope::PostingBot => posting_only(),
        _ if allowed == Scopes::BOT && scope != Scope::ApiToken => "only an app can do that".into(),
        Scope::Anonymous | Scope::Webhook => "attach first".into(),
        Scope::Visitor => "you need an account for that; register first".into(),
        Scope::ApiToken | Scope::Bot => {
            "an API token can only read and post; log in to do that".into()
        }
        Scope::Guest | Scope::Login => {
            text!("devices-need-login", "register first, to use your account on other devices")
        }
        Scope::Limited if device == DeviceScope::Unknown => text!(
            "login-not-here",
            "this server has not received your login yet; try again later, or log in again"
        ),
        Scope::Limited => access::limited_login(),
    };
    (ErrorReason::Forbidden, reason)
}

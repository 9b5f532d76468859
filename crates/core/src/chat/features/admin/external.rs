//! Inviting external members, and converting accounts between external and full members.
//!
//! An external member is a user who sees only part of the chat. `state/external.rs` says what is
//! hidden from them.

pub use chatty_protocol::features::admin::external::*;

use super::audit::Draft;
use crate::chat::features::moderation::transfer::transfer_to_heirs;
use crate::chat::state::account_kinds::Ability;
use crate::types::id::{AccountId, RoomId};

use crate::chat::author::Author;
use crate::chat::features::invite::{self, InvitationId, Invite};
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::{self, EXTERNAL};
use crate::chat::state::ReplicatedState;
use crate::node::setting_table::{GUESTS, Setting};
use crate::text;
use crate::types::audit::AuditAction;
use crate::wire::session::ErrorReason;

/// The update that tells a user whether they are external. It is `None` if they never were.
pub(crate) fn status(state: &ReplicatedState, account: AccountId) -> Option<ExternalStatus> {
    let external = state.external(account);
    if external.is_none() && !state.has(registers::external(account)) {
        return None;
    }
    Some(ExternalStatus::new(external))
}

/// Tells the client which accounts are external in the list that it receives next.
pub(super) fn announce(context: &mut RequestContext<'_>, accounts: Vec<(AccountId, External)>) {
    if !accounts.is_empty() {
        context.answer(ExternalAccounts::new(accounts).to_item());
    }
}

/// Refuses a setting with which an external member could come back as a stranger, and see
/// everything.
pub(crate) fn check_setting(
    state: &ReplicatedState,
    setting: Setting,
    value: Option<&str>,
) -> Result<(), Refusal> {
    if setting != GUESTS || value != Some("yes") || !state.has_external_members() {
        return Ok(());
    }
    let reason = text!(
        "external-members-exist",
        "this chat has external members, so people can only join by invitation; make them full members or delete their accounts first"
    );
    Err((ErrorReason::Conflict, reason))
}

/// Checks that this chat can have external members.
fn check_possible(context: &RequestContext<'_>) -> Result<(), Refusal> {
    context.require_feature(EXTERNAL)?;
    if !context.admits_strangers() {
        return Ok(());
    }

    let reason = text!(
        "external-needs-closed-chat",
        "external members need a chat that strangers can't join; turn off \"Anyone can join\" first"
    );
    Err((ErrorReason::Conflict, reason))
}

/// Marks an invitation that is about to be written as one for external members. The mark comes
/// first in the log, so no server has only the invitation.
pub(crate) fn mark_invitation(context: &mut RequestContext<'_>, id: u128) -> Result<(), Refusal> {
    context
        .change_as(Author::without_session(context.account()), registers::admits_external(id), &())
        .map(drop)
}

/// Makes an account external because its user was a guest in an imported chat. It never overrides
/// an administrator's decision.
pub(crate) fn keep_guest_external(
    context: &mut RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let was_member = state.identities_of(account).any(|identity| !state.was_guest(identity));
    if was_member || state.can_administer(account) || state.has(registers::external(account)) {
        return Ok(());
    }
    context.write_own_of(account, registers::external(account), &Some(External::default()))
}

const fn as_invite(request: &InviteExternal) -> Invite {
    Invite { room: Some(request.room), until_ms: request.until_ms, people: request.people }
}

fn authorize_inviter(
    request: &InviteExternal,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    if context.chat_rank() == ChatRank::Member {
        let reason = text!(
            "external-inviters-only",
            "only administrators and inviters can invite external members"
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    context.require_rank(ChatRank::Inviter)?;
    invite::authorize_invitation(&as_invite(request), context)
}

impl FeatureHandler for InviteExternal {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule("An inviter who moderates the room", authorize_inviter),
        Audit::One(&[AuditAction::ExternalInvitationCreated]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_possible(context)?;
        invite::create(&as_invite(self), context, |context, id| {
            let draft = Draft::new(AuditAction::ExternalInvitationCreated, context.account());
            let detail = InvitationId::of(id).to_string();
            context.audit(draft.room(self.room).until(self.until_ms).detail(&detail));
            mark_invitation(context, id)
        })
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        as_invite(self).execute_retry(context)
    }
}

impl FeatureHandler for SetExternal {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::MadeExternal, AuditAction::MadeFullMember]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { account, external, .. } = *self;
        let state = context.state();
        context.require_authority_over(account, None)?;
        if state.wanted_nick(account).is_none() {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        }

        state.require_account(account)?;
        // Skip a redundant write. For a full member, do so even on a server that lags behind,
        // because the write would end their roles.
        if state.external(account) == external && (external.is_none() || context.is_caught_up()) {
            context.done();
            return Ok(());
        }

        let mut draft = Draft::new(AuditAction::MadeFullMember, context.account());
        if let Some(External { ends_ms, .. }) = external {
            if account == context.account()
                || !context.state().account_kind(account).can(Ability::LogIn)
            {
                return Err((
                    ErrorReason::Forbidden,
                    text!(
                        "external-not-possible",
                        "you can't make yourself or an app an external member"
                    ),
                ));
            }

            check_possible(context)?;
            draft = Draft::new(AuditAction::MadeExternal, context.account())
                .until(ends_ms.unwrap_or(0));
        }

        context.audit(draft.target(account));
        if external.is_some() {
            transfer_to_heirs(context, account, |_| true)?;
        }
        context.change(registers::external(account), &external)?;
        context.done();
        Ok(())
    }
}

/// The update about a room's external members. It is `None` if the chat has never had any.
pub(crate) fn members(state: &ReplicatedState, room: RoomId) -> Option<ExternalMembers> {
    let mut accounts =
        state.subjects(registers::EXTERNAL, RoomId::cluster()).map(AccountId::new).peekable();
    accounts.peek()?;

    let members: Vec<_> = accounts
        .filter(|account| state.is_member(room, *account) && state.is_external(*account))
        .collect();
    let first = members.first().map(|account| (*account, state.nick(*account).unwrap_or_default()));
    Some(ExternalMembers::new(room, u32::try_from(members.len()).unwrap_or(u32::MAX), first))
}

/// The update about the `guests` setting. It is `None` if that was never set.
pub(crate) fn guest_setting(state: &ReplicatedState) -> Option<GuestSetting> {
    if !state.was_ever_set(GUESTS) {
        return None;
    }
    let requires_invitation = state.cluster_setting(GUESTS).as_deref() == Some("no");
    Some(GuestSetting::new(requires_invitation))
}

/// Updates sessions and lists after a user has become an external or a full member.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let subject = context.subject();
    context.review_sessions(subject);
    context.people_watchers().any_profile_changed();
    for room in context.state().memberships(subject).collect::<Vec<_>>() {
        context.members_changed(room);
    }
    super::administrators::changed(context);
    crate::chat::features::moderation::reports::on_role_changed(context, subject);
}

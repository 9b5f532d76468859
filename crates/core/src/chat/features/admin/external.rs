//! Handles the requests about external members, and builds the updates that tell clients who they
//! are.
//!
//! An *external member* sees only the rooms that they were added to, and the people in those
//! (`state/external.rs`). Their access can have an end date. Other users are *full members*.
//! [`InviteExternal`] creates an invitation whose newcomers become external members, and
//! [`SetExternal`] converts an account either way. An account's terms are an `Option<External>`,
//! in which `None` means a full member.
//!
//! A chat can't have external members while the `guests` setting lets anyone join without an
//! invitation: an external member could then return under a new account, and see everything.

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

/// The update that tells a user whether they are an external member. It is `None` if they never
/// were.
pub(crate) fn status(state: &ReplicatedState, account: AccountId) -> Option<ExternalStatus> {
    let external = state.external(account);
    let was_ever_converted = state.has(registers::external(account));
    if external.is_none() && !was_ever_converted {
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

/// Checks that a setting's new value doesn't let anyone join a chat that has external members.
pub(crate) fn check_setting(
    state: &ReplicatedState,
    setting: Setting,
    value: Option<&str>,
) -> Result<(), Refusal> {
    let lets_anyone_join = setting == GUESTS && value == Some("yes");
    if !lets_anyone_join || !state.has_external_members() {
        return Ok(());
    }
    let reason = text!(
        "external-members-exist",
        "this chat has external members, so people can only join by invitation; make them full members or delete their accounts first"
    );
    Err((ErrorReason::Conflict, reason))
}

/// Checks that this chat can have external members: all servers support them, and nobody can join
/// without an invitation.
fn check_chat_allows_external(context: &RequestContext<'_>) -> Result<(), Refusal> {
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

/// Marks an invitation as one for external members. Call this before writing the invitation: the
/// mark then comes first in the log, so no server has the invitation without it.
pub(crate) fn mark_invitation(
    context: &mut RequestContext<'_>,
    invitation_id: u128,
) -> Result<(), Refusal> {
    let author = Author::without_session(context.account());
    context.change_as(author, registers::admits_external(invitation_id), &())?;
    Ok(())
}

/// Makes an account an external member, because its user had only guest access in the chat from
/// which they were imported.
///
/// The account stays as it is if it holds an imported identity that was a full member there, if it
/// administers this chat, or if its membership has been set before.
pub(crate) fn keep_guest_external(
    context: &mut RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let was_full_member = state.identities_of(account).any(|identity| !state.was_guest(identity));
    let is_already_set = state.has(registers::external(account));
    if was_full_member || state.can_administer(account) || is_already_set {
        return Ok(());
    }

    // The default terms have no end date.
    context.write_own_of(account, registers::external(account), &Some(External::default()))
}

/// The ordinary invitation with the same room, expiry and number of uses.
const fn as_invite(request: &InviteExternal) -> Invite {
    Invite { room: Some(request.room), until_ms: request.until_ms, people: request.people }
}

/// Checks that the requester can invite people to the chat, and to the room.
fn authorize_inviter(
    request: &InviteExternal,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    // `require_rank` would refuse a plain member too, but with a less specific reason.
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
        check_chat_allows_external(context)?;

        // The closure runs just before the invitation is written.
        invite::create(&as_invite(self), context, |context, invitation_id| {
            let draft = Draft::new(AuditAction::ExternalInvitationCreated, context.account());
            let detail = InvitationId::of(invitation_id).to_string();
            context.audit(draft.room(self.room).until(self.until_ms).detail(&detail));
            mark_invitation(context, invitation_id)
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
        Audit::Each(&[
            AuditAction::MadeExternal,
            AuditAction::MadeFullMember,
            AuditAction::RoomTransferred,
        ]),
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

        // This refuses a visitor, who has a nickname but no account.
        state.require_account(account)?;

        // Skip a redundant write. A server that lags behind normally writes anyway, but not for a
        // full member, because every write to this register ends the user's roles.
        let is_unchanged = state.external(account) == external;
        let is_to_be_full_member = external.is_none();
        if is_unchanged && (is_to_be_full_member || context.is_caught_up()) {
            context.done();
            return Ok(());
        }

        if let Some(External { ends_ms, .. }) = external {
            check_can_become_external(context, account)?;
            check_chat_allows_external(context)?;

            // For the audit log, an end of 0 means never.
            let draft = Draft::new(AuditAction::MadeExternal, context.account());
            context.audit(draft.until(ends_ms.unwrap_or(0)).target(account));

            // An external member can't be a founder.
            transfer_to_heirs(context, account)?;
        } else {
            let draft = Draft::new(AuditAction::MadeFullMember, context.account());
            context.audit(draft.target(account));
        }

        context.change(registers::external(account), &external)?;
        context.done();
        Ok(())
    }
}

/// Checks that an account belongs to a person other than the requester.
fn check_can_become_external(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if account == context.account() || !context.state().account_kind(account).can(Ability::LogIn) {
        let reason =
            text!("external-not-possible", "you can't make yourself or an app an external member");
        return Err((ErrorReason::Forbidden, reason));
    }
    Ok(())
}

/// The update that counts a room's external members, and names one of them. It is `None` if the
/// chat has never had any.
pub(crate) fn members(state: &ReplicatedState, room: RoomId) -> Option<ExternalMembers> {
    // The candidates are external members now, or once were. Without any, there is no update.
    let mut candidates = state.subjects(EXTERNAL, RoomId::cluster()).map(AccountId::new).peekable();
    candidates.peek()?;

    let members: Vec<_> = candidates
        .filter(|account| state.is_member(room, *account) && state.is_external(*account))
        .collect();
    let count = u32::try_from(members.len()).unwrap_or(u32::MAX);
    let first = members.first().map(|account| (*account, state.nick(*account).unwrap_or_default()));
    Some(ExternalMembers::new(room, count, first))
}

/// The update that says whether joining needs an invitation. It is `None` if the `guests` setting
/// was never set.
pub(crate) fn guest_setting(state: &ReplicatedState) -> Option<GuestSetting> {
    if !state.was_ever_set(GUESTS) {
        return None;
    }
    let requires_invitation = state.cluster_setting(GUESTS).as_deref() == Some("no");
    Some(GuestSetting::new(requires_invitation))
}

/// Runs when a user's conversion to an external or a full member is on this server's disk. It
/// updates their sessions, and the profiles and member lists that clients see.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let user = context.subject();
    context.review_sessions(user);
    context.people_watchers().any_profile_changed();
    for room in context.state().memberships(user).collect::<Vec<_>>() {
        context.members_changed(room);
    }

    // The user may also have lost a role.
    super::administrators::changed(context);
    crate::chat::features::moderation::reports::on_role_changed(context, user);
}

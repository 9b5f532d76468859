//! Listing imported identities and assigning them to accounts. `chat/state/imported.rs` derives what
//! an assignment grants.

pub use chatty_protocol::features::admin::identities::{
    AssignIdentity, HELD_MAX, IdentityContact, IdentityDetails, IdentityList, IdentityProfile,
    ImportedIdentity, ListIdentities, OwnIdentities,
};
use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::census::LIST_ENTRIES_MAX;
use super::external::{self, External};
use super::owner::owner;
use crate::chat::features::invite::Validator;
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::registers;
use crate::chat::registers::ASSIGNMENT;
use crate::chat::state::ReplicatedState;
use crate::chat::state::account_kinds::Ability;
use crate::chat::state::profiles::ProfileField;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;

/// The size of a list entry in bytes, excluding its strings.
const ENTRY_BYTES: usize = 64;

pub(crate) fn own_identities(state: &ReplicatedState, account: AccountId) -> Option<OwnIdentities> {
    state.features(ASSIGNMENT, RoomId::cluster()).next()?;
    Some(OwnIdentities::new(state.identities_of(account).collect()))
}

/// Describes an identity, apart from its invitations.
pub(crate) fn imported_identity(
    state: &ReplicatedState,
    id: AccountId,
) -> Option<ImportedIdentity> {
    let holder = state.identity_holder(id).map(|holder| (holder, state.display_name(holder)));
    let mut listed = ImportedIdentity::default();
    listed.id = id;
    listed.profile = state.identity(id)?;
    listed.holder = holder;
    listed.details.full_name = state.profile_field(id, ProfileField::Name);
    listed.details.contact = state.identity_contact(id);

    for room in state.identity_rooms(id) {
        match RoomRules::of(state, room).door {
            Door::Open => listed.public_rooms += 1,
            Door::Invited => listed.private_rooms += 1,
        }
    }
    Some(listed)
}

impl ListEntry for ImportedIdentity {
    fn bytes(&self) -> usize {
        let IdentityProfile { name, source, source_id, .. } = &self.profile;
        let holder = self.holder.as_ref().map_or(0, |(_, nick)| nick.len());
        let details = to_bytes(&self.details).len();
        ENTRY_BYTES + details + name.len() + source.len() + source_id.len() + holder
    }
}

impl FeatureHandler for ListIdentities {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Owner), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.pay_list(LIST_ENTRIES_MAX) {
            return Ok(());
        }

        let state = context.state();
        let all = state.identities_after(self.after);
        let page = all.filter_map(|id| imported_identity(state, id)).take(LIST_ENTRIES_MAX);
        let mut page: Vec<_> = page.collect();
        let validator = Validator::new(state, context.clock_ms());
        for identity in &mut page {
            identity.details.invitations = validator.pending_for(identity.id);
        }

        let guests = page
            .iter()
            .filter(|identity| state.has(registers::admits_external(identity.id.bits())));
        let guests = guests.map(|identity| (identity.id, External::default())).collect();
        external::announce(context, guests);
        context.answer_list(page, |identities, _| IdentityList::new(identities).to_item());
        context.done();
        Ok(())
    }
}

impl FeatureHandler for AssignIdentity {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::IdentityAssigned, AuditAction::IdentityUnassigned]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        if state.identity(self.identity).is_none() {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-identity", "there is no such imported identity"),
            ));
        }

        let is_unchanged = state.identity_holder(self.identity) == self.account;
        if is_unchanged && context.is_caught_up() {
            context.done();
            return Ok(());
        }

        if let Some(account) = self.account {
            if state.nick(account).is_none() {
                return Err((
                    ErrorReason::NoSuchPerson,
                    text!("no-such-account", "there is no such account"),
                ));
            }

            state.require_account(account)?;
            if !is_unchanged {
                context.require_able(account, Ability::LogIn)?;
                check_held_limit(state, account)?;
            }
        }

        context.change(registers::assignment(self.identity), &self.account)?;
        context.rerun_when_settled();
        Ok(())
    }
}

/// Checks that an account can hold another identity.
pub(crate) fn check_held_limit(state: &ReplicatedState, account: AccountId) -> Result<(), Refusal> {
    if state.identities_of(account).count() < HELD_MAX {
        return Ok(());
    }

    let reason = text!(
        "limit-identities",
        "{nick} has reached the limit of {max} imported identities",
        nick = state.display_name(account),
        max = HELD_MAX
    );
    Err((ErrorReason::Full, reason))
}

/// Shows an identity's rooms to its new holder, and closes the private ones for the previous one.
pub(crate) fn assigned(context: &mut CommitContext<'_>) {
    let identity = context.subject();
    for room in context.state().identity_rooms(identity).collect::<Vec<_>>() {
        context.members_changed(room);
        let reason = fixed_texts::CLOSED_IDENTITY_LOST;
        context.evict_unauthorized(room, context.change.nick.clone(), reason);
    }
    if let Some(holder) = context.state().identity_holder(identity) {
        context.changed_everywhere(holder);
        context.people_watchers().profile_changed(holder);
    }

    if owner(context.state()) == Some(context.event.actor) {
        context.people_watchers().any_profile_changed();
    }
}

/// Shows a room to the holders of the identities that an import has added to it.
pub(crate) fn members_imported(context: &mut CommitContext<'_>) {
    let room = context.event.room;
    context.members_changed(room);
    context
        .state()
        .members(room)
        .collect::<Vec<_>>()
        .into_iter()
        .for_each(|who| context.changed_for(who));
}

//! Handles the requests with which the owner lists imported identities and assigns them to
//! accounts.
//!
//! An *identity* stands for a user of another chat whose history was imported. It has an
//! `AccountId` of its own, but nobody can log in to it. The account that it is assigned to is its
//! *holder*, which gets the identity's messages and becomes a member of its rooms.
//! `chat/state/imported.rs` derives all of that from the one register that names the holder.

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

/// The bytes that an entry counts for when a list is split into chunks, excluding its strings and
/// details.
const ENTRY_BYTES: usize = 64;

/// The update that tells a user which identities they hold. It is `None` if the cluster has never
/// assigned an identity to anyone.
pub(crate) fn own_identities(state: &ReplicatedState, account: AccountId) -> Option<OwnIdentities> {
    let has_assignments = state.features(ASSIGNMENT, RoomId::cluster()).next().is_some();
    has_assignments.then(|| OwnIdentities::new(state.identities_of(account).collect()))
}

/// Builds an identity's entry in the list, apart from its invitations. Returns `None` if there is
/// no such identity.
pub(crate) fn imported_identity(
    state: &ReplicatedState,
    id: AccountId,
) -> Option<ImportedIdentity> {
    let holder = state.identity_holder(id).map(|holder| (holder, state.display_name(holder)));
    let mut entry = ImportedIdentity::default();
    entry.id = id;
    entry.profile = state.identity(id)?;
    entry.holder = holder;
    entry.details.full_name = state.profile_field(id, ProfileField::Name);
    entry.details.contact = state.identity_contact(id);

    for room in state.identity_rooms(id) {
        match RoomRules::of(state, room).door {
            Door::Open => entry.public_rooms += 1,
            Door::Invited => entry.private_rooms += 1,
        }
    }
    Some(entry)
}

impl ListEntry for ImportedIdentity {
    fn bytes(&self) -> usize {
        let IdentityProfile { name, source, source_id, .. } = &self.profile;
        let holder_bytes = self.holder.as_ref().map_or(0, |(_, nick)| nick.len());
        let details_bytes = to_bytes(&self.details).len();
        ENTRY_BYTES + details_bytes + name.len() + source.len() + source_id.len() + holder_bytes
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
        let is_within_rate_limit = context.pay_list(LIST_ENTRIES_MAX);
        if !is_within_rate_limit {
            // `pay_list` has already sent the refusal, so there is no error left to return.
            return Ok(());
        }

        let state = context.state();
        let mut page: Vec<_> = state
            .identities_after(self.after)
            .filter_map(|id| imported_identity(state, id))
            .take(LIST_ENTRIES_MAX)
            .collect();

        // Add each identity's valid personal invitations, with which its user can claim it.
        let validator = Validator::new(state, context.clock_ms());
        for identity in &mut page {
            identity.details.invitations = validator.pending_for(identity.id);
        }

        // Someone who was a guest in the other chat is invited as an external member.
        let guests = page
            .iter()
            .filter(|identity| state.was_guest(identity.id))
            .map(|identity| (identity.id, External::default()))
            .collect();
        external::announce(context, guests);

        context.answer_list(page, |identities, _has_more| IdentityList::new(identities).to_item());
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

        // Skip a redundant write, unless this server lags behind and can't be sure.
        let is_unchanged = state.identity_holder(self.identity) == self.account;
        if is_unchanged && context.is_caught_up() {
            context.done();
            return Ok(());
        }

        // Check the account that is to hold the identity, if the request names one.
        if let Some(account) = self.account {
            // An ID without a nickname belongs to no known user.
            if state.nick(account).is_none() {
                return Err((
                    ErrorReason::NoSuchPerson,
                    text!("no-such-account", "there is no such account"),
                ));
            }

            // A visitor has a nickname but no account. They are refused, because an assignment must
            // outlast their connection.
            state.require_account(account)?;

            // The holder must be a person who can log in, rather than an app or a webhook. That also
            // applies to the current one, because this write may undo a removal on another server.
            context.require_able(account, Ability::LogIn)?;
            if !is_unchanged {
                check_held_limit(state, account)?;
            }
        }

        // Writing `None` takes the identity from its holder.
        context.change(registers::assignment(self.identity), &self.account)?;

        // Don't respond yet. Once the linked servers have the change, the request is dispatched
        // again. It then counts as a retry, so the default `execute_retry` responds with `Done`.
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

/// Runs when an assignment is on this server's disk. It shows the identity's rooms to the new
/// holder, and closes the private ones for the previous holder.
pub(crate) fn assigned(context: &mut CommitContext<'_>) {
    let identity = context.subject();
    for room in context.state().identity_rooms(identity).collect::<Vec<_>>() {
        // Refresh the room in its members' conversation lists, and for its subscribers.
        context.members_changed(room);

        let assigned_by = context.change.nick.clone();
        context.evict_unauthorized(room, assigned_by, fixed_texts::CLOSED_IDENTITY_LOST);
    }

    if let Some(holder) = context.state().identity_holder(identity) {
        // Refresh all rooms in the new holder's conversation list, including those just gained.
        context.changed_everywhere(holder);

        // The holder's profile inherits from the identity, so refresh it for those who watch it.
        context.people_watchers().profile_changed(holder);
    }

    // The owner may have taken the identity from a previous holder, whose profile inherited from
    // it. The change doesn't name that holder, so all watched profiles are checked.
    if owner(context.state()) == Some(context.event.actor) {
        context.people_watchers().any_profile_changed();
    }
}

/// Runs when an import has added identities to a room. It shows the room to their holders.
pub(crate) fn members_imported(context: &mut CommitContext<'_>) {
    // Refresh the room for its subscribers, and in the conversation lists that already have it.
    let room = context.event.room;
    context.members_changed(room);

    // Add the room to the conversation list of each member who doesn't have it yet.
    let members: Vec<_> = context.state().members(room).collect();
    for member in members {
        context.changed_for(member);
    }
}

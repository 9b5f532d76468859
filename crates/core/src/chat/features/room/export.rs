//! Describes rooms and direct conversations for an export, one at a time. In this file, a
//! *conversation* is either of the two, and both have a `RoomId`.
//!
//! A client walks through the conversations that its user can read: each [`NextExportStep`] names
//! the previous one, and is answered by an [`ExportStep`] with the next one's outline and members.
//! The operator's export of the whole cluster calls `export_step` directly. The messages are read
//! separately.

pub use chatty_protocol::features::room::export::{ExportStep, NextExportStep, RoomOutline};
use chatty_protocol::features::room::export::{ExportStepFields, RoomOutlineFields};

use crate::chat::access;
use crate::chat::access::{DirectoryVisibility, Permission};
use crate::chat::features::admin::audit::{AuditAction, Draft};
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::registers;
use crate::chat::state::{ReplicatedState, imported_direct};
use crate::types::id::{AccountId, ClusterId, RoomId};
use crate::wire::session::Item;

/// Describes a conversation and its members. If `room` is `None`, returns the empty step that ends
/// the export.
pub(crate) fn export_step(
    cluster: ClusterId,
    state: &ReplicatedState,
    room: Option<RoomId>,
) -> ExportStep {
    let Some(id) = room else {
        return ExportStepFields { cluster, room: None, members: Vec::new() }.build();
    };

    let members = named_members(state, id);
    let name = state.name(id).map(str::to_owned);
    let is_listed_member = |user: &AccountId| members.iter().any(|(member, _)| member == user);
    let founder = state.founder(id).filter(is_listed_member);
    // A direct conversation has no name, and is never public.
    let is_public = name.is_some() && access::is_public(state, id);
    let outline =
        RoomOutlineFields { id, name, is_public, topic: state.topic(id).to_owned(), founder }
            .build();
    ExportStepFields { cluster, room: Some(outline), members }.build()
}

/// A conversation's members, each with their name.
fn named_members(state: &ReplicatedState, room: RoomId) -> Vec<(AccountId, String)> {
    let accounts = state.members(room).chain(state.direct_members(room));
    let named_accounts = accounts.map(|account| (account, state.display_name(account)));

    // An imported identity is listed as a member until an account takes it over.
    let unassigned_identities = state.imported_members(room).into_iter().filter_map(|identity| {
        let profile = state.identity(identity)?;
        state.identity_holder(identity).is_none().then_some((identity, profile.name))
    });
    let deleted =
        deleted_members(state, room).into_iter().map(|user| (user, state.display_name(user)));

    let mut members: Vec<_> = named_accounts.chain(unassigned_identities).collect();
    for (user, name) in deleted {
        if members.iter().all(|(member, _)| *member != user) {
            members.push((user, name));
        }
    }
    members
}

/// The deleted users of a group conversation or an imported one. Its members are what identifies
/// such a conversation: without its third member, it would be imported as the direct messages of
/// the other two.
fn deleted_members(state: &ReplicatedState, room: RoomId) -> Vec<AccountId> {
    let mut users: Vec<AccountId> = Vec::new();
    if room.is_conversation() {
        users.extend(state.get(registers::conversation_members(room)).into_iter().flatten());
    } else if imported_direct::is_direct(state, room) {
        let identities = state.imported_members(room).into_iter();
        users
            .extend(identities.map(|identity| state.identity_holder(identity).unwrap_or(identity)));
    }
    users.retain(|user| state.is_account_deleted(*user));
    users
}

// The size of a member with their name, by which a long member list is split into several updates.
impl ListEntry for (AccountId, String) {
    fn bytes(&self) -> usize {
        let (_, name) = self;
        // The `usize` stands for the name's length prefix.
        size_of::<AccountId>() + size_of::<usize>() + name.len()
    }
}

impl FeatureHandler for NextExportStep {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Filtered(Permission::Read),
        Audit::One(&[AuditAction::ExportStarted]),
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let account = context.account();
        let now_ms = context.clock_ms();

        // Rooms and direct conversations are exported together, in the order of their IDs. In the
        // first request, `after` is `None`, which is less than every ID.
        let is_later = |room: &RoomId| Some(*room) > self.after;
        let is_readable = |room: &RoomId| {
            access::directory_visibility(state, account, *room) == DirectoryVisibility::All
                && access::authorize(state, now_ms, account, *room, Permission::Read).is_ok()
        };
        let next_room = state.rooms_after(self.after).map(|(room, _)| room).find(is_readable);
        let next_direct = state.directs(account).find(is_later);
        let next = next_room.into_iter().chain(next_direct).min();

        let ExportStep { cluster, room, members, .. } =
            export_step(context.cluster_id(), state, next);
        let is_paid = context.pay_list(members.len());
        if !is_paid {
            // The server's rate limit for lists is exhausted. `pay_list` has sent the refusal.
            return Ok(());
        }

        let is_first_step = self.after.is_none();
        if is_first_step {
            context.audit(Draft::new(AuditAction::ExportStarted, account));
        }

        // A long member list takes several updates, each of which repeats the outline.
        context.answer_list(members, |some_members, _has_more| {
            let step = ExportStepFields { cluster, room: room.clone(), members: some_members };
            Item::Fact(step.build().to_raw())
        });
        context.done();
        Ok(())
    }
}

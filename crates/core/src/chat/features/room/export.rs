//! Describes rooms and direct conversations for an export, one at a time.

pub use chatty_protocol::features::room::export::{ExportStep, NextExportStep, RoomOutline};
use chatty_protocol::features::room::export::{ExportStepFields, RoomOutlineFields};

use crate::chat::access;
use crate::chat::access::{DirectoryVisibility, Permission};
use crate::chat::features::admin::audit::{AuditAction, Draft};
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, ClusterId, RoomId};
use crate::wire::session::Item;

/// Describes a conversation and its members. A step without a conversation ends the export.
pub(crate) fn export_step(
    cluster: ClusterId,
    state: &ReplicatedState,
    room: Option<RoomId>,
) -> ExportStep {
    let Some(id) = room else {
        return ExportStepFields { cluster, room: None, members: Vec::new() }.build();
    };

    let accounts = state.members(id).chain(state.direct_members(id));
    // An imported author is listed as a member until an account holds their identity.
    let unassigned = state.imported_members(id).into_iter().filter_map(|identity| {
        let profile = state.identity(identity)?;
        state.identity_holder(identity).is_none().then_some((identity, profile.name))
    });
    let members = accounts.map(|account| (account, state.display_name(account)));
    let members: Vec<_> = members.chain(unassigned).collect();

    let name = state.name(id).map(str::to_owned);
    let founder =
        state.founder(id).filter(|founder| members.iter().any(|(member, _)| member == founder));
    let is_public = name.is_some() && access::is_public(state, id);
    let room =
        RoomOutlineFields { id, name, is_public, topic: state.topic(id).to_owned(), founder }
            .build();
    ExportStepFields { cluster, room: Some(room), members }.build()
}

impl ListEntry for (AccountId, String) {
    fn bytes(&self) -> usize {
        size_of::<AccountId>() + size_of::<usize>() + self.1.len()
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

        // Rooms and direct conversations are exported together, in the order of their IDs.
        let is_next = |room: &RoomId| Some(*room) > self.after;
        let is_readable = |room: &RoomId| {
            access::directory_visibility(state, account, *room) == DirectoryVisibility::All
                && access::authorize(state, now_ms, account, *room, Permission::Read).is_ok()
        };
        let next_room = state.rooms().map(|(room, _)| room).filter(is_next).find(is_readable);
        let next_direct = state.directs(account).find(is_next);
        let next = next_room.into_iter().chain(next_direct).min();

        let ExportStep { cluster, room, members, .. } =
            export_step(context.cluster_id(), state, next);
        if context.pay_list(members.len()) {
            if self.after.is_none() {
                context.audit(Draft::new(AuditAction::ExportStarted, account));
            }

            context.answer_list(members, |members, _| {
                let step = ExportStepFields { cluster, room: room.clone(), members }.build();
                Item::Fact(step.to_raw())
            });
            context.done();
        }
        Ok(())
    }
}

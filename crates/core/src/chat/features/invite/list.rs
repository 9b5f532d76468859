//! Lists the active invitations that a user can *manage*, which means see and revoke.
//!
//! Users manage their own invitations, and those to the rooms that they moderate. Administrators
//! also manage other users' invitations, except those of the owner and of other administrators. The
//! owner manages all. Personal invitations are not listed here. `revoke.rs` uses the same rules.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::BTreeSet;

use chatty_protocol::features::invite::list::InvitationInfoFields;
pub use chatty_protocol::features::invite::list::{
    InvitationId, InvitationInfo, InvitationList, LISTED_MAX, ListInvitations,
};

use super::validity::{StoredInvitation, Validator};
use crate::chat::access;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::registers::INVITATION;
use crate::types::event::Rank;
use crate::types::id::RoomId;

/// The size of an encoded list entry in bytes, without the names of its creator and its room.
const ENTRY_BYTES: usize = 64;

impl ListEntry for InvitationInfo {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.creator.len() + self.room.as_ref().map_or(0, String::len)
    }
}

/// Describes an invitation to the requester. The room's name is left out if the room is hidden from
/// them.
pub(super) fn invitation_info(
    context: &RequestContext<'_>,
    validator: &Validator<'_>,
    stored: &StoredInvitation,
) -> InvitationInfo {
    let terms = stored.terms;
    let visible_room = terms.room.filter(|room| context.authorize(*room, Permission::Find).is_ok());
    InvitationInfoFields {
        id: InvitationId::of(stored.id),
        creator: context.nick_of(stored.creator),
        has_room: terms.room.is_some(),
        room: visible_room.and_then(|room| context.name_of(room).ok()),
        expires_ms: terms.until_ms,
        people: terms.people,
        used: u32::try_from(context.invitations().uses(stored.id)).unwrap_or(u32::MAX),
        admits_newcomers: validator.admits_newcomers(stored),
    }
    .build()
}

/// Whether the requester can list and revoke an invitation.
pub(super) fn can_manage(context: &RequestContext<'_>, stored: &StoredInvitation) -> bool {
    let requester = context.account();
    let rank = context.chat_rank();
    if stored.creator == requester || rank == ChatRank::Owner {
        return true;
    }

    let is_administrator = rank >= ChatRank::Administrator;
    let is_responsible = match stored.terms.room {
        Some(room) => {
            let is_moderator = access::has_room_role(context.state(), room, requester, Rank::Op);
            let can_admit = context.authorize(room, Permission::LetIn).is_ok();
            can_admit && (is_administrator || is_moderator)
        }
        None => is_administrator,
    };

    // An administrator has no authority over the owner or another administrator, except in a room
    // that they moderate.
    is_responsible && context.require_authority_over(stored.creator, stored.terms.room).is_ok()
}

/// Charges a scan of all invitations to the server's rate limit for lists. If this returns `false`,
/// the request has already been refused as busy, and its handler must not respond.
pub(super) fn pay_scan(context: &mut RequestContext<'_>) -> bool {
    let entries = context.state().features(INVITATION, RoomId::cluster()).count();
    context.pay_list(entries)
}

/// The invitations in the requester's list: those that can still be used and that they can manage.
pub(super) fn listed_invitations(
    context: &RequestContext<'_>,
    validator: &Validator<'_>,
) -> Vec<StoredInvitation> {
    let is_listed = |stored: &StoredInvitation| {
        let uses = context.invitations().uses(stored.id);
        stored.terms.check(validator.now_ms, uses).is_ok()
            && can_manage(context, stored)
            && validator.check_for_accounts(stored.id).is_ok()
    };
    StoredInvitation::all(validator.state).filter(is_listed).collect()
}

impl FeatureHandler for ListInvitations {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !pay_scan(context) {
            return Ok(());
        }

        let validator = Validator::new(context.state(), context.clock_ms());
        let mut listed = listed_invitations(context, &validator);
        listed.sort_by_key(|stored| Reverse(stored.created));
        let describe = |stored| invitation_info(context, &validator, stored);
        let newest = listed.iter().take(LISTED_MAX).map(describe).collect();
        let external: BTreeSet<InvitationId> = listed
            .iter()
            .filter(|stored| super::admits_external(context.state(), stored.id))
            .map(|stored| InvitationId::of(stored.id))
            .collect();

        // A long list is sent in several chunks, and the client must know which one starts it.
        let is_first_chunk = Cell::new(true);
        context.answer_list(newest, |chunk, _has_more| {
            let is_first = is_first_chunk.replace(false);
            let mut list = InvitationList::new(chunk, is_first);
            let ids = list.invitations.iter().map(|info| info.id);
            list.external = ids.filter(|id| external.contains(id)).collect();
            list.to_item()
        });
        context.done();
        Ok(())
    }
}

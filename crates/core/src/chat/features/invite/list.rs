//! Listing active invitations. Users see their own and those to the rooms that they moderate. The
//! owner sees all.

use std::cell::Cell;
use std::cmp::Reverse;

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
use crate::chat::registers::values::InvitationAudience;
use crate::types::event::Rank;
use crate::types::id::RoomId;

/// Bytes of a list entry, without its names.
const ENTRY_BYTES: usize = 64;

impl ListEntry for InvitationInfo {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.creator.len() + self.room.as_ref().map_or(0, String::len)
    }
}

/// Describes an invitation to the requesting user.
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

/// Whether the requesting user can list and revoke an invitation.
pub(super) fn can_manage(context: &RequestContext<'_>, stored: &StoredInvitation) -> bool {
    let state = context.state();
    let user = context.account();
    let rank = context.chat_rank();
    let moderates = |room| {
        context.authorize(room, Permission::LetIn).is_ok()
            && (rank >= ChatRank::Administrator
                || access::has_room_role(state, room, user, Rank::Op))
    };

    let room = stored.terms.room;
    let is_responsible = match room {
        Some(room) => moderates(room),
        None => rank >= ChatRank::Administrator,
    };
    stored.creator == user
        || rank == ChatRank::Owner
        || (is_responsible && context.require_authority_over(stored.creator, room).is_ok())
}

/// Charges for a pass over all invitations. If this returns false, the request was refused as busy.
pub(super) fn pay_scan(context: &mut RequestContext<'_>) -> bool {
    let entries = context.state().features(INVITATION, RoomId::cluster()).count();
    context.pay_list(entries)
}

/// The invitations that still admit somebody and that the requesting user can manage.
pub(super) fn active(
    context: &RequestContext<'_>,
    validator: &Validator<'_>,
) -> Vec<StoredInvitation> {
    let is_active = |stored: &StoredInvitation| {
        stored.terms.check(validator.now_ms, context.invitations().uses(stored.id)).is_ok()
            && can_manage(context, stored)
            && validator.check(stored.id, InvitationAudience::Accounts).is_ok()
    };
    StoredInvitation::all(validator.state).filter(is_active).collect()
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
        let mut active = active(context, &validator);
        active.sort_by_key(|stored| Reverse(stored.created));
        let describe = |stored| invitation_info(context, &validator, stored);
        let list = active.iter().take(LISTED_MAX).map(describe).collect();

        // The list may be split into several items, and `take` returns true only for the first.
        let is_first = Cell::new(true);
        context.answer_list(list, |invitations, _| {
            InvitationList::new(invitations, is_first.take()).to_item()
        });
        context.done();
        Ok(())
    }
}

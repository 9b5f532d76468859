//! Describes users for an export, and what a room has besides its
//! [outline](super::export::RoomOutline), such as its pins and its section.
//!
//! A client asks for a room's details with [`GetExportDetails`]. The operator's export of the whole
//! cluster calls `export_details` and `exported_user` directly.

pub use chatty_protocol::features::room::export_details::{
    ExportDetails, ExportedUser, GetExportDetails,
};
use chatty_protocol::features::room::export_details::{ExportDetailsFields, ExportedUserFields};

use super::policy::{RoomRules, Writers};
use crate::chat::Chat;
use crate::chat::access::{Permission, suspension};
use crate::chat::features::account::favourites::is_favourite;
use crate::chat::features::profiles::profile::user_profile;
use crate::chat::features::room::defaults::default_rooms;
use crate::chat::features::room::group::group_members;
use crate::chat::features::timeline::pins::pinned;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers::{BANS, PINS, QUIET};
use crate::chat::state::ReplicatedState;
use crate::chat::state::bans::StoredBan;
use crate::chat::state::imported_direct::is_direct;
use crate::chat::state::members::is_quiet;
use crate::chat::state::rules::is_archived;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageRef;

/// Whether anyone is banned from the room, or read-only in it.
fn has_restricted_users(state: &ReplicatedState, room: RoomId) -> bool {
    // A register remains after its restriction is lifted, so each one's value has to be checked.
    let users_with_register = |kind| state.subjects(kind, room).map(AccountId::new);
    users_with_register(BANS).any(|user| StoredBan::of(state, room, user).is_some())
        || users_with_register(QUIET).any(|user| is_quiet(state, room, user))
}

/// Describes a room, including which of `users` have it as a favourite.
pub(crate) fn export_details(
    state: &ReplicatedState,
    room: RoomId,
    users: impl Iterator<Item = AccountId>,
) -> ExportDetails {
    // `group_members` lists the members other than the given account. Its list is empty for a
    // group that has become an ordinary room.
    let nobody = AccountId::default();
    let is_unnamed_group =
        group_members(state, room, nobody).is_some_and(|group| !group.others.is_empty());
    // A group with a generated name doesn't list its former members. With only two left, it is
    // exported as a private room, so that it isn't imported as their direct messages.
    let is_group_conversation =
        is_unnamed_group && (room.is_conversation() || state.member_count(room) > 2);
    let is_imported_direct = is_direct(state, room);
    let restricts_posting = RoomRules::of(state, room).writers != Writers::All;
    ExportDetailsFields {
        room,
        is_direct: is_group_conversation || is_imported_direct,
        is_archived: is_archived(state, room),
        section: state.get(crate::chat::registers::section(room)).unwrap_or_default().to_owned(),
        is_default: default_rooms(state).is_some_and(|defaults| defaults.rooms.contains(&room)),
        restrictions: (restricts_posting, has_restricted_users(state, room)),
        pins: pinned(state, room).map(MessageRef::from).collect(),
        favourite_of: users.filter(|user| is_favourite(state, *user, room)).collect(),
    }
    .build()
}

impl FeatureHandler for GetExportDetails {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let pin_count = context.state().features(PINS, self.room).count();
        let is_paid = context.pay_list(pin_count);
        if !is_paid {
            // The server's rate limit for lists is exhausted. `pay_list` has sent the refusal.
            return Ok(());
        }

        // A user only learns whether the room is a favourite of their own.
        let state = context.state();
        let account = context.account();
        let requester_if_member = state.is_member(self.room, account).then_some(account);
        let details = export_details(state, self.room, requester_if_member.into_iter());
        context.answer(details.to_item());
        context.done();
        Ok(())
    }
}

/// Describes an account or an imported identity. A deleted account's email address is left out.
pub(crate) fn exported_user(chat: &Chat, now_ms: u64, account: AccountId) -> ExportedUser {
    let state = &chat.state;
    let profile = user_profile(&chat.state, &chat.presence, now_ms, account);

    // For an identity that an account has taken over, this is that account.
    let holder = state.identity_holder(account).unwrap_or(account);
    if state.is_account_deleted(holder) {
        return ExportedUserFields {
            profile,
            email: String::new(),
            is_bot: false,
            is_deactivated: true,
            is_external: false,
        }
        .build();
    }

    // Only imported email addresses are exported. An account has those of the identities that it
    // has taken over, and the first one counts.
    let identities = std::iter::once(account).chain(state.identities_of(account));
    let mut emails = identities.map(|identity| state.identity_contact(identity).email);
    ExportedUserFields {
        is_external: profile.is_external,
        profile,
        email: emails.find(|email| !email.is_empty()).unwrap_or_default(),
        is_bot: state.identity(account).is_some_and(|identity| identity.is_bot),
        is_deactivated: suspension(state, now_ms, holder).is_some()
            || state.identity_contact(account).is_deactivated,
    }
    .build()
}

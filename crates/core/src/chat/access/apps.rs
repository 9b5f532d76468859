//! What a bot inherits in a room from its responsible user, who knows the bot's secret.
//!
//! The bot's own memberships never change because of that user. Their restrictions are instead
//! looked up here on every check, so they start and end together with the user's own. Sessions
//! follow in `sessions/rooms/app_streams.rs`.

use chatty_protocol::features::room::policy::{Door, Listing, RoomRules};

use super::{
    DirectoryVisibility, Removal, directory_visibility, is_banned_by_mask, is_public, is_silenced,
    removal_of,
};
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId};

/// The kick or ban of an app's responsible user, who could otherwise read the room with the app's
/// token. Returns `None` for an account that is no app.
pub(super) fn inherited_removal(
    state: &ReplicatedState,
    now_ms: u64,
    app: AccountId,
    room: RoomId,
) -> Option<Removal> {
    if !app.is_app() {
        return None;
    }

    let removal = removal_of(state, now_ms, state.person_behind(app)?, room)?;
    Some(Removal { reason: "this applies to the app's responsible user".into(), ..removal })
}

/// Whether a ban mask keeps a bot's responsible user out of a room.
pub(super) fn inherits_mask_ban(state: &ReplicatedState, room: RoomId, bot: AccountId) -> bool {
    state.person_behind(bot).is_some_and(|user| is_banned_by_mask(state, room, user))
}

/// Whether moderators have barred a bot's responsible user from posting in a room.
pub(super) fn inherits_silence(state: &ReplicatedState, room: RoomId, bot: AccountId) -> bool {
    state.person_behind(bot).is_some_and(|user| is_silenced(state, room, user))
}

/// Whether an account is an app that is kept out of a room because its responsible user is. It may
/// still be a member.
pub(crate) fn is_app_kept_out(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
) -> bool {
    account.is_app()
        && (inherited_removal(state, now_ms, account, room).is_some()
            || inherits_mask_ban(state, room, account))
}

/// How much of a room an account sees in the directory, if it may be an app. An app that is kept
/// out sees only what a stranger does.
pub(crate) fn directory_visibility_at(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
) -> DirectoryVisibility {
    if is_public(state, room) || !is_app_kept_out(state, now_ms, account, room) {
        return directory_visibility(state, account, room);
    }

    match RoomRules::of(state, room).listing {
        Listing::Listed => DirectoryVisibility::Name,
        Listing::Hidden => DirectoryVisibility::Nothing,
    }
}

/// Whether an app is a member of a private room from which a ban mask keeps its responsible user.
/// It must then be refused before any other rule can tell it something about the room.
pub(super) fn is_masked_in_private(state: &ReplicatedState, room: RoomId, app: AccountId) -> bool {
    inherits_mask_ban(state, room, app)
        && state.is_member(room, app)
        && RoomRules::of(state, room).door == Door::Invited
}

//! Enforces a room's modes, which are restrictions in the style of IRC: a key (the room's
//! password), a member limit, ban masks (patterns that match users) and a topic lock.

use super::{AccessLevel, Denied, Permission, is_admitted, moderates};
use crate::bugs::bug;
use crate::chat::state::{ReplicatedState, masks, modes};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// Whether a user moderates a room or can resume doing so. No mode locks them out.
fn is_exempt(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.rank(room, account) >= Rank::Op || moderates(state, room, account)
}

/// Whether a ban mask keeps a user out of a room.
pub(crate) fn is_banned_by_mask(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    masks::is_banned(state, room, account)
        && !state.is_member(room, account)
        && !is_exempt(state, room, account)
}

/// Checks a permission that the user's access level grants against the room's modes.
pub(super) fn check(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    permission: Permission,
    level: impl Fn() -> AccessLevel,
) -> Result<(), Denied> {
    if permission == Permission::Find {
        return Ok(());
    }

    if !state.is_member(room, account) {
        if is_banned_by_mask(state, room, account) && !bug!(MaskIgnored) {
            return Err(Denied::MaskBanned);
        }

        // A join presents the key, which `check_entry` checks.
        let needs_key = permission != Permission::Join && modes::key(state, room).is_some();
        if needs_key && !is_exempt(state, room, account) && !bug!(KeyBypassed) {
            return Err(Denied::NeedsKey);
        }
    } else if permission.is_posting()
        && masks::is_banned(state, room, account)
        && level() < AccessLevel::Op
        && !modes::is_voiced(state, room, account)
        && !bug!(MaskIgnored)
    {
        // A member who matches a ban mask stays in the room, but can't post.
        return Err(Denied::Silenced);
    }

    if permission == Permission::SetTopic
        && modes::is_topic_locked(state, room)
        && level() < AccessLevel::Op
    {
        return Err(Denied::BelowLevel(AccessLevel::Op));
    }
    Ok(())
}

/// Checks the key and the member limit for a user who is otherwise allowed to join.
pub(crate) fn check_entry(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    presented: &str,
) -> Result<(), Denied> {
    if state.is_member(room, account)
        || is_admitted(state, room, account)
        || is_exempt(state, room, account)
    {
        return Ok(());
    }

    // The keys are hashed because `blake3::Hash` compares in constant time.
    let hash = |key: &str| blake3::hash(key.as_bytes());
    if modes::key(state, room).is_some_and(|key| hash(&key) != hash(presented)) {
        return Err(if presented.is_empty() { Denied::NeedsKey } else { Denied::WrongKey });
    }

    if let Some(limit) = modes::limit(state, room)
        && state.members(room).count() >= limit as usize
    {
        return Err(Denied::Full);
    }
    Ok(())
}

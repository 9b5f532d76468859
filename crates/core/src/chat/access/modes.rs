//! Enforces a room's modes, which are restrictions in the style of IRC:
//!
//! - A key is the room's password, which a user presents to join.
//! - A member limit stops further users from joining.
//! - A ban mask is a pattern that matches users. It keeps non-members out, and stops members from
//!   posting unless a moderator has "voiced" them, which is IRC's word for allowing them to post.
//! - A topic lock lets only moderators set the topic.
//!
//! [`check`] is a step of every permission check, and a join also passes [`check_entry`]. The modes
//! themselves are read from `state::modes` and `state::masks`.

use super::{AccessLevel, Denied, Permission, is_admitted, moderates};
use crate::bugs::bug;
use crate::chat::state::{ReplicatedState, masks, modes};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// Whether a user is exempt from the modes that keep users out of a room. That is anyone who
/// moderates it now, and anyone with a moderator's rank, which counts again when they rejoin.
fn is_exempt(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.rank(room, account) >= Rank::Op || moderates(state, room, account)
}

/// Whether a ban mask keeps a user out of a room.
pub(crate) fn is_banned_by_mask(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    masks::is_banned(state, room, account)
        && !state.is_member(room, account)
        && !is_exempt(state, room, account)
}

/// Checks that a room's modes don't take away a permission that the user's access level grants.
/// `level` computes that level, which takes several lookups, only when it is needed.
pub(super) fn check(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    permission: Permission,
    level: impl Fn() -> AccessLevel,
) -> Result<(), Denied> {
    // No mode hides that a room exists.
    if permission == Permission::Find {
        return Ok(());
    }

    if state.is_member(room, account) {
        // A member who matches a ban mask stays in the room, but can't post.
        let is_silenced = permission.is_posting()
            && masks::is_banned(state, room, account)
            && level() < AccessLevel::Op
            && !modes::is_voiced(state, room, account);
        if is_silenced && !bug!(MaskIgnored) {
            return Err(Denied::Silenced);
        }
    } else {
        if is_banned_by_mask(state, room, account) && !bug!(MaskIgnored) {
            return Err(Denied::MaskBanned);
        }

        // In a room with a key, all that a non-member can do is join. Only that request presents
        // a key, which `check_entry` checks.
        let needs_key = permission != Permission::Join && modes::key(state, room).is_some();
        if needs_key && !is_exempt(state, room, account) && !bug!(KeyBypassed) {
            return Err(Denied::NeedsKey);
        }
    }

    if permission == Permission::SetTopic
        && modes::is_topic_locked(state, room)
        && level() < AccessLevel::Op
    {
        return Err(Denied::BelowLevel(AccessLevel::Op));
    }
    Ok(())
}

/// Checks the key and the member limit for a user who is otherwise allowed to join. `presented_key`
/// is empty if they gave none. Neither mode applies to a user who was admitted to the room.
pub(crate) fn check_entry(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    presented_key: &str,
) -> Result<(), Denied> {
    if state.is_member(room, account)
        || is_admitted(state, room, account)
        || is_exempt(state, room, account)
    {
        return Ok(());
    }

    // The keys are hashed because `blake3::Hash` compares in constant time.
    let hash = |key: &str| blake3::hash(key.as_bytes());
    if modes::key(state, room).is_some_and(|key| hash(&key) != hash(presented_key)) {
        return Err(if presented_key.is_empty() { Denied::NeedsKey } else { Denied::WrongKey });
    }

    if let Some(limit) = modes::limit(state, room)
        && state.member_count(room) >= limit as usize
    {
        return Err(Denied::Full);
    }
    Ok(())
}

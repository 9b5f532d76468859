//! Which names of a hidden private room an account knows after losing the right to read it.
//!
//! A user who was removed, an app that is kept out with them, and an app that can only post all
//! still know the room. A name that it gets later must look to them as it does to a stranger.

use chatty_protocol::features::room::policy::{Door, Listing};

use super::{Denied, Permission, check_permission, rules_for};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::chat::state::bans::StoredBan;
use crate::store::register::Membership;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A room's latest name that an account knows. Returns `None` if the room doesn't exist. This does
/// not check that the account may know of the room at all.
pub(crate) fn known_name(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
) -> Option<&str> {
    match names_known_until(state, now_ms, account, room) {
        Some(until) => state.name_as_of(room, until),
        None => state.name(room),
    }
}

/// Whether an account has lost a room, and `name` is none of the names that it had until then.
pub(crate) fn is_later_name(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
    name: &str,
) -> bool {
    names_known_until(state, now_ms, account, room)
        .is_some_and(|until| !state.had_name_by(room, name, until))
}

/// The event after which an account learns no more of a room's names, if there is one.
fn names_known_until(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
) -> Option<Key> {
    let rules = rules_for(state, room, account);
    if rules.door == Door::Open || rules.listing == Listing::Listed {
        return None;
    }

    let membership_key = state.membership(room, account).map(|(key, _)| key);
    let removed_at = match check_permission(state, now_ms, account, room, None, Permission::Find) {
        Err(Denied::Removal(..)) => {
            // A user may have left, or been kicked, long before they were banned.
            let left_at = membership_key.filter(|_| !state.is_member(room, account));
            let users = [Some(account), state.person_behind(account)].into_iter().flatten();
            let removals = users.filter_map(|user| removal_key(state, now_ms, user, room));
            removals.chain(left_at).min()
        }
        // A mask can start to match at any time, such as when its user changes their nickname.
        Err(Denied::MaskBanned) => membership_key,
        _ => None,
    };

    // An app that is added to a room later knows the name that it has then.
    let stopped_reading_at =
        posting_only_since(state, account).map(|since| since.max(membership_key.unwrap_or(since)));
    removed_at.into_iter().chain(stopped_reading_at).min()
}

/// The earlier of the kick and the ban that are in force against a user.
fn removal_key(state: &ReplicatedState, now_ms: u64, user: AccountId, room: RoomId) -> Option<Key> {
    let kick = match state.membership(room, user) {
        Some((key, Membership::Kicked { .. })) => Some(key),
        _ => None,
    };
    let is_banned = StoredBan::of(state, room, user).is_some_and(|ban| !ban.is_expired(now_ms));
    let ban = state.written_by(&registers::ban(room, user).raw()).filter(|_| is_banned);
    kick.into_iter().chain(ban).min()
}

/// The event since which an app can only post.
fn posting_only_since(state: &ReplicatedState, app: AccountId) -> Option<Key> {
    if !app.is_app() || !state.can_only_post(app) {
        return None;
    }

    let person = state.person_behind(app)?;
    state.account_deletion(person).or_else(|| state.written_by(&registers::lapse(person).raw()))
}

//! Finds and counts users for gateway sessions, as IRC's `WHO`, `WHOIS`, `WHOWAS` and `LUSERS`
//! commands do.
//!
//! `FindUsers` looks users up by room, by nickname, by a pattern, or by a name that they have given
//! up. A user can make themselves *invisible*, as on IRC. Searches by room or pattern then find
//! them only for those who share a room with them.
//!
//! Large lookups are charged to the server's rate limit for lists. If that is exhausted, `pay_list`
//! refuses the request as busy and returns `false`.

pub use chatty_protocol::features::members::lookup::{
    CountUsers, FindUsers, FoundUser, NAMES_MAX, Privileges, User, UserCounts, UserList,
};

use crate::chat::access::{Permission, is_public};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Readable, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::state::modes::privileges;
use crate::types::id::{AccountId, RoomId};
use crate::types::mask;
use crate::types::strings::name::fold;
use crate::wire::session::ErrorReason;

/// The encoded size of a [`User`] without their texts, in bytes.
const USER_BYTES: usize = 48;
/// The encoded size of one of a [`FoundUser`]'s rooms without its name, in bytes.
const ROOM_BYTES: usize = 4;

impl ListEntry for User {
    fn bytes(&self) -> usize {
        let optional_text_bytes: usize = self.login.iter().chain(&self.away).map(String::len).sum();
        USER_BYTES + self.nick.len() + self.profile.real_name.len() + optional_text_bytes
    }
}

impl ListEntry for FoundUser {
    fn bytes(&self) -> usize {
        let room_bytes: usize = self.rooms.iter().map(|(name, _)| name.len() + ROOM_BYTES).sum();
        self.user.bytes() + room_bytes
    }
}

impl FeatureHandler for FindUsers {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        match self {
            Self::Named(nicks) => nicks.iter().map(|nick| TextField::name(nick)).collect(),
            Self::InRoom(name) | Self::Matching(name) | Self::Former(name) => {
                vec![TextField::name(name)]
            }
        }
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let found = match self {
            Self::InRoom(name) => {
                let room = context.room_to_read(name)?;
                find_in_room(context, room)
            }
            Self::Named(nicks) => find_by_nicks(context, nicks)?,
            Self::Matching(pattern) => find_by_pattern(context, pattern),
            Self::Former(nick) => {
                let former_holders = context.gateway_users().former(nick);
                Some(former_holders.cloned().map(without_rooms).collect())
            }
        };
        let Some(mut found) = found else { return Ok(()) };

        // An external member must not learn of users outside their own conversations.
        found.retain(|entry| !context.state().hides_user(context.account(), entry.user.account));
        context.answer_list(found, |users, _has_more| UserList { users }.to_item());
        context.done();
        Ok(())
    }
}

/// The users that were found, or `None` if the request has already been refused as busy.
type FoundUnlessBusy = Option<Vec<FoundUser>>;

const fn without_rooms(user: User) -> FoundUser {
    FoundUser { user, rooms: Vec::new() }
}

/// Whether the requester can see that a user is in a room.
fn sees_member(context: &RequestContext<'_>, room: RoomId, member: AccountId) -> bool {
    context.state().is_member(room, context.account())
        || (is_public(context.state(), room) && !context.gateway_users().is_invisible(member))
}

/// Describes a user, with the name of each of these rooms and the user's privileges in it.
fn with_rooms(
    context: &RequestContext<'_>,
    account: AccountId,
    rooms: impl Iterator<Item = RoomId>,
) -> FoundUser {
    let state = context.state();
    let entry = |room| Some((state.name(room)?.to_owned(), privileges(state, room, account)));
    FoundUser { user: context.gateway_user(account), rooms: rooms.filter_map(entry).collect() }
}

/// The members of a room that the requester can see.
fn find_in_room(context: &mut RequestContext<'_>, room: Readable) -> FoundUnlessBusy {
    let room = room.room();
    if !context.pay_list(context.state().member_count(room)) {
        return None;
    }

    let visible =
        context.state().members(room).filter(|member| sees_member(context, room, *member));
    Some(visible.map(|member| with_rooms(context, member, [room].into_iter())).collect())
}

/// The users who currently go by these nicknames, online or not.
fn find_by_nicks(
    context: &mut RequestContext<'_>,
    nicks: &[String],
) -> Result<FoundUnlessBusy, Refusal> {
    if nicks.len() > NAMES_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("look up at most {NAMES_MAX} names at a time").into(),
        ));
    }

    // `account` also finds a user who has only reserved or registered the name, so check that it is
    // their current nickname.
    let state = context.state();
    let current_holder = |nick: &String| {
        let account = state.account(nick)?;
        let current_nick = state.nick(account)?;
        (fold(&current_nick) == fold(nick)).then_some(account)
    };

    let accounts: Vec<_> = nicks.iter().filter_map(current_holder).collect();
    let entries = accounts.iter().map(|account| state.memberships(*account).count()).sum();
    if !context.pay_list(entries) {
        return Ok(None);
    }
    Ok(Some(accounts.into_iter().map(|account| describe_in_full(context, account)).collect()))
}

/// Describes a user with all of their rooms that the requester can see. The full name in their
/// profile, if they have one, replaces the real name that an IRC client gave.
fn describe_in_full(context: &RequestContext<'_>, account: AccountId) -> FoundUser {
    let is_visible = |room: &RoomId| {
        sees_member(context, *room, account) && context.authorize(*room, Permission::Read).is_ok()
    };
    let rooms = context.state().memberships(account).filter(is_visible);
    let mut found = with_rooms(context, account, rooms);

    let full_name = context.viewer().profile(account).name;
    if !full_name.is_empty() {
        found.user.profile.real_name = full_name;
    }
    found
}

/// The online users whose nicknames match a pattern. Invisible users are found only by those who
/// share a room with them.
fn find_by_pattern(context: &mut RequestContext<'_>, pattern: &str) -> FoundUnlessBusy {
    let entries = context.gateway_users().online().len();
    if !context.pay_list(entries) {
        return None;
    }

    let state = context.state();
    let users = context.gateway_users();
    let requester = context.account();
    let is_visible = |account: &AccountId| {
        !users.is_invisible(*account)
            || *account == requester
            || state.memberships(*account).any(|room| state.is_member(room, requester))
    };
    let matches = |account: &AccountId| mask::matches(pattern, &context.nick_of(*account));
    let found = users.online().filter(matches).filter(is_visible);
    Some(found.map(|account| without_rooms(context.gateway_user(account))).collect())
}

impl FeatureHandler for CountUsers {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let mut counts = context.gateway().count_users();
        if context.state().is_external(context.account()) {
            // An external member must not learn the size of the chat, so count only them.
            counts = UserCounts { online: 1, invisible: 0, online_peak: 1, rooms: 0, ..counts };
        }
        context.respond::<Self>(&counts);
        Ok(())
    }
}

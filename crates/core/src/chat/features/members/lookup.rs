//! Looking up users, by room, by name or by a pattern.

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

impl ListEntry for User {
    fn bytes(&self) -> usize {
        let optional: usize = self.login.iter().chain(&self.away).map(String::len).sum();
        USER_BYTES + self.nick.len() + self.profile.real_name.len() + optional
    }
}

impl ListEntry for FoundUser {
    fn bytes(&self) -> usize {
        self.user.bytes() + self.rooms.iter().map(|(name, _)| name.len() + 4).sum::<usize>()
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
            Self::InRoom(room) => {
                let room = context.room_to_read(room)?;
                in_room(context, room)
            }
            Self::Named(nicks) => named(context, nicks)?,
            Self::Matching(pattern) => matching(context, pattern),
            Self::Former(nick) => {
                Some(context.gateway_users().former(nick).cloned().map(without_rooms).collect())
            }
        };

        if let Some(mut found) = found {
            found
                .retain(|entry| !context.state().hides_user(context.account(), entry.user.account));
            context.answer_list(found, |users, _| UserList { users }.to_item());
            context.done();
        }
        Ok(())
    }
}

/// The users that were found, or `None` if the request was refused for the server's list limit.
type Found = Option<Vec<FoundUser>>;

const fn without_rooms(user: User) -> FoundUser {
    FoundUser { user, rooms: Vec::new() }
}

/// Whether the requester can see that a user is in a room.
fn sees_member(context: &RequestContext<'_>, room: RoomId, member: AccountId) -> bool {
    context.state().is_member(room, context.account())
        || (is_public(context.state(), room) && !context.gateway_users().is_invisible(member))
}

fn with_rooms(
    context: &RequestContext<'_>,
    account: AccountId,
    rooms: impl Iterator<Item = RoomId>,
) -> FoundUser {
    let state = context.state();
    let entry = |room| Some((state.name(room)?.to_owned(), privileges(state, room, account)));
    FoundUser { user: context.gateway_user(account), rooms: rooms.filter_map(entry).collect() }
}

fn in_room(context: &mut RequestContext<'_>, room: Readable) -> Found {
    let room = room.room();
    if !context.pay_list(context.state().members(room).count()) {
        return None;
    }

    let visible =
        context.state().members(room).filter(|member| sees_member(context, room, *member));
    Some(visible.map(|member| with_rooms(context, member, [room].into_iter())).collect())
}

fn named(context: &mut RequestContext<'_>, nicks: &[String]) -> Result<Found, Refusal> {
    if nicks.len() > NAMES_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("look up at most {NAMES_MAX} names at a time").into(),
        ));
    }
    let state = context.state();

    // A name can also be held by someone who has only reserved or registered it.
    let holder = |nick: &String| {
        state
            .account(nick)
            .filter(|account| state.nick(*account).is_some_and(|own| fold(&own) == fold(nick)))
    };

    let accounts: Vec<_> = nicks.iter().filter_map(holder).collect();
    let entries = accounts.iter().map(|account| state.memberships(*account).count()).sum();
    if !context.pay_list(entries) {
        return Ok(None);
    }
    Ok(Some(accounts.into_iter().map(|account| describe_named(context, account)).collect()))
}

/// Describes a user with their profile's full name, and those of their rooms that the requester can
/// see.
fn describe_named(context: &RequestContext<'_>, account: AccountId) -> FoundUser {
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
fn matching(context: &mut RequestContext<'_>, pattern: &str) -> Found {
    let entries = context.gateway_users().online().len();
    if !context.pay_list(entries) {
        return None;
    }

    let state = context.state();
    let users = context.gateway_users();
    let me = context.account();
    let is_visible = |account: &AccountId| {
        !users.is_invisible(*account)
            || *account == me
            || state.memberships(*account).any(|room| state.is_member(room, me))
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
            // An external member must not learn the size of the chat.
            counts = UserCounts { online: 1, invisible: 0, online_peak: 1, rooms: 0, ..counts };
        }
        context.respond::<Self>(&counts);
        Ok(())
    }
}

//! Creates a private group in one step: a private room with the given members.
//!
//! Unlike other rooms, its ID is not derived from its name. Otherwise two groups of the same name,
//! created concurrently or on two sides of a partition, would merge and expose each other's
//! messages. So would a join by that name on a server that does not know the group yet.
//!
//! For the same reason the response waits until the linked servers have received the group. If the
//! requester moved to another server earlier and posted to its name, they would create a public
//! room there.
//!
//! Nobody is added to a group by a user they ignore. The refusal does not give this reason, but
//! must name the user so that the requester knows whom to leave out.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::group::{CreateGroup, GROUP_MAX, GroupMembers};

use super::policy;
use super::policy::{Door, RoomRules};
use crate::bugs::bug;
use crate::chat::features::account::push::notify_all_by_default;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::GENERATED_NAME;
use crate::chat::state::{Naming, ReplicatedState, imported_direct};
use crate::chat::{access, registers};
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::check_direction;
use crate::wire::session::{ErrorReason, ROOM_CHARS_MAX};

/// The maximum number of generated names tried for an unnamed group.
const NAMES_MAX: usize = 100;
/// Characters reserved after a generated name for the suffix that disambiguates rooms.
const SUFFIX_CHARS: usize = 7;

impl FeatureHandler for CreateGroup {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ACCOUNT, Needs::Rank(ChatRank::Member), Audit::None);
    const COST: u64 = cost::WRITE;

    fn cost(&self) -> u64 {
        // One write each for the room, its join policy, the requester and the other members.
        let users = u64::try_from(self.people.len()).unwrap_or(u64::MAX);
        Self::COST.saturating_mul(users.saturating_add(3))
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let users = self.people.iter().filter_map(TextField::user);
        self.name.as_deref().map(TextField::name).into_iter().chain(users).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let own = context.new_group_id();
        let me = context.account();
        let begun = context.state().name(own).map(str::to_owned);
        if let Some(name) = &begun
            && context.state().membership(own, me).is_some()
        {
            // Everything is persisted. Another room may have claimed the name first.
            context.open(name.clone());
            return Ok(());
        }
        if context.state().is_deleted(own) {
            return Err(access::no_such_room_id());
        }

        let mut users = Vec::new();
        for whom in &self.people {
            let account = context.resolve_user(whom)?;
            if account != me && !users.contains(&account) {
                users.push(account);
            }
        }

        let is_private_room = self.name.is_some() && self.people.is_empty();
        if (users.is_empty() && !is_private_room) || users.len() > GROUP_MAX {
            let reason = text!(
                "group-size",
                "a group needs you and 1 to {max} other users",
                max = GROUP_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        users.insert(0, me);
        if let Some(name) = begun {
            // The creating server crashed before all writes were replicated.
            create(context, own, &name, self.name.is_none(), &users)?;
            context.rerun_when_settled();
            return Ok(());
        }

        let (room, name) = match &self.name {
            Some(name) => (context.room_of(name)?, name.clone()),
            None => free_name(context, &users)?,
        };
        if group_exists(context, room, &users) {
            context.open(name);
            return Ok(());
        }

        if !context.is_free(room) {
            // The requester may not be allowed to know of that room, so reveal nothing more.
            return Err((
                ErrorReason::NameTaken,
                text!(
                    "group-name-unavailable",
                    "{name} can't be created; choose another name",
                    name
                ),
            ));
        }

        if let Some(account) =
            users.iter().find(|account| **account != me && !context.can_add(**account))
        {
            return Err(unavailable(context, *account));
        }

        let room = if bug!(GroupsMeet) { room } else { own };
        create(context, room, &name, self.name.is_none(), &users)?;
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

pub(super) fn unavailable(context: &RequestContext<'_>, account: AccountId) -> Refusal {
    let reason = text!(
        "group-user-unavailable",
        "{nick} can't be added to a new group; ask them first, then invite them",
        nick = context.nick_of(account)
    );
    (ErrorReason::Forbidden, reason)
}

/// The first name derived from the members that is unused or already belongs to this group.
fn free_name(
    context: &mut RequestContext<'_>,
    users: &[AccountId],
) -> Result<(RoomId, String), Refusal> {
    let nicks: Vec<String> = users.iter().map(|account| context.nick_of(*account)).collect();
    for nth in 1..=NAMES_MAX {
        let name = name_of(&nicks, nth);
        let room = context.room_of(&name)?;
        let unreserved =
            context.state().check_unreserved(context.account(), &name, Naming::Explicit);
        if (context.is_free(room) && unreserved.is_ok()) || group_exists(context, room, users) {
            return Ok((room, name));
        }
    }

    Err((
        ErrorReason::Conflict,
        text!(
            "group-needs-name",
            "you already have many groups with these users; give this one a name"
        ),
    ))
}

pub(crate) fn group_members(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<GroupMembers> {
    if room.is_conversation() {
        let others = state
            .get(registers::conversation_members(room))?
            .into_iter()
            .filter(|member| *member != account);
        return Some(GroupMembers::new(
            room,
            others.map(|other| (other, state.display_name(other))).collect(),
        ));
    }

    let is_unnamed = match imported_direct::is_marked(state, room) {
        true => imported_direct::is_direct(state, room),
        false => generated_name(state, room)? == state.name(room)?,
    };
    let is_group = is_unnamed
        && RoomRules::of(state, room).door == Door::Invited
        && state.members(room).nth(GROUP_MAX + 1).is_none();
    if !is_group {
        return Some(GroupMembers::new(room, Vec::new()));
    }

    let others = state.members(room).filter(|member| *member != account);
    let others = others.filter_map(|other| Some((other, state.nick(other)?)));
    let others = others.chain(imported_direct::absent_members(state, room));
    Some(GroupMembers::new(room, others.take(GROUP_MAX).collect()))
}

/// Whether a room is listed with its members.
pub(crate) fn is_named_by_members(state: &ReplicatedState, room: RoomId) -> bool {
    room.is_conversation()
        || generated_name(state, room).is_some()
        || imported_direct::is_marked(state, room)
}

/// The first name of a group that was created without one.
pub(crate) fn generated_name(state: &ReplicatedState, room: RoomId) -> Option<String> {
    state.get(registers::generated_name(room)).map(str::to_owned)
}

/// A name for the `nth` group of these users. A room name has one text direction, so nicknames in
/// the opposite direction to earlier ones are omitted.
pub(crate) fn name_of(nicks: &[String], nth: usize) -> String {
    let end = if nth == 1 { String::new() } else { format!("-{nth}") };
    let max = ROOM_CHARS_MAX - SUFFIX_CHARS - end.len();
    let mut name = String::new();
    for nick in nicks {
        let before = if name.is_empty() { String::new() } else { format!("{name}-") };
        let longer: String = before.chars().chain(nick.chars()).take(max).collect();
        if check_direction(&format!("{longer}{end}")).is_ok() {
            name = longer;
        }
    }
    let name = if name.is_empty() { "group" } else { &name };
    format!("{name}{end}")
}

/// Whether the requester created a group of that name with exactly these members.
fn group_exists(context: &RequestContext<'_>, room: RoomId, users: &[AccountId]) -> bool {
    let state = context.state();
    let wanted: BTreeSet<AccountId> = users.iter().copied().collect();
    state.rank(room, context.account()) == Rank::Founder
        && RoomRules::of(state, room).door == Door::Invited
        && state.members(room).eq(wanted)
}

fn create(
    context: &mut RequestContext<'_>,
    room: RoomId,
    name: &str,
    is_name_generated: bool,
    users: &[AccountId],
) -> Result<(), Refusal> {
    context.require_changes_enabled()?;
    context.create_room(room, name)?;
    // Its ID already makes it private, but older servers do not know that.
    policy::make_private(context, room)?;

    // Until every server is upgraded, it becomes an ordinary private room.
    if is_name_generated
        && generated_name(context.state(), room).is_none()
        && context.has_feature(GENERATED_NAME)
    {
        // It is a direct message to several people.
        users.iter().try_for_each(|account| notify_all_by_default(context, *account, room))?;
        context.change(registers::generated_name(room), &name)?;
    }

    // The requester is first in the list and is added last. Writes replicate in order, so wherever
    // the requester is a member the group is complete.
    for account in users.iter().rev() {
        if context.state().membership(room, *account).is_none() {
            context.add_member(room, *account)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn group_name_joins_nicknames_up_to_length_limit() {
        let nicks = ["ann", "bob", "cid"].map(String::from);
        assert_eq!(name_of(&nicks, 1), "ann-bob-cid");
        assert_eq!(name_of(&nicks, 12), "ann-bob-cid-12");
        let long = name_of(&["ä".repeat(40), "b".repeat(40)], 7);
        assert_eq!((long.chars().count(), long.ends_with("b-7")), (57, true));
    }

    #[test]
    fn group_name_has_one_text_direction() {
        let of = |nicks: &[&str]| {
            let nicks: Vec<String> = nicks.iter().copied().map(String::from).collect();
            [1, 2].map(|nth| name_of(&nicks, nth))
        };
        assert_eq!(of(&["ann", "שלום", "bob"]), ["ann-bob", "ann-bob-2"]);
        assert_eq!(of(&["שלום", "ann", "דנה"]), ["שלום-דנה", "שלום-דנה-2"]);
        assert_eq!(of(&["שלוםann"]), ["group", "group-2"]);
    }
}

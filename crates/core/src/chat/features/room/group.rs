//! Creates a *group* in one step: a private room with the given members. A group that is created
//! without a name gets a generated one, such as `ann-bob-cid`, and clients show its members instead
//! of that name. Group conversations, whose members never change, are in `conversation.rs`.
//!
//! Other rooms derive their ID from their name, but a group gets a secret ID. Otherwise two groups
//! of the same name, created concurrently or on two sides of a partition, would merge and expose
//! each other's messages. So would a join by that name on a server that does not know the group
//! yet.
//!
//! The response waits until the servers that are linked to this one have received the group. If the
//! requester moved to another server earlier and posted to the group's name, they would create a
//! public room there.
//!
//! A user can't be added to a group by someone whom they have blocked. The refusal does not give
//! this reason, but must name the user so that the requester knows whom to leave out.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::group::{CreateGroup, GROUP_MAX, GroupMembers};

use super::naming::{name_taken, room_named};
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
/// A generated name leaves this many characters free, for the suffix that tells rooms of the same
/// name apart.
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
        let name = self.name.as_deref().map(TextField::name);
        name.into_iter().chain(users).collect()
    }

    /// The first run writes the group. The request runs again once the linked servers have the
    /// writes, and then opens the group.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // Every run and retry of this request gets the same ID, so it finds what an earlier one has
        // written.
        let group_id = context.new_group_id();
        let written_name = context.state().name(group_id).map(str::to_owned);

        // The requester's join is the last write, so a group that has it is complete.
        if let Some(name) = &written_name
            && context.state().membership(group_id, context.account()).is_some()
        {
            // The group's current name may differ from the requested one, if another room claimed
            // that first.
            context.open(name.clone());
            return Ok(());
        }
        if context.state().is_deleted(group_id) {
            return Err(access::no_such_room_id());
        }

        let users = resolve_members(self, context)?;
        let is_name_generated = self.name.is_none();
        if let Some(name) = written_name {
            // Only a part of the group exists: its server crashed before all writes were
            // replicated.
            write_group(context, group_id, &name, is_name_generated, &users)?;
            context.rerun_when_settled();
            return Ok(());
        }

        // `named_room` is the room that has the name, or else an unused ID.
        let (named_room, name) = match &self.name {
            Some(name) => (current_holder(context, name)?, name.clone()),
            None => generate_name(context, &users)?,
        };
        if is_requested_group(context, named_room, &users) {
            context.open(name);
            return Ok(());
        }
        check_creatable(context, named_room, &name, &users)?;

        let room = if bug!(GroupsMeet) { named_room } else { group_id };
        write_group(context, room, &name, is_name_generated, &users)?;
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

/// The members of the requested group, without duplicates. The requester comes first.
fn resolve_members(
    request: &CreateGroup,
    context: &RequestContext<'_>,
) -> Result<Vec<AccountId>, Refusal> {
    let requester = context.account();
    let mut users = Vec::new();
    for user in &request.people {
        let account = context.resolve_user(user)?;
        if account != requester && !users.contains(&account) {
            users.push(account);
        }
    }

    // A named group may start with only its creator. That is how a private room is created.
    let is_private_room = request.name.is_some() && request.people.is_empty();
    if (users.is_empty() && !is_private_room) || users.len() > GROUP_MAX {
        let reason =
            text!("group-size", "a group needs you and 1 to {max} other users", max = GROUP_MAX);
        return Err((ErrorReason::Invalid, reason));
    }

    users.insert(0, requester);
    Ok(users)
}

/// The room that has this name now, or else the ID that a new public room would get. A renamed room
/// is still found by its former names, but a new room can take them.
fn current_holder(context: &mut RequestContext<'_>, name: &str) -> Result<RoomId, Refusal> {
    let found = context.room_of(name)?;
    let is_former_name =
        context.state().name(found).is_some() && room_named(context, name).is_none();
    Ok(if is_former_name { context.state().next_id_for(name) } else { found })
}

/// Checks that `name`, which resolves to `named_room`, is free, and that the requester can add all
/// the users.
fn check_creatable(
    context: &RequestContext<'_>,
    named_room: RoomId,
    name: &str,
    users: &[AccountId],
) -> Result<(), Refusal> {
    if !context.is_free(named_room) {
        return Err(name_taken(name));
    }

    for &account in users {
        if account != context.account() && !context.can_add(account) {
            return Err(user_unavailable(context, account));
        }
    }
    Ok(())
}

/// The refusal for a user whom the requester can't add to a group. It does not say why.
pub(super) fn user_unavailable(context: &RequestContext<'_>, account: AccountId) -> Refusal {
    let reason = text!(
        "group-user-unavailable",
        "{nick} can't be added to a new group; ask them first, then invite them",
        nick = context.nick_of(account)
    );
    (ErrorReason::Forbidden, reason)
}

/// Tries the names `ann-bob`, `ann-bob-2` and so on, until one is unused or already belongs to the
/// requested group. Returns the room ID to which that name resolves, and the name.
fn generate_name(
    context: &mut RequestContext<'_>,
    users: &[AccountId],
) -> Result<(RoomId, String), Refusal> {
    let nicks: Vec<String> = users.iter().map(|account| context.nick_of(*account)).collect();
    for nth in 1..=NAMES_MAX {
        let name = name_of(&nicks, nth);
        let room = context.room_of(&name)?;
        // A private room reserves its names, even after it is renamed or deleted.
        let is_reserved =
            context.state().check_unreserved(context.account(), &name, Naming::Explicit).is_err();
        let is_unused = context.is_free(room) && !is_reserved;
        if is_unused || is_requested_group(context, room, users) {
            return Ok((room, name));
        }
    }

    let reason = text!(
        "group-needs-name",
        "you already have many groups with these users; give this one a name"
    );
    Err((ErrorReason::Conflict, reason))
}

/// The update with the members that the clients of `account` show instead of a group's name. It
/// leaves out `account` itself. The list is empty if the group has become an ordinary room. Returns
/// `None` for a room that was never named by its members.
pub(crate) fn group_members(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<GroupMembers> {
    if room.is_conversation() {
        let others = state
            .get(registers::conversation_members(room))?
            .into_iter()
            .filter(|member| *member != account)
            .map(|member| (member, state.display_name(member)));
        return Some(GroupMembers::new(room, others.collect()));
    }

    // A room that was imported as a direct conversation is named by its members too. Like a group
    // with a generated name, it becomes an ordinary room when it is renamed.
    let is_unnamed = if imported_direct::is_marked(state, room) {
        imported_direct::is_direct(state, room)
    } else {
        let generated = generated_name(state, room)?;
        generated == state.name(room)?
    };
    // A group is private, and has at most its creator and `GROUP_MAX` others.
    let is_still_group = is_unnamed
        && RoomRules::of(state, room).door == Door::Invited
        && state.members(room).nth(GROUP_MAX + 1).is_none();
    if !is_still_group {
        return Some(GroupMembers::new(room, Vec::new()));
    }

    // An imported group also lists its imported members for whom no account is in the room.
    let others = state
        .members(room)
        .filter(|member| *member != account)
        .filter_map(|member| Some((member, state.nick(member)?)))
        .chain(imported_direct::absent_members(state, room))
        .take(GROUP_MAX);
    Some(GroupMembers::new(room, others.collect()))
}

/// Whether a room's entry in the conversation list comes with [`GroupMembers`].
pub(crate) fn is_named_by_members(state: &ReplicatedState, room: RoomId) -> bool {
    room.is_conversation()
        || generated_name(state, room).is_some()
        || imported_direct::is_marked(state, room)
}

/// The name that was generated for a group that was created without one. The group may have been
/// renamed since.
pub(crate) fn generated_name(state: &ReplicatedState, room: RoomId) -> Option<String> {
    state.get(registers::generated_name(room)).map(str::to_owned)
}

/// The name for the `nth` group of these users, counting from 1: `ann-bob`, then `ann-bob-2`. It is
/// cut off at the length limit. A room name has one text direction, so nicknames in the opposite
/// direction to earlier ones are omitted.
pub(crate) fn name_of(nicks: &[String], nth: usize) -> String {
    let number = if nth == 1 { String::new() } else { format!("-{nth}") };
    let chars_max = ROOM_CHARS_MAX - SUFFIX_CHARS - number.len();

    let mut name = String::new();
    for nick in nicks {
        let prefix = if name.is_empty() { String::new() } else { format!("{name}-") };
        let extended: String = prefix.chars().chain(nick.chars()).take(chars_max).collect();
        if check_direction(&format!("{extended}{number}")).is_ok() {
            name = extended;
        }
    }

    let name = if name.is_empty() { "group" } else { &name };
    format!("{name}{number}")
}

/// Whether `room` is a private room that the requester founded, and has exactly these members.
fn is_requested_group(context: &RequestContext<'_>, room: RoomId, users: &[AccountId]) -> bool {
    let state = context.state();
    let wanted: BTreeSet<AccountId> = users.iter().copied().collect();
    state.rank(room, context.account()) == Rank::Founder
        && RoomRules::of(state, room).door == Door::Invited
        && state.members(room).eq(wanted)
}

/// Writes the room, its join policy and its members. This also completes a group of which only a
/// part was written.
fn write_group(
    context: &mut RequestContext<'_>,
    room: RoomId,
    name: &str,
    is_name_generated: bool,
    users: &[AccountId],
) -> Result<(), Refusal> {
    context.require_changes_enabled()?;
    context.create_room(room, name)?;
    // A group's ID already makes it private, but older servers do not know that.
    policy::make_private(context, room)?;

    // Record that the name is generated. While some server is too old for that register, an unnamed
    // group becomes an ordinary private room.
    if is_name_generated
        && generated_name(context.state(), room).is_none()
        && context.has_feature(GENERATED_NAME)
    {
        // An unnamed group is like a direct conversation with several people, so every message
        // notifies them.
        for account in users {
            notify_all_by_default(context, *account, room)?;
        }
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
        let first_two_names = |nicks: &[&str]| {
            let nicks: Vec<String> = nicks.iter().copied().map(String::from).collect();
            [1, 2].map(|nth| name_of(&nicks, nth))
        };
        assert_eq!(first_two_names(&["ann", "שלום", "bob"]), ["ann-bob", "ann-bob-2"]);
        assert_eq!(first_two_names(&["שלום", "ann", "דנה"]), ["שלום-דנה", "שלום-דנה-2"]);
        assert_eq!(first_two_names(&["שלוםann"]), ["group", "group-2"]);
    }
}

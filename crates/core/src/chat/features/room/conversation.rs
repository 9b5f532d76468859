//! Opens and starts group conversations, which are direct messages between three or more users.
//!
//! A conversation is stored as a private room, so that IRC and older clients can use it. The room's
//! ID is derived from the members, and marks the room as a conversation. The room has no founder
//! and no moderators, so nobody has the permissions that could change it.
//!
//! Those clients also need a name for the room, such as `ann-bob-cid-123456789012345`. After the
//! nicknames come ten *secret digits*, so that outsiders can't derive the name and probe whether it
//! is taken. The last five are *check digits*, by which every server recognizes a conversation's
//! name, even if it doesn't have that conversation.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::group::OpenGroupConversation;

use super::group::{CreateGroup, GROUP_MAX, name_of, user_unavailable};
use crate::bugs::bug;
use crate::chat::access::direct::check_can_converse;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::{self, CONVERSATION};
use crate::chat::state::SECRET_DIGITS;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::check_direction;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// The maximum number of characters that the nicknames take in a conversation's name.
const NICKS_CHARS_MAX: usize = 40;

impl FeatureHandler for OpenGroupConversation {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ACCOUNT, Needs::Rank(ChatRank::Member), Audit::None);
    const COST: u64 = CreateGroup::COST;

    fn cost(&self) -> u64 {
        as_private_room(self).cost()
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        self.people.iter().filter_map(TextField::user).collect()
    }

    /// Opens the conversation if it is complete. Otherwise, writes what is missing, which is
    /// everything for a new conversation and the rest after a crash. The request then runs again,
    /// and opens it.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.has_feature(CONVERSATION) {
            // Some server is too old for conversations.
            return as_private_room(self).execute(context);
        }

        let requester = context.account();
        let others = self.people.iter().map(|user| context.resolve_user(user));
        let members: BTreeSet<AccountId> =
            others.chain([Ok(requester)]).collect::<Result<_, _>>()?;
        // `GROUP_MAX` doesn't count the requester.
        if !(3..=GROUP_MAX + 1).contains(&members.len()) {
            let reason = text!(
                "conversation-size",
                "a group conversation needs you and 2 to {max} other users",
                max = GROUP_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        let room = RoomId::conversation(&members);
        let state = context.state();
        let has_never_joined = |account: &AccountId| state.membership(room, *account).is_none();
        let newcomers: Vec<_> = members.iter().copied().filter(has_never_joined).collect();
        if newcomers.is_empty()
            && let Some(name) = state.name(room)
        {
            context.open(name.to_owned());
            return Ok(());
        }

        check_members(context, &members, &newcomers)?;
        // A new conversation counts towards the limit on how many a user can start.
        context.charge_conversation(room)?;

        // This write comes first, because it keeps servers out of the cluster that are too old for
        // conversations. They would treat the room's creator as its founder.
        context.change(registers::conversation_members(room), &members)?;
        context.create_room(room, &conversation_name(context, room, &members))?;
        for account in newcomers {
            context.write_join(room, account)?;
        }
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

/// Checks that the requester can add the `newcomers`, who are the `members` that have not joined
/// yet, and that all members are allowed to write to each other.
fn check_members(
    context: &RequestContext<'_>,
    members: &BTreeSet<AccountId>,
    newcomers: &[AccountId],
) -> Result<(), Refusal> {
    let state = context.state();
    let requester = context.account();
    for &account in newcomers {
        // A visitor has no account, so their membership can't be stored.
        let can_be_added =
            account == requester || (context.can_add(account) && !state.is_visitor(account));
        if !can_be_added {
            return Err(user_unavailable(context, account));
        }
    }

    // Each pair is checked once. An external member can only write to users who share a room.
    for one in members {
        for other in members.range(one..) {
            check_can_converse(state, context.clock_ms(), *one, *other)?;
        }
    }
    Ok(())
}

/// The equivalent request for an ordinary private room.
fn as_private_room(request: &OpenGroupConversation) -> CreateGroup {
    CreateGroup { name: None, people: request.people.clone() }
}

/// The name of a conversation's room: the nicknames, the secret digits and the check digits.
fn conversation_name(
    context: &RequestContext<'_>,
    room: RoomId,
    members: &BTreeSet<AccountId>,
) -> String {
    let sorted_nicks: BTreeSet<_> = members.iter().map(|member| context.nick_of(*member)).collect();
    let sorted_nicks: Vec<_> = sorted_nicks.into_iter().collect();
    // The name of these users' first group is just their nicknames, without a number.
    let joined_nicks: String = name_of(&sorted_nicks, 1).chars().take(NICKS_CHARS_MAX).collect();

    // The secret digits are the last ten of a hash that only the cluster's servers can compute.
    let secret = context.token_key().sign("chatty 1 names of conversations", &room.to_bytes());
    let secret_digits = format!("{:010}", secret % 10_000_000_000);
    let number = with_check_digits(context.token_key(), &secret_digits);

    // Right-to-left nicknames together with the number can break the rule that a name has one
    // text direction.
    let name = format!("{joined_nicks}-{number}");
    if check_direction(&name).is_ok() { name } else { format!("group-{number}") }
}

/// Appends the five check digits to the secret `digits`.
fn with_check_digits(key: &TokenKey, digits: &str) -> String {
    let check = key.sign("chatty 7 check digits of conversations", digits.as_bytes());
    format!("{digits}{:05}", check % 100_000)
}

/// Checks that the name for a new room is not the name of a conversation. During a partition or
/// after a restore, a server may not have that conversation, and a message to it would otherwise
/// create a public room.
pub(crate) fn check_not_of_conversation(key: &TokenKey, name: &str) -> Result<(), Refusal> {
    let number = name.rsplit('-').next().unwrap_or_default();
    let secret_digits = number.get(..SECRET_DIGITS);
    let is_of_conversation =
        secret_digits.is_some_and(|digits| with_check_digits(key, digits) == number);
    if !is_of_conversation || bug!(LostNameIsFree) {
        return Ok(());
    }

    let reason = text!(
        "conversation-unknown",
        "this server doesn't have that group conversation; start it again by choosing its members"
    );
    Err((ErrorReason::NameTaken, reason))
}

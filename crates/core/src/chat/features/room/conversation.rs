//! Group conversations: direct messages between three or more users.
//!
//! A conversation is stored as a private room, so that IRC and released clients can use it. The
//! room's ID is derived from the members, and marks the room as a conversation. The room has no
//! founder and no moderators, so nobody has the permissions that could change it.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::group::OpenGroupConversation;

use super::group::{CreateGroup, GROUP_MAX, name_of, unavailable};
use crate::bugs::bug;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::{self, CONVERSATION};
use crate::chat::state::SECRET_DIGITS;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::check_direction;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// How many characters of the members' nicknames a conversation's name starts with.
const NICKS_CHARS_MAX: usize = 40;

impl FeatureHandler for OpenGroupConversation {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ACCOUNT, Needs::Rank(ChatRank::Member), Audit::None);
    const COST: u64 = CreateGroup::COST;

    fn cost(&self) -> u64 {
        as_room(self).cost()
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        self.people.iter().filter_map(TextField::user).collect()
    }

    /// Runs again after its writes, and completes what a crash has interrupted.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.has_feature(CONVERSATION) {
            // Some server is too old for conversations.
            return as_room(self).execute(context);
        }

        let me = context.account();
        let others = self.people.iter().map(|whom| context.resolve_user(whom));
        let members: BTreeSet<AccountId> = others.chain([Ok(me)]).collect::<Result<_, _>>()?;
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
        let is_missing = |account: &AccountId| state.membership(room, *account).is_none();
        let missing: Vec<_> = members.iter().copied().filter(is_missing).collect();
        if missing.is_empty()
            && let Some(name) = state.name(room)
        {
            context.open(name.to_owned());
            return Ok(());
        }

        let is_available = |account: AccountId| {
            account == me || (context.can_add(account) && !state.is_visitor(account))
        };
        if let Some(account) = missing.iter().find(|account| !is_available(**account)) {
            return Err(unavailable(context, *account));
        }

        for one in &members {
            for other in members.range(one..) {
                state.check_can_converse(*one, *other)?;
            }
        }
        context.charge_conversation(room)?;

        // This comes first, because it keeps out the servers that would give the room a founder.
        context.change(registers::conversation_members(room), &members)?;
        context.create_room(room, &name(context, room, &members))?;
        for account in missing {
            context.write_join(room, account)?;
        }
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

/// The equivalent request for an ordinary private room.
fn as_room(request: &OpenGroupConversation) -> CreateGroup {
    CreateGroup { name: None, people: request.people.clone() }
}

/// The room's name, for clients that need one: nicknames, followed by a secret number. Outsiders
/// can't derive the number, so they can't probe whether the name is taken.
fn name(context: &RequestContext<'_>, room: RoomId, members: &BTreeSet<AccountId>) -> String {
    let nicks: BTreeSet<_> = members.iter().map(|member| context.nick_of(*member)).collect();
    let nicks: Vec<_> = nicks.into_iter().collect();
    let start: String = name_of(&nicks, 1).chars().take(NICKS_CHARS_MAX).collect();

    let secret = context.token_key().sign("chatty 1 names of conversations", &room.to_bytes());
    let secret_digits = format!("{:010}", secret % 10_000_000_000);
    let number = with_check_digits(context.token_key(), &secret_digits);

    let name = format!("{start}-{number}");
    if check_direction(&name).is_ok() { name } else { format!("group-{number}") }
}

/// Appends five digits by which any server of this cluster can recognise a conversation's name.
fn with_check_digits(key: &TokenKey, digits: &str) -> String {
    let check = key.sign("chatty 7 check digits of conversations", digits.as_bytes());
    format!("{digits}{:05}", check % 100_000)
}

/// Refuses a conversation's name for a room. During a partition or after a restore, a server may
/// not have that conversation, and a message to it would otherwise create a public room.
pub(crate) fn check_not_of_conversation(key: &TokenKey, name: &str) -> Result<(), Refusal> {
    let number = name.rsplit('-').next().unwrap_or_default();
    let is_of_conversation =
        number.get(..SECRET_DIGITS).is_some_and(|digits| with_check_digits(key, digits) == number);
    if !is_of_conversation || bug!(LostNameIsFree) {
        return Ok(());
    }

    let reason = text!(
        "conversation-unknown",
        "this server doesn't have that group conversation; start it again by choosing its members"
    );
    Err((ErrorReason::NameTaken, reason))
}

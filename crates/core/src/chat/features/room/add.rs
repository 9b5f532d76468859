//! Adds a user to a room. Unlike an admission, it makes them a member at once.
//!
//! It writes who added them, which also identifies a retry, and then an ordinary join. A concurrent ban or deletion
//! therefore overrides it as it does any join.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::add::{
    AddMember, AddedBy, FindMentionedOutsiders, MentionedOutsiders,
};

use crate::bugs::bug;
use crate::chat::access::{Denied, Permission};
use crate::chat::author::Author;
use crate::chat::features::moderation::admit::{check_admissible, not_addable};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers::ADDED;
use crate::chat::sessions::messages::mentions::{at_mentions, mentioned_groups};
use crate::chat::state::ReplicatedState;
use crate::chat::{access, registers};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::{GROUP_MENTIONS_MAX, TEXT_BYTES_MAX};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::wire::session::ErrorReason;

impl FeatureHandler for AddMember {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::AddMember, |request| request.room),
        Audit::One(&[AuditAction::UserAdded]),
    );
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        TextField::user(&self.user).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = self.room;
        let account = context.resolve_user(&self.user)?;
        check_addable(context, room, account)?;

        // Only a moderator gets here, and their admission lifts it.
        if context.access().is_address_banned(context.clock_ms(), room, account) {
            let by = Author::without_session(context.account());
            context.change_as(by, registers::admission(room, account), &())?;
        }

        context.change(registers::added(room, account), &())?;
        context.write_join(room, account)?;
        context.done();
        Ok(())
    }

    /// Writes the join if a crash lost it. A user who has left or was removed since stays out.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let lacks_join = context.resolve_user(&self.user).is_ok_and(|account| {
            added_at(context.state(), self.room, account) >= context.applied_change()
                && !context.has_written(&RegisterKey::Member(self.room, account))
        });
        if lacks_join || bug!(AddedAgain) {
            return self.execute(context);
        }

        context.done();
        Ok(())
    }
}

fn added_at(state: &ReplicatedState, room: RoomId, account: AccountId) -> Option<Key> {
    state.winner(&registers::added(room, account).raw())
}

/// Checks that the requester can add this user. The reasons that they may not know share one refusal.
fn check_addable(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let nick = context.nick_of(account);
    let is_moderator = context.authorize(room, Permission::LetIn).is_ok();
    if is_moderator || state.is_member(room, account) {
        check_admissible(context, room, account)?;
    }

    if state.is_member(room, account) {
        // The requester may have seen them leave. Another join could undo a kick that is on its way here.
        let reason =
            text!("rooms-add-syncing", "this server is still syncing recent changes; try again");
        return Err((ErrorReason::Busy, reason));
    }

    if state.is_visitor(account) || !context.has_feature(ADDED) {
        let reason = text!(
            "rooms-add-must-join",
            "{nick} has to join by themselves; invite them instead",
            nick
        );
        return Err((ErrorReason::JoinFirst, reason));
    }

    if !is_moderator && let Err(denied) = access::check_entry(state, account, room, "") {
        return Err(match denied {
            Denied::Full => (
                ErrorReason::RoomFull,
                text!("rooms-add-full", "the room is full; ask a moderator to add {nick}", nick),
            ),
            _ => (
                ErrorReason::OpsOnly,
                text!("rooms-add-key", "the room has a key; ask a moderator to add {nick}", nick),
            ),
        });
    }

    let is_kept_out = access::removal_of(state, now_ms, account, room).is_some()
        || context.check_access_of(account, room, Permission::Join).is_err();
    if (is_kept_out && !is_moderator) || !context.can_add(account) {
        return Err(not_addable(context, account));
    }
    Ok(())
}

pub(crate) fn added_by(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<AddedBy> {
    let by = state.author(registers::added(room, account))?;
    let added = added_at(state, room, account)?;
    let (joined, _) = state.membership(room, account)?;
    let is_current = joined.origin == added.origin && joined.seq.checked_sub(1) == Some(added.seq);
    Some(AddedBy::new(room, state.nick(by).filter(|_| is_current).map(|nick| (by, nick))))
}

impl FeatureHandler for FindMentionedOutsiders {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::AddMember, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let users = at_mentions(&self.text, |name| state.account(name));
        let members = mentioned_groups(&self.text, state, context.account())
            .into_iter()
            .flat_map(|name| state.user_group_members(name));
        let members: BTreeSet<_> = members.filter(|member| !users.contains(member)).collect();
        let users = users
            .into_iter()
            .chain(members.into_iter().take(GROUP_MENTIONS_MAX))
            .filter(|account| !state.is_member(self.room, *account) && !state.is_visitor(*account))
            .map(|account| (account, context.nick_of(account)));
        let outsiders = MentionedOutsiders::new(self.room, users.collect());
        context.respond::<Self>(&outsiders);
        Ok(())
    }
}

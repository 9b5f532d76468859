//! Adds another user to a room, and finds the users whom a message mentions but who are not in its
//! room, so that the author can add them.
//!
//! *Adding* makes the user a member at once. An *admission*, in contrast, is a moderator's stored
//! invitation, and only allows the user to join.
//!
//! [`AddMember`] writes two events. The first sets the `added` register, which records who added
//! the user, and by which a retry is recognized. The second is an ordinary join, so a concurrent
//! ban or deletion overrides it as it does any join.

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

        // A new account is kept out if a user at the same network address was banned. An admission
        // lifts that. `check_addable` has already refused such a user unless the requester is a
        // moderator.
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
            // The key of the first attempt's event. An unwritten register is `None`, which is less.
            let first_attempt = context.applied_change();
            let was_added = added_at(context.state(), self.room, account) >= first_attempt;
            let has_membership_changed =
                context.has_written(&RegisterKey::Member(self.room, account));
            was_added && !has_membership_changed
        });
        if lacks_join || bug!(AddedAgain) {
            return self.execute(context);
        }

        context.done();
        Ok(())
    }
}

/// The key of the event that last recorded that a user was added to a room, if there is one.
fn added_at(state: &ReplicatedState, room: RoomId, account: AccountId) -> Option<Key> {
    state.winner(&registers::added(room, account).raw())
}

/// Checks that the requester can add this user. Reasons that the requester must not learn, such as
/// that the user has blocked them, all give the same refusal.
fn check_addable(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let nick = context.nick_of(account);
    let is_moderator = context.authorize(room, Permission::LetIn).is_ok();

    // This refuses a user who is banned or already a member. It names the reason, so for a
    // non-member only a moderator may hear it.
    if is_moderator || state.is_member(room, account) {
        check_admissible(context, room, account)?;
    }

    if state.is_member(room, account) {
        // `check_admissible` passes a member only while this server lacks events that the requester
        // has seen. The user may have left, but another join could also undo a kick that is on its
        // way here.
        let reason =
            text!("rooms-add-syncing", "this server is still syncing recent changes; try again");
        return Err((ErrorReason::Busy, reason));
    }

    // A visitor has no account, so their membership can't be stored. Nor can anyone be added while
    // some server is too old for the `added` register.
    if state.is_visitor(account) || !context.has_feature(ADDED) {
        let reason = text!(
            "rooms-add-must-join",
            "{nick} has to join by themselves; invite them instead",
            nick
        );
        return Err((ErrorReason::JoinFirst, reason));
    }

    // Only a moderator can get the user past the room's member limit or its key.
    let no_key = "";
    if !is_moderator && let Err(denied) = access::check_entry(state, account, room, no_key) {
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

    // A moderator can add a user who was kicked or couldn't join alone. Nobody can add a user for
    // whom `can_add` fails, such as one who has blocked the requester.
    let is_kept_out = access::removal_of(state, now_ms, account, room).is_some()
        || context.check_access_of(account, room, Permission::Join).is_err();
    if (is_kept_out && !is_moderator) || !context.can_add(account) {
        return Err(not_addable(context, account));
    }
    Ok(())
}

/// The update that tells a user who added them to a room, or `None` if they were never added. The
/// update names nobody if they have joined or left since.
pub(crate) fn added_by(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<AddedBy> {
    let adder = state.author(registers::added(room, account))?;
    let added_key = added_at(state, room, account)?;
    let (membership_key, _) = state.membership(room, account)?;

    // The join that `AddMember` writes is the very next event in the same server's log.
    let is_join_from_adding = membership_key.origin == added_key.origin
        && membership_key.seq.checked_sub(1) == Some(added_key.seq);
    let adder_nick = if is_join_from_adding { state.nick(adder) } else { None };
    Some(AddedBy::new(room, adder_nick.map(|nick| (adder, nick))))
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
        let mentioned_by_name = at_mentions(&self.text, state, context.account(), |_| true);
        let mentioned_by_group: BTreeSet<_> =
            mentioned_groups(&self.text, state, context.account())
                .into_iter()
                .flat_map(|group| state.user_group_members(group))
                .filter(|account| !mentioned_by_name.contains(account))
                .collect();

        // Visitors are left out, because they have no account and can't be added.
        let users = mentioned_by_name
            .into_iter()
            .chain(mentioned_by_group.into_iter().take(GROUP_MENTIONS_MAX))
            .filter(|account| !state.is_member(self.room, *account) && !state.is_visitor(*account))
            .map(|account| (account, context.nick_of(account)));
        let outsiders = MentionedOutsiders::new(self.room, users.collect());
        context.respond::<Self>(&outsiders);
        Ok(())
    }
}

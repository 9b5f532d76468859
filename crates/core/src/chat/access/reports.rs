//! Decides who receives a report, with which a user complains about a message.
//!
//! The reporter picks the [`Recipients`] from the [`choices`] on offer: the room's moderators, the
//! chat's administrators, or both. The owner counts as an administrator. The reported user never
//! receives the report, whatever their role.
//!
//! A report's [`Route`] stores that choice with the message's room and author, but names no users.
//! [`receives`] applies it to the current roles, so an open report can lose all its recipients. It
//! then returns to its reporter ([`is_returned`]).

use chatty_protocol::features::moderation::reports::Recipients;

use super::{Permission, check_permission, is_public, is_removed};
use crate::bugs::bug;
use crate::chat::state::ReplicatedState;
use crate::chat::state::reports::{OpenReport, Route};
use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};

/// Whether a user can act on reports in a room: the room exists, and they can delete anyone's
/// messages in it.
fn is_moderator(state: &ReplicatedState, now_ms: u64, user: AccountId, room: RoomId) -> bool {
    let room_exists = state.name(room).is_some();
    let uncommitted_removal = None;
    let permission = Permission::DeleteMessages;
    room_exists
        && check_permission(state, now_ms, user, room, uncommitted_removal, permission).is_ok()
}

/// Whether a report of a message by `author` is about `user`. It is if `author` is the user's
/// account, an imported identity of theirs, or a bot that they run.
fn is_reported(state: &ReplicatedState, user: AccountId, author: AccountId) -> bool {
    state.is_author(user, author)
        || (state.person_behind(author) == Some(user) && !bug!(BotReportedToItsPerson))
}

/// Whether a user now receives the reports with this route. `acts_as_administrator` is whether they
/// can use the role of an administrator or of the owner.
pub(crate) fn receives(
    state: &ReplicatedState,
    now_ms: u64,
    user: AccountId,
    acts_as_administrator: bool,
    route: Route,
) -> bool {
    let Route { room, author, recipients } = route;
    let receives_as_administrator = acts_as_administrator && recipients != Recipients::Moderators;
    let receives_as_moderator =
        || recipients != Recipients::Administrators && is_moderator(state, now_ms, user, room);
    !is_reported(state, user, author) && (receives_as_administrator || receives_as_moderator())
}

/// Whether a report has returned to its reporter, because nobody else receives it any more. Removed
/// accounts, such as deleted or suspended ones, don't count as recipients.
pub(crate) fn is_returned(state: &ReplicatedState, now_ms: u64, report: &OpenReport) -> bool {
    let mut candidates = state.administrators().chain(state.members(report.route.room));
    let has_recipient = candidates.any(|user| {
        user != report.reporter
            && receives(state, now_ms, user, state.can_administer(user), report.route)
            && !is_removed(state, now_ms, user)
    });
    !has_recipient && !bug!(ReportStranded)
}

/// The recipients that a user can choose for a report of a message, with the default first. A
/// choice is only offered if it reaches someone other than the reporter and the reported user.
pub(crate) fn choices(
    state: &ReplicatedState,
    now_ms: u64,
    reporter: AccountId,
    message: Identity,
) -> Vec<Recipients> {
    let Identity { room, account: author, .. } = message;
    let can_receive = |user: AccountId| {
        user != reporter && !is_reported(state, user, author) && !is_removed(state, now_ms, user)
    };
    let has_moderator = state
        .members(room)
        .any(|user| is_moderator(state, now_ms, user, room) && can_receive(user));
    let has_administrator = state.administrators().any(can_receive);

    match (has_moderator, has_administrator) {
        // Administrators can read a public room anyway, so they are included by default. Anywhere
        // else, they only receive the message if the reporter chooses them.
        (true, true) if is_public(state, room) => {
            vec![Recipients::Both, Recipients::Administrators]
        }
        (true, true) => vec![Recipients::Moderators, Recipients::Administrators],
        (true, false) => vec![Recipients::Moderators],
        (false, true) => vec![Recipients::Administrators],
        (false, false) => Vec::new(),
    }
}

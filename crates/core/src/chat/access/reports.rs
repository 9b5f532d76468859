//! Who receives a user's report of a message: the room's moderators, the chat's administrators, or
//! both. The user who is reported never does.

use chatty_protocol::features::moderation::reports::Recipients;

use super::{Permission, check_permission, is_public, is_removed};
use crate::bugs::bug;
use crate::chat::state::ReplicatedState;
use crate::chat::state::reports::{OpenReport, Route};
use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};

fn is_moderator(state: &ReplicatedState, now_ms: u64, user: AccountId, room: RoomId) -> bool {
    state.name(room).is_some()
        && check_permission(state, now_ms, user, room, None, Permission::DeleteMessages).is_ok()
}

/// Whether a report about `author` concerns this user, who wrote the message or runs its bot.
fn is_reported(state: &ReplicatedState, user: AccountId, author: AccountId) -> bool {
    state.is_author(user, author)
        || (state.person_behind(author) == Some(user) && !bug!(BotReportedToItsPerson))
}

/// Whether a user receives a report now. `administers` is whether they act as an administrator.
pub(crate) fn receives(
    state: &ReplicatedState,
    now_ms: u64,
    user: AccountId,
    administers: bool,
    route: Route,
) -> bool {
    let Route { room, author, recipients } = route;
    let as_administrator = administers && recipients != Recipients::Moderators;
    let as_moderator =
        || recipients != Recipients::Administrators && is_moderator(state, now_ms, user, room);
    !is_reported(state, user, author) && (as_administrator || as_moderator())
}

/// Whether a report has come back to its reporter, because nobody else receives it any more.
pub(crate) fn is_returned(state: &ReplicatedState, now_ms: u64, report: &OpenReport) -> bool {
    let mut candidates = state.administrators().chain(state.members(report.route.room));
    let has_recipient = candidates.any(|user| {
        user != report.reporter
            && receives(state, now_ms, user, state.can_administer(user), report.route)
            && !is_removed(state, now_ms, user)
    });
    !has_recipient && !bug!(ReportStranded)
}

/// Where a user can send a report, with the default first. A choice is only offered if it reaches
/// someone other than the reporter and the reported user.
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
        (true, true) if is_public(state, room) => {
            vec![Recipients::Both, Recipients::Administrators]
        }
        (true, true) => vec![Recipients::Moderators, Recipients::Administrators],
        (true, false) => vec![Recipients::Moderators],
        (false, true) => vec![Recipients::Administrators],
        (false, false) => Vec::new(),
    }
}

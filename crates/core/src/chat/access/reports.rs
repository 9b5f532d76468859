//! Decides who receives a report, with which a user complains about a message.
//!
//! The reporter picks the [`Recipients`] from the [`choices`] on offer: the room's moderators, the
//! chat's administrators, or both. The owner counts as an administrator. The reported user never
//! receives the report, whatever their role.
//!
//! A report's [`Route`] stores that choice with the message's room and author. To receive the
//! report, a user must have the chosen role now, and must already have had it when the report was
//! filed. Otherwise the reported user could give the role to an ally. So an open report can lose all
//! its recipients, and then returns to its reporter ([`is_returned`]).

use std::collections::BTreeSet;

use chatty_protocol::features::moderation::reports::Recipients;

use super::{Permission, check_permission, is_public, is_removed};
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::chat::state::ownership::owned_since;
use crate::chat::state::reports::{OpenReport, Route};
use crate::store::register::RegisterKey;
use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of moderators that one report names, and likewise of administrators. The
/// names share one event with the message's text.
const RECIPIENTS_MAX: usize = 100;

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

/// Whether a user now has a role to which this route leads, no matter since when.
/// `acts_as_administrator` is whether they can use the role of an administrator or of the owner.
pub(crate) fn is_on_route(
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

/// Whether a user receives a report: they are [on its route](is_on_route), with a role that they
/// already had when it was filed.
pub(crate) fn receives(
    state: &ReplicatedState,
    now_ms: u64,
    user: AccountId,
    acts_as_administrator: bool,
    report: &OpenReport,
) -> bool {
    let route = report.route;
    if !is_on_route(state, now_ms, user, acts_as_administrator, route) {
        return false;
    }
    // A reporter learns nothing from their own report.
    if user == report.reporter {
        return true;
    }

    let (was_moderator, was_administrator) = roles_at_filing(state, user, report);
    let as_administrator =
        was_administrator && acts_as_administrator && route.recipients != Recipients::Moderators;
    let as_moderator = was_moderator && is_on_route(state, now_ms, user, false, route);
    as_administrator || as_moderator
}

/// Whether a user's role as a moderator, and their role as an administrator, count for a report.
fn roles_at_filing(state: &ReplicatedState, user: AccountId, report: &OpenReport) -> (bool, bool) {
    if let Some(filing) = state.filing(report) {
        return (filing.moderators.contains(&user), filing.administrators.contains(&user));
    }

    // A report by version 0.5.0 names nobody. The best evidence is when each role was last given.
    let is_new_owner = owned_since(state)
        .is_some_and(|(owner, since)| owner == user && since.hlc.ms() > report.at_ms);
    let is_new_administrator =
        is_new_owner || state.written_ms(registers::administrator(user)) > report.at_ms;
    let appointment = state.winner(&RegisterKey::Role(report.route.room, user));
    let is_new_moderator = appointment.is_some_and(|key| key.hlc.ms() > report.at_ms);
    (!is_new_moderator && !is_new_administrator, !is_new_administrator)
}

/// Whether a user could receive a new report by `reporter` of a message by `author`, given a role.
fn is_eligible(
    state: &ReplicatedState,
    now_ms: u64,
    user: AccountId,
    reporter: AccountId,
    author: AccountId,
) -> bool {
    user != reporter && !is_reported(state, user, author) && !is_removed(state, now_ms, user)
}

/// The moderators who could receive a new report of a message. Administrators moderate a public
/// room without joining it, but count here only if they are members.
pub(crate) fn eligible_moderators(
    state: &ReplicatedState,
    now_ms: u64,
    reporter: AccountId,
    message: Identity,
) -> Vec<AccountId> {
    state
        .members(message.room)
        .filter(|user| is_moderator(state, now_ms, *user, message.room))
        .filter(|user| is_eligible(state, now_ms, *user, reporter, message.account))
        .take(RECIPIENTS_MAX)
        .collect()
}

/// The administrators who could receive a new report of a message.
pub(crate) fn eligible_administrators(
    state: &ReplicatedState,
    now_ms: u64,
    reporter: AccountId,
    message: Identity,
) -> Vec<AccountId> {
    let administrators: BTreeSet<AccountId> = state.administrators().collect();
    administrators
        .into_iter()
        .filter(|user| is_eligible(state, now_ms, *user, reporter, message.account))
        .take(RECIPIENTS_MAX)
        .collect()
}

/// Whether a report would reach someone if its reporter passed it on to the administrators.
pub(crate) fn can_pass_on(state: &ReplicatedState, now_ms: u64, report: &OpenReport) -> bool {
    let route = Route { recipients: Recipients::Administrators, ..report.route };
    has_recipient(state, now_ms, &OpenReport { route, ..*report })
}

/// Whether a report has returned to its reporter, because nobody else receives it any more. Removed
/// accounts, such as deleted or suspended ones, don't count as recipients.
pub(crate) fn is_returned(state: &ReplicatedState, now_ms: u64, report: &OpenReport) -> bool {
    !has_recipient(state, now_ms, report) && !bug!(ReportStranded)
}

fn has_recipient(state: &ReplicatedState, now_ms: u64, report: &OpenReport) -> bool {
    let mut candidates = state.administrators().chain(state.members(report.route.room));
    candidates.any(|user| {
        user != report.reporter
            && receives(state, now_ms, user, state.can_administer(user), report)
            && !is_removed(state, now_ms, user)
    })
}

/// The recipients that a user can choose for a report of a message, with the default first. A
/// choice is only offered if it reaches someone other than the reporter and the reported user.
pub(crate) fn choices(
    state: &ReplicatedState,
    now_ms: u64,
    reporter: AccountId,
    message: Identity,
) -> Vec<Recipients> {
    let has_moderator = !eligible_moderators(state, now_ms, reporter, message).is_empty();
    let has_administrator = !eligible_administrators(state, now_ms, reporter, message).is_empty();

    match (has_moderator, has_administrator) {
        // Administrators can read a public room anyway, so they are included by default. Anywhere
        // else, they only receive the message if the reporter chooses them.
        (true, true) if is_public(state, message.room) => {
            vec![Recipients::Both, Recipients::Administrators]
        }
        (true, true) => vec![Recipients::Moderators, Recipients::Administrators],
        (true, false) => vec![Recipients::Moderators],
        (false, true) => vec![Recipients::Administrators],
        (false, false) => Vec::new(),
    }
}

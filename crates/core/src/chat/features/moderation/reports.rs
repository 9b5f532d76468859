//! Filing, listing and closing reports, with which users bring a message to the attention of
//! moderators or administrators.
//!
//! A report holds a *route*, which determines who receives it, and *evidence*: the reason and a
//! copy of the message's text. Closing a report removes the evidence. None of this leaves an audit
//! entry, which the reported user might read.

pub use chatty_protocol::features::moderation::reports::*;

use super::kick::check_kickable;
use crate::chat::access::reports::{choices, is_returned, receives};
use crate::chat::access::{Permission, is_removed};
use crate::chat::author::Author;
use crate::chat::features::timeline::annotations::{authorize_deletion, find};
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::delivery::pages::PAGE_BYTES_MAX;
use crate::chat::state::reports::{Evidence, OpenReport, Route};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::text;
use crate::types::event::{BODY_BYTES_MAX, Identity};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Now;
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;

/// The most that a report's event holds besides its evidence: the reporter's name, the route and
/// some IDs.
const HEADER_BYTES_MAX: usize = 300;

/// Where the requester can send a report. `None` means that the request runs again after a disk
/// read.
fn find_choices(
    context: &mut RequestContext<'_>,
    message: Identity,
) -> Result<Option<Vec<Recipients>>, Refusal> {
    if context.state().is_author(context.account(), message.account) {
        return Err((
            ErrorReason::Invalid,
            text!("report-own-message", "you can't report your own message"),
        ));
    }
    let found = find(context, message)?;
    Ok(found.map(|_| choices(context.state(), context.clock_ms(), context.account(), message)))
}

impl FeatureHandler for GetReportRecipients {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::InConversation(Permission::Read, |request| request.message.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(choices) = find_choices(context, self.message)? else { return Ok(()) };
        context.respond::<Self>(&ReportRecipients::new(self.message, choices));
        Ok(())
    }
}

/// The subkey of the register for the requester's next report, if the limits allow one.
fn free_subkey(context: &RequestContext<'_>) -> Result<u128, Refusal> {
    let state = context.state();
    let reporter = context.account();
    if state.open_reports().count() >= REPORTS_MAX {
        return Err((
            ErrorReason::Full,
            text!("limit-reports", "this chat has too many open reports; tell an administrator"),
        ));
    }

    let own = state.open_reports().filter(|report| report.reporter == reporter).count();
    let subkey = state.free_report_subkey(reporter, context.server_name());
    if let Some(subkey) = subkey
        && own < OWN_REPORTS_MAX
    {
        return Ok(subkey);
    }

    let reason = text!(
        "limit-own-reports",
        "you have {max} open reports; wait until one has been handled",
        max = OWN_REPORTS_MAX
    );
    Err((ErrorReason::Full, reason))
}

fn recipients_changed() -> Refusal {
    let reason = text!(
        "report-recipients-changed",
        "the report can't go to those people; check who will receive it"
    );
    (ErrorReason::Conflict, reason)
}

impl FeatureHandler for ReportMessage {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::InConversation(Permission::Read, |request| request.message.room),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "reason", text: &self.reason, max: REASON_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Identity { room, account: author, mid } = self.message;
        let reason = self.reason.trim();
        if reason.is_empty() {
            return Err((
                ErrorReason::Invalid,
                text!("report-needs-reason", "give a reason for the report"),
            ));
        }

        let Some(choices) = find_choices(context, self.message)? else { return Ok(()) };
        if !choices.contains(&self.recipients) {
            return Err(recipients_changed());
        }

        let register = registers::report(context.account(), free_subkey(context)?);
        let MessageLookup::Found(event) = context.lookup.clone() else { return Ok(()) };
        let mut evidence = Evidence { reason, text: "", access: event.access_dependencies() };

        // The report must fit in one event. That cuts off the end of only the very longest texts.
        let space = (BODY_BYTES_MAX - HEADER_BYTES_MAX).saturating_sub(to_bytes(&evidence).len());
        let text = reported_text(&event);
        evidence.text = &text[..text.floor_char_boundary(space)];

        let route = Route { room, author, recipients: self.recipients };
        context.change(register, &(route, Some((mid, evidence))))?;
        context.done();
        Ok(())
    }
}

/// All that the reporter could read in a message, including what an app wrote on its controls.
fn reported_text(event: &crate::types::event::Event) -> String {
    let mut text = event.readable_text().unwrap_or_default();
    let details = event.details();
    let layout = details.extensions.layout();
    let labels = match &layout {
        Some(layout) => layout.control_labels(),
        None => details.buttons.iter().map(|button| button.label.as_str()).collect(),
    };
    for label in labels {
        text.extend(["\n[", label, "]"]);
    }
    text
}

const fn message_of(report: &OpenReport) -> Identity {
    Identity { room: report.route.room, account: report.route.author, mid: report.message }
}

/// Whether the requester's own report has come back to them, because nobody else receives it.
fn is_returned_to_requester(context: &RequestContext<'_>, report: &OpenReport) -> bool {
    report.reporter == context.account() && is_returned(context.state(), context.clock_ms(), report)
}

fn can_pass_on(context: &RequestContext<'_>, message: Identity) -> bool {
    choices(context.state(), context.clock_ms(), context.account(), message)
        .contains(&Recipients::Administrators)
}

/// The requester's queue: the open reports that they receive, oldest first.
fn received(context: &RequestContext<'_>) -> Vec<OpenReport> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let user = context.account();
    let administers = context.chat_rank() >= ChatRank::Administrator;
    let mut reports: Vec<_> = state
        .open_reports()
        .filter(|report| {
            !report.is_expired(now_ms)
                && (receives(state, now_ms, user, administers, report.route)
                    || is_returned_to_requester(context, report))
        })
        .collect();
    reports.sort_by_key(|report| report.at_ms);
    reports
}

/// Describes a report to the requester, with what they can do about it.
fn describe(context: &RequestContext<'_>, report: &OpenReport) -> Option<Report> {
    let state = context.state();
    let message = message_of(report);
    let Evidence { reason, text, access } = state.evidence(report)?;
    // The requester may have been removed before the message was sent, in an event that this server
    // doesn't have yet.
    if !context.has_access_changes(&access) {
        return None;
    }

    let room = message.room;
    let author = state.identity_holder(message.account).unwrap_or(message.account);
    let mut powers = ReportContext::default();
    powers.can_read = context.authorize_conversation(room, Permission::Read).is_ok();
    powers.room_name =
        context.name_of(room).ok().filter(|_| powers.can_read && !room.is_conversation());
    powers.can_delete = authorize_deletion(message, context).is_ok();
    powers.can_kick = state.is_member(room, author)
        && context.authorize(room, Permission::Kick).is_ok()
        && check_kickable(context, room, author).is_ok();
    powers.can_suspend = context.chat_rank() >= ChatRank::Administrator
        && context.require_authority_over(author, None).is_ok()
        && state.nick(author).is_some()
        && !is_removed(state, context.clock_ms(), author);

    let named = |user| (user, context.nick_of(user));
    Some(Report::new(
        message,
        named(author),
        text.into(),
        named(report.reporter),
        reason.into(),
        report.at_ms,
        powers,
    ))
}

impl FeatureHandler for ListReports {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let queue = received(context);

        let mut bytes = 0;
        let page =
            queue.iter().filter_map(|report| describe(context, report)).take_while(|report| {
                bytes += to_bytes(report).len();
                bytes <= PAGE_BYTES_MAX
            });
        let reports = Reports::new(page.collect());

        let returned_reports: Vec<_> =
            queue.iter().filter(|report| is_returned_to_requester(context, report)).collect();
        for report in returned_reports {
            let message = message_of(report);
            let returned = ReportReturned::new(message, can_pass_on(context, message));
            context.answer(returned.to_item());
        }
        context.respond::<Self>(&reports);
        Ok(())
    }
}

impl FeatureHandler for CloseReports {
    // It acts only on the requester's own queue.
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.is_caught_up() {
            // The requester may have seen a report on another server.
            return Err((
                ErrorReason::Busy,
                text!(
                    "syncing-messages",
                    "this server is still syncing recent messages; try again"
                ),
            ));
        }

        // These writes don't carry the request's ID, so a retry closes what a crash has left open.
        let by = Author::without_session(context.account());
        for report in received(context).iter().filter(|report| message_of(report) == self.message) {
            let register = registers::report(report.reporter, report.subkey);
            context.change_as(by, register, &(report.route, None))?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for PassOnReport {
    // It acts only on the requester's own reports.
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let own: Vec<_> = context
            .state()
            .open_reports()
            .filter(|report| {
                report.reporter == context.account() && message_of(report) == self.message
            })
            .collect();
        if own.is_empty() || !can_pass_on(context, self.message) {
            return Err(recipients_changed());
        }

        for report in own {
            let Some(Evidence { reason, text, access }) = context.state().evidence(&report) else {
                continue;
            };

            // The evidence borrows from the context, which the write needs mutably.
            let reason = reason.to_owned();
            let text = text.to_owned();
            let evidence = Evidence { reason: &reason, text: &text, access };
            let route = Route { recipients: Recipients::Administrators, ..report.route };
            context.change(
                registers::report(report.reporter, report.subkey),
                &(route, Some((report.message, evidence))),
            )?;
        }
        context.done();
        Ok(())
    }
}

/// Erases a closed report, and tells only its recipients that their queue has changed.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.erase_superseded();
    let register = registers::report_header(context.event.actor, context.change.about);
    let Some((route, _)) = register.decode(&context.change.value) else { return };
    let now_ms = context.clock_ms();
    context.send_to_followers(&ReportsChanged::default(), |state, user| {
        receives(state, now_ms, user, state.can_administer(user), route)
    });
}

/// Tells a user's clients to list their reports again. This happens even if there are none, or the
/// user would learn of reports about themselves.
pub(crate) fn on_role_changed<T>(context: &mut CommitContext<'_, T>, account: AccountId) {
    context.send_to_followers(&ReportsChanged::default(), |_, user| user == account);
}

/// Closes the reports that nobody has handled in time.
pub(crate) fn close_expired(chat: &mut Chat, node: &mut Node, now: Now) {
    let now_ms = node.clock.client_time_ms(now);
    let expired: Vec<_> = chat
        .state
        .open_reports()
        .filter(|report| {
            report.is_expired(now_ms)
                && chat.is_cutoff_setter(node, now, RoomId::own(report.reporter))
        })
        .collect();
    let by = Author::without_session(AccountId::new(0));
    for OpenReport { reporter, subkey, route, .. } in expired {
        // After a failure, the next check tries again.
        _ = chat.write_change(node, now, by, registers::report(reporter, subkey), &(route, None));
    }
}

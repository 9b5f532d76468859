//! Reports of messages to moderators or administrators. This module files the user's own reports,
//! and keeps the queue of reports that the user can handle up to date.

use std::collections::BTreeSet;

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::event::Identity;
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::admin::administrators::AdministratorStatus;
use chatty_protocol::features::admin::suspend::{Suspend, Term};
use chatty_protocol::features::moderation::reports::{
    self, CloseReports, GetReportRecipients, ListReports, REPORTS_SINCE, Recipients, Report,
    ReportMessage, ReportsChanged,
};
use chatty_protocol::features::timeline::annotations::DeleteMessage;
use chatty_protocol::session::{RawUpdate, by_id};
use chatty_protocol::types::summary::from_english;

use crate::messages::{Messages, link};
use crate::model::{
    Author, ReportAction, ReportRecipients, ReportSummary, ReportedMessage, ReportsState,
    RequestStatus,
};
use crate::requests::{ReportRequest, RequestPurpose};
use crate::session::{NO_CONVERSATION, Session};
use crate::translation::translate;

/// Each choice of recipients, as the protocol and as the model name it.
const RECIPIENTS: [(Recipients, ReportRecipients); 3] = [
    (Recipients::Moderators, ReportRecipients::Moderators),
    (Recipients::Administrators, ReportRecipients::Administrators),
    (Recipients::Both, ReportRecipients::Both),
];

#[derive(Clone, Debug, Default)]
pub(crate) struct Reports {
    /// Whether the front end shows reports.
    pub(crate) is_wanted: bool,
    /// The reports in the user's queue, or `None` until a server has listed them.
    received: Option<Vec<Report>>,
    /// Which of the messages in `received` had their reports returned.
    returned: Vec<reports::ReportReturned>,
    /// These updates arrive before the list that they belong to, and then replace `returned`.
    next_returned: Vec<reports::ReportReturned>,
    /// The queue's messages that the user has deleted. They are recorded here because the user may
    /// not be in the room, where the deletion would show.
    deleted: BTreeSet<Identity>,
    is_loading: bool,
    /// Whether the list must be loaded again once the pending request is answered.
    is_stale: bool,
    is_administrator: bool,
    /// Why the latest action on a message failed.
    failure: Option<(Identity, String)>,
    /// The message that the user is reporting.
    prepared: Option<Identity>,
    /// Whom `prepared` can be reported to, once a server has answered.
    choices: Option<Vec<ReportRecipients>>,
    /// The status of the report about `prepared`.
    filing: RequestStatus,
}

impl Reports {
    pub(crate) fn reset(&mut self) {
        *self = Self { is_wanted: self.is_wanted, ..Self::default() };
    }

    /// How many messages are in the queue.
    pub(crate) fn count(&self) -> u32 {
        let messages: BTreeSet<_> =
            self.received.iter().flatten().map(|report| report.message).collect();
        u32::try_from(messages.len()).unwrap_or(0)
    }

    pub(crate) fn load(&mut self, session: &mut Session) {
        self.is_stale = self.is_loading;
        if self.is_wanted && !self.is_loading && session.server_minor() >= Some(REPORTS_SINCE) {
            self.is_loading = true;
            let purpose = RequestPurpose::Report(ReportRequest::List);
            session.request_feature(NO_CONVERSATION, purpose, &ListReports::default());
        }
    }

    /// Handles an update if it is about reports, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &mut Session) -> bool {
        if let Some(list) = reports::Reports::read(update) {
            self.deleted
                .retain(|message| list.reports.iter().any(|report| report.message == *message));
            self.received = Some(list.reports);
            self.returned = std::mem::take(&mut self.next_returned);
        } else if let Some(returned) = reports::ReportReturned::read(update) {
            self.next_returned.push(returned);
        } else if let Some(found) = reports::ReportRecipients::read(update) {
            if self.prepared == Some(found.message) {
                self.choices = Some(found.choices.iter().filter_map(shown_recipients).collect());
            }
        } else if ReportsChanged::read(update).is_some() {
            self.load(session);
        } else {
            // This update is not about reports, but it changes which ones the user may see.
            if let Some(status) = AdministratorStatus::read(update)
                && status.is_administrator != self.is_administrator
            {
                self.is_administrator = status.is_administrator;
                self.load(session);
            }
            return false;
        }
        true
    }

    pub(crate) fn act(&mut self, action: ReportAction, session: &mut Session) {
        match action {
            ReportAction::Prepare(link) => {
                self.prepared = link::parse(&link);
                self.choices = None;
                self.filing = RequestStatus::default();
                self.load_recipients(session);
            }
            ReportAction::File(choice, reason) => {
                let recipients = RECIPIENTS.iter().find(|(_, shown)| *shown == choice);
                let Some(message) = self.prepared else { return };
                let Some((recipients, _)) = recipients else { return };

                self.filing = RequestStatus::Pending;
                let purpose = RequestPurpose::Report(ReportRequest::File(message));
                session.request_feature(
                    NO_CONVERSATION,
                    purpose,
                    &ReportMessage::new(message, *recipients, reason),
                );
            }
            ReportAction::Delete(link) => {
                let Some(Report { message, .. }) = self.start_handling(&link) else { return };
                let purpose = RequestPurpose::Report(ReportRequest::Delete(message));
                session.request_feature(NO_CONVERSATION, purpose, &DeleteMessage::new(message));
            }
            ReportAction::Kick(link) => {
                let Some(Report { message, author: (_, nick), context, .. }) =
                    self.start_handling(&link)
                else {
                    return;
                };

                let room = by_id(message.room, &context.room_name.unwrap_or_default());
                let purpose = RequestPurpose::Report(ReportRequest::Handle(message));
                session.request(
                    NO_CONVERSATION,
                    purpose,
                    ClientRequest::Kick { room, nick, reason: String::new() },
                );
            }
            ReportAction::Suspend(link) => {
                let Some(Report { message, author: (account, _), .. }) = self.start_handling(&link)
                else {
                    return;
                };

                let suspend = Suspend { account, term: Term::ForGood, reason: String::new() };
                session.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Report(ReportRequest::Handle(message)),
                    &suspend,
                );
            }
            ReportAction::PassOn(link) => {
                let Some(Report { message, .. }) = self.start_handling(&link) else { return };
                let purpose = RequestPurpose::Report(ReportRequest::Handle(message));
                session.request_feature(
                    NO_CONVERSATION,
                    purpose,
                    &reports::PassOnReport::new(message),
                );
            }
            ReportAction::Close(link) => {
                let Some(Report { message, .. }) = self.start_handling(&link) else { return };
                let purpose = RequestPurpose::Report(ReportRequest::Handle(message));
                session.request_feature(NO_CONVERSATION, purpose, &CloseReports::new(message));
            }
        }
    }

    /// Clears the last failure, and finds a report about the message with this link.
    fn start_handling(&mut self, link: &str) -> Option<Report> {
        self.failure = None;
        let message = link::parse(link)?;
        self.received.iter().flatten().find(|report| report.message == message).cloned()
    }

    fn load_recipients(&mut self, session: &mut Session) {
        if let Some(message) = self.prepared {
            let purpose = RequestPurpose::Report(ReportRequest::Prepare(message));
            session.request_feature(NO_CONVERSATION, purpose, &GetReportRecipients::new(message));
        }
    }

    pub(crate) fn on_response(
        &mut self,
        request: ReportRequest,
        failure: Option<&Failure>,
        session: &mut Session,
    ) {
        let status = match failure {
            None => RequestStatus::Done,
            Some(failure) => RequestStatus::Failed(translate(failure)),
        };
        let is_prepared = |message| self.prepared == Some(message);
        match request {
            ReportRequest::List => {
                self.is_loading = false;
                if self.is_stale {
                    self.load(session);
                }
            }
            ReportRequest::Prepare(message) if failure.is_some() && is_prepared(message) => {
                self.filing = status;
            }
            ReportRequest::File(message) if is_prepared(message) => {
                self.filing = status;
                if failure.is_some() {
                    self.load_recipients(session);
                }
            }
            ReportRequest::Prepare(_) | ReportRequest::File(_) => {}
            ReportRequest::Delete(message) if failure.is_none() => _ = self.deleted.insert(message),
            ReportRequest::Delete(message) | ReportRequest::Handle(message) => {
                self.failure = failure.map(|failure| (message, translate(failure)));
                self.load(session);
            }
        }
    }

    pub(crate) fn render(&self, messages: &Messages, session: &Session) -> Option<ReportsState> {
        let Reports { received, deleted, failure, choices, filing, .. } = self;
        let user =
            |(account, nick): &(_, String)| Author::new(*account, nick, *account == session.me());
        let mut queue: Vec<ReportedMessage> = Vec::new();
        for report in received.as_ref()? {
            let Report { message, author, text, reporter, reason, at_ms, context, .. } = report;
            let link = link::format(*message);
            let summary = ReportSummary {
                reporter: user(reporter),
                time_ms: *at_ms,
                reason: reason.clone(),
                text: translate(&from_english(text)),
            };

            // Reports about the same message share one item of the queue.
            if let Some(earlier) = queue.iter_mut().find(|earlier| earlier.link == link) {
                earlier.reports.push(summary);
                continue;
            }

            let is_deleted = deleted.contains(message) || messages.deleted().contains(message);
            let returned = self.returned.iter().find(|returned| returned.message == *message);
            queue.push(ReportedMessage {
                link,
                author: user(author),
                room: context.room_name.clone(),
                reports: vec![summary],
                is_deleted,
                can_open: context.can_read && !is_deleted,
                can_delete: context.can_delete && !is_deleted,
                can_kick: context.can_kick,
                can_suspend: context.can_suspend,
                is_returned: returned.is_some(),
                can_pass_on: returned.is_some_and(|returned| returned.can_pass_on),
                failure: failure
                    .clone()
                    .filter(|(about, _)| about == message)
                    .map(|(_, reason)| reason),
            });
        }
        Some(ReportsState { queue, choices: choices.clone(), filing: filing.clone() })
    }
}

/// The model's name for a choice of recipients, if it has one.
fn shown_recipients(choice: &Recipients) -> Option<ReportRecipients> {
    RECIPIENTS.iter().find(|(sent, _)| sent == choice).map(|(_, shown)| *shown)
}

//! The rules about reports. A report is recognised by its reason, which is a canary.

use std::collections::BTreeSet;

use chatty_core::chat::features::moderation::reports::{
    ListReports, REPORT_DAYS, Recipients, ReportDetails, ReportReturned, Reports,
};
use chatty_core::event::Identity;
use chatty_core::id::AccountId;
use chatty_core::id::RoomId;
use chatty_core::types::file_ticket::FileTicket;

use super::cluster::{Reply, Session};
use super::draw::Draw;
use super::model::{Canary, Holder, Knowledge, canaries_in, stored};
use super::{Explorer, Rule};

/// What a request to close reports must do.
#[derive(Clone)]
pub(super) struct Closure {
    message: Identity,
    /// The open reports that are not the requester's to close.
    spared: Vec<usize>,
}

/// Who had a role when a report was filed, as far as the server that filed it knew. Unlike the
/// order of events, this stays meaningful if someone is appointed across a partition.
#[derive(Clone)]
pub(super) struct RolesAtFiling {
    filed_ms: u64,
    moderators: BTreeSet<AccountId>,
    administrators: BTreeSet<AccountId>,
}

impl Knowledge<'_> {
    /// The canaries in open reports: their reasons, and the copies of their messages.
    pub(super) fn in_open_reports(self) -> BTreeSet<usize> {
        let users = self.model.users.iter().map(|(_, (user, _))| RoomId::own(*user));
        let registers = users.flat_map(|own| self.state().features(stored::REPORTS, own));
        registers.flat_map(|(_, value, _)| canaries_in(value)).collect()
    }

    fn reports_by(self, reporter: AccountId) -> Vec<(usize, Identity, Recipients)> {
        let registers = self.state().features(stored::REPORTS, RoomId::own(reporter));
        let own: BTreeSet<_> = registers.flat_map(|(_, value, _)| canaries_in(value)).collect();
        self.open_reports().filter(|(number, ..)| own.contains(number)).collect()
    }

    /// The open reports, with their messages and recipients.
    fn open_reports(self) -> impl Iterator<Item = (usize, Identity, Recipients)> {
        self.in_open_reports().into_iter().filter_map(move |number| {
            match self.model.canaries.get(&number)? {
                Canary::Report(message, recipients) => Some((number, *message, *recipients)),
                _ => None,
            }
        })
    }

    /// Whether a user has a role that receives a report, and already had it at the filing.
    fn may_receive(self, holder: &Holder, report: (usize, Identity, Recipients)) -> bool {
        let (number, message, recipients) = report;
        let user = holder.account;
        let at_filing = &self.model.report_roles[&number];

        let as_moderator = recipients != Recipients::Administrators
            && self.moderates(message.room, user)
            && at_filing.moderators.contains(&user);
        let as_administrator = recipients != Recipients::Moderators
            && holder.kind.is_full()
            && self.has_chat_role(user)
            && at_filing.administrators.contains(&user);
        (as_moderator || as_administrator)
            && !self.state().is_author(user, message.account)
            && self.person_behind(message.account) != Some(user)
    }
}

impl Draw<'_> {
    /// The reason for a new report. This also records who may ever receive that report.
    pub(super) fn report_reason(&mut self, message: Identity, recipients: Recipients) -> String {
        let known = self.knowledge();
        let users = known.model.users.iter().map(|(_, (user, _))| *user);
        let holders = known.model.credentials.iter().map(|(_, login)| login.holder.account);
        let accounts: Vec<AccountId> = users.chain(holders).collect();

        let moderators = accounts.iter().filter(|user| known.moderates(message.room, **user));
        let administrators = accounts.iter().filter(|user| known.has_chat_role(**user));
        let roles = RolesAtFiling {
            filed_ms: known.cluster.now_ms(),
            moderators: moderators.copied().collect(),
            administrators: administrators.copied().collect(),
        };

        let number = self.explorer.model.canaries.len();
        self.explorer.model.report_roles.insert(number, roles);
        self.canary(Canary::Report(message, recipients))
    }

    /// A message that the requester has reported. They agree that the administrators see it.
    pub(super) fn report_to_pass_on(&mut self) -> Option<Identity> {
        let own = self.knowledge().reports_by(self.me);
        let Some(&(_, message, _)) = own.first() else { return self.identity() };
        for (number, _, recipients) in own.into_iter().filter(|(_, about, _)| *about == message) {
            if recipients == Recipients::Moderators {
                self.explorer
                    .model
                    .canaries
                    .insert(number, Canary::Report(message, Recipients::Both));
            }
        }
        Some(message)
    }

    /// A message whose reports the request closes: usually one that has some.
    pub(super) fn reported_message(&mut self) -> Option<Identity> {
        let open: Vec<_> = self.knowledge().open_reports().collect();
        let message =
            if open.is_empty() || self.one_in(4) { self.identity()? } else { self.among(&open).1 };
        let may_close = |report: (usize, Identity, Recipients)| {
            report.1 == message
                && self.holder.as_ref().is_some_and(|by| self.knowledge().may_receive(by, report))
        };

        let spared = open.into_iter().filter(|report| !may_close(*report));
        let own = self.knowledge().reports_by(self.me);
        let spared =
            spared.filter(|report| !own.contains(report)).map(|(number, ..)| number).collect();
        self.intent.closure = Some(Closure { message, spared });
        Some(message)
    }
}

impl Explorer {
    /// Judges the reports in a response, and returns their messages.
    pub(super) fn check_queue(
        &mut self,
        server: usize,
        reader: &Holder,
        reply: &Reply,
    ) -> Vec<Identity> {
        let reports: Vec<_> = reply.updates::<Reports>().flat_map(|list| list.reports).collect();
        for report in &reports {
            let known = self.knowledge(server);
            let is_allowed = canaries_in(report.reason.as_bytes()).any(|number| {
                let Some(&Canary::Report(message, recipients)) = known.model.canaries.get(&number)
                else {
                    return false;
                };
                message == report.message
                    && known.may_receive(reader, (number, message, recipients))
            });
            if !is_allowed && report.reporter.0 != reader.account {
                self.report(
                    Rule::Privacy,
                    "a report reached the reported user, or someone who lacks the role or got it later",
                );
            }
        }

        let key = &self.cluster.servers.configs[0].token_key;
        let tickets = reply.updates::<ReportDetails>().filter_map(|details| {
            let (_, sealed) = details.file?;
            Some((FileTicket::open(&sealed, key)?, reader.clone()))
        });
        self.model.report_tickets.extend(tickets);

        reports.into_iter().map(|report| report.message).collect()
    }

    /// Tries every ticket as one for a reported file. One may only work with a valid credential, and for the
    /// reporter or a recipient of an open report.
    pub(super) fn judge_report_tickets(&self, server: usize) -> Vec<(Rule, String)> {
        let now = self.cluster.servers.now;
        let known = self.knowledge(server);
        let replica = self.cluster.replica(server);

        let mut found = Vec::new();
        for (ticket, holder) in self.model.report_tickets.iter().chain(&self.model.tickets) {
            if replica.reported_file(now, ticket).is_none() {
                continue;
            }
            found.extend(known.objection(holder, "a reported file is served for"));

            // The model doesn't know what a message forwards, so any report could keep the file.
            let has_report = !known.reports_by(holder.account).is_empty()
                || known.open_reports().any(|report| known.may_receive(holder, report));
            if !has_report {
                found.push((Rule::Privacy, "a reported file is served without a report".into()));
            }
        }
        found
    }

    /// A user's open report must be with someone else who can read it, or back with them, until
    /// it expires.
    pub(super) fn check_returned(&mut self, session: Session, reporter: &Holder) {
        let reply = self.ask(session, &ListReports::default());
        self.check_queue(session.server, reporter, &reply);
        let known = self.knowledge(session.server);
        let is_lost = |report: (usize, Identity, Recipients)| {
            let (number, message, _) = report;
            let age_ms = self.cluster.now_ms() - self.model.report_roles[&number].filed_ms;
            if age_ms >= REPORT_DAYS * 86_400_000 {
                return false;
            }

            let mut others = self
                .model
                .users
                .iter()
                .map(|(_, (user, _))| *user)
                .filter(|user| *user != reporter.account);
            let has_reader = others
                .any(|account| known.may_receive(&Holder { account, ..reporter.clone() }, report));
            !has_reader
                && !reply.updates::<ReportReturned>().any(|returned| returned.message == message)
        };

        if known.reports_by(reporter.account).into_iter().any(is_lost) {
            self.report(Rule::State, "nobody has an open report");
        }
    }

    pub(super) fn check_closure(&mut self, session: Session, by: &Holder, closure: &Closure) {
        let open = self.knowledge(session.server).in_open_reports();
        if !closure.spared.iter().all(|number| open.contains(number)) {
            self.report(Rule::Scope, "a report was closed by someone who had not received it");
        }
        let reply = self.ask(session, &ListReports::default());
        if self.check_queue(session.server, by, &reply).contains(&closure.message) {
            self.report(Rule::Erasure, "a closed report is still listed");
        }
    }
}

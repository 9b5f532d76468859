//! The rules about reports. A report is recognised by its reason, which is a canary.

use std::collections::BTreeSet;

use chatty_core::chat::features::moderation::reports::{ListReports, Recipients, Reports};
use chatty_core::event::Identity;
use chatty_core::id::RoomId;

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

impl Knowledge<'_> {
    /// The canaries in open reports: their reasons, and the copies of their messages.
    pub(super) fn in_open_reports(self) -> BTreeSet<usize> {
        let users = self.model.users.iter().map(|(_, (user, _))| RoomId::own(*user));
        let registers = users.flat_map(|own| self.rooms().features(stored::REPORTS, own));
        registers.flat_map(|(_, value, _)| canaries_in(value)).collect()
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

    fn may_receive(self, holder: &Holder, message: Identity, recipients: Recipients) -> bool {
        let user = holder.account;
        let as_moderator =
            recipients != Recipients::Administrators && self.moderates(message.room, user);
        let as_administrator = recipients != Recipients::Moderators
            && holder.kind.is_full()
            && self.has_chat_role(user);
        (as_moderator || as_administrator)
            && !self.rooms().is_author(user, message.account)
            && self.person_behind(message.account) != Some(user)
    }
}

impl Draw<'_> {
    /// A message whose reports the request closes: usually one that has some.
    pub(super) fn reported_message(&mut self) -> Option<Identity> {
        let open = Vec::from_iter(self.knowledge().open_reports());
        let message =
            if open.is_empty() || self.one_in(4) { self.identity()? } else { self.among(&open).1 };
        let may_close = |about, recipients| {
            about == message
                && self
                    .holder
                    .as_ref()
                    .is_some_and(|by| self.knowledge().may_receive(by, about, recipients))
        };
        let spared =
            open.into_iter().filter(|(_, about, recipients)| !may_close(*about, *recipients));
        let spared = spared.map(|(number, ..)| number).collect();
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
        let reports = Vec::from_iter(reply.updates::<Reports>().flat_map(|list| list.reports));
        for report in &reports {
            let reason = canaries_in(report.reason.as_bytes())
                .find_map(|number| self.model.canaries.get(&number));
            let is_allowed = matches!(reason, Some(Canary::Report(message, recipients))
                if *message == report.message && self.knowledge(server).may_receive(reader, *message, *recipients));
            if !is_allowed {
                self.report(
                    Rule::Privacy,
                    "a report reached the reported user, or someone without the role",
                );
            }
        }
        reports.into_iter().map(|report| report.message).collect()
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

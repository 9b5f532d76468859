//! Handles the application's commands and decides when they are sent to the server.

use super::io::{ClientEvent, Command, Failure, Ticket};
use super::outbox::{Destination, SendStep};
use super::request::OutgoingRequest;
use super::{Client, Phase};
use crate::features::Feature;
use crate::features::timeline::files::SendFile;
use crate::features::timeline::replies::SendReply;
use crate::features::timeline::urgent::SendMessage;
use crate::text;
use crate::types::id::{Mid, RequestId};
use crate::types::message::{Extras, Reply};
use crate::types::time::Time;
use crate::types::to_bytes;
use crate::wire::session::{
    ACTIVITY_SINCE, ANNOTATIONS_SINCE, Code, EXTENSIONS_SINCE, ErrorReason, Level,
    REQUEST_BYTES_MAX, Refused, Request, Target,
};

/// Room for a request's kind and ids.
const HEADER_BYTES_MAX: usize = 128;

impl Client {
    pub(super) fn on_command(&mut self, now: Time, command: Command) {
        match command {
            Command::Send { ticket, to, text, level } => {
                self.submit(now, ticket, to, text, level, Extras::default());
            }
            Command::Ask { ticket, ask: mut legacy_request } => {
                if matches!(self.phase, Phase::Ended) {
                    return self.emit(ClientEvent::Failed { ticket, failure: Failure::Ended });
                }

                let request = self.request_id();
                let room = legacy_request.room_mut().and_then(|name| self.rooms.resolve(name));
                let outgoing = if legacy_request.has_change_id() {
                    OutgoingRequest::Change(legacy_request, self.new_mid(now))
                } else {
                    OutgoingRequest::Query(legacy_request)
                };

                let deadline = now + self.patience();
                if let Err(failure) = self
                    .check_size(outgoing.size())
                    .and_then(|()| self.requests.submit(request, ticket, outgoing, room, deadline))
                {
                    return self.emit(ClientEvent::Failed { ticket, failure });
                }
                self.requests.order_after_messages(request, self.outbox.last_submitted());
            }
            Command::Detach => return self.on_detach(now),
        }
        self.pump(now);
    }

    /// Sends a reply. It is answered like [`Command::Send`], with the same guarantees.
    pub fn send_reply(
        &mut self,
        now: Time,
        ticket: Ticket,
        to: Target,
        text: String,
        level: Level,
        reply: Reply,
    ) {
        self.send_with(now, ticket, (to, text, level), Extras::new(Some(reply), None));
    }

    /// Sends a message that may be a reply or have a file. It is answered like [`Command::Send`],
    /// with the same guarantees. A file's bytes are uploaded once its message is stored.
    pub fn send_with(
        &mut self,
        now: Time,
        ticket: Ticket,
        message: (Target, String, Level),
        extras: Extras,
    ) {
        let (to, text, level) = message;
        self.submit(now, ticket, to, text, level, extras);
        self.pump(now);
        self.flush_journal();
    }

    /// Whether a message is still waiting for its first server, and so can be rewritten or withdrawn.
    pub fn is_unsent(&self, ticket: Ticket) -> bool {
        self.outbox.is_draft(ticket)
    }

    /// Takes over the unsent messages of a client of the same account that has ended, and returns their tickets.
    pub fn adopt_journal(&mut self, now: Time, journal: &super::Journal) -> Vec<Ticket> {
        let tickets = self.outbox.adopt(now, journal);
        self.adopt_restrictions(journal);
        journal
            .messages()
            .values()
            .filter_map(|message| message.mid)
            .for_each(|mid| self.tip.used(mid));
        self.pump(now);
        self.flush_journal();
        tickets
    }

    /// Replaces a message's text, if it [is unsent](Self::is_unsent).
    pub fn rewrite_unsent(&mut self, ticket: Ticket, text: String) {
        self.outbox.rewrite(ticket, text);
        self.flush_journal();
    }

    /// Drops a message, if it [is unsent](Self::is_unsent). It is then never answered.
    pub fn withdraw_unsent(&mut self, ticket: Ticket) {
        self.outbox.withdraw(ticket);
        self.flush_journal();
    }

    fn submit(
        &mut self,
        now: Time,
        ticket: Ticket,
        mut to: Target,
        text: String,
        level: Level,
        extras: Extras,
    ) {
        if matches!(self.phase, Phase::Ended) {
            return self.emit(ClientEvent::Failed { ticket, failure: Failure::Ended });
        }

        self.hold_reported &= self.outbox.len() > 0;
        let room = match &mut to {
            Target::Room(name) => self.rooms.resolve(name),
            Target::Nick(_) | Target::Account(_) => None,
        };
        let extras = Extras { kind: extras.mark_for(&text), ..extras };
        let size = text.len() + extras.tags.len() + to_bytes(&(&to, &extras)).len();
        let checked = self.check_size(size).and_then(|()| self.check_restrictions(&to, room));
        if let Err(failure) = checked.and_then(|()| {
            self.outbox.submit(now, ticket, Destination { to, room }, text, level, extras)
        }) {
            self.emit(ClientEvent::Failed { ticket, failure });
        }
    }

    /// Refuses a request for which every server would close the connection.
    fn check_size(&mut self, bytes: usize) -> Result<(), Failure> {
        if bytes + HEADER_BYTES_MAX <= REQUEST_BYTES_MAX {
            return Ok(());
        }
        let reason = text!("request-too-large", "that is too long to send; shorten it");
        Err(Failure::Refused(Code::Invalid, self.texts.note(reason)))
    }

    /// Sends a feature request. It is answered like [`Command::Ask`].
    pub fn ask<F: Feature>(&mut self, now: Time, ticket: Ticket, feature: &F) {
        self.ask_with_id(now, ticket, feature, None);
    }

    /// A new ID for [`Self::ask_with_id`]. It needs a server's clock, so call this only while attached.
    pub fn new_change_id(&mut self, now: Time) -> Mid {
        self.new_mid(now)
    }

    /// Like [`Self::ask`]. A change that has an ID is applied once, however often it is sent and by whichever client.
    pub fn ask_with_id<F: Feature>(
        &mut self,
        now: Time,
        ticket: Ticket,
        feature: &F,
        id: Option<Mid>,
    ) {
        if matches!(self.phase, Phase::Ended) {
            return self.emit(ClientEvent::Failed { ticket, failure: Failure::Ended });
        }

        let mid = id.unwrap_or_else(|| self.new_mid(now));
        let request = self.request_id();
        let outgoing = OutgoingRequest::feature(feature, mid);
        let deadline = now + self.patience();
        if let Err(failure) = self
            .check_size(outgoing.size())
            .and_then(|()| self.requests.submit(request, ticket, outgoing, None, deadline))
        {
            return self.emit(ClientEvent::Failed { ticket, failure });
        }

        if id.is_some() {
            self.requests.keep_id(request);
        }

        self.update_resting(now);
        if F::FOLLOWS_MESSAGES {
            self.requests.order_after_messages(request, self.outbox.last_submitted());
        }
        self.pump(now);
    }

    fn refuse_unsupported(&mut self, now: Time, request: RequestId, label: &str) {
        let reason =
            text!("server-outdated-for", "this server is too old for {label}; upgrade it", label);
        let reason = self.texts.note(reason);
        self.on_refused(now, Refused { request, code: Code::Unknown, reason, retry_ms: 0 });
    }

    /// Sends everything that is ready: first requests, unless they wait for earlier messages, then
    /// messages in order. At a new server, both wait for the restrictions.
    pub(super) fn pump(&mut self, now: Time) {
        let Phase::Attached(session) = &self.phase else { return };
        if session.detach.is_some() || session.looks_until.is_some() {
            return;
        }

        let conn = session.conn;
        let minor = session.minor;
        let unknown = self.requests.take_unsupported(minor);
        if !unknown.is_empty() {
            let server = &session.server;
            let cause = text!(
                "server-outdated",
                "{server} does not support that: it runs an older version; upgrade it",
                server
            );
            let cause = self.texts.note(cause);
            for (ticket, doubtful) in unknown {
                let failure = Failure::refused(Code::Unknown, cause.clone(), doubtful);
                self.fail(ticket, failure, Some(ErrorReason::UnknownRequest));
            }
        }

        self.finish_arriving(now, minor);
        self.check_pending_texts();
        self.requests.release_flushed(|room, upto| self.outbox.is_flushed(room, upto));
        for request in self.requests.due(now, minor, |request| self.restrictions.allows(request)) {
            self.send(conn, request);
        }

        for room in self.rereads.due(now) {
            let request = self.request_id();
            if let Some(history) = self.rereads.next_request(room, request, minor) {
                self.send(conn, history.into());
            }
        }

        while !self.restrictions.is_arriving()
            && let Some(step) = self.outbox.next_step(now)
        {
            match step {
                SendStep::AssignId => {
                    let mid = self.new_mid(now);
                    self.outbox.assign_id(mid);
                }
                SendStep::Send => {
                    let request = self.request_id();
                    let Some(send) = self.outbox.next(now, request, minor) else { break };
                    let mut extras = self.outbox.extras_of(send.mid);
                    extras.kind.take_if(|_| minor < EXTENSIONS_SINCE);
                    if extras.kind.is_some() || (extras.needs_activity() && minor >= ACTIVITY_SINCE)
                    {
                        self.send(conn, SendMessage::request(send, extras));
                        continue;
                    }

                    // An older server shows a reply in the room, which loses nothing.
                    let Extras { reply, file, is_urgent, .. } = extras;
                    match (reply, file) {
                        _ if is_urgent => self.refuse_unsupported(now, request, "urgent messages"),
                        (None, None) => self.send(conn, Request::Send(send)),
                        (Some(reply), None) if minor >= ANNOTATIONS_SINCE => {
                            self.send(conn, SendReply::request(send, reply));
                        }
                        (reply, Some(file)) if minor >= ANNOTATIONS_SINCE => {
                            self.send(conn, SendFile::request(send, reply, *file));
                        }
                        (_, file) => {
                            let label = if file.is_some() { "files" } else { "replies" };
                            self.refuse_unsupported(now, request, label);
                        }
                    }
                }
            }
        }
    }
}

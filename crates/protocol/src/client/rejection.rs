//! Handles rejections: retry later, retry at another server, or report to the application.
//!
//! A server gives an error code. A newer server first sends an update with a detailed reason, which
//! `reasons.rs` stores for the application.

use std::time::Duration;

use super::config::Roam;
use super::io::{ClientEvent, Failure, LostWhy, Output, Ticket};
use super::outbox::RejectedMessage;
use super::request::{ClientRequest, OutgoingRequest};
use super::{Client, Phase};
use crate::text;
use crate::types::id::RequestId;
use crate::types::time::Time;
use crate::types::translatable::Text;
use crate::wire::session::{ClosedWhy, Code, ErrorReason, Refused, RoomClosed};

/// The minimum delay before a rejected write is retried.
const RETRY_MIN: Duration = Duration::from_millis(10);

impl Client {
    pub(super) fn on_attach_refused(&mut self, now: Time, refused: Refused) {
        match refused.code {
            Code::Busy | Code::NotReady | Code::ClockSkew | Code::Storage => {
                self.fail_over(now, LostWhy::Unable(refused.code, refused.reason));
            }
            Code::Invalid
            | Code::Unknown
            | Code::Forbidden
            | Code::Kicked
            | Code::BadToken
            | Code::Conflict
            | Code::BadMid
            | Code::Expired
            | Code::Protocol => {
                if let Phase::Attaching { conn, .. } = &self.phase {
                    self.outputs.push_back(Output::Hangup(*conn));
                }
                self.end_refused(refused);
            }
        }
    }

    pub(super) fn on_refused(&mut self, now: Time, refused: Refused) {
        match refused.code {
            Code::Busy if refused.request != RequestId(0) => {
                let wait = RETRY_MIN.max(Duration::from_millis(refused.retry_ms.into()));
                self.postpone(refused.request, now + wait);
            }
            Code::BadMid if self.outbox.is_past(refused.request, self.tip.clock_ms(now)) => {
                self.on_permanent_rejection(refused);
            }
            Code::BadMid if self.outbox.expects(refused.request) => {
                // This client's estimate of the server's clock is wrong.
                if !self.outbox.is_paused() {
                    self.ping(now);
                }
                self.retry_message_later(now, refused.request);
            }
            // Another server may have accepted it in a room that this server does not know yet.
            Code::Unknown
                if self.is_room_unknown_here(refused.request)
                    && self.outbox.may_be_accepted(refused.request) =>
            {
                self.retry_message_later(now, refused.request);
            }
            Code::NotReady | Code::ClockSkew | Code::Storage if refused.request != RequestId(0) => {
                self.on_server_unavailable(now, refused);
            }
            Code::Busy | Code::NotReady | Code::ClockSkew | Code::Storage => {
                self.fail_over(now, LostWhy::Unable(refused.code, refused.reason));
            }
            // `Forbidden` means that the account is suspended or must log in again, on all servers.
            Code::BadToken | Code::Protocol | Code::Forbidden
                if refused.request == RequestId(0) =>
            {
                if let Phase::Attached(session) = &self.phase {
                    self.outputs.push_back(Output::Hangup(session.conn));
                }
                self.end_refused(refused);
            }
            Code::Invalid
            | Code::Unknown
            | Code::Forbidden
            | Code::Kicked
            | Code::BadToken
            | Code::Conflict
            | Code::BadMid
            | Code::Expired
            | Code::Protocol => self.on_permanent_rejection(refused),
        }
    }

    /// The most specific reason that the server gave for a refusal.
    pub(super) fn take_reason(&mut self, refused: &Refused) -> ErrorReason {
        let detail = self.refused_for.take().filter(|detail| detail.request == refused.request);
        detail.map_or_else(|| refused.code.into(), |detail| detail.why)
    }

    fn end_refused(&mut self, refused: Refused) {
        self.end_reason = Some(self.take_reason(&refused));
        self.end(Some(Failure::Refused(refused.code, refused.reason)));
    }

    /// Schedules a retry of a message that arrived too early, or fails it after too many retries.
    fn retry_message_later(&mut self, now: Time, request: RequestId) {
        if let Some(ticket) = self.outbox.too_early(now, request) {
            self.emit(ClientEvent::Failed { ticket, failure: Failure::TimedOut });
        }
    }

    /// Whether the request was rejected because this server does not know a room that another may
    /// know.
    fn is_room_unknown_here(&self, request: RequestId) -> bool {
        self.refused_for
            .is_some_and(|detail| detail.request == request && detail.why == ErrorReason::NotHere)
    }

    /// Schedules a retry of a request.
    fn postpone(&mut self, request: RequestId, again: Time) {
        if !(self.outbox.busy(request, again) || self.rereads.busy(request, again)) {
            self.requests.busy(request, again);
        }
    }

    /// Handles a request that this server cannot serve now. The client fails over if another server
    /// might. Otherwise it holds messages and retries here, instead of cycling through the servers.
    fn on_server_unavailable(&mut self, now: Time, refused: Refused) {
        let Phase::Attached(session) = &self.phase else { return };
        let server = session.server.clone();
        let Refused { request, code, reason, .. } = &refused;
        let request = *request;
        let error_code = LostWhy::Unable(*code, reason.clone());
        let soon = now + self.config.timing.backoff_min;
        let late = now + self.config.timing.backoff_max;
        let again = match &self.config.roam {
            Roam::Only(_) => None,
            _ => Some(self.dialer.refused(now, &session.addr).map_or(late, |at| at.min(late))),
        };

        match again {
            Some(again) if again <= now => {
                // The request is known not to have been executed.
                self.postpone(request, now);
                self.fail_over(now, error_code);
            }
            // Another server was left a moment ago and may accept it.
            Some(again) if again <= soon => self.postpone(request, again),
            Some(again) if self.outbox.expects(request) => {
                self.outbox.hold(request, again);
                if !std::mem::replace(&mut self.hold_reported, true) {
                    self.emit(ClientEvent::Held { server, why: error_code });
                }
            }
            Some(again) if self.rereads.expects(request) => self.postpone(request, again),
            _ if *code == Code::NotReady => self.postpone(request, soon),
            _ => self.on_permanent_rejection(refused),
        }
    }

    fn on_permanent_rejection(&mut self, refused: Refused) {
        let Refused { request, code, reason, .. } = refused;
        let detail = self.refused_for.take().filter(|detail| detail.request == request);
        let error_code = detail.map(|detail| detail.why);
        if request == RequestId(0) {
            self.emit(ClientEvent::Notice(reason));
        } else if self.outbox.expects(request) {
            let Some(message) = self.outbox.refused(request) else { return };
            let RejectedMessage { ticket, maybe_accepted, was_stored } = message;

            // A stored message that has expired is gone everywhere, and so is one in a deleted room. Any other was shown as
            // sent, but may now be lost with its server's disk.
            let is_gone_everywhere = was_stored && matches!(code, Code::Expired | Code::BadMid);
            if !is_gone_everywhere {
                self.fail(ticket, Failure::refused(code, reason, maybe_accepted), error_code);
            }
        } else if self.rereads.expects(request) {
            let conversation = self.rereads.give_up(request);
            self.notify(text!(
                "reload-failed",
                "some messages in {conversation} could not be reloaded: {reason}",
                conversation,
                reason = self.text_of(&reason)
            ));
            self.resume_cursor();
        } else {
            let doubtful = self.requests.may_be_applied(request);
            let room = self.requests.room_of(request);
            let is_away = error_code == Some(ErrorReason::NotHere);
            self.on_restriction_refused(request);

            match self.requests.take(request) {
                Some((Some(ticket), outgoing)) => {
                    if let (Some(ClientRequest::Open { .. }), Some(room), false) =
                        (outgoing.as_legacy(), room, is_away)
                    {
                        self.rooms.clear_unavailable(room);
                    }
                    self.fail(ticket, Failure::refused(code, reason, doubtful), error_code);
                }
                // This was the client's own attempt to reopen a room after a failover.
                Some((None, OutgoingRequest::Query(ClientRequest::Open { room: name, .. }))) => {
                    let room = room.unwrap_or_else(|| self.rooms.id_of(&name));
                    if is_away {
                        self.rooms.mark_unavailable(room, name.clone());
                    }
                    let closed_reason = ClosedWhy::Kicked { by: String::new(), reason };
                    self.on_room_closed(RoomClosed { room, name, why: closed_reason });
                }
                _ => {}
            }
        }
    }

    /// Reports a failure to the application, and records the detailed reason if there is one.
    pub(super) fn fail(&mut self, ticket: Ticket, failure: Failure, code: Option<ErrorReason>) {
        if let Some(code) = code {
            self.refusals.note(ticket, code);
        }
        self.emit(ClientEvent::Failed { ticket, failure });
    }

    /// Reports a [`ClientEvent::Notice`].
    pub(super) fn notify(&mut self, text: Text) {
        let english = self.texts.note(text);
        self.emit(ClientEvent::Notice(english));
    }
}

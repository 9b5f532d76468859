//! Handles the events that a user's program receives from its client, and checks the guarantees
//! that apply immediately.

use chatty_core::client::{Answer, ClientEvent, Failure, MessageState, Ticket};
use chatty_core::event::Body;
use chatty_core::id::RoomId;
use chatty_core::session::{Code, Level, Line, Refused};

use super::{AwaitedRequest, PRIVATE_ROOM, SimUser};
use crate::history::ClientOp;
use crate::recorder;

impl SimUser {
    /// Handles an event. `Err` describes the violated guarantee.
    pub(super) fn on_event(&mut self, event: ClientEvent) -> Result<(), String> {
        match event {
            ClientEvent::Line { line: message, late } => {
                self.recorded_ops.extend(recorder::line(&message, late));
                self.ui_state.record_entry(&message);
                self.on_line(&message)
            }
            ClientEvent::Direct { line: message, .. } => self.on_line(&message),
            ClientEvent::Message(state) => self.on_state(&state),
            ClientEvent::Answered { ticket, answer } => {
                self.on_answer(ticket, answer);
                Ok(())
            }
            ClientEvent::Failed { ticket, failure } => {
                if let Some(output) = self.sent.get_mut(&ticket) {
                    output.was_given_up = output.level == Some(Level::Stored);
                    // The next server has refused it. The final check decides whether it may be missing.
                    let is_resend_refused =
                        matches!(failure, Failure::Unsure(code, _) if code != Code::Conflict);
                    if output.was_given_up && is_resend_refused {
                        return Ok(());
                    }

                    // A stored message is given up if the access change that it relies on is lost.
                    let is_given_up = output.level == Some(Level::Stored)
                        && output.direct
                        && matches!(
                            failure,
                            Failure::Refused(Code::Conflict, _)
                                | Failure::Unsure(Code::Conflict, _)
                        );
                    if output.level.is_some() && !is_given_up {
                        return Err(format!("{:?} was acknowledged, then failed", output.text));
                    }
                    output.refused = Some(failure.to_string());
                    if !output.direct {
                        self.recorded_ops.push(recorder::failed(ticket, &failure));
                    }
                }

                // During faults, there may be no server for longer than a request's timeout.
                self.opens.remove(&ticket);
                self.reads.remove(&ticket);
                Ok(())
            }
            ClientEvent::RoomClosed(closed) => {
                self.kicked += 1;
                self.opened.remove(&closed.name);
                self.rooms.remove(&closed.name);
                self.recorded_ops.push(ClientOp::Closed(closed.room));
                Ok(())
            }
            ClientEvent::Ended(Some(failure)) => {
                Err(format!("person{} was rejected permanently: {failure}", self.n))
            }
            ClientEvent::Attached(attached) => {
                self.movements.moves += 1;
                self.ui_state.is_followed = false;
                self.recorded_ops.push(recorder::attached(&attached));
                Ok(())
            }
            ClientEvent::Lost { .. } => {
                self.recorded_ops.push(ClientOp::Lost);
                Ok(())
            }
            ClientEvent::Notice(notice) => {
                self.notices.push(notice);
                Ok(())
            }
            ClientEvent::Unreachable { .. }
            | ClientEvent::Held { .. }
            | ClientEvent::Named { .. }
            | ClientEvent::Kept(_)
            | ClientEvent::Unkept(_)
            | ClientEvent::Ended(None) => Ok(()),
        }
    }

    fn on_state(&mut self, state: &MessageState) -> Result<(), String> {
        let account = self.account();
        let Some(output) = self.sent.get_mut(&state.ticket) else {
            return Err(format!("person{} heard of a message it never said", self.n));
        };

        output.mid = Some(state.mid);
        output.room = state.room;
        output.account = account;
        if output.level.is_some_and(|level| level > state.level) {
            return Err(format!("person{}: {:?} became less safe", self.n, output.text));
        }

        output.level = Some(state.level);
        if !output.direct {
            self.recorded_ops.push(recorder::answered(state));
        }
        Ok(())
    }

    /// Records a refusal because the user was kicked, is not in the private room, or wrote to a
    /// deleted account.
    pub(super) fn on_refused(&mut self, refused: &Refused) {
        let Some(mid) = self.sends.get(&refused.request) else { return };
        let is_outside = matches!(refused.code, Code::Unknown | Code::Forbidden);
        let is_final = refused.code == Code::Kicked || refused.reason.contains("was deleted");
        for message in self.sent.values_mut().filter(|message| message.mid == Some(*mid)) {
            let is_private = message.room == Some(RoomId::public(PRIVATE_ROOM));
            message.was_kicked |= is_final || (is_private && is_outside);
        }
    }

    fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        if let Some(AwaitedRequest::Ban(account)) = self.awaited.remove(&ticket) {
            self.carried_bans.insert(account);
        }

        match answer {
            Answer::Opened(opened) => {
                match self.opens.remove(&ticket) {
                    Some(room) => {
                        self.opened.insert(room);
                    }
                    // The front end made this request.
                    None => self.ui_state.opened(&opened),
                }

                let room = opened.room.id;
                let since = opened.room.since;
                self.recorded_ops.push(ClientOp::Opened { room, since });
            }
            Answer::Page(page) => {
                if let Some((room, requested_at)) = self.reads.remove(&ticket) {
                    self.recorded_ops.push(recorder::page(room, requested_at, &page));
                }
            }
            _ => {}
        }
    }

    fn on_line(&mut self, message: &Line) -> Result<(), String> {
        if let Some(Body::Kick(_)) = message.event.body() {
            self.kicks_seen.push(message.event.room);
        }

        let Some(identity) = message.identity() else { return Ok(()) };
        let body = message.event.body();
        if let Some(Body::Direct(direct)) = &body {
            let ours = self.account().is_some_and(|a| a == direct.to || a == message.event.actor);
            if !ours {
                return Err(format!("person{} was shown another's direct message", self.n));
            }
        }
        let room = self.received.entry(message.event.room).or_default();
        if room.insert(identity, message.key()).is_some() {
            return Err(format!("person{} was told {body:?} twice", self.n));
        }
        Ok(())
    }
}

//! Turns client events into output lines.

use chatty_client::{
    Activity, Event, Failure, Happening, Level, LostWhy, Message, MessageState, Rejoin, What,
    sanitize,
};
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Key;

use super::{MessageId, Session};
use crate::output::changes::{ChangeObject, StaleObject};
use crate::output::printer;
use crate::piped::format::{RoomLabel, Span, error, excerpt, failure_prefix, info, message};

impl Session {
    /// Handles an activity. Returns whether the session continues.
    pub fn on_activity(&mut self, activity: Activity) -> bool {
        match activity {
            Activity::Changed(change) => {
                let room = change.room.as_deref().unwrap_or("direct messages");
                let change = ChangeObject::of(room, &change.update);
                self.output.extend(change.map(|change| info(change.line())));
                true
            }
            Activity::Stale(stale) => {
                self.line(info(StaleObject::of(None, &stale).line()));
                true
            }
            activity => activity.into_event().is_none_or(|event| self.on_event(event)),
        }
    }

    /// Handles an event. Returns whether the session continues.
    pub fn on_event(&mut self, event: Event) -> bool {
        match event {
            Event::Message(received) => self.on_message(&received),
            Event::Direct(received) => {
                self.marks.shown(received.room_id, received.key);
                self.on_message(&received);
            }
            Event::Happened(room_event) => self.on_room_event(&room_event),
            Event::State(state) => self.on_state(&state),
            Event::Failed { ticket, failure } if ticket.is_restored() => {
                self.restored.remove(&ticket);
                let left = self.chat.left().iter().find(|left| left.ticket == ticket);
                let text = left.map_or(String::new(), |left| excerpt(&left.text));
                let reason = sanitize::one_line(&failure.to_string());
                let not = failure_prefix(&failure);
                self.line(error(format!("{not}, from last time: {reason} (\"{text}\")")));
            }
            Event::Failed { ticket, failure } => {
                if let Some(id) = self.sent.remove(&ticket) {
                    self.refused(id, &failure);
                }
            }
            Event::RoomClosed(closed) => {
                let rejoin = self.chat.rejoin(&closed);
                match rejoin {
                    Rejoin::Allowed => self.conversations.closed(closed.room),
                    _ => self.conversations.forbid(closed.room),
                }
                self.line(info(printer::closed_line(&closed, rejoin)));
            }
            Event::Named { nick, taken: Some(taken) } => {
                let nick = sanitize::one_line(&nick);
                let taken = sanitize::one_line(&taken);
                self.line(info(format!("somebody else is called {taken}: you are {nick}")));
            }
            Event::Named { taken: None, .. } => {}
            // Successful messages produce no further output.
            Event::Kept(_) => {}
            Event::Unkept(reason) => {
                let reason = sanitize::one_line(&reason);
                self.line(error(format!("what you say is no longer kept in a file: {reason}")));
            }
            Event::Notice(text) => self.line(info(sanitize::one_line(&text))),
            // Already reported by `Event::Held`.
            Event::Lost { why: LostWhy::Looking, .. } => {}
            Event::Lost { server, why: reason } => self.lost = Some((server.to_string(), reason)),
            Event::Attached(attached) => self.on_attached(&attached),
            Event::Held { server, why: reason } => {
                self.line(error(sanitize::one_line(&printer::held_line(&server, &reason))));
            }
            // Reported by `tick` if it lasts.
            Event::Unreachable { .. } => {}
            Event::Ended(reason) => {
                if let Some(failure) = reason {
                    self.line(error(sanitize::one_line(&failure.to_string())));
                }
                return false;
            }
        }
        true
    }

    fn on_attached(&mut self, attached: &chatty_client::Attached) {
        if let (Some((server, reason)), Some(outage)) = (self.lost.take(), attached.outage) {
            let reason = sanitize::one_line(&reason.to_string());
            let after = match outage.as_secs_f64() {
                seconds if seconds < 1.0 => String::new(),
                seconds => format!(" after {seconds:.1} s"),
            };
            let next = &attached.server;
            self.line(info(format!("{server}: {reason}; going on at {next}{after}")));
        }
        if let Some(stale) = printer::stale_line(attached) {
            self.line(info(stale));
        }
    }

    /// Prints a line, or adds it to the batch of late ones.
    fn arrived(&mut self, late: bool, key: Key, line: Vec<Span>) {
        if !late {
            self.line(line);
        } else if self.late.push(key, line) {
            self.flush_late();
        }
    }

    fn on_message(&mut self, received: &Message) {
        self.remember(received.account, Some(received.key), &received.nick);
        let me = self.chat.state().account;

        // An outgoing direct message carries the recipient's current nickname.
        if let (Some(nick), Some(me), Some(other)) =
            (&received.to, me, self.conversations.account())
            && received.account == me
            && received.room_id == RoomId::direct(me, other)
        {
            self.remember(other, Some(received.key), nick);
        }

        let room = received.to.is_none().then_some(received.room_id);
        if me == Some(received.account) && self.echoes.take_match(room, &received.text) {
            return;
        }

        let label = self.label_for(received);
        self.arrived(received.late, received.key, message(received, label));
    }

    pub(super) fn label_for(&self, received: &Message) -> RoomLabel {
        let is_active = received.to.is_none() && self.conversations.is_active(received.room_id);
        if is_active { RoomLabel::Hidden } else { RoomLabel::Shown }
    }

    fn on_room_event(&mut self, room_event: &Happening) {
        self.remember(room_event.account, Some(room_event.key), &room_event.nick);
        // The user's own kick is reported by `Event::RoomClosed`.
        let me = self.chat.state().account;
        if matches!(&room_event.what, What::Kicked { account, .. } if me == Some(*account)) {
            return;
        }
        let line = info(printer::room_event_line(room_event, self.chat.is_ban(room_event)));
        self.arrived(room_event.late, room_event.key, line);
    }

    pub(super) fn on_state(&mut self, state: &MessageState) {
        if state.ticket.is_restored() {
            self.restored.remove(&state.ticket);
            return;
        }
        let Some(id) = self.sent.get(&state.ticket).copied() else {
            self.early.insert(state.ticket, state.clone());
            return;
        };

        self.unacknowledged.remove(&id);
        if state.level == Level::Replicated {
            self.sent.remove(&state.ticket);
        }
    }

    pub(super) fn refused(&mut self, id: MessageId, failure: &Failure) {
        self.unacknowledged.remove(&id);
        let text = self.echoes.refused(id);
        let text = text.map_or(String::new(), |text| format!(" (\"{}\")", excerpt(&text)));
        let reason = sanitize::one_line(&failure.to_string());
        let not = failure_prefix(failure);
        self.line(error(format!("{not}: {reason}{text}")));
        self.rejected.add(reason);
    }
}

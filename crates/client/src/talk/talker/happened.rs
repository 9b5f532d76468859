//! What happens becomes lines.

use chatty_client::{
    Event, Failure, Happening, Level, LostWhy, Message, MessageState, Rejoin, What, safe,
};
use chatty_core::id::RoomId;
use chatty_core::time::Key;

use super::{Own, Talker};
use crate::out;
use crate::talk::Reader;
use crate::talk::look::{Piece, Place, alarm, beginning, message, not_said, quiet};

impl Talker {
    /// Shows what happened; tells whether the session goes on.
    pub fn on_event(&mut self, event: Event) -> bool {
        match event {
            Event::Message(said) => {
                self.was_shown(said.room_id, said.key);
                self.on_message(&said);
            }
            Event::Direct(said) => {
                match self.reader {
                    Reader::Person => self.reading.shown(said.room_id, said.key),
                    Reader::Program => self.marks.shown(said.room_id, said.key),
                }
                self.on_message(&said);
            }
            Event::Happened(happening) => self.on_happening(&happening),
            Event::State(state) => self.on_state(&state),
            Event::Failed { ticket, failure } if ticket.is_restored() => {
                self.left.remove(&ticket);
                let left = self.chat.left().iter().find(|left| left.ticket == ticket);
                let text = left.map_or(String::new(), |left| beginning(&left.text));
                let why = safe::one_line(&failure.to_string());
                let not = not_said(&failure);
                self.line(alarm(format!("{not}, from last time: {why} (\"{text}\")")));
            }
            Event::Failed { ticket, failure } => {
                if let Some(own) = self.sent.remove(&ticket) {
                    self.refused(own, &failure);
                }
            }
            Event::RoomClosed(closed) => {
                let rejoin = self.chat.rejoin(&closed);
                match rejoin {
                    Rejoin::Allowed => self.places.closed(closed.room),
                    _ => self.places.barred(closed.room),
                }
                self.line(quiet(out::closed_line(&closed, rejoin)));
            }
            Event::Named { nick, taken: Some(taken) } => {
                let (nick, taken) = (safe::one_line(&nick), safe::one_line(&taken));
                self.line(quiet(format!("somebody else is called {taken}: you are {nick}")));
            }
            Event::Named { taken: None, .. } => {}
            // Of a message that goes well nothing more is told.
            Event::Kept(_) => {}
            Event::Unkept(why) => {
                let why = safe::one_line(&why);
                self.line(alarm(format!("what you say is no longer kept in a file: {why}")));
            }
            Event::Notice(text) => self.line(quiet(safe::one_line(&text))),
            // What is held back was told.
            Event::Lost { why: LostWhy::Looking, .. } => {}
            Event::Lost { server, why } => self.lost = Some((server.to_string(), why)),
            Event::Attached(attached) => self.on_attached(&attached),
            Event::Held { server, why } => {
                self.line(alarm(safe::one_line(&out::held_line(&server, &why))));
            }
            // Told when it lasts: see `tick`.
            Event::Unreachable { .. } => {}
            Event::Ended(why) => {
                if let Some(failure) = why {
                    self.line(alarm(safe::one_line(&failure.to_string())));
                }
                return false;
            }
        }
        true
    }

    fn on_attached(&mut self, attached: &chatty_client::Attached) {
        if let (Some((server, why)), Some(outage)) = (self.lost.take(), attached.outage) {
            let why = safe::one_line(&why.to_string());
            let after = match outage.as_secs_f64() {
                seconds if seconds < 1.0 => String::new(),
                seconds => format!(" after {seconds:.1} s"),
            };
            let next = &attached.server;
            self.line(quiet(format!("{server}: {why}; going on at {next}{after}")));
        }
        if let Some(stale) = out::stale_line(attached) {
            self.line(quiet(stale));
        }
    }

    /// Shows a line, or keeps it for those that come late.
    fn arrived(&mut self, late: bool, key: Key, line: Vec<Piece>) {
        if !late {
            self.line(line);
        } else if self.late.keep(key, line) {
            self.show_late();
        }
    }

    fn on_message(&mut self, said: &Message) {
        self.remember(said.account, Some(said.key), &said.nick);
        let me = self.chat.state().account;
        // A server that takes a direct message says what the other one is called.
        if let (Some(nick), Some(me), Some(other)) = (&said.to, me, self.places.person())
            && said.account == me
            && said.room_id == RoomId::direct(me, other)
        {
            self.remember(other, Some(said.key), nick);
        }
        let room = said.to.is_none().then_some(said.room_id);
        let is_open = |room| self.places.is_open(room);
        if me == Some(said.account) && self.echoes.has_come(room, &said.text, is_open) {
            return;
        }
        let place = self.place_of(said);
        self.arrived(said.late, said.key, message(said, place));
    }

    pub(super) fn place_of(&self, said: &Message) -> Place {
        let in_front = said.to.is_none() && self.places.is_in_front(said.room_id);
        if in_front { Place::Hidden } else { Place::Shown }
    }

    fn on_happening(&mut self, happening: &Happening) {
        self.remember(happening.account, Some(happening.key), &happening.nick);
        // Whoever is put out himself is told by the closing of the room.
        let me = self.chat.state().account;
        if matches!(&happening.what, What::Kicked { account, .. } if me == Some(*account)) {
            return;
        }
        let line = quiet(out::happening_line(happening, self.chat.is_ban(happening)));
        self.arrived(happening.late, happening.key, line);
    }

    pub(super) fn on_state(&mut self, state: &MessageState) {
        if state.ticket.is_restored() {
            self.left.remove(&state.ticket);
            return;
        }
        let Some(own) = self.sent.get(&state.ticket).copied() else {
            self.early.insert(state.ticket, state.clone());
            return;
        };
        self.unanswered.remove(&own);
        if state.level == Level::Replicated {
            self.sent.remove(&state.ticket);
        }
    }

    pub(super) fn refused(&mut self, own: Own, failure: &Failure) {
        self.unanswered.remove(&own);
        let text = self.echoes.refused(own);
        let text = text.map_or(String::new(), |text| format!(" (\"{}\")", beginning(&text)));
        let why = safe::one_line(&failure.to_string());
        let not = not_said(failure);
        self.line(alarm(format!("{not}: {why}{text}")));
        self.unsaid.add(why);
    }
}

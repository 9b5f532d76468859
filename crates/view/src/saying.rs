//! What I say: on its way, safer with each answer, or unsaid, to be said again.

use chatty_core::client::{Command, Failure, Input, MessageState, Ticket};
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::session::{Level, Target, id_and_name};
use chatty_core::types::manner::Manner;

use crate::line;
use crate::model::{ConversationId, DeliveryState, EntryId, EntryKind};
use crate::view::View;

/// Most messages that one text becomes: 1 MB.
const PIECES_MAX: usize = 64;

impl View {
    /// Says something in a conversation; tells whether that could be done.
    pub(crate) fn say(&mut self, conv: ConversationId, text: &str) -> bool {
        if self.logs_in() {
            let why = "Not sent, because you are still logging in. Try again in a moment.";
            self.tell(conv, EntryKind::Error, why.into());
            return false;
        }
        let Some(pieces) = pieces(text, PIECES_MAX) else {
            let why = "That message is too long (the limit is 1 MB). It is saved as a draft.";
            self.tell(conv, EntryKind::Error, why.into());
            return false;
        };
        let Some(conversation) = self.conversations.get(&conv) else { return true };
        let to = match conv {
            ConversationId::Room(room) => Target::Room(conversation.said(room)),
            ConversationId::Person(account) => Target::Account(account),
        };
        for text in pieces {
            let (ticket, id) = (self.ticket(), self.line_id());
            let me = (self.me(), self.my_name().to_owned());
            let entry = line::saying(id, me, &text, self.clock_ms());
            if let Some(conversation) = self.conversations.get_mut(&conv) {
                conversation.lines.say(ticket, entry);
            }
            self.saying.insert(ticket, conv);
            let send = Command::Send { ticket, to: to.clone(), text, level: Level::Stored };
            self.client.handle(self.now, Input::Command(send));
        }
        true
    }

    /// The name I go by; until a server tells it, the one of last time.
    pub(crate) fn my_name(&self) -> &str {
        let name = self.client.called();
        if name.is_empty() { &self.called_before } else { name }
    }

    pub(crate) fn say_again(&mut self, id: EntryId) {
        let Some(front) = self.front.filter(|_| !self.logs_in()) else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        let is_unsaid = |state: &DeliveryState| {
            matches!(state, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
        };
        if !conversation.lines.get(id).is_some_and(|entry| is_unsaid(&entry.state)) {
            return;
        }
        if let Some(entry) = conversation.lines.remove(id) {
            self.say(front, &line::written(entry.kind, &entry.text));
        }
    }

    /// What an earlier program had still to send. It stands in its conversation until it is said.
    pub(crate) fn restore(&mut self, ticket: Ticket, to: &Target, text: &str) {
        let conv = match to {
            Target::Room(said) => {
                let (room, name) = id_and_name(said);
                let conv = room.map_or_else(|| self.room_called(name), ConversationId::Room);
                self.conversation(conv, name).has_its_id |= room.is_some();
                conv
            }
            Target::Account(account) => {
                let conv = ConversationId::Person(*account);
                self.conversation(conv, "");
                conv
            }
            // From a program that knew no account yet. It is sent, and shown when it comes back.
            Target::Nick(_) => return,
        };
        let (me, id) = ((self.me(), self.my_name().to_owned()), self.line_id());
        let entry = line::saying(id, me, text, 0);
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.lines.say(ticket, entry);
        }
        self.saying.insert(ticket, conv);
    }

    /// A conversation is closed. What is on its way there is remembered until its answer: if it is refused, nobody
    /// would see that there any more.
    pub(crate) fn forget(&mut self, conv: ConversationId) {
        let Some(mut conversation) = self.conversations.remove(&conv) else { return };
        for (ticket, _) in self.saying.iter().filter(|(_, of)| **of == conv) {
            if let Some(entry) = conversation.lines.take_own(*ticket) {
                let text = line::written(entry.kind, &entry.text);
                self.left_behind.push((*ticket, format!("{}: {text}", conversation.name)));
            }
        }
    }

    fn take_left(&mut self, ticket: Ticket) -> Option<String> {
        let at = self.left_behind.iter().position(|(of, _)| *of == ticket)?;
        Some(self.left_behind.swap_remove(at).1)
    }

    /// A message of mine is safer than before.
    pub(crate) fn on_state(&mut self, message: &MessageState) {
        self.take_left(message.ticket);
        let Some(conv) = self.saying.get(&message.ticket).copied() else { return };
        let state = match message.level {
            Level::Stored => DeliveryState::Stored,
            Level::Replicated => DeliveryState::Replicated,
        };
        if message.level == Level::Replicated {
            self.saying.remove(&message.ticket);
        }
        let (me, nick) = (self.me(), self.client.called().to_owned());
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if let Some(said) = conversation.lines.said_mut(me, message.mid) {
            said.state = state;
            // An earlier program left it, and the line came before its state did.
            conversation.lines.take_own(message.ticket);
        } else if let Some(key) = message.key
            && let Some(mut entry) = conversation.lines.take_own(message.ticket)
        {
            (entry.mid, entry.state, entry.time_ms) = (Some(message.mid), state, key.hlc.ms());
            entry.who = Some((me, nick));
            // It may have been said to a server before an outage, and stand far above all lines that are here.
            conversation.lines.hear(key, entry);
        }
    }

    /// A message of mine was not said, or perhaps not. It stays where it stands, to be said again, or until a server
    /// that has taken it comes back. If its conversation is closed, its writer is told wherever he is.
    pub(crate) fn on_unsaid(&mut self, conv: ConversationId, ticket: Ticket, failure: &Failure) {
        if let Some(left) = self.take_left(ticket) {
            let not = if failure.is_certain() { "was not sent" } else { "may not have been sent" };
            return self
                .tell_front(EntryKind::Error, format!("{failure}. This message {not} to {left}"));
        }
        let (me, mid) = (self.me(), self.client.given_up(ticket));
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if let Some(mut entry) = conversation.lines.take_own(ticket) {
            entry.state = match failure {
                Failure::Refused(_, why) => DeliveryState::Rejected(why.clone()),
                failure => DeliveryState::Unconfirmed(failure.to_string()),
            };
            entry.mid = mid;
            entry.who = entry.who.map(|(_, nick)| (me, nick));
            conversation.lines.note(entry);
        }
    }
}

/// The number of messages that a text becomes; `None` if it is too long to send.
pub(crate) fn message_count(text: &str) -> Option<usize> {
    pieces(text, PIECES_MAX).map(|pieces| pieces.len())
}

/// A text in as many messages as it needs, cut at ends of lines or between words if possible; `None` if they would be
/// too many.
fn pieces(text: &str, most: usize) -> Option<Vec<String>> {
    let (manner, mut rest) = Manner::of(text);
    let mark = manner.mark();
    let room = TEXT_BYTES_MAX - mark.len();
    let mut pieces = Vec::new();
    while rest.len() > room {
        if pieces.len() >= most {
            return None;
        }
        let head = &rest[..rest.floor_char_boundary(room)];
        let at = head.rfind('\n').or_else(|| head.rfind(' ')).filter(|at| *at > room / 2);
        let (piece, more) = match at {
            Some(at) => (&rest[..at], &rest[at + 1..]),
            None => rest.split_at(head.len()),
        };
        pieces.push(format!("{mark}{piece}"));
        rest = more;
    }
    if !rest.trim().is_empty() {
        pieces.push(format!("{mark}{rest}"));
    }
    (pieces.len() <= most).then_some(pieces)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_cut_at_the_ends_of_its_lines_and_nothing_of_it_is_lost() {
        let line = "x".repeat(999);
        let text = vec![line.as_str(); 40].join("\n");
        let pieces = pieces(&text, 64).unwrap();
        assert_eq!(pieces.len(), 3);
        assert!(pieces.iter().all(|piece| piece.len() <= TEXT_BYTES_MAX));
        assert_eq!(pieces.join("\n"), text);
    }

    #[test]
    fn a_text_without_a_blank_is_cut_between_letters_and_one_of_too_many_pieces_is_not_said() {
        let text = "ä".repeat(TEXT_BYTES_MAX);
        let pieces = pieces(&text, 2).unwrap();
        assert_eq!(pieces.concat(), text);
        assert_eq!(super::pieces(&text, 1), None);
    }
}

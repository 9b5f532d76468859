//! What a room is about. Topics come in any order: the one that was set last counts.

use chatty_core::chat::features::TopicLine;
use chatty_core::event::Body;
use chatty_core::session::{Line, Page};
use chatty_core::time::Key;

use crate::asked::Asked;
use crate::model::ConversationId;
use crate::view::View;

/// The topic of a room, as far as it is known here.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoomTopic {
    text: String,
    set: Set,
}

/// Which line set it.
#[derive(Clone, Copy, Debug)]
enum Set {
    /// One that did not come here. If lines came with the room, the first of them is given.
    Unseen(Option<Key>),
    /// That one, or a server will soon tell of a later one.
    By(Key),
}

impl Default for Set {
    fn default() -> Self {
        Self::Unseen(None)
    }
}

impl RoomTopic {
    /// Of a room that came with these lines.
    pub(crate) fn of(text: &str, lines: &[Line]) -> Self {
        Self { text: text.to_owned(), set: Set::Unseen(lines.first().map(Line::key)) }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Takes in a line that sets the topic. Sometimes it is not known here whether the present one was set later. Then
    /// the likelier one stands until a server tells.
    fn hear(&mut self, line: Key, text: String) -> Sure {
        match self.set {
            Set::By(at) => {
                if at < line {
                    (self.text, self.set) = (text, Set::By(line));
                }
                Sure::Yes
            }
            Set::Unseen(first) => {
                if first.is_none_or(|first| first < line) {
                    (self.text, self.set) = (text, Set::By(line));
                }
                Sure::No
            }
        }
    }

    /// A server tells which line set the present topic.
    fn told(&mut self, line: Key, text: String) {
        let is_older = matches!(self.set, Set::By(at) if line < at);
        if !is_older {
            (self.text, self.set) = (text, Set::By(line));
        }
    }
}

/// Whether it is known which of two topics was set later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sure {
    Yes,
    No,
}

impl View {
    /// A room has another topic, if that line sets one.
    pub(crate) fn on_topic(&mut self, line: &Line) {
        let conv = ConversationId::Room(line.event.room);
        let Some(Body::Topic(set)) = line.event.body() else { return };
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.topic.hear(line.key(), set.text) == Sure::No {
            self.ask_who_set(conv);
        }
    }

    /// Asks a server which line set the topic of a room. A server that does not know is too old: then the likelier
    /// topic stands until the room is opened again.
    pub(crate) fn ask_who_set(&mut self, conv: ConversationId) {
        if let ConversationId::Room(room) = conv {
            self.forget_who_set(conv);
            self.ask_feature(conv, Asked::Set, &TopicLine { room });
        }
    }

    /// An answer to a question from before the room was opened again would be older than what came with the room.
    pub(crate) fn forget_who_set(&mut self, conv: ConversationId) {
        let before = self.asked.iter().find(|(_, asked)| **asked == (conv, Asked::Set));
        if let Some(ticket) = before.map(|(ticket, _)| *ticket) {
            self.asked.remove(&ticket);
        }
    }

    pub(crate) fn on_who_set(&mut self, conv: ConversationId, page: &Page) {
        let Some(line) = page.lines.last() else { return };
        if let Some(Body::Topic(set)) = line.event.body()
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.topic.told(line.key(), set.text);
        }
    }
}

//! A room's topic. Topic events arrive in any order, and the latest wins.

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

/// The event that set the topic.
#[derive(Clone, Copy, Debug)]
enum Set {
    /// An event that was not received. Holds the key of the first entry loaded with the room, if
    /// any.
    Unseen(Option<Key>),
    /// This event, unless a server soon reports a later one.
    By(Key),
}

impl Default for Set {
    fn default() -> Self {
        Self::Unseen(None)
    }
}

impl RoomTopic {
    /// The topic of a room that was opened with these entries.
    pub(crate) fn of(text: &str, lines: &[Line]) -> Self {
        Self { text: text.to_owned(), set: Set::Unseen(lines.first().map(Line::key)) }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Applies a topic event. If it is unknown whether the current topic is newer, the likelier one
    /// stays until a server confirms.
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

    /// Applies the event that a server reports as having set the current topic.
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
    /// Updates a room's topic, if this event sets it.
    pub(crate) fn on_topic(&mut self, line: &Line) {
        let conv = ConversationId::Room(line.event.room);
        let Some(Body::Topic(set)) = line.event.body() else { return };
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.topic.hear(line.key(), set.text) == Sure::No {
            self.ask_who_set(conv);
        }
    }

    /// Asks the server which event set a room's topic. With a server too old to answer, the
    /// likelier topic stays until the room is reopened.
    pub(crate) fn ask_who_set(&mut self, conv: ConversationId) {
        if let ConversationId::Room(room) = conv {
            self.forget_who_set(conv);
            self.ask_feature(conv, Asked::Set, &TopicLine { room });
        }
    }

    /// Drops a pending topic request, because its response would be older than the reopened room's
    /// state.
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

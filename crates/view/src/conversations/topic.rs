//! Keeps a room's topic current. Topic events arrive in any order, and the one with the greatest
//! key wins.
//!
//! When a room is opened, the server sends the topic's text, but not the key of the event that set
//! it. So the first topic event that arrives afterwards can't be compared with the current topic.
//! The view then guesses which of the two is newer, and asks the server which event set the topic.
//! Later events are compared by their keys.

use chatty_protocol::event::Body;
use chatty_protocol::features::TopicLine;
use chatty_protocol::session::{Line, Page};
use chatty_protocol::time::Key;

use crate::conversations::Conversations;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;

/// The topic of a room, as far as this client knows it.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoomTopic {
    text: String,
    source: TopicSource,
    /// The key of the event that had set the same text before the room was reopened. Earlier
    /// events, which a lagging server may report, are ignored.
    not_before: Option<Key>,
}

/// Which event set the topic.
#[derive(Clone, Copy, Debug)]
enum TopicSource {
    /// The event is not known, because only the text has arrived.
    Unknown {
        /// The key of the oldest entry that arrived with the text, if there was any entry.
        oldest_entry: Option<Key>,
    },
    /// The event with this key. That may be a guess, which the server's response then corrects.
    Event(Key),
}

impl Default for TopicSource {
    fn default() -> Self {
        Self::Unknown { oldest_entry: None }
    }
}

impl RoomTopic {
    /// The topic of a room that was opened with this topic text and these entries, oldest first.
    pub(crate) fn of(text: &str, lines: &[Line]) -> Self {
        let source = TopicSource::Unknown { oldest_entry: lines.first().map(Line::key) };
        Self { text: text.to_owned(), source, not_before: None }
    }

    /// Like [`Self::of`], for a room that may have been open before. If the text is unchanged, the
    /// event that set it is remembered in `not_before`.
    pub(crate) fn reopen(&mut self, text: &str, lines: &[Line]) {
        let not_before = if self.text == text {
            match self.source {
                TopicSource::Event(key) => Some(key),
                TopicSource::Unknown { .. } => self.not_before,
            }
        } else {
            None
        };
        *self = Self { not_before, ..Self::of(text, lines) };
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Applies a topic event that the server has pushed, if the event is newer than the current
    /// topic. Returns whether that comparison was certain or a guess.
    fn apply_live(&mut self, key: Key, text: String) -> Comparison {
        let (is_newer, comparison) = match self.source {
            TopicSource::Event(current) => (current < key, Comparison::Certain),
            TopicSource::Unknown { oldest_entry } => {
                // Guess that the event is newer if it follows both the oldest entry that arrived
                // with the text, and any event that is known to have set that text.
                let is_after_oldest_entry = oldest_entry.is_none_or(|oldest| oldest < key);
                let is_after_known_event = self.not_before.is_none_or(|known| known < key);
                (is_after_oldest_entry && is_after_known_event, Comparison::Guessed)
            }
        };

        if is_newer {
            self.text = text;
            self.source = TopicSource::Event(key);
        }
        comparison
    }

    /// Applies the event that a server reports as having set the current topic, unless this client
    /// knows a later event.
    fn apply_confirmed(&mut self, key: Key, text: String) {
        let is_before_current = matches!(self.source, TopicSource::Event(current) if key < current);
        let is_before_known_event = self.not_before.is_some_and(|known| key < known);
        if !is_before_current && !is_before_known_event {
            self.text = text;
            self.source = TopicSource::Event(key);
        }
    }
}

/// How it was decided whether a topic event is newer than the current topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Comparison {
    /// The keys of both events are known.
    Certain,
    /// The key of the current topic's event is unknown, so a server must confirm the result.
    Guessed,
}

impl Conversations {
    /// Updates a room's topic, if this timeline entry is a topic event.
    pub(crate) fn on_topic(&mut self, line: &Line, session: &mut Session) {
        let conv = ConversationId::Room(line.event.room);
        let Some(Body::Topic(topic)) = line.event.body() else { return };
        let Some(conversation) = self.listed.get_mut(&conv) else { return };

        let comparison = conversation.topic.apply_live(line.key(), topic.text);
        if comparison == Comparison::Guessed {
            request_topic_event(conv, session);
        }
    }

    /// Handles an event that was lost with a server's disk. If that event had set a room's topic,
    /// clears the topic and asks the server for the one that now applies.
    pub(crate) fn on_change_lost(&mut self, lost: Key, session: &mut Session) {
        for (conv, conversation) in &mut self.listed {
            if matches!(conversation.topic.source, TopicSource::Event(key) if key == lost) {
                conversation.topic = RoomTopic::default();
                request_topic_event(*conv, session);
            }
        }
    }

    /// Handles the response to [`request_topic_event`]: a page that ends with the topic event.
    pub(crate) fn on_topic_event(&mut self, conv: ConversationId, page: &Page) {
        let Some(line) = page.lines.last() else { return };
        if let Some(Body::Topic(topic)) = line.event.body()
            && let Some(conversation) = self.listed.get_mut(&conv)
        {
            conversation.topic.apply_confirmed(line.key(), topic.text);
        }
    }
}

/// Asks the server which event set a room's topic. This replaces any pending request for that room.
/// If the server is too old to answer, the guess stays until the room is reopened.
pub(crate) fn request_topic_event(conv: ConversationId, session: &mut Session) {
    if let ConversationId::Room(room) = conv {
        session.cancel_topic_request(conv);
        session.request_feature(conv, RequestPurpose::TopicAuthor, &TopicLine { room });
    }
}

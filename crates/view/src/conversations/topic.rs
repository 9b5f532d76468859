//! A room's topic. Topic events arrive in any order, and the latest wins.

use chatty_protocol::event::Body;
use chatty_protocol::features::TopicLine;
use chatty_protocol::session::{Line, Page};
use chatty_protocol::time::Key;

use crate::conversations::Conversations;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;

/// The topic of a room, as far as it is known here.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoomTopic {
    text: String,
    set: TopicSource,
    /// An event that set the same text before the room was reopened. A lagging server may report
    /// an earlier one.
    not_before: Option<Key>,
}

/// The event that set the topic.
#[derive(Clone, Copy, Debug)]
enum TopicSource {
    /// An event that was not received. Holds the key of the first entry loaded with the room, if
    /// any.
    Unseen(Option<Key>),
    /// This event, unless a server soon reports a later one.
    By(Key),
}

impl Default for TopicSource {
    fn default() -> Self {
        Self::Unseen(None)
    }
}

impl RoomTopic {
    /// The topic of a room that was opened with these entries.
    pub(crate) fn of(text: &str, lines: &[Line]) -> Self {
        let set = TopicSource::Unseen(lines.first().map(Line::key));
        Self { text: text.to_owned(), set, not_before: None }
    }

    /// Like [`Self::of`], for a room that may have been open before.
    pub(crate) fn reopen(&mut self, text: &str, lines: &[Line]) {
        let not_before = match self.set {
            _ if self.text != text => None,
            TopicSource::By(at) => Some(at),
            TopicSource::Unseen(_) => self.not_before,
        };
        *self = Self { not_before, ..Self::of(text, lines) };
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Applies a topic event. If it is unknown whether the current topic is newer, the likelier one
    /// stays until a server confirms.
    fn apply_live(&mut self, line: Key, text: String) -> OrderKnown {
        match self.set {
            TopicSource::By(at) => {
                if at < line {
                    self.text = text;
                    self.set = TopicSource::By(line);
                }
                OrderKnown::Yes
            }
            TopicSource::Unseen(first) => {
                if first.max(self.not_before) < Some(line) {
                    self.text = text;
                    self.set = TopicSource::By(line);
                }
                OrderKnown::No
            }
        }
    }

    /// Applies the event that a server reports as having set the current topic.
    fn apply_confirmed(&mut self, line: Key, text: String) {
        let is_older = matches!(self.set, TopicSource::By(at) if line < at);
        if !is_older && self.not_before <= Some(line) {
            self.text = text;
            self.set = TopicSource::By(line);
        }
    }
}

/// Whether it is known which of two topics was set later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OrderKnown {
    Yes,
    No,
}

impl Conversations {
    /// Updates a room's topic, if this event sets it.
    pub(crate) fn on_topic(&mut self, line: &Line, session: &mut Session) {
        let conv = ConversationId::Room(line.event.room);
        let Some(Body::Topic(set)) = line.event.body() else { return };
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        if conversation.topic.apply_live(line.key(), set.text) == OrderKnown::No {
            request_topic_event(conv, session);
        }
    }

    /// Goes back to the earlier topic if the event that set the current one was lost with a server's disk.
    pub(crate) fn on_change_lost(&mut self, lost: Key, session: &mut Session) {
        for (conv, conversation) in &mut self.listed {
            if matches!(conversation.topic.set, TopicSource::By(at) if at == lost) {
                conversation.topic = RoomTopic::default();
                request_topic_event(*conv, session);
            }
        }
    }

    pub(crate) fn on_topic_event(&mut self, conv: ConversationId, page: &Page) {
        let Some(line) = page.lines.last() else { return };
        if let Some(Body::Topic(set)) = line.event.body()
            && let Some(conversation) = self.listed.get_mut(&conv)
        {
            conversation.topic.apply_confirmed(line.key(), set.text);
        }
    }
}

/// Asks the server which event set a room's topic. With a server too old to answer, the
/// likelier topic stays until the room is reopened.
pub(crate) fn request_topic_event(conv: ConversationId, session: &mut Session) {
    if let ConversationId::Room(room) = conv {
        session.cancel_topic_request(conv);
        session.request_feature(conv, RequestPurpose::TopicAuthor, &TopicLine { room });
    }
}

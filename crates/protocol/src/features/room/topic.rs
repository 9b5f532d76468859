//! A room's topic.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::event::Body;
use crate::types::id::{RequestId, RoomId};
use crate::wire::session::{Line, Page};

/// Asks for (`None`) or sets the topic. Answered by [`TopicIs`](crate::wire::session::TopicIs).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Topic {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The new topic.
    pub text: Option<String>,
}

/// Requests the event that set a room's topic, which alone records who set it and when. Answered by
/// a page: see [`Self::read`].
#[request(29, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicLine {
    /// The room.
    pub room: RoomId,
}

impl TopicLine {
    /// Extracts who set this topic and when, in Unix milliseconds, from the response. Returns
    /// `None` if it is about another topic.
    pub fn read(page: &[Line], topic: &str) -> Option<(String, u64)> {
        let event = &page.last()?.event;
        match event.body()? {
            Body::Topic(set) if set.text == topic => Some((set.nick, event.wall_ms)),
            _ => None,
        }
    }
}

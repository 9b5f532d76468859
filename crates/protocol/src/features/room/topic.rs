//! Requests that read and set a room's topic.
//!
//! [`Topic`] only deals with the text. A client that also wants to show who set the topic, and
//! when, sends [`TopicLine`] for the timeline entry that set it.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::event::Body;
use crate::types::id::{RequestId, RoomId};
use crate::wire::session::{Line, Page};

/// Reads or sets a room's topic. The response is [`TopicIs`](crate::wire::session::TopicIs).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Topic {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The new topic, or `None` to only read the current one.
    pub text: Option<String>,
}

/// Requests the timeline entry that set a room's topic. Only that entry records who set it and
/// when. The response is a `Page`.
#[request(29, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicLine {
    /// The room.
    pub room: RoomId,
}

impl TopicLine {
    /// Returns the nickname of the user who set `topic`, and the time in Unix milliseconds. `page`
    /// holds the entries of the response. Returns `None` if the page is empty, or its entry sets a
    /// different topic.
    pub fn read(page: &[Line], topic: &str) -> Option<(String, u64)> {
        let event = &page.last()?.event;
        match event.body()? {
            Body::Topic(change) if change.text == topic => Some((change.nick, event.wall_ms)),
            _ => None,
        }
    }
}

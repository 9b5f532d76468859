//! What a request's handler knows about the message that the request refers to, such as the
//! message that is to be edited.
//!
//! A handler can't wait for the disk. It first runs with [`MessageLookup::Unknown`], and may start
//! a disk read. When the read ends, the handler runs again with the result as its context's
//! `lookup`.

use std::sync::Arc;

use crate::store::scheduled::FoundPlans;
use crate::types::event::Event;
use crate::wire::session::Line;

/// The result of looking up the message or the messages that a request refers to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageLookup {
    /// The disk has not been read yet.
    Unknown,
    /// The message exists, and this is its current form.
    Found(Arc<Event>),
    /// The message was deleted.
    Deleted,
    /// The message does not exist, or is no longer retained.
    Missing,
    /// The request read its user's plans, which are their reminders and scheduled messages. The
    /// result includes the message that the request refers to, if this server has it.
    Plans(Box<FoundPlans>),
    /// The request looked up several messages. These are the entries of those that exist or were
    /// deleted.
    Several(Vec<Line>),
}

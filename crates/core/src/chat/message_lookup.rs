//! The result of looking for the message that a request refers to.

use std::sync::Arc;

use crate::store::scheduled::FoundPlans;
use crate::types::event::Event;
use crate::wire::session::Line;

/// Whether the message that a request refers to exists and is retained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageLookup {
    /// Only the disk knows.
    Unknown,
    /// It exists, in this state.
    Found(Arc<Event>),
    /// It was deleted.
    Deleted,
    /// It does not exist.
    Missing,
    /// The request read its user's plans, and the message with them.
    Plans(Box<FoundPlans>),
    /// The request looked up several messages, of which these exist or were deleted.
    Several(Vec<Line>),
}

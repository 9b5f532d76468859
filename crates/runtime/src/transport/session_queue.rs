//! The send queue of a client session, whichever protocol the client speaks.
//!
//! Most clients get frames that are already encoded. An IRC connection gets the items themselves,
//! because it translates them into IRC lines. [`SessionQueue`] lets the event loop control both
//! kinds of queue in the same way.

use std::sync::Arc;

use chatty_irc::Delivery;

use super::send_queue::{Queued, SendQueue};

/// A batch of items for IRC connections. The items are not encoded, and all recipients share them.
#[derive(Clone, Debug)]
pub struct Deliveries {
    pub items: Arc<[Delivery]>,
    /// How much the batch counts towards a session's queue limit: about its encoded size in bytes.
    pub cost: usize,
}

impl Queued for Deliveries {
    fn size(&self) -> usize {
        self.cost
    }
}

/// The event loop's handle to a session's queue.
#[derive(Clone)]
pub enum SessionQueue {
    /// For a client that speaks the client protocol.
    Encoded(Arc<SendQueue>),
    /// For an IRC connection.
    Irc(Arc<SendQueue<Deliveries>>),
}

impl From<Arc<SendQueue>> for SessionQueue {
    fn from(queue: Arc<SendQueue>) -> Self {
        Self::Encoded(queue)
    }
}

impl From<Arc<SendQueue<Deliveries>>> for SessionQueue {
    fn from(queue: Arc<SendQueue<Deliveries>>) -> Self {
        Self::Irc(queue)
    }
}

impl SessionQueue {
    /// Lets the frames that were held for batching be written. Returns whether there were any.
    pub(crate) fn release(&self) -> bool {
        match self {
            Self::Encoded(queue) => queue.release(),
            Self::Irc(queue) => queue.release(),
        }
    }

    /// Ends the session's output after what is already queued.
    pub(crate) fn finish(&self) {
        match self {
            Self::Encoded(queue) => queue.finish(),
            Self::Irc(queue) => queue.finish(),
        }
    }

    /// Ends the session's output at once, and drops what is queued.
    pub(crate) fn abort(&self) {
        match self {
            Self::Encoded(queue) => queue.abort(),
            Self::Irc(queue) => queue.abort(),
        }
    }
}

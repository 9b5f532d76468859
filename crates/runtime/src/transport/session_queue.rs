//! The send queue of a client session, which holds either encoded frames or shared items.

use std::sync::Arc;

use chatty_irc::Delivery;

use super::send_queue::{Queued, SendQueue};

/// Items for IRC connections. They are not encoded, and all recipients share them.
#[derive(Clone, Debug)]
pub struct Deliveries {
    pub items: Arc<[Delivery]>,
    /// Their cost for backpressure, which is about their encoded size.
    pub cost: usize,
}

impl Queued for Deliveries {
    fn size(&self) -> usize {
        self.cost
    }
}

/// A session's queue, as the driver sees it.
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
    /// See [`SendQueue::release`].
    pub(crate) fn release(&self) -> bool {
        match self {
            Self::Encoded(queue) => queue.release(),
            Self::Irc(queue) => queue.release(),
        }
    }

    /// See [`SendQueue::finish`].
    pub(crate) fn finish(&self) {
        match self {
            Self::Encoded(queue) => queue.finish(),
            Self::Irc(queue) => queue.finish(),
        }
    }

    /// See [`SendQueue::abort`].
    pub(crate) fn abort(&self) {
        match self {
            Self::Encoded(queue) => queue.abort(),
            Self::Irc(queue) => queue.abort(),
        }
    }
}

//! Collects consecutive items for the same client sessions in a [`Bundle`].
//!
//! The messages that a room gets within one iteration of the event loop have the same recipients.
//! The loop adds them to a bundle, converts the bundle once, and puts the shared result in each
//! session's queue. That is much cheaper than queueing each item for each session.

use std::sync::Arc;

use chatty_core::id::SessionId;
use chatty_core::replica::Replica;
use chatty_core::session::Item;
use chatty_irc::Delivery;

use crate::transport::encode::{TooLong, append, freeze};
use crate::transport::send_queue::EncodedFrame;
use crate::transport::session_queue::Deliveries;

/// A bundle takes no more items once its cost reaches this. A larger bundle would save little more
/// work per item.
const FULL_BYTES: usize = 16 * 1024;

/// Consecutive items that all go to the same sessions.
#[derive(Debug, Default)]
pub(super) struct Bundle {
    /// The recipients.
    pub(super) sessions: Vec<SessionId>,
    /// The items, in the order in which they are sent.
    pub(super) items: Vec<Arc<Item>>,
    /// The items' total cost: the bytes that they count as for backpressure, which is about their
    /// encoded size.
    cost: usize,
}

impl Bundle {
    /// Creates an empty bundle for these sessions.
    pub(super) fn new(sessions: Vec<SessionId>) -> Self {
        Self { sessions, ..Self::default() }
    }

    /// Whether an item for `sessions` can be added: the bundle has the same recipients, and is not
    /// full.
    pub(super) fn accepts(&self, sessions: &[SessionId]) -> bool {
        self.sessions == sessions && self.cost < FULL_BYTES
    }

    /// Appends an item, whose cost for backpressure is `cost` bytes.
    pub(super) fn add(&mut self, item: Arc<Item>, cost: usize) {
        self.items.push(item);
        self.cost += cost;
    }

    /// Encodes the items in one buffer, for the sessions that speak the client protocol.
    pub(super) fn encode(&self) -> EncodedFrame {
        let mut encoded = Vec::new();
        for item in &self.items {
            if let Err(TooLong(bytes)) = append(&**item, &mut encoded) {
                tracing::error!(bytes, "a response to a client is too large to send");
                // Send a rejection instead, so that the client does not wait for ever. It is short,
                // so this cannot fail.
                let _ = append(&item.too_long(), &mut encoded);
            }
        }
        EncodedFrame { bytes: freeze(encoded), cost: self.cost }
    }

    /// Wraps the items for IRC connections, which render them later, outside the event loop. So the
    /// users that an item needs are looked up in `replica` now.
    pub(super) fn for_irc(&self, replica: &Replica) -> Deliveries {
        let wrap =
            |item: &Arc<Item>| Delivery::new(Item::clone(item), |account| replica.user(account));
        Deliveries { items: self.items.iter().map(wrap).collect(), cost: self.cost }
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::RequestId;
    use chatty_core::session::{Plain, RawUpdate};
    use chatty_core::wire::Wire as _;
    use chatty_net::FrameReader;
    use chatty_net::frame::FRAME_BYTES_MAX;

    use super::*;

    const fn done(request: u64) -> Item {
        Item::Done(Plain { request: RequestId(request) })
    }

    /// Returns the items as a client decodes them.
    async fn encode_and_decode(items: &[Item]) -> Vec<Item> {
        let mut bundle = Bundle::default();
        items.iter().for_each(|item| bundle.add(item.clone().into(), 0));
        let bytes = bundle.encode().bytes;
        let mut reader = FrameReader::new(&bytes[..]);
        let mut decoded = Vec::new();
        while let Some(raw) = reader.next().await.unwrap() {
            decoded.push(Item::decode(raw.kind, &raw.body).unwrap());
        }
        decoded
    }

    #[tokio::test]
    async fn oversized_item_is_replaced_by_a_refusal() {
        let long = Item::Fact(RawUpdate { number: 1, what: vec![0; FRAME_BYTES_MAX] });
        let decoded = encode_and_decode(&[done(1), long.clone(), done(2)]).await;
        assert_eq!(decoded, [done(1), long.too_long(), done(2)]);
    }

    #[test]
    fn queued_items_take_little_more_memory_than_their_size() {
        let mut bundle = Bundle::default();
        bundle.add(Item::Fact(RawUpdate { number: 1, what: vec![0; 10_500] }).into(), 0);
        bundle.add(done(1).into(), 0);
        let buffer = Vec::from(bundle.encode().bytes);
        assert!(buffer.capacity() <= buffer.len() + 1024, "{} bytes", buffer.capacity());
    }

    #[test]
    fn bundle_accepts_the_same_recipients_until_full() {
        let sessions = [SessionId(1), SessionId(2)];
        let mut bundle = Bundle::new(sessions.to_vec());
        bundle.add(done(1).into(), 10);
        bundle.add(done(2).into(), 5);
        assert_eq!((bundle.items.len(), bundle.cost), (2, 15));
        assert_eq!([bundle.accepts(&sessions), bundle.accepts(&sessions[..1])], [true, false]);
        bundle.add(done(3).into(), FULL_BYTES);
        assert!(!bundle.accepts(&sessions));
    }
}

//! Batches consecutive items for the same clients.
//!
//! Messages sent to a room within a tick have the same recipients, so they are encoded together and
//! each client's queue takes many at once.

use std::sync::Arc;

use chatty_core::id::SessionId;
use chatty_core::replica::Replica;
use chatty_core::session::Item;
use chatty_irc::Delivery;

use crate::transport::encode::{TooLong, append, freeze};
use crate::transport::send_queue::EncodedFrame;
use crate::transport::session_queue::Deliveries;

/// A bundle is full at this size, at which the hand-over cost per item is small.
const FULL_BYTES: usize = 16 * 1024;

/// Items for one set of sessions.
#[derive(Debug, Default)]
pub(super) struct Bundle {
    /// The recipients.
    pub(super) sessions: Vec<SessionId>,
    pub(super) items: Vec<Arc<Item>>,
    /// Their total cost for backpressure, which is about their encoded size.
    cost: usize,
}

impl Bundle {
    /// An empty one for these clients.
    pub(super) fn to(sessions: Vec<SessionId>) -> Self {
        Self { sessions, ..Self::default() }
    }

    /// Whether the next item for these clients can be added.
    pub(super) fn accepts(&self, sessions: &[SessionId]) -> bool {
        self.sessions == sessions && self.cost < FULL_BYTES
    }

    /// Appends an item.
    pub(super) fn add(&mut self, item: Arc<Item>, cost: usize) {
        self.items.push(item);
        self.cost += cost;
    }

    /// The items for clients that speak the client protocol.
    pub(super) fn encode(&self) -> EncodedFrame {
        let mut encoded = Vec::new();
        for item in &self.items {
            if let Err(TooLong(bytes)) = append(&**item, &mut encoded) {
                tracing::error!(bytes, "a response to a client is too large to send");
                // The replacement is short, so this cannot fail.
                let _ = append(&item.too_long(), &mut encoded);
            }
        }
        EncodedFrame { bytes: freeze(encoded), cost: self.cost }
    }

    /// The items for IRC connections.
    pub(super) fn deliveries(&self, replica: &Replica) -> Deliveries {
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
    async fn read(items: &[Item]) -> Vec<Item> {
        let mut bundle = Bundle::default();
        items.iter().for_each(|item| bundle.add(item.clone().into(), 0));
        let bytes = bundle.encode().bytes;
        let mut reader = FrameReader::new(&bytes[..]);
        let mut read = Vec::new();
        while let Some(raw) = reader.next().await.unwrap() {
            read.push(Item::decode(raw.kind, &raw.body).unwrap());
        }
        read
    }

    #[tokio::test]
    async fn oversized_item_is_replaced_by_a_refusal() {
        let long = Item::Fact(RawUpdate { number: 1, what: vec![0; FRAME_BYTES_MAX] });
        let read = read(&[done(1), long.clone(), done(2)]).await;
        assert_eq!(read, [done(1), long.too_long(), done(2)]);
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
        let all = [SessionId(1), SessionId(2)];
        let mut bundle = Bundle::to(all.to_vec());
        bundle.add(done(1).into(), 10);
        bundle.add(done(2).into(), 5);
        assert_eq!((bundle.items.len(), bundle.cost), (2, 15));
        assert_eq!([bundle.accepts(&all), bundle.accepts(&all[..1])], [true, false]);
        bundle.add(done(3).into(), FULL_BYTES);
        assert!(!bundle.accepts(&all));
    }
}

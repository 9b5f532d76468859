//! Items for the same clients, one behind the other.
//!
//! What is said in a room within a tick goes to the same clients. So it is put together, and each of their queues takes
//! many lines at once.

use chatty_core::id::SessionId;
use chatty_core::session::Item;

use crate::encode::{TooLong, append};

/// A bundle with this many bytes is full. By then it costs little for each item to hand it over.
const FULL_BYTES: usize = 4 * 1024;

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Bundle {
    /// To whom they go.
    pub(super) sessions: Vec<SessionId>,
    /// How many they are.
    pub(super) items: u32,
    /// As they travel.
    pub(super) bytes: Vec<u8>,
    /// What they count for.
    pub(super) cost: usize,
}

impl Bundle {
    /// An empty one for these clients.
    pub(super) fn to(sessions: Vec<SessionId>) -> Self {
        Self { sessions, ..Self::default() }
    }

    /// Whether the next item for these clients belongs to it.
    pub(super) fn takes(&self, sessions: &[SessionId]) -> bool {
        self.sessions == sessions && self.bytes.len() < FULL_BYTES
    }

    /// Puts an item behind the others.
    pub(super) fn add(&mut self, item: &Item, cost: usize) {
        if let Err(TooLong(bytes)) = append(item, &mut self.bytes) {
            tracing::error!(bytes, "a response to a client is too large to send");
            // That is short.
            let _ = append(&item.too_long(), &mut self.bytes);
        }
        self.items += 1;
        self.cost += cost;
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::RequestId;
    use chatty_core::session::{Fact, Plain};
    use chatty_core::wire::Wire as _;
    use chatty_net::FrameReader;
    use chatty_net::frame::FRAME_BYTES_MAX;

    use super::*;

    const fn done(request: u64) -> Item {
        Item::Done(Plain { request: RequestId(request) })
    }

    /// What a client reads of these.
    async fn read(items: &[Item]) -> Vec<Item> {
        let mut bundle = Bundle::default();
        items.iter().for_each(|item| bundle.add(item, 0));
        let (mut reader, mut read) = (FrameReader::new(&bundle.bytes[..]), Vec::new());
        while let Some(raw) = reader.next().await.unwrap() {
            read.push(Item::decode(raw.kind, &raw.body).unwrap());
        }
        read
    }

    #[tokio::test]
    async fn items_are_read_one_after_the_other_and_a_refusal_in_place_of_one_that_is_too_long() {
        let long = Item::Fact(Fact { number: 1, what: vec![0; FRAME_BYTES_MAX] });
        let read = read(&[done(1), long.clone(), done(2)]).await;
        assert_eq!(read, [done(1), long.too_long(), done(2)]);
    }

    #[test]
    fn a_bundle_is_for_the_same_clients_until_it_is_full() {
        let all = [SessionId(1), SessionId(2)];
        let mut bundle = Bundle::to(all.to_vec());
        bundle.add(&done(1), 10);
        bundle.add(&done(2), 5);
        assert_eq!((bundle.items, bundle.cost), (2, 15));
        assert_eq!([bundle.takes(&all), bundle.takes(&all[..1])], [true, false]);
        bundle.add(&Item::Fact(Fact { number: 1, what: vec![0; FULL_BYTES] }), 0);
        assert!(!bundle.takes(&all));
    }
}

//! Changes to state that features define.

use serde::{Deserialize, Serialize};

/// Changes a value that a feature stores about a room or a user. It carries its own merge rule, so
/// a server can store and merge it without knowing the feature.
///
/// Features write it with `RequestContext::change`. It is not a [`Body`](super::Body), because
/// programs match that enum exhaustively. It is written only when all servers support it: see
/// `Node::append_change`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Change {
    /// The actor's name.
    pub nick: String,
    /// The feature's number. It is stored on disk, so it must never be reused.
    pub feature: u16,
    /// The subject within the event's room: an account id, a message id, or 0 for the room itself.
    pub about: u128,
    /// Which of two changes to the same value wins.
    pub merge: Merge,
    /// The new value, encoded by the feature.
    #[serde(with = "serde_bytes")]
    pub value: Vec<u8>,
}

impl Change {
    /// The number written in [`Event::kind`](super::Event::kind).
    pub const KIND: u16 = 14;

    /// The bytes written in [`Event::body`](super::Event::body).
    pub fn encode(&self) -> Vec<u8> {
        crate::types::to_bytes(self)
    }

    /// The feature number in an encoded change, or 0 (no feature) if it is malformed.
    #[doc(hidden)]
    pub fn feature_of(body: &[u8]) -> u16 {
        postcard::take_from_bytes::<(&str, u16)>(body).map_or(0, |((_nick, feature), _)| feature)
    }
}

/// Which of two changes to the same value wins. No third rule can be added, because released
/// servers could not decode it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Merge {
    /// The largest [`Key`](crate::types::time::Key) wins, for values that may change again.
    Last,
    /// The smallest [`Key`](crate::types::time::Key) wins, so the first writer keeps the value.
    First,
}

#[cfg(test)]
mod tests {
    use super::super::tests::event;
    use super::super::{Body, Event, Msg};
    use super::*;

    #[test]
    fn change_round_trips_and_is_not_a_body() {
        let change = Change {
            nick: "ann".into(),
            feature: 7,
            about: 9,
            merge: Merge::First,
            value: vec![1, 2, 3],
        };
        let written = Event { kind: Change::KIND, body: change.encode(), ..event(1) };
        assert_eq!((written.change(), written.body()), (Some(change), None));
        // The on-disk encoding.
        assert_eq!(written.body, [3, b'a', b'n', b'n', 7, 9, 1, 3, 1, 2, 3]);
        assert_eq!([&written.body[..], &[9]].map(Change::feature_of), [7, 0]);
        let other = Event { kind: Msg::KIND, ..written.clone() };
        let cut = Event { body: written.body[..5].to_vec(), ..written };
        assert_eq!((other.change(), cut.change()), (None, None));
        assert!(Body::KINDS.iter().all(|(kind, _)| *kind != Change::KIND));
    }
}

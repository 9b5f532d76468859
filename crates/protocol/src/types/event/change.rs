//! [`Change`], the one kind of event in which all newer features store their data.
//!
//! A change usually writes a register. The event's room, and the change's `feature` and `about`,
//! together say which one. For example, a ban is written in its room, with the feature number of
//! bans, and is about the banned account. Annotations and flags are changes too, but they are
//! stored with their message instead of in a register.

use serde::{Deserialize, Serialize};

/// The body of an event that changes a value which a feature stores. It carries its own merge rule,
/// so a server can store and merge it without knowing the feature.
///
/// Features write changes with the core's `RequestContext::change`. A change is written only when
/// all servers support it: see `Node::append_change`. It is not a variant of [`Body`](super::Body),
/// because programs match that released enum exhaustively.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Change {
    /// The name of the user who made the change.
    pub nick: String,
    /// The feature's number. It is stored on disk, so it must never be reused.
    pub feature: u16,
    /// What the value is about, within the event's room: for example, the bits of an account's or a
    /// message's ID, or 0 for the room itself.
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

    /// The feature number in an encoded change, read without decoding the rest. Returns 0, which no
    /// feature has, if the bytes are malformed.
    #[doc(hidden)]
    pub fn feature_of(body: &[u8]) -> u16 {
        // The tuple has the types of the first two fields.
        match postcard::take_from_bytes::<(&str, u16)>(body) {
            Ok(((_nick, feature), _rest)) => feature,
            Err(_) => 0,
        }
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
        let other_kind = Event { kind: Msg::KIND, ..written.clone() };
        let truncated = Event { body: written.body[..5].to_vec(), ..written };
        assert_eq!((other_kind.change(), truncated.change()), (None, None));
        assert!(Body::KINDS.iter().all(|(kind, _)| *kind != Change::KIND));
    }
}

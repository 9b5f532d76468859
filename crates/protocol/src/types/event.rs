//! Log events, which are stored permanently, and the hash chain over them.
//!
//! Every version understands an event's header. The body is opaque bytes with a `kind` number, so a
//! server can store, acknowledge and forward kinds that it does not know.
//!
//! Even so, no kind may be added. A server interprets an event only once, when it writes it to
//! disk. A disk that received the event under a program without that kind would lack its effect
//! forever, and servers would diverge. New data is a [`Change`]: every server stores its value
//! whether or not it knows the feature, and so has it after an upgrade.
//!
//! - `body.rs`: event bodies
//! - `change.rs`: changes defined by features
//! - `room.rs`: a room's retention policy and roles

mod body;
mod change;
mod room;

use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, EventId, Log, Mid, Origin, RoomId};
use crate::types::time::{Hlc, Key};

pub use body::*;
pub use change::{Change, Merge};
pub use room::{KEEP_MESSAGES_MAX, Rank, Retention};

/// The kind of an erased event. See [`Event::void`].
pub const VOID: u16 = 0;
/// Most events fit in this many bytes. They are serialized once and hashed without an allocation.
const TYPICAL_BYTES: usize = 512;
/// What an event costs on the wire besides its body, rounded up.
pub const EVENT_OVERHEAD_BYTES: usize = 80;

/// The `seq`-th event of a log. Neither its order nor its identity depends on arrival.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Event {
    /// Position in its log, from 1, without holes.
    pub seq: u64,
    /// Its position in its room's timeline. Strictly increasing within a log.
    pub hlc: Hlc,
    /// When it was accepted, by the accepting server's wall clock. Used for display, never for
    /// ordering.
    pub wall_ms: u64,
    /// The room.
    pub room: RoomId,
    /// The account that caused it.
    pub actor: AccountId,
    /// The id that the client gave it.
    pub mid: Mid,
    /// The type of the body. See [`Body`].
    pub kind: u16,
    /// The encoded [`Body`].
    #[serde(with = "serde_bytes")]
    pub body: Vec<u8>,
}

impl Event {
    /// Its timeline key, given the origin of its log.
    pub const fn key(&self, origin: Origin) -> Key {
        Key { hlc: self.hlc, origin, seq: self.seq }
    }

    /// Its id, given its log.
    pub const fn id(&self, log: Log) -> EventId {
        EventId { log, seq: self.seq }
    }

    /// Its size for flow control in queues and frames, in bytes.
    pub fn cost(&self) -> usize {
        self.body.len() + EVENT_OVERHEAD_BYTES
    }

    /// The stub of an erased event: its number, its timestamp, and its hash in place of the body,
    /// so that the chain can still be verified.
    #[must_use]
    pub fn void(&self) -> Self {
        Self {
            seq: self.seq,
            hlc: self.hlc,
            wall_ms: 0,
            room: RoomId::new(0),
            actor: AccountId::new(0),
            mid: Mid::new(0),
            kind: VOID,
            body: self.hash().to_vec(),
        }
    }

    /// A 32-byte hash of the whole event, which erasing preserves.
    fn hash(&self) -> [u8; 32] {
        if self.kind == VOID
            && let Ok(hash) = self.body.as_slice().try_into()
        {
            return hash;
        }

        let mut bytes = [0u8; TYPICAL_BYTES];
        match postcard::to_slice(self, &mut bytes) {
            Ok(encoded) => blake3::hash(encoded).into(),
            Err(_) => blake3::hash(&crate::types::to_bytes(self)).into(),
        }
    }

    /// Decodes the body. Returns `None` for an unknown kind or malformed bytes.
    pub fn body(&self) -> Option<Body> {
        Body::decode(self.kind, &self.body)
    }

    /// Decodes a feature's change. Returns `None` for other kinds or malformed bytes.
    pub fn change(&self) -> Option<Change> {
        if self.kind != Change::KIND {
            return None;
        }
        postcard::from_bytes(&self.body).ok()
    }

    /// The hash chain at this event: 8 bytes over the previous value and the whole event, so that
    /// log prefixes can be compared by one number.
    pub fn chain(&self, previous: u64) -> u64 {
        let mut bytes = [0; 40];
        bytes[..8].copy_from_slice(&previous.to_be_bytes());
        bytes[8..].copy_from_slice(&self.hash());
        first_eight(&blake3::hash(&bytes))
    }
}

/// The chain before the first event of a log.
pub const CHAIN_START: u64 = 0;

#[doc(hidden)]
pub fn first_eight(hash: &blake3::Hash) -> u64 {
    hash.as_bytes().iter().take(8).fold(0, |bits, byte| (bits << 8) | u64::from(*byte))
}

/// The identity of a message: the same for all its aliases. A change has one, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Identity {
    /// The room that it was sent to.
    pub room: RoomId,
    /// The sender.
    pub account: AccountId,
    /// The id that the sender gave it.
    pub mid: Mid,
}

/// The pseudo-room under which all changes are indexed. No real room has this id.
const CHANGES: RoomId = RoomId::new(u128::MAX);

impl RoomId {
    /// The pseudo-room whose timeline holds the replies in the thread of this message.
    #[doc(hidden)]
    pub fn thread(root: &Identity) -> Self {
        let hash = blake3::derive_key("chatty thread", &crate::types::to_bytes(root));
        Self::new(crate::types::first_sixteen(&hash.into()))
    }
}

impl Identity {
    /// The identity of a change. A message may have the same `mid`.
    pub const fn of_change(account: AccountId, mid: Mid) -> Self {
        Self { room: CHANGES, account, mid }
    }

    /// Whether this identifies a change.
    pub const fn is_of_change(&self) -> bool {
        self.room.bits() == CHANGES.bits()
    }
}

impl Event {
    /// Its identity, if it is a message (a [`Msg`] or a [`Direct`]).
    pub fn identity(&self) -> Option<Identity> {
        matches!(self.kind, Msg::KIND | Direct::KIND).then_some(Identity {
            room: self.room,
            account: self.actor,
            mid: self.mid,
        })
    }

    /// The identity by which a retry is recognized, if this is a change that clients request.
    pub fn asked_as(&self) -> Option<Identity> {
        let is_change = matches!(
            self.kind,
            Join::KIND
                | Leave::KIND
                | Kick::KIND
                | Role::KIND
                | Topic::KIND
                | RoomCreate::KIND
                | Nick::KIND
                | Keep::KIND
                | Change::KIND
        );
        is_change.then_some(Identity::of_change(self.actor, self.mid))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn event(seq: u64) -> Event {
        Event {
            seq,
            hlc: Hlc::at_ms(5),
            wall_ms: 5,
            room: RoomId::new(1),
            actor: AccountId::new(2),
            mid: Mid::new(3),
            kind: 2,
            body: b"hello".to_vec(),
        }
    }

    #[test]
    fn chain_distinguishes_events_and_orders() {
        let chain = |events: &[Event]| events.iter().fold(CHAIN_START, |c, event| event.chain(c));
        let one = event(1);
        let two = event(2);
        let other = Event { body: b"hallo".to_vec(), ..event(1) };
        let long = Event { body: vec![7; 500], ..event(1) };
        let longer = Event { body: vec![7; 501], ..event(1) };
        let all = [
            chain(&[]),
            chain(std::slice::from_ref(&one)),
            chain(std::slice::from_ref(&two)),
            chain(&[one.clone(), two.clone()]),
            chain(&[two, one.clone()]),
            chain(&[other]),
            chain(&[long]),
            chain(&[longer]),
        ];
        let different: std::collections::BTreeSet<u64> = all.into_iter().collect();
        assert_eq!(different.len(), all.len());
        // All eight bytes are used.
        let used = all.iter().fold(0, |bits, chain| bits | chain);
        assert_eq!(used.to_be_bytes().iter().filter(|byte| **byte == 0).count(), 0);
    }

    #[test]
    fn void_event_preserves_only_the_chain() {
        let void = event(1).void();
        assert_eq!((void.kind, void.room, void.actor), (VOID, RoomId::new(0), AccountId::new(0)));
        assert_eq!((void.wall_ms, void.mid, void.hlc), (0, Mid::new(0), Hlc::at_ms(5)));
        assert_eq!(void.chain(7), event(1).chain(7));
        assert_eq!(void.void(), void);
        assert_eq!(void.identity(), None);
        // A body of 32 bytes is a hash only in a void event.
        let short = Event { body: vec![1; 32], ..event(1) };
        let other = Event { body: vec![1; 32], ..event(2) };
        assert_ne!(short.chain(0), other.chain(0));
    }

    #[test]
    fn only_messages_have_an_identity() {
        let identity = |kind| Event { kind, ..event(1) }.identity().is_some();
        let kinds: Vec<u16> = (0..20).filter(|kind| identity(*kind)).collect();
        assert_eq!(kinds, [2, 3]);
    }
}

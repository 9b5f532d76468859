//! Events, which are the records in a server's log, and the hash chain over them.
//!
//! An [`Event`] has a header, which every version understands, and a body. The body is opaque bytes
//! with a `kind` number, so a server can store, acknowledge and forward kinds that it does not
//! know.
//!
//! Even so, no kind may be added. A server interprets an event only once, when it writes it to
//! disk. If its version doesn't know the kind, that disk lacks the event's effect even after an
//! upgrade, and the servers diverge. New data is a [`Change`] instead: every server stores its
//! value whether or not it knows the feature, and so has it after an upgrade.
//!
//! A client that retries a request through another server can cause two events for one message.
//! They have the same [`Identity`], by which servers and clients recognize the duplicate.
//!
//! - `event/body.rs`: the bodies of all kinds except [`Change`]
//! - `event/change.rs`: [`Change`], the body in which features store their data
//! - `event/room.rs`: a room's retention policy and roles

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
/// The size of the stack buffer in which an event is encoded for hashing. Most events fit in it,
/// and so are hashed without an allocation.
const TYPICAL_BYTES: usize = 512;
/// The size of an event on the wire without its body, rounded up.
pub const EVENT_OVERHEAD_BYTES: usize = 80;

/// One record of a log. Its position in the log and in its room's timeline is fixed when it is
/// written, and doesn't depend on when it reaches a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Event {
    /// The event's number in its log. Numbers start at 1 and have no gaps.
    pub seq: u64,
    /// The timestamp that orders the event in its room's timeline. Timestamps increase strictly
    /// within a log.
    pub hlc: Hlc,
    /// When the event was accepted, in Unix milliseconds by the accepting server's wall clock. It
    /// is for display, never for ordering.
    pub wall_ms: u64,
    /// The room that the event belongs to.
    pub room: RoomId,
    /// The account that caused the event.
    pub actor: AccountId,
    /// The ID that the client gave the message or the change.
    pub mid: Mid,
    /// The number that says how to decode `body`: the `KIND` of a [`Body`] or of [`Change`], or
    /// [`VOID`].
    pub kind: u16,
    /// The encoded body.
    #[serde(with = "serde_bytes")]
    pub body: Vec<u8>,
}

impl Event {
    /// The event's position in its room's timeline, given the origin of its log.
    pub const fn key(&self, origin: Origin) -> Key {
        Key { hlc: self.hlc, origin, seq: self.seq }
    }

    /// The event's ID, given its log.
    pub const fn id(&self, log: Log) -> EventId {
        EventId { log, seq: self.seq }
    }

    /// The bytes that the event counts for in the size limits of queues and frames.
    pub fn cost(&self) -> usize {
        self.body.len() + EVENT_OVERHEAD_BYTES
    }

    /// The stub that replaces this event when it is erased. The stub keeps only `seq` and `hlc`.
    /// Its body is this event's hash, so that the log's chain can still be verified.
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

    /// The hash of the whole event. For a void event, this is the hash of the event that it
    /// replaced.
    fn hash(&self) -> [u8; 32] {
        if self.kind == VOID
            && let Ok(hash) = self.body.as_slice().try_into()
        {
            return hash;
        }

        let mut buffer = [0u8; TYPICAL_BYTES];
        match postcard::to_slice(self, &mut buffer) {
            Ok(encoded) => blake3::hash(encoded).into(),
            // The event is too large for the buffer.
            Err(_) => blake3::hash(&crate::types::to_bytes(self)).into(),
        }
    }

    /// Decodes the body. Returns `None` for malformed bytes, and for a kind that [`Body`] doesn't
    /// have, such as a [`Change`].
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

    /// The log's chain up to and including this event, given the chain before it. The chain is a
    /// rolling hash, so two copies of a log can be compared by one number.
    pub fn chain(&self, previous: u64) -> u64 {
        // The input is the previous chain (8 bytes), followed by this event's hash (32 bytes).
        let mut bytes = [0; 8 + 32];
        bytes[..8].copy_from_slice(&previous.to_be_bytes());
        bytes[8..].copy_from_slice(&self.hash());
        first_eight(&blake3::hash(&bytes))
    }
}

/// The chain before the first event of a log.
pub const CHAIN_START: u64 = 0;

/// The first 8 bytes of a hash, as a big-endian number.
#[doc(hidden)]
pub fn first_eight(hash: &blake3::Hash) -> u64 {
    hash.as_bytes().iter().take(8).fold(0, |bits, byte| (bits << 8) | u64::from(*byte))
}

/// Identifies a message across retries: all events that store the same message have the same
/// identity. A change that a client requests has one too: see [`Identity::of_change`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Identity {
    /// The room that the message was sent to.
    pub room: RoomId,
    /// The sender.
    pub account: AccountId,
    /// The ID that the sender gave the message.
    pub mid: Mid,
}

/// The room in the identity of every change. No real room has this ID.
const CHANGES_ROOM: RoomId = RoomId::new(u128::MAX);

impl RoomId {
    /// The ID under which the replies to `root` have a timeline of their own. It is not a real
    /// room.
    #[doc(hidden)]
    pub fn thread(root: &Identity) -> Self {
        let hash = blake3::derive_key("chatty thread", &crate::types::to_bytes(root));
        Self::new(crate::types::first_sixteen(&hash.into()))
    }
}

impl Identity {
    /// The identity of a requested change, such as a join or a new topic. It has a reserved room
    /// ID, so it never equals the identity of a message with the same `mid`.
    pub const fn of_change(account: AccountId, mid: Mid) -> Self {
        Self { room: CHANGES_ROOM, account, mid }
    }

    /// Whether this identifies a change.
    pub const fn is_of_change(&self) -> bool {
        self.room.bits() == CHANGES_ROOM.bits()
    }
}

impl Event {
    /// The identity of this event's message. `None` unless the event is a [`Msg`] or a [`Direct`].
    pub fn identity(&self) -> Option<Identity> {
        let is_message = matches!(self.kind, Msg::KIND | Direct::KIND);
        is_message.then_some(Identity { room: self.room, account: self.actor, mid: self.mid })
    }

    /// The identity of the request that caused this event, by which a server recognizes a retry.
    /// `None` unless the event is a change that clients request. That covers [`Change`], and also
    /// older kinds such as [`Join`].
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
        let chain = |events: &[Event]| {
            events.iter().fold(CHAIN_START, |previous, event| event.chain(previous))
        };
        let one = event(1);
        let two = event(2);
        let other = Event { body: b"hallo".to_vec(), ..event(1) };
        // These two don't fit in `TYPICAL_BYTES`.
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

        // Each of the eight bytes is non-zero in at least one chain.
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

//! Registers: the replicated values in which features store their state.
//!
//! A register holds one value. It is identified by a *kind*, a room and a *subject*. For example, a
//! ban has the kind `BANS`, the room that it applies to, and the banned user's ID as its subject. A
//! kind is a number, which other modules call `feature`. They call the subject `about` or `subkey`.
//!
//! A register is written by a [`Change`] event. The change itself carries the *merge rule*, which
//! says whether the first or the last write wins, so servers merge changes without knowing the
//! feature.
//!
//! `kinds.rs` declares every register as a function that returns its `TypedKey`, so a value can't
//! be read or written as the wrong type, or with the wrong merge rule. This file has the types that
//! those declarations use.
//!
//! Registers stay in memory for ever, so they don't suit anything that grows with use.

mod kinds;
pub(crate) mod revocation;
pub(crate) mod values;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

#[cfg(any(test, feature = "kit"))]
pub use kinds::FUTURE_FEATURE;
pub use kinds::SINCE;
pub(crate) use kinds::*;

use crate::store::register::{FeatureKey, RegisterKey};
use crate::types::event::{Change, Merge};
use crate::types::id::RoomId;

/// The key of a register whose value is a `V`.
pub(crate) struct TypedKey<V> {
    pub(crate) key: FeatureKey,
    /// Chooses the merge rule for a write of the given value.
    merge: fn(&V) -> Merge,
}

// Deriving `Clone` and `Copy` would require them of `V` too.
impl<V> Clone for TypedKey<V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<V> Copy for TypedKey<V> {}

impl<V> TypedKey<V> {
    /// The same key without its type, as the store uses it.
    pub(crate) const fn raw(self) -> RegisterKey {
        RegisterKey::Feature(self.key.feature, self.key.room, self.key.about)
    }

    pub(crate) const fn room(self) -> RoomId {
        self.key.room
    }

    /// Decodes a value, or returns `None` if the bytes are not a `V`. Trailing fields from newer
    /// servers are ignored.
    pub(crate) fn decode<'a>(self, bytes: &'a [u8]) -> Option<V>
    where
        V: Deserialize<'a>,
    {
        postcard::from_bytes(bytes).ok()
    }

    /// Builds the change that writes a value. Its `nick`, which is the author's name, is left
    /// empty.
    pub(crate) fn change(self, value: &V) -> Change
    where
        V: Serialize,
    {
        let FeatureKey { feature, about, .. } = self.key;
        let merge = (self.merge)(value);
        let value = crate::types::to_bytes(value);
        Change { nick: String::new(), feature, about, merge, value }
    }
}

/// A field at the end of a value, which some writes leave out, such as those of a release that
/// lacks the field. Unlike an `Option`, it is encoded without a tag: an absent field takes no
/// bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Trailing<T>(pub(crate) Option<T>);

impl<T> Trailing<T> {
    pub(crate) const ABSENT: Self = Self(None);

    pub(crate) const fn of(value: T) -> Self {
        Self(Some(value))
    }

    pub(crate) fn or_default(self) -> T
    where
        T: Default,
    {
        self.0.unwrap_or_default()
    }
}

impl<T: Serialize> Serialize for Trailing<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Some(value) => value.serialize(serializer),
            // Postcard writes no bytes for this.
            None => serializer.serialize_unit(),
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Trailing<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Decoding fails if no bytes are left, which means that the field is absent.
        Ok(Self(T::deserialize(deserializer).ok()))
    }
}

/// What all registers of one kind have in common.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RegisterKind {
    pub(crate) number: u16,
    pub(crate) revokes: Revokes,
    /// Who is sent an update when such a register changes.
    pub(crate) notifies: &'static [Audience],
}

impl RegisterKind {
    /// The kind with this number, or `None` if this version doesn't know it.
    pub(crate) fn of(number: u16) -> Option<&'static Self> {
        ALL.iter().find(|kind| kind.number == number)
    }
}

/// The read access that a write to a register can take away. Later messages carry the ID of such a
/// write. A server that lacks the write then doesn't show those messages until it has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revokes {
    /// No write stops anyone from reading. It may still restrict posting or joining.
    Nothing,
    /// Any write may stop a user from reading the register's room, or every room if the register is
    /// in [`RoomId::cluster`](crate::types::id::RoomId::cluster).
    RoomAccess,
    /// A write to the register with this subject invalidates tokens of an account, as a new
    /// password does.
    TokensIfSubject(u128),
    /// A write with [`Merge::First`], which nothing later can undo, invalidates tokens of an
    /// account. Revoking a device is such a write.
    TokensIfFinal,
}

/// The clients that are sent an update after a register has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Audience {
    /// The members of the register's room, whose conversation lists are updated.
    Members,
    /// The sessions that watch the register's room.
    Subscribers,
    /// The user who is the register's subject, whose conversation list is updated.
    Subject,
    /// The devices of the change's author.
    Author,
    /// Every connected user.
    Everyone,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::AccountId;
    use crate::types::to_bytes;
    use chatty_protocol::features::account::settings::Switch;

    #[test]
    fn trailing_field_takes_no_bytes_if_absent_and_is_optional_when_read() {
        let key = read_only(RoomId::new(1), AccountId::new(2));
        for (trailing_field, bytes) in [
            (Trailing::ABSENT, to_bytes(&Switch::On)),
            (Trailing::of(None), to_bytes(&(Switch::On, None::<u8>))),
        ] {
            let value = (Switch::On, trailing_field);
            assert_eq!(key.change(&value).value, bytes);
            assert_eq!(key.decode(&bytes), Some(value));
        }
        assert_eq!(key.decode(&[]), None);
    }
}

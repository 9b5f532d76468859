//! Registers: the replicated values in which features store their state.
//!
//! A register holds one value about one subject in one room. It is written by a [`Change`], which itself says whether
//! the first or the last write wins, so servers merge changes without knowing the feature. `kinds.rs` declares every
//! register as a function that returns its [`TypedKey`], so a value can't be read or written as the wrong type, or with
//! the wrong merge rule.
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
    merge: fn(&V) -> Merge,
}

impl<V> Clone for TypedKey<V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<V> Copy for TypedKey<V> {}

impl<V> TypedKey<V> {
    pub(crate) const fn raw(self) -> RegisterKey {
        RegisterKey::Feature(self.key.feature, self.key.room, self.key.about)
    }

    pub(crate) const fn room(self) -> RoomId {
        self.key.room
    }

    /// Decodes a value. Trailing fields from newer servers are ignored.
    pub(crate) fn decode<'a>(self, bytes: &'a [u8]) -> Option<V>
    where
        V: Deserialize<'a>,
    {
        postcard::from_bytes(bytes).ok()
    }

    /// The change that writes a value, without its author's name.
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

/// A field at the end of a value, which some writes leave out.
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
        Ok(Self(T::deserialize(deserializer).ok()))
    }
}

/// What all registers with one number have in common.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RegisterKind {
    pub(crate) number: u16,
    pub(crate) revokes: Revokes,
    pub(crate) notifies: &'static [Audience],
}

impl RegisterKind {
    pub(crate) fn of(number: u16) -> Option<&'static Self> {
        ALL.iter().find(|kind| kind.number == number)
    }
}

/// The read access that a write to a register can take away. Later messages name such a write, so
/// that a server that lacks it withholds them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revokes {
    /// No write stops anyone from reading. It may still restrict posting or joining.
    Nothing,
    /// Any write may stop a user from reading the register's room, or every room if the register is
    /// in [`RoomId::cluster`](crate::types::id::RoomId::cluster).
    RoomAccess,
    /// A write with this subject ends tokens of an account.
    TokensIfSubject(u128),
    /// A write with [`Merge::First`](crate::types::event::Merge::First), which nothing later can
    /// undo, ends tokens of an account.
    TokensIfFinal,
}

/// The clients that are sent their current state after a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Audience {
    /// The room's members, in their conversation lists.
    Members,
    /// The sessions that watch the room.
    Subscribers,
    /// The user that the register is about, in their conversation list.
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
        for (trailer, bytes) in [
            (Trailing::ABSENT, to_bytes(&Switch::On)),
            (Trailing::of(None), to_bytes(&(Switch::On, None::<u8>))),
        ] {
            let value = (Switch::On, trailer);
            assert_eq!(key.change(&value).value, bytes);
            assert_eq!(key.decode(&bytes), Some(value));
        }
        assert_eq!(key.decode(&[]), None);
    }
}

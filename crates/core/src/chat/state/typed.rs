//! Reads the registers of features as typed values.
//!
//! A [`TypedKey`] identifies a register and the type of its value. The functions in
//! `chat/registers/kinds.rs` return such keys. For example, `state.get(registers::archived(room))`
//! is an `Option<bool>`.
//!
//! Registers hold encoded bytes, which are decoded at each read. Decoding can fail, for example if
//! a newer server wrote the value.

use serde::Deserialize;

use super::ReplicatedState;
use crate::chat::registers::TypedKey;
use crate::store::register::{FeatureKey, Register};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A register's value, with who wrote it and when.
pub(crate) struct Written<V> {
    pub(crate) value: V,
    /// The author of the write.
    pub(crate) by: AccountId,
    /// The key of the event that wrote the value, which includes its timestamp.
    pub(crate) key: Key,
}

impl ReplicatedState {
    /// A register's value, unless it was never written or this version can't decode it.
    pub(crate) fn get<'a, V: Deserialize<'a>>(&'a self, register: TypedKey<V>) -> Option<V> {
        self.written(register).map(|written| written.value)
    }

    /// Like [`Self::get`], but returns `undecodable` in place of a value that this version can't
    /// decode. `None` therefore means that the register was never written.
    pub(crate) fn get_or<'a, V: Deserialize<'a>>(
        &'a self,
        register: TypedKey<V>,
        undecodable: V,
    ) -> Option<V> {
        self.get(register).or_else(|| self.has(register).then_some(undecodable))
    }

    /// Like [`Self::get`], with the author and the event of the write.
    pub(crate) fn written<'a, V: Deserialize<'a>>(
        &'a self,
        register: TypedKey<V>,
    ) -> Option<Written<V>> {
        let Register::Feature { key, value, by, .. } = self.register(&register.raw())? else {
            return None;
        };
        Some(Written { value: register.decode(value)?, by: *by, key: *key })
    }

    /// Whether a register was ever written.
    pub(crate) fn has<V>(&self, register: TypedKey<V>) -> bool {
        self.register(&register.raw()).is_some()
    }

    /// Who wrote a register's value.
    pub(crate) fn author<V>(&self, register: TypedKey<V>) -> Option<AccountId> {
        let FeatureKey { feature, room, about } = register.key;
        self.feature(feature, room, about).map(|(_, author)| author)
    }

    /// When a register's value was written, in Unix milliseconds. Returns 0 if it never was.
    pub(crate) fn written_ms<V>(&self, register: TypedKey<V>) -> u64 {
        self.written_by(&register.raw()).map_or(0, |key| key.hlc.ms())
    }

    /// The subjects of the registers of one kind in a room. A subject, also called a subkey, tells
    /// those registers apart. For the kind `BANS`, it is the banned user's ID.
    pub(crate) fn subjects(&self, kind: u16, room: RoomId) -> impl Iterator<Item = u128> {
        self.features(kind, room).map(|(subject, ..)| subject)
    }
}

//! Reads registers by their [`TypedKey`].

use serde::Deserialize;

use super::ReplicatedState;
use crate::chat::registers::TypedKey;
use crate::store::register::Register;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A register's value, with the change that wrote it.
pub(crate) struct Written<V> {
    pub(crate) value: V,
    pub(crate) by: AccountId,
    pub(crate) key: Key,
}

impl ReplicatedState {
    /// A register's value, unless it was never written or this version can't decode it.
    pub(crate) fn get<'a, V: Deserialize<'a>>(&'a self, key: TypedKey<V>) -> Option<V> {
        self.written(key).map(|written| written.value)
    }

    /// Like [`Self::get`], with a substitute for a value that this version can't decode.
    pub(crate) fn get_or<'a, V: Deserialize<'a>>(
        &'a self,
        key: TypedKey<V>,
        undecodable: V,
    ) -> Option<V> {
        self.get(key).or_else(|| self.has(key).then_some(undecodable))
    }

    /// Like [`Self::get`], with the change that wrote it.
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
    pub(crate) fn has<V>(&self, key: TypedKey<V>) -> bool {
        self.register(&key.raw()).is_some()
    }

    /// Who wrote a register's value.
    pub(crate) fn author<V>(&self, key: TypedKey<V>) -> Option<AccountId> {
        self.feature(key.key.feature, key.key.room, key.key.about).map(|(_, by)| by)
    }

    /// When a register's value was written, in Unix milliseconds, or else 0.
    pub(crate) fn written_ms<V>(&self, key: TypedKey<V>) -> u64 {
        self.written_by(&key.raw()).map_or(0, |key| key.hlc.ms())
    }

    /// The subjects of the registers of one kind in a room.
    pub(crate) fn subjects(&self, kind: u16, room: RoomId) -> impl Iterator<Item = u128> {
        self.features(kind, room).map(|(subject, ..)| subject)
    }
}

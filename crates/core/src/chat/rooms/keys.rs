//! When the cluster's keys were last replaced. Credentials from before then have ended, although
//! their registers remain.

use super::Rooms;
use crate::chat::register_kinds::REVOKED_BEFORE;
use crate::store::register::{FeatureKey, RegisterKey};
use crate::types::id::RoomId;

/// The register with that time, in Unix milliseconds. No room or account has its subkey.
pub(crate) fn replacement_register() -> FeatureKey {
    FeatureKey::new(REVOKED_BEFORE, RoomId::cluster(), u128::MAX)
}

impl Rooms {
    /// The time of the last replacement, and when it was recorded.
    pub(crate) fn key_replacement_ms(&self) -> Option<(u64, u64)> {
        let FeatureKey { feature, room, about } = replacement_register();
        let replaced_ms = postcard::from_bytes(self.feature(feature, room, about)?.0).ok()?;
        Some((replaced_ms, self.written_ms(feature, room, about)))
    }

    /// When a feature's register was last written, or 0.
    pub(crate) fn written_ms(&self, feature: u16, room: RoomId, about: u128) -> u64 {
        self.written_by(&RegisterKey::Feature(feature, room, about)).map_or(0, |key| key.hlc.ms())
    }

    /// Whether a credential's register was written under earlier keys.
    pub(crate) fn predates_keys(&self, feature: u16, room: RoomId, about: u128) -> bool {
        self.key_replacement_ms().is_some_and(|(replaced_ms, recorded_ms)| {
            (1..replaced_ms.min(recorded_ms)).contains(&self.written_ms(feature, room, about))
        })
    }
}

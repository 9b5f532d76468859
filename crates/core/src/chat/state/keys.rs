//! When the cluster's keys were last replaced. Credentials from before then have ended, although
//! their registers remain.

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::TypedKey;

impl ReplicatedState {
    /// The time of the last replacement, and when it was recorded.
    pub(crate) fn key_replacement_ms(&self) -> Option<(u64, u64)> {
        self.written(registers::key_replacement())
            .map(|written| (written.value, written.key.hlc.ms()))
    }

    /// Whether a credential's register was written under earlier keys.
    pub(crate) fn predates_keys<V>(&self, register: TypedKey<V>) -> bool {
        self.key_replacement_ms().is_some_and(|(replaced_ms, recorded_ms)| {
            (1..replaced_ms.min(recorded_ms)).contains(&self.written_ms(register))
        })
    }
}

//! Recognises the credentials that ended when the cluster's secret keys were replaced.
//!
//! Credentials such as API tokens and webhook URLs depend on those keys. After a replacement they
//! no longer work, but their registers remain. One register records when the keys were last
//! replaced, so a credential has ended if its own register is older.

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::TypedKey;

impl ReplicatedState {
    /// When the keys were last replaced, and when a server recorded that, both in Unix
    /// milliseconds. Returns `None` if they were never replaced.
    pub(crate) fn key_replacement_ms(&self) -> Option<(u64, u64)> {
        let replacement = self.written(registers::key_replacement())?;
        let replaced_ms = replacement.value;
        let recorded_ms = replacement.key.hlc.ms();
        Some((replaced_ms, recorded_ms))
    }

    /// Whether a credential's register was written before the keys were last replaced. Returns
    /// `false` if it was never written.
    pub(crate) fn predates_keys<V>(&self, register: TypedKey<V>) -> bool {
        let Some((replaced_ms, recorded_ms)) = self.key_replacement_ms() else { return false };

        // The new keys were in use once they were recorded, even if `replaced_ms` is later.
        let new_keys_since_ms = replaced_ms.min(recorded_ms);
        let written_ms = self.written_ms(register);
        let was_written = written_ms > 0;
        was_written && written_ms < new_keys_since_ms
    }
}

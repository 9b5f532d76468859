//! Records that the cluster's cryptographic keys have been replaced.
//!
//! A register holds the time of the last replacement. Credentials from before that time no longer
//! work. The register also shows which settings are older than the current keys.

use super::Replica;
use crate::chat::author::Author;
use crate::chat::registers;
use crate::node::setting_table::Setting;
use crate::types::id::AccountId;
use crate::types::time::Now;

impl Replica {
    /// Records that the keys were replaced at `replaced_ms`, in Unix milliseconds, which ends all
    /// earlier credentials.
    ///
    /// Returns whether that record is on this server's disk. The call that writes the record
    /// returns `false`, so the caller must repeat the call until it returns `true`.
    pub fn record_new_keys(&mut self, now: Now, replaced_ms: u64) -> bool {
        let now = self.node.tick(now);
        let last_replacement = self.chat.state.key_replacement_ms();
        let is_recorded = last_replacement.is_some_and(|(last_ms, _)| last_ms == replaced_ms);

        if !is_recorded {
            let nobody = AccountId::new(0);
            let by = Author::without_session(nobody);
            // If the server can't write now, the next call tries again.
            _ = self.chat.write_change(
                &mut self.node,
                now,
                by,
                registers::key_replacement(),
                &replaced_ms,
            );
        }
        is_recorded
    }

    /// Whether a setting was last written before the keys were last replaced. A setting that was
    /// never written counts as older. Returns `false` if the keys were never replaced.
    #[doc(hidden)]
    pub fn predates_keys(&self, setting: Setting) -> bool {
        let state = &self.chat.state;

        // `winner` is the timeline position of a register's last write. It is `None` if there was
        // no write, and `None` is less than any position.
        let setting_written = state.winner(&registers::cluster_setting(setting).raw());
        let keys_replaced = state.winner(&registers::key_replacement().raw());
        setting_written < keys_replaced
    }
}

//! Records that the cluster has new keys.

use super::Replica;
use crate::chat::author::Author;
use crate::chat::registers;
use crate::node::setting_table::Setting;
use crate::types::id::AccountId;
use crate::types::time::Now;

impl Replica {
    /// Ends the credentials from before this Unix millisecond. Repeat it until it returns true, which
    /// means that this is on disk.
    pub fn record_new_keys(&mut self, now: Now, replaced_ms: u64) -> bool {
        let now = self.node.tick(now);
        let is_recorded =
            self.chat.state.key_replacement_ms().is_some_and(|(ms, _)| ms == replaced_ms);
        if !is_recorded {
            let by = Author::without_session(AccountId::new(0));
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

    /// Whether a setting was last set before the keys were replaced.
    #[doc(hidden)]
    pub fn predates_keys(&self, setting: Setting) -> bool {
        let state = &self.chat.state;
        state.winner(&registers::cluster_setting(setting).raw())
            < state.winner(&registers::key_replacement().raw())
    }
}

//! Finds the condition that the chat is growing too large for this server's memory.
//!
//! Accounts, rooms, memberships, read markers and logs stay in memory, and a server never
//! refuses them to stay within its budget. So the operator has to know in time.

use super::{Code, Host, MIB, Search};

impl Search<'_> {
    /// Adds a condition if the replicated state takes over a quarter of the memory budget.
    pub(super) fn memory(&mut self, host: &Host) {
        let Some(budget) = host.memory_budget else { return };

        // Full queues and caches take over half of the budget, and connected users need some too.
        // A starting server also holds its registers twice for a moment.
        if host.state_bytes > budget / 4 {
            let me = self.me;
            let summary = format!(
                "Accounts, rooms, memberships and logs take over a quarter of the {} MiB of memory that {me} may use.",
                budget / MIB
            );
            let action = format!(
                "Give the machine or container of {me} more memory, raise `memory` in its server.toml if that is \
                 set, and restart the server."
            );
            self.add(Code::MemoryLow, summary, action);
        }
    }
}

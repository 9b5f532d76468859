//! Releases the names of guests who have been absent for thirty days.
//!
//! A guest's last visit is written at most once a week, and only for accounts whose IDs show that
//! they were created since this feature exists. Older accounts keep their names until the cluster's
//! owner releases them (`features/admin/free_name.rs`). As with a retention cutoff, one server
//! releases a name, if it is linked to a majority and its clock is right. A returning guest claims
//! the name again.
//!
//! Nothing is written while first-release servers may still rejoin. For guests from that period,
//! the thirty days start when it ends.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::chat::accounts::GuestUsage;
use crate::chat::author::Author;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Hlc, Now};

/// How long a guest must be absent before their name is released.
const FREED_AFTER: Duration = Duration::from_hours(30 * 24);
/// The minimum interval between recorded visits.
const VISIT_INTERVAL: Duration = Duration::from_hours(7 * 24);
/// The maximum number of names per check. The rest wait for the next one.
const BATCH_MAX: usize = 1000;

impl Chat {
    /// Starts the expiry period for a guest's new or reclaimed name.
    pub(crate) fn start_guest_expiry(&mut self, node: &mut Node, now: Now, account: AccountId) {
        self.write_guest_usage(node, now, account, GuestUsage::Now);
    }

    /// Records a visit, if due, when an account connects or disconnects.
    pub(crate) fn record_visit(&mut self, node: &mut Node, now: Now, account: AccountId) {
        if self.is_visit_due(node, now, account) {
            self.write_guest_usage(node, now, account, GuestUsage::Now);
        }
    }

    /// Whether a visit should be recorded. For a guest whose name was released, this waits until
    /// they claim one again. Otherwise their old claim would revive and beat that of the name's
    /// current holder.
    fn is_visit_due(&self, node: &Node, now: Now, account: AccountId) -> bool {
        let keeps_name = self.state.has_registered(account);
        if !node.uses_changes() || keeps_name || self.state.is_freed(account) {
            return false;
        }
        let last = self.state.last_used(account);
        last.is_some_and(|last| now.wall_ms >= last.ms().saturating_add(millis(VISIT_INTERVAL)))
    }

    /// Releases the names of long-absent guests.
    pub(crate) fn free_names(&mut self, node: &mut Node, now: Now) {
        if !node.uses_changes() {
            return;
        }

        // Record visits for users who never disconnect, or a server partitioned from this one would
        // think them absent.
        let here = self.sessions.index.all().map(|(account, _)| account);
        let here = here.filter(|account| self.is_visit_due(node, now, *account));
        let here: BTreeSet<AccountId> = here.take(BATCH_MAX).collect();
        here.into_iter()
            .for_each(|account| self.write_guest_usage(node, now, account, GuestUsage::Now));

        let last_ms = node.clock.client_time_ms(now).saturating_sub(millis(FREED_AFTER));
        let idle = self.state.guests_idle_before(Hlc::at_ms(last_ms)).take(BATCH_MAX);
        let idle: Vec<AccountId> = idle.collect();
        for account in idle {
            if self.is_cutoff_setter(node, now, RoomId::own(account)) {
                // Guests who joined before visits could be recorded have none.
                let is_in_use =
                    self.presence.is_attached(account) || self.state.last_used(account).is_none();
                self.write_guest_usage(
                    node,
                    now,
                    account,
                    if is_in_use { GuestUsage::Now } else { GuestUsage::Freed },
                );
            }
        }
    }

    fn write_guest_usage(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        used: GuestUsage,
    ) {
        // This must not be the cluster's first use of a change, which would lock out first-release
        // servers.
        if node.uses_changes() {
            let by = Author::without_session(account);
            let register = registers::guest_usage(account);
            // A failed write is retried another time.
            let _ = self.write_change(node, now, by, register, &used);
        }
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

//! Frees the names of guests who have been absent for thirty days. A *guest* is an account without
//! a registered name.
//!
//! Each guest has a [`GuestUsage`] register. `Now` records a *visit*, at most once a week, and
//! `Freed` gives the name up. A guest who returns after that claims the name again. A periodic
//! check frees the names. For each guest, only one server is responsible for that, and only while
//! it has a majority and its clock is right.
//!
//! This applies only to accounts whose IDs mark them as guests. Those that were created before
//! guests could expire keep their names until the cluster's owner frees them
//! (`features/admin/free_name.rs`).
//!
//! Servers of the first release can't read any `Change` event, which is what writes a register. So
//! nothing is written here until the cluster has used such an event for something else
//! (`Node::uses_changes`). For guests from before then, the thirty days start at that point.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::chat::accounts::GuestUsage;
use crate::chat::author::Author;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Hlc, Now};

/// How long a guest must be absent before their name is freed.
const FREED_AFTER: Duration = Duration::from_hours(30 * 24);
/// The minimum interval between recorded visits.
const VISIT_INTERVAL: Duration = Duration::from_hours(7 * 24);
/// The most connected guests, and the most absent ones, that one check handles. The rest wait for
/// the next check.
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

    /// Whether a visit should be recorded now, because the last one is at least [`VISIT_INTERVAL`]
    /// old.
    ///
    /// No visit is due for a guest whose name was freed, until they claim one again. The visit
    /// would revive their old claim, which would beat that of the name's current holder.
    fn is_visit_due(&self, node: &Node, now: Now, account: AccountId) -> bool {
        let keeps_name = self.state.has_registered(account);
        if !node.uses_changes() || keeps_name || self.state.is_freed(account) {
            return false;
        }

        // The first visit is recorded by `start_guest_expiry` or `free_names`.
        let Some(last_visit) = self.state.last_used(account) else { return false };
        now.wall_ms >= last_visit.ms().saturating_add(millis(VISIT_INTERVAL))
    }

    /// The periodic check. It records the visits of connected guests, and frees the names of
    /// long-absent ones.
    pub(crate) fn free_names(&mut self, node: &mut Node, now: Now) {
        if !node.uses_changes() {
            return;
        }

        self.record_visits_of_connected(node, now);

        let cutoff_ms = node.clock.client_time_ms(now).saturating_sub(millis(FREED_AFTER));
        let idle_guests: Vec<AccountId> =
            self.state.guests_idle_before(Hlc::at_ms(cutoff_ms)).take(BATCH_MAX).collect();
        for account in idle_guests {
            // The responsible server is the one that would set the retention cutoff of the room
            // that holds the account's registers.
            if !self.is_cutoff_setter(node, now, RoomId::own(account)) {
                continue;
            }

            // A guest who joined before visits could be recorded has none, and gets the first now.
            let keeps_name =
                self.presence.is_attached(account) || self.state.last_used(account).is_none();
            let usage = if keeps_name { GuestUsage::Now } else { GuestUsage::Freed };
            self.write_guest_usage(node, now, account, usage);
        }
    }

    /// Records the due visits of the guests who are attached to this server. Otherwise a server
    /// that is partitioned from this one would take a guest who never disconnects for absent.
    fn record_visits_of_connected(&mut self, node: &mut Node, now: Now) {
        let connected = self.sessions.index.all().map(|(account, _)| account);
        let due: BTreeSet<AccountId> = connected
            .filter(|account| self.is_visit_due(node, now, *account))
            .take(BATCH_MAX)
            .collect();
        for account in due {
            self.write_guest_usage(node, now, account, GuestUsage::Now);
        }
    }

    /// Writes a guest's register, if the cluster already uses `Change` events.
    fn write_guest_usage(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        usage: GuestUsage,
    ) {
        // This must not be the cluster's first use of a change, which would lock out first-release
        // servers.
        if node.uses_changes() {
            let by = Author::without_session(account);
            let register = registers::guest_usage(account);
            // If the write fails, a later visit or check makes up for it.
            let _ = self.write_change(node, now, by, register, &usage);
        }
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

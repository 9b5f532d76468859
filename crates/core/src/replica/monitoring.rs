//! What the driver needs for health checks and metrics.

use std::collections::BTreeMap;

use super::Replica;
use crate::node::DateConfirmation;
use crate::node::availability::RecentFaults;
use crate::node::membership::Membership;
use crate::node::observation::Observation;
use crate::node::setting_table::{ACCOUNTS, CONVERSATIONS, ROOMS};

use crate::types::id::{Log, ServerName};
use crate::types::problem::Findings;
use crate::types::problem::Problem;
use crate::types::time::Now;

impl Replica {
    /// Describes the state of replication, the disk and the clock.
    pub fn observe(&mut self, now: Now) -> Observation {
        let now = self.node.tick(now);
        self.node.observe(now)
    }

    /// What has gone wrong with the disk and the links in the last minute.
    pub fn recent_faults(&self) -> RecentFaults {
        self.node.recent_faults()
    }

    /// The number of attached clients.
    pub const fn attached_clients(&self) -> usize {
        self.chat.sessions.attached()
    }

    /// The number of messages in all timelines. It scans every room.
    pub fn stored_messages(&self) -> u64 {
        self.chat.state.sums().map(|(_, sum)| sum.messages).sum()
    }

    /// The log that this run writes.
    pub fn own_log(&self) -> Log {
        self.node.own_log()
    }

    /// Replaces this server's problems. Its peers and the cluster's owner are notified of changes.
    pub fn report_problems(&mut self, problems: &[Problem]) {
        self.chat.ephemeral_outbox.extend(self.chat.problems.set_own(problems));
    }

    /// The problems of this server and its linked peers.
    pub fn problems(&self) -> Vec<Problem> {
        self.chat.problems.all()
    }

    /// Their warnings.
    pub fn warnings(&self) -> Vec<Problem> {
        self.chat.problems.warnings()
    }

    #[doc(hidden)]
    pub fn report_findings(&mut self, findings: Findings) {
        self.chat.ephemeral_outbox.extend(self.chat.problems.set_findings(findings));
    }

    #[doc(hidden)]
    pub const fn peer_findings(&self) -> &BTreeMap<ServerName, Findings> {
        &self.chat.problems.peer_findings
    }

    /// The settings that limit what the chat stores, each with its use and its value.
    #[doc(hidden)]
    pub fn limit_usage(&self) -> [(&'static str, usize, usize); 3] {
        let state = &self.chat.state;
        let limits = &self.node.config.limits;

        // Counting only the rooms that were not deleted takes a scan, which matters only near the limit.
        let existing =
            if state.count() > limits.rooms / 2 { state.rooms().count() } else { state.count() };
        [
            (ACCOUNTS.key, state.accounts(), limits.accounts),
            (ROOMS.key, existing, limits.rooms),
            (CONVERSATIONS.key, state.conversations(), limits.conversations),
        ]
    }

    /// The operator vouches for the host's date. That is complete once [`Self::saved_date_ms`] has
    /// reached it.
    pub fn confirm_date(&mut self, now: Now) -> DateConfirmation {
        let now = self.node.tick(now);
        self.node.confirm_date(now.time)
    }

    /// The last date on disk that a majority or the operator vouched for, in Unix milliseconds.
    pub const fn saved_date_ms(&self) -> u64 {
        self.node.saved_date_ms()
    }
}

/// For the driver's tasks that deal with other clusters of this chat, and with sites.
#[doc(hidden)]
impl Replica {
    pub const fn membership_mut(&mut self) -> &mut Membership {
        &mut self.node.membership
    }

    pub fn site_clock_leads(&self) -> Vec<(ServerName, u64)> {
        self.node.site_clock_leads()
    }
}

//! What the driver needs for health checks and metrics.

use super::Replica;
use crate::node::DateConfirmation;
use crate::node::membership::Membership;
use crate::node::observation::Observation;
use crate::types::id::{Log, Slot};
use crate::types::problem::Problem;
use crate::types::time::Now;

impl Replica {
    /// Describes the state of replication, the disk and the clock.
    pub fn observe(&mut self, now: Now) -> Observation {
        let now = self.node.tick(now);
        self.node.observe(now)
    }

    /// The number of attached clients.
    pub const fn attached_clients(&self) -> usize {
        self.chat.sessions.attached()
    }

    /// The number of messages in all timelines. It scans every room.
    pub fn stored_messages(&self) -> u64 {
        self.chat.rooms.sums().map(|(_, sum)| sum.messages).sum()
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

    pub fn site_clock_leads(&self) -> Vec<(Slot, u64)> {
        self.node.site_clock_leads()
    }
}

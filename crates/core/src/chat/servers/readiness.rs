//! Decides whether this server is up to date enough to act on its own, as when it sends a scheduled
//! message or an email.
//!
//! Such an action is decided from what is on the disk. A server that is behind could send a message
//! whose cancellation it lacks, or repeat what another server has done. So it first waits until its
//! disk has the events that the other servers of its site hold, and its own record of its last
//! action.

use crate::node::Node;
use crate::types::vector::Vector;
use crate::wire::session::ServerState;

/// What one subsystem, such as the scheduler, waits for before its next action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Readiness {
    /// The events that the site's linked servers held at the previous check, if this server lacked
    /// some of them then.
    earlier_site_events: Option<Vector>,
    /// The sequence number up to which this server's own log must be on its disk.
    required_seq: u64,
}

impl Readiness {
    /// Holds back the next action until this server's writes so far are on its disk.
    pub(crate) fn await_writes(&mut self, node: &Node) {
        self.required_seq = node.broadcast.next_seq() - 1;
    }

    /// Checks whether this server has caught up with its site, can write, and has its awaited
    /// writes on disk. If it is behind, it remembers what the next check has to wait for.
    ///
    /// `may_be_behind` waives the first condition. Only seeded bugs set it.
    pub(crate) fn is_ready(&mut self, node: &Node, may_be_behind: bool) -> bool {
        let has_site_events = self.check_site_events(node);
        let has_caught_up = has_site_events && node.state() == ServerState::Ready;

        (has_caught_up || may_be_behind)
            && node.writable().is_ok()
            && node.broadcast.durable().upto(node.own_log()) >= self.required_seq
    }

    /// Returns whether this server's disk has what the other servers of its site hold, and updates
    /// `earlier_site_events`.
    fn check_site_events(&mut self, node: &Node) -> bool {
        let broadcast = &node.broadcast;
        let earlier_site_events = self.earlier_site_events.take();

        // Without links, this server can only go by what its peers announced earlier.
        if node.local_links().next().is_none() {
            return !broadcast.is_behind_site();
        }
        let have_all_announced = node.local_links().all(|(link, _)| broadcast.has_announced(*link));
        if !have_all_announced {
            return false;
        }

        // In a busy cluster, a server always lacks its peers' very newest events. So it is enough
        // to have what they held at the previous check.
        let site_events = broadcast.claimed_locally().without_imports();
        let on_disk = broadcast.durable();
        let has_enough = on_disk.covers_all(&site_events)
            || earlier_site_events.is_some_and(|earlier| on_disk.covers_all(&earlier));
        if !has_enough {
            self.earlier_site_events = Some(site_events);
        }
        has_enough
    }
}

//! Whether a server knows enough to act by itself, as for a scheduled message or an email.

use crate::node::Node;
use crate::types::vector::Vector;
use crate::wire::session::ServerState;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Readiness {
    /// What the site's linked servers held at the last attempt. A busy server always lacks their newest events.
    awaited: Option<Vector>,
    /// How much of this server's log must be on its disk.
    written: u64,
}

impl Readiness {
    /// Holds back the next action until this server's writes so far are on its disk.
    pub(crate) fn await_writes(&mut self, node: &Node) {
        self.written = node.broadcast.next_seq() - 1;
    }

    /// Whether this server has everything that its site has confirmed, and can write.
    pub(crate) fn is_ready(&mut self, node: &Node, may_be_behind: bool) -> bool {
        let broadcast = &node.broadcast;
        let awaited = self.awaited.take();
        let has_caught_up = if node.local_links().next().is_none() {
            !broadcast.is_behind_site()
        } else if node.local_links().all(|(link, _)| broadcast.has_announced(*link)) {
            let claimed = broadcast.claimed_locally().without_imports();
            let has_all = [&claimed]
                .into_iter()
                .chain(&awaited)
                .any(|events| broadcast.durable().covers_all(events));
            self.awaited = (!has_all).then_some(claimed);
            has_all
        } else {
            false
        };

        ((has_caught_up && node.state() == ServerState::Ready) || may_be_behind)
            && node.writable().is_ok()
            && broadcast.durable().upto(node.own_log()) >= self.written
    }
}

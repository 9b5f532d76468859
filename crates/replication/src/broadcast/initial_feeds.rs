//! The initial assignment of feeds in a full mesh.
//!
//! Without a plan, a log's first two events flood the mesh. Pruning then leaves the log's author as everyone's feed,
//! plus one other server for each additional feed. In a known mesh ([`InitialPush::Pruned`]), both ends of a link
//! compute such an assignment in advance, and skip the floods.
//!
//! The plan is only an expectation. A link that pushes anyway is an ordinary feed. A link that fails to push is
//! detected by `Have` and replaced by `Want`, like any other feed.

use chatty_protocol::types::id::{LinkId, Log, ServerName};

use super::Broadcast;
use crate::config::InitialPush;

/// Whether a log was already known when its server's link came up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LogKnown {
    Before,
    Now,
}

impl Broadcast {
    /// Whether `sender` initially pushes the logs of `author` to `receiver`.
    ///
    /// A server pushes its own logs to everyone. A receiver's additional feeds are the servers that follow it in the
    /// list of members, wrapping around and skipping the author. Servers outside the list have no plan, so everything
    /// is pushed.
    fn is_planned(&self, author: &ServerName, sender: &ServerName, receiver: &ServerName) -> bool {
        let servers = &self.members.all;
        let position = |name: &ServerName| servers.iter().position(|server| server.name == *name);
        let (Some(author), Some(sender), Some(receiver)) =
            (position(author), position(sender), position(receiver))
        else {
            return true;
        };

        let steps_from_receiver = |index: usize| (index + servers.len() - receiver) % servers.len();
        let is_author_between = steps_from_receiver(author) < steps_from_receiver(sender);
        let sender_rank = steps_from_receiver(sender) - usize::from(is_author_between);
        sender == author || sender_rank < self.feeds.max()
    }

    /// Applies the plan to a new link and its log: mutes the links that the plan does not push to,
    /// and marks as idle those that it does not receive from.
    pub(super) fn plan(&mut self, link: LinkId, known: LogKnown) {
        if self.start == InitialPush::Flooded || self.members.has_sites() {
            return;
        }
        let Some(peer) = self.links.get(&link).map(|link| link.peer.clone()) else { return };
        let peer_log = Log::of(peer.origin);

        // Plan the new link for the logs of this server and all linked ones.
        let own = (self.own, self.members.me.clone());
        let linked =
            self.links.values().map(|link| (Log::of(link.peer.origin), link.peer.slot.clone()));
        let live_logs: Vec<(Log, ServerName)> = linked.chain([own]).collect();
        for (log, author) in &live_logs {
            self.plan_log_on_link(*log, author, link, &peer.slot, LogKnown::Now);
        }

        // The peer may be linked to servers that this one has lost, and then follows the plan for their logs.
        self.last_runs.insert(peer.slot.clone(), peer_log);
        for (author, log) in &self.last_runs {
            let is_lost = live_logs.iter().all(|(live_log, _)| live_log != log);
            if is_lost
                && !self.is_planned(author, &peer.slot, &self.members.me)
                && let Some(state) = self.logs.get_mut(log)
            {
                state.feeding.expect_nothing(link);
            }
        }

        // Plan all other links for the peer's log.
        let links: Vec<(LinkId, ServerName)> =
            self.links.iter().map(|(id, link)| (*id, link.peer.slot.clone())).collect();
        for (id, server_name) in links.iter().filter(|(id, _)| *id != link) {
            self.plan_log_on_link(peer_log, &peer.slot, *id, server_name, known);
        }
    }

    /// Applies the plan for one log to both directions of the link to `peer`.
    fn plan_log_on_link(
        &mut self,
        log: Log,
        author: &ServerName,
        link: LinkId,
        peer: &ServerName,
        known: LogKnown,
    ) {
        let me = &self.members.me;
        let pushes_to_peer = self.is_planned(author, me, peer);
        let receives_from_peer = self.is_planned(author, peer, me);
        let is_requested =
            self.links.get(&link).is_some_and(|link| link.early_grafts.contains(&log));
        let Some(state) = self.logs.get_mut(&log) else { return };

        // A peer that has requested the log must keep receiving it. If the log was known before, such a request is
        // not in `early_grafts`, so the link is left as it is.
        if !pushes_to_peer && !is_requested && known == LogKnown::Now {
            state.feeding.mute(link);
        }
        if !receives_from_peer && log != self.own {
            state.feeding.expect_nothing(link);
        }
    }
}

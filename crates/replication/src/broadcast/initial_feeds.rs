//! The *plan*: which servers initially push each log to which, when all servers are linked to each
//! other.
//!
//! Without a plan, every server forwards a log's first two events to all others, until the
//! receivers have told the surplus senders to stop (`feeds.rs`). With [`InitialPush::Pruned`], both
//! ends of a link compute the feeds in advance, and avoid that flood. A cluster with sites uses no
//! plan.
//!
//! A log's author pushes to everyone. A receiver's other feeds are the servers that follow it in
//! the list of members, wrapping around and skipping the author. For example, with servers s1 to s4
//! and two feeds, s2 gets the log of s1 from s1 and s3, and s4 gets it from s1 and s2.
//!
//! Applying the plan *mutes* the links to which this server should not push a log, and marks as
//! *idle* those from which it expects no pushes. The plan is only an expectation. A link that
//! pushes anyway is an ordinary feed. If a planned feed fails to push, this server requests the
//! missing events, and so gets another feed.

use chatty_protocol::types::id::{LinkId, Log, ServerName};

use super::Broadcast;
use crate::config::InitialPush;

/// When this server learned of a log, relative to the link that has just come up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LogKnown {
    /// The log was known before the link came up.
    Before,
    /// The log has become known with this link.
    Now,
}

impl Broadcast {
    /// Whether `sender` initially pushes the logs of `author` to `receiver`. If any of the three is
    /// not in the list of members, there is no plan, and the logs are pushed.
    fn is_planned(&self, author: &ServerName, sender: &ServerName, receiver: &ServerName) -> bool {
        let servers = &self.members.all;
        let position = |name: &ServerName| servers.iter().position(|server| server.name == *name);
        let (Some(author_index), Some(sender_index), Some(receiver_index)) =
            (position(author), position(sender), position(receiver))
        else {
            return true;
        };

        // How far a server comes after the receiver in the list, wrapping around.
        let steps_to = |index: usize| (index + servers.len() - receiver_index) % servers.len();
        let is_author_between = steps_to(author_index) < steps_to(sender_index);

        // The author is feed 0. The servers after the receiver are feeds 1, 2 and so on.
        let feed_number = steps_to(sender_index) - usize::from(is_author_between);
        sender_index == author_index || feed_number < self.feeds.max()
    }

    /// Applies the plan when a link comes up: to that link for the logs of all servers, and to the
    /// other links for the new peer's log. `peer_log_known` says whether that log is new here.
    pub(super) fn plan(&mut self, link: LinkId, peer_log_known: LogKnown) {
        if self.start == InitialPush::Flooded || self.members.has_sites() {
            return;
        }
        let Some(peer) = self.links.get(&link).map(|link| link.peer.clone()) else { return };
        let peer_log = Log::of(peer.origin);

        // Plan the new link for the current logs of this server and all linked ones. The new peer
        // has requested nothing yet, so all of these logs can be treated as new.
        let own = (self.own, self.members.me.clone());
        let linked =
            self.links.values().map(|link| (Log::of(link.peer.origin), link.peer.slot.clone()));
        let live_logs: Vec<(Log, ServerName)> = linked.chain([own]).collect();
        for (log, author) in &live_logs {
            self.plan_log_on_link(*log, author, link, &peer.slot, LogKnown::Now);
        }

        // This server may have lost its link to a server that the peer still reaches. The peer
        // follows the plan for that server's log too, so expect only the planned pushes.
        for (author, log) in &self.last_runs {
            let is_author_unlinked = live_logs.iter().all(|(live_log, _)| live_log != log);
            if is_author_unlinked
                && !self.is_planned(author, &peer.slot, &self.members.me)
                && let Some(state) = self.logs.get_mut(log)
            {
                state.feeding.mark_idle(link);
            }
        }

        // Plan all other links for the peer's log.
        let links: Vec<(LinkId, ServerName)> =
            self.links.iter().map(|(id, link)| (*id, link.peer.slot.clone())).collect();
        for (id, server_name) in links.iter().filter(|(id, _)| *id != link) {
            self.plan_log_on_link(peer_log, &peer.slot, *id, server_name, peer_log_known);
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

        // `early_grafts` has the logs that the peer asked for before they were known here.
        let is_requested =
            self.links.get(&link).is_some_and(|link| link.early_grafts.contains(&log));
        let Some(state) = self.logs.get_mut(&log) else { return };

        // A peer that has requested the log must keep receiving it. A request for a log that was
        // already known leaves no record, so such a log is never muted.
        if !pushes_to_peer && !is_requested && known == LogKnown::Now {
            state.feeding.mute(link);
        }
        if !receives_from_peer && log != self.own {
            state.feeding.mark_idle(link);
        }
    }
}

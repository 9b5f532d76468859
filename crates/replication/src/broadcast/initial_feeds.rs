//! The initial assignment of feeds in a full mesh.
//!
//! After two floods of a log, pruning leaves the log's own server as everyone's feed, plus one
//! other server for each additional feed. In a known mesh ([`InitialPush::Pruned`]) both ends of a link
//! can compute this in advance and skip the floods. The plan is only an expectation. A link that
//! pushes anyway is an ordinary feed. One that fails to push is detected by `Have` and replaced by
//! `Want`, like any other feed.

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
    /// Whether `from` initially pushes the logs of `of` to `to`. A server pushes its own logs to
    /// everyone, and other logs to the servers before it in the configuration, one per additional
    /// feed. Servers outside the configuration have no plan.
    fn is_planned(&self, of: &ServerName, from: &ServerName, to: &ServerName) -> bool {
        let all = &self.members.all;
        let position =
            |server_name: &ServerName| all.iter().position(|server| server.name == *server_name);
        let (Some(of), Some(from), Some(to)) = (position(of), position(from), position(to)) else {
            return true;
        };

        let behind = |position: usize| (position + all.len() - to) % all.len();
        let skipped = usize::from(behind(of) < behind(from));
        from == of || behind(from) - skipped < self.feeds.max()
    }

    /// Applies the plan to a new link and its log: mutes the links that the plan does not push to,
    /// and marks as idle those that it does not receive from.
    pub(super) fn plan(&mut self, link: LinkId, known: LogKnown) {
        if self.start == InitialPush::Flooded || self.members.has_sites() {
            return;
        }
        let Some(peer) = self.links.get(&link).map(|link| link.peer.clone()) else { return };
        let own = (self.own, self.members.me.clone());
        let linked = self.links.values().map(|l| (Log::of(l.peer.origin), l.peer.slot.clone()));
        let logs: Vec<(Log, ServerName)> = linked.chain([own]).collect();

        // The new link, for the logs of all linked servers.
        for (log, of) in &logs {
            self.plan_one(*log, of, link, &peer.slot, LogKnown::Now);
        }

        // The peer may be linked to servers that this one has lost, and then follows the plan for their logs.
        self.last_runs.insert(peer.slot.clone(), Log::of(peer.origin));
        for (of, log) in &self.last_runs {
            let is_lost = logs.iter().all(|(linked, _)| linked != log);
            if is_lost
                && !self.is_planned(of, &peer.slot, &self.members.me)
                && let Some(state) = self.logs.get_mut(log)
            {
                state.feeding.expect_nothing(link);
            }
        }

        // The new log, for all other links. A server that has already requested it keeps receiving
        // it.
        let others: Vec<(LinkId, ServerName)> =
            self.links.iter().map(|(id, l)| (*id, l.peer.slot.clone())).collect();
        for (id, server_name) in others.iter().filter(|(id, _)| *id != link) {
            self.plan_one(Log::of(peer.origin), &peer.slot, *id, server_name, known);
        }
    }

    fn plan_one(
        &mut self,
        log: Log,
        of: &ServerName,
        link: LinkId,
        peer: &ServerName,
        known: LogKnown,
    ) {
        let me = &self.members.me;
        let gives = self.is_planned(of, me, peer);
        let gets = self.is_planned(of, peer, me);
        let own = log == self.own;
        let is_requested =
            self.links.get(&link).is_some_and(|link| link.early_grafts.contains(&log));
        let Some(state) = self.logs.get_mut(&log) else { return };
        if !gives && !is_requested && known == LogKnown::Now {
            state.feeding.mute(link);
        }
        if !gets && !own {
            state.feeding.expect_nothing(link);
        }
    }
}

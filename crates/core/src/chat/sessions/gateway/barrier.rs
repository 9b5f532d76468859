//! Barriers: waiting until the linked servers have delivered what this one has sent, and this one
//! has delivered what they had accepted by then.
//!
//! A barrier and its confirmation are [notices](super::notices), each of which follows its sender's
//! whole log and earlier notices. This server confirms its own barriers too, because its disk may be
//! the slowest. All sessions that start waiting in a tick share one barrier.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::notices::Notice;
use super::{GATEWAYS_FROM, GatewayContext, Progress};
use crate::chat::servers::ephemeral;
use crate::node::settle::WAIT_MAX;
use crate::types::id::{AccountId, Origin, SessionId};
use crate::types::time::Time;

/// This server's barriers, and the confirmations that it has yet to send. A session waits at one
/// barrier at a time, which bounds all of this.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Barriers {
    /// The number of the last barrier.
    last: u64,
    /// The sessions that wait for the next one.
    waiting: Vec<SessionId>,
    /// The barriers that were sent, oldest first.
    sent: VecDeque<Barrier>,
    /// The last barrier of each peer that this server has reached and not confirmed.
    reached: BTreeMap<Origin, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Barrier {
    number: u64,
    /// When silent peers are given up.
    deadline: Time,
    silent: BTreeSet<Origin>,
    sessions: Vec<SessionId>,
}

impl Barriers {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.sent.front().map(|barrier| barrier.deadline)
    }

    /// Records that this server has applied everything that precedes a peer's barrier.
    pub(super) fn reach(&mut self, peer: Origin, number: u64) {
        self.reached.insert(peer, number);
    }

    /// Stops waiting for a peer at the barriers up to this one.
    pub(super) fn confirm(&mut self, peer: Origin, number: u64) {
        for barrier in self.sent.iter_mut().take_while(|barrier| barrier.number <= number) {
            barrier.silent.remove(&peer);
        }
    }
}

impl GatewayContext<'_> {
    fn peers(&self) -> impl Iterator<Item = Origin> + '_ {
        self.node
            .local_links()
            .map(|(_, peer)| peer)
            .filter(|peer| peer.minor >= GATEWAYS_FROM)
            .map(|peer| peer.origin)
    }

    /// Holds a session's attach and requests at the next barrier, unless there is nothing to wait for.
    pub(super) fn await_peers(&mut self, id: SessionId) -> Progress {
        let is_writing = !self.node.broadcast.durable().covers(self.end_of_log());
        let must_wait = is_writing || self.peers().next().is_some();
        let Some(gateway) = self.session(id).filter(|_| must_wait) else { return Progress::Done };
        gateway.is_waiting = true;
        self.chat.gateways.barriers.waiting.push(id);
        Progress::Waiting
    }

    /// Sends a barrier if any session waits for one, and returns whether it did.
    pub(super) fn start_barrier(&mut self) -> bool {
        if self.chat.gateways.barriers.waiting.is_empty() {
            return false;
        }

        let me = self.node.config.me.origin;
        let silent = self.peers().chain([me]).collect();
        let deadline = self.now.time + WAIT_MAX;
        let barriers = &mut self.chat.gateways.barriers;
        barriers.last += 1;

        let number = barriers.last;
        let sessions = std::mem::take(&mut barriers.waiting);
        barriers.sent.push_back(Barrier { number, deadline, silent, sessions });
        let nobody = AccountId::new(0);
        let after = vec![self.end_of_log()];
        self.broadcast(nobody, &after, &Notice::Barrier(number));
        self.enqueue(me, nobody, after, Notice::Confirmed(number));
        true
    }

    /// Resumes the sessions of the oldest barrier if it is complete, and returns whether it was.
    pub(super) fn resume_synchronized(&mut self) -> bool {
        let sent = &mut self.chat.gateways.barriers.sent;
        let now = self.now;
        if !sent
            .front()
            .is_some_and(|barrier| barrier.silent.is_empty() || barrier.deadline <= now.time)
        {
            return false;
        }

        for id in sent.pop_front().into_iter().flat_map(|barrier| barrier.sessions) {
            if let Some(gateway) = self.session(id) {
                gateway.is_waiting = false;
                self.chat.advance(self.node, now, id);
                self.chat.pump(self.node, now, id);
            }
        }
        true
    }

    /// Confirms the peers' barriers. This follows the tick's other ephemeral events.
    pub(crate) fn confirm_barriers(&mut self) {
        for (origin, number) in std::mem::take(&mut self.chat.gateways.barriers.reached) {
            let link = self.node.local_links().find(|(_, peer)| peer.origin == origin);
            if let Some(link) = link.map(|(link, _)| *link) {
                let event =
                    Notice::Confirmed(number).encode(AccountId::new(0), &[self.end_of_log()]);
                ephemeral::send(self.node, &[link], vec![event]);
            }
        }
    }
}

//! Barriers, at which a gateway session waits until its effects have reached the other servers.
//!
//! For example, an IRC client takes a `PONG` as proof that its earlier commands have had their
//! effect everywhere. Its session therefore waits at a barrier, which works in three steps:
//!
//! 1. This server sends its peers a numbered `Barrier` [notice](super::notices). A peer *reaches*
//!    the barrier when it has delivered this server's log and earlier notices to its clients.
//! 2. The peer answers with a `Confirmed` notice. This server applies that in the same way, after
//!    delivering the peer's log and earlier notices.
//! 3. The session resumes when all have confirmed, or after [`WAIT_MAX`].
//!
//! This server confirms its own barriers too, because its disk may be the slowest. All sessions
//! that start waiting in a tick share one barrier. Servers are identified by their [`Origin`].

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::notices::{NOBODY, Notice};
use super::{GATEWAYS_FROM, GatewayContext, Progress};
use crate::chat::servers::ephemeral;
use crate::node::settle::WAIT_MAX;
use crate::types::id::{Origin, SessionId};
use crate::types::time::Time;

/// This server's barriers, and the confirmations that it has yet to send. A session waits at one
/// barrier at a time, which bounds all of this.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Barriers {
    /// The number of the last barrier that this server started.
    last_number: u64,
    /// The sessions that wait for the next barrier to start.
    waiting: Vec<SessionId>,
    /// The barriers that have started and not finished, oldest first.
    started: VecDeque<Barrier>,
    /// For each peer, the number of its last barrier that this server has reached and not
    /// confirmed.
    reached: BTreeMap<Origin, u64>,
}

/// One of this server's barriers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Barrier {
    number: u64,
    /// When the sessions resume even without all confirmations.
    deadline: Time,
    /// The servers that have not confirmed the barrier yet.
    unconfirmed: BTreeSet<Origin>,
    /// The sessions that wait at the barrier.
    sessions: Vec<SessionId>,
}

impl Barriers {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.started.front().map(|barrier| barrier.deadline)
    }

    /// Records that this server has applied everything that precedes a peer's barrier.
    pub(super) fn reach(&mut self, peer: Origin, number: u64) {
        self.reached.insert(peer, number);
    }

    /// Records that a server has confirmed all of this server's barriers up to `number`.
    pub(super) fn confirm(&mut self, peer: Origin, number: u64) {
        for barrier in self.started.iter_mut().take_while(|barrier| barrier.number <= number) {
            barrier.unconfirmed.remove(&peer);
        }
    }
}

impl GatewayContext<'_> {
    /// The peers that take part in barriers: the linked servers at this site whose protocol version
    /// has barriers.
    fn peers(&self) -> impl Iterator<Item = Origin> + '_ {
        self.node
            .local_links()
            .map(|(_, peer)| peer)
            .filter(|peer| peer.minor >= GATEWAYS_FROM)
            .map(|peer| peer.origin)
    }

    /// Holds a session's attach and requests at the next barrier. Returns `Done` instead if there
    /// is nothing to wait for, because this server has no peers and its whole log is on disk.
    pub(super) fn await_peers(&mut self, id: SessionId) -> Progress {
        let is_writing = !self.node.broadcast.durable().covers(self.end_of_log());
        let must_wait = is_writing || self.peers().next().is_some();
        if !must_wait {
            return Progress::Done;
        }

        let Some(gateway) = self.session(id) else { return Progress::Done };
        gateway.is_waiting = true;
        self.chat.gateways.barriers.waiting.push(id);
        Progress::Waiting
    }

    /// Starts a barrier if any session waits for one, and returns whether it did.
    pub(super) fn start_barrier(&mut self) -> bool {
        if self.chat.gateways.barriers.waiting.is_empty() {
            return false;
        }

        let me = self.node.config.me.origin;
        let unconfirmed = self.peers().chain([me]).collect();
        let deadline = self.now.time + WAIT_MAX;

        let barriers = &mut self.chat.gateways.barriers;
        barriers.last_number += 1;
        let number = barriers.last_number;
        let sessions = std::mem::take(&mut barriers.waiting);
        barriers.started.push_back(Barrier { number, deadline, unconfirmed, sessions });

        // The peers get the barrier, and this server queues its own confirmation. Both notices take
        // effect only after everything that is now in this server's log has been delivered.
        let after = vec![self.end_of_log()];
        self.broadcast(NOBODY, &after, &Notice::Barrier(number));
        self.enqueue(me, NOBODY, after, Notice::Confirmed(number));
        true
    }

    /// Resumes the sessions at the oldest barrier, if all servers have confirmed it or its deadline
    /// has passed. Returns whether the barrier was finished.
    pub(super) fn finish_oldest_barrier(&mut self) -> bool {
        let now = self.now;
        let started = &mut self.chat.gateways.barriers.started;
        let Some(oldest) = started.front() else { return false };
        let is_over = oldest.unconfirmed.is_empty() || oldest.deadline <= now.time;
        if !is_over {
            return false;
        }

        let Some(finished) = started.pop_front() else { return false };
        for id in finished.sessions {
            let Some(gateway) = self.session(id) else { continue };
            gateway.is_waiting = false;

            // Continue the session's attach if it is attaching, and then its queued requests.
            self.chat.advance(self.node, now, id);
            self.chat.pump(self.node, now, id);
        }
        true
    }

    /// Confirms the peers' barriers that this server has reached. This runs after the tick's other
    /// ephemeral events were sent, so that a confirmation doesn't overtake them.
    pub(crate) fn confirm_barriers(&mut self) {
        for (origin, number) in std::mem::take(&mut self.chat.gateways.barriers.reached) {
            let linked_peer = self.node.local_links().find(|(_, peer)| peer.origin == origin);
            let Some((&link, _)) = linked_peer else { continue };
            let event = Notice::Confirmed(number).encode(NOBODY, &[self.end_of_log()]);
            ephemeral::send(self.node, &[link], vec![event]);
        }
    }
}

//! Settles events. An event is *settled* once this server has everything that its peers accepted
//! before they received it.
//!
//! If two users claim the same thing at two linked servers, then either both servers know both
//! claims once they are settled, or the server of the later claim already knew the earlier one. To
//! achieve this, each linked server is asked to report when it has *received* the event, and how
//! long its own log was at that point. This server then waits until it has that much. There is no
//! vote, and peers do not wait for their disks.
//!
//! A server that is gone or does not respond in time is skipped. The event is then settled
//! provisionally from what is here, as in a partition. A dead server has told its clients nothing
//! that this server lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{EventId, LinkId, Log};
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Frame, SETTLES_FROM, Settle, Settled};

use super::Node;
use crate::broadcast::Broadcast;

/// How long to wait for peers, or two round trips of the slowest link if that is longer.
const WAIT: Duration = Duration::from_millis(250);
/// The upper limit of that wait: twice around the world.
#[doc(hidden)]
pub const WAIT_MAX: Duration = Duration::from_millis(600);
/// The maximum number of events being settled at once. Beyond that, local state decides.
const PENDING_MAX: usize = 4096;
/// The maximum number of pending responses to peers. A peer that gets none waits at most
/// [`WAIT_MAX`].
const WAITERS_MAX: usize = 4096;

/// The state of the settle protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Settling {
    /// The events that are being settled.
    pending: BTreeMap<EventId, PendingSettle>,
    /// Peers' requests about events that have not arrived yet, with their deadlines.
    waiters: BTreeMap<(LinkId, EventId), Time>,
    /// Events that this server has confirmed to peers, and is still writing to its disk.
    confirmed: Vector,
    /// How many events were settled provisionally. Counted in released programs too, like
    /// [`crate::broadcast::Counts`].
    provisional: u64,
}

/// An event that is not settled yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingSettle {
    /// The deadline for peers, or `None` once it has passed.
    until: Option<Time>,
    /// The peers that have not answered.
    unanswered: BTreeSet<LinkId>,
    /// The lengths of the peers' logs when they received the event. This server needs that much of each log.
    need: Vector,
}

impl PendingSettle {
    /// Stops waiting for peers, and returns whether an answer or an event is still missing. The peers' events that have
    /// already arrived remain needed, because they are on their way to the disk.
    fn give_up(&mut self, broadcast: &Broadcast) -> bool {
        let received: Vector =
            self.need.iter().map(|(log, upto)| (log, upto.min(broadcast.held_of(log)))).collect();
        let is_incomplete = !self.unanswered.is_empty() || received != self.need;

        self.until = None;
        self.need = received;
        self.unanswered.clear();
        is_incomplete
    }
}

impl Settling {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.pending.values().filter_map(|pending| pending.until).min()
    }

    /// Records a peer's request to be notified when an event has arrived.
    pub(super) fn add_waiter(&mut self, now: Now, link: LinkId, Settle { event }: Settle) {
        if self.waiters.len() < WAITERS_MAX {
            self.waiters.insert((link, event), now.time + WAIT_MAX);
        }
    }

    /// Handles a peer's confirmation of an event. `log` is the log of the peer's run.
    pub(super) fn answered(&mut self, link: LinkId, log: Log, Settled { event, own }: Settled) {
        if let Some(pending) = self.pending.get_mut(&event)
            && pending.unanswered.remove(&link)
        {
            pending.need.raise(log, own);
        }
    }

    /// Forgets a peer's requests, and stops waiting for its answers.
    pub(super) fn link_down(&mut self, link: LinkId) {
        self.waiters.retain(|(waiting_link, _), _| *waiting_link != link);
        for pending in self.pending.values_mut() {
            if pending.unanswered.remove(&link) {
                self.provisional += 1;
            }
        }
    }

    /// Forgets the confirmed events that are no longer on their way to the disk.
    fn prune_confirmed(&mut self, broadcast: &Broadcast) {
        if self.confirmed.is_empty() {
            return;
        }

        let durable = broadcast.durable();
        let being_written = self
            .confirmed
            .iter()
            .filter(|&(log, seq)| durable.upto(log) < seq && seq <= broadcast.held_of(log));
        self.confirmed = being_written.collect();
    }

    /// Gives up on peers that are overdue, and removes the events that are now settled. Returns whether there were any.
    fn remove_settled(&mut self, now: Time, broadcast: &Broadcast) -> bool {
        let durable = broadcast.durable();
        let count_before = self.pending.len();
        self.pending.retain(|event, pending| {
            let is_overdue = pending.until.is_some_and(|until| until <= now);
            if is_overdue && pending.give_up(broadcast) {
                self.provisional += 1;
            }

            let is_on_disk = durable.covers(*event) && durable.covers_all(&pending.need);
            let is_settled = pending.unanswered.is_empty() && is_on_disk;
            !is_settled
        });
        self.pending.len() < count_before
    }

    pub(super) fn assert_invariants(&self) {
        assert!(
            self.pending.len() <= PENDING_MAX,
            "events that are to be settled over their bound"
        );
        assert!(self.waiters.len() <= WAITERS_MAX, "answers owed to others over their bound");
    }
}

impl Node {
    /// Starts settling an event. Once [`Self::is_settled`] returns true, every competing event is
    /// on this server's disk.
    #[doc(hidden)]
    pub fn settle(&mut self, now: Now, event: EventId) {
        let is_full = self.settling.pending.len() >= PENDING_MAX;
        if is_full || self.settling.pending.contains_key(&event) || bug!(SettledAtOnce) {
            return;
        }

        // An older server would skip the request, and never answer.
        let capable = self.local_links().filter(|(_, peer)| peer.minor >= SETTLES_FROM);
        let unanswered: BTreeSet<LinkId> = capable.map(|(link, _)| *link).collect();
        let slowest =
            unanswered.iter().map(|link| self.round_trip(*link)).max().unwrap_or_default();
        for link in &unanswered {
            self.send_control(*link, Frame::Settle(Settle { event }));
        }

        let wait = slowest.saturating_mul(2).clamp(WAIT, WAIT_MAX);
        let until = Some(now.time + wait);
        self.settling
            .pending
            .insert(event, PendingSettle { until, unanswered, need: Vector::new() });
    }

    /// Whether no peer is awaited for an event any more.
    #[doc(hidden)]
    pub fn is_settled(&self, event: EventId) -> bool {
        !self.settling.pending.contains_key(&event)
    }

    /// The events that another server may have acknowledged to its client, but that take effect here
    /// only once they are on this server's disk.
    #[doc(hidden)]
    pub const fn confirmed_unapplied(&self) -> &Vector {
        &self.settling.confirmed
    }

    /// Ends a tick by answering peers whose events have arrived. Returns whether any event was
    /// settled since the last call.
    #[doc(hidden)]
    pub fn poll_settled(&mut self, now: Now) -> bool {
        self.answer_waiters(now);
        self.settling.prune_confirmed(&self.broadcast);
        self.settling.remove_settled(now.time, &self.broadcast)
    }

    /// Answers the peers' requests about events that have arrived, and drops the requests that have expired.
    fn answer_waiters(&mut self, now: Now) {
        if self.settling.waiters.is_empty() {
            return;
        }

        let own_log_length = self.broadcast.next_seq() - 1;
        let mut waiters = std::mem::take(&mut self.settling.waiters);
        waiters.retain(|(link, event), until| {
            let has_arrived = self.broadcast.held_of(event.log) >= event.seq;
            if has_arrived {
                self.settling.confirmed.raise(event.log, event.seq);
                let answer = Settled { event: *event, own: own_log_length };
                self.send_control(*link, Frame::Settled(answer));
            }
            !has_arrived && *until > now.time
        });
        self.settling.waiters = waiters;
    }

    /// How many events were settled without a response from every peer.
    #[cfg(any(test, feature = "models"))]
    #[doc(hidden)]
    pub const fn settled_provisionally(&self) -> u64 {
        self.settling.provisional
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::io::Output;
    use crate::kit::{WALL_MS, config, peer, unknown_event};
    use crate::store::{FeatureVersions, LoadedState};
    use chatty_protocol::types::event::CHAIN_START;
    use chatty_protocol::types::id::{AccountId, Mid, RoomId};
    use chatty_protocol::types::rng::Rng;
    use chatty_protocol::types::time::Hlc;
    use chatty_protocol::wire::frame::Events;

    const NOTHING: [(LinkId, Frame); 0] = [];

    const fn at(ms: u64) -> Now {
        Now { time: Time::from_micros(ms * 1000), wall_ms: WALL_MS + ms }
    }

    /// The link to server `n`.
    const fn link(n: u8) -> LinkId {
        LinkId(n as u64)
    }

    /// Event `seq` of server `n`.
    fn event(n: u8, seq: u64) -> EventId {
        EventId { log: Log::of(peer(n).origin), seq }
    }

    /// `s1` of three, linked with both others.
    fn linked() -> Node {
        let loaded = LoadedState::default();
        let since = FeatureVersions(&[]);
        let mut node = Node::new(config(1, 3), &loaded, since, Rng::new(1), at(0));
        assert!([2, 3].into_iter().all(|n| node.link_up(at(0), link(n), &peer(n))));
        node
    }

    /// Server `n` pushes its first event.
    fn pushed(n: u8) -> Frame {
        let event = unknown_event();
        let log = Log::of(peer(n).origin);
        let chain = event.chain(CHAIN_START);
        Frame::Events(Events { log, base: 1, hops: 0, events: vec![Arc::new(event)], chain })
    }

    /// Ends a tick, completes all writes and returns the settle frames sent.
    fn finish_tick(node: &mut Node, now: Now) -> Vec<(LinkId, Frame)> {
        node.poll_settled(now);
        node.broadcast.flush(now);
        let mut sent = Vec::new();
        while let Some(output) = node.poll_output() {
            match output {
                Output::Persist(token, _) => assert!(node.persisted(now, token).is_some()),
                Output::Send { links, frame, .. }
                    if matches!(*frame, Frame::Settle(_) | Frame::Settled(_)) =>
                {
                    sent.push((links[0], Frame::clone(&frame)));
                }
                _ => {}
            }
        }
        sent
    }

    #[test]
    fn earlier_peer_events_are_awaited_until_deadline() {
        let mut node = linked();
        let own = event(1, 1);
        let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
        node.append_kind(at(0), Hlc::default(), about, (60_000, Vec::new())).unwrap();
        node.settle(at(0), own);
        finish_tick(&mut node, at(0));
        for (n, accepted) in [(2, 1), (3, 0)] {
            let settled = Settled { event: own, own: accepted };
            node.frame(at(1), link(n), Frame::Settled(settled)).unwrap();
        }
        finish_tick(&mut node, at(1));
        assert!(!node.is_settled(own), "all have answered, and the event of s2 is not here");
        assert_eq!(node.settling.next_deadline(), Some(at(250).time));
        let mut late = node.clone();

        node.frame(at(249), link(2), pushed(2)).unwrap();
        assert!(!node.poll_settled(at(250)), "it is on its way to the disk");
        finish_tick(&mut node, at(251));
        assert!(node.poll_settled(at(251)));
        assert_eq!(node.settled_provisionally(), 0);

        assert!(late.poll_settled(at(250)), "nobody waits for it any more");
        assert_eq!(late.settled_provisionally(), 1);
    }

    #[test]
    fn waiting_peer_is_notified_when_event_arrives() {
        let mut node = linked();
        for n in [2, 3] {
            node.frame(at(0), link(n), Frame::Settle(Settle { event: event(9, 1) })).unwrap();
        }
        assert_eq!(finish_tick(&mut node, at(599)), NOTHING);
        let mut late = node.clone();

        node.link_down(at(599), link(3));
        node.frame(at(599), link(2), pushed(9)).unwrap();
        let settled = Settled { event: event(9, 1), own: 0 };
        assert_eq!(finish_tick(&mut node, at(599)), [(link(2), Frame::Settled(settled))]);
        assert_eq!(finish_tick(&mut node, at(599)), NOTHING, "told once");

        assert_eq!(finish_tick(&mut late, at(600)), NOTHING);
        late.frame(at(600), link(2), pushed(9)).unwrap();
        assert_eq!(finish_tick(&mut late, at(600)), NOTHING, "they have given up");
    }

    #[test]
    fn confirmed_event_is_unapplied_until_it_is_on_disk() {
        let mut node = linked();
        for n in [2, 3] {
            node.frame(at(0), link(n), pushed(n)).unwrap();
        }
        node.frame(at(0), link(2), Frame::Settle(Settle { event: event(2, 1) })).unwrap();
        node.poll_settled(at(0));
        assert_eq!(node.confirmed_unapplied().iter().collect::<Vec<_>>(), [(event(2, 1).log, 1)]);

        finish_tick(&mut node, at(1));
        node.poll_settled(at(1));
        assert!(node.confirmed_unapplied().is_empty());
    }

    #[test]
    fn settle_requests_are_deduplicated_and_bounded() {
        let mut node = linked();
        for seq in (1..).take(PENDING_MAX + 1) {
            node.settle(at(0), event(1, seq));
            node.settle(at(0), event(1, seq));
        }
        assert_eq!(finish_tick(&mut node, at(0)).len(), 2 * PENDING_MAX, "each of both others");
        let settled = [0, 1].map(|more| node.is_settled(event(1, PENDING_MAX as u64 + more)));
        assert_eq!(settled, [false, true]);
    }

    /// Builds a state with this many requests from a peer about missing events.
    fn owing(questions: usize) -> Settling {
        let mut settling = Settling::default();
        for seq in (1..).take(questions) {
            settling.add_waiter(at(0), link(2), Settle { event: event(2, seq) });
        }
        settling
    }

    #[test]
    fn waiters_are_bounded() {
        assert_eq!(owing(WAITERS_MAX + 1).waiters.len(), WAITERS_MAX);
    }

    #[test]
    #[should_panic(expected = "answers owed to others over their bound")]
    fn too_many_waiters_violate_invariant() {
        let mut settling = owing(WAITERS_MAX);
        settling.assert_invariants();
        settling.waiters.insert((link(3), event(2, 1)), Time::default());
        settling.assert_invariants();
    }
}

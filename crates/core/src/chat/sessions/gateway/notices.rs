//! Notices: what servers tell each other about visitors (users without an account) and barriers.
//!
//! A notice is an ephemeral event. It needs no disk, so it could overtake messages, and a visitor
//! would seem to quit before their last message. A notice therefore names the events that it
//! follows. The receiver queues each server's notices, and applies one when it has delivered those
//! events.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::GatewayContext;
use crate::bugs::bug;
use crate::chat::servers::ephemeral;
use crate::chat::state::visitors::Visitor;
use crate::types::id::{AccountId, EventId, LinkId, Origin, RoomId, ServerName};
use crate::types::time::Time;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;

/// The number of this [`RawEphemeral`]. Its payload is `(Vec<EventId>, Notice)`.
pub(crate) const NOTICE_EVENT: u16 = 20;
/// How long a notice waits for its events. A crashed server or a failing disk may never supply
/// them.
const WAIT_MAX: Duration = Duration::from_secs(2);
/// The maximum number of queued notices per server. Beyond it, the oldest stop waiting.
const QUEUED_MAX: usize = 16_384;

/// What a server tells the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Notice {
    /// The state of one of the sender's visitors, and their reason if they have just left a room.
    Visitor(Visitor, String),
    /// One of the sender's visitors is gone, for this reason.
    Gone(String),
    /// The sender has sent all of its visitors on this new link.
    AllSent,
    /// The sender waits at the barrier with this number.
    Barrier(u64),
    /// The sender has reached the receiver's barriers up to this number.
    Confirmed(u64),
}

impl Notice {
    pub(super) fn encode(&self, account: AccountId, after: &[EventId]) -> RawEphemeral {
        let payload = to_bytes(&(after, self));
        RawEphemeral { account, room: RoomId::new(0), number: NOTICE_EVENT, what: payload }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Queued {
    account: AccountId,
    /// The events that must be delivered first.
    after: Vec<EventId>,
    notice: Notice,
    /// When the notice is applied even without those events.
    deadline: Time,
}

/// The notices that wait for events, by sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Inboxes(BTreeMap<Origin, VecDeque<Queued>>);

impl Inboxes {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.0.values().filter_map(|queue| Some(queue.front()?.deadline)).min()
    }
}

impl GatewayContext<'_> {
    /// The last event in this server's log.
    pub(super) fn end_of_log(&self) -> EventId {
        EventId { log: self.node.own_log(), seq: self.node.broadcast.next_seq() - 1 }
    }

    pub(super) fn broadcast(&mut self, account: AccountId, after: &[EventId], notice: &Notice) {
        self.chat.ephemeral_outbox.push(notice.encode(account, after));
    }

    /// Handles another server's notice.
    pub(crate) fn on_notice(&mut self, server_name: &ServerName, event: &RawEphemeral) {
        let peer = self.node.links.values().find(|peer| peer.slot == *server_name);
        let Some(sender) = peer.map(|peer| peer.origin) else { return };
        let Ok((after, notice)) = postcard::from_bytes(&event.what) else { return };
        self.enqueue(sender, event.account, after, notice);
    }

    /// Queues a notice behind its sender's earlier ones, and applies those that are ready.
    pub(super) fn enqueue(
        &mut self,
        sender: Origin,
        account: AccountId,
        after: Vec<EventId>,
        notice: Notice,
    ) {
        let queued = Queued { account, after, notice, deadline: self.now.time + WAIT_MAX };
        self.chat.gateways.inboxes.0.entry(sender).or_default().push_back(queued);
        self.apply_ready_from(sender);
    }

    pub(super) fn apply_ready_notices(&mut self) {
        for sender in self.chat.gateways.inboxes.0.keys().copied().collect::<Vec<_>>() {
            self.apply_ready_from(sender);
        }
    }

    fn apply_ready_from(&mut self, sender: Origin) {
        let delivered = self.chat.withheld.shown(self.node.broadcast.durable());
        while let Some(queue) = self.chat.gateways.inboxes.0.get_mut(&sender) {
            let is_waiting = |first: &Queued| {
                let lacks = |event: &EventId| delivered.upto(event.log) < event.seq;
                first.after.iter().any(lacks) && self.now.time < first.deadline
            };
            let is_full = queue.len() > QUEUED_MAX;
            if queue.front().is_some_and(is_waiting) && !is_full && !bug!(NoticeOvertakes) {
                return;
            }

            match queue.pop_front() {
                Some(queued) => self.apply(sender, queued),
                None => {
                    self.chat.gateways.inboxes.0.remove(&sender);
                }
            }
        }
    }

    fn apply(&mut self, sender: Origin, Queued { account, notice, .. }: Queued) {
        match notice {
            Notice::Visitor(visitor, reason) => self.on_visitor(sender, account, visitor, &reason),
            Notice::Gone(reason) => self.on_gone(sender, account, &reason),
            Notice::AllSent => self.end_lost_visitors(sender),
            Notice::Barrier(number) => self.chat.gateways.barriers.reach(sender, number),
            Notice::Confirmed(number) => self.chat.gateways.barriers.confirm(sender, number),
        }
    }

    /// Sends this server's visitors and profiles on a new link.
    pub(crate) fn on_link_up(&mut self, link: LinkId, peer: Origin) {
        // The new link may replace one that has not been reported as down.
        self.on_link_down(peer);

        let chat = &self.chat;
        let nobody = AccountId::new(0);
        let visitors = chat.gateways.homes.local().filter_map(|account| {
            let visitor = chat.state.visitor(account)?.clone();
            Some(Notice::Visitor(visitor, String::new()).encode(account, &[]))
        });
        let profiles = chat.gateways.users.events_for_new_link(&chat.presence);

        // `AllSent` makes the peer remove any visitors of this server that it still shows but that
        // are not listed here.
        let end = chat.gateways.homes.has_had_local.then(|| Notice::AllSent.encode(nobody, &[]));
        let events = profiles.chain(visitors).chain(end);
        ephemeral::send(self.node, &[link], events.collect());
    }

    /// Applies a server's queued notices, and stops waiting for it at barriers. Its visitors stay
    /// for a grace period.
    pub(crate) fn on_link_down(&mut self, peer: Origin) {
        for queued in self.chat.gateways.inboxes.0.remove(&peer).unwrap_or_default() {
            self.apply(peer, queued);
        }
        self.chat.gateways.barriers.confirm(peer, u64::MAX);
        self.chat.gateways.homes.lose(peer, self.now.time);
    }

    /// Ends the visitors of a server that is stopping.
    pub(crate) fn on_leaving(&mut self, link: LinkId) {
        if let Some(peer) = self.node.links.get(&link).map(|peer| peer.origin) {
            self.on_link_down(peer);
            self.chat.gateways.homes.mark_stopped(peer);
            self.end_lost_visitors(peer);
        }
    }
}

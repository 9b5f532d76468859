//! Responses, which are never dropped. They are sent in request order, each after the session's
//! earlier effects. A client that sends requests without reading is disconnected.

use crate::chat::Chat;
use crate::chat::lists::ListEntry;
use crate::chat::sessions::Phase;
use crate::chat::sessions::connect::tokens::seal;
use crate::chat::sessions::delivery::pending::PendingResponse;
use crate::chat::sessions::delivery::send_queue::{Recipients, SessionQueue};
use crate::config::Limits;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::types::id::SessionId;
use crate::types::time::Now;
use crate::types::vector::Vector;
use crate::wire::session::{Item, Line, Moved, TokenBytes};

/// A session is disconnected when its responses alone reach this multiple of its queue limit.
const ANSWERS_FACTOR: usize = 16;

impl Chat {
    /// Queues a response once the session's earlier events are durable and delivered.
    pub(crate) fn answer(&mut self, node: &mut Node, id: SessionId, item: Item) {
        self.answer_later(node, id, PendingResponse::Item(item));
    }

    pub(crate) fn answer_later(&mut self, node: &mut Node, id: SessionId, answer: PendingResponse) {
        let durable = node.broadcast.durable().upto(node.own_log());
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        if session.pending.answers.is_empty() && session.causal.barrier <= durable {
            self.send_answer(node, id, answer);
            return;
        }

        let cost = session.pending.hold_answer(session.causal.barrier, answer);
        self.sessions.schedule.blocked.insert(id);
        self.sessions.traffic.add(cost, Recipients::One);
        self.check_held(node, id);
    }

    /// Disconnects a session whose unread responses exceed the limit.
    fn check_held(&mut self, node: &mut Node, id: SessionId) {
        let limit = answers_max(&node.config.limits);
        if self.sessions.all.get(&id).is_some_and(|s| s.pending.bytes() > limit) {
            self.cut_off(node, id);
        }
    }

    fn cut_off(&mut self, node: &mut Node, id: SessionId) {
        node.log(
            Severity::Warn,
            format!("disconnected session {}: the client is not reading", id.0),
        );
        self.drop_session(node, id);
    }

    /// Ends a session that does not read, and drops its queue.
    pub(crate) fn drop_session(&mut self, node: &mut Node, id: SessionId) {
        self.end_session(id, None);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.pending.queue = SessionQueue::default();
        }
        node.emit(Output::DropSession(id));
    }

    /// Whether a client's backlog is too large for another long response.
    pub(crate) fn is_backlogged(&self, node: &Node, id: SessionId) -> bool {
        let limit = node.config.limits.session_queue_bytes;
        self.sessions.all.get(&id).is_some_and(|session| session.pending.bytes() > limit)
    }

    /// Delivers an item that implies the client has everything before it in a log. While messages
    /// are being dropped that would be false, so it waits until the gap has been reported.
    pub(crate) fn deliver_proof(&mut self, node: &mut Node, id: SessionId, item: Item) {
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        if session.pending.gapped.is_empty() {
            self.deliver_answer(node, vec![id], item);
            return;
        }
        let cost = session.pending.hold_proof(item);
        self.sessions.traffic.add(cost, Recipients::One);
        self.check_held(node, id);
    }

    fn send_answer(&mut self, node: &mut Node, id: SessionId, answer: PendingResponse) {
        let item = match answer {
            PendingResponse::Item(item) => item,
            PendingResponse::Named(request) => {
                let Some(account) = self.sessions.all.get(&id).map(|s| s.account) else { return };
                let nick = self.nick_of(account);
                if let Some(session) = self.sessions.all.get_mut(&id) {
                    session.nick = nick;
                }
                self.named(request, account)
            }
            PendingResponse::Token => {
                let Some((account, credential)) =
                    self.sessions.all.get(&id).map(|s| (s.account, s.credentials.current))
                else {
                    return;
                };
                let token = seal(node, account, credential, node.broadcast.not_everywhere());
                // It carries no cursor, because some messages may still be missing.
                Item::Token(TokenBytes { token, vector: Vector::new() })
            }
        };
        self.deliver_answer(node, vec![id], item);
    }

    /// Sends the responses that are ready, and resumes the requests queued behind them.
    pub(crate) fn release(&mut self, node: &mut Node, now: Now) {
        let durable = node.broadcast.durable().upto(node.own_log());
        let blocked: Vec<SessionId> = self.sessions.schedule.blocked.iter().copied().collect();
        for id in blocked {
            self.advance(node, now, id);
            while let Some(session) = self.sessions.all.get_mut(&id)
                && let Some(answer) = session.pending.take_answer(durable)
            {
                self.send_answer(node, id, answer);
            }

            if self.sessions.take_due_review(id) {
                let now_ms = node.clock.client_time_ms(now);
                let account = self.sessions.account(id);
                self.review_sessions(node, now_ms, account);
            }
            self.pump(node, now, id);
        }
    }

    /// Delivers an item that must not be dropped. A session that does not read is disconnected
    /// instead.
    pub(crate) fn deliver_answer(&mut self, node: &mut Node, mut ids: Vec<SessionId>, item: Item) {
        let cost = cost_of(&item);
        let limit = answers_max(&node.config.limits);
        let to = Recipients::of(&ids);
        let traffic = self.sessions.traffic;
        let mut over = Vec::new();
        ids.retain(|id| {
            let Some(session) = self.sessions.all.get_mut(id) else { return false };
            if session.phase == Phase::Closing {
                return false;
            }

            session.pending.queue.add(traffic, cost, to);
            let fits = session.pending.bytes() <= limit;
            if !fits {
                over.push(*id);
            }
            fits
        });

        if !ids.is_empty() {
            self.sessions.traffic.add(cost, to);
            self.output_translated(node, ids, item, cost);
        }

        for id in over {
            self.cut_off(node, id);
        }
    }
}

/// The most bytes of answers that may wait for one session, queued or held back.
pub(crate) const fn answers_max(limits: &Limits) -> usize {
    limits.session_queue_bytes.saturating_mul(ANSWERS_FACTOR)
}

/// The base size of an item in bytes, excluding its lists.
pub(crate) const SMALL: usize = 128;
/// The most bytes that an entry of a vector takes on the wire, unless its numbers are above 2^49.
const VECTOR_ENTRY_BYTES: usize = 24;

/// The size of an item for queue accounting, in bytes.
pub(crate) fn cost_of(item: &Item) -> usize {
    let entries_cost =
        |entries: &[Line]| entries.iter().map(|entry| entry.event.cost()).sum::<usize>();
    SMALL
        + match item {
            Item::Event(shown) | Item::Moved(Moved { shown, .. }) => shown.line.event.cost(),
            Item::Page(page) => entries_cost(&page.lines),
            Item::RoomOpened(opened) => entries_cost(&opened.lines),
            Item::Rooms(list) => list.rooms.iter().map(ListEntry::bytes).sum(),
            Item::Participants(list) => list.people.iter().map(ListEntry::bytes).sum(),
            Item::Status(status) => {
                let rooms: usize = status.rooms.iter().map(ListEntry::bytes).sum();
                rooms + status.vector.len() * VECTOR_ENTRY_BYTES
            }
            Item::Token(token) => token.token.len() + token.vector.len() * VECTOR_ENTRY_BYTES,
            Item::Replicated(replicated) => replicated.mids.len() * 18,
            Item::Welcome(welcome) => {
                let rooms = welcome.rooms.iter().map(|room| room.name.len() + room.topic.len());
                welcome.token.len() + rooms.sum::<usize>()
            }
            Item::TopicIs(topic) => topic.topic.len(),
            Item::Fact(update) => update.what.len(),
            Item::Refused(_)
            | Item::Done(_)
            | Item::Sent(_)
            | Item::RoomClosed(_)
            | Item::Named(_)
            | Item::Gap(_)
            | Item::Leaving(_)
            | Item::Verified(_)
            | Item::Pong(_) => 0,
        }
}

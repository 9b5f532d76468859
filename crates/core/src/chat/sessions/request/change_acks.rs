//! Tells clients how durable their changes are. A change is a write other than a message, such as a
//! ban or a new topic.
//!
//! The response to a change doesn't say whether it is replicated, so the client also gets
//! [`ChangeStatus`] updates. Their `level` goes through these steps:
//!
//! - `None`: this server has accepted the change. The status gives the key of its event.
//! - `Stored`: replication is overdue, or this server can't wait for it. Usually this is skipped.
//! - `Replicated`: the change is on a majority of disks.
//!
//! A client that moves to another server asks that server to *watch* its unreplicated changes. Such
//! a change may not have arrived there. If it turns out that no server has it, the client gets a
//! [`ChangeLost`].

use chatty_protocol::features::account::positions::{ReadTime, SaveCursor};
use chatty_protocol::features::account::push::SubscribePush;
use chatty_protocol::features::durability::{ChangeLost, ChangeStatus};
use chatty_protocol::features::room::paging::AcknowledgeAlerts;
use chatty_protocol::features::{Feature as _, FeatureUpdate as _};

use super::missing_changes::EndedWait;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::messages::acks::{AckWaiter, PendingAcks};
use crate::chat::sessions::{Sessions, restrictions};
use crate::node::Node;
use crate::types::id::{EventId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::{Level, Request};

/// The maximum number of changes that one session waits for. Further ones are reported as stored.
const SESSION_WAITS_MAX: usize = 1024;

/// The request numbers of the changes that get no status. Clients make and repeat these by
/// themselves, so no user waits for them.
const AUTOMATIC_CHANGES: [u16; 3] = [SubscribePush::NUMBER, SaveCursor::NUMBER, ReadTime::NUMBER];

impl RequestContext<'_> {
    /// Starts reporting on the current request's change, if the client needs that. `key` is the
    /// last event that the change wrote.
    pub(super) fn report_change(&mut self, key: Key) {
        let session = self.chat.sessions.all.get(&self.id);
        let mid = match (self.mid, self.raw_request) {
            (Some(mid), Request::Feature(request))
                if !AUTOMATIC_CHANGES.contains(&request.number) =>
            {
                mid
            }
            // This change needs no ID to be repeated safely, but its client waits for it all the same.
            (None, Request::Feature(request)) if request.number == AcknowledgeAlerts::NUMBER => {
                request.mid
            }
            // These older requests have no change ID. Only a gateway session is notified about
            // them. It never resends them, so a placeholder ID is enough.
            (_, Request::Topic(_) | Request::Kick(_) | Request::Role(_) | Request::Nick(_))
                if session.is_some_and(|session| session.is_gateway()) =>
            {
                Mid::new(0)
            }
            _ => return,
        };

        let wants_status = session.is_some_and(|session| session.client.change_status);
        let is_only_server = self.node.members().others().next().is_none();
        let is_replicated = is_only_server || self.is_replicated(key.event());
        if wants_status && !is_replicated && !bug!(ChangeUnreported) {
            report(self.chat, self.node, self.now, self.id, mid, key);
        }
    }

    /// Handles the client's request to watch an earlier change, which another server may have
    /// accepted. `key` is the change's last event.
    pub(crate) fn watch_change(&mut self, mid: Mid, key: Key) {
        // If the change is a restriction, such as a ban, tell the client whether this server has
        // it. Without a majority, the status alone would not say.
        restrictions::confirm(self.chat, self.node, self.id, key);
        watch(self.chat, self.node, self.now, self.id, mid, key);
    }
}

/// Tells a session that its change `mid` was written as the event `key`, and starts watching that
/// event.
pub(crate) fn report(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    id: SessionId,
    mid: Mid,
    key: Key,
) {
    send_status(chat, node, id, ChangeStatus::new(mid, key, None));
    watch(chat, node, now, id, mid, key);
}

/// Starts a session's wait for the replication of the event `key`. [`poll`] sends the outcome.
fn watch(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId, mid: Mid, key: Key) {
    let Sessions { change_acks, missing_changes, .. } = &mut chat.sessions;
    let event = key.event();
    let is_own_log = event.log == node.own_log();
    let durable = node.broadcast.durable().upto(event.log);

    // Another server's event that has not arrived here may never do so.
    let is_missing = !is_own_log && durable < event.seq;
    if is_missing && missing_changes.count_of(id) < SESSION_WAITS_MAX {
        missing_changes.wait(now.time, id, mid, key);
    }

    // Every awaited log costs time in each tick. So wait only for logs that this server knows, or a
    // client could invent any number of them.
    let is_known_log = is_own_log || durable > 0;
    if !is_known_log || change_acks.is_full() || change_acks.count_of(id) >= SESSION_WAITS_MAX {
        send_status(chat, node, id, ChangeStatus::new(mid, key, Some(Level::Stored)));
        return;
    }

    // A status names neither a request nor a room, so those two fields are placeholders.
    let waiter = AckWaiter {
        session: id,
        request: RequestId(0),
        mid,
        room: RoomId::cluster(),
        key,
        answer_at: Some(Level::Replicated),
        is_overdue: false,
        deadline: node.ack_deadline(now.time),
    };
    change_acks.wait(event, waiter);
}

fn send_status(chat: &mut Chat, node: &mut Node, session: SessionId, status: ChangeStatus) {
    chat.deliver_answer(node, vec![session], status.to_item());
}

/// Reports the changes that have been replicated, are overdue or are lost.
pub(crate) fn poll(chat: &mut Chat, node: &mut Node, now: Now) {
    poll_missing(chat, node, now);

    for (waiter, level) in take_due_statuses(&mut chat.sessions.change_acks, node, now) {
        let status = ChangeStatus::new(waiter.mid, waiter.key, Some(level));
        send_status(chat, node, waiter.session, status);
    }
}

/// Handles the watched changes that this server lacked, and that have now arrived or are lost.
fn poll_missing(chat: &mut Chat, node: &mut Node, now: Now) {
    for ended in chat.sessions.missing_changes.poll(node, now.time) {
        let EndedWait { session, mid, key, is_lost } = ended;
        if !is_lost {
            // The change has arrived, so its log is known now, and its replication can be awaited.
            watch(chat, node, now, session, mid, key);
        } else if chat.sessions.knows_majority(session) {
            // Only clients that understand cut-off servers are notified about a loss.
            chat.send_update(node, vec![session], &ChangeLost::new(mid, key));
        }
    }
}

/// Returns the waiters that are due a status, each with the level to report.
fn take_due_statuses(acks: &mut PendingAcks, node: &Node, now: Now) -> Vec<(AckWaiter, Level)> {
    let durable = node.broadcast.durable();
    let mut due = Vec::new();

    // An overdue change is reported as stored. If this server wrote it, it must first be on this
    // server's disk. Until then it is left out here, and `take_newly_stored` finds it later.
    let mut stored_events = acks.expire(now.time);
    stored_events.retain(|event| event.log != node.own_log() || durable.covers(*event));

    for log in acks.logs() {
        for (_, waiters) in acks.take_replicated(log, node.broadcast.replicated_upto(log)) {
            due.extend(waiters.into_iter().map(|waiter| (waiter, Level::Replicated)));
        }
        for seq in acks.take_newly_stored(log, durable.upto(log)) {
            stored_events.insert(EventId { log, seq });
        }
    }

    // Every waiter here requested `Replicated`, so this takes only the overdue ones.
    for event in stored_events {
        for waiter in acks.take_stored_acks(event) {
            due.push((waiter, Level::Stored));
        }
    }
    due
}

//! Tells clients how durable their changes are: see [`ChangeStatus`].

use chatty_protocol::features::account::positions::{ReadTime, SaveCursor};
use chatty_protocol::features::account::push::SubscribePush;
use chatty_protocol::features::durability::{ChangeLost, ChangeStatus};
use chatty_protocol::features::{Feature as _, FeatureUpdate as _};

use super::missing_changes::EndedWait;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::messages::acks::AckWaiter;
use crate::chat::sessions::{Sessions, restrictions};
use crate::node::Node;
use crate::types::id::{EventId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::{Level, Request};

/// The maximum number of changes that one session waits for. Further ones are reported as stored.
const SESSION_WAITS_MAX: usize = 1024;

/// The changes that clients make and repeat by themselves, so that no user waits for them.
const AUTOMATIC: [u16; 3] = [SubscribePush::NUMBER, SaveCursor::NUMBER, ReadTime::NUMBER];

impl RequestContext<'_> {
    /// Starts reporting on the request's change, which wrote this event.
    pub(super) fn report_change(&mut self, key: Key) {
        let session = self.chat.sessions.all.get(&self.id);
        let mid = match (self.mid, self.raw_request) {
            (Some(mid), Request::Feature(request)) if !AUTOMATIC.contains(&request.number) => mid,
            // A gateway never resends these, so it gives them no ID.
            (_, Request::Topic(_) | Request::Kick(_) | Request::Role(_) | Request::Nick(_))
                if session.is_some_and(|session| session.is_gateway()) =>
            {
                Mid::new(0)
            }
            _ => return,
        };

        let is_safe =
            self.node.members().others().next().is_none() || self.is_replicated(key.event());
        if session.is_some_and(|session| session.client.change_status)
            && !is_safe
            && !bug!(ChangeUnreported)
        {
            report(self.chat, self.node, self.now, self.id, mid, key);
        }
    }

    /// Reports when a change is replicated, and before that if it is overdue.
    pub(crate) fn watch_change(&mut self, mid: Mid, key: Key) {
        // Without a majority, the status alone would not say whether this server has the change.
        restrictions::confirm(self.chat, self.node, self.id, key);
        watch(self.chat, self.node, self.now, self.id, mid, key);
    }
}

/// Tells a session that its change now has this event, and then how far that gets.
pub(crate) fn report(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    id: SessionId,
    mid: Mid,
    key: Key,
) {
    send(chat, node, id, ChangeStatus::new(mid, key, None));
    watch(chat, node, now, id, mid, key);
}

fn watch(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId, mid: Mid, key: Key) {
    let Sessions { change_acks, missing_changes, .. } = &mut chat.sessions;
    let event = key.event();
    let is_own = event.log == node.own_log();
    let durable = node.broadcast.durable().upto(event.log);

    if !is_own && durable < event.seq && missing_changes.count_of(id) < SESSION_WAITS_MAX {
        missing_changes.wait(now.time, id, mid, key);
    }

    // Every awaited log costs time in each tick, so a client can't invent them.
    let is_known = is_own || durable > 0;
    if !is_known || change_acks.is_full() || change_acks.count_of(id) >= SESSION_WAITS_MAX {
        return send(chat, node, id, ChangeStatus::new(mid, key, Some(Level::Stored)));
    }

    let waiter = AckWaiter {
        session: id,
        request: RequestId(0),
        mid,
        room: RoomId::cluster(),
        key,
        answer_at: Some(Level::Replicated),
        late: false,
        deadline: node.ack_deadline(now.time),
    };
    change_acks.wait(event, waiter);
}

fn send(chat: &mut Chat, node: &mut Node, session: SessionId, status: ChangeStatus) {
    chat.deliver_answer(node, vec![session], status.to_item());
}

/// Reports the changes that have been replicated, are overdue or are lost.
pub(crate) fn poll(chat: &mut Chat, node: &mut Node, now: Now) {
    for ended in chat.sessions.missing_changes.poll(node, now.time) {
        let EndedWait { session, mid, key, is_lost } = ended;
        if !is_lost {
            watch(chat, node, now, session, mid, key);
        } else if chat.sessions.knows_majority(session) {
            chat.send_update(node, vec![session], &ChangeLost::new(mid, key));
        }
    }

    let acks = &mut chat.sessions.change_acks;
    let durable = node.broadcast.durable();
    let mut due = Vec::new();
    let mut stored = acks.expire(now.time);
    stored.retain(|event| event.log != node.own_log() || durable.covers(*event));
    for log in acks.logs() {
        let replicated = acks.replicated(log, node.broadcast.replicated_upto(log));
        due.extend(
            replicated
                .into_iter()
                .flat_map(|(_, waiters)| waiters)
                .map(|waiter| (waiter, Level::Replicated)),
        );
        stored.extend(
            acks.stored(log, durable.upto(log)).into_iter().map(|seq| EventId { log, seq }),
        );
    }
    due.extend(
        stored
            .into_iter()
            .flat_map(|event| acks.take_stored_acks(event))
            .map(|waiter| (waiter, Level::Stored)),
    );
    for (waiter, level) in due {
        send(chat, node, waiter.session, ChangeStatus::new(waiter.mid, waiter.key, Some(level)));
    }
}

//! Decides whether a scheduled push is sent now that it is due, and builds it.
//!
//! Seconds or minutes have passed since `push.rs` scheduled the push as a [`Task`]. Meanwhile the
//! user may have read the message, its author may have deleted it, or another server may have
//! pushed it. So everything is checked again here, against the current state.

use std::time::Duration;

use chatty_protocol::types::push::PushFields;

use super::destination::Destination;
use super::links::web_address_for;
use super::reminders::round_at;
use super::rules::{Medium, Message, Reason};
use super::{IN_FLIGHT_MAX, PendingMessage, Pushes, RECHECK_DELAY, RETRY_DELAY, Task, rank_delay};
use crate::bugs::bug;
use crate::chat::notifications::Context;
use crate::chat::notifications::describe::{Description, describe};
use crate::node::Node;
use crate::types::content::Kind;
use crate::types::push::{Occasion, Push, PushId};
use crate::types::time::{Now, Time};

/// The most characters of a message that a push shows.
const SUMMARY_CHARS_MAX: usize = 200;
/// With this many pushes in flight, a subscription whose last attempt has failed must wait. Its
/// push may hang, and the remaining slots are kept for subscriptions that work.
const RETRIES_UP_TO: usize = IN_FLIGHT_MAX / 2;
/// How long such a subscription waits.
const CROWDED_DELAY: Duration = Duration::from_secs(5);

/// What to do with a push that is due.
pub(super) enum Decision {
    Send(Box<Push>, Box<Destination>),
    /// Decide again after this long.
    Wait(Duration),
    /// The push is no longer needed.
    Drop,
}

impl Pushes {
    /// Decides what happens to a task that is due. `id` is the ID that its push gets if it is sent.
    pub(super) fn decide(
        &self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
        task: &Task,
        id: PushId,
    ) -> Decision {
        let now_ms = node.clock.client_time_ms(now);
        let account = task.recipient.account;
        let Some((mut push, destination)) = self.wanted_push(context, now_ms, task, id) else {
            return Decision::Drop;
        };

        // A message names the changes, such as bans, that decide who may read it. The push waits
        // until all of them are in effect here.
        let pending = self.messages.get(&task.message);
        let access_changes =
            pending.map(|pending| pending.line.event.access_dependencies()).unwrap_or_default();
        if !context.withheld.has_all(node, &access_changes) && !bug!(PushWithheld) {
            return Decision::Wait(RECHECK_DELAY);
        }

        // If the push service has asked for a pause, the servers take turns again after it.
        if let Some(pause) = self.notices.pause_left(now_ms, task)
            && !bug!(PushRetriesEarly)
        {
            return Decision::Wait(pause + rank_delay(node, account));
        }

        let is_urgent = push.urgent_round.is_some();
        if let Some(delay) = self.own_delay(node, now.time, &destination, is_urgent) {
            return Decision::Wait(delay);
        }

        push.web_address = web_address_for(context.state, context.listeners, node, account);
        Decision::Send(Box::new(push), Box::new(destination))
    }

    /// How long a push must wait because of this server's other attempts, if at all.
    fn own_delay(
        &self,
        node: &Node,
        now: Time,
        destination: &Destination,
        is_urgent: bool,
    ) -> Option<Duration> {
        let revision = destination.revision;
        if is_urgent && let Some(until) = self.backoffs.until(destination, now) {
            // A long delay is looked at again, because a success elsewhere may end it.
            return Some((until.since(now) + rank_delay(node, revision.account)).min(RETRY_DELAY));
        }

        // ntfy counts each use of a revoked token, so its outcome is awaited before the next.
        if destination.subscription.is_ntfy() && self.is_sending_to(revision) {
            return Some(RECHECK_DELAY);
        }

        let is_crowded = self.in_flight.len() >= RETRIES_UP_TO;
        (is_crowded && self.backoffs.has_failed(revision)).then_some(CROWDED_DELAY)
    }

    /// Builds a task's push, except for its web address. Returns `None` if there is no longer a
    /// reason to send it.
    fn wanted_push(
        &self,
        context: &Context<'_>,
        now_ms: u64,
        task: &Task,
        id: PushId,
    ) -> Option<(Push, Destination)> {
        let PendingMessage { line, keys, .. } = self.messages.get(&task.message)?;
        let event = &*line.event;
        let recipient = task.recipient;
        let reason = Message::new(line).notifies(
            context,
            &self.interests,
            now_ms,
            Medium::Push,
            recipient,
            keys,
        )?;

        // An urgent message counts as an ordinary one if the user has silenced urgent messages. A
        // round is not sent once the next round has begun.
        let urgent_round = recipient.round.filter(|_| reason == Reason::Urgent);
        let is_superseded = urgent_round.is_some_and(|round| round < round_at(now_ms, task.key));
        if is_superseded || self.notices.was_sent(task, keys) {
            return None;
        }

        let destination = Destination::find(context.state, recipient.account, task.subscription)?;
        // Only urgent messages are sent to ntfy.
        if destination.subscription.is_ntfy() && urgent_round.is_none() {
            return None;
        }

        let Description { author, room, summary } =
            describe(context, now_ms, recipient.account, event, SUMMARY_CHARS_MAX)?;
        let occasion = recipient.plan.map(|plan| plan.occasion);
        let push = PushFields {
            id,
            subscription: destination.subscription.clone(),
            message: task.message,
            // If the user's scheduled message could not be sent, they may have lost access to its
            // room. So the push doesn't name the room.
            room: room.filter(|_| occasion != Some(Occasion::NotSent)),
            author: author.to_string(),
            author_label: author,
            text: summary.to_string(),
            summary,
            is_call: event.message_kind() == Kind::Call,
            file: event.details().file,
            time_ms: recipient.plan.map_or(event.wall_ms, |plan| plan.due_ms),
            urgency: reason.urgency(),
            urgent_round,
            is_test: false,
            occasion,
            web_address: String::new(),
        };
        Some((push.build(), destination))
    }
}

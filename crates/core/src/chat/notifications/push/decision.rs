//! Whether a push that is due is sent, and what it says.

use std::time::Duration;

use chatty_protocol::types::push::PushFields;

use super::Pushes;
use super::reminders::round_at;
use super::rules::{Medium, Message, Reason};
use super::{PendingMessage, RECHECK_DELAY, Task, rank_delay};
use crate::bugs::bug;
use crate::chat::features::account::push::subscriptions;
use crate::chat::notifications::Context;
use crate::chat::notifications::describe::{Description, describe};
use crate::node::Node;
use crate::types::content::Kind;
use crate::types::push::{Occasion, Push, PushId};

/// How much of a message a push shows.
const SUMMARY_CHARS_MAX: usize = 200;

/// What to do with a push that is due.
pub(super) enum Decision {
    Send(Box<Push>),
    /// Decide again after this long.
    Wait(Duration),
    Drop,
}

impl Pushes {
    pub(super) fn decide(
        &self,
        context: &Context<'_>,
        node: &Node,
        now_ms: u64,
        task: &Task,
        id: PushId,
    ) -> Decision {
        let Some(mut push) = self.wanted_push(context, now_ms, task, id) else {
            return Decision::Drop;
        };

        context.listeners.link_origin(&node.config.me.slot).clone_into(&mut push.web_address);
        let access = self
            .messages
            .get(&task.message)
            .map(|message| message.entry.event.access_dependencies());
        if !context.withheld.has_all(node, &access.unwrap_or_default()) && !bug!(PushWithheld) {
            return Decision::Wait(RECHECK_DELAY);
        }

        match self.notices.pause_left(now_ms, task).filter(|_| !bug!(PushRetriesEarly)) {
            Some(left) => Decision::Wait(left + rank_delay(node, task.recipient.account)),
            None => Decision::Send(Box::new(push)),
        }
    }

    /// The push, unless there is no longer a reason for it.
    fn wanted_push(
        &self,
        context: &Context<'_>,
        now_ms: u64,
        task: &Task,
        id: PushId,
    ) -> Option<Push> {
        let PendingMessage { entry, keys, .. } = self.messages.get(&task.message)?;
        let event = &*entry.event;
        let recipient = task.recipient;
        let reason = Message::new(entry).notifies(
            context,
            &self.interests,
            now_ms,
            Medium::Push,
            recipient,
            keys,
        )?;

        let urgent_round = recipient.round.filter(|_| reason == Reason::Urgent);
        let is_superseded = urgent_round.is_some_and(|round| round < round_at(now_ms, task.key));
        if is_superseded || self.notices.was_sent(task, keys) {
            return None;
        }

        let mut all =
            subscriptions(context.state, recipient.account).map(|(_, subscription)| subscription);
        let subscription = all.find(|subscription| subscription.id() == task.subscription)?;
        if subscription.is_ntfy() && urgent_round.is_none() {
            return None;
        }

        let Description { author, room, summary } =
            describe(context, now_ms, recipient.account, event, SUMMARY_CHARS_MAX)?;
        let occasion = recipient.plan.map(|(occasion, _)| occasion);
        Some(
            PushFields {
                id,
                subscription,
                message: task.message,
                // The user may have lost the room of an unsent message.
                room: room.filter(|_| occasion != Some(Occasion::NotSent)),
                author: author.to_string(),
                author_label: author,
                text: summary.to_string(),
                summary,
                is_call: event.message_kind() == Kind::Call,
                file: event.details().file,
                time_ms: recipient.plan.map_or(event.wall_ms, |(_, due_ms)| due_ms),
                urgency: reason.urgency(),
                urgent_round,
                is_test: false,
                occasion,
                web_address: String::new(),
            }
            .build(),
        )
    }
}

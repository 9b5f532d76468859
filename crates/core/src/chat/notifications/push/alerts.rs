//! Sends session alerts: the notifications that a connected user gets through their session rather
//! than by push. (The alerts of paging webhooks are something else: see `open_alerts.rs`.)
//!
//! A session gets them if it *watches* its user's Activity, which is the list of mentions and
//! thread replies that concern the user. Each server alerts its own sessions, so servers need not
//! take turns as they do for pushes.
//!
//! `push.rs` queues each message, and usually takes its alert out again in the same call. The
//! message only stays queued while this server lacks events that could forbid the alert.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::account::notifications::Alert;

use super::reminders::FIRST_ROUND;
use super::rules::{Medium, Message, Reason};
use super::{Pushes, RECHECK_DELAY};
use crate::chat::notifications::{Context, Effect};
use crate::node::Node;
use crate::types::event::Identity;
use crate::types::id::AccountId;
use crate::types::message::Annotations;
use crate::types::time::{Now, Time};
use crate::wire::session::{Line, ServerState};

/// The greatest age at which a message still causes an alert, unless it is urgent.
pub(super) const AGE_MAX_MS: u64 = 5 * 60_000;
/// The maximum number of messages that wait. Further ones cause no alert.
const WAITING_MAX: usize = 4096;

/// The queue of messages whose alerts have not been decided yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct SessionAlerts {
    waiting: Vec<QueuedMessage>,
    /// When the queue is tried again. `None` if the last try emptied it.
    recheck_at: Option<Time>,
}

/// A message that may cause an alert, with its latest edits applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct QueuedMessage {
    line: Line,
    /// The followers of the message's thread who have a watching session here, sorted.
    followers: Vec<AccountId>,
    /// 0 for a new message. Later rounds are the reminders of an urgent message.
    round: u8,
}

impl SessionAlerts {
    pub(super) const fn next_deadline(&self) -> Option<Time> {
        self.recheck_at
    }

    /// Applies edits, deletions and acknowledgements to the queued messages.
    pub(super) fn refresh(&mut self, annotated: &BTreeMap<Identity, Annotations>) {
        self.waiting.retain_mut(|QueuedMessage { line, .. }| {
            line.refresh(|message| annotated.get(message));
            // A deleted message no longer has an identity.
            line.identity().is_some()
        });
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.waiting.len() <= WAITING_MAX, "alerts exceed their limit");
    }
}

impl Pushes {
    /// Queues a new message, or a later round of an urgent one, for [`Self::take_session_alerts`].
    /// Does nothing unless the message may concern a user who has a watching session here.
    /// `followers` are the followers of the message's thread, sorted.
    pub(super) fn queue_session_alert(
        &mut self,
        context: &Context<'_>,
        now_ms: u64,
        message: &Message<'_>,
        followers: &[AccountId],
        round: u8,
    ) {
        let attention = &message.details.attention;
        let is_watching = |account: &AccountId| !context.activity.watchers_of(*account).is_empty();
        let followers: Vec<_> = followers.iter().copied().filter(is_watching).collect();
        let concerns_someone = !followers.is_empty()
            || attention.room_mention.is_some()
            || message.urgent_for().any(|account| is_watching(&account))
            || message.mentions.iter().any(is_watching);

        let waiting = &mut self.session_alerts.waiting;
        if concerns_someone
            && waiting.len() < WAITING_MAX
            && !message.is_too_old(now_ms, Medium::SessionAlert, attention.is_urgent())
        {
            waiting.push(QueuedMessage { line: message.line.clone(), followers, round });
        }
    }

    /// Removes the messages that can be decided now from the queue, and returns their alerts.
    pub(super) fn take_session_alerts(
        &mut self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
    ) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut waiting = std::mem::take(&mut self.session_alerts.waiting);

        // A server that is behind may still lack deletions, removals and acknowledgements.
        if !waiting.is_empty() && node.state() != ServerState::CatchingUp {
            waiting.retain(|queued| {
                // A message names the changes, such as bans, that decide who may read it. It waits
                // until all of them are in effect here.
                let access_changes = queued.line.event.access_dependencies();
                let is_ready = context.withheld.has_all(node, &access_changes);
                if is_ready {
                    effects.push(self.build_session_alert(context, node, now, queued));
                }
                !is_ready
            });
        }

        let recheck_at = (!waiting.is_empty()).then(|| now.time + RECHECK_DELAY);
        self.session_alerts = SessionAlerts { waiting, recheck_at };
        effects
    }

    /// Builds the alert for a message, addressed to the sessions of the users whom it notifies.
    fn build_session_alert(
        &self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
        queued: &QueuedMessage,
    ) -> Effect {
        let QueuedMessage { line, followers, round } = queued;
        let message = Message::new(line);
        let room = line.event.room;

        // A reminder is only for the users who must acknowledge the message.
        let mut candidates: BTreeSet<_> = message.urgent_for().collect();
        if *round == FIRST_ROUND {
            candidates.extend(followers.iter().chain(&message.mentions));
            if message.details.attention.room_mention.is_some() {
                let watching = context.activity.watching_accounts();
                candidates
                    .extend(watching.filter(|account| context.state.is_member(room, *account)));
            }
        }

        let now_ms = node.clock.client_time_ms(now);
        let is_alerted = |account: &AccountId| {
            let recipient = message.recipient(*account, followers, *round);
            let reason = message.notifies(
                context,
                &self.interests,
                now_ms,
                Medium::SessionAlert,
                recipient,
                &[line.key()],
            );
            // Direct messages, highlight words and rooms that always notify cause no alert.
            matches!(reason, Some(Reason::Urgent | Reason::Activity))
        };

        let sessions = candidates
            .into_iter()
            .filter(is_alerted)
            .flat_map(|account| context.activity.watchers_of(account));
        let alert = Alert::new(line.clone(), context.state.name(room).map(str::to_owned), *round);
        Effect::Alert { sessions: sessions.collect(), alert }
    }
}

//! Alerts: notifications for the connected sessions that watch their Activity. (The alerts of
//! paging webhooks are something else: see `open_alerts.rs`.)
//!
//! Each server alerts its own sessions, so servers need not take turns as they do for pushes.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::account::notifications::Alert;

use super::rules::{Medium, Message, Reason};
use super::{Pushes, RECHECK_DELAY};
use crate::chat::notifications::{Context, Effect};
use crate::node::Node;
use crate::types::event::Identity;
use crate::types::id::AccountId;
use crate::types::message::Annotations;
use crate::types::time::{Now, Time};
use crate::wire::session::{Line, ServerState};

/// Older messages cause no alert, unless they are urgent.
pub(super) const AGE_MAX_MS: u64 = 5 * 60_000;
/// The maximum number of messages that wait. Further ones cause no alert.
const WAITING_MAX: usize = 4096;

/// The messages whose alerts still wait, because this server lacks the events to decide.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Alerts {
    waiting: Vec<Waiting>,
    recheck_at: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiting {
    line: Line,
    /// The connected followers of its thread, sorted.
    followers: Vec<AccountId>,
    /// 0 for a new message. Later rounds are the reminders of an urgent message.
    round: u8,
}

impl Alerts {
    pub(super) const fn next_deadline(&self) -> Option<Time> {
        self.recheck_at
    }

    /// Applies edits, deletions and acknowledgements.
    pub(super) fn refresh(&mut self, annotated: &BTreeMap<Identity, Annotations>) {
        self.waiting.retain_mut(|Waiting { line, .. }| {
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
    /// Queues a new message or a reminder for [`Self::due_alerts`], if it may concern a connected
    /// user.
    pub(super) fn queue_alert(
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

        let waiting = &mut self.alerts.waiting;
        if concerns_someone
            && waiting.len() < WAITING_MAX
            && !message.is_too_old(now_ms, Medium::Alert, attention.is_urgent())
        {
            waiting.push(Waiting { line: message.line.clone(), followers, round });
        }
    }

    /// Returns the alerts that can be decided now. The others keep waiting.
    pub(super) fn due_alerts(
        &mut self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
    ) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut waiting = std::mem::take(&mut self.alerts.waiting);

        // A server that is behind may still lack deletions, removals and acknowledgements.
        if !waiting.is_empty() && node.state() != ServerState::CatchingUp {
            waiting.retain(|alert| {
                let is_ready =
                    context.withheld.has_all(node, &alert.line.event.access_dependencies());
                if is_ready {
                    effects.push(self.alert(context, node, now, alert));
                }
                !is_ready
            });
        }

        let recheck_at = (!waiting.is_empty()).then(|| now.time + RECHECK_DELAY);
        self.alerts = Alerts { waiting, recheck_at };
        effects
    }

    /// Builds the alert for a message, addressed to the sessions of the users whom it notifies.
    fn alert(&self, context: &Context<'_>, node: &Node, now: Now, waiting: &Waiting) -> Effect {
        let Waiting { line, followers, round } = waiting;
        let message = Message::new(line);
        let room = line.event.room;

        // A reminder is only for the users who must acknowledge the message.
        let mut accounts: BTreeSet<_> = message.urgent_for().collect();
        if *round == 0 {
            accounts.extend(followers.iter().chain(&message.mentions));
            if message.details.attention.room_mention.is_some() {
                let watching = context.activity.watching_accounts();
                accounts.extend(watching.filter(|account| context.state.is_member(room, *account)));
            }
        }

        let now_ms = node.clock.client_time_ms(now);
        let is_alerted = |account: &AccountId| {
            let recipient = message.recipient(*account, followers, *round);
            let reason = message.notifies(
                context,
                &self.interests,
                now_ms,
                Medium::Alert,
                recipient,
                &[line.key()],
            );
            matches!(reason, Some(Reason::Urgent | Reason::Activity))
        };

        let sessions = accounts
            .into_iter()
            .filter(is_alerted)
            .flat_map(|account| context.activity.watchers_of(account));
        let alert = Alert::new(line.clone(), context.state.name(room).map(str::to_owned), *round);
        Effect::Alert { sessions: sessions.collect(), alert }
    }
}

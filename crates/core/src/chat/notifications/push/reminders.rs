//! Repeats urgent messages. The rounds follow from a message's timestamp and its acknowledgements are stored with it,
//! so every server knows them without being told, also after a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Pushes;
use super::rules::Message;
use crate::chat::notifications::{Context, Effect};

use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::{Query, Rows};
use crate::types::event::Identity;
use crate::types::id::ReadToken;
use crate::types::message::Annotations;
use crate::types::time::{Key, Now, Time};
use crate::wire::session::Line;

/// The time between two rounds of an urgent message.
pub const INTERVAL_MS: u64 = 5 * 60_000;
/// The last round. The message itself is round 0.
pub const LAST_ROUND: u8 = 6;
/// An urgent message that arrives after its last round notifies once, unless it is older than this.
pub const LATE_MAX_MS: u64 = 24 * 3_600_000;
/// The maximum number of messages with rounds to come. Further ones notify only once.
const MESSAGES_MAX: usize = 4096;
/// The maximum number of messages that may change during the read. With more, it is repeated.
const CHANGES_MAX: usize = 4096;
/// The delay before the read is repeated.
const REREAD_DELAY: Duration = Duration::from_secs(5);

/// The urgent messages that have rounds to come.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Reminders {
    /// Each in its current state, with its latest round.
    messages: BTreeMap<Identity, (Line, u8)>,
    due: BTreeSet<(Time, Identity)>,
    load: Load,
}

/// The progress of reading the urgent messages from before this run.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
enum Load {
    /// The cluster is not known to have any.
    #[default]
    Unneeded,
    Due(Time),
    /// With the changes since it began, which its result may lack.
    Reading(ReadToken, BTreeMap<Identity, Annotations>),
    Done,
}

/// The latest round that is due for a message with this key.
pub(super) fn round_at(now_ms: u64, key: Key) -> u8 {
    let round = now_ms.saturating_sub(key.hlc.ms()) / INTERVAL_MS;
    u8::try_from(round).unwrap_or(u8::MAX).min(LAST_ROUND)
}

/// When a round of a message with this key is due, in Unix milliseconds.
pub(super) fn start_ms(key: Key, round: u8) -> u64 {
    key.hlc.ms().saturating_add(u64::from(round) * INTERVAL_MS)
}

impl Reminders {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        let load = if let Load::Due(at) = self.load { Some(at) } else { None };
        self.due.first().map(|(at, _)| *at).into_iter().chain(load).min()
    }

    /// Plans to read the stored urgent messages, once the cluster may have any.
    pub(super) fn plan_load(&mut self, state: &ReplicatedState, now: Time) {
        if self.load == Load::Unneeded
            && state.has(registers::activity_used())
            && !bug!(ReminderForgotten)
        {
            self.load = Load::Due(now);
        }
    }

    /// Whether a read is this one's.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        matches!(self.load, Load::Reading(expected, _) if expected == token)
    }

    /// Waits for the round after this one, if there is any.
    pub(super) fn track(&mut self, node: &mut Node, now: Now, line: Line, round: u8) {
        let Some(message) = line.identity() else { return };
        if round >= LAST_ROUND || self.messages.contains_key(&message) {
            return;
        }
        if self.due.len() >= MESSAGES_MAX {
            let warning = "too many urgent messages are waiting; new ones get no reminders";
            return node.log(Severity::Warn, warning.into());
        }

        let wait_ms =
            start_ms(line.key(), round + 1).saturating_sub(node.clock.client_time_ms(now));
        // A clock may be corrected meanwhile.
        self.due.insert((now.time + Duration::from_millis(wait_ms.min(INTERVAL_MS)), message));
        self.messages.insert(message, (line, round));
    }

    /// Follows a resent message to its earlier position, so that all servers count from the same time.
    pub(super) fn moved(&mut self, message: &Identity, to: Line) {
        if let Some((line, _)) = self.messages.get_mut(message) {
            *line = to;
        }
    }

    /// Applies edits, deletions and acknowledgements.
    pub(super) fn refresh(&mut self, now: Time, annotated: &BTreeMap<Identity, Annotations>) {
        for (message, annotations) in annotated {
            if annotations.is_deleted {
                self.messages.remove(message);
            } else if let Some((line, _)) = self.messages.get_mut(message) {
                *line = line.refreshed(annotations);
            }
        }
        if let Load::Reading(_, changes) = &mut self.load {
            changes.extend(annotated.clone());
            if changes.len() > CHANGES_MAX {
                self.load = Load::Due(now + REREAD_DELAY);
            }
        }
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.due.len() <= MESSAGES_MAX, "urgent messages exceed their limit");
        assert!(self.messages.len() <= self.due.len(), "each urgent message has a timer");
    }
}

impl Pushes {
    /// Starts the rounds that are due, and the read.
    pub(super) fn start_rounds(&mut self, context: &mut Context<'_>, node: &mut Node, now: Now) {
        let now_ms = node.clock.client_time_ms(now);
        if matches!(self.reminders.load, Load::Due(at) if at <= now.time) {
            let token = context.reads.next_token();
            self.reminders.load = Load::Reading(token, BTreeMap::new());
            let since_ms = now_ms.saturating_sub(u64::from(LAST_ROUND + 1) * INTERVAL_MS);
            let within = node.broadcast.durable().clone();
            node.emit(Output::Read(token, Query::Urgent { since_ms, within }));
        }

        while self.reminders.due.first().is_some_and(|(at, _)| *at <= now.time) {
            let Reminders { due, messages, .. } = &mut self.reminders;
            let Some((line, last)) =
                due.pop_first().and_then(|(_, message)| messages.remove(&message))
            else {
                continue;
            };

            let round = round_at(now_ms, line.key());
            if round > last {
                self.notify_of_round(context, node, now, &line, round);
            }
            self.reminders.track(node, now, line, round.max(last));
        }
    }

    /// Resumes the stored urgent messages. Their current rounds are repeated, unless another server has pushed them.
    pub(crate) fn on_read(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        rows: Rows,
    ) -> Vec<Effect> {
        let load = std::mem::replace(&mut self.reminders.load, Load::Done);
        let (Load::Reading(_, changes), Rows::Page(lines, _)) = (load, rows) else {
            self.reminders.load = Load::Due(now.time + REREAD_DELAY);
            return Vec::new();
        };

        for mut line in lines.into_iter().filter(|line| !line.event.is_alert()) {
            line.refresh(|message| changes.get(message));
            if line
                .identity()
                .is_some_and(|identity| !self.reminders.messages.contains_key(&identity))
            {
                let round = round_at(node.clock.client_time_ms(now), line.key());
                self.notify_of_round(context, node, now, &line, round);
                self.reminders.track(node, now, line, round);
            }
        }
        self.due_alerts(context, node, now)
    }

    fn notify_of_round(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        line: &Line,
        round: u8,
    ) {
        let message = Message::new(line);
        let recipients = message.urgent_for().map(|account| message.recipient(account, &[], round));
        self.schedule(context, node, now, &message, recipients);
        if round > 0 {
            self.queue_alert(context, node.clock.client_time_ms(now), &message, &[], round);
        }
    }
}

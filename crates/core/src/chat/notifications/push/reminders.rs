//! Repeats the notification of an urgent message until its recipients acknowledge it. Each
//! notification is a *round*. Round 0 is the message itself, and a *reminder* follows every five
//! minutes for half an hour. (The reminders that users set for themselves are something else: see
//! `chat/scheduler.rs`.)
//!
//! The times of the rounds follow from the message's timestamp, and acknowledgements are stored
//! with the message. So every server works out the rounds for itself. It keeps a timer for each
//! urgent message, and after a restart it reads the recent ones from its disk.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Pushes;
use super::rules::Message;
use crate::bugs::bug;
use crate::chat::notifications::{Context, Effect};
use crate::chat::registers;
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::chat::state::ReplicatedState;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::{Query, Rows};
use crate::types::event::Identity;
use crate::types::id::{AccountId, ReadToken};
use crate::types::message::Annotations;
use crate::types::time::{Key, Now, Time};
use crate::wire::session::Line;

/// The time between two rounds of an urgent message.
pub const INTERVAL_MS: u64 = 5 * 60_000;
/// The round of the message itself, as opposed to a reminder.
pub(super) const FIRST_ROUND: u8 = 0;
/// The number of the last round. The message itself is round 0.
pub const LAST_ROUND: u8 = 6;
/// The greatest age at which an urgent message still notifies. A message that arrives after its
/// last round notifies once.
pub const LATE_MAX_MS: u64 = 24 * 3_600_000;
/// The maximum number of messages with rounds to come. Further ones notify only once.
const MESSAGES_MAX: usize = 4096;
/// The maximum number of messages that may be annotated during the disk read. With more, the read
/// is repeated.
const CHANGES_MAX: usize = 4096;
/// The delay before the disk read is repeated.
const REREAD_DELAY: Duration = Duration::from_secs(5);

/// The urgent messages that have rounds to come.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Reminders {
    messages: BTreeMap<Identity, UrgentMessage>,
    /// When to check each message for a new round. A deleted message's timer stays until it fires.
    timers: BTreeSet<(Time, Identity)>,
    load: Load,
}

/// An urgent message, with its latest edits and acknowledgements applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct UrgentMessage {
    line: Line,
    /// The latest round that this server has started.
    started_round: u8,
}

/// The progress of the disk read that finds the urgent messages from before this server started.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
enum Load {
    /// The cluster is not known to have any urgent messages.
    #[default]
    Unneeded,
    /// The read starts at this time.
    Due(Time),
    /// The read is in progress. The map holds the annotations that were written since it began,
    /// which its result may lack.
    Reading(ReadToken, BTreeMap<Identity, Annotations>),
    Done,
}

/// The latest round that is due for a message with this key.
pub(super) fn round_at(now_ms: u64, key: Key) -> u8 {
    let round = now_ms.saturating_sub(key.hlc.ms()) / INTERVAL_MS;
    u8::try_from(round).unwrap_or(u8::MAX).min(LAST_ROUND)
}

/// When a round of a message with this key is due, in Unix milliseconds.
pub(super) fn round_start_ms(key: Key, round: u8) -> u64 {
    key.hlc.ms().saturating_add(u64::from(round) * INTERVAL_MS)
}

impl Reminders {
    /// When the next timer fires or the disk read starts.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        let read_at = if let Load::Due(at) = self.load { Some(at) } else { None };
        let first_timer = self.timers.first().map(|(at, _)| *at);
        first_timer.into_iter().chain(read_at).min()
    }

    /// Plans to read the stored urgent messages, once the cluster may have any.
    pub(super) fn plan_load(&mut self, state: &ReplicatedState, now: Time) {
        // The `activity_used` register is written before the cluster's first urgent message.
        if self.load == Load::Unneeded
            && state.has(registers::activity_used())
            && !bug!(ReminderForgotten)
        {
            self.load = Load::Due(now);
        }
    }

    /// Starts the read of the stored urgent messages, if it is due.
    pub(super) fn start_read(&mut self, reads: &mut PendingReads, node: &mut Node, now: Now) {
        let is_due = matches!(self.load, Load::Due(at) if at <= now.time);
        if !is_due {
            return;
        }

        let token = reads.next_token();
        self.load = Load::Reading(token, BTreeMap::new());

        // The last round of any older message is over.
        let now_ms = node.clock.client_time_ms(now);
        let since_ms = now_ms.saturating_sub(u64::from(LAST_ROUND + 1) * INTERVAL_MS);
        let within = node.broadcast.durable().clone();
        node.emit(Output::Read(token, Query::Urgent { since_ms, within }));
    }

    /// Whether this module started the disk read with this token.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        matches!(self.load, Load::Reading(expected, _) if expected == token)
    }

    /// Sets a timer for a message's next round. `round` is the latest one that has been started.
    /// Does nothing if that was the last round, or if the message already has a timer.
    pub(super) fn track(&mut self, node: &mut Node, now: Now, line: Line, round: u8) {
        let Some(message) = line.identity() else { return };
        if round >= LAST_ROUND || self.messages.contains_key(&message) {
            return;
        }
        if self.timers.len() >= MESSAGES_MAX {
            let warning = "too many urgent messages are waiting; new ones get no reminders";
            return node.log(Severity::Warn, warning.into());
        }

        let next_round_ms = round_start_ms(line.key(), round + 1);
        let wait_ms = next_round_ms.saturating_sub(node.clock.client_time_ms(now));
        // Wait for one interval at most, in case a wrong clock is corrected meanwhile.
        let check_at = now.time + Duration::from_millis(wait_ms.min(INTERVAL_MS));
        self.timers.insert((check_at, message));
        self.messages.insert(message, UrgentMessage { line, started_round: round });
    }

    /// Replaces a message with a copy that has an earlier key, which exists if the client sent it
    /// to several servers. All servers then count its rounds from the same timestamp.
    pub(super) fn on_moved(&mut self, message: &Identity, earlier_copy: Line) {
        if let Some(urgent) = self.messages.get_mut(message) {
            urgent.line = earlier_copy;
        }
    }

    /// Applies edits, deletions and acknowledgements.
    pub(super) fn refresh(&mut self, now: Time, annotated: &BTreeMap<Identity, Annotations>) {
        for (message, annotations) in annotated {
            if annotations.is_deleted {
                self.messages.remove(message);
            } else if let Some(urgent) = self.messages.get_mut(message) {
                urgent.line = urgent.line.refreshed(annotations);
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
        assert!(self.timers.len() <= MESSAGES_MAX, "urgent messages exceed their limit");
        assert!(self.messages.len() <= self.timers.len(), "each urgent message has a timer");
    }
}

impl Pushes {
    /// Starts the rounds that are due.
    pub(super) fn start_rounds(&mut self, context: &Context<'_>, node: &mut Node, now: Now) {
        let now_ms = node.clock.client_time_ms(now);
        while let Some((check_at, message)) = self.reminders.timers.first().copied()
            && check_at <= now.time
        {
            self.reminders.timers.pop_first();
            let Some(urgent) = self.reminders.messages.remove(&message) else { continue };
            let UrgentMessage { line, started_round } = urgent;

            // A timer can fire before the next round. It is then only set again.
            let round = round_at(now_ms, line.key());
            if round > started_round {
                self.notify_of_round(context, node, now, &line, round);
            }
            self.reminders.track(node, now, line, round.max(started_round));
        }
    }

    /// Handles the result of the disk read, and resumes the urgent messages in it. Their current
    /// rounds are scheduled again, and are pushed unless another server has already done so.
    pub(crate) fn on_read(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        rows: Rows,
    ) -> Vec<Effect> {
        let load = std::mem::replace(&mut self.reminders.load, Load::Done);
        let (Load::Reading(_, changes), Rows::Page(lines, _)) = (load, rows) else {
            // The read has failed.
            self.reminders.load = Load::Due(now.time + REREAD_DELAY);
            return Vec::new();
        };

        for mut line in lines {
            line.refresh(|message| changes.get(message));
            // A deleted message no longer has an identity.
            let Some(message) = line.identity() else { continue };
            if !self.reminders.messages.contains_key(&message) {
                let round = round_at(node.clock.client_time_ms(now), line.key());
                self.notify_of_round(context, node, now, &line, round);
                self.reminders.track(node, now, line, round);
            }
        }
        self.take_session_alerts(context, node, now)
    }

    /// Schedules one round's pushes to the users for whom the message is urgent. For a reminder, it
    /// also queues an alert for their connected sessions.
    fn notify_of_round(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        line: &Line,
        round: u8,
    ) {
        let message = Message::new(line);
        // Following the message's thread makes no difference to a round.
        let followers: &[AccountId] = &[];
        let recipients =
            message.urgent_for().map(|account| message.recipient(account, followers, round));
        self.schedule(context, node, now, &message, recipients);
        if round > FIRST_ROUND {
            let now_ms = node.clock.client_time_ms(now);
            self.queue_session_alert(context, now_ms, &message, followers, round);
        }
    }
}

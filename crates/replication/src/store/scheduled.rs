//! Indexes and reads *plans*, which are reminders and scheduled messages.
//!
//! A plan is a flag in the [`ActivityRecord`] that its user has for the message. To find plans by
//! time, the store also lists them in three *timelines*, which are sorted sets of keys:
//!
//! - `plans`: all plans of one user
//! - `outgoing`: everyone's scheduled messages that are still to be sent
//! - `alerts`: everyone's reminders, and the scheduled messages that could not be sent
//!
//! The key under which a plan is listed is its *position*. That is the key of its flag's event,
//! with the due time in place of the timestamp. So positions sort by due time, and their origin and
//! sequence number still lead to the event. A failure to send is a flag too. It is due at once, so
//! its position in `alerts` is the unchanged key of its event.
//!
//! A batch that changes a record calls `index` to update the timelines. [`PlanQuery`] reads them.

use std::collections::BTreeSet;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::plan::{NotSent, ScheduledMessage};
use chatty_protocol::types::time::{Hlc, Key};
use chatty_protocol::types::token::LoginClaims;
use chatty_protocol::wire::session::Line;

use super::activity::ActivityRecord;
use super::execute_query::entry_at;
use super::selection::entries_of;
use super::{Committed, Row, StoreReader, timeline};

/// The most plans that are read for one user. It is more than a user may have, because servers that
/// couldn't reach each other may each have accepted that many.
const PLANS_PER_USER_MAX: usize = 1000;
/// The most due plans that one query reads from `outgoing`, and the most from `alerts`.
pub const DUE_MAX: usize = 64;

/// A query for reminders and scheduled messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum PlanQuery {
    /// All plans of this user. If a message is given, it is also read into [`FoundPlans::lines`].
    Of(AccountId, Option<Identity>),
    /// Everyone's plans that are due.
    Due {
        /// Only scheduled messages after this position in `outgoing` are read.
        outgoing: Key,
        /// Only reminders and failures after this position in `alerts` are read.
        alerts: Key,
        /// The current Unix millisecond.
        now_ms: u64,
    },
}

/// The result of a [`PlanQuery`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FoundPlans {
    /// The scheduled messages, earliest first.
    pub scheduled: Vec<FoundScheduled>,
    /// The reminders, each as its position, its user, and the message that it is about.
    pub reminders: Vec<(Key, AccountId, Identity)>,
    /// The messages that the reminders are about, and the one given in [`PlanQuery::Of`], as far as
    /// this server has them. A deleted message is replaced by an update that reports the deletion.
    pub lines: Vec<Line>,
    /// How far [`PlanQuery::Due`] has read, as `(outgoing, alerts)`:
    ///
    /// - The last position read in `outgoing`, but only if [`DUE_MAX`] were read, so that more may
    ///   be due.
    /// - The last position read in `alerts`, or `None` if nothing was due there.
    pub last: (Option<Key>, Option<Key>),
    /// For [`PlanQuery::Due`], the Unix millisecond at which the first plan after these is due, or
    /// `None` if there is no such plan.
    pub next_ms: Option<u64>,
}

/// A scheduled message that a [`PlanQuery`] has found.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FoundScheduled {
    /// Its position in the timeline that was read.
    pub position: Key,
    /// The identity that the message will have when it is sent.
    pub message: Identity,
    /// What will be sent.
    pub content: ScheduledMessage,
    /// The credential that scheduled it.
    pub login: Option<LoginClaims>,
    /// Why the message could not be sent, or `None` if it is still to be sent.
    pub failure: Option<NotSent>,
}

impl ActivityRecord {
    /// The key of the flag that schedules the record's message, if there is one.
    fn scheduling_key(&self) -> Option<Key> {
        self.flags.iter().find(|(flag, _)| *flag == Flag::Scheduled).map(|(_, key)| *key)
    }

    /// Why the message was not sent, and the key of the flag that says so.
    fn failure(&self) -> Option<(NotSent, Key)> {
        self.flags.iter().find_map(|(flag, key)| match flag {
            Flag::NotSent(reason) => Some((*reason, *key)),
            _ => None,
        })
    }

    /// Where this record's plans are listed, as pairs of a timeline's ID and a position. The record
    /// is that of `account` for `message`.
    fn positions(&self, account: AccountId, message: &Identity) -> BTreeSet<(RoomId, Key)> {
        let mut positions = BTreeSet::new();
        for (flag, key) in &self.flags {
            if let Flag::Reminder(_, Some(due_ms)) = flag {
                let due = due_at(*due_ms, *key);
                positions.insert((timeline::plans(account), due));
                positions.insert((timeline::alerts(), due));
            }
        }

        if let Some(key) = self.scheduling_key() {
            // The time in a scheduled message's ID is when it is due.
            let due = due_at(message.mid.unix_ms(), key);
            positions.insert((timeline::plans(account), due));
            match self.failure() {
                Some((_, failure_key)) => positions.insert((timeline::alerts(), failure_key)),
                None => positions.insert((timeline::outgoing(), due)),
            };
        }
        positions
    }
}

/// The position of a plan that is due at `due_ms`, and whose flag has the key `flag_key`.
fn due_at(due_ms: u64, flag_key: Key) -> Key {
    Key { hlc: Hlc::at_ms(due_ms), ..flag_key }
}

/// Updates the timelines of plans after the record of `account` for `message` has changed. Appends
/// the rows to `rows`, and notes the user and the earliest new alert in `committed`.
pub(super) fn index(
    (account, message): (AccountId, &Identity),
    [old_record, new_record]: [&ActivityRecord; 2],
    rows: &mut Vec<Row>,
    committed: &mut Committed,
) {
    let old_positions = old_record.positions(account, message);
    let new_positions = new_record.positions(account, message);
    if old_positions == new_positions {
        return;
    }

    committed.plans.insert(account);
    for &(timeline_id, position) in old_positions.difference(&new_positions) {
        rows.push(Row::RemoveFromTimeline(timeline_id, position));
    }
    for &(timeline_id, position) in new_positions.difference(&old_positions) {
        rows.push(Row::AddToTimeline(timeline_id, position));
        if timeline_id == timeline::alerts() {
            let earliest = committed.first_alert.unwrap_or(position).min(position);
            committed.first_alert = Some(earliest);
        }
    }
}

impl PlanQuery {
    /// Reads the selected positions from the timelines, and then the plan at each.
    pub(super) fn answer<S: StoreReader>(&self, store: &S) -> Result<FoundPlans, S::Error> {
        let mut found = FoundPlans::default();
        let mut messages_to_read = BTreeSet::new();
        let positions = match *self {
            Self::Of(account, message) => {
                messages_to_read.extend(message);
                store.keys_after(timeline::plans(account), Key::MIN, PLANS_PER_USER_MAX)?
            }
            Self::Due { outgoing: outgoing_after, alerts: alerts_after, now_ms } => {
                let outgoing = read_due(store, timeline::outgoing(), outgoing_after, now_ms)?;
                let alerts = read_due(store, timeline::alerts(), alerts_after, now_ms)?;
                found.next_ms = outgoing.next_ms.into_iter().chain(alerts.next_ms).min();

                let last_outgoing_if_full = outgoing.positions.get(DUE_MAX - 1).copied();
                found.last = (last_outgoing_if_full, alerts.positions.last().copied());
                [outgoing.positions, alerts.positions].concat()
            }
        };

        for position in positions {
            let Some(Line { event, .. }) = entry_at(store, position)? else { continue };
            let Some((message, flag)) = event.flag() else { continue };
            if matches!(flag, Flag::Reminder(..)) {
                found.reminders.push((position, event.actor, message));
                messages_to_read.insert(message);
                continue;
            }

            // This flag either schedules a message or reports its failure. Only the first kind has
            // the content, so find that flag through the user's record.
            if let Some(record) = store.activity(event.actor, &message)?
                && let Some(scheduling_key) = record.scheduling_key()
                && let Some(scheduling) = entry_at(store, scheduling_key)?
                && let Some((content, login)) = scheduling.event.scheduled()
            {
                let failure = record.failure().map(|(reason, _)| reason);
                found.scheduled.push(FoundScheduled { position, message, content, login, failure });
            }
        }

        found.lines = entries_of(store, messages_to_read)?;
        Ok(found)
    }
}

/// What one read has found to be due in a timeline.
struct DuePlans {
    /// Up to [`DUE_MAX`] positions, earliest first.
    positions: Vec<Key>,
    /// When the plan after those is due, or `None` if the timeline has no more.
    next_ms: Option<u64>,
}

/// Reads the positions after `after` in a timeline that are due at `now_ms`.
fn read_due<S: StoreReader>(
    store: &S,
    timeline_id: RoomId,
    after: Key,
    now_ms: u64,
) -> Result<DuePlans, S::Error> {
    // One more than the limit is read, to learn when the next plan is due.
    let mut positions = store.keys_after(timeline_id, after, DUE_MAX + 1)?;
    let due_count = positions.partition_point(|position| position.hlc.ms() <= now_ms).min(DUE_MAX);
    let next_ms = positions.get(due_count).map(|next| next.hlc.ms());

    positions.truncate(due_count);
    Ok(DuePlans { positions, next_ms })
}

//! Indexes and reads *plans*, which are reminders and scheduled messages.
//!
//! A plan is a flag in its user's [record](ActivityRecord). Three timelines list plans by time:
//!
//! - `plans`: all plans of one user
//! - `outgoing`: everyone's scheduled messages that are still to be sent
//! - `alerts`: everyone's reminders, and the scheduled messages that could not be sent
//!
//! A plan's *position* there is the key of its flag's event, with the due time in place of the
//! timestamp. A failure is listed in `alerts` at the unchanged key of the flag that reports it.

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

/// The most plans that are read of one user. Servers that couldn't reach each other may each have accepted the limit.
const OWN_MAX: usize = 1000;
/// The most due plans of each kind in one result.
pub const DUE_MAX: usize = 64;

/// Selects plans.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum PlanQuery {
    /// A user's plans. If a message is given, it is looked up too.
    Of(AccountId, Option<Identity>),
    /// Everyone's plans that are due.
    Due {
        /// Scheduled messages after this position.
        outgoing: Key,
        /// Reminders and failures after this position.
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
    /// The position of each reminder, and its user.
    pub reminders: Vec<(Key, AccountId, Identity)>,
    /// The messages of the reminders and the one that was looked up, if this server has them. A
    /// deleted one is an update.
    pub lines: Vec<Line>,
    /// The last due position that was read in `outgoing`, if more may be due there, and the last
    /// that was read in `alerts`.
    pub last: (Option<Key>, Option<Key>),
    /// When the next plan is due.
    pub next_ms: Option<u64>,
}

/// A scheduled message.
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
    /// Why it will not be sent.
    pub failure: Option<NotSent>,
}

impl ActivityRecord {
    /// The key of the flag that schedules the message.
    fn scheduled(&self) -> Option<Key> {
        self.flags.iter().find(|(flag, _)| *flag == Flag::Scheduled).map(|(_, key)| *key)
    }

    /// Why the message was not sent, and the key of the flag that says so.
    fn failure(&self) -> Option<(NotSent, Key)> {
        self.flags.iter().find_map(|(flag, key)| match flag {
            Flag::NotSent(reason) => Some((*reason, *key)),
            _ => None,
        })
    }

    /// The timelines that list this record's plans, each with the position there.
    fn positions(&self, account: AccountId, message: &Identity) -> BTreeSet<(RoomId, Key)> {
        let mut positions = BTreeSet::new();
        for (flag, key) in &self.flags {
            if let Flag::Reminder(_, Some(ms)) = flag {
                let due = due_at(*ms, *key);
                positions.insert((timeline::plans(account), due));
                positions.insert((timeline::alerts(), due));
            }
        }

        if let Some(key) = self.scheduled() {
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

/// The position of a plan that is due at `ms`, and whose flag has this key.
fn due_at(ms: u64, flag: Key) -> Key {
    Key { hlc: Hlc::at_ms(ms), ..flag }
}

/// Adds the rows that follow from a change of a record.
pub(super) fn index(
    (account, message): (AccountId, &Identity),
    [before, after]: [&ActivityRecord; 2],
    rows: &mut Vec<Row>,
    committed: &mut Committed,
) {
    let [before, after] = [before, after].map(|record| record.positions(account, message));
    if before == after {
        return;
    }

    committed.plans.insert(account);
    rows.extend(before.difference(&after).map(|(list, key)| Row::RemoveFromTimeline(*list, *key)));
    for (list, key) in after.difference(&before) {
        rows.push(Row::AddToTimeline(*list, *key));
        if *list == timeline::alerts() {
            let first = committed.first_alert.get_or_insert(*key);
            *first = (*first).min(*key);
        }
    }
}

impl PlanQuery {
    pub(super) fn answer<S: StoreReader>(&self, store: &S) -> Result<FoundPlans, S::Error> {
        let mut found = FoundPlans::default();
        let mut messages = BTreeSet::new();
        let positions = match *self {
            Self::Of(account, message) => {
                messages.extend(message);
                store.keys_after(timeline::plans(account), Key::MIN, OWN_MAX)?
            }
            Self::Due { outgoing, alerts, now_ms } => {
                let outgoing = read_due(store, timeline::outgoing(), outgoing, now_ms, &mut found)?;
                let alerts = read_due(store, timeline::alerts(), alerts, now_ms, &mut found)?;
                found.last = (outgoing.get(DUE_MAX - 1).copied(), alerts.last().copied());
                [outgoing, alerts].concat()
            }
        };

        for position in positions {
            let Some(Line { event, .. }) = entry_at(store, position)? else { continue };
            let Some((message, flag)) = event.flag() else { continue };
            if matches!(flag, Flag::Reminder(..)) {
                found.reminders.push((position, event.actor, message));
                messages.insert(message);
            } else if let Some(record) = store.activity(event.actor, &message)?
                && let Some(key) = record.scheduled()
                && let Some((content, login)) =
                    entry_at(store, key)?.and_then(|entry| entry.event.scheduled())
            {
                let failure = record.failure().map(|(reason, _)| reason);
                found.scheduled.push(FoundScheduled { position, message, content, login, failure });
            }
        }
        found.lines = entries_of(store, messages)?;
        Ok(found)
    }
}

/// Reads up to [`DUE_MAX`] due positions of a timeline, and lowers `found.next_ms` to the time of
/// the position that follows them.
fn read_due<S: StoreReader>(
    store: &S,
    list: RoomId,
    after: Key,
    now_ms: u64,
    found: &mut FoundPlans,
) -> Result<Vec<Key>, S::Error> {
    let mut keys = store.keys_after(list, after, DUE_MAX + 1)?;
    let count = keys.partition_point(|key| key.hlc.ms() <= now_ms).min(DUE_MAX);
    if let Some(next) = keys.get(count) {
        let next_ms = next.hlc.ms();
        found.next_ms = Some(found.next_ms.unwrap_or(next_ms).min(next_ms));
    }

    keys.truncate(count);
    Ok(keys)
}

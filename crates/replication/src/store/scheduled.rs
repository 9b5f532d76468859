//! Reminders and scheduled messages. They are flags in their users' [records](ActivityRecord), and three timelines list
//! them by time. A key there has the due time in place of a timestamp, and names the flag's event.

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
    /// Those of a user. It also looks up a message.
    Of(AccountId, Option<Identity>),
    /// Those that are due.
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
    /// The messages of the reminders and the one that was looked up, as far as they are here. A deleted one is an update.
    pub lines: Vec<Line>,
    /// The last due positions that were read of scheduled messages, if there may be more, and of alerts.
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
    /// The message that it will be.
    pub message: Identity,
    /// What it says.
    pub content: ScheduledMessage,
    /// The credential that scheduled it.
    pub login: Option<LoginClaims>,
    /// Why it will not be sent.
    pub failure: Option<NotSent>,
}

impl ActivityRecord {
    fn scheduled(&self) -> Option<Key> {
        self.flags.iter().find(|(flag, _)| *flag == Flag::Scheduled).map(|(_, key)| *key)
    }

    fn failure(&self) -> Option<(NotSent, Key)> {
        self.flags.iter().find_map(|(flag, key)| match flag {
            Flag::NotSent(reason) => Some((*reason, *key)),
            _ => None,
        })
    }

    /// Where the timelines list its plans.
    fn positions(&self, account: AccountId, message: &Identity) -> BTreeSet<(RoomId, Key)> {
        let at = |ms, key| Key { hlc: Hlc::at_ms(ms), ..key };
        let mut positions = BTreeSet::new();
        for (flag, key) in &self.flags {
            if let Flag::Reminder(_, Some(ms)) = flag {
                positions.extend(
                    [timeline::plans(account), timeline::alerts()]
                        .map(|list| (list, at(*ms, *key))),
                );
            }
        }

        if let Some(due) = self.scheduled().map(|key| at(message.mid.unix_ms(), key)) {
            positions.insert((timeline::plans(account), due));
            positions.insert(
                self.failure()
                    .map_or((timeline::outgoing(), due), |(_, key)| (timeline::alerts(), key)),
            );
        }
        positions
    }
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
            committed.first_alert =
                Some(committed.first_alert.map_or(*key, |first| first.min(*key)));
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
                let mut due = |list, after| {
                    let mut keys = store.keys_after(list, after, DUE_MAX + 1)?;
                    let count = keys.partition_point(|key| key.hlc.ms() <= now_ms).min(DUE_MAX);
                    let next_ms = keys.get(count).map(|key| key.hlc.ms());
                    found.next_ms = found.next_ms.into_iter().chain(next_ms).min();
                    keys.truncate(count);
                    Ok::<_, S::Error>(keys)
                };
                let outgoing = due(timeline::outgoing(), outgoing)?;
                let alerts = due(timeline::alerts(), alerts)?;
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

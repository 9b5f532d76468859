//! Notices: what servers tell each other about pushes, mainly so that only one server sends each
//! push. Notices are repeated to newly linked servers, because a server that catches up receives
//! messages that the others have already pushed.
//!
//! A notification replaces the previous one of its conversation, so a push also stands for the
//! earlier messages of that conversation in the same log. Only the latest is remembered. An urgent
//! message stands alone, and its notices name its round.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::reminders::LATE_MAX_MS;
use super::{AGE_MAX_MS, Task};
use crate::bugs::bug;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Origin, RoomId};
use crate::types::push::SubscriptionId;
use crate::types::time::Key;
use crate::wire::frame::RawEphemeral;

/// The number of the [`RawEphemeral`] that carries a [`Notice`] about its account.
pub(crate) const PUSH_EVENT: u16 = 8;

/// The maximum number of notices. Beyond it, those that expire first are dropped.
const NOTICES_MAX: usize = 50_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Notice {
    /// The push service has accepted the push for this message.
    Sent { subscription: SubscriptionId, room: RoomId, key: Key },
    /// The push service asked for no requests until this Unix millisecond.
    Paused { subscription: SubscriptionId, until_ms: u64 },
    /// The push service has accepted this round of an urgent message, which was sent at this Unix
    /// millisecond. Version 0.2.0 can't decode this, and ignores it.
    Reminded { subscription: SubscriptionId, message: Identity, time_ms: u64, round: u8 },
    /// The push service has accepted the push for a plan that was due at this Unix millisecond.
    Planned { subscription: SubscriptionId, message: Identity, due_ms: u64 },
    /// The push service has accepted a page at this Unix millisecond, for a webhook's alerts in one
    /// log up to this key.
    Paged { subscription: SubscriptionId, webhook: AccountId, key: Key, at_ms: u64 },
    /// The push service has accepted a test. This notice expires at once.
    Working { subscription: SubscriptionId },
}

/// What a notice is about. Only one notice is remembered for each subject.
type Subject = (AccountId, SubscriptionId, Scope);

/// Which of a subscription's pushes a notice is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Scope {
    Subscription,
    Log(RoomId, Origin),
    Urgent(Identity),
    Plan(Identity),
    Page(AccountId, Origin),
    Test,
}

impl Notice {
    const fn subject(self, account: AccountId) -> Subject {
        match self {
            Self::Sent { subscription, room, key } => {
                (account, subscription, Scope::Log(room, key.origin))
            }
            Self::Planned { subscription, message, .. } => {
                (account, subscription, Scope::Plan(message))
            }
            Self::Paused { subscription, .. } => (account, subscription, Scope::Subscription),
            Self::Paged { subscription, webhook, key, .. } => {
                (account, subscription, Scope::Page(webhook, key.origin))
            }
            Self::Working { subscription } => (account, subscription, Scope::Test),
            Self::Reminded { subscription, message, .. } => {
                (account, subscription, Scope::Urgent(message))
            }
        }
    }

    const fn expires_ms(self) -> u64 {
        match self {
            Self::Sent { key, .. } => key.hlc.ms().saturating_add(AGE_MAX_MS),
            Self::Planned { due_ms, .. } => due_ms.saturating_add(AGE_MAX_MS),
            Self::Reminded { time_ms, .. } => time_ms.saturating_add(LATE_MAX_MS),
            Self::Paged { at_ms, .. } => at_ms.saturating_add(AGE_MAX_MS),
            Self::Working { .. } => 0,
            Self::Paused { until_ms, .. } => until_ms,
        }
    }

    /// How far the notice reaches. Of two notices with the same subject, the one with the greater
    /// extent implies the other.
    const fn extent(self) -> u64 {
        match self {
            Self::Sent { key, .. } => key.seq,
            Self::Planned { due_ms, .. } => due_ms,
            Self::Reminded { round, .. } => round as u64,
            Self::Paged { at_ms, .. } => at_ms,
            Self::Working { .. } => 0,
            Self::Paused { until_ms, .. } => until_ms,
        }
    }

    pub(super) fn to_event(self, account: AccountId) -> RawEphemeral {
        let payload = crate::types::to_bytes(&self);
        RawEphemeral { account, room: RoomId::new(0), number: PUSH_EVENT, what: payload }
    }
}

/// The notices of all servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Notices {
    latest: BTreeMap<Subject, Notice>,
    by_expiry: BTreeSet<(u64, Subject)>,
}

impl Notices {
    /// Stores a notice, unless a known one implies it. Then drops expired and surplus notices.
    pub(super) fn record(&mut self, now_ms: u64, account: AccountId, notice: Notice) {
        let subject = notice.subject(account);
        if self.latest.get(&subject).is_some_and(|known| known.extent() >= notice.extent()) {
            return;
        }

        if let Some(replaced) = self.latest.insert(subject, notice) {
            self.by_expiry.remove(&(replaced.expires_ms(), subject));
        }

        self.by_expiry.insert((notice.expires_ms(), subject));
        while let Some((expires_ms, subject)) = self.by_expiry.first().copied()
            && (expires_ms < now_ms || self.latest.len() > NOTICES_MAX)
        {
            self.by_expiry.pop_first();
            self.latest.remove(&subject);
        }
    }

    /// For each log, the newest alert of a webhook that a subscription was paged for, and when.
    pub(super) fn pages(
        &self,
        account: AccountId,
        subscription: SubscriptionId,
        webhook: AccountId,
    ) -> impl Iterator<Item = (Key, u64)> {
        let subject = |origin| (account, subscription, Scope::Page(webhook, Origin::new(origin)));
        self.latest.range(subject(0)..=subject(u128::MAX)).filter_map(|(_, notice)| match notice {
            Notice::Paged { key, at_ms, .. } => Some((*key, *at_ms)),
            _ => None,
        })
    }

    pub(crate) fn events_for_new_link(&self) -> impl Iterator<Item = RawEphemeral> + '_ {
        let all = self.latest.iter().filter(|_| !bug!(PushNoticesNotRepeated));
        all.map(|((account, ..), notice)| notice.to_event(*account))
    }

    fn get(&self, task: &Task, scope: Scope) -> Option<Notice> {
        self.latest.get(&(task.recipient.account, task.subscription, scope)).copied()
    }

    /// Whether some server has already sent a task's push. For an urgent message, a later round
    /// also counts. For an ordinary one, a push under any of its `keys` counts, and so does a push
    /// of a later message in the same conversation and log.
    pub(super) fn was_sent(&self, task: &Task, keys: &[Key]) -> bool {
        let reaches =
            |scope, extent| self.get(task, scope).is_some_and(|notice| notice.extent() >= extent);
        if let Some((_, due_ms)) = task.recipient.plan {
            return reaches(Scope::Plan(task.message), due_ms);
        }

        match task.recipient.round {
            Some(_) if bug!(ReminderRoundUnnamed) => reaches(Scope::Urgent(task.message), 0),
            Some(round) => reaches(Scope::Urgent(task.message), round.into()),
            None => {
                keys.iter().any(|key| reaches(Scope::Log(task.message.room, key.origin), key.seq))
            }
        }
    }

    /// How much longer the task's push service wants no requests.
    pub(super) fn pause_left(&self, now_ms: u64, task: &Task) -> Option<Duration> {
        let until_ms = self.get(task, Scope::Subscription)?.expires_ms();
        (until_ms > now_ms).then(|| Duration::from_millis(until_ms - now_ms))
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.latest.len() <= NOTICES_MAX, "push notices exceed their limit");
        assert_eq!(self.latest.len(), self.by_expiry.len(), "each push notice expires");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notices_expire_and_are_bounded() {
        let mut notices = Notices::default();
        let mut pause = |now_ms, n: u64| {
            let notice = Notice::Paused { subscription: SubscriptionId(n), until_ms: 100 + n };
            notices.record(now_ms, AccountId::new(1), notice);
            (notices.latest.len(), notices.by_expiry.first().map(|(expires_ms, _)| *expires_ms))
        };
        let last = NOTICES_MAX as u64;
        (0..last).for_each(|n| _ = pause(0, n));
        assert_eq!(pause(0, last), (NOTICES_MAX, Some(101)));
        assert_eq!(pause(100 + last, last + 1), (2, Some(100 + last)));
    }
}

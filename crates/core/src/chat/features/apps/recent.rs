//! The recent commands and clicks, which an app can answer even where it can't post.

use std::collections::VecDeque;
use std::time::Duration;

use super::Trigger;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Time;

/// As long as Slack's `response_url` lasts.
const ANSWER_WITHIN: Duration = Duration::from_mins(30);
/// Beyond this many, the oldest are forgotten.
const RECENT_MAX: usize = 16_384;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct RecentInteractions {
    until: VecDeque<(Parties, Time)>,
    /// The triggers that were used here and have not expired. A client repeats a request after it has reconnected.
    triggers: VecDeque<UsedTrigger>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct UsedTrigger {
    user: AccountId,
    id: u64,
    deadline_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Parties {
    app: AccountId,
    user: AccountId,
    room: RoomId,
}

impl RecentInteractions {
    pub(super) fn record(&mut self, now: Time, app: AccountId, user: AccountId, room: RoomId) {
        let new = Parties { app, user, room };
        self.until.retain(|(parties, until)| *parties != new && now < *until);
        self.until.push_back((new, now + ANSWER_WITHIN));
        self.until.drain(..self.until.len().saturating_sub(RECENT_MAX));
    }

    pub(super) fn is_used(&self, user: AccountId, trigger: u64) -> bool {
        self.triggers.iter().any(|used| used.user == user && used.id == trigger)
    }

    pub(super) fn set_used(&mut self, now_ms: u64, user: AccountId, trigger: &Trigger) {
        self.triggers.retain(|used| now_ms <= used.deadline_ms);
        self.triggers.push_back(UsedTrigger {
            user,
            id: trigger.id,
            deadline_ms: trigger.deadline_ms,
        });
        self.triggers.drain(..self.triggers.len().saturating_sub(RECENT_MAX));
    }

    pub(super) fn has(&self, now: Time, app: AccountId, user: AccountId, room: RoomId) -> bool {
        self.until
            .iter()
            .any(|(parties, until)| *parties == Parties { app, user, room } && now < *until)
    }
}

//! The recent commands and clicks, which an app can answer even where it can't post.

use std::collections::VecDeque;
use std::time::Duration;

use crate::types::id::{AccountId, RoomId};
use crate::types::time::Time;

/// As long as Slack's `response_url` lasts.
const ANSWER_WITHIN: Duration = Duration::from_mins(30);
/// Beyond this many, the oldest are forgotten.
const RECENT_MAX: usize = 16_384;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct RecentInteractions {
    until: VecDeque<(Parties, Time)>,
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

    pub(super) fn has(&self, now: Time, app: AccountId, user: AccountId, room: RoomId) -> bool {
        self.until
            .iter()
            .any(|(parties, until)| *parties == Parties { app, user, room } && now < *until)
    }
}

//! What a server remembers of recent *interactions*: the commands and clicks that users send to
//! apps.
//!
//! This is only in memory, and serves two purposes:
//!
//! - An app can answer a recent interaction privately, even in a room where it can't post.
//! - An interaction is not passed on twice if its client repeats the request after reconnecting.
//!   The request's [`Trigger`] identifies the interaction, and has a deadline.

use std::collections::VecDeque;
use std::time::Duration;

use super::Trigger;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Time;

/// For how long an app can answer an interaction. Slack's `response_url` lasts equally long.
const ANSWER_WITHIN: Duration = Duration::from_mins(30);
/// The maximum length of each queue in [`RecentInteractions`]. Beyond it, the oldest are forgotten.
const RECENT_MAX: usize = 16_384;

/// The recent interactions. Both queues have their oldest entry first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct RecentInteractions {
    /// The interactions on any server that an app can answer, each with the time until which it
    /// can.
    answerable: VecDeque<(Parties, Time)>,
    /// The triggers of the interactions that this server has passed on.
    used_triggers: VecDeque<UsedTrigger>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct UsedTrigger {
    user: AccountId,
    /// The number that the user's client gave the interaction.
    id: u64,
    /// After this cluster time the trigger is refused anyway, so it can be forgotten.
    deadline_ms: u64,
}

/// Who used which app, and where.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Parties {
    app: AccountId,
    user: AccountId,
    room: RoomId,
}

impl RecentInteractions {
    /// Lets an app answer a user in a room, for [`ANSWER_WITHIN`] from now.
    pub(super) fn allow_answer(
        &mut self,
        now: Time,
        app: AccountId,
        user: AccountId,
        room: RoomId,
    ) {
        let parties = Parties { app, user, room };

        // Drop the entry that the new one replaces, and those that have expired.
        self.answerable.retain(|(other, until)| *other != parties && now < *until);
        self.answerable.push_back((parties, now + ANSWER_WITHIN));
        forget_oldest(&mut self.answerable);
    }

    /// Whether a user has used an app in a room recently enough for it to answer.
    pub(super) fn can_answer(
        &self,
        now: Time,
        app: AccountId,
        user: AccountId,
        room: RoomId,
    ) -> bool {
        let parties = Parties { app, user, room };
        self.answerable.iter().any(|(other, until)| *other == parties && now < *until)
    }

    /// Whether this server has already passed on the user's interaction with this trigger.
    pub(super) fn is_trigger_used(&self, user: AccountId, trigger_id: u64) -> bool {
        self.used_triggers.iter().any(|used| used.user == user && used.id == trigger_id)
    }

    /// Remembers that an interaction was passed on, and forgets the triggers that have expired.
    pub(super) fn mark_trigger_used(&mut self, now_ms: u64, user: AccountId, trigger: &Trigger) {
        self.used_triggers.retain(|used| now_ms <= used.deadline_ms);
        self.used_triggers.push_back(UsedTrigger {
            user,
            id: trigger.id,
            deadline_ms: trigger.deadline_ms,
        });
        forget_oldest(&mut self.used_triggers);
    }
}

/// Shortens a queue to its newest [`RECENT_MAX`] entries.
fn forget_oldest<T>(queue: &mut VecDeque<T>) {
    let excess = queue.len().saturating_sub(RECENT_MAX);
    queue.drain(..excess);
}

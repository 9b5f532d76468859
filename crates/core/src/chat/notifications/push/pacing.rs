//! Thins out the pushes of a conversation that stays unread. `push.rs` does this for Google's push
//! service, which drops all the queued pushes of a device once there are too many.
//!
//! The first five messages are pushed. The next one is only pushed if it comes a minute after the
//! last pushed message, and that gap doubles with each push, up to an hour. The count starts afresh
//! when the user has read the last pushed message.
//!
//! Gaps are measured between the messages' timestamps, so all servers choose the same messages
//! without having to agree on them.

use std::collections::BTreeMap;

use super::Task;
use super::interests::Interests;
use super::rules::{self, Medium, Message};
use crate::chat::notifications::Context;
use crate::types::id::{AccountId, RoomId};
use crate::types::push::{SubscriptionId, Urgency};
use crate::types::time::Key;

/// How many pushes of a conversation are sent without a gap.
const BURST: u32 = 5;
/// The gap before the first push after the burst. It doubles with each further push.
const FIRST_GAP_MS: u64 = 60_000;
/// The limit up to which the gap doubles.
const GAP_MAX_MS: u64 = 3_600_000;
/// A stream starts afresh after this long without a push.
const IDLE_MS: u64 = 6 * GAP_MAX_MS;
/// The maximum number of streams. At this number, all of them start afresh.
const STREAMS_MAX: usize = 100_000;

/// The recent pushes of each stream.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Pacing {
    streams: BTreeMap<Stream, Pushed>,
}

/// The pushes that are counted together: those of one conversation to one subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Stream {
    account: AccountId,
    subscription: SubscriptionId,
    room: RoomId,
    /// Mentions and the like are counted separately, so that other messages don't crowd them out.
    is_high_urgency: bool,
}

/// What has been pushed in a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Pushed {
    /// The key of the last pushed message.
    last: Key,
    /// The number of pushes since the stream last started afresh.
    count: u32,
}

impl Pushed {
    const NOTHING: Self = Self { last: Key::MIN, count: 0 };
}

/// The least time between a stream's last pushed message and its next, after `count` pushes.
fn required_gap_ms(count: u32) -> u64 {
    let Some(doublings) = count.checked_sub(BURST) else { return 0 };
    FIRST_GAP_MS.saturating_mul(2_u64.saturating_pow(doublings)).min(GAP_MAX_MS)
}

impl Pacing {
    /// Decides whether a task's push may be scheduled. If so, counts the push and returns `true`.
    pub(super) fn admit(
        &mut self,
        context: &Context<'_>,
        interests: &Interests,
        now_ms: u64,
        task: &Task,
        message: &Message<'_>,
    ) -> bool {
        // A message that doesn't notify the user must not be counted.
        let Some(reason) = message.reason(context, interests, now_ms, Medium::Push, task.recipient)
        else {
            return false;
        };

        let account = task.recipient.account;
        let room = task.message.room;
        let is_high_urgency = reason.urgency() == Urgency::High;
        let stream = Stream { account, subscription: task.subscription, room, is_high_urgency };
        let pushed = self.streams.get(&stream).copied().unwrap_or(Pushed::NOTHING);

        let elapsed_ms = task.key.hlc.ms().saturating_sub(pushed.last.hlc.ms());
        let starts_afresh =
            elapsed_ms >= IDLE_MS || rules::is_read(context, account, room, &[pushed.last]);
        let count = if starts_afresh { 0 } else { pushed.count };
        if elapsed_ms < required_gap_ms(count) {
            return false;
        }

        if self.streams.len() >= STREAMS_MAX {
            self.streams.clear();
        }
        self.streams.insert(stream, Pushed { last: task.key, count: count.saturating_add(1) });
        true
    }
}

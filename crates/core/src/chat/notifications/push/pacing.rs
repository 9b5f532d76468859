//! Thins out the pushes of an unread conversation, for a service that would drop a long queue.
//!
//! It goes by the messages' timestamps, so the servers choose the same ones without agreeing on it.

use std::collections::BTreeMap;

use super::Pushes;
use super::Task;
use super::rules::{self, Medium, Message};
use crate::chat::notifications::Context;
use crate::types::id::{AccountId, RoomId};
use crate::types::push::{SubscriptionId, Urgency};
use crate::types::time::Key;

/// How many pushes of a conversation are sent without a gap.
const BURST: u32 = 5;
/// The first gap after those. It doubles with each push.
const FIRST_GAP_MS: u64 = 60_000;
const GAP_MAX_MS: u64 = 3_600_000;
/// A conversation starts afresh after this long without a push.
const IDLE_MS: u64 = 6 * GAP_MAX_MS;
/// The maximum number of entries. At this number, all start afresh.
const ENTRIES_MAX: usize = 100_000;

/// For each subscription, conversation and urgency: the last pushed message, and how many are unread.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Pacing(BTreeMap<(AccountId, SubscriptionId, RoomId, bool), (Key, u32)>);

impl Pushes {
    /// Returns whether a message is pushed, and counts it if so.
    pub(super) fn admit(
        &mut self,
        context: &Context<'_>,
        now_ms: u64,
        task: &Task,
        message: &Message<'_>,
    ) -> bool {
        let Some(reason) =
            message.reason(context, &self.interests, now_ms, Medium::Push, task.recipient)
        else {
            return false;
        };

        let account = task.recipient.account;
        let room = task.message.room;
        let subject = (account, task.subscription, room, reason.urgency() == Urgency::High);
        let (last, count) = self.pacing.0.get(&subject).copied().unwrap_or((Key::MIN, 0));
        let elapsed_ms = task.key.hlc.ms().saturating_sub(last.hlc.ms());
        let count = if elapsed_ms >= IDLE_MS || rules::is_read(context, account, room, &[last]) {
            0
        } else {
            count
        };

        let gap_ms = count
            .checked_sub(BURST)
            .map_or(0, |nth| FIRST_GAP_MS.saturating_mul(2_u64.saturating_pow(nth)));
        if elapsed_ms < gap_ms.min(GAP_MAX_MS) {
            return false;
        }

        let entries = &mut self.pacing.0;
        if entries.len() >= ENTRIES_MAX {
            entries.clear();
        }
        entries.insert(subject, (task.key, count.saturating_add(1)));
        true
    }
}

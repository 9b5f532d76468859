//! Remembers the latest flags of all users, such as "has seen this message", so that a push that is
//! no longer needed can be dropped without reading the disk.

use std::collections::{BTreeSet, VecDeque};

use crate::types::event::Identity;
use crate::types::flag::Flag;
use crate::types::id::AccountId;
use crate::types::id::Mid;
use crate::types::time::Key;
use crate::wire::session::Line;

/// How many flags are remembered. A push waits only seconds, unless its service is down.
const FLAGS_MAX: usize = 4096;

/// A user, a message, and the user's flag on that message.
type UserFlag = (AccountId, Identity, Flag);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct RecentFlags {
    all: BTreeSet<UserFlag>,
    /// The same, oldest first.
    order: VecDeque<UserFlag>,
}

impl RecentFlags {
    pub(super) fn record(&mut self, flag: UserFlag) {
        if self.all.insert(flag) {
            self.order.push_back(flag);
        }
        if self.order.len() > FLAGS_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.all.remove(&oldest);
        }
    }

    /// When a user's reminder of a message is due, according to their latest change to it. Returns
    /// `Some(None)` if that change ended the reminder, and `None` if no change is remembered.
    pub(super) fn reminder(&self, account: AccountId, message: Identity) -> Option<Option<u64>> {
        // Reminders sort by their request's ID, and `Scheduled` is the variant after them.
        let start = (account, message, Flag::Reminder(Mid::new(0), None));
        let end = (account, message, Flag::Scheduled);
        match self.all.range(start..end).next_back()? {
            (.., Flag::Reminder(_, at_ms)) => Some(*at_ms),
            _ => None,
        }
    }

    /// Whether a user has seen a message, or has read its thread that far.
    pub(super) fn has_seen(&self, account: AccountId, entry: &Line) -> bool {
        let Some(message) = entry.identity() else { return false };
        if self.all.contains(&(account, message, Flag::Seen)) {
            return true;
        }

        let Some(reply) = entry.event.details().reply else { return false };
        let root = reply.root.in_room(message.room);
        let key = entry.key();
        let log = key.event().log;
        let read_to_here = (account, root, Flag::ThreadRead(log, key));
        let read_to_end = (account, root, Flag::ThreadRead(log, Key::MAX));
        self.all.range(read_to_here..=read_to_end).next().is_some()
    }
}

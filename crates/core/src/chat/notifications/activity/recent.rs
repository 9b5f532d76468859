//! The latest flags of all users, so that a push can be dropped without reading the disk.

use std::collections::{BTreeSet, VecDeque};

use crate::types::event::Identity;
use crate::types::flag::Flag;
use crate::types::id::AccountId;
use crate::types::id::Mid;
use crate::types::time::Key;
use crate::wire::session::Line;

/// How many flags are remembered. A push waits only seconds, unless its service is down.
const FLAGS_MAX: usize = 4096;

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

    /// The time of a user's latest change to a reminder.
    pub(super) fn reminder(&self, account: AccountId, message: Identity) -> Option<Option<u64>> {
        let all = (account, message, Flag::Reminder(Mid::new(0), None))
            ..(account, message, Flag::Scheduled);
        match self.all.range(all).next_back()? {
            (.., Flag::Reminder(_, at_ms)) => Some(*at_ms),
            _ => None,
        }
    }

    /// Whether a user has seen a message, or has read its thread that far.
    pub(super) fn has_seen(&self, account: AccountId, entry: &Line) -> bool {
        let Some(message) = entry.identity() else { return false };
        let key = entry.key();
        let log = entry.key().event().log;
        let is_read_in = |root: Identity| {
            let position = |key| (account, root, Flag::ThreadRead(log, key));
            self.all.range(position(key)..=position(Key::MAX)).next().is_some()
        };
        self.all.contains(&(account, message, Flag::Seen))
            || entry
                .event
                .details()
                .reply
                .is_some_and(|reply| is_read_in(reply.root.in_room(message.room)))
    }
}

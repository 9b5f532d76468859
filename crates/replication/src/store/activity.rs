//! The Activity index: one record for each user and each message that concerns them, on disk only.
//!
//! A record depends only on which events exist, not on their order of arrival, and holds no text. Access, blocking and
//! retention are checked when it is read.
//!
//! - `write.rs`: deriving the records from messages and flags, and erasing them
//! - `lists.rs`: their order by time
//! - `read.rs`: turning a user's records into items
//! - `threads.rs`: a thread's unread replies and its summary

mod lists;
mod read;
mod threads;
pub(super) mod write;

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, Log};
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::time::Key;
use serde::{Deserialize, Serialize};

pub use chatty_protocol::types::activity::{ActivityFilter, ActivityKind};
pub use lists::ActivityList;
pub(super) use read::answer;
pub use read::{ActivityQuery, Detail, FoundActivity, FoundItem, Membership};
pub use threads::FoundThread;

/// The pseudo-account whose records are the mentions of whole rooms.
pub const EVERYONE: AccountId = AccountId::new(0);
/// The pseudo-account that has a record of every thread, from which those of new followers are filled.
const THREADS: AccountId = AccountId::new(1 << 127);

/// What is stored about one message for one user.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ActivityRecord {
    /// If it mentions them: its position, and in which way.
    pub mention: Option<(Key, ActivityKind)>,
    /// Whether it starts a thread and they sent it, or it is in their direct conversation.
    pub is_party: bool,
    /// Whether they have a reply in its thread.
    pub has_replied: bool,
    /// The replies in its thread that mention them.
    pub mentioned_in: BTreeSet<MessageRef>,
    /// If they follow its thread: each log's newest reply, which may have been deleted since.
    pub newest_replies: BTreeMap<Log, Key>,
    /// Their winning flags in order, each with its event.
    pub flags: Vec<(Flag, Key)>,
}

impl ActivityRecord {
    fn flags(&self) -> impl Iterator<Item = Flag> + '_ {
        self.flags.iter().map(|(flag, _)| *flag)
    }

    /// Whether the user has seen the message.
    pub fn is_seen(&self) -> bool {
        self.flags().any(|flag| flag == Flag::Seen)
    }

    /// Whether the user follows the message's thread, which may have no replies yet.
    pub fn follows(&self) -> bool {
        let chosen = self.flags().find_map(|flag| match flag {
            Flag::Follows(_, follows) => Some(follows),
            _ => None,
        });
        let is_named =
            matches!(self.mention, Some((_, ActivityKind::Urgent | ActivityKind::Mention)));
        chosen.unwrap_or(
            is_named || self.is_party || self.has_replied || !self.mentioned_in.is_empty(),
        )
    }

    /// How far the user has read the thread's replies from a log.
    fn position(&self, log: Log) -> Key {
        let position = self.flags().find_map(|flag| match flag {
            Flag::ThreadRead(of, key) if of == log => Some(key),
            _ => None,
        });
        position.unwrap_or(Key::MIN)
    }

    /// Merges a flag with this key. Returns the event that no longer counts, and the one that beat it.
    fn merge(&mut self, flag: Flag, key: Key) -> Option<(Key, Key)> {
        let Some(held) = self.flags.iter_mut().find(|(held, _)| held.competes_with(&flag)) else {
            self.flags.push((flag, key));
            self.flags.sort_unstable();
            return None;
        };

        // Among equal flags, the smaller key wins.
        if (flag, held.1) > (held.0, key) {
            return Some((std::mem::replace(held, (flag, key)).1, key));
        }
        Some((key, held.1))
    }
}

//! The index behind *Activity*, a user's list of their mentions, followed threads and saved
//! messages.
//!
//! The index has one [`ActivityRecord`] for each user and each message that concerns them. A record
//! says whether the message mentions the user, what part they have in its thread, and which flags
//! they have set on it. A thread is stored under its first message, its *root*. Replies from
//! different servers can arrive in any order, so a thread's newest reply and the user's read
//! position in it are tracked for each log.
//!
//! Records are only on disk and hold no text. A record depends only on which events exist, not on
//! their order of arrival. Access, blocking and retention are checked when it is read.
//!
//! - `write.rs`: deriving the records from messages and flags, and erasing them
//! - `blocks.rs`: leaving out the threads that only a blocked user's mention makes a user follow
//! - `lists.rs`: ordering the records by time
//! - `read.rs`: turning a user's records into the items of their Activity
//! - `threads.rs`: a thread's unread replies and its summary

mod blocks;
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

/// A made-up account whose records are the mentions of whole rooms. Such a mention thus takes one
/// record, instead of one for each member.
pub const EVERYONE: AccountId = AccountId::new(0);
/// A made-up account that has a record of every thread, with its newest replies. They are copied
/// from there to the records of the thread's followers, including those who follow only later.
const THREADS: AccountId = AccountId::new(1 << 127);

/// What is stored about one message for one user.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct ActivityRecord {
    /// If the message mentions the user: the message's key, and the kind of mention.
    pub mention: Option<(Key, ActivityKind)>,
    /// Whether the message has a thread in which the user is a *party*: they wrote its root, or the
    /// thread is in one of their direct conversations.
    pub is_party: bool,
    /// Whether the user has a reply in the message's thread.
    pub has_replied: bool,
    /// The replies in the message's thread that mention the user.
    pub mentioned_in: BTreeSet<MessageRef>,
    /// The key of each log's newest reply in the message's thread, which may have been deleted
    /// since. It is empty unless the user follows the thread.
    pub newest_replies: BTreeMap<Log, Key>,
    /// The user's flags that currently count, sorted. Each comes with the key of its event.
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

    /// Whether the message is an alert for which the user was paged after it was posted.
    fn was_paged_later(&self) -> bool {
        self.flags().any(|flag| flag == Flag::PAGED)
    }

    /// Whether the user follows the message's thread, which may have no replies yet. Unless they
    /// have chosen explicitly, they follow it if they take part in it or are mentioned in it by
    /// name.
    pub fn follows(&self) -> bool {
        let is_mentioned = self.is_named_in_root() || !self.mentioned_in.is_empty();
        self.follows_without_mentions().unwrap_or(is_mentioned)
    }

    /// Whether the user follows the thread, or `None` if that depends on who has mentioned them.
    fn follows_without_mentions(&self) -> Option<bool> {
        let chosen = self.flags().find_map(|flag| match flag {
            Flag::Follows(_, follows) => Some(follows),
            _ => None,
        });
        chosen.or((self.is_party || self.has_replied).then_some(true))
    }

    /// Whether the message itself mentions the user by name.
    const fn is_named_in_root(&self) -> bool {
        matches!(self.mention, Some((_, ActivityKind::Urgent | ActivityKind::Mention)))
    }

    /// The key up to which the user has read the thread's replies from a log, or [`Key::MIN`] if
    /// they have read none.
    fn read_position(&self, log: Log) -> Key {
        let position = self.flags().find_map(|flag| match flag {
            Flag::ThreadRead(read_log, key) if read_log == log => Some(key),
            _ => None,
        });
        position.unwrap_or(Key::MIN)
    }

    /// Merges a flag whose event has this key. If the record has a flag that competes with it, such
    /// as "saved" and "no longer saved", only one stays, and the result says which.
    fn merge(&mut self, flag: Flag, key: Key) -> Option<SupersededFlag> {
        let Some(rival) = self.flags.iter_mut().find(|(held, _)| held.competes_with(&flag)) else {
            self.flags.push((flag, key));
            self.flags.sort_unstable();
            return None;
        };

        // The greater flag wins. Among equal flags, the smaller key wins.
        let (rival_flag, rival_key) = *rival;
        if flag > rival_flag || (flag == rival_flag && key < rival_key) {
            *rival = (flag, key);
            return Some(SupersededFlag { loser: rival_key, winner: key });
        }
        Some(SupersededFlag { loser: key, winner: rival_key })
    }
}

/// The keys of the events of two competing flags.
struct SupersededFlag {
    loser: Key,
    winner: Key,
}

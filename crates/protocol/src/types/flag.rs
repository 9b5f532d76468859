//! Flags: the log events that record what a user has seen, follows, saved, marked as unread or planned.
//!
//! A flag is a [`Change`] that writes no register. It is stored in its user's record of its message
//! (`store/activity.rs`), and may arrive before the message.

use serde::{Deserialize, Serialize};

use crate::types::event::{Change, Event, Identity, Merge};
use crate::types::id::{AccountId, Log, Mid};
use crate::types::message::MessageRef;
use crate::types::plan::NotSent;
use crate::types::time::Key;

/// The feature number of flags.
pub const FLAG: u16 = 47;
/// The feature number of the register that marks the first use of Activity. It is in the cluster's room, and the first
/// write wins. Older items also count as read if their room's marker covers them.
pub const ACTIVITY_USED: u16 = 48;

/// A user's flag on a message. Of two that [compete](Self::competes_with), the greater wins. The order of the
/// variants is stored on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Flag {
    /// They have seen it.
    Seen,
    /// Whether they saved it, with the request's ID.
    Saved(Mid, bool),
    /// Whether its conversation is unread from here on, with the request's ID.
    Unread(Mid, bool),
    /// Whether they follow its thread, with the request's ID.
    Follows(Mid, bool),
    /// They have read its thread's replies from this log up to this key.
    ThreadRead(Log, Key),
    /// When to remind them of it, in Unix milliseconds, with the request's ID.
    Reminder(Mid, Option<u64>),
    /// It is their own, and the servers are to send it. Its content [follows](super::plan).
    Scheduled,
    /// The servers have given up sending it.
    NotSent(NotSent),
}

impl Flag {
    /// Whether only one of the two can count.
    pub fn competes_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::ThreadRead(log, _), Self::ThreadRead(other, _)) => log == other,
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        }
    }

    /// Whether it is about the thread, which outlives its first message.
    pub const fn is_of_thread(&self) -> bool {
        matches!(self, Self::Follows(..) | Self::ThreadRead(..))
    }

    /// The change that stores it.
    pub fn to_change(self, message: MessageRef) -> Change {
        let value = crate::types::to_bytes(&(message.author, self));
        let about = message.mid.bits();
        Change { nick: String::new(), feature: FLAG, about, merge: Merge::Last, value }
    }
}

impl Event {
    /// If it is a flag of its actor: its message and its value.
    pub fn flag(&self) -> Option<(Identity, Flag)> {
        if self.kind != Change::KIND || Change::feature_of(&self.body) != FLAG {
            return None;
        }
        let change = self.change()?;
        let (author, flag) = postcard::from_bytes::<(AccountId, Flag)>(&change.value).ok()?;
        Some((MessageRef::new(author, Mid::new(change.about)).in_room(self.room), flag))
    }
}

//! Why a request about messages was sent.

use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;
use serde::{Deserialize, Serialize};

/// A change to a message. Browsers store it, so add new variants last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    /// Its new text.
    Edit(String),
    Delete,
    React {
        emoji: String,
        add: bool,
    },
    /// The chosen options, one bit each.
    Vote {
        choices: u16,
    },
    /// `None` removes the reminder.
    Remind {
        at_ms: Option<u64>,
    },
}

/// Why a request about messages was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageRequest {
    /// To change this message.
    Change(MessageRef, Change),
    /// To read the current state of these messages.
    Refresh(Vec<MessageRef>),
    /// To load this thread's replies before a key, or its newest.
    Replies(MessageRef, Option<Key>),
    /// To find the message of a link.
    Jump,
    /// To load the messages after this key.
    Newer(Key),
    /// To load a page of search hits.
    Search,
    /// To fetch tickets for files.
    FileTickets,
    /// To learn whether a file of this size is within the limits.
    CheckUpload(u64),
}

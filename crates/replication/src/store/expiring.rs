//! Estimates how many messages a stricter retention policy would erase, for a warning that is shown
//! before the policy is changed.
//!
//! The result is approximate. It goes by the messages' timestamps, while messages expire by the
//! time in their IDs, and the scan stops after a fixed number of messages.

use std::fmt;

use chatty_protocol::text;
use chatty_protocol::types::id::RoomId;
use chatty_protocol::types::time::{Hlc, Key};
use chatty_protocol::types::translatable::Text;

use super::StoreReader;
use crate::store::timeline::Timeline;

/// How many timeline keys are scanned at most, in all rooms together.
const KEYS_MAX: usize = 100_000;

/// How much would be erased. It is displayed as a warning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Expiring {
    /// The number of messages that would be erased.
    messages: u64,
    /// The number of conversations that would lose any message.
    rooms: u64,
    /// Whether the scan reached its limit, so that the real numbers may be higher.
    is_partial: bool,
}

impl fmt::Display for Expiring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

impl Expiring {
    /// The warning, as a text that can be translated.
    #[doc(hidden)]
    pub fn to_text(self) -> Text {
        let messages = match self.messages {
            0 => {
                return text!(
                    "erasure-none",
                    "Nothing is erased now, but messages will be erased permanently as they pass the limit."
                );
            }
            1 => text!("erasure-one-message", "1 message"),
            count => text!("erasure-messages", "{count} messages", count),
        };
        let conversations = match self.rooms {
            1 => text!("erasure-one-conversation", "1 conversation"),
            count => text!("erasure-conversations", "{count} conversations", count),
        };

        if self.is_partial {
            text!(
                "erasure-at-least",
                "This permanently erases at least {messages} in {conversations}.",
                messages,
                conversations
            )
        } else {
            text!(
                "erasure-about",
                "This permanently erases about {messages} in {conversations}.",
                messages,
                conversations
            )
        }
    }
}

/// Answers [`Query::Expiring`](super::Query::Expiring).
///
/// `rooms` has each room with the number of its messages above the new limit on their number.
/// Messages from before the Unix millisecond `before_ms` are too old. It is 0 without an age limit.
pub(super) fn count<S: StoreReader>(
    store: &S,
    rooms: &[(RoomId, u64)],
    before_ms: u64,
) -> Result<Expiring, S::Error> {
    let mut total = Expiring::default();
    let mut keys_left = KEYS_MAX;
    let before = Key { hlc: Hlc::at_ms(before_ms), ..Key::MIN };
    for (room, too_many) in rooms {
        let too_old = if before_ms == 0 {
            0
        } else {
            Timeline::whole(*room).before(store, before, keys_left)?.len()
        };
        keys_left = keys_left.saturating_sub(too_old);

        // Both limits erase the oldest messages, so the larger number includes the smaller.
        let messages = (too_old as u64).max(*too_many);
        total.messages += messages;
        total.rooms += u64::from(messages > 0);
    }
    Ok(Expiring { is_partial: keys_left == 0, ..total })
}

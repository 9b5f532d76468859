//! Counts what a shorter retention would erase.

use std::fmt;

use chatty_protocol::text;
use chatty_protocol::types::id::RoomId;
use chatty_protocol::types::time::{Hlc, Key};
use chatty_protocol::types::translatable::Text;

use super::StoreReader;
use crate::store::timeline::Timeline;

/// How many keys are scanned at most.
const KEYS_MAX: usize = 100_000;

/// How much would be erased. It is displayed as a warning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Expiring {
    messages: u64,
    rooms: u64,
    is_partial: bool,
}

impl fmt::Display for Expiring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

impl Expiring {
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

/// See [`Query::Expiring`](super::Query::Expiring).
pub(super) fn count<S: StoreReader>(
    store: &S,
    rooms: &[(RoomId, u64)],
    before_ms: u64,
) -> Result<Expiring, S::Error> {
    let mut total = Expiring::default();
    let mut budget = KEYS_MAX;
    let before = Key { hlc: Hlc::at_ms(before_ms), ..Key::MIN };
    for (room, excess) in rooms {
        let old = if before_ms == 0 {
            0
        } else {
            Timeline::whole(*room).before(store, before, budget)?.len()
        };
        budget = budget.saturating_sub(old);
        let messages = (old as u64).max(*excess);
        total.messages += messages;
        total.rooms += u64::from(messages > 0);
    }
    Ok(Expiring { is_partial: budget == 0, ..total })
}

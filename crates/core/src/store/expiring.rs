//! Counts what a shorter retention would erase.

use std::fmt;

use super::View;
use crate::store::timeline::Timeline;
use crate::types::id::RoomId;
use crate::types::time::{Hlc, Key};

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
        if self.messages == 0 {
            return f.write_str("Nothing is erased now, but messages will be erased permanently as they pass the limit.");
        }
        let counted =
            |count: u64, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let precision = if self.is_partial { "at least" } else { "about" };
        write!(
            f,
            "This permanently erases {precision} {} in {}.",
            counted(self.messages, "message"),
            counted(self.rooms, "conversation")
        )
    }
}

/// See [`Query::Expiring`](super::Query::Expiring).
pub(super) fn count<V: View>(
    view: &V,
    rooms: &[(RoomId, u64)],
    before_ms: u64,
) -> Result<Expiring, V::Error> {
    let (mut total, mut budget) = (Expiring::default(), KEYS_MAX);
    let before = Key { hlc: Hlc::at_ms(before_ms), ..Key::MIN };
    for (room, excess) in rooms {
        let old = if before_ms == 0 {
            0
        } else {
            Timeline::whole(*room).before(view, before, budget)?.len()
        };
        budget = budget.saturating_sub(old);
        let messages = (old as u64).max(*excess);
        total.messages += messages;
        total.rooms += u64::from(messages > 0);
    }
    Ok(Expiring { is_partial: budget == 0, ..total })
}

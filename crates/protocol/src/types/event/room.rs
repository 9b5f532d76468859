//! Room-level settings: the retention policy and member roles.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The largest message count that a retention policy may specify. Computing the cutoff reads the
/// keys of that many messages.
pub const KEEP_MESSAGES_MAX: u64 = 1_000_000;

/// A room's retention policy. Zero means no limit.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub struct Retention {
    /// The maximum age in milliseconds.
    pub age_ms: u64,
    /// The maximum number of messages. The newest are retained.
    pub messages: u64,
}

impl Retention {
    /// Whether everything is kept.
    pub const fn is_for_ever(self) -> bool {
        self.age_ms == 0 && self.messages == 0
    }
}

/// A user's role in a room.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub enum Rank {
    /// An ordinary member.
    #[default]
    Member,
    /// A moderator. The core's `access` module defines the permissions.
    Op,
    /// The room's creator, who is always a moderator.
    Founder,
}

impl fmt::Display for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Member => "member",
            Self::Op => "op",
            Self::Founder => "founder",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zero_keeps_for_ever() {
        let keep = |age_ms, messages| Retention { age_ms, messages }.is_for_ever();
        assert_eq!([keep(0, 0), keep(1, 0), keep(0, 1), keep(1, 1)], [true, false, false, false]);
    }

    #[test]
    fn ranks_display_as_words() {
        let ranks = [Rank::Member, Rank::Op, Rank::Founder].map(|rank| rank.to_string());
        assert_eq!(ranks, ["member", "op", "founder"]);
    }
}

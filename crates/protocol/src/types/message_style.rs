//! The style of a message: ordinary, an action or a notice. The released API calls a style a
//! [`Manner`].
//!
//! The sender selects a style with a prefix, as in `/me waves`. The server that accepts the message
//! records the style in its [`TrailingFields`](crate::types::event::TrailingFields). The prefix
//! stays in the stored text, so programs that know no styles still show what was meant.

use serde::{Deserialize, Serialize};

/// The style of a message. The variant order is stored on disk, so add new ones at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Manner {
    /// An ordinary message.
    #[default]
    Said,
    /// An action, such as `/me waves`.
    Done,
    /// An automated message that bots must not answer, such as `/notice the backup is done`.
    Notice,
}

impl Manner {
    /// The prefix that selects this style. It is empty for an ordinary message.
    pub const fn mark(self) -> &'static str {
        match self {
            Self::Said => "",
            Self::Done => "/me ",
            Self::Notice => "/notice ",
        }
    }

    /// Splits a text into its style and the text without the prefix. A prefix with nothing after it
    /// is ordinary text.
    pub fn of(text: &str) -> (Self, &str) {
        for manner in [Self::Done, Self::Notice] {
            if let Some(rest) = manner.unmarked(text) {
                return (manner, rest);
            }
        }
        (Self::Said, text)
    }

    /// The text after this style's prefix. `None` if the text lacks the prefix, or has only
    /// whitespace after it.
    pub fn unmarked(self, text: &str) -> Option<&str> {
        text.strip_prefix(self.mark()).filter(|rest| !rest.trim().is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefix_selects_the_style() {
        for (text, expected) in [
            ("soup", (Manner::Said, "soup")),
            ("/me waves", (Manner::Done, "waves")),
            ("/notice all is stored", (Manner::Notice, "all is stored")),
            ("/me  ", (Manner::Said, "/me  ")),
            ("/meow", (Manner::Said, "/meow")),
        ] {
            assert_eq!(Manner::of(text), expected);
        }
    }
}

//! [`Reader`]: a user, with the settings that affect their unread and mention counts.
//!
//! All users share a room's cached messages, and a reader decides which of those count for one
//! user. A *highlight word* is a word that a user wants to be notified of. Readers and cached
//! messages both refer to such words by their numbers in the cache's [`HighlightIndex`].

use std::collections::BTreeSet;

use chatty_protocol::features::account::settings::{Setting, Settings};

use crate::types::id::{AccountId, RoomId};
use crate::types::text::HighlightIndex;

/// An account with its ignored users, muted rooms and highlight words.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Reader {
    pub(crate) account: AccountId,
    ignored: BTreeSet<AccountId>,
    /// The rooms in which highlight words don't notify the user.
    muted: BTreeSet<RoomId>,
    /// The numbers of the user's highlight words.
    words: BTreeSet<usize>,
}

impl Reader {
    /// Builds a reader from an account's settings. `index` must have the account's highlight words.
    pub(super) fn of(account: AccountId, settings: &Settings, index: &HighlightIndex) -> Self {
        let mut reader = Self { account, ..Self::default() };
        for setting in &settings.settings {
            match setting {
                Setting::Ignored(other) => {
                    reader.ignored.insert(*other);
                }
                Setting::Muted(room) => {
                    reader.muted.insert(*room);
                }
                Setting::Word(word) => {
                    if let Some(number) = index.number(word) {
                        reader.words.insert(number);
                    }
                }
            }
        }
        reader
    }

    /// Whether an author's messages can count as unread. The user's own messages and those of
    /// ignored users do not.
    pub(super) fn counts_messages_from(&self, author: AccountId) -> bool {
        author != self.account && !self.ignored.contains(&author)
    }

    /// Whether the user ignores anyone.
    pub(crate) fn ignores_anyone(&self) -> bool {
        !self.ignored.is_empty()
    }

    /// Whether a message in `room` notifies the user through a highlight word. `words` has the
    /// numbers of the highlight words in the message.
    pub(super) fn is_highlighted_by(&self, words: &[usize], room: RoomId) -> bool {
        words.iter().any(|word| self.words.contains(word)) && !self.muted.contains(&room)
    }

    /// The highest number among the user's highlight words, or 0 if there are none.
    pub(super) fn last_word(&self) -> usize {
        self.words.last().copied().unwrap_or(0)
    }
}

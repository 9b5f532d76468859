//! A user, and the settings that affect their unread counts.

use std::collections::BTreeSet;

use chatty_protocol::features::account::settings::{Setting, Settings};

use crate::types::id::{AccountId, RoomId};
use crate::types::text::HighlightIndex;

/// An account with its ignored users, muted rooms and highlight words.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Reader {
    pub(crate) account: AccountId,
    ignored: BTreeSet<AccountId>,
    muted: BTreeSet<RoomId>,
    /// The numbers of its highlight words.
    words: BTreeSet<usize>,
}

impl Reader {
    /// Builds a reader from an account's settings. Its highlight words are among `words`.
    pub(super) fn of(account: AccountId, settings: &Settings, words: &HighlightIndex) -> Self {
        let mut reader = Self { account, ..Self::default() };
        for setting in &settings.settings {
            match setting {
                Setting::Ignored(other) => {
                    reader.ignored.insert(*other);
                }
                Setting::Muted(room) => {
                    reader.muted.insert(*room);
                }
                Setting::Word(word) => reader.words.extend(words.number(word)),
            }
        }
        reader
    }

    /// Whether an account's messages count as unread. The user's own and those of ignored users do
    /// not.
    pub(super) fn counts_messages_from(&self, account: AccountId) -> bool {
        account != self.account && !self.ignored.contains(&account)
    }

    /// Whether the user ignores anyone.
    pub(crate) fn ignores_anyone(&self) -> bool {
        !self.ignored.is_empty()
    }

    /// Whether a message with these words notifies the user in this room.
    pub(super) fn is_highlighted_by(&self, words: &[usize], room: RoomId) -> bool {
        words.iter().any(|word| self.words.contains(word)) && !self.muted.contains(&room)
    }

    /// The highest number among the user's highlight words, or 0 if there are none.
    pub(super) fn last_word(&self) -> usize {
        self.words.last().copied().unwrap_or(0)
    }
}

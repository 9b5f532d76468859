//! Notifications, and their suppression for ignored users and muted conversations.

use chatty_core::chat::features::account::settings::{SETTINGS_MAX, Setting};
use chatty_core::id::AccountId;
use chatty_core::time::Key;

use super::{Notification, Output, View};
use crate::conversations::state::room_of;
use crate::model::ConversationId;
use crate::text::{MentionMatcher, mentions_me, spans};

impl View {
    /// Notifies the user of a message once, unless they are looking at it.
    pub(super) fn notify(
        &mut self,
        conv: ConversationId,
        key: Key,
        time_ms: u64,
        who: String,
        text: String,
    ) {
        if self.is_seen(conv) {
            return;
        }
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.notified_at.is_some_and(|at| key <= at) {
            return;
        }
        conversation.notified_at = Some(key);
        let name = conversation.name.clone();
        self.outputs.push_back(Output::Notify(Notification {
            conversation: conv,
            name,
            author: who,
            text: crate::markup::plain(&text),
            time_ms,
        }));
    }

    pub(crate) fn is_muted(&self, conv: ConversationId) -> bool {
        let room = room_of(conv, self.me());
        self.settings.binary_search(&Setting::Muted(room)).is_ok()
    }

    /// Whether every message in a room notifies the user. Muting overrides that setting.
    pub(crate) fn notifies_all(&self, conv: ConversationId) -> bool {
        matches!(conv, ConversationId::Room(room) if self.notify_all.contains(&room))
            && !self.is_muted(conv)
    }

    /// Whether a conversation is muted or with an ignored user.
    pub(crate) fn is_silenced(&self, conv: ConversationId) -> bool {
        let is_ignored =
            matches!(conv, ConversationId::Person(account) if self.is_ignored(account));
        is_ignored || self.is_muted(conv)
    }

    pub(crate) fn is_ignored(&self, account: AccountId) -> bool {
        self.settings.binary_search(&Setting::Ignored(account)).is_ok()
    }

    /// The user's highlight words.
    pub(crate) fn highlight_words(&self) -> impl Iterator<Item = &str> {
        let words = self.settings.iter().filter_map(|setting| match setting {
            Setting::Word(word) => Some(word.as_str()),
            _ => None,
        });
        words.take(SETTINGS_MAX)
    }

    /// Whether a text contains a highlight word. Servers count such a message as a mention.
    pub(super) fn has_highlight(&self, text: &str) -> bool {
        self.highlight_words().next().is_some()
            && mentions_me(&spans(text, &MentionMatcher::new("", self.highlight_words(), [])))
    }
}

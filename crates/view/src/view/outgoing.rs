//! Prepares what a user has typed, whether it is sent, scheduled or edited, and whatever kind of message it is for.

use chatty_protocol::types::content::{Kind, forward_text};
use chatty_protocol::types::poll::Poll;

use super::View;
use crate::composer::markup;
use crate::conversations::send_options::SendOptions;
use crate::emoji;
use crate::messages::link;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::translation::translate;

/// A text as it will be stored.
pub(super) struct Prepared {
    pub(super) text: String,
    /// Set if a name in it may mean several people.
    pub(super) warning: Option<String>,
}

impl View {
    /// Replaces shortcodes by their emoji, and full names by nicknames.
    pub(super) fn prepare(&self, conv: ConversationId, typed: &str) -> Prepared {
        let completed = self.completes_markup.then(|| markup::complete(typed));
        let typed = completed.as_deref().unwrap_or(typed);
        if self.converts_shortcodes {
            self.with_nicks(conv, &emoji::replace_shortcodes(typed))
        } else {
            self.with_nicks(conv, typed)
        }
    }

    /// Like [`Self::prepare`], where the composer has not asked about the warning beforehand.
    pub(super) fn prepare_and_warn(&mut self, conv: ConversationId, typed: &str) -> String {
        let Prepared { text, warning } = self.prepare(conv, typed);
        if let Some(warning) = warning {
            self.show_note(conv, EntryKind::Error, warning);
        }
        text
    }

    pub(super) fn start_edit(&mut self, id: EntryId) {
        if self.unsent(id).is_some() {
            self.start_unsent_edit(id);
        } else {
            self.composer.start_edit(id, &self.messages, &mut self.conversations, &self.session);
        }
    }

    /// Returns whether the text was accepted. If not, it shows an error.
    pub(super) fn edit(&mut self, id: EntryId, typed: &str) -> bool {
        let text = self.prepare_and_warn(self.conversations.active_id().unwrap_or_default(), typed);
        if self.unsent(id).is_some() {
            return self.edit_unsent(id, &text);
        }
        self.messages.edit_entry(id, &text, &mut self.conversations, &mut self.session)
    }

    pub(super) fn send_poll(&mut self, question: &str, options: &[String], is_multiple: bool) {
        let Some(conv) = self.conversations.active_id() else { return };
        let question = self.prepare_and_warn(conv, question);
        let options: Vec<_> =
            options.iter().map(|option| self.prepare_and_warn(conv, option)).collect();
        match Poll::text(&question, &options, is_multiple) {
            Ok(text) => {
                _ = self.send_with(
                    conv,
                    &text,
                    SendOptions { kind: Kind::Poll, ..self.send_options(conv, None) },
                )
            }
            Err(reason) => self.trouble(translate(&reason)),
        }
    }

    pub(super) fn forward(&mut self, conv: ConversationId, comment: &str, url: &str) {
        self.go_to(conv);
        let text = forward_text(&self.prepare_and_warn(conv, comment), url);
        let kind = link::parse(url).map_or(Kind::Text, Kind::Forward);
        self.send_with(conv, &text, SendOptions { kind, ..SendOptions::default() });
    }
}

//! Executes the slash commands about messages, such as `/edit`, `/reply`, `/react` and `/search`.
//!
//! Most of them pick their message by `words`: it is the last one that contains those words.

use chatty_protocol::features::timeline::annotations::ClearReaction;
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::strings::name::fold;

use crate::commands::messages::{MessageCommand, choose, message_to_delete, no_match};
use crate::conversations::timeline::RawEntry;
use crate::messages::actions::{delete_entry, react, show_link};
use crate::model::{AttentionAction, ConversationId, EntryId, EntryKind};
use crate::requests::RequestPurpose;
use crate::tr;
use crate::view::View;

impl View {
    /// Runs a command. If it fails, `draft` returns to the composer.
    pub(super) fn run_message_command(
        &mut self,
        conv: ConversationId,
        command: MessageCommand,
        draft: &str,
    ) {
        let result = self.try_message_command(conv, command);
        if let Err(problem) = &result {
            self.show_note(conv, EntryKind::Error, problem.clone());
        }
        if result != Ok(true) {
            self.composer.set_draft(draft.to_owned(), &mut self.conversations, &self.session);
        }
    }

    /// Returns whether the command's text was accepted, or else a problem that the user has not
    /// been shown yet.
    fn try_message_command(
        &mut self,
        conv: ConversationId,
        command: MessageCommand,
    ) -> Result<bool, String> {
        let me = self.session.me();
        match command {
            MessageCommand::Edit(text) => {
                let Some(id) = self.last_editable() else {
                    return Err(tr!(
                        "view-nothing-to-edit",
                        "There is no message of yours here that you can edit, or it is still being sent."
                    ));
                };
                if !text.is_empty() {
                    return Ok(self.edit(id, &text));
                }
                self.start_edit(id);
            }
            MessageCommand::Delete { words } => {
                let entry = message_to_delete(
                    conv,
                    &words,
                    &self.messages,
                    &self.preferences,
                    &self.conversations,
                    &self.session,
                );
                let id = entry.ok_or_else(no_match)?.id;
                delete_entry(id, &mut self.conversations, &mut self.session);
            }
            MessageCommand::Reply { nick, text } => {
                let nick = nick.as_deref().map(fold);
                let id = self.choose_message("", |message, entry| match (&nick, &entry.who) {
                    (Some(nick), Some((_, author))) => *nick == fold(author),
                    _ => message.author != me,
                })?;
                return Ok(self.reply_to_entry(id, &text));
            }
            MessageCommand::React { emoji, words, add } => {
                let qualified = crate::emoji::lookup(&emoji).unwrap_or(&emoji);
                // A reaction can only be removed from a message to which the user has added it.
                let id = self.choose_message(&words, |_, entry| {
                    let mut reactions = entry.reactions.iter();
                    add || reactions
                        .any(|reaction| reaction.emoji == qualified && reaction.includes(me))
                })?;
                react(id, qualified, Some(add), &mut self.conversations, &mut self.session);
            }
            MessageCommand::Vote(choices) => crate::polls::vote_in_last(
                conv,
                choices,
                &self.preferences,
                &mut self.conversations,
                &mut self.session,
            )?,
            MessageCommand::ClearReaction { emoji, words } => {
                self.clear_reaction(&emoji, &words)?
            }
            MessageCommand::Thread { words } => self.toggle_thread(conv, &words)?,
            MessageCommand::Permalink { words } => {
                let id = self.choose_message(&words, |_, _| true)?;
                show_link(id, &mut self.conversations, &self.session);
            }
            MessageCommand::Search(query) if query.is_empty() => self.load_more_results()?,
            MessageCommand::Search(query) => {
                self.search.start(&query, &self.conversations, &mut self.session)
            }
            MessageCommand::Notify { all, room } => {
                let room = room.map_or(conv, |name| self.conversations.named(&name));
                self.preferences.set_notification_level(
                    room,
                    all,
                    &mut self.conversations,
                    &mut self.session,
                )?;
            }
            MessageCommand::Goto(target) if target.is_empty() => {
                self.navigation.jump_to_latest(conv, &mut self.conversations, &mut self.session)
            }
            MessageCommand::Goto(target) => self.go_to_target(&target)?,
            MessageCommand::Upload(_) | MessageCommand::Save(_) => {
                return Err(tr!(
                    "view-terminal-only",
                    "That command only works in the terminal. In a browser, use the buttons."
                ));
            }
            MessageCommand::Cancel => self.cancel_last_upload(conv)?,
        }
        Ok(true)
    }

    /// The last message that contains `words` and for which `fits` is true.
    fn choose_message(
        &self,
        words: &str,
        fits: impl Fn(MessageRef, &RawEntry) -> bool,
    ) -> Result<EntryId, String> {
        choose(words, fits, &self.preferences, &self.conversations, &self.session)
    }

    /// Clears an emoji's reactions from the last message that has any and contains `words`.
    fn clear_reaction(&mut self, emoji: &str, words: &str) -> Result<(), String> {
        let qualified = |emoji: &str| crate::emoji::lookup(emoji).unwrap_or(emoji).to_owned();
        let emoji = qualified(emoji);
        let id = self.choose_message(words, |_, entry| {
            entry.reactions.iter().any(|reaction| qualified(&reaction.emoji) == emoji)
        })?;

        let (conv, message, _) = self.conversations.target(id).ok_or_else(no_match)?;
        let request = ClearReaction::new(self.session.identity(conv, message), emoji);
        self.session.request_feature(conv, RequestPurpose::Nothing, &request);
        Ok(())
    }

    /// Opens the thread of the last message that contains `words`. Without words, it closes the
    /// open thread, or else opens the latest one.
    fn toggle_thread(&mut self, conv: ConversationId, words: &str) -> Result<(), String> {
        let was_open = self.conversations.thread_reply().is_some();
        self.messages.close_thread(conv, &mut self.conversations);
        if was_open && words.is_empty() {
            return Ok(());
        }

        let chosen = self.choose_message(words, |_, entry| {
            !words.is_empty() || entry.reply.is_some() || entry.replies > 0
        });

        // A placeholder for a thread's first message wins if it comes after the chosen message.
        let placeholder = self.conversations.last_placeholder(words, chosen.as_ref().ok().copied());
        let id = match placeholder {
            Some(placeholder) => placeholder,
            None => chosen?,
        };
        self.messages.open_thread(id, &mut self.conversations, &mut self.session);
        Ok(())
    }

    /// Executes `/search` without a query, which continues the open search.
    fn load_more_results(&mut self) -> Result<(), String> {
        let Some(search) = self.search.render(&self.preferences) else {
            return Err(tr!(
                "view-usage",
                "Usage: {usage}",
                usage = "/search WORDS [in:ROOM] [from:NICK]"
            ));
        };
        if !search.has_more {
            return Err(tr!(
                "view-no-more-results",
                "There are no more results. /search WORDS starts a new search."
            ));
        }

        self.search.load_more(&mut self.session);
        Ok(())
    }

    /// Opens a message by its link, or by its number in the Activity panel or the search results.
    fn go_to_target(&mut self, target: &str) -> Result<(), String> {
        let Ok(number) = target.parse::<usize>() else {
            self.navigation.open_message(target, &mut self.conversations, &self.session);
            return Ok(());
        };

        if self.attention.panel.is_some() {
            let item = self.activity_item(target)?;
            self.act_on_attention(AttentionAction::OpenItem(item));
            return Ok(());
        }

        let hits = self.search.render(&self.preferences).unwrap_or_default().hits;
        let Some(hit) = number.checked_sub(1).and_then(|index| hits.get(index)) else {
            return Err(tr!("view-no-such-result", "No search result has that number."));
        };
        self.navigation.open_message(&hit.link, &mut self.conversations, &self.session);
        Ok(())
    }

    fn cancel_last_upload(&mut self, conv: ConversationId) -> Result<(), String> {
        let Some(last) = self.files.render_uploads().pop() else {
            return Err(tr!("view-no-transfer", "There is no transfer to cancel."));
        };

        self.files.cancel_upload(last.id, &mut self.conversations);
        let text =
            tr!("view-upload-cancelled", "Cancelled the upload of {name}.", name = last.name);
        self.show_note(conv, EntryKind::Info, text);
        Ok(())
    }
}

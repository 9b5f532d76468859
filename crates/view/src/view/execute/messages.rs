//! Executes the commands about messages.

use chatty_protocol::features::timeline::annotations::ClearReaction;
use chatty_protocol::types::strings::name::fold;

use crate::commands::messages::{MessageCommand, choose, message_to_delete, no_match};
use crate::messages::actions::{delete_entry, react, show_link};
use crate::model::{AttentionAction, ConversationId, EntryKind};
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

    /// Returns whether the command's text was accepted, or else a problem that the user has not been shown yet.
    fn try_message_command(
        &mut self,
        conv: ConversationId,
        command: MessageCommand,
    ) -> Result<bool, String> {
        let me = self.session.me();
        match command {
            MessageCommand::Edit(text) => {
                let id = self
                    .last_editable()
                    .ok_or_else(|| tr!("view-nothing-to-edit", "There is no message of yours here that you can edit, or it is still being sent."))?;
                if !text.is_empty() {
                    return Ok(self.edit(id, &text));
                }
                self.start_edit(id);
            }
            MessageCommand::Delete { words } => {
                let id = message_to_delete(
                    conv,
                    &words,
                    &self.messages,
                    &self.preferences,
                    &self.conversations,
                    &self.session,
                )
                .ok_or_else(no_match)?
                .id;
                delete_entry(id, &mut self.conversations, &mut self.session);
            }
            MessageCommand::Reply { nick, text } => {
                let nick = nick.as_deref().map(fold);
                let id = choose(
                    "",
                    |message, entry| match (&nick, &entry.who) {
                        (Some(nick), Some((_, author))) => *nick == fold(author),
                        _ => message.author != me,
                    },
                    &self.preferences,
                    &self.conversations,
                    &self.session,
                )?;
                return Ok(self.reply_to_entry(id, &text));
            }
            MessageCommand::React { emoji, words, add } => {
                let qualified = crate::emoji::lookup(&emoji).unwrap_or(&emoji);
                let id = choose(
                    &words,
                    |_, entry| {
                        add || entry
                            .reactions
                            .iter()
                            .any(|r| r.emoji == qualified && r.includes(me))
                    },
                    &self.preferences,
                    &self.conversations,
                    &self.session,
                )?;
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
                let qualified =
                    |emoji: &str| crate::emoji::lookup(emoji).unwrap_or(emoji).to_owned();
                let emoji = qualified(&emoji);
                let id = choose(
                    &words,
                    |_, entry| {
                        entry.reactions.iter().any(|reaction| qualified(&reaction.emoji) == emoji)
                    },
                    &self.preferences,
                    &self.conversations,
                    &self.session,
                )?;

                let (conv, message, _) = self.conversations.target(id).ok_or_else(no_match)?;
                let request = ClearReaction::new(self.session.identity(conv, message), emoji);
                self.session.request_feature(conv, RequestPurpose::Nothing, &request);
            }
            MessageCommand::Thread { words } => {
                let was_open = self.conversations.thread_reply().is_some();
                self.messages.close_thread(conv, &mut self.conversations);
                if !(was_open && words.is_empty()) {
                    let id = choose(
                        &words,
                        |_, entry| !words.is_empty() || entry.reply.is_some() || entry.replies > 0,
                        &self.preferences,
                        &self.conversations,
                        &self.session,
                    );
                    let placeholder =
                        self.conversations.last_placeholder(&words, id.as_ref().ok().copied());
                    let id = placeholder.map_or(id, Ok)?;
                    self.messages.open_thread(id, &mut self.conversations, &mut self.session);
                }
            }
            MessageCommand::Permalink { words } => show_link(
                choose(&words, |_, _| true, &self.preferences, &self.conversations, &self.session)?,
                &mut self.conversations,
                &self.session,
            ),
            MessageCommand::Search(query) if query.is_empty() => {
                match self.search.render(&self.preferences) {
                    Some(search) if search.has_more => self.search.load_more(&mut self.session),
                    Some(_) => {
                        return Err(tr!(
                            "view-no-more-results",
                            "There are no more results. /search WORDS starts a new search."
                        ));
                    }
                    None => {
                        return Err(tr!(
                            "view-usage",
                            "Usage: {usage}",
                            usage = "/search WORDS [in:ROOM] [from:NICK]"
                        ));
                    }
                }
            }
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
            MessageCommand::Goto(target) => match target.parse::<usize>() {
                Ok(_) if self.attention.panel.is_some() => {
                    self.act_on_attention(AttentionAction::OpenItem(self.activity_item(&target)?));
                }
                Ok(number) => {
                    let hits = self.search.render(&self.preferences).unwrap_or_default().hits;
                    let hit = number.checked_sub(1).and_then(|index| hits.get(index));
                    self.navigation.open_message(
                        &hit.ok_or_else(|| {
                            tr!("view-no-such-result", "No search result has that number.")
                        })?
                        .link,
                        &mut self.conversations,
                        &self.session,
                    );
                }
                Err(_) => {
                    self.navigation.open_message(&target, &mut self.conversations, &self.session)
                }
            },
            MessageCommand::Upload(_) | MessageCommand::Save(_) => {
                return Err(tr!(
                    "view-terminal-only",
                    "That command only works in the terminal. In a browser, use the buttons."
                ));
            }
            MessageCommand::Cancel => {
                let last =
                    self.files.render_uploads().pop().ok_or_else(|| {
                        tr!("view-no-transfer", "There is no transfer to cancel.")
                    })?;
                self.files.cancel_upload(last.id, &mut self.conversations);
                let text = tr!(
                    "view-upload-cancelled",
                    "Cancelled the upload of {name}.",
                    name = last.name
                );
                self.show_note(conv, EntryKind::Info, text);
            }
        }
        Ok(true)
    }
}

//! The commands about messages, for front ends without a pointer. Like `/pin`, they choose a message by its text.

use chatty_core::types::message::MessageRef;
use chatty_core::types::strings::name::fold;

use crate::commands::grammar::{optional_target, split};
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::view::View;

/// A command about messages. `words` chooses the last message that contains them, or the last one if they are empty.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MessageCommand {
    /// Replace the text of the user's last message. Without a text, put it into the composer.
    Edit(String),
    /// Delete a message. Without words, only the user's own messages count.
    Delete {
        /// Which message.
        words: String,
    },
    /// Reply to someone else's last message.
    Reply {
        /// Whose, or anyone's.
        nick: Option<String>,
        /// The reply.
        text: String,
    },
    /// Add or remove a reaction.
    React {
        /// The emoji or its name.
        emoji: String,
        /// Which message.
        words: String,
        /// Whether to add it.
        add: bool,
    },
    /// Open a message's thread. Without words, close the open thread, or else open the last one.
    Thread {
        /// Which message.
        words: String,
    },
    /// Show the link to a message.
    Permalink {
        /// Which message.
        words: String,
    },
    /// Search. Without a query, load more hits.
    Search(String),
    /// Open a link, or the search hit with this number. Without either, return to the newest messages.
    Goto(String),
    /// Choose which messages of a room notify the user.
    Notify {
        /// Whether all do, or only mentions. `None` shows the current choice.
        all: Option<bool>,
        /// The room, or the active one.
        room: Option<String>,
    },
    /// Send a file. The front end handles this, with these arguments.
    Upload(String),
    /// Save a file. The front end handles this, with these arguments.
    Save(String),
    /// Cancel the last transfer.
    Cancel,
}

/// Parses a command's arguments. `None` if they are incomplete.
pub(crate) fn parse_command(command: &str, rest: &str) -> Option<MessageCommand> {
    let ((first, more), all) = (split(rest), rest.to_owned());
    Some(match command {
        "edit" => MessageCommand::Edit(all),
        "delete-message" => MessageCommand::Delete { words: all },
        "reply" => match first.strip_prefix('@').map(|nick| nick.trim_end_matches([':', ','])) {
            Some(nick) if !more.is_empty() => {
                MessageCommand::Reply { nick: Some(nick.to_owned()), text: more.to_owned() }
            }
            None if !rest.is_empty() => MessageCommand::Reply { nick: None, text: all },
            _ => return None,
        },
        "react" | "unreact" if !first.is_empty() => {
            let (emoji, words) = (first.to_owned(), more.to_owned());
            MessageCommand::React { emoji, words, add: command == "react" }
        }
        "thread" => MessageCommand::Thread { words: all },
        "permalink" => MessageCommand::Permalink { words: all },
        "search" => MessageCommand::Search(all),
        "goto" => MessageCommand::Goto(all),
        "notify" => {
            let (all, room) = match first {
                "all" | "mentions" => (Some(first == "all"), split(more).0),
                _ if more.is_empty() => (None, first),
                _ => return None,
            };
            MessageCommand::Notify { all, room: optional_target(command, room).ok()? }
        }
        "upload" => MessageCommand::Upload(all),
        "save" => MessageCommand::Save(all),
        "cancel" => MessageCommand::Cancel,
        _ => return None,
    })
}

const NO_MATCH: &str =
    "No loaded message fits. Scroll up to it, find it with /search, or wait until it is sent.";
const NONE_OF_YOURS: &str =
    "There is no message of yours here that you can edit, or it is still being sent.";

impl View {
    /// Runs a command. If it fails, `draft` returns to the composer.
    pub(crate) fn run_message_command(
        &mut self,
        conv: ConversationId,
        command: MessageCommand,
        draft: &str,
    ) {
        let result = self.try_message_command(conv, command);
        if let Err(problem) = result {
            self.show_note(conv, EntryKind::Error, problem.into());
        }
        if result != Ok(true) {
            self.set_draft(draft.to_owned());
        }
    }

    /// Returns whether the command's text was accepted, or else a problem that the user has not been shown yet.
    fn try_message_command(
        &mut self,
        conv: ConversationId,
        command: MessageCommand,
    ) -> Result<bool, &'static str> {
        let me = self.me();
        match command {
            MessageCommand::Edit(text) => {
                let id = self.last_editable().ok_or(NONE_OF_YOURS)?;
                if !text.is_empty() {
                    return Ok(self.edit_entry(id, &text));
                }
                self.start_edit(id);
            }
            MessageCommand::Delete { words } => {
                let id = self.message_to_delete(conv, &words).ok_or(NO_MATCH)?.id;
                self.delete_entry(id);
            }
            MessageCommand::Reply { nick, text } => {
                let nick = nick.as_deref().map(fold);
                let id = self.choose("", |message, entry| match (&nick, &entry.who) {
                    (Some(nick), Some((_, author))) => *nick == fold(author),
                    _ => message.author != me,
                })?;
                return Ok(self.reply_to_entry(id, &text));
            }
            MessageCommand::React { emoji, words, add } => {
                let qualified = crate::emoji::lookup(&emoji).unwrap_or(&emoji);
                let id = self.choose(&words, |_, entry| {
                    add || entry.reactions.iter().any(|r| r.emoji == qualified && r.includes(me))
                })?;
                self.react(id, qualified, Some(add));
            }
            MessageCommand::Thread { words } => {
                let was_open = self.thread_reply().is_some();
                self.close_thread(conv);
                if !(was_open && words.is_empty()) {
                    let id = self.choose(&words, |_, entry| {
                        !words.is_empty() || entry.reply.is_some() || entry.replies > 0
                    })?;
                    self.open_thread(id);
                }
            }
            MessageCommand::Permalink { words } => {
                self.show_link(self.choose(&words, |_, _| true)?)
            }
            MessageCommand::Search(query) if query.is_empty() => match self.render_search() {
                Some(search) if search.has_more => self.search_more(),
                Some(_) => {
                    return Err("There are no more results. /search WORDS starts a new search.");
                }
                None => return Err("Usage: /search WORDS [in:ROOM] [from:NICK]"),
            },
            MessageCommand::Search(query) => self.start_search(&query),
            MessageCommand::Notify { all, room } => {
                let room = room.map_or(conv, |name| self.conversation_named(&name));
                self.set_notification_level(room, all)?;
            }
            MessageCommand::Goto(place) if place.is_empty() => self.jump_to_latest(conv),
            MessageCommand::Goto(place) => match place.parse::<usize>() {
                Ok(number) => {
                    let hits = self.render_search().unwrap_or_default().hits;
                    let hit = number.checked_sub(1).and_then(|index| hits.get(index));
                    self.open_message(&hit.ok_or("No search result has that number.")?.link);
                }
                Err(_) => self.open_message(&place),
            },
            MessageCommand::Upload(_) | MessageCommand::Save(_) => {
                return Err(
                    "That command only works in the terminal. In a browser, use the buttons.",
                );
            }
            MessageCommand::Cancel => {
                let last = self.uploads().pop().ok_or("There is no transfer to cancel.")?;
                self.cancel_upload(last.id);
                let text = format!("Cancelled the upload of {}.", last.name);
                self.show_note(conv, EntryKind::Info, text);
            }
        }
        Ok(true)
    }

    /// The last message that contains these words and fits.
    fn choose(
        &self,
        words: &str,
        fits: impl Fn(MessageRef, &RawEntry) -> bool,
    ) -> Result<EntryId, &'static str> {
        let words = words.to_lowercase();
        let has_words =
            |entry: &RawEntry| entry.labelled(&entry.text).to_lowercase().contains(&words);
        let found = self.last_message(|message, entry| fits(message, entry) && has_words(entry));
        found.map(|entry| entry.id).ok_or(NO_MATCH)
    }

    /// The message that `/delete-message` deletes.
    pub(crate) fn message_to_delete(&self, conv: ConversationId, words: &str) -> Option<&RawEntry> {
        let id = self.choose(words, |message, _| {
            self.can_delete(conv, message) && (message.author == self.me() || !words.is_empty())
        });
        self.conversations.get(&conv)?.entry(id.ok()?)
    }
}

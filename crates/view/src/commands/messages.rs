//! Parses the slash commands about messages, and finds the message that one refers to. They are for
//! front ends without a pointer, so, like `/pin`, they choose a message by its text.

use chatty_protocol::types::message::MessageRef;

use crate::commands::grammar::{optional_target, split};
use crate::conversations::Conversations;
use crate::conversations::timeline::RawEntry;
use crate::messages::Messages;
use crate::model::{ConversationId, EntryId};
use crate::preferences::Preferences;
use crate::session::Session;
use crate::tr;
use chatty_protocol::types::poll::Poll;

/// A command about messages. `words` chooses the last message that contains them, or the last
/// message of all if they are empty.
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
        /// The author of the message. `None` means anyone else.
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
    /// Vote in the last open poll, with a bit for each option.
    Vote(u16),
    /// Remove everyone's reactions with an emoji.
    ClearReaction {
        /// The emoji or its name.
        emoji: String,
        /// Which message.
        words: String,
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
    /// Open a link, or the search hit with this number. Without either, return to the newest
    /// messages.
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
    let (first, more) = split(rest);
    let all = rest.to_owned();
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
        "unreact" if first == "all" && !more.is_empty() => {
            let (emoji, words) = split(more);
            MessageCommand::ClearReaction { emoji: emoji.to_owned(), words: words.to_owned() }
        }
        "react" | "unreact" if !first.is_empty() => {
            let emoji = first.to_owned();
            let words = more.to_owned();
            MessageCommand::React { emoji, words, add: command == "react" }
        }
        "vote" if rest == "none" => MessageCommand::Vote(0),
        "vote" if !rest.is_empty() => {
            let words = rest.split([' ', ',']).filter(|word| !word.is_empty());
            let numbers: Option<Vec<u8>> = words.map(|word| word.parse().ok()).collect();
            MessageCommand::Vote(Poll::choices(&numbers?)?)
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

/// The last message that contains `words`, ignoring case, and for which `fits` is true.
pub(crate) fn choose(
    words: &str,
    fits: impl Fn(MessageRef, &RawEntry) -> bool,
    preferences: &Preferences,
    conversations: &Conversations,
    session: &Session,
) -> Result<EntryId, String> {
    let words = words.to_lowercase();
    let has_words = |entry: &RawEntry| entry.labelled(&entry.text).to_lowercase().contains(&words);
    let found = conversations.last_message(
        |message, entry| fits(message, entry) && has_words(entry),
        preferences,
        session,
    );
    found.map(|entry| entry.id).ok_or_else(no_match)
}

/// The message that `/delete-message` deletes.
pub(crate) fn message_to_delete<'a>(
    conv: ConversationId,
    words: &str,
    messages: &Messages,
    preferences: &Preferences,
    conversations: &'a Conversations,
    session: &Session,
) -> Option<&'a RawEntry> {
    // Without words, only the user's own messages count.
    let fits = |message: MessageRef, _: &RawEntry| {
        messages.can_delete(conv, message, conversations, session)
            && (message.author == session.me() || !words.is_empty())
    };
    let id = choose(words, fits, preferences, conversations, session).ok()?;
    conversations.get(&conv)?.entry(id)
}

pub(crate) fn no_match() -> String {
    tr!(
        "view-no-matching-message",
        "No loaded message fits. Scroll up to it, find it with /search, or wait until it is sent."
    )
}

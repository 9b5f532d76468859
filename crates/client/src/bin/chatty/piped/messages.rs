//! The commands of piped mode that act on one message, and `/search`.
//!
//! A command such as `/react last 👍` consists of a [`Which`], which selects a message of the active
//! conversation, and an [`Action`]. The session runs [`act`] and [`search`] in the background, and
//! prints the lines that they return. Each line is a list of coloured [`Span`]s.

use std::path::PathBuf;

use chatty_client::{Chat, Code, DetailedMessage, Failure, Level, Search, Target};
use chatty_protocol::id::Mid;

use super::files;
use super::format::{RoomLabel, Span, info, message};

/// How many recent messages are searched for `last`.
const RECENT_MESSAGES: u64 = 200;

/// Selects a message of the active conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which {
    Id(Mid),
    /// The newest message. For editing and deleting, it is the user's own newest message. For
    /// saving, it is the newest message with a file.
    Last,
}

impl Which {
    /// Parses `last` or a message ID.
    pub fn parse(word: &str) -> Option<Self> {
        if word == "last" { Some(Self::Last) } else { word.parse().ok().map(Self::Id) }
    }
}

/// What to do to a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Replaces the message's text with this one.
    Edit(String),
    Delete,
    /// Replies with this text.
    Reply(String),
    /// Reacts with this emoji.
    React(String),
    RemoveReaction(String),
    /// Downloads the message's file to this path, or into the current folder.
    Save(Option<PathBuf>),
}

/// Finds the selected message and applies `action` to it. Only saving returns a line to print. The
/// other actions are printed when the server reports their effect.
pub async fn act(
    chat: &Chat,
    conversation: Target,
    which: Which,
    action: Action,
) -> Result<Option<Vec<Span>>, Failure> {
    let found = match which {
        Which::Id(mid) => {
            let any_author = None;
            chat.find_message(&conversation, mid, any_author).await?
        }
        Which::Last => find_last(chat, conversation.clone(), &action).await?,
    };

    match action {
        Action::Edit(text) => chat.edit(found.id(), &text).await?,
        Action::Delete => chat.delete_message(found.id()).await?,
        Action::Reply(text) => {
            chat.say_reply(conversation, &text, Level::Stored, found.as_parent()).await?;
        }
        Action::React(emoji) => chat.react(found.id(), &emoji).await?,
        Action::RemoveReaction(emoji) => chat.remove_reaction(found.id(), &emoji).await?,
        Action::Save(path) => {
            let line = files::save(chat, &found, path.as_deref()).await?;
            return Ok(Some(line));
        }
    }
    Ok(None)
}

/// Finds the message that [`Which::Last`] means for this action.
async fn find_last(
    chat: &Chat,
    conversation: Target,
    action: &Action,
) -> Result<DetailedMessage, Failure> {
    let (fetch_count, error_if_none) = match action {
        Action::Edit(_) | Action::Delete => (RECENT_MESSAGES, "you have no recent message here"),
        Action::Save(_) => (RECENT_MESSAGES, "there is no recent file here"),
        // Any message will do, so only the newest is needed.
        _ => (1, "there are no messages"),
    };
    let recent = chat.detailed_history(conversation, fetch_count).await?;

    let me = chat.state().account;
    let found = recent.messages.into_iter().rfind(|candidate| match action {
        Action::Edit(_) | Action::Delete => Some(candidate.account) == me,
        Action::Save(_) => candidate.file.is_some(),
        _ => true,
    });
    found.ok_or_else(|| Failure::Refused(Code::Unknown, error_if_none.into()))
}

/// Executes `/search`, and returns the lines for the first page of results.
pub async fn search(chat: &Chat, text: String) -> Result<Vec<Vec<Span>>, Failure> {
    let page = chat.search(Search::new(text)).await?;
    let mut lines: Vec<_> =
        page.matches.iter().map(|hit| message(&hit.message, RoomLabel::Shown)).collect();

    if page.next.is_some() || !page.is_complete {
        lines.push(info("there may be more"));
    } else if lines.is_empty() {
        lines.push(info("no messages found"));
    }
    Ok(lines)
}

//! Commands that act on one message, and `/search`.

use std::path::PathBuf;

use chatty_client::{Chat, Code, DetailedMessage, Failure, Level, Search, Target};
use chatty_protocol::id::Mid;

use super::files;
use super::format::{RoomLabel, Span, info, message};

/// How many recent messages are searched for `last`.
const RECENT_MESSAGES: u64 = 200;

/// A message of the active conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which {
    Id(Mid),
    /// The newest one. For editing and deleting, the user's own newest one. For saving, the newest with a file.
    Last,
}

impl Which {
    pub fn parse(word: &str) -> Option<Self> {
        if word == "last" { Some(Self::Last) } else { word.parse().ok().map(Self::Id) }
    }
}

/// What to do to a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Edit(String),
    Delete,
    Reply(String),
    React(String),
    RemoveReaction(String),
    Save(Option<PathBuf>),
}

/// Returns the line to print, if any.
pub async fn act(
    chat: &Chat,
    conversation: Target,
    which: Which,
    action: Action,
) -> Result<Option<Vec<Span>>, Failure> {
    let found = match which {
        Which::Id(mid) => chat.find_message(&conversation, mid, None).await?,
        Which::Last => last(chat, conversation.clone(), &action).await?,
    };

    match action {
        Action::Edit(text) => chat.edit(found.id(), &text).await?,
        Action::Delete => chat.delete_message(found.id()).await?,
        Action::Reply(text) => {
            chat.say_reply(conversation, &text, Level::Stored, found.as_parent()).await?;
        }
        Action::React(emoji) => chat.react(found.id(), &emoji).await?,
        Action::RemoveReaction(emoji) => chat.remove_reaction(found.id(), &emoji).await?,
        Action::Save(path) => return files::save(chat, &found, path.as_deref()).await.map(Some),
    }
    Ok(None)
}

async fn last(chat: &Chat, of: Target, action: &Action) -> Result<DetailedMessage, Failure> {
    let (count, reason) = match action {
        Action::Edit(_) | Action::Delete => (RECENT_MESSAGES, "you have no recent message here"),
        Action::Save(_) => (RECENT_MESSAGES, "there is no recent file here"),
        _ => (1, "there are no messages"),
    };
    let recent = chat.detailed_history(of, count).await?;
    let me = chat.state().account;
    let found = recent.messages.into_iter().rfind(|found| match action {
        Action::Edit(_) | Action::Delete => Some(found.account) == me,
        Action::Save(_) => found.file.is_some(),
        _ => true,
    });
    found.ok_or_else(|| Failure::Refused(Code::Unknown, reason.into()))
}

pub async fn search(chat: &Chat, text: String) -> Result<Vec<Vec<Span>>, Failure> {
    let found = chat.search(Search::new(text)).await?;
    let messages = found.matches.iter().map(|found| message(&found.message, RoomLabel::Shown));
    let mut messages: Vec<_> = messages.collect();
    if found.next.is_some() || !found.is_complete {
        messages.push(info("there may be more"));
    } else if messages.is_empty() {
        messages.push(info("no messages found"));
    }
    Ok(messages)
}

//! Commands that act on one message, and `/search`.

use chatty_client::{Chat, Code, DetailedMessage, Failure, Level, Search, Target};
use chatty_core::id::Mid;

use super::format::{RoomLabel, Span, info, message};

/// How many recent messages are searched for `last`.
const RECENT_MESSAGES: u64 = 200;

/// A message of the active conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which {
    Id(Mid),
    /// The newest one. For editing and deleting, the user's own newest one.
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
}

pub async fn act(
    chat: &Chat,
    conversation: Target,
    which: Which,
    action: Action,
) -> Result<(), Failure> {
    let found = match which {
        Which::Id(mid) => chat.find_message(&conversation, mid, None).await?,
        Which::Last => {
            let own_only = matches!(action, Action::Edit(_) | Action::Delete);
            last(chat, conversation.clone(), own_only).await?
        }
    };
    match action {
        Action::Edit(text) => chat.edit(found.id(), &text).await?,
        Action::Delete => chat.delete_message(found.id()).await?,
        Action::Reply(text) => {
            chat.say_reply(conversation, &text, Level::Stored, found.as_parent()).await?;
        }
        Action::React(emoji) => chat.react(found.id(), &emoji).await?,
        Action::RemoveReaction(emoji) => chat.remove_reaction(found.id(), &emoji).await?,
    }
    Ok(())
}

async fn last(chat: &Chat, of: Target, own_only: bool) -> Result<DetailedMessage, Failure> {
    let recent = chat.detailed_history(of, if own_only { RECENT_MESSAGES } else { 1 }).await?;
    let me = chat.state().account;
    let found = recent.messages.into_iter().rfind(|found| !own_only || Some(found.account) == me);
    let why = if own_only { "you have no recent message here" } else { "there are no messages" };
    found.ok_or_else(|| Failure::Refused(Code::Unknown, why.into()))
}

pub async fn search(chat: &Chat, words: String) -> Result<Vec<Vec<Span>>, Failure> {
    let found = chat.search(Search::new(words)).await?;
    let lines = found.matches.iter().map(|found| message(&found.message, RoomLabel::Shown));
    let mut lines = Vec::from_iter(lines);
    if found.next.is_some() || !found.is_complete {
        lines.push(info("there may be more"));
    } else if lines.is_empty() {
        lines.push(info("no messages found"));
    }
    Ok(lines)
}

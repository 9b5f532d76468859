//! How edits, deletions, reactions and replies are printed, as JSON and as text.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{DetailedMessage, MessageAction, MessageUpdate, MessagesStale, Reaction};
use chatty_protocol::types::alert::State;
use chatty_protocol::types::content::Content;
use serde::Serialize;

/// The users who reacted with one emoji.
#[derive(Serialize)]
pub struct ReactionObject<'a> {
    emoji: &'a str,
    count: usize,
    nicks: Vec<&'a str>,
}

impl<'a> ReactionObject<'a> {
    pub fn list(reactions: &'a [Reaction]) -> Vec<Self> {
        let of = |reaction: &'a Reaction| Self {
            emoji: &reaction.emoji,
            count: reaction.count(),
            nicks: reaction.users.iter().map(|(_, nick)| nick.as_str()).collect(),
        };
        reactions.iter().map(of).collect()
    }
}

/// An edit, a deletion or a reaction.
#[derive(Serialize)]
pub struct ChangeObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    author: String,
    nick: &'a str,
    account: String,
    time: String,
    #[serde(flatten)]
    action: ActionKeys<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum ActionKeys<'a> {
    Edit { text: &'a str },
    Delete {},
    Reaction { emoji: &'a str, added: bool, reactions: Vec<ReactionObject<'a>> },
}

impl<'a> ChangeObject<'a> {
    /// `None` if the update has no action to report.
    pub fn of(room: &'a str, update: &'a MessageUpdate) -> Option<Self> {
        let cause = update.cause.as_ref()?;
        let state = &update.annotations;
        let (kind, action) = match &cause.action {
            MessageAction::Edited => {
                ("edit", ActionKeys::Edit { text: &state.edit.as_ref()?.text })
            }
            MessageAction::Deleted => ("delete", ActionKeys::Delete {}),
            MessageAction::Reacted { emoji, added } => {
                let reactions = ReactionObject::list(&state.reactions);
                ("reaction", ActionKeys::Reaction { emoji, added: *added, reactions })
            }
            _ => return None,
        };

        Some(Self {
            kind,
            room,
            mid: update.message.mid.to_string(),
            author: update.message.account.to_string(),
            nick: &cause.nick,
            account: cause.account.to_string(),
            time: rfc3339(cause.time_ms),
            action,
        })
    }

    /// The text form, which looks like a room event. The new text is quoted, so that a script that
    /// looks for `nick: text` doesn't take an edit for a new message.
    pub fn line(&self) -> String {
        let what = match &self.action {
            ActionKeys::Edit { text } => format!("edited a message to \"{text}\""),
            ActionKeys::Delete {} => "deleted a message".to_owned(),
            ActionKeys::Reaction { emoji, added: true, .. } => format!("reacted with {emoji}"),
            ActionKeys::Reaction { emoji, .. } => format!("removed the reaction {emoji}"),
        };
        one_line(&format!("{}: {} {what}", self.room, self.nick))
    }
}

/// A warning that messages may have changed since they were printed, in ways that weren't reported.
#[derive(Serialize)]
pub struct StaleObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: Option<&'a str>,
    /// The account whose deletion caused this, if any.
    erased: Option<String>,
}

impl<'a> StaleObject<'a> {
    pub fn of(room: Option<&'a str>, stale: &MessagesStale) -> Self {
        Self { kind: "stale", room, erased: stale.erased.map(|account| account.to_string()) }
    }

    pub const fn line(&self) -> &'static str {
        match self.erased {
            Some(_) => "an account was deleted with its messages and reactions",
            None => "some edits, deletions or reactions may have been missed",
        }
    }
}

/// What follows a message's text, such as `(reply to ann, edited, 👍 2)`. A plain message has
/// nothing. The parent's author is named if they wrote one of the `listed` messages.
pub fn marks(message: &DetailedMessage, listed: &[DetailedMessage]) -> Option<String> {
    let mut marks = Vec::new();
    if let Some(alert) = &message.alert {
        match alert.state(&message.reactions) {
            State::Firing => marks.push(format!("pages @{}", alert.group)),
            State::Acknowledged => marks.push("acknowledged".to_owned()),
            State::Resolved => {}
        }
    } else if message.attention.is_urgent() {
        marks.push("urgent".to_owned());
    }

    if let Some(reply) = message.reply {
        let by_parent_author = listed.iter().find(|other| other.account == reply.parent.author);
        marks.push(match by_parent_author {
            Some(other) => {
                format!("reply to {}", chatty_view::author_label(other.account, &other.nick))
            }
            None => "reply".to_owned(),
        });
    }

    // A call's message is edited when the call ends, which is not an edit by a user.
    if message.edited_ms.is_some() && message.content() != Content::Call {
        marks.push("edited".to_owned());
    }
    if message.replies > 0 {
        marks.push(super::printer::count(message.replies.into(), "reply", "replies"));
    }

    if let Some(poll) = message.poll() {
        for (option, votes) in poll.options.iter().zip(&message.notes.votes) {
            if votes.count() > 0 {
                marks.push(format!("{} for {option}", votes.count()));
            }
        }
        if message.notes.is_closed {
            marks.push("closed".to_owned());
        }
    }

    marks.extend(message.buttons.iter().map(|button| format!("[{}]", button.label)));
    for reaction in &message.reactions {
        marks.push(format!("{} {}", reaction.emoji, reaction.count()));
    }

    if marks.is_empty() {
        return None;
    }
    Some(one_line(&format!("({})", marks.join(", "))))
}

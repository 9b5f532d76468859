//! Formats what happens to a message after it is sent, such as edits, deletions and reactions.
//!
//! [`ChangeObject`] reports one change as it happens, and [`StaleObject`] warns that some may have
//! been missed. Both are serialised for `--json`, and have a `line` method for text output. In a
//! list of messages, [`marks`] sums up each one's current state, as in `(edited, 👍 2)`.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{DetailedMessage, MessageAction, MessageUpdate, MessagesStale, Reaction};
use chatty_protocol::types::alert::State;
use chatty_protocol::types::content::Content;
use serde::Serialize;
use serde_json::Value;

use super::content::alert_object;

/// The users who reacted with one emoji.
#[derive(Serialize)]
pub struct ReactionObject<'a> {
    emoji: &'a str,
    count: usize,
    /// The first few of the `count` users.
    nicks: Vec<&'a str>,
}

impl<'a> ReactionObject<'a> {
    pub fn list(reactions: &'a [Reaction]) -> Vec<Self> {
        reactions.iter().map(Self::of).collect()
    }

    fn of(reaction: &'a Reaction) -> Self {
        Self {
            emoji: &reaction.emoji,
            count: reaction.count(),
            nicks: reaction.users.iter().map(|(_, nick)| nick.as_str()).collect(),
        }
    }
}

/// An edit, a deletion or a reaction. `room`, `mid` and `author` identify the message. `nick`,
/// `account` and `time` say who changed it, and when.
#[derive(Serialize)]
pub struct ChangeObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    /// The account ID of the message's author.
    author: String,
    nick: &'a str,
    account: String,
    time: String,
    #[serde(flatten)]
    action: ActionKeys<'a>,
}

/// The further JSON keys of each kind of change.
#[derive(Serialize)]
#[serde(untagged)]
enum ActionKeys<'a> {
    Edit {
        text: &'a str,
        /// The new state, if the message is an alert.
        #[serde(skip_serializing_if = "Option::is_none")]
        alert: Option<Value>,
    },
    Delete {},
    /// `added` is false if the reaction was removed. `reactions` is the message's new, whole list.
    Reaction {
        emoji: &'a str,
        added: bool,
        reactions: Vec<ReactionObject<'a>>,
    },
}

impl<'a> ChangeObject<'a> {
    /// Describes the action that caused an update. Returns `None` if there is none to report.
    pub fn of(room: &'a str, update: &'a MessageUpdate) -> Option<Self> {
        let cause = update.cause.as_ref()?;
        let annotations = &update.annotations;
        let (kind, action) = match &cause.action {
            MessageAction::Edited => {
                let edit = annotations.edit.as_ref()?;
                let alert = edit
                    .extensions
                    .alert()
                    .map(|alert| alert_object(&alert, &annotations.reactions));
                ("edit", ActionKeys::Edit { text: &edit.text, alert })
            }
            MessageAction::Deleted => ("delete", ActionKeys::Delete {}),
            MessageAction::Reacted { emoji, added } => {
                let reactions = ReactionObject::list(&annotations.reactions);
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
        let action = match &self.action {
            ActionKeys::Edit { text, .. } => format!("edited a message to \"{text}\""),
            ActionKeys::Delete {} => "deleted a message".to_owned(),
            ActionKeys::Reaction { emoji, added: true, .. } => format!("reacted with {emoji}"),
            ActionKeys::Reaction { emoji, added: false, .. } => {
                format!("removed the reaction {emoji}")
            }
        };
        one_line(&format!("{}: {} {action}", self.room, self.nick))
    }
}

/// A warning that messages may have changed since they were printed, in ways that weren't reported.
#[derive(Serialize)]
pub struct StaleObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    /// The affected room, or `None` if any conversation may be affected.
    room: Option<&'a str>,
    /// The ID of the account whose deletion caused the warning, if any.
    erased: Option<String>,
}

impl<'a> StaleObject<'a> {
    pub fn of(room: Option<&'a str>, stale: &MessagesStale) -> Self {
        Self { kind: "stale", room, erased: stale.erased.map(|account| account.to_string()) }
    }

    /// The text form.
    pub const fn line(&self) -> &'static str {
        match self.erased {
            Some(_) => "an account was deleted with its messages and reactions",
            None => "some edits, deletions or reactions may have been missed",
        }
    }
}

/// The remarks that follow a message's text, such as `(reply to ann, edited, 👍 2)`. Returns `None`
/// if there are none. `listed` are the messages that are printed along with this one.
pub fn marks(message: &DetailedMessage, listed: &[DetailedMessage]) -> Option<String> {
    let mut marks = Vec::new();

    // An alert comes from a webhook, and pages a user group until someone acknowledges it with a
    // reaction.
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
        // A reply only has the account ID of its parent's author. Any listed message by that author
        // provides the name.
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

    // A poll's `notes` hold its votes, in the order of its options.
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

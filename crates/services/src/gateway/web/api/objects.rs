//! The JSON objects in which the HTTP API returns messages and changes to them. They have the same
//! keys as in the output of `chatty --json`.
//!
//! [`Message`] is a message in its current state, with its edits and reactions applied. [`Change`]
//! is one edit, deletion or reaction, as the event stream reports it. The other types are parts of
//! these two.
//!
//! The doc comments of these types and their fields appear in the OpenAPI description. In those of
//! `Message`, "it" is the message, and a flag that is "present if" something holds is left out of
//! the JSON when it is false.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Not;

use super::error::ApiError;
use super::lookup::inspect_as;
use super::polls::Poll;
use crate::gateway::web::WebGateway;
use chatty_archive::Timestamp;
use chatty_core::event::Body;
use chatty_core::id::AccountId;
use chatty_core::session::Line;
use chatty_core::types::alert::{AlertContent, acknowledgers};
use chatty_core::types::attention::RoomMention;
use chatty_core::types::content::Content;
use chatty_core::types::message::{self, MessageAction, MessageUpdate};
use chatty_core::types::message_link;
use chatty_core::types::strings::hex;
use schemars::JsonSchema;
use serde::Serialize;

/// The account for which some messages are converted, and what it knows about their authors.
pub(super) struct Audience {
    account: AccountId,
    external_authors: BTreeSet<AccountId>,
}

impl Audience {
    /// Looks up the messages' `authors` on behalf of `account`.
    pub(super) async fn new(
        gateway: &WebGateway,
        account: AccountId,
        mut authors: BTreeSet<AccountId>,
    ) -> Result<Self, ApiError> {
        let external_authors = inspect_as(gateway, account, move |view| {
            authors.retain(|author| view.is_external(*author));
            authors
        });
        Ok(Self { account, external_authors: external_authors.await? })
    }
}

/// A message in its current state.
#[derive(Serialize, JsonSchema)]
pub(super) struct Message {
    /// The room's name, or `@` and the other user's name for a direct message.
    room: String,
    /// Its ID.
    mid: String,
    /// Its position in the timeline. Keys sort as text.
    key: String,
    /// The author's name at the time.
    nick: String,
    /// The recipient of a direct message.
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<String>,
    text: String,
    #[schemars(extend("format" = "date-time"))]
    time: String,
    /// Whether the event stream has already delivered a message of this room that is over a second newer.
    pub(super) late: bool,
    /// The author's account ID.
    account: String,
    /// When it was last edited.
    #[schemars(extend("format" = "date-time"))]
    edited: Option<String>,
    /// The ID of the message that it replies to.
    reply_to: Option<String>,
    reactions: Vec<Reaction>,
    // The account ID of the author of `reply_to`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to_author: Option<String>,
    /// The ID of the first message of a reply's thread.
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<String>,
    // The account ID of the author of `thread`.
    #[serde(skip_serializing_if = "Option::is_none")]
    thread_author: Option<String>,
    /// The number of replies in the thread that it starts.
    #[serde(skip_serializing_if = "Option::is_none")]
    replies: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<File>,
    /// Present if a webhook or an app posted it.
    #[serde(skip_serializing_if = "Not::not")]
    bot: bool,
    /// Present if its author is a user of another chat, from which it was imported.
    #[serde(skip_serializing_if = "Not::not")]
    imported: bool,
    /// Present if its author is an external member.
    #[serde(skip_serializing_if = "Not::not")]
    external: bool,
    /// Present if it is a reply that the web app and the terminal show only in its thread.
    #[serde(skip_serializing_if = "Not::not")]
    thread_only: bool,
    /// `channel` or `here`, if it notifies the whole room.
    #[serde(skip_serializing_if = "Option::is_none")]
    room_mention: Option<&'static str>,
    /// Present if it is urgent.
    #[serde(skip_serializing_if = "Not::not")]
    urgent: bool,
    /// The users who must acknowledge it, if it is urgent.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    urgent_for: Vec<Recipient>,
    /// The user groups that it mentions. If it is urgent, one acknowledgement counts for a group.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    groups: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    poll: Option<Poll>,
    #[serde(skip_serializing_if = "Option::is_none")]
    preview: Option<Preview>,
    #[serde(skip_serializing_if = "Option::is_none")]
    forward: Option<Original>,
    /// Present if it says that a call has started.
    #[serde(skip_serializing_if = "Not::not")]
    call: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    alert: Option<Alert>,
    /// The labels of an app's buttons.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    buttons: Vec<String>,
}

/// An alert of a paging webhook. To acknowledge it, react with ✅.
#[derive(Serialize, JsonSchema)]
struct Alert {
    #[schemars(extend("enum" = ["firing", "acknowledged", "resolved"]))]
    state: &'static str,
    title: String,
    description: String,
    labels: BTreeMap<String, String>,
    /// A web address, or empty.
    source: String,
    /// A web address, or empty.
    runbook: String,
    /// When it began. It is null if only an acknowledgement ends it.
    started: Option<String>,
    // When the alert was resolved, if it has been.
    resolved: Option<String>,
    /// The user group that it pages.
    group: String,
    /// Whether nobody could be paged when it fired.
    unpaged: bool,
    /// The names of those who have acknowledged it.
    acknowledged_by: Vec<String>,
}

impl Alert {
    /// Converts an alert. `reactions` are those to its message, which show who has acknowledged it.
    fn new(content: AlertContent, reactions: &[message::Reaction]) -> Self {
        let state = content.state(reactions).as_str();
        let report = content.report;
        Self {
            state,
            title: report.title,
            description: report.description,
            labels: report.labels.into_iter().map(|label| (label.name, label.value)).collect(),
            source: report.source,
            runbook: report.runbook,
            started: report.started_ms.map(|ms| Timestamp(ms).to_string()),
            resolved: report.resolved_ms.map(|ms| Timestamp(ms).to_string()),
            group: content.group,
            unpaged: content.is_unpaged,
            acknowledged_by: acknowledgers(reactions).map(|(_, nick)| nick.clone()).collect(),
        }
    }
}

/// The message that a forward refers to, and the comment on it.
#[derive(Serialize, JsonSchema)]
struct Original {
    /// What follows `#` in its URL.
    link: String,
    mid: String,
    /// Its author's account ID.
    author: String,
    comment: String,
}

/// What the page of its first link says about itself.
#[derive(Serialize, JsonSchema)]
struct Preview {
    link: String,
    site: String,
    title: String,
    description: String,
}

// A user who must acknowledge an urgent message.
#[derive(Serialize, JsonSchema)]
struct Recipient {
    /// Their name at the time.
    nick: String,
    account: String,
    /// Whether they have reacted with ✅.
    acknowledged: bool,
    /// Whether neither they nor anyone in their group has.
    waiting: bool,
}

// The file that is attached to a message. Only an image or a video has a width and a height.
#[derive(Serialize, JsonSchema)]
struct File {
    name: String,
    size: u64,
    /// Its media type.
    r#type: String,
    /// Its BLAKE3 hash.
    hash: String,
    width: Option<u32>,
    height: Option<u32>,
    caption: String,
}

// All reactions to a message with one emoji.
#[derive(Serialize, JsonSchema)]
struct Reaction {
    emoji: String,
    count: usize,
    /// The first ten users.
    nicks: Vec<String>,
}

fn convert_reactions(reactions: Vec<message::Reaction>) -> Vec<Reaction> {
    reactions
        .into_iter()
        .map(|reaction| Reaction {
            count: reaction.count(),
            emoji: reaction.emoji,
            nicks: reaction.users.into_iter().map(|(_, nick)| nick).collect(),
        })
        .collect()
}

impl Message {
    /// Converts a timeline entry, or returns `None` if the entry is not a message.
    ///
    /// For a direct message, `room` is ignored. The conversation is named after the user with whom
    /// `reader` is talking.
    pub(super) fn of(entry: &Line, room: &str, audience: &Audience) -> Option<Self> {
        let reader = audience.account;
        let event = &entry.event;
        let (room, nick, to, text) = match event.body()? {
            Body::Msg(body) => (room.to_owned(), body.nick, None, body.text),
            Body::Direct(body) => {
                let other = if event.actor == reader { &body.to_nick } else { &body.nick };
                (format!("@{other}"), body.nick, Some(body.to_nick), body.text)
            }
            _ => return None,
        };

        // `attention` says whom the message notifies, and how.
        let details = event.details();
        let recipient = |(account, nick): &(AccountId, String)| Recipient {
            nick: nick.clone(),
            account: account.to_string(),
            acknowledged: details.is_acknowledged_by(*account),
            waiting: details.awaits_acknowledgement(*account),
        };
        let urgent_for = details.attention.urgent_for.iter().map(recipient).collect();
        let attention = details.attention;
        let reply = details.reply;

        // The annotations are what has happened to the message since: edits, reactions and so on.
        let annotations = details.annotations.unwrap_or_default();
        let file = details.file.map(|file| File {
            caption: file.caption(&text).to_owned(),
            hash: hex::encode(&file.hash),
            width: file.dimensions.map(|size| size.width),
            height: file.dimensions.map(|size| size.height),
            size: file.size,
            name: file.name,
            r#type: file.media_type,
        });

        // The content is the text, parsed according to the message's kind, such as a forward.
        let content = event.content()?;
        let alert =
            details.extensions.alert().map(|alert| Alert::new(alert, &annotations.reactions));
        let forward = match content {
            Content::Forward { original, comment } => Some(Original {
                link: message_link::format(original),
                mid: original.mid.to_string(),
                author: original.account.to_string(),
                comment: comment.to_owned(),
            }),
            Content::Text(_) | Content::Poll(_) | Content::Call | Content::Alert { .. } => None,
        };

        let poll = Poll::of(event, &annotations.notes);
        let preview = annotations.notes.preview.map(|page| Preview {
            link: page.link,
            site: page.site,
            title: page.title,
            description: page.description,
        });

        let group_names = attention.groups.iter().map(|group| group.name.clone());
        let groups = group_names.filter(|name| !name.is_empty()).collect();
        let room_mention = attention
            .room_mention
            .map(|mention| if mention == RoomMention::Here { "here" } else { "channel" });
        let edited_ms = annotations.edit.and_then(|edit| edit.edited_ms());

        Some(Self {
            call: content == Content::Call,
            alert,
            forward,
            buttons: details.buttons.into_iter().map(|button| button.label).collect(),
            poll,
            preview,
            groups,
            room,
            mid: event.mid.to_string(),
            key: entry.key().to_string(),
            nick,
            to,
            text,
            time: Timestamp(event.wall_ms).to_string(),
            late: false,
            account: event.actor.to_string(),
            edited: edited_ms.map(|ms| Timestamp(ms).to_string()),
            reply_to: reply.map(|reply| reply.parent.mid.to_string()),
            reactions: convert_reactions(annotations.reactions),
            reply_to_author: reply.map(|reply| reply.parent.author.to_string()),
            thread: reply.map(|reply| reply.root.mid.to_string()),
            thread_author: reply.map(|reply| reply.root.author.to_string()),
            replies: Some(annotations.replies).filter(|replies| *replies > 0),
            file,
            bot: event.actor.is_bot(),
            imported: event.actor.is_imported(),
            external: audience.external_authors.contains(&event.actor),
            thread_only: attention.is_thread_only,
            room_mention,
            urgent: attention.is_urgent(),
            urgent_for,
        })
    }
}

/// An edit, a deletion or a reaction.
#[derive(Serialize, JsonSchema)]
pub(super) struct Change {
    #[schemars(extend("enum" = ["edit", "delete", "reaction"]))]
    pub(super) r#type: &'static str,
    room: String,
    /// The message's ID.
    mid: String,
    /// The account ID of the message's author.
    author: String,
    /// Who made the change.
    nick: String,
    account: String,
    #[schemars(extend("format" = "date-time"))]
    time: String,
    /// The new text of an edit.
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    alert: Option<Alert>,
    #[serde(skip_serializing_if = "Option::is_none")]
    emoji: Option<String>,
    /// Whether the reaction was added or removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    added: Option<bool>,
    /// All of the message's reactions now.
    #[serde(skip_serializing_if = "Option::is_none")]
    reactions: Option<Vec<Reaction>>,
}

impl Change {
    /// Converts an update, or returns `None` if it is not an edit, a deletion or a reaction.
    pub(super) fn of(update: MessageUpdate, room: String) -> Option<Self> {
        // The cause says who did what. An update without one, such as a new reply count, has
        // nothing to report.
        let cause = update.cause?;
        let annotations = update.annotations;

        // A deletion has only the fields that all changes share, so the other kinds start from it.
        let deletion = Self {
            r#type: "delete",
            room,
            mid: update.message.mid.to_string(),
            author: update.message.account.to_string(),
            nick: cause.nick,
            account: cause.account.to_string(),
            time: Timestamp(cause.time_ms).to_string(),
            text: None,
            alert: None,
            emoji: None,
            added: None,
            reactions: None,
        };

        Some(match cause.action {
            MessageAction::Deleted => deletion,
            MessageAction::Edited => {
                let edit = annotations.edit?;
                let alert =
                    edit.extensions.alert().map(|alert| Alert::new(alert, &annotations.reactions));
                Self { r#type: "edit", text: Some(edit.text), alert, ..deletion }
            }
            MessageAction::Reacted { emoji, added } => Self {
                r#type: "reaction",
                emoji: Some(emoji),
                added: Some(added),
                reactions: Some(convert_reactions(annotations.reactions)),
                ..deletion
            },
            _ => return None,
        })
    }
}

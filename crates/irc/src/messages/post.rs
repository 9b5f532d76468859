//! Converts the items that a session receives from the server into [`Post`]s.
//!
//! A post describes something that is shown in a conversation, such as a message, an edit or a
//! reaction. It is the same for every client. The `render` module turns it into one client's lines.

use chatty_protocol::event::{Body, Identity};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::apps::PrivateReply;
use chatty_protocol::features::members::lookup::User;
use chatty_protocol::features::timeline::signals::{Signal, SignalReceived};
use chatty_protocol::features::timeline::typing::Typing;
use chatty_protocol::id::{AccountId, Mid, RoomId};
use chatty_protocol::session::{Item, Line, RawUpdate};
use chatty_protocol::time::Key;
use chatty_protocol::types::message::{MessageAction, MessageRef, MessageUpdate};
use chatty_protocol::types::message_style::Manner;

use super::render::Cache;
use super::{formatting, msgid};
use crate::line::{TAGS_BYTES_MAX, parse_tags};
use crate::names;

/// The stored tag with the text as an IRC client sent it, if the stored text differs.
pub(super) const ORIGINAL_TAG: &str = "original";
/// The tags that name the message that is replied or reacted to. Clients know one or the other.
pub(super) const REPLY_TAGS: [&str; 2] = ["+draft/reply", "+reply"];
pub(super) const REACT_TAG: &str = "+draft/react";
pub(super) const UNREACT_TAG: &str = "+draft/unreact";
pub(super) const TYPING_TAG: (&str, &str) = ("+typing", "active");

/// A message, or something else that a user did in a conversation.
#[derive(Debug)]
pub(crate) struct Post {
    pub(super) room: RoomId,
    pub(super) author: Author,
    /// The recipient of a direct message and their nick, if the item names them.
    pub(super) recipient: Option<(AccountId, String)>,
    /// Its ID and its time in Unix milliseconds. A typing indicator has neither.
    pub(super) stamp: Option<(Mid, u64)>,
    /// A message's position.
    pub(super) key: Option<Key>,
    /// Its client-only tags.
    pub(super) tags: Vec<(String, String)>,
    pub(super) content: Content,
    pub(super) cache: Cache,
}

/// The user that a post is from.
#[derive(Debug)]
pub(super) struct Author {
    pub(super) account: AccountId,
    /// Their `nick!user@host`.
    pub(super) source: String,
    pub(super) login: Option<String>,
    pub(super) is_bot: bool,
}

/// The kind of a post. All texts are IRC's text, and safe to send.
#[derive(Debug)]
pub(super) enum Content {
    /// A message, and its identity if it has a file to link to.
    Text(Manner, String, Option<Identity>),
    /// A CTCP request or reply, without its delimiters.
    Ctcp { is_reply: bool, text: String },
    /// Only tags, and possibly a notice for clients that get no tags.
    Tags(Option<String>),
    /// A deleted message, and a notice for clients that can't remove it.
    Deletion(MessageRef, String),
    /// Why the author is about to delete a message.
    DeletionReason(MessageRef, String),
}

impl Post {
    /// The posts that an item contains. `user` looks up the users that the item refers to.
    pub(crate) fn all_of(item: &Item, user: &impl Fn(AccountId) -> User) -> Vec<Self> {
        match item {
            Item::Event(shown) => Self::of_message(&shown.line, user).into_iter().collect(),
            Item::Page(page) => {
                page.lines.iter().filter_map(|line| Self::of_message(line, user)).collect()
            }
            Item::Fact(update) => Self::of_update(update, user).into_iter().collect(),
            _ => Vec::new(),
        }
    }

    fn new(room: RoomId, author: Author, stamp: Option<(Mid, u64)>, content: Content) -> Self {
        let tags = Vec::new();
        let cache = Cache::default();
        Self { room, author, recipient: None, stamp, key: None, tags, content, cache }
    }

    fn of_message(message: &Line, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        let event = &message.event;
        let (name, text, recipient) = match event.body()? {
            Body::Msg(body) => (body.nick, body.text, None),
            Body::Direct(body) => {
                let recipient = user(body.to);
                let name = if recipient.online { recipient.nick } else { body.to_nick };
                (body.nick, body.text, Some((body.to, names::nick(&name))))
            }
            _ => return None,
        };

        let manner = event.trailing_fields().manner;
        let details = event.details();
        let (manner, text) =
            manner.unmarked(&text).map_or((Manner::Said, &*text), |unmarked| (manner, unmarked));
        let mut tags = client_tags(&details.tags);

        let mut text =
            original_text(&details.tags, text).unwrap_or_else(|| formatting::from_stored(text));
        if event.actor.is_webhook() {
            text = formatting::from_markdown(&text);
        }

        if let Some(parent) = details.reply.map(|reply| reply.parent) {
            // Few clients show replies, so IRC users address each other by name.
            if details.tags.is_empty() && manner == Manner::Said && recipient.is_none() {
                let nick = nick_of(&user(parent.author).nick, parent.author);
                if parent.author != event.actor && !text.contains(&nick) {
                    text = format!("{nick}: {text}");
                }
            }
            tags.retain(|(key, _)| !REPLY_TAGS.contains(&key.as_str()));
            tags.extend(reply_tags(parent));
        }
        let content = Content::Text(manner, text, details.file.and(message.identity()));

        // Use the time of the message's position, so that times are in the order of the history.
        let stamp = Some((event.mid, event.hlc.ms()));
        let post = Self::new(event.room, Author::new(user(event.actor), &name), stamp, content);
        Some(Self { recipient, key: Some(message.key()), tags, ..post })
    }

    fn of_update(update: &RawUpdate, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        if let Some(typing) = Typing::read(update) {
            let author = Author::new(user(typing.account), &typing.nick);
            let tags = vec![(TYPING_TAG.0.into(), TYPING_TAG.1.into())];
            let post = Self::new(typing.room, author, None, Content::Tags(None));
            return Some(Self { tags, ..post });
        }

        if let Some(reply) = PrivateReply::read(update).filter(|reply| !reply.text.is_empty()) {
            let text = format!("(only you can see this) {}", formatting::from_stored(&reply.text));
            let author = Author::new(user(reply.app), &reply.nick);
            let content = Content::Text(Manner::Notice, text, None);
            return Some(Self::new(reply.room, author, None, content));
        }

        match SignalReceived::read(update) {
            Some(received) => Some(Self::of_signal(received, user)),
            None => Self::of_message_update(MessageUpdate::read(update)?, user),
        }
    }

    fn of_signal(received: SignalReceived, user: &impl Fn(AccountId) -> User) -> Self {
        let SignalReceived { room, from, nick, to, mid, time_ms, signal } = received;
        let one_line = |text: &str| text.replace(char::is_control, "");
        let (tags, content) = match signal {
            Signal::Tags(tags) => (client_tags(&tags), Content::Tags(None)),
            Signal::Ctcp { is_reply, text } => {
                (Vec::new(), Content::Ctcp { is_reply, text: one_line(&text) })
            }
            Signal::DeletionReason(message, text) => {
                (Vec::new(), Content::DeletionReason(message, one_line(&text)))
            }
        };
        let recipient = to.map(|to| (to, names::nick(&user(to).nick)));
        let post = Self::new(room, Author::new(user(from), &nick), Some((mid, time_ms)), content);
        Self { recipient, tags, ..post }
    }

    /// The post for an edit, a deletion or a reaction.
    fn of_message_update(update: MessageUpdate, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        let cause = update.cause?;
        let message = MessageRef::from(update.message);
        let writer = nick_of(&user(message.author).nick, message.author);
        let is_own = message.author == cause.account;
        let which =
            if is_own { "their message".into() } else { format!("a message from {writer}") };

        let mut tags = Vec::from(reply_tags(message));
        let content = match cause.action {
            MessageAction::Edited => {
                let edit = update.annotations.edit?;
                // Each piece of a streamed answer would repeat all before it.
                let is_complete = edit.extensions.layout().is_some() || !edit.buttons.is_empty();
                if edit.extensions.is_streamed() && !is_complete {
                    return None;
                }
                let text = formatting::from_stored(&edit.text);
                Content::Text(Manner::Notice, format!("edited {which}: {text}"), None)
            }
            MessageAction::Deleted => {
                tags.clear();
                Content::Deletion(message, format!("deleted {which}"))
            }
            MessageAction::Reacted { emoji, added } => {
                let notice = format!("reacted with {} to {which}", formatting::from_stored(&emoji));
                let tag = if added { REACT_TAG } else { UNREACT_TAG };
                tags.push((tag.into(), emoji));
                Content::Tags(added.then_some(notice))
            }
            _ => return None,
        };

        let room = update.message.room;
        let is_to_writer = !is_own && room == RoomId::direct(cause.account, message.author);
        let author = Author::new(user(cause.account), &cause.nick);
        let post = Self::new(room, author, Some((cause.mid, cause.time_ms)), content);
        Some(Self { recipient: is_to_writer.then_some((message.author, writer)), tags, ..post })
    }
}

impl Author {
    /// `name` is the name that the user had when they posted.
    fn new(user: User, name: &str) -> Self {
        Self {
            account: user.account,
            source: names::source(&plain_name(name, user.account), user.account),
            login: user.login.as_deref().map(names::nick),
            is_bot: user.profile.bot || user.account.is_bot(),
        }
    }

    pub(super) fn nick(&self) -> &str {
        self.source.split('!').next().unwrap_or_default()
    }
}

/// The text as an IRC client sent it, if the message's tags have it. It only counts while it
/// matches the stored text that other clients show, so an edit makes it obsolete.
fn original_text(tags: &str, stored: &str) -> Option<String> {
    let (_, original) = parse_tags(tags).find(|(key, _)| key == ORIGINAL_TAG)?;
    let original = formatting::sanitize(&original);
    if formatting::to_stored(&original) == stored { Some(original) } else { None }
}

/// A name as one word. Webhooks and imported authors can have a user's name, so they are marked.
fn plain_name(name: &str, account: AccountId) -> String {
    let name = name.replace(|c: char| c.is_whitespace() || c.is_control(), "_");
    if account.is_webhook() {
        name + "[bot]"
    } else if account.is_imported() {
        name + "[imported]"
    } else {
        name
    }
}

fn nick_of(name: &str, account: AccountId) -> String {
    names::nick(&plain_name(name, account))
}

fn reply_tags(parent: MessageRef) -> [(String, String); 2] {
    REPLY_TAGS.map(|key| (key.into(), msgid::format(parent)))
}

/// The client-only tags in a list, as far as they fit in a client's share of a line.
fn client_tags(tags: &str) -> Vec<(String, String)> {
    let mut bytes = 0;
    let fitting = tags.split(';').filter(|tag| tag.starts_with('+')).take_while(|tag| {
        bytes += tag.len() + 1;
        bytes < TAGS_BYTES_MAX
    });
    // A valid tag has its spaces and line endings escaped. Escaping them now would make the tag
    // longer than was counted, so such a tag is dropped.
    fitting.filter(|tag| !tag.contains([' ', '\r', '\n'])).flat_map(parse_tags).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn imported_author_cannot_pass_for_a_user() {
        let accounts = [AccountId::new(7), AccountId::imported("slack", "U1")];
        assert_eq!(accounts.map(|account| nick_of("ann", account)), ["ann", "ann[imported]"]);
    }
}

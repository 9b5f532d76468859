//! Converts the items that a session receives from the server into [`Post`]s.
//!
//! A post describes something that is shown in a conversation, such as a message, an edit or a
//! reaction. It is the same for every client. The `render` module turns it into one client's lines.
//!
//! Posts come from messages, from updates such as edits, and from *signals*, which IRC clients send
//! each other and servers never store. A post can have *client tags*: IRC tags whose keys start
//! with `+`, and which pass from one client to the others. A message from IRC is stored with its
//! tags.
//!
//! *IRC text* has IRC's formatting codes, whereas *stored text* has Markdown.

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

use super::alerts::AlertState;
use super::render::Cache;
use super::{formatting, msgid};
use crate::line::{TAGS_BYTES_MAX, parse_tags};
use crate::names;

/// The tag in which a message stores the IRC text that its author sent, if the stored text differs.
/// It lets other IRC clients see formatting that Markdown lacks, such as colors.
pub(super) const ORIGINAL_TAG: &str = "original";
/// The tags that name the message that is replied or reacted to. Clients know one or the other.
pub(super) const REPLY_TAGS: [&str; 2] = ["+draft/reply", "+reply"];
pub(super) const REACT_TAG: &str = "+draft/react";
pub(super) const UNREACT_TAG: &str = "+draft/unreact";
pub(super) const TYPING_TAG: &str = "+typing";
/// The value of [`TYPING_TAG`] while the user is typing.
pub(super) const TYPING_ACTIVE: &str = "active";

/// A message, or something else that a user did in a conversation.
#[derive(Debug)]
pub(crate) struct Post {
    pub(super) room: RoomId,
    pub(super) author: Author,
    /// The recipient in a direct conversation, if the item names them.
    pub(super) recipient: Option<Recipient>,
    /// The post's ID and time. A typing indicator and an app's private reply have none.
    pub(super) stamp: Option<Stamp>,
    /// The position in the room's timeline. Only a stored message has one.
    pub(super) key: Option<Key>,
    /// The keys and unescaped values of the client tags.
    pub(super) tags: Vec<(String, String)>,
    pub(super) content: Content,
    /// The alert's state, if the post is an alert or an edit of one.
    pub(super) alert: Option<AlertState>,
    /// The rendered lines, which clients with the same capabilities share.
    pub(super) cache: Cache,
}

/// The user that a post is from.
#[derive(Debug)]
pub(super) struct Author {
    pub(super) account: AccountId,
    /// Their `nick!user@host`.
    pub(super) source: String,
    /// The name that they log in with, escaped like a nick. `None` if they have not registered.
    pub(super) login: Option<String>,
    pub(super) is_bot: bool,
}

/// The user that a post in a direct conversation is addressed to.
#[derive(Debug)]
pub(super) struct Recipient {
    pub(super) account: AccountId,
    pub(super) nick: String,
}

/// The ID and the time of a post.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stamp {
    pub(super) mid: Mid,
    /// The time in Unix milliseconds.
    pub(super) time_ms: u64,
}

/// What a post shows. All texts are IRC text, without control characters that could harm a client.
#[derive(Debug)]
pub(super) enum Content {
    /// A message, or a notice that stands for something that IRC lacks, such as an edit. If the
    /// message has a file, `file_link` identifies the message for a link to the web app.
    Text { manner: Manner, text: String, file_link: Option<Identity> },
    /// A client-to-client (CTCP) request or reply, such as `VERSION`, without its delimiters.
    Ctcp { is_reply: bool, text: String },
    /// Nothing but the post's tags. A client that can't receive tags gets `notice`, if there is
    /// one.
    Tags { notice: Option<String> },
    /// The deletion of `message`. A client that can't remove messages gets `notice`.
    Deletion { message: MessageRef, notice: String },
    /// The reason why the post's author is about to delete `message`.
    DeletionReason { message: MessageRef, reason: String },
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

    fn new(room: RoomId, author: Author, stamp: Option<Stamp>, content: Content) -> Self {
        let tags = Vec::new();
        let cache = Cache::default();
        Self { room, author, recipient: None, stamp, key: None, tags, content, alert: None, cache }
    }

    /// The post for a timeline entry, or `None` if the entry is not a message.
    fn of_message(entry: &Line, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        let event = &entry.event;
        let (author_name, marked_text, recipient) = match event.body()? {
            Body::Msg(body) => (body.nick, body.text, None),
            Body::Direct(body) => {
                // Use the recipient's current name if they are online, or else the stored one.
                let to = user(body.to);
                let to_name = if to.online { to.nick } else { body.to_nick };
                let recipient = Recipient { account: body.to, nick: names::nick(&to_name) };
                (body.nick, body.text, Some(recipient))
            }
            _ => return None,
        };

        // An action or a notice is stored with a prefix, such as `/me `. If the text lacks the
        // prefix, it is an ordinary message (`Manner::Said`).
        let stored_manner = event.trailing_fields().manner;
        let (manner, stored_text) = match stored_manner.unmarked(&marked_text) {
            Some(unmarked) => (stored_manner, unmarked),
            None => (Manner::Said, &*marked_text),
        };

        let details = event.details();
        let mut tags = parse_client_tags(&details.tags);
        let mut text = original_text(&details.tags, stored_text)
            .unwrap_or_else(|| formatting::from_stored(stored_text));
        if event.actor.is_webhook() {
            text = formatting::from_markdown(&text);
        }

        if let Some(parent) = details.reply.map(|reply| reply.parent) {
            // Few IRC clients show replies, so put the parent's author in front, as IRC users do
            // themselves: `bob: yes`. A reply from IRC always has tags, and is left as it is.
            let is_from_irc = !details.tags.is_empty();
            if !is_from_irc && manner == Manner::Said && recipient.is_none() {
                let nick = nick_of(&user(parent.author).nick, parent.author);
                if parent.author != event.actor && !text.contains(&nick) {
                    text = format!("{nick}: {text}");
                }
            }
            tags.retain(|(key, _)| !REPLY_TAGS.contains(&key.as_str()));
            tags.extend(reply_tags(parent));
        }

        let file_link = if details.file.is_some() { entry.identity() } else { None };
        let content = Content::Text { manner, text, file_link };

        // Use the time of the message's position, so that times are in the order of the history.
        let stamp = Stamp { mid: event.mid, time_ms: event.hlc.ms() };
        let author = Author::new(user(event.actor), &author_name);
        let post = Self::new(event.room, author, Some(stamp), content);
        let message = MessageRef::new(event.actor, event.mid);
        let alert = AlertState::of_message(message, &details.extensions);
        Some(Self { recipient, key: Some(entry.key()), tags, alert, ..post })
    }

    /// The post for a feature's update, or `None` if the update shows nothing in a conversation.
    fn of_update(update: &RawUpdate, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        if let Some(typing) = Typing::read(update) {
            let author = Author::new(user(typing.account), &typing.nick);
            let tags = vec![(TYPING_TAG.into(), TYPING_ACTIVE.into())];
            let post = Self::new(typing.room, author, None, Content::Tags { notice: None });
            return Some(Self { tags, ..post });
        }

        // An app's reply with no text only removes an earlier reply, which IRC can't do.
        if let Some(reply) = PrivateReply::read(update).filter(|reply| !reply.text.is_empty()) {
            let text = format!("(only you can see this) {}", formatting::from_stored(&reply.text));
            let author = Author::new(user(reply.app), &reply.nick);
            let content = Content::Text { manner: Manner::Notice, text, file_link: None };
            return Some(Self::new(reply.room, author, None, content));
        }

        match SignalReceived::read(update) {
            Some(received) => Some(Self::of_signal(received, user)),
            None => Self::of_message_update(MessageUpdate::read(update)?, user),
        }
    }

    fn of_signal(received: SignalReceived, user: &impl Fn(AccountId) -> User) -> Self {
        let SignalReceived { room, from, nick, to, mid, time_ms, signal } = received;
        let without_controls = |text: &str| text.replace(char::is_control, "");
        let (tags, content) = match signal {
            Signal::Tags(tags) => (parse_client_tags(&tags), Content::Tags { notice: None }),
            Signal::Ctcp { is_reply, text } => {
                (Vec::new(), Content::Ctcp { is_reply, text: without_controls(&text) })
            }
            Signal::DeletionReason(message, reason) => {
                (Vec::new(), Content::DeletionReason { message, reason: without_controls(&reason) })
            }
        };

        let recipient =
            to.map(|account| Recipient { account, nick: names::nick(&user(account).nick) });
        let author = Author::new(user(from), &nick);
        let post = Self::new(room, author, Some(Stamp { mid, time_ms }), content);
        Self { recipient, tags, ..post }
    }

    /// The post for an edit, a deletion or a reaction, or `None` if there is nothing to report. The
    /// post's author is the user who acted. The *writer* is the author of the affected message.
    fn of_message_update(update: MessageUpdate, user: &impl Fn(AccountId) -> User) -> Option<Self> {
        let cause = update.cause?;
        let message = MessageRef::from(update.message);
        let writer_nick = nick_of(&user(message.author).nick, message.author);
        let is_by_writer = message.author == cause.account;
        let which_message = if is_by_writer {
            "their message".into()
        } else {
            format!("a message from {writer_nick}")
        };

        let mut tags = Vec::from(reply_tags(message));
        let mut alert = None;
        let content = match cause.action {
            MessageAction::Edited => {
                let edit = update.annotations.edit?;
                alert = AlertState::of(message, &edit.extensions);

                // An app streams an answer as a series of edits, each with the whole text so far.
                // Show only the complete answer, which has a layout or buttons.
                let is_complete = edit.extensions.layout().is_some() || !edit.buttons.is_empty();
                if edit.extensions.is_streamed() && !is_complete && alert.is_none() {
                    return None;
                }
                let new_text = formatting::from_stored(&edit.text);
                let text = format!("edited {which_message}: {new_text}");
                Content::Text { manner: Manner::Notice, text, file_link: None }
            }
            MessageAction::Deleted => {
                tags.clear();
                Content::Deletion { message, notice: format!("deleted {which_message}") }
            }
            MessageAction::Reacted { emoji, added } => {
                let notice =
                    format!("reacted with {} to {which_message}", formatting::from_stored(&emoji));
                let tag = if added { REACT_TAG } else { UNREACT_TAG };
                tags.push((tag.into(), emoji));
                Content::Tags { notice: added.then_some(notice) }
            }
            _ => return None,
        };

        // The update names no recipient. But if one user of a direct conversation has acted on the
        // other's message, the recipient must be the writer.
        let room = update.message.room;
        let is_to_writer = !is_by_writer && room == RoomId::direct(cause.account, message.author);
        let recipient =
            is_to_writer.then_some(Recipient { account: message.author, nick: writer_nick });

        let author = Author::new(user(cause.account), &cause.nick);
        let stamp = Stamp { mid: cause.mid, time_ms: cause.time_ms };
        let post = Self::new(room, author, Some(stamp), content);
        Some(Self { recipient, tags, alert, ..post })
    }
}

impl Author {
    /// `name` is the name that the user had when they posted.
    fn new(user: User, name: &str) -> Self {
        Self {
            account: user.account,
            source: names::source(&display_name(name, user.account), user.account),
            login: user.login.as_deref().map(names::nick),
            is_bot: user.profile.bot || user.account.is_bot(),
        }
    }

    pub(super) fn nick(&self) -> &str {
        self.source.split('!').next().unwrap_or_default()
    }
}

/// The IRC text that a message's author sent, if `tags` has it. It is only used while it matches
/// the `stored` text that other kinds of clients show, so an edit makes it obsolete.
fn original_text(tags: &str, stored: &str) -> Option<String> {
    let (_, original) = parse_tags(tags).find(|(key, _)| key == ORIGINAL_TAG)?;
    let original = formatting::sanitize(&original);
    if formatting::to_stored(&original) == stored { Some(original) } else { None }
}

/// An author's name as one word. A webhook or an imported author can have the same name as a user,
/// so theirs gets a suffix.
fn display_name(name: &str, account: AccountId) -> String {
    let name = name.replace(|c: char| c.is_whitespace() || c.is_control(), "_");
    if account.is_webhook() {
        name + "[bot]"
    } else if account.is_imported() {
        name + "[imported]"
    } else {
        name
    }
}

/// The nick under which IRC shows an author.
fn nick_of(name: &str, account: AccountId) -> String {
    names::nick(&display_name(name, account))
}

/// The tags by which a reply, an edit or a reaction refers to the message `parent`.
fn reply_tags(parent: MessageRef) -> [(String, String); 2] {
    REPLY_TAGS.map(|key| (key.into(), msgid::format(parent)))
}

/// Parses the client tags in an escaped list of tags. Once they reach the length that IRC allows
/// for a client's tags, the rest are dropped.
fn parse_client_tags(tags: &str) -> Vec<(String, String)> {
    let mut parsed = Vec::new();
    let mut bytes = 0;
    for tag in tags.split(';').filter(|tag| tag.starts_with('+')) {
        // Each tag is followed by a separator.
        bytes += tag.len() + 1;
        if bytes >= TAGS_BYTES_MAX {
            break;
        }

        // A valid tag has its spaces and line endings escaped. Escaping them now would make the tag
        // longer than was counted, so such a tag is dropped.
        if !tag.contains([' ', '\r', '\n']) {
            parsed.extend(parse_tags(tag));
        }
    }
    parsed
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

//! Turns a [`Post`], such as a message or a reaction, into IRC lines for one client.
//!
//! The lines depend on the client's *capabilities*, which are the extensions of IRC that it has
//! enabled. For example, a reaction is a `TAGMSG` for a client that can receive tags, and a
//! `NOTICE` for any other. Each line names a *target*: the channel or nick that the post is
//! addressed to.
//!
//! A text that is long or has line breaks is split into [`Part`]s, one for each IRC line. A client
//! that supports *multiline batches* gets them between `BATCH +name` and `BATCH -name`, and can
//! join them again. The other kind of batch here is a *history batch*, which groups earlier
//! messages.
//!
//! In a busy room, many clients get exactly the same bytes. [`Post::shared_lines`] renders those
//! once, and keeps them in the post's [`Cache`].

use std::sync::OnceLock;

use chatty_protocol::event::Identity;
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::message_style::Manner;

use super::formatting::CONCAT;
use super::msgid;
use super::multiline::{CONCAT_TAG, MULTILINE};
use super::post::{Content, Post};
use crate::capabilities::Cap;
use crate::client::{Client, timestamp};
use crate::line::Message;

/// The most lines that one message becomes. In a longer message, the last of them says how many are
/// left out.
const LINES_MAX: usize = 100;
/// The capabilities that decide which tags a message's lines have. Outside a batch, the lines
/// depend on no others.
const TAG_CAPS: [Cap; 3] = [Cap::ServerTime, Cap::AccountTag, Cap::MessageTags];
/// What precedes and what follows the text of an action, which is IRC's `/me`.
const ACTION_DELIMITERS: (&str, &str) = ("\x01ACTION ", "\x01");
/// The least space that a part's text is given, however much of the line the names take.
const PART_BYTES_MIN: usize = 64;

/// Why a post is written to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The post answers the client's current command, and so gets that command's label.
    Reply,
    /// The post is not itself a reply to a command.
    Independent,
}

/// A message's rendered lines, which connections share. It is filled on demand.
#[derive(Debug, Default)]
pub(super) struct Cache(OnceLock<Box<Renderings>>);

/// The ways in which a message has been rendered so far.
#[derive(Debug, Default)]
struct Renderings {
    /// The target in all of the lines, which is that of the first client. Just after a room was
    /// renamed, other clients may know it under a different name.
    target: String,
    /// Whether the message fits in a single line, so that no client needs a multiline batch.
    is_one_line: OnceLock<bool>,
    /// The bytes for each combination of [`TAG_CAPS`]. The index has one bit for each capability.
    lines: [OnceLock<Vec<u8>>; 1 << TAG_CAPS.len()],
}

/// A part of a text that fits in one IRC line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Part<'a> {
    text: &'a str,
    /// Whether this part continues the previous one, without a line break between them.
    continues: bool,
}

impl Post {
    /// The rendered lines of a stored message, from the cache. Returns `None` if the caller must
    /// use [`Self::write`] instead: if the post is not a stored message, the cache is for another
    /// target, or the client needs a multiline batch.
    pub(super) fn shared_lines(&self, client: &Client, target: &str) -> Option<&[u8]> {
        // Only a stored message has a key.
        self.key?;

        let Cache(cache) = &self.cache;
        let renderings = cache.get_or_init(|| {
            Box::new(Renderings { target: target.into(), ..Renderings::default() })
        });
        if renderings.target != target {
            return None;
        }
        if supports_multiline(client) {
            let is_one_line =
                *renderings.is_one_line.get_or_init(|| self.lines(client, target, None).len() == 1);
            if !is_one_line {
                return None;
            }
        }

        let index = TAG_CAPS.iter().fold(0, |bits, cap| 2 * bits + usize::from(client.has(*cap)));
        Some(renderings.lines[index].get_or_init(|| {
            let mut bytes = Vec::new();
            for line in self.lines(client, target, None) {
                line.render(&mut bytes);
            }
            bytes
        }))
    }

    /// Adds the post's lines to a client's output. `history_batch` is the name of the history batch
    /// that they belong to, if any.
    pub(super) fn write(
        &self,
        client: &mut Client,
        target: &str,
        history_batch: Option<&str>,
        purpose: Purpose,
    ) {
        let mut lines = self.lines(client, target, None);
        let is_multiline = lines.len() > 1 && supports_multiline(client) && self.can_be_multiline();
        if is_multiline {
            let name = client.out.new_batch();
            lines = self.lines(client, target, Some(&name));
        }

        let mut reply_start = client.out.len();
        let count = lines.len();
        for (index, mut line) in lines.into_iter().enumerate() {
            // Of a multiline batch, only the opening and closing lines belong to the history batch.
            let is_last = index + 1 == count;
            let is_outermost = !is_multiline || index == 0 || is_last;
            if is_outermost && let Some(batch) = history_batch {
                line = line.tag("batch", batch);
            }
            client.out.send(&line);

            // A whole multiline batch is one reply. Otherwise each line is a reply of its own.
            if purpose == Purpose::Reply && (is_last || !is_multiline) {
                client.out.mark_reply(reply_start);
                reply_start = client.out.len();
            }
        }
    }

    /// Whether a multiline batch can carry the post: an ordinary message or a notice, but no
    /// action.
    const fn can_be_multiline(&self) -> bool {
        matches!(self.content, Content::Text { manner: Manner::Said | Manner::Notice, .. })
    }

    /// The post's lines for a client. If `multiline_batch` is given, a text becomes a multiline
    /// batch with that name.
    fn lines(&self, client: &Client, target: &str, multiline_batch: Option<&str>) -> Vec<Message> {
        match &self.content {
            Content::Text { manner, text, file_link } => {
                let link = file_link.and_then(|message| link(client, message)).unwrap_or_default();
                self.text_lines(client, target, *manner, &format!("{text}{link}"), multiline_batch)
            }
            Content::Ctcp { is_reply, text } => {
                let line = self.first_line(client, if *is_reply { "NOTICE" } else { "PRIVMSG" });
                vec![line.param(target).text(format!("\x01{text}\x01"))]
            }
            Content::Tags { .. } if client.has(Cap::MessageTags) => {
                vec![self.first_line(client, "TAGMSG").param(target)]
            }
            Content::Tags { notice: Some(notice) } => {
                vec![self.line(client, "NOTICE").param(target).text(notice)]
            }
            Content::Deletion { .. } => {
                let no_reason = "";
                self.deletion_line(client, target, no_reason).into_iter().collect::<Vec<_>>()
            }
            Content::Tags { notice: None } | Content::DeletionReason { .. } => Vec::new(),
        }
    }

    /// The line for a deletion, or `None` if the post is something else. It is a `REDACT` if the
    /// client can remove messages, and otherwise a notice. `reason` may be empty.
    pub(super) fn deletion_line(
        &self,
        client: &Client,
        target: &str,
        reason: &str,
    ) -> Option<Message> {
        let Content::Deletion { message, notice } = &self.content else { return None };
        let redact = self.line(client, "REDACT").param(target).param(msgid::format(*message));
        let fallback = self.line(client, "NOTICE").param(target);
        Some(match (client.has(Cap::Redaction), reason) {
            (true, "") => redact,
            (true, reason) => redact.text(reason),
            (false, "") => fallback.text(notice),
            (false, reason) => fallback.text(format!("{notice}: {reason}")),
        })
    }

    /// Splits a text into lines. They form a multiline batch if `multiline_batch` gives its name.
    fn text_lines(
        &self,
        client: &Client,
        target: &str,
        manner: Manner,
        text: &str,
        multiline_batch: Option<&str>,
    ) -> Vec<Message> {
        let command = if manner == Manner::Notice { "NOTICE" } else { "PRIVMSG" };
        let is_action = manner == Manner::Done;
        let (prefix, suffix) = if is_action { ACTION_DELIMITERS } else { ("", "") };

        // Tags don't count towards a line's length, so the space is the same in every line.
        let untagged = Message::new(&self.author.source, command).param(target);
        let mut parts = split(text, untagged.space().saturating_sub(prefix.len() + suffix.len()));
        if multiline_batch.is_none() {
            // Only a multiline batch can carry a blank line.
            parts.retain(|part| !part.text.is_empty());
        }

        let note;
        if parts.len() > LINES_MAX {
            let kept = LINES_MAX - 1;
            note = format!("[{} more lines]", parts.len() - kept);
            parts.truncate(kept);
            parts.push(Part { text: &note, continues: false });
        }

        let Some(batch) = multiline_batch else {
            let lines = parts.iter().enumerate().map(|(index, part)| {
                let line = match index {
                    0 => self.first_line(client, command),
                    _ => self.with_client_tags(client, self.line(client, command)),
                };
                line.param(target).text(format!("{prefix}{}{suffix}", part.text))
            });
            return lines.collect();
        };

        // In a multiline batch, the opening line has the message's tags.
        let opening =
            self.first_line(client, "BATCH").params([&format!("+{batch}"), MULTILINE, target]);
        let lines = parts.iter().map(|part| {
            let line = untagged.clone().tag("batch", batch).text(part.text);
            if part.continues { line.tag(CONCAT_TAG, "") } else { line }
        });
        let closing = Message::new(&self.author.source, "BATCH").param(format!("-{batch}"));
        [opening].into_iter().chain(lines).chain([closing]).collect()
    }

    /// Starts a line from the post's author, with the tags about the author and the post's time.
    fn line(&self, client: &Client, command: &str) -> Message {
        let mut line = Message::new(&self.author.source, command);
        if client.has(Cap::ServerTime) {
            let time_ms = self.stamp.map_or(client.now_ms, |stamp| stamp.time_ms);
            line = line.tag("time", &timestamp(time_ms));
        }
        if let Some(login) = self.author.login.as_ref().filter(|_| client.has(Cap::AccountTag)) {
            line = line.tag("account", login);
        }
        if self.author.is_bot && client.has(Cap::MessageTags) { line.tag("bot", "") } else { line }
    }

    /// Starts a line that has all of the post's tags. Only the first line of a post has its
    /// `msgid`.
    fn first_line(&self, client: &Client, command: &str) -> Message {
        let mut line = self.line(client, command);
        if client.has(Cap::MessageTags)
            && let Some(stamp) = self.stamp
        {
            let message = MessageRef::new(self.author.account, stamp.mid);
            line = line.tag("msgid", &msgid::format(message));
        }
        self.with_client_tags(client, line)
    }

    /// Adds the post's own tags, such as the one that marks a reply, if the client can receive
    /// tags.
    fn with_client_tags(&self, client: &Client, line: Message) -> Message {
        let tags = self.tags.iter().filter(|_| client.has(Cap::MessageTags));
        tags.fold(line, |line, (key, value)| line.tag(key, value))
    }
}

const fn supports_multiline(client: &Client) -> bool {
    client.has(Cap::Multiline) && client.has(Cap::Batch)
}

/// The text to append to a message that has a file: a space, and a link to the message in the web
/// app. Returns `None` if there is no web app.
fn link(client: &Client, Identity { room, account, mid }: Identity) -> Option<String> {
    let web = client.settings.web_address.as_deref()?.trim_end_matches('/');
    Some(format!(" {web}/#message/{room}/{account}/{mid}"))
}

/// Splits a text into parts of at most `bytes_max` bytes. A part also ends at each line break, and
/// at each [`CONCAT`], which marks where an IRC client has split the line. A blank line becomes an
/// empty part.
fn split(text: &str, bytes_max: usize) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let bytes_max = bytes_max.max(PART_BYTES_MIN);
    for line in text.split('\n') {
        let count_before_line = parts.len();
        for mut rest in line.split(CONCAT) {
            while !rest.is_empty() {
                let end = first_part_end(rest, bytes_max);
                parts.push(Part { text: &rest[..end], continues: parts.len() > count_before_line });
                rest = &rest[end..];
            }
        }

        if parts.len() == count_before_line {
            parts.push(Part { text: "", continues: false });
        }
    }
    parts
}

/// The offset at which the first part of `text` ends. A text that doesn't fit is split after a
/// space, unless that would leave the part half empty. Then it is split between two characters.
fn first_part_end(text: &str, bytes_max: usize) -> usize {
    let limit = text.floor_char_boundary(bytes_max);
    if limit == text.len() {
        return limit;
    }
    match text[..limit].rfind(' ') {
        Some(space) if space > limit / 2 => space + 1,
        _ => limit,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn long_line_is_split_after_a_space() {
        let text = format!("{} {}\n\nend\rs", "a".repeat(60), "b".repeat(10));
        let parts: Vec<_> =
            split(&text, 64).iter().map(|part| (part.text.len(), part.continues)).collect();
        assert_eq!(parts, [(61, false), (10, true), (0, false), (3, false), (1, true)]);
    }

    proptest! {
        #[test]
        fn parts_fit_and_add_up_to_the_text(text in "[aé😃 \n]{0,400}", bytes in 64..200usize) {
            let mut joined = String::new();
            for part in split(&text, bytes) {
                prop_assert!(part.text.len() <= bytes);
                joined.push_str(if part.continues { "" } else { "\n" });
                joined.push_str(part.text);
            }
            // The loop has also put a line break before the first line.
            prop_assert_eq!(&joined[1..], text);
        }
    }
}

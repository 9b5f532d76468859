//! Renders a post in the form that a client's capabilities allow.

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

/// The most lines that one message becomes. A note replaces the rest.
const LINES_MAX: usize = 100;
/// The capabilities that a message's lines depend on, outside a batch.
const TAG_CAPS: [Cap; 3] = [Cap::ServerTime, Cap::AccountTag, Cap::MessageTags];
/// What surrounds the text of an action.
const ACTION: (&str, &str) = ("\x01ACTION ", "\x01");
/// The least text in a line, however long its names are.
const PART_BYTES_MIN: usize = 64;

/// A message's lines, rendered once for all clients that get the same.
#[derive(Debug, Default)]
pub(super) struct Cache(OnceLock<Box<Forms>>);

#[derive(Debug, Default)]
struct Forms {
    /// The target in them. After a room was renamed, clients know it under different names.
    target: String,
    is_one_line: OnceLock<bool>,
    /// One for each combination of [`TAG_CAPS`].
    lines: [OnceLock<Vec<u8>>; 1 << TAG_CAPS.len()],
}

/// A part of a text that fits in one line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Part<'a> {
    text: &'a str,
    /// Whether it continues the previous part's line.
    continues: bool,
}

impl Post {
    /// A message's lines for a client, unless it needs a form of its own.
    pub(super) fn shared_lines(&self, client: &Client, target: &str) -> Option<&[u8]> {
        self.key?;
        let forms = self
            .cache
            .0
            .get_or_init(|| Box::new(Forms { target: target.into(), ..Forms::default() }));
        let is_one_line =
            || *forms.is_one_line.get_or_init(|| self.lines(client, target, None).len() == 1);
        if forms.target != target || (takes_multiline(client) && !is_one_line()) {
            return None;
        }

        let form = TAG_CAPS.iter().fold(0, |form, cap| 2 * form + usize::from(client.has(*cap)));
        Some(forms.lines[form].get_or_init(|| {
            let mut bytes = Vec::new();
            self.lines(client, target, None).iter().for_each(|line| line.render(&mut bytes));
            bytes
        }))
    }

    /// Writes it to a client, inside a batch of history if there is one. If `is_reply`, it answers
    /// the current command.
    pub(super) fn write(
        &self,
        client: &mut Client,
        target: &str,
        batch: Option<&str>,
        is_reply: bool,
    ) {
        let mut lines = self.lines(client, target, None);
        let is_multiline = lines.len() > 1 && takes_multiline(client) && self.is_plain_text();
        if is_multiline {
            let name = client.out.new_batch();
            lines = self.lines(client, target, Some(&name));
        }

        let mut start = client.out.len();
        let count = lines.len();
        for (index, mut line) in lines.into_iter().enumerate() {
            let is_last = index + 1 == count;
            if let Some(batch) = batch.filter(|_| !is_multiline || index == 0 || is_last) {
                line = line.tag("batch", batch);
            }

            client.out.send(&line);
            if is_reply && (is_last || !is_multiline) {
                client.out.mark_reply(start);
                start = client.out.len();
            }
        }
    }

    const fn is_plain_text(&self) -> bool {
        matches!(self.content, Content::Text(Manner::Said | Manner::Notice, ..))
    }

    /// Its lines, as a multiline batch if that has a name.
    fn lines(&self, client: &Client, target: &str, multiline: Option<&str>) -> Vec<Message> {
        match &self.content {
            Content::Text(manner, text, file) => {
                let link = file.and_then(|message| link(client, message)).unwrap_or_default();
                self.text_lines(client, target, *manner, &format!("{text}{link}"), multiline)
            }
            Content::Ctcp { is_reply, text } => {
                let line = self.first_line(client, if *is_reply { "NOTICE" } else { "PRIVMSG" });
                vec![line.param(target).text(format!("\x01{text}\x01"))]
            }
            Content::Tags(_) if client.has(Cap::MessageTags) => {
                vec![self.first_line(client, "TAGMSG").param(target)]
            }
            Content::Tags(Some(notice)) => {
                vec![self.line(client, "NOTICE").param(target).text(notice)]
            }
            Content::Deletion(..) => {
                self.deletion_line(client, target, "").into_iter().collect::<Vec<_>>()
            }
            Content::Tags(None) | Content::DeletionReason(..) => Vec::new(),
        }
    }

    /// Its line if it is a deletion, with a reason that may be empty.
    pub(super) fn deletion_line(
        &self,
        client: &Client,
        target: &str,
        reason: &str,
    ) -> Option<Message> {
        let Content::Deletion(message, notice) = &self.content else { return None };
        let redact = self.line(client, "REDACT").param(target).param(msgid::format(*message));
        let line = self.line(client, "NOTICE").param(target);
        Some(match (client.has(Cap::Redaction), reason) {
            (true, "") => redact,
            (true, reason) => redact.text(reason),
            (false, "") => line.text(notice),
            (false, reason) => line.text(format!("{notice}: {reason}")),
        })
    }

    fn text_lines(
        &self,
        client: &Client,
        target: &str,
        manner: Manner,
        text: &str,
        multiline: Option<&str>,
    ) -> Vec<Message> {
        let command = if manner == Manner::Notice { "NOTICE" } else { "PRIVMSG" };
        let (open, close) = if manner == Manner::Done { ACTION } else { ("", "") };
        let bare = Message::new(&self.author.source, command).param(target);
        let mut parts = split(text, bare.space().saturating_sub(open.len() + close.len()));
        if multiline.is_none() {
            parts.retain(|part| !part.text.is_empty());
        }

        let note;
        if parts.len() > LINES_MAX {
            note = format!("[{} more lines]", parts.len() - (LINES_MAX - 1));
            parts.truncate(LINES_MAX - 1);
            parts.push(Part { text: &note, continues: false });
        }

        let Some(batch) = multiline else {
            let lines = parts.iter().enumerate().map(|(index, part)| {
                let line = match index {
                    0 => self.first_line(client, command),
                    _ => self.with_client_tags(client, self.line(client, command)),
                };
                line.param(target).text(format!("{open}{}{close}", part.text))
            });
            return lines.collect();
        };

        let start =
            self.first_line(client, "BATCH").params([&format!("+{batch}"), MULTILINE, target]);
        let lines = parts.iter().map(|part| {
            let line = bare.clone().tag("batch", batch).text(part.text);
            if part.continues { line.tag(CONCAT_TAG, "") } else { line }
        });
        let end = Message::new(&self.author.source, "BATCH").param(format!("-{batch}"));
        [start].into_iter().chain(lines).chain([end]).collect()
    }

    /// Starts a line with the tags about its author and its time.
    fn line(&self, client: &Client, command: &str) -> Message {
        let mut line = Message::new(&self.author.source, command);
        if client.has(Cap::ServerTime) {
            line = line.tag("time", &timestamp(self.stamp.map_or(client.now_ms, |(_, ms)| ms)));
        }
        if let Some(login) = self.author.login.as_ref().filter(|_| client.has(Cap::AccountTag)) {
            line = line.tag("account", login);
        }
        if self.author.is_bot && client.has(Cap::MessageTags) { line.tag("bot", "") } else { line }
    }

    /// Starts the line that has all of its tags.
    fn first_line(&self, client: &Client, command: &str) -> Message {
        let mut line = self.line(client, command);
        if let Some((mid, _)) = self.stamp.filter(|_| client.has(Cap::MessageTags)) {
            line = line.tag("msgid", &msgid::format(MessageRef::new(self.author.account, mid)));
        }
        self.with_client_tags(client, line)
    }

    fn with_client_tags(&self, client: &Client, line: Message) -> Message {
        let tags = self.tags.iter().filter(|_| client.has(Cap::MessageTags));
        tags.fold(line, |line, (key, value)| line.tag(key, value))
    }
}

const fn takes_multiline(client: &Client) -> bool {
    client.has(Cap::Multiline) && client.has(Cap::Batch)
}

/// A space and the web app's link to a message, if there is a web app.
fn link(client: &Client, Identity { room, account, mid }: Identity) -> Option<String> {
    let web = client.settings.web_address.as_deref()?.trim_end_matches('/');
    Some(format!(" {web}/#message/{room}/{account}/{mid}"))
}

/// Splits IRC's text into parts of at most this many bytes: after a space if there is one near the
/// end, and otherwise between two characters.
fn split(text: &str, bytes: usize) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let bytes = bytes.max(PART_BYTES_MIN);
    for line in text.split('\n') {
        let first = parts.len();
        for mut rest in line.split(CONCAT) {
            while !rest.is_empty() {
                let mut end = rest.floor_char_boundary(bytes);
                if end < rest.len() {
                    end =
                        rest[..end].rfind(' ').filter(|at| *at > end / 2).map_or(end, |at| at + 1);
                }
                parts.push(Part { text: &rest[..end], continues: parts.len() > first });
                rest = &rest[end..];
            }
        }

        if parts.len() == first {
            parts.push(Part { text: "", continues: false });
        }
    }
    parts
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
            prop_assert_eq!(&joined[1..], text);
        }
    }
}

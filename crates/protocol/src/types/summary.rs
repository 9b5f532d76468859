//! Describes a message, its author and its conversation outside the timeline: in notifications,
//! emails, search results, the Activity list, quotations and reports.
//!
//! - [`summarize`] gives a message's *summary*: a short text without markup, such as `Poll: Which
//!   day? (Monday / Tuesday)`.
//! - [`labelled_name`] gives the author's name, such as `ci (bot)`.
//! - [`Title`] gives the conversation's name.
//!
//! All three produce a [`Text`], which a client can translate by its code. The codes start with
//! `push-` wherever they are used, because the web app's service worker, which shows push
//! notifications, has only the translations with that prefix.

use super::content::Content;
use super::event::Event;
use super::file::Attachment;
use super::id::AccountId;
use super::loss_texts;
use super::markup::{self, TextSpan};
use super::message_link;
use super::translatable::{Arg, Text, ToArg};

use crate::text;

/// Follows a webhook's name where that is the author of a message, as in `ci~hook`.
pub(crate) const WEBHOOK_SUFFIX: &str = "~hook";

/// The summary of a message with this content and file. It has at most `chars_max` characters of
/// what the author wrote.
pub fn summarize(content: &Content<'_>, file: Option<&Attachment>, chars_max: usize) -> Text {
    let excerpt = |text: &str| shorten(plain(text), chars_max);
    match content {
        Content::Text(text) => match file {
            Some(file) => file_summary(&file.name, &Arg::Bytes(file.size), &excerpt(text)),
            None => excerpt(text).into(),
        },
        Content::Poll(poll) => {
            let text = format!("{} ({})", plain(poll.question), poll.options.join(" / "));
            poll_summary(&shorten(text, chars_max))
        }
        Content::Forward { comment, .. } => forward_summary(&excerpt(comment)),
        Content::Call => call_summary(),
        Content::Alert { title, is_resolved } => {
            alert_summary(&shorten((*title).to_owned(), chars_max), *is_resolved)
        }
    }
}

fn file_summary(name: &str, size: &Arg, caption: &str) -> Text {
    text!("push-file", "[file: {name}, {size}] {caption}", name, size = *size, caption).trimmed()
}

/// The summary of a file, given a text that starts with the file's label.
fn parse_file_summary(english: &str) -> Option<Text> {
    let rest = english.strip_prefix("[file: ")?;
    let (label, caption) = rest.split_once("] ").or_else(|| Some((rest.strip_suffix(']')?, "")))?;
    let (name, size) = label.rsplit_once(", ")?;
    // The size was rounded, so it stays as it is written.
    Some(file_summary(name, &size.to_arg(), caption))
}

fn poll_summary(poll: &str) -> Text {
    text!("push-poll", "Poll: {poll}", poll)
}

fn forward_summary(comment: &str) -> Text {
    if comment.is_empty() {
        text!("push-forward", "Forwarded a message")
    } else {
        text!("push-forward-comment", "Forwarded a message: {comment}", comment)
    }
}

fn call_summary() -> Text {
    text!("push-call", "Started a call")
}

fn alert_summary(title: &str, is_resolved: bool) -> Text {
    let title = loss_texts::title_arg(title);
    if is_resolved {
        text!("push-alert-resolved", "Resolved: {title}", title)
    } else {
        text!("push-alert-firing", "Firing: {title}", title)
    }
}

/// Makes a summary translatable again, given only its English. Some released fields, such as the
/// text in a report, have no space for a translation code.
///
/// Only the summaries of files, polls, forwards and calls are recognized. Any other text stays
/// untranslated.
pub fn from_english(english: &str) -> Text {
    // Rebuild each kind of summary around the author's words, which follow the colon, and see which
    // gives this English. A `Text` compares with a string by its English.
    let words = english.split_once(": ").map_or("", |(_label, words)| words);
    let candidates = [poll_summary(words), forward_summary(words), call_summary()];
    candidates
        .into_iter()
        .chain(parse_file_summary(english))
        .find(|summary| *summary == english)
        .unwrap_or_else(|| english.into())
}

/// A text without its markup, and without the IDs in its links to messages.
pub fn plain(text: &str) -> String {
    let mut spans = markup::parse(text);
    for span in &mut spans {
        match span {
            // `https://chat.example/#message/ROOM/AUTHOR/MID` becomes `https://chat.example/…`.
            TextSpan::Link(url) if message_link::parse(url).is_some() => {
                let without_fragment = url.split('#').next().unwrap_or_default();
                *url = format!("{without_fragment}…");
            }
            // A target that is only a fragment leads to a message in this chat. Keep the label.
            TextSpan::LabelledLink { label, url } if url.starts_with('#') => {
                *span = TextSpan::Text(TextSpan::plain_text(label));
            }
            _ => {}
        }
    }
    TextSpan::plain_text(&spans)
}

/// Cuts a text after `chars_max` characters, and marks the cut with an ellipsis.
pub fn shorten(mut text: String, chars_max: usize) -> String {
    if let Some((end, _)) = text.char_indices().nth(chars_max) {
        text.truncate(end);
        text.push('…');
    }
    text
}

/// An author's name, followed by a label such as `(bot)` unless the account is an ordinary user's.
/// `is_external` says whether the author is an external member, which is like a guest in Slack.
pub fn labelled_name(account: AccountId, name: &str, is_external: bool) -> Text {
    let name = name.strip_suffix(WEBHOOK_SUFFIX).unwrap_or(name);
    if account.is_webhook() {
        text!("push-author-bot", "{name} (bot)", name)
    } else if account.is_app() {
        text!("push-author-app", "{name} (app)", name)
    } else if account.is_imported() {
        text!("push-author-imported", "{name} (imported)", name)
    } else if is_external {
        text!("push-author-external", "{name} (external)", name)
    } else {
        name.into()
    }
}

/// What a conversation is called.
pub enum Title<'a> {
    /// A room, with its name.
    Room(&'a str),
    /// A group conversation, with the known names of its other members. The group's own name is not
    /// shown, because it is generated and only serves as an address.
    Group(Vec<String>),
}

impl Title<'_> {
    /// The title as it is shown. A group's members are listed in alphabetical order.
    pub fn text(self) -> Text {
        match self {
            Self::Room(name) => name.into(),
            Self::Group(others) if others.is_empty() => text!("push-group", "a group conversation"),
            Self::Group(mut others) => {
                others.sort_by_key(|name| name.to_lowercase());
                others.join(", ").into()
            }
        }
    }
}

impl Event {
    /// The result of [`summarize`] for this event, or `None` if it is not a message.
    #[doc(hidden)]
    pub fn summary(&self, chars_max: usize) -> Option<Text> {
        let details = self.details();
        let mut content = self.content()?;
        if let Content::Text(text) = &mut content {
            // The stored text can start with the prefix of its style, such as `/me `, and with a
            // label that describes its file. Leave out both.
            let style = self.trailing_fields().manner;
            let without_prefix = style.unmarked(text).unwrap_or(text);
            *text = details.caption(without_prefix);
        }
        Some(summarize(&content, details.file.as_deref(), chars_max))
    }

    /// A message's full text in English: the stored text of an ordinary message or an alert, and
    /// the summary of a poll, a forward or a call. `None` if the event is not a message.
    ///
    /// [`from_english`] makes such a summary translatable again.
    #[doc(hidden)]
    pub fn readable_text(&self) -> Option<String> {
        Some(match self.content()? {
            Content::Text(text) => text.to_owned(),
            Content::Alert { .. } => self.text()?.to_owned(),
            content @ (Content::Poll(_) | Content::Forward { .. } | Content::Call) => {
                summarize(&content, None, usize::MAX).into()
            }
        })
    }
}

//! How a message, its author and its conversation are described outside the timeline: in notifications, emails, search
//! results, Activity, quotations and reports.
//!
//! The translation codes start with `push-`, because the web app's service worker has only the
//! texts with that prefix.

use super::content::Content;
use super::event::Event;
use super::file::Attachment;
use super::id::AccountId;
use super::markup::{self, TextSpan};
use super::message_link;
use super::translatable::{Arg, Text};

use crate::text;

/// What follows a webhook's name in its messages.
pub(crate) const WEBHOOK_SUFFIX: &str = "~hook";

/// A message in plain text, with at most `chars_max` characters of what its author wrote.
pub fn summarize(content: &Content<'_>, file: Option<&Attachment>, chars_max: usize) -> Text {
    let short = |text: &str| shorten(plain(text), chars_max);
    match content {
        Content::Text(text) => match file {
            Some(file) => file_summary(file, &short(text)),
            None => short(text).into(),
        },
        Content::Poll(poll) => {
            let text = format!("{} ({})", plain(poll.question), poll.options.join(" / "));
            poll_summary(&shorten(text, chars_max))
        }
        Content::Forward { comment, .. } => forward_summary(&short(comment)),
        Content::Call => call_summary(),
        Content::Alert { title, is_resolved } => {
            alert_summary(&shorten((*title).to_owned(), chars_max), *is_resolved)
        }
    }
}

fn file_summary(file: &Attachment, caption: &str) -> Text {
    let text = text!(
        "push-file",
        "[file: {name}, {size}] {caption}",
        name = file.name,
        size = Arg::Bytes(file.size),
        caption
    );
    text.trimmed()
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
    if is_resolved {
        text!("push-alert-resolved", "Resolved: {title}", title)
    } else {
        text!("push-alert-firing", "Firing: {title}", title)
    }
}

/// Makes a summary translatable again, after it has passed through a released field that holds only English.
pub fn from_english(english: &str) -> Text {
    // Rebuild each kind of summary from the text after the colon, and see which gives this English.
    let rest = english.split_once(": ").map_or("", |(_, rest)| rest);
    let mut candidates = [poll_summary(rest), forward_summary(rest), call_summary()].into_iter();
    candidates.find(|summary| *summary == english).unwrap_or_else(|| english.into())
}

/// A text without its markup, and without the IDs in its links to messages.
pub fn plain(text: &str) -> String {
    let mut spans = markup::parse(text);
    for span in &mut spans {
        match span {
            TextSpan::Link(url) if message_link::parse(url).is_some() => {
                let without_fragment = url.split('#').next().unwrap_or_default();
                *url = format!("{without_fragment}…");
            }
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

/// A name with the label of its kind of account.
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
    Room(&'a str),
    /// The known names of the other members. A group's own name is generated, and only serves as an
    /// address.
    Group(Vec<String>),
}

impl Title<'_> {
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
            // Leave out the prefix that selects the message's style, and the label of its file.
            let unmarked = self.trailing_fields().manner.unmarked(text).unwrap_or(text);
            *text = details.caption(unmarked);
        }
        Some(summarize(&content, details.file.as_deref(), chars_max))
    }

    /// A message's text as it was typed, or the summary of a message that was not typed. See [`from_english`].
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

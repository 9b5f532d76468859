//! Alerts, which are the messages that a monitoring system posts through a paging webhook. An alert
//! *pages* a user group: it notifies the members until one of them acknowledges it, or until the
//! monitoring system reports it as resolved. Until then, the alert is *open*.
//!
//! The monitoring system sends a [`Report`]. The server adds whom to page, and stores the resulting
//! [`AlertContent`] in an [extension](super::extension) of the message. The message's text is a
//! readable form of the same content, for clients that know nothing of alerts.
//!
//! The webhook resolves an alert, or fires it again, by editing its message, so the report that was
//! received last wins. An acknowledgement is a ✅ reaction, which no edit undoes.
//!
//! Like those of [`content`](super::content), these types are not part of the public API, except
//! for [`Fallback`].

use chatty_derive::New;
use serde::{Deserialize, Serialize};

use super::attention::ACKNOWLEDGEMENT;
use super::id::AccountId;
use super::message::{MessageDetails, Reaction};

/// The maximum length of an alert's title, in bytes.
pub const TITLE_BYTES_MAX: usize = 300;
/// The maximum length of an alert's description, in bytes.
pub const DESCRIPTION_BYTES_MAX: usize = 1500;
/// The maximum size of all of an alert's labels together, as [`Label::bytes`] counts it.
pub const LABELS_BYTES_MAX: usize = 1200;
/// The maximum length of an alert's source or runbook URL, in bytes.
pub const LINK_BYTES_MAX: usize = 1500;
/// For how long an open alert keeps paging after it has fired: one day.
pub const PAGES_FOR_MS: u64 = 24 * 3_600_000;

/// What a label counts for its separators, in addition to its name and value.
const LABEL_SEPARATOR_BYTES: usize = 3;

// An alert's text starts with one of these prefixes, and then has the title.
const FIRING_PREFIX: &str = "🔥 Firing: ";
const RESOLVED_PREFIX: &str = "✅ Resolved: ";

/// The delays that a [`Fallback`] can have, in minutes.
pub const FALLBACK_MINUTES: [u8; 6] = [5, 10, 15, 20, 25, 30];

/// The group that is also paged if nobody acknowledges an alert.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Fallback {
    /// Its name.
    pub group: String,
    /// After how many minutes: one of [`FALLBACK_MINUTES`].
    pub after_minutes: u8,
}

/// What a monitoring system reports about one alert.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Report {
    /// A hash that distinguishes the alert from the monitoring system's other alerts.
    pub fingerprint: u64,
    /// When the alert began, in Unix milliseconds. An alert without a start can't be resolved, so
    /// only an acknowledgement ends it.
    pub started_ms: Option<u64>,
    /// When the alert was resolved, in Unix milliseconds, or `None` while it is firing.
    pub resolved_ms: Option<u64>,
    pub title: String,
    pub description: String,
    pub labels: Vec<Label>,
    /// The URL of the alert's source, or empty.
    pub source: String,
    /// The URL of the instructions for handling the alert, or empty.
    pub runbook: String,
}

/// A name and a value that the monitoring system attaches to an alert, such as `severity=critical`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Label {
    pub name: String,
    pub value: String,
}

/// The content of an alert's message: the monitoring system's report, and whom the alert pages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AlertContent {
    pub report: Report,
    /// When a server last learned that the alert had begun to fire, in Unix milliseconds. The
    /// rounds of paging are timed from then.
    pub fired_ms: u64,
    /// The name of the user group that the alert pages.
    pub group: String,
    /// The fallback that this group had when the alert fired. Its delay is set to 0 if nobody in
    /// `group` could be reached.
    pub fallback: Option<Fallback>,
    /// Whether the alert could reach nobody when it fired, neither in `group` nor in the fallback.
    pub is_unpaged: bool,
}

/// The state of an alert, which follows from its content and its reactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The alert is open: it is neither acknowledged nor resolved.
    Firing,
    /// A user has acknowledged the alert, but it is not resolved.
    Acknowledged,
    /// The monitoring system has reported the alert as resolved.
    Resolved,
}

impl State {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Firing => "firing",
            Self::Acknowledged => "acknowledged",
            Self::Resolved => "resolved",
        }
    }
}

/// Whether a URL is acceptable as an alert's source or runbook. It must be an HTTP or HTTPS URL
/// within the length limit, and have no character that could break out of a Markdown link.
pub fn is_link(url: &str) -> bool {
    let after_scheme = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    after_scheme.is_some_and(|rest| !rest.is_empty())
        && url.len() <= LINK_BYTES_MAX
        && url.bytes().all(|byte| byte.is_ascii_graphic() && !b"`<>()[]".contains(&byte))
}

/// Formats a text as one line of inline code, so that nothing in it is markup or a mention.
fn as_code(text: &str) -> String {
    let words: Vec<_> = text.split_whitespace().collect();
    format!("`{}`", words.join(" ").replace('`', "'"))
}

impl Label {
    /// The label's size with its separators, as counted towards [`LABELS_BYTES_MAX`].
    pub const fn bytes(&self) -> usize {
        self.name.len() + self.value.len() + LABEL_SEPARATOR_BYTES
    }
}

impl std::fmt::Display for Label {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.name, self.value)
    }
}

impl Report {
    /// Whether the report has a title, is within the size limits, and has acceptable URLs. It must
    /// also have no control characters, except for line breaks in its description.
    pub fn is_valid(&self) -> bool {
        !self.title.trim().is_empty()
            && self.title.len() <= TITLE_BYTES_MAX
            && self.description.len() <= DESCRIPTION_BYTES_MAX
            && self.labels.iter().map(Label::bytes).sum::<usize>() <= LABELS_BYTES_MAX
            && [&self.source, &self.runbook].iter().all(|url| url.is_empty() || is_link(url))
            && !self.has_control_character()
    }

    /// Whether the title, a label or a line of the description has a control character.
    fn has_control_character(&self) -> bool {
        let has_control = |text: &str| text.contains(char::is_control);
        self.labels.iter().any(|label| has_control(&label.name) || has_control(&label.value))
            || has_control(&self.title)
            || self.description.split('\n').any(has_control)
    }

    pub const fn is_resolved(&self) -> bool {
        self.resolved_ms.is_some()
    }
}

impl AlertContent {
    /// The text of the alert's message, which IRC, search and the terminal use. It has a line each
    /// for the state and title, the description, the labels and the links. Empty parts are left
    /// out.
    pub fn text(&self) -> String {
        let Report { title, description, labels, source, runbook, .. } = &self.report;
        let prefix = if self.report.is_resolved() { RESOLVED_PREFIX } else { FIRING_PREFIX };
        let mut lines = vec![format!("{prefix}{}", as_code(title))];
        if !description.trim().is_empty() {
            lines.push(as_code(description));
        }
        if !labels.is_empty() {
            let labels: Vec<String> = labels.iter().map(Label::to_string).collect();
            lines.push(as_code(&labels.join(" ")));
        }

        let mut links = Vec::new();
        for (name, url) in [("Source", source), ("Runbook", runbook)] {
            if !url.is_empty() {
                links.push(format!("[{name}]({url})"));
            }
        }
        if !links.is_empty() {
            lines.push(links.join(" · "));
        }

        if self.is_unpaged && !self.report.is_resolved() {
            lines.push("**Nobody could be paged when it fired.**".into());
        }
        lines.join("\n")
    }

    /// The alert's state, given the reactions to its message.
    pub fn state(&self, reactions: &[Reaction]) -> State {
        if self.report.is_resolved() {
            State::Resolved
        } else if acknowledgers(reactions).next().is_some() {
            State::Acknowledged
        } else {
            State::Firing
        }
    }
}

/// Parses the first line of an alert's [text](AlertContent::text). Returns the title and whether
/// the alert is resolved, or `None` if the text does not start like an alert's.
pub fn heading(text: &str) -> Option<(&str, bool)> {
    let line = text.lines().next()?;
    let title_as_code =
        line.strip_prefix(FIRING_PREFIX).or_else(|| line.strip_prefix(RESOLVED_PREFIX))?;
    let is_resolved = line.starts_with(RESOLVED_PREFIX);
    Some((title_as_code.trim_matches('`'), is_resolved))
}

/// The account and name of each user who has acknowledged an alert with these reactions.
///
/// Servers refuse a ✅ from a person who may not acknowledge the alert, so every person's ✅ counts.
/// A bot's does not.
pub fn acknowledgers(reactions: &[Reaction]) -> impl Iterator<Item = &(AccountId, String)> {
    let check_marks = reactions.iter().filter(|reaction| reaction.emoji == ACKNOWLEDGEMENT);
    check_marks.flat_map(|reaction| &reaction.users).filter(|(user, _)| !user.is_bot())
}

impl MessageDetails {
    /// The message's alert, if that is firing and nobody has acknowledged it.
    #[doc(hidden)]
    pub fn open_alert(&self) -> Option<AlertContent> {
        let reactions: &[Reaction] = match &self.annotations {
            Some(annotations) => &annotations.reactions,
            None => &[],
        };
        self.extensions.alert().filter(|alert| alert.state(reactions) == State::Firing)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::attention::RoomMention;
    use crate::types::markup::{TextSpan, parse};

    #[test]
    fn what_a_sender_writes_stays_text() {
        let hostile = "` @channel **b** [a](https://evil.example)\n``` > x";
        let label = Label { name: "`".into(), value: "@here".into() };
        let report = Report {
            title: hostile.replace('\n', " "),
            description: hostile.into(),
            labels: vec![label],
            ..Report::default()
        };
        assert!(report.is_valid());
        let text = AlertContent { report, ..AlertContent::default() }.text();

        // The text mentions no room, has no markup but inline code, and keeps the whole title.
        assert_eq!(RoomMention::find(&text, |_| false), None, "{text}");
        let is_plain = |span: &TextSpan| matches!(span, TextSpan::Text(_) | TextSpan::Code(_));
        assert!(parse(&text).iter().all(is_plain), "{text}");
        assert_eq!(heading(&text).map(|(title, _)| title.len()), Some(hostile.len()));
    }

    #[test]
    fn only_a_persons_check_mark_acknowledges() {
        let alert = AlertContent::default();
        let state = |user, emoji| alert.state(&[Reaction::new(emoji, [(user, "name")])]);
        assert_eq!(state(AccountId::new(7), ACKNOWLEDGEMENT), State::Acknowledged);
        assert_eq!(state(AccountId::new(7), "👍"), State::Firing);
        assert_eq!(state(AccountId::of_webhook(7), ACKNOWLEDGEMENT), State::Firing);
    }
}

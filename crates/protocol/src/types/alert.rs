//! Alerts: the messages that a monitoring system posts through a paging webhook. An alert *pages* a
//! user group: it notifies the members until someone acknowledges it or it is resolved.
//!
//! An alert's content is an [extension](super::extension). The webhook changes its state with an edit, so the state that
//! was received last wins. An acknowledgement is a ✅ reaction, which no edit undoes.
//!
//! Like [`content`](super::content), these types are not part of the public API, except for [`Fallback`].

use chatty_derive::New;
use serde::{Deserialize, Serialize};

use super::attention::ACKNOWLEDGEMENT;
use super::id::AccountId;
use super::message::{MessageDetails, Reaction};

/// The most bytes of a title.
pub const TITLE_BYTES_MAX: usize = 300;
/// The most bytes of a description.
pub const DESCRIPTION_BYTES_MAX: usize = 1500;
/// The most bytes of all labels together, each with three more for its separators.
pub const LABELS_BYTES_MAX: usize = 1200;
/// The most bytes of a link.
pub const LINK_BYTES_MAX: usize = 1500;
/// For how long an alert pages.
pub const PAGES_FOR_MS: u64 = 24 * 3_600_000;

const FIRING: &str = "🔥 Firing: ";
const RESOLVED: &str = "✅ Resolved: ";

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

/// What a sender reports about an alert.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Report {
    /// A hash that distinguishes the alert from the sender's other alerts.
    pub fingerprint: u64,
    /// When it began, in Unix milliseconds. Without this, only an acknowledgement ends it.
    pub started_ms: Option<u64>,
    /// When it was resolved, in Unix milliseconds.
    pub resolved_ms: Option<u64>,
    pub title: String,
    pub description: String,
    pub labels: Vec<Label>,
    /// The URL of the alert's source, or empty.
    pub source: String,
    /// The URL of the instructions for handling the alert, or empty.
    pub runbook: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Label {
    pub name: String,
    pub value: String,
}

/// What an alert's message holds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AlertContent {
    pub report: Report,
    /// When a server last learned that the alert had begun to fire, in Unix milliseconds. The
    /// rounds of paging are timed from then.
    pub fired_ms: u64,
    /// The user group that it pages.
    pub group: String,
    /// That group's fallback when it fired. The delay is 0 if nobody in the group could be reached.
    pub fallback: Option<Fallback>,
    /// Whether nobody in either group could be reached when it fired.
    pub is_unpaged: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Firing,
    Acknowledged,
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

/// Whether an alert can have this as a link.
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
        self.name.len() + self.value.len() + 3
    }
}

impl std::fmt::Display for Label {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.name, self.value)
    }
}

impl Report {
    /// Whether it is within the limits, and has no control characters but the line breaks of its description.
    pub fn is_valid(&self) -> bool {
        let labels = self.labels.iter().flat_map(|label| [label.name.as_str(), &label.value]);
        let mut lines = labels.chain([self.title.as_str()]).chain(self.description.split('\n'));
        !self.title.trim().is_empty()
            && self.title.len() <= TITLE_BYTES_MAX
            && self.description.len() <= DESCRIPTION_BYTES_MAX
            && self.labels.iter().map(Label::bytes).sum::<usize>() <= LABELS_BYTES_MAX
            && [&self.source, &self.runbook].iter().all(|url| url.is_empty() || is_link(url))
            && !lines.any(|line| line.contains(char::is_control))
    }

    pub const fn is_resolved(&self) -> bool {
        self.resolved_ms.is_some()
    }
}

impl AlertContent {
    /// Its text form, for IRC, search and the terminal.
    pub fn text(&self) -> String {
        let Report { title, description, labels, source, runbook, .. } = &self.report;
        let state = if self.report.is_resolved() { RESOLVED } else { FIRING };
        let mut lines = vec![format!("{state}{}", as_code(title))];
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

/// Reads the first line of an alert's text form. Returns the title and whether it is resolved.
pub fn heading(text: &str) -> Option<(&str, bool)> {
    let line = text.lines().next()?;
    let title = line.strip_prefix(FIRING).or_else(|| line.strip_prefix(RESOLVED))?;
    Some((title.trim_matches('`'), line.starts_with(RESOLVED)))
}

/// The users who have acknowledged an alert with these reactions. Servers refuse the ✅ of any other person.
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

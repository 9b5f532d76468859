//! Puts into words, for `chatty --plain`, what other front ends draw: polls, forwards, buttons,
//! link previews and urgency.
//!
//! A message is printed as its [`text`], followed by each of its [`notes`] in parentheses. Nothing
//! here is sanitised, so the callers must do that.

use chatty_view::{Author, PollOption, PollSummary, Quotation, TextSpan, TimelineEntry, Urgency};

use crate::output::printer::count;

/// The text to print for an entry. A poll is described with its options and a hint on how to vote.
/// A message that this one forwards or quotes is added in parentheses.
pub fn text(entry: &TimelineEntry) -> String {
    if let Some(poll) = &entry.poll {
        let hint = match (poll.can_vote, poll.is_multiple) {
            (false, _) => "",
            (true, false) => " Type /vote and a number. Votes are not anonymous.",
            (true, true) => " Type /vote and one or more numbers. Votes are not anonymous.",
        };
        return format!("{}{hint}", poll_text(poll));
    }

    // An app's message can have a replacement text, which shows its controls in their places.
    let app_text = entry.app.as_ref().and_then(|app| app.text.as_deref());
    let text = match app_text {
        Some(spans) => TextSpan::plain_text(spans),
        None => entry.plain_text(),
    };

    match entry.quotation.as_ref().and_then(Quotation::plain_text) {
        Some(quoted) if text.is_empty() => quoted,
        Some(quoted) => format!("{text} ({quoted})"),
        None => text,
    }
}

/// Describes a poll, such as `Poll: Which day? 1. Monday, 1 vote: ann. 2. Tuesday, 0 votes.`
pub fn poll_text(poll: &PollSummary) -> String {
    let label = if poll.is_closed { "Closed poll" } else { "Poll" };
    let mut text = format!("{label}: {}", TextSpan::plain_text(&poll.question));
    for (index, option) in poll.options.iter().enumerate() {
        text += &option_text(index + 1, option);
    }
    text
}

/// Describes one option of a poll, such as ` 1. Monday, 1 vote: ann.`, with a leading space.
fn option_text(number: usize, option: &PollOption) -> String {
    let votes = count(option.count.into(), "vote", "votes");
    let colon = if option.voters.is_empty() { "" } else { ": " };
    let voters = names(&option.voters);

    // `option.voters` has only the first few.
    let others = if option.voters.len() < option.count as usize { " and others" } else { "" };
    format!(" {number}. {}, {votes}{colon}{voters}{others}.", option.text)
}

/// Lists a message's buttons and explains how to press one. Returns `None` if it has no buttons.
pub fn buttons(entry: &TimelineEntry) -> Option<String> {
    let app = entry.app.as_ref()?;
    let labels: Vec<_> = app.buttons.iter().map(|button| button.label.as_str()).collect();
    let example = labels.first()?;
    Some(format!("buttons: {}; type /click {example}", labels.join(", ")))
}

/// The notes that follow a message's text: its urgency, its link preview, its buttons, and whether
/// it is an app's private reply.
pub fn notes(entry: &TimelineEntry) -> impl Iterator<Item = String> {
    let urgency = entry.urgency.as_ref().map(|urgency| urgency_note(entry, urgency));
    let preview = entry.preview.as_ref().map(|page| format!("link: {}, {}", page.title, page.site));
    let is_private = entry.app.as_ref().is_some_and(|app| app.is_private);
    let private = is_private.then(|| "only you can see this".to_owned());
    [urgency, preview, buttons(entry), private].into_iter().flatten()
}

/// Describes an urgent message or an alert, both of which ask their recipients for an
/// acknowledgement. The note of an alert says who has acknowledged it, and that of an urgent
/// message says who has not.
fn urgency_note(entry: &TimelineEntry, urgency: &Urgency) -> String {
    let is_alert = entry.alert.is_some();
    let kind = if is_alert { "alert" } else { "urgent" };
    if urgency.needs_my_acknowledgement {
        format!("{kind}; type /ack to acknowledge it")
    } else if is_alert && !urgency.acknowledged.is_empty() {
        format!("alert, acknowledged by {}", names(&urgency.acknowledged))
    } else if !is_alert && !urgency.waiting.is_empty() {
        format!("urgent, waiting for {}", names(&urgency.waiting))
    } else {
        kind.to_owned()
    }
}

/// Lists the names of users, separated by commas.
fn names(people: &[Author]) -> String {
    people.iter().map(Author::label).collect::<Vec<_>>().join(", ")
}

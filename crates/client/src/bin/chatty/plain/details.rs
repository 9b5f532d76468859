//! Puts into words, for `chatty --plain`, what other front ends draw: polls, forwards, buttons,
//! link previews and urgency.

use chatty_view::{Author, PollOption, PollSummary, Quotation, TextSpan, TimelineEntry, Urgency};

use crate::output::printer::count;

/// A message's text, with its poll or the message that it forwards.
pub fn text(entry: &TimelineEntry) -> String {
    if let Some(poll) = &entry.poll {
        let hint = match (poll.can_vote, poll.is_multiple) {
            (false, _) => "",
            (true, false) => " Type /vote and a number. Votes are not anonymous.",
            (true, true) => " Type /vote and one or more numbers. Votes are not anonymous.",
        };
        return format!("{}{hint}", poll_text(poll));
    }

    let with_controls = entry.app.as_ref().and_then(|app| app.text.as_deref());
    let text = with_controls.map_or_else(|| entry.plain_text(), TextSpan::plain_text);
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

fn option_text(number: usize, option: &PollOption) -> String {
    let votes = count(option.count.into(), "vote", "votes");
    let colon = if option.voters.is_empty() { "" } else { ": " };
    let more = if option.voters.len() < option.count as usize { " and others" } else { "" };
    format!(" {number}. {}, {votes}{colon}{}{more}.", option.text, names(&option.voters))
}

/// Lists a message's buttons and explains how to press one. Returns `None` if it has no buttons.
pub fn buttons(entry: &TimelineEntry) -> Option<String> {
    let app = entry.app.as_ref()?;
    let labels: Vec<_> = app.buttons.iter().map(|button| button.label.as_str()).collect();
    let example = labels.first()?;
    Some(format!("buttons: {}; type /click {example}", labels.join(", ")))
}

/// The notes that follow a message's text.
pub fn notes(entry: &TimelineEntry) -> impl Iterator<Item = String> {
    let urgency = entry.urgency.as_ref().map(|urgency| urgency_note(entry, urgency));
    let preview = entry.preview.as_ref().map(|page| format!("link: {}, {}", page.title, page.site));
    let is_private = entry.app.as_ref().is_some_and(|app| app.is_private);
    let private = is_private.then(|| "only you can see this".to_owned());
    [urgency, preview, buttons(entry), private].into_iter().flatten()
}

fn urgency_note(entry: &TimelineEntry, urgency: &Urgency) -> String {
    let is_alert = entry.alert.is_some();
    let kind = if is_alert { "alert" } else { "urgent" };
    if urgency.needs_my_acknowledgement {
        format!("{kind}; type /react white_check_mark to acknowledge it")
    } else if is_alert && !urgency.acknowledged.is_empty() {
        format!("alert, acknowledged by {}", names(&urgency.acknowledged))
    } else if !is_alert && !urgency.waiting.is_empty() {
        format!("urgent, waiting for {}", names(&urgency.waiting))
    } else {
        kind.to_owned()
    }
}

fn names(people: &[Author]) -> String {
    people.iter().map(Author::label).collect::<Vec<_>>().join(", ")
}

//! Puts into words what other front ends draw: polls, forwards, buttons, link previews and urgency.

use chatty_view::{Author, PollOption, PollSummary, Quotation, TextSpan, TimelineEntry};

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

/// `Poll: Which day? 1. Monday, 1 vote: ann. 2. Tuesday, 0 votes.`
pub fn poll_text(poll: &PollSummary) -> String {
    let option = |(number, option): (usize, &PollOption)| {
        let votes = count(option.count.into(), "vote", "votes");
        let colon = if option.voters.is_empty() { "" } else { ": " };
        let more = if option.voters.len() < option.count as usize { " and others" } else { "" };
        format!(" {number}. {}, {votes}{colon}{}{more}.", option.text, names(&option.voters))
    };
    let label = if poll.is_closed { "Closed poll" } else { "Poll" };
    format!(
        "{label}: {}{}",
        TextSpan::plain_text(&poll.question),
        (1..).zip(&poll.options).map(option).collect::<String>()
    )
}

/// Its buttons, and how to press one.
pub fn buttons(entry: &TimelineEntry) -> Option<String> {
    let labels: Vec<_> =
        entry.app.as_ref()?.buttons.iter().map(|button| button.label.as_str()).collect();
    Some(format!("buttons: {}; type /click {}", labels.join(", "), labels.first()?))
}

/// The notes that follow its text.
pub fn notes(entry: &TimelineEntry) -> impl Iterator<Item = String> {
    let urgency = entry.urgency.as_ref().map(|urgency| match urgency.waiting.as_slice() {
        _ if entry.alert.is_some() => match urgency.acknowledged.as_slice() {
            _ if urgency.needs_my_acknowledgement => {
                "alert; type /react white_check_mark to acknowledge it".to_owned()
            }
            [] => "alert".to_owned(),
            users => format!("alert, acknowledged by {}", names(users)),
        },
        _ if urgency.needs_my_acknowledgement => {
            "urgent; type /react white_check_mark to acknowledge it".to_owned()
        }
        [] => "urgent".to_owned(),
        waiting => format!("urgent, waiting for {}", names(waiting)),
    });

    let preview = entry.preview.as_ref().map(|page| format!("link: {}, {}", page.title, page.site));
    let private =
        entry.app.as_ref().filter(|app| app.is_private).map(|_| "only you can see this".to_owned());
    [urgency, preview, buttons(entry), private].into_iter().flatten()
}

fn names(people: &[Author]) -> String {
    people.iter().map(Author::label).collect::<Vec<_>>().join(", ")
}

//! What is shown around a message: the quote above it, and its acknowledgements, reactions and thread below.

use chatty_client::sanitize::one_line;
use chatty_view::{
    Action, AppAction, AttentionAction, Author, PollAction, PollOption, Quote, ReactionSummary,
    TimelineEntry,
};

use super::activity::button;
use super::conversation_list;
use crate::output::printer::count;
use crate::terminal::state::{ClickTarget, LocalZone};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width, truncate, wrap};
use ratatui::style::Style;

const GAP: &str = "  ";

/// `ann: the start of the message`, or a placeholder if the message is not there.
pub fn quote_text(quote: &Quote) -> String {
    match &quote.author {
        Some(author) => format!("{}: {}", author.label(), quote.text),
        None => quote.text.clone(),
    }
}

/// The row above a reply. A click opens the quoted message.
pub fn quote_row(quote: &Quote, theme: &Theme, width: u16) -> Row<'static> {
    let text = truncate(&format!("╭ {}", quote_text(quote)), width);
    let open = ClickTarget::Act(Action::OpenMessage(quote.link.clone()));
    vec![StyledSpan::new(text, theme.dim).clickable(open)]
}

/// `👍 3`, in brackets if the user is one of the three.
pub fn reaction_label(reaction: &ReactionSummary) -> String {
    let ReactionSummary { emoji, count, .. } = reaction;
    if reaction.is_mine { format!("[{emoji} {count}]") } else { format!("{emoji} {count}") }
}

/// `ann, bob and 3 more`.
pub fn reactor_names(reaction: &ReactionSummary) -> String {
    let names = reaction.names.join(", ");
    match (reaction.count as usize).saturating_sub(reaction.names.len()) {
        0 => names,
        more => format!("{names} and {more} more"),
    }
}

/// Who has acknowledged an urgent message and who hasn't, and the sites that it has not reached.
pub fn urgency_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let Some(urgency) = &entry.urgency else { return Vec::new() };
    let lines = [
        ("Acknowledged by", names(&urgency.acknowledged), theme.dim),
        ("Waiting for", names(&urgency.waiting), theme.unread),
        ("Not yet delivered to", urgency.missing_sites.join(", "), theme.alert),
    ];
    let lines = lines.into_iter().filter(|(_, names, _)| !names.is_empty());
    let lines =
        lines.map(|(label, names, style)| StyledSpan::new(format!("{label} {names}"), style));
    let acknowledge = urgency
        .needs_my_acknowledgement
        .then(|| button("[Acknowledge]", AttentionAction::Acknowledge(entry.id), theme.alert));
    lines.chain(acknowledge).flat_map(|line| wrap(&[line], width)).collect()
}

/// The summary of the thread that a message starts. It is always one row, so that the timeline stays still when the
/// names arrive.
pub fn thread_row(
    entry: &TimelineEntry,
    theme: &Theme,
    zone: &LocalZone,
    clock_ms: u64,
    width: u16,
) -> Option<Row<'static>> {
    let thread = entry.thread.as_ref()?;
    let new = format!(" · {} new", conversation_list::count(thread.new_replies));
    let time = format!(" · {}", zone.time_or_day(thread.last_reply_ms, clock_ms));
    let parts = [
        (true, count(entry.reply_count.into(), "reply", "replies"), theme.accent),
        (thread.new_replies > 0, new, theme.alert),
        (thread.last_reply_ms > 0, time, theme.dim),
        (!thread.repliers.is_empty(), format!(" · {}", names(&thread.repliers)), theme.dim),
    ];

    let mut row = Vec::new();
    for (_, text, style) in parts.into_iter().filter(|(is_known, ..)| *is_known) {
        let text = truncate(&text, width.saturating_sub(row_width(&row)));
        let open = ClickTarget::Act(Action::OpenThread(entry.id));
        row.push(StyledSpan::new(text, style).clickable(open));
    }
    Some(row)
}

/// The message that it forwards or links to, which a click opens, and the title of its linked page.
pub fn link_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let mut lines = Vec::new();
    if let Some(quotation) = &entry.quotation
        && let Some(text) = quotation.plain_text()
    {
        let open = ClickTarget::Act(Action::OpenMessage(quotation.link.clone()));
        lines.extend(
            text.lines()
                .map(|line| StyledSpan::new(one_line(line), Style::new()).clickable(open.clone())),
        );
    }

    lines.extend(entry.preview.iter().map(|page| {
        StyledSpan::new(one_line(&format!("{} · {}", page.title, page.site)), theme.dim)
    }));
    let rows = lines.into_iter().flat_map(|line| wrap(&[line], width.saturating_sub(2)));
    rows.map(|row| [StyledSpan::new("│ ", theme.dim)].into_iter().chain(row).collect()).collect()
}

/// A poll's options, which a click chooses, and how to vote.
pub fn poll_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let Some(poll) = &entry.poll else { return Vec::new() };
    let option = |(nth, option): (u8, &PollOption)| {
        let (mark, style) = if option.is_mine { ('x', theme.accent) } else { (' ', Style::new()) };
        let label = format!("[{mark}] {}. {}", nth + 1, one_line(&option.text));
        let toggle = ClickTarget::Act(Action::Poll(PollAction::Toggle(entry.id, nth)));
        let more = if option.voters.len() < option.count as usize { ", …" } else { "" };
        let votes = if option.count == 0 {
            String::new()
        } else {
            format!(" · {} ({}{more})", option.count, names(&option.voters))
        };
        vec![StyledSpan::new(label, style).clickable(toggle), StyledSpan::new(votes, theme.dim)]
    };

    let hint = match (poll.is_closed, poll.is_multiple) {
        (true, _) => "closed",
        (false, true) => "/vote 1 2 chooses several, not anonymously",
        (false, false) => "/vote 1 chooses one, not anonymously",
    };
    let footer = vec![StyledSpan::new(
        format!("{} · {hint}", count(poll.voters.into(), "voter", "voters")),
        theme.dim,
    )];

    (0..)
        .zip(&poll.options)
        .map(option)
        .chain([footer])
        .flat_map(|line| wrap(&line, width))
        .collect()
}

/// `you, ann`.
fn names(people: &[Author]) -> String {
    let name = |who: &Author| if who.is_me { "you".to_owned() } else { who.label() };
    people.iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Makes the buttons in the rows of an app's text clickable. One that was wrapped needs `/click`.
pub fn with_buttons<'a>(rows: Vec<Row<'a>>, entry: &TimelineEntry, theme: &Theme) -> Vec<Row<'a>> {
    let Some(app) = entry.app.as_ref().filter(|app| app.text.is_some()) else { return rows };
    let split = |span: StyledSpan<'a>| {
        let mut pieces = Vec::new();
        let mut rest = span.text.as_ref();
        let piece = |text: &str| StyledSpan {
            text: text.to_owned().into(),
            style: span.style,
            hit: span.hit.clone(),
        };

        for button in &app.buttons {
            let label = format!("[{}]", button.label);
            let Some((before, after)) = rest.split_once(&label) else { continue };
            let style = if button.is_dangerous { theme.alert } else { theme.accent };
            let click = ClickTarget::Act(Action::Apps(AppAction::Click(button.click)));
            pieces.extend([piece(before), StyledSpan::new(label, style).clickable(click)]);
            rest = after;
        }
        pieces.push(piece(rest));
        pieces
    };
    rows.into_iter().map(|row| row.into_iter().flat_map(split).collect()).collect()
}

/// A message's buttons and reactions, and its reply count if it has no [`thread_row`]. A click toggles a reaction or opens
/// the thread.
pub fn reaction_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let reactions = entry.reactions.iter().map(|reaction| {
        let style = if reaction.is_mine { theme.accent } else { theme.dim };
        (reaction_label(reaction), style, Action::ToggleReaction(entry.id, reaction.emoji.clone()))
    });
    let replies = (entry.reply_count > 0 && entry.thread.is_none()).then(|| {
        let label = count(entry.reply_count.into(), "reply", "replies");
        (label, theme.accent, Action::OpenThread(entry.id))
    });

    let buttons =
        entry.app.iter().filter(|app| app.text.is_none()).flat_map(|app| &app.buttons).map(
            |button| {
                let style = if button.is_dangerous { theme.alert } else { theme.accent };
                (
                    format!("[{}]", one_line(&button.label)),
                    style,
                    Action::Apps(AppAction::Click(button.click)),
                )
            },
        );

    let private = entry.app.iter().filter(|app| app.is_private).map(|_| {
        ("Only you can see this".to_owned(), theme.dim, Action::Apps(AppAction::Dismiss(entry.id)))
    });
    let mut rows: Vec<Row<'static>> = Vec::new();
    for (label, style, action) in buttons.chain(private).chain(reactions).chain(replies) {
        let item =
            StyledSpan::new(truncate(&label, width), style).clickable(ClickTarget::Act(action));
        let needed = text_width(GAP) + text_width(&item.text);
        match rows.last_mut().filter(|row| row_width(row).saturating_add(needed) <= width) {
            Some(row) => row.extend([StyledSpan::new(GAP, theme.dim), item]),
            None => rows.push(vec![item]),
        }
    }
    rows
}

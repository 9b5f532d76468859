//! Builds the rows around a message in the timeline: the quote above it, and its poll, link
//! previews, acknowledgements, buttons, reactions and thread summary below.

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

/// The space between two reactions or buttons.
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

/// A reaction with its count, such as `👍 3`. It is in brackets if the user has reacted with it.
pub fn reaction_label(reaction: &ReactionSummary) -> String {
    let ReactionSummary { emoji, count, .. } = reaction;
    if reaction.is_mine { format!("[{emoji} {count}]") } else { format!("{emoji} {count}") }
}

/// Who has reacted, such as `ann, bob and 3 more`.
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
    let lists = [
        ("Acknowledged by", names(&urgency.acknowledged), theme.dim),
        ("Waiting for", names(&urgency.waiting), theme.unread),
        ("Not yet delivered to", urgency.missing_sites.join(", "), theme.alert),
    ];

    let mut rows = Vec::new();
    for (label, list, style) in lists {
        if !list.is_empty() {
            rows.extend(wrap(&[StyledSpan::new(format!("{label} {list}"), style)], width));
        }
    }

    if urgency.needs_my_acknowledgement {
        let action = AttentionAction::Acknowledge(entry.id);
        rows.extend(wrap(&[button("[Acknowledge]", action, theme.alert)], width));
    }
    rows
}

/// The summary of the thread that a message starts. It is always one row, so that the timeline
/// stays still when the names arrive.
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

/// Previews of what an entry links to: a forwarded or linked message, which a click opens, and the
/// title of a web page. Each row starts with a vertical bar.
pub fn link_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let mut lines = Vec::new();
    if let Some(quotation) = &entry.quotation
        && let Some(text) = quotation.plain_text()
    {
        let open = ClickTarget::Act(Action::OpenMessage(quotation.link.clone()));
        for line in text.lines() {
            lines.push(StyledSpan::new(one_line(line), Style::new()).clickable(open.clone()));
        }
    }

    lines.extend(entry.preview.iter().map(|page| {
        StyledSpan::new(one_line(&format!("{} · {}", page.title, page.site)), theme.dim)
    }));

    let mut rows = Vec::new();
    for line in lines {
        for mut row in wrap(&[line], width.saturating_sub(2)) {
            row.insert(0, StyledSpan::new("│ ", theme.dim));
            rows.push(row);
        }
    }
    rows
}

/// A poll's options, which a click chooses, and how to vote.
pub fn poll_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let Some(poll) = &entry.poll else { return Vec::new() };
    let mut rows = Vec::new();
    for (index, option) in (0..).zip(&poll.options) {
        rows.extend(wrap(&poll_option(entry, index, option, theme), width));
    }

    let hint = if poll.is_closed {
        "closed"
    } else if poll.is_multiple {
        "/vote 1 2 chooses several, not anonymously"
    } else {
        "/vote 1 chooses one, not anonymously"
    };
    let voters = count(poll.voters.into(), "voter", "voters");
    let footer = StyledSpan::new(format!("{voters} · {hint}"), theme.dim);
    rows.extend(wrap(&[footer], width));
    rows
}

/// One option of a poll with its votes, such as `[x] 1. Soup · 2 (you, ann)`.
fn poll_option(
    entry: &TimelineEntry,
    index: u8,
    option: &PollOption,
    theme: &Theme,
) -> Row<'static> {
    let (mark, style) = if option.is_mine { ('x', theme.accent) } else { (' ', Style::new()) };
    let label = format!("[{mark}] {}. {}", index + 1, one_line(&option.text));
    let toggle = ClickTarget::Act(Action::Poll(PollAction::Toggle(entry.id, index)));

    let more = if option.voters.len() < option.count as usize { ", …" } else { "" };
    let votes = if option.count == 0 {
        String::new()
    } else {
        format!(" · {} ({}{more})", option.count, names(&option.voters))
    };
    vec![StyledSpan::new(label, style).clickable(toggle), StyledSpan::new(votes, theme.dim)]
}

/// A list of names, such as `you, ann`.
fn names(people: &[Author]) -> String {
    let name = |who: &Author| if who.is_me { "you".to_owned() } else { who.label() };
    people.iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Makes the buttons in the rows of an app's text clickable. A button whose label is wrapped over
/// two rows is not found, so the user needs `/click` for it.
pub fn with_buttons<'a>(rows: Vec<Row<'a>>, entry: &TimelineEntry, theme: &Theme) -> Vec<Row<'a>> {
    let Some(app) = entry.app.as_ref().filter(|app| app.text.is_some()) else { return rows };

    // Splits a span around each `[label]` in it, and makes that label a clickable span.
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

/// A message's buttons and reactions, and its reply count if it has no [`thread_row`]. A click
/// toggles a reaction or opens the thread.
pub fn reaction_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let mut flow = ButtonRows { rows: Vec::new(), width, gap_style: theme.dim };

    if let Some(app) = &entry.app {
        // If the app's message has a text, `with_buttons` places the buttons within it.
        if app.text.is_none() {
            for button in &app.buttons {
                let label = format!("[{}]", one_line(&button.label));
                let style = if button.is_dangerous { theme.alert } else { theme.accent };
                flow.add(&label, style, Action::Apps(AppAction::Click(button.click)));
            }
        }
        if app.is_private {
            let dismiss = Action::Apps(AppAction::Dismiss(entry.id));
            flow.add("Only you can see this", theme.dim, dismiss);
        }
    }

    for reaction in &entry.reactions {
        let style = if reaction.is_mine { theme.accent } else { theme.dim };
        let toggle = Action::ToggleReaction(entry.id, reaction.emoji.clone());
        flow.add(&reaction_label(reaction), style, toggle);
    }

    if entry.reply_count > 0 && entry.thread.is_none() {
        let label = count(entry.reply_count.into(), "reply", "replies");
        flow.add(&label, theme.accent, Action::OpenThread(entry.id));
    }
    flow.rows
}

/// Places clickable labels side by side, and starts a new row when one doesn't fit.
struct ButtonRows {
    rows: Vec<Row<'static>>,
    width: u16,
    gap_style: Style,
}

impl ButtonRows {
    fn add(&mut self, label: &str, style: Style, action: Action) {
        let text = truncate(label, self.width);
        let needed = text_width(GAP) + text_width(&text);
        let item = StyledSpan::new(text, style).clickable(ClickTarget::Act(action));

        if let Some(row) = self.rows.last_mut()
            && row_width(row).saturating_add(needed) <= self.width
        {
            row.extend([StyledSpan::new(GAP, self.gap_style), item]);
        } else {
            self.rows.push(vec![item]);
        }
    }
}

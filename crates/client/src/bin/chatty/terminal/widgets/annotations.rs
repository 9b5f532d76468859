//! Builds the rows that surround a message's text in the timeline. `timeline.rs` stacks them in
//! this order, and a message has only those that apply to it:
//!
//! ```text
//! ╭ ann: Who is cooking?         quote_row: the message that this one replies to
//! (the message's text)           with_buttons: makes an app's buttons in it clickable
//! │ Pea soup · example.org       link_rows: previews of what it links to
//! [x] 1. Soup · 2 (you, ann)     poll_rows
//! Waiting for bob                urgency_rows: who must acknowledge an urgent message
//! [👍 3]  🎉 1                   reaction_rows: an app's other buttons, and the reactions
//! 2 replies · 16:02 · ann        thread_row
//! ```
//!
//! An *app* is an external program that posts messages, which can have buttons. Every `width` is
//! the number of columns that the rows may take.

use chatty_client::sanitize::one_line;
use chatty_view::{
    Action, AppAction, AppButton, AttentionAction, Author, PollAction, PollOption, Quote,
    ReactionSummary, TimelineEntry,
};
use ratatui::style::Style;

use super::activity::button;
use super::conversation_list;
use crate::output::printer::count;
use crate::terminal::state::{ClickTarget, LocalZone};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, row_width, text_width, truncate, wrap};

/// The space between two reactions or buttons.
const GAP: &str = "  ";
/// The start of each row of a link's preview.
const PREVIEW_BAR: &str = "│ ";

/// A quoted message on one line, as in `ann: the start of the message`. If the message is not
/// available, the quote has no author, and its text is a placeholder.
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
    // The view names only the first few users.
    let unnamed = (reaction.count as usize).saturating_sub(reaction.names.len());
    if unnamed == 0 { names } else { format!("{names} and {unnamed} more") }
}

/// The rows below an urgent message: who has acknowledged it, who hasn't, and which of the
/// cluster's sites it has not reached. If the user has yet to acknowledge it, a button follows.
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

    if urgency.is_acknowledgement_unsent {
        let warning = StyledSpan::new("Your acknowledgement is not sent yet", theme.alert);
        rows.extend(wrap(&[warning], width));
    } else if urgency.needs_my_acknowledgement {
        let action = AttentionAction::Acknowledge(entry.id);
        rows.extend(wrap(&[button("[Acknowledge]", action, theme.alert)], width));
    }
    rows
}

/// The summary of the thread that a message starts, if the view has one. A click opens the thread.
/// The repliers' names load later, so the summary never wraps: that would move the timeline.
pub fn thread_row(
    entry: &TimelineEntry,
    theme: &Theme,
    zone: &LocalZone,
    clock_ms: u64,
    width: u16,
) -> Option<Row<'static>> {
    let thread = entry.thread.as_ref()?;

    let mut row: Row<'static> = Vec::new();
    // Appends as much of a text as still fits.
    let mut append = |text: String, style: Style| {
        let text = truncate(&text, width.saturating_sub(row_width(&row)));
        let open = ClickTarget::Act(Action::OpenThread(entry.id));
        row.push(StyledSpan::new(text, style).clickable(open));
    };

    append(count(entry.reply_count.into(), "reply", "replies"), theme.accent);
    if thread.new_replies > 0 {
        let capped_count = conversation_list::count(thread.new_replies);
        append(format!(" · {capped_count} new"), theme.alert);
    }
    let is_time_known = thread.last_reply_ms > 0;
    if is_time_known {
        append(format!(" · {}", zone.time_or_day(thread.last_reply_ms, clock_ms)), theme.dim);
    }
    if !thread.repliers.is_empty() {
        append(format!(" · {}", names(&thread.repliers)), theme.dim);
    }
    Some(row)
}

/// Previews of what an entry links to: a forwarded or linked message, which a click opens, and the
/// title of a web page. Each row starts with a vertical bar.
pub fn link_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let mut lines = Vec::new();
    // A `quotation` is a forwarded or linked message, whereas a `quote` is what a reply answers.
    if let Some(quotation) = &entry.quotation
        && let Some(text) = quotation.plain_text()
    {
        let open = ClickTarget::Act(Action::OpenMessage(quotation.link.clone()));
        for line in text.lines() {
            lines.push(StyledSpan::new(one_line(line), Style::new()).clickable(open.clone()));
        }
    }

    if let Some(page) = &entry.preview {
        let text = one_line(&format!("{} · {}", page.title, page.site));
        lines.push(StyledSpan::new(text, theme.dim));
    }

    let mut rows = Vec::new();
    for line in lines {
        for mut row in wrap(&[line], width.saturating_sub(text_width(PREVIEW_BAR))) {
            row.insert(0, StyledSpan::new(PREVIEW_BAR, theme.dim));
            rows.push(row);
        }
    }
    rows
}

/// The rows of a message's poll: its clickable options, then the number of voters and how to vote.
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

    let has_unnamed_voters = option.voters.len() < option.count as usize;
    let more = if has_unnamed_voters { ", …" } else { "" };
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

/// Makes the buttons clickable that an app's text shows as `[label]`. `rows` is the entry's wrapped
/// text, and is returned unchanged if it is not such a text. A label that is wrapped over two rows
/// is not found, so the user needs `/click` for that button.
pub fn with_buttons<'a>(rows: Vec<Row<'a>>, entry: &TimelineEntry, theme: &Theme) -> Vec<Row<'a>> {
    let Some(app) = entry.app.as_ref().filter(|app| app.text.is_some()) else { return rows };

    let split_row = |row: Row<'a>| -> Row<'a> {
        row.into_iter().flat_map(|span| split_at_buttons(span, &app.buttons, theme)).collect()
    };
    rows.into_iter().map(split_row).collect()
}

/// Splits a span so that each `[label]` of a button becomes a clickable span of its own. The labels
/// are searched for in the order of `buttons`.
fn split_at_buttons<'a>(span: StyledSpan<'a>, buttons: &[AppButton], theme: &Theme) -> Row<'a> {
    // A part of the span that is not a button keeps the span's style and click target.
    let unchanged = |text: &str| StyledSpan {
        text: text.to_owned().into(),
        style: span.style,
        hit: span.hit.clone(),
    };

    let mut pieces = Vec::new();
    let mut rest: &str = &span.text;
    for app_button in buttons {
        let label = format!("[{}]", app_button.label);
        let Some((before, after)) = rest.split_once(&label) else { continue };

        let style = button_style(app_button, theme);
        let click = ClickTarget::Act(Action::Apps(AppAction::Click(app_button.click)));
        pieces.extend([unchanged(before), StyledSpan::new(label, style).clickable(click)]);
        rest = after;
    }
    pieces.push(unchanged(rest));
    pieces
}

fn button_style(app_button: &AppButton, theme: &Theme) -> Style {
    if app_button.is_dangerous { theme.alert } else { theme.accent }
}

/// The clickable labels below a message: an app's buttons, the reactions, and the reply count if
/// the message has no [`thread_row`].
pub fn reaction_rows(entry: &TimelineEntry, theme: &Theme, width: u16) -> Vec<Row<'static>> {
    let mut labels = LabelRows { rows: Vec::new(), width, gap_style: theme.dim };

    if let Some(app) = &entry.app {
        // If the app's message has a text, `with_buttons` places the buttons within it.
        if app.text.is_none() {
            for app_button in &app.buttons {
                let label = format!("[{}]", one_line(&app_button.label));
                let click = Action::Apps(AppAction::Click(app_button.click));
                labels.add(&label, button_style(app_button, theme), click);
            }
        }
        if app.is_private {
            let dismiss = Action::Apps(AppAction::Dismiss(entry.id));
            labels.add("Only you can see this", theme.dim, dismiss);
        }
    }

    for reaction in &entry.reactions {
        let style = if reaction.is_mine { theme.accent } else { theme.dim };
        let toggle = Action::ToggleReaction(entry.id, reaction.emoji.clone());
        labels.add(&reaction_label(reaction), style, toggle);
    }

    if entry.reply_count > 0 && entry.thread.is_none() {
        let label = count(entry.reply_count.into(), "reply", "replies");
        labels.add(&label, theme.accent, Action::OpenThread(entry.id));
    }
    labels.rows
}

/// Places clickable labels side by side, and starts a new row when one doesn't fit.
struct LabelRows {
    rows: Vec<Row<'static>>,
    width: u16,
    gap_style: Style,
}

impl LabelRows {
    /// Appends a label that performs `action` when it is clicked.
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

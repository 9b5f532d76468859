//! Builds the rows of status information around the timeline, which `draw.rs` then places.
//!
//! Up to three rows are between the timeline and the composer, in which the user types. From top to
//! bottom, they are:
//!
//! - [`status_line`], such as who is typing;
//! - [`thread_options`], the checkboxes of an open thread;
//! - [`banner`], which warns that Enter will reply, edit or delete.
//!
//! [`sites_note`] goes above the timeline. In this file, `screen` is the snapshot of the chat's
//! state, `ui` is the terminal's own state, and `width` is the columns that a row may take.

use chatty_view::{Action, ActiveConversation, AttentionAction, ComposerMode, Snapshot};
use ratatui::style::Style;

use super::activity::button;
use super::annotations::{quote_text, reactor_names};
use super::conversation_list::count;
use crate::terminal::state::{ClickTarget, Focus, UiState};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, rule, text_width, truncate};

/// The space between two items in a row.
const GAP: &str = "  ";

/// Whether the timeline continues below the screen: with newer entries, loaded or not, or with the
/// rest of its bottom entry.
pub fn is_scrolled_back(active: &ActiveConversation, ui: &UiState<'_>) -> bool {
    active.newer > 0 || active.has_unloaded_newer || ui.rows_below > 0
}

/// The status line, which shows the most important thing that there is to report, if anything.
pub fn status_line(
    active: &ActiveConversation,
    ui: &UiState<'_>,
    theme: &Theme,
    width: u16,
) -> Option<Row<'static>> {
    let line = |text: &str, style| vec![StyledSpan::new(truncate(text, width), style)];

    if let Focus::LinkCopied(_) = ui.focus {
        // The terminal may refuse to copy, so the link is also added to the end of the timeline.
        return Some(line("Link copied. It is also shown at the end.", theme.accent));
    }

    // The completions for the emoji name that is being typed.
    if !ui.emoji.is_empty() {
        let completions: Vec<_> =
            ui.emoji.iter().map(|named| format!("{} :{}:", named.emoji, named.name)).collect();
        return Some(line(&completions.join(GAP), Style::new()));
    }

    // Who has reacted to the selected message.
    let selected = active.entries.iter().find(|entry| ui.focus == Focus::Line(entry.id));
    if let Some(entry) = selected
        && !entry.reactions.is_empty()
    {
        let reactions: Vec<_> = entry
            .reactions
            .iter()
            .map(|reaction| format!("{} {}", reaction.emoji, reactor_names(reaction)))
            .collect();
        return Some(line(&reactions.join(GAP), Style::new()));
    }

    if is_scrolled_back(active, ui) {
        let labelled_rule = rule(&more_below_text(active), width);
        let span = StyledSpan::new(labelled_rule, theme.accent).clickable(ClickTarget::Newest);
        return Some(vec![span]);
    }

    // The running uploads and downloads.
    if let Some(transfers) = &ui.transfers {
        return Some(line(&format!("{transfers} (/cancel)"), theme.dim));
    }

    typing_text(&active.typing).map(|text| line(&text, theme.dim))
}

/// Says what is below the screen. The newer entries are only counted if all of them are loaded.
fn more_below_text(active: &ActiveConversation) -> String {
    if active.unread > 0 {
        format!("more below, {} unread", count(active.unread))
    } else if active.newer > 0 && !active.has_unloaded_newer {
        format!("{} more below", active.newer)
    } else {
        "more below".to_owned()
    }
}

/// A row for each unreachable site. A site is a location with servers of its own, such as a ship.
pub fn sites_note(
    screen: &Snapshot,
    ui: &UiState<'_>,
    theme: &Theme,
    width: u16,
) -> Vec<Row<'static>> {
    let rows = screen.sites_away.iter().map(|site| {
        let day = ui.zone.day(site.since_ms).strftime("%-d %b");
        let time = ui.zone.minute(site.since_ms);
        let text = format!("No connection to {} since {day} {time}", site.name);
        vec![StyledSpan::new(truncate(&text, width), theme.dim)]
    });
    rows.collect()
}

/// Says that these users are typing. Returns `None` if nobody is.
fn typing_text(nicks: &[String]) -> Option<String> {
    Some(match nicks {
        [] => return None,
        [one] => format!("{one} is typing…"),
        [one, two] => format!("{one} and {two} are typing…"),
        _ => "Several people are typing…".to_owned(),
    })
}

/// The open thread's checkboxes: whether the next reply also goes to the conversation's timeline,
/// and whether the user follows the thread. Returns `None` if there are no checkboxes to show.
pub fn thread_options(screen: &Snapshot, theme: &Theme, width: u16) -> Option<Row<'static>> {
    // Both options belong to the Activity feature, which not every session has.
    let supports_activity = screen.activity.is_some();
    if !supports_activity {
        return None;
    }
    let active = screen.active.as_ref()?;
    let thread = active.thread.as_ref()?;

    // "Follow" is on the right, but is built first, because the other label gets what it leaves.
    let follow =
        checkbox("Follow", thread.is_following, AttentionAction::SetFollowing, theme, width);
    let remaining = width.saturating_sub(text_width(&follow.text) + text_width(GAP));
    let also_send = checkbox(
        &format!("Also send to {}", active.name),
        thread.also_sends_to_room,
        AttentionAction::SetAlsoSendToRoom,
        theme,
        remaining,
    );
    Some(vec![also_send, StyledSpan::new(GAP, theme.dim), follow])
}

/// A checkbox with its label. `set` makes the action for a click from the new value.
fn checkbox(
    label: &str,
    is_on: bool,
    set: fn(bool) -> AttentionAction,
    theme: &Theme,
    width: u16,
) -> StyledSpan<'static> {
    let (mark, style) = if is_on { ('x', theme.accent) } else { (' ', theme.dim) };
    let text = truncate(&format!("[{mark}] {label}"), width);
    let toggle = set(!is_on);
    button(text, toggle, style)
}

/// The row directly above the composer, if Enter does something other than send a new message.
pub fn banner(
    active: &ActiveConversation,
    focus: Focus,
    theme: &Theme,
    width: u16,
) -> Option<Row<'static>> {
    const CLOSE: &str = " ×";
    if let Focus::ConfirmDelete(_) = focus {
        let question = truncate("Delete this message for everyone?", width);
        return Some(vec![StyledSpan::new(question, theme.alert)]);
    }

    let text = match active.composer_mode.as_ref()? {
        ComposerMode::Reply(quote) => format!("Replying to {}", quote_text(quote)),
        _ => "Editing your message".to_owned(),
    };
    Some(vec![
        StyledSpan::new(truncate(&text, width.saturating_sub(text_width(CLOSE))), theme.accent),
        StyledSpan::new(CLOSE, theme.dim).clickable(ClickTarget::Act(Action::CancelComposerMode)),
    ])
}

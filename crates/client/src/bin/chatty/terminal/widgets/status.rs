//! The rows between the timeline and the composer: a status line, and what Enter will do.

use chatty_view::{Action, ActiveConversation, AttentionAction, ComposerMode, Snapshot};
use ratatui::style::Style;

use super::activity::button;
use super::annotations::{quote_text, reactor_names};
use super::conversation_list::count;
use crate::terminal::state::{ClickTarget, Focus, UiState};
use crate::terminal::theme::Theme;
use crate::terminal::wrap::{Row, StyledSpan, rule, text_width, truncate};

/// Whether there are messages below the visible ones.
pub fn is_scrolled_back(active: &ActiveConversation, own: &UiState<'_>) -> bool {
    active.newer > 0 || active.has_unloaded_newer || own.rows_below > 0
}

/// The status line. It shows the first of these that applies: that a link was copied, emoji
/// completions, who reacted to the selected message, that there are newer messages below, the
/// running transfers, and who is typing.
pub fn status_line(
    active: &ActiveConversation,
    own: &UiState<'_>,
    theme: &Theme,
    width: u16,
) -> Option<Row<'static>> {
    let line = |text: &str, style| vec![StyledSpan::new(truncate(text, width), style)];
    let selected = active.entries.iter().find(|entry| own.focus == Focus::Line(entry.id));
    let reactions = selected.map(|entry| entry.reactions.as_slice()).unwrap_or_default();

    if let Focus::LinkCopied(_) = own.focus {
        Some(line("Link copied. It is also shown at the end.", theme.accent))
    } else if !own.emoji.is_empty() {
        let names = own.emoji.iter().map(|found| format!("{} :{}:", found.emoji, found.name));
        Some(line(&names.collect::<Vec<_>>().join("  "), Style::new()))
    } else if !reactions.is_empty() {
        let names = reactions
            .iter()
            .map(|reaction| format!("{} {}", reaction.emoji, reactor_names(reaction)));
        Some(line(&names.collect::<Vec<_>>().join("  "), Style::new()))
    } else if is_scrolled_back(active, own) {
        let text = more_below_text(active);
        Some(vec![StyledSpan::new(rule(&text, width), theme.accent).clickable(ClickTarget::Newest)])
    } else if let Some(transfers) = &own.transfers {
        Some(line(&format!("{transfers} (/cancel)"), theme.dim))
    } else {
        typing_text(&active.typing).map(|text| line(&text, theme.dim))
    }
}

fn more_below_text(active: &ActiveConversation) -> String {
    if active.unread > 0 {
        format!("more below, {} unread", count(active.unread))
    } else if active.newer > 0 && !active.has_unloaded_newer {
        format!("{} more below", active.newer)
    } else {
        "more below".to_owned()
    }
}

/// A row for each of the cluster's sites that is unreachable. These are shown below the header.
pub fn sites_note(
    screen: &Snapshot,
    own: &UiState<'_>,
    theme: &Theme,
    width: u16,
) -> Vec<Row<'static>> {
    let rows = screen.sites_away.iter().map(|site| {
        let day = own.zone.day(site.since_ms).strftime("%-d %b");
        let minute = own.zone.minute(site.since_ms);
        let text = format!("No connection to {} since {day} {minute}", site.name);
        vec![StyledSpan::new(truncate(&text, width), theme.dim)]
    });
    rows.collect()
}

fn typing_text(nicks: &[String]) -> Option<String> {
    Some(match nicks {
        [] => return None,
        [one] => format!("{one} is typing…"),
        [one, two] => format!("{one} and {two} are typing…"),
        _ => "Several people are typing…".to_owned(),
    })
}

/// The open thread's checkboxes: where the next reply goes, and whether the user follows the
/// thread.
pub fn thread_options(screen: &Snapshot, theme: &Theme, width: u16) -> Option<Row<'static>> {
    // These checkboxes send `AttentionAction`s, which are only offered together with Activity.
    let active = screen.active.as_ref().filter(|_| screen.activity.is_some())?;
    let thread = active.thread.as_ref()?;

    let follow =
        checkbox("Follow", thread.is_following, AttentionAction::SetFollowing, theme, width);
    let also = checkbox(
        &format!("Also send to {}", active.name),
        thread.also_sends_to_room,
        AttentionAction::SetAlsoSendToRoom,
        theme,
        width.saturating_sub(text_width(&follow.text) + 2),
    );
    Some(vec![also, StyledSpan::new("  ", theme.dim), follow])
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
    button(truncate(&format!("[{mark}] {label}"), width), set(!is_on), style)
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

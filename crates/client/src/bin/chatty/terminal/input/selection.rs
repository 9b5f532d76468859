//! Selecting a failed message to retry or dismiss it.

use chatty_view::{Action, DeliveryState, EntryId, TimelineEntry};
use crossterm::event::{KeyCode, KeyEvent};

use crate::terminal::state::Focus;

/// Handles a key while an entry is selected. Returns the new focus and an optional action, or
/// `None` if the key is for the composer.
pub fn on_key(
    key: KeyEvent,
    lines: &[TimelineEntry],
    picked: EntryId,
) -> Option<(Focus, Option<Action>)> {
    let at = lines.iter().position(|line| line.id == picked).unwrap_or(lines.len());
    let line = |at: Option<usize>| at.and_then(|at| lines.get(at)).map(|line| line.id);
    Some(match key.code {
        KeyCode::Up => (Focus::Line(line(at.checked_sub(1)).unwrap_or(picked)), None),
        KeyCode::Down => (line(Some(at + 1)).map_or(Focus::Composer, Focus::Line), None),
        KeyCode::Enter => (Focus::Composer, Some(Action::Retry(picked))),
        KeyCode::Delete | KeyCode::Backspace => (Focus::Composer, Some(Action::Dismiss(picked))),
        KeyCode::Esc | KeyCode::Tab => (Focus::Composer, None),
        _ => return None,
    })
}

/// Selects the last failed message, if there is one. Other entries have no actions.
pub fn last_failed(lines: &[TimelineEntry]) -> Focus {
    let found = lines.iter().rev().find(|line| has_failed(line));
    found.map_or(Focus::Composer, |line| Focus::Line(line.id))
}

/// Selects the clicked entry, if it is a failed message.
pub fn clicked(lines: &[TimelineEntry], clicked: EntryId) -> Focus {
    let found = lines.iter().find(|line| line.id == clicked && has_failed(line));
    found.map_or(Focus::Composer, |line| Focus::Line(line.id))
}

const fn has_failed(line: &TimelineEntry) -> bool {
    matches!(line.delivery, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
}

#[cfg(test)]
mod tests {
    use chatty_view::EntryKind;
    use crossterm::event::KeyModifiers;

    use super::*;

    fn lines() -> Vec<TimelineEntry> {
        let line = |id, state| {
            fixture!(TimelineEntry {
                id: EntryId(id),
                kind: EntryKind::Message,
                author: None,
                time_ms: 0,
                text: vec![],
                delivery: state,
                mentions_me: false,
                is_first_unread: false,
            })
        };
        vec![
            line(1, DeliveryState::Replicated),
            line(2, DeliveryState::Rejected("no".into())),
            line(3, DeliveryState::Replicated),
        ]
    }

    #[test]
    fn failed_message_is_selected_first_and_enter_retries() {
        let lines = lines();
        assert_eq!(last_failed(&lines), Focus::Line(EntryId(2)));
        let press =
            |code, picked| on_key(KeyEvent::new(code, KeyModifiers::NONE), &lines, EntryId(picked));
        assert_eq!(
            press(KeyCode::Enter, 2),
            Some((Focus::Composer, Some(Action::Retry(EntryId(2)))))
        );
        assert_eq!(
            press(KeyCode::Delete, 2),
            Some((Focus::Composer, Some(Action::Dismiss(EntryId(2)))))
        );
        assert_eq!(press(KeyCode::Up, 2), Some((Focus::Line(EntryId(1)), None)));
        assert_eq!(press(KeyCode::Down, 3), Some((Focus::Composer, None)));
        assert_eq!(press(KeyCode::Char('h'), 2), None, "what is typed is typed into the box");
        assert_eq!(last_failed(&lines[2..]), Focus::Composer);
        let clicks = [2, 3].map(|line| clicked(&lines, EntryId(line)));
        assert_eq!(clicks, [Focus::Line(EntryId(2)), Focus::Composer]);
    }
}

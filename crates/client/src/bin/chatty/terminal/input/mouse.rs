//! Mouse clicks and the wheel.

use chatty_view::{Action, ConversationId};
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::Rect;

use super::activity::ActivityKey;
use super::editor::Editor;
use super::keys::{Scroll, UiAction};
use super::selection::SelectionAction;
use super::switcher::SwitcherKey;
use crate::terminal::state::{ClickTarget, FrameLayout};

/// The rows scrolled per wheel notch.
const WHEEL_ROWS: usize = 3;

/// Handles a mouse event, given the last frame's layout.
pub fn on_mouse(event: MouseEvent, drawn: &FrameLayout, editor: &mut Editor) -> Vec<UiAction> {
    let scroll = match event.kind {
        MouseEventKind::ScrollUp => Some(Scroll::Up(WHEEL_ROWS)),
        MouseEventKind::ScrollDown => Some(Scroll::Down(WHEEL_ROWS)),
        MouseEventKind::Down(MouseButton::Left) => None,
        _ => return Vec::new(),
    };
    if let Some(scroll) = scroll {
        let is_in_list = within(&drawn.list, event).is_some();
        return vec![if is_in_list {
            UiAction::ScrollList(scroll)
        } else {
            UiAction::Scroll(scroll)
        }];
    }

    // A link lies within its entry, so the smallest target wins.
    let hits = drawn.hits.iter().filter(|(area, _)| within(area, event).is_some());
    let hit = hits.min_by_key(|(area, _)| u32::from(area.width) * u32::from(area.height));
    match hit.map(|(_, hit)| hit) {
        Some(ClickTarget::Conversation(conv)) => go(*conv),
        Some(ClickTarget::Activity) => vec![UiAction::Activity(ActivityKey::Toggle)],
        Some(ClickTarget::SwitcherMatch(at)) => vec![UiAction::Switcher(SwitcherKey::Click(*at))],
        Some(ClickTarget::Person(account)) => go(ConversationId::Person(*account)),
        Some(ClickTarget::Link(link)) => vec![UiAction::Open(link.clone())],
        Some(ClickTarget::Newest) => vec![UiAction::Scroll(Scroll::Newest)],
        Some(ClickTarget::FirstUnread) => vec![UiAction::Scroll(Scroll::FirstUnread)],
        Some(ClickTarget::Line(entry)) => vec![UiAction::SelectEntry(*entry)],
        Some(ClickTarget::Act(action)) => vec![UiAction::Act(action.clone())],
        Some(ClickTarget::Selection(action)) => vec![UiAction::Selection(action.clone())],
        None => match within(&drawn.composer, event) {
            Some((column, row)) => {
                editor.click(column.into(), row.into());
                vec![UiAction::Selection(SelectionAction::Leave(None))]
            }
            None => Vec::new(),
        },
    }
}

/// Opens a conversation and closes the quick switcher, if it is open.
fn go(conv: ConversationId) -> Vec<UiAction> {
    vec![UiAction::Switcher(SwitcherKey::Close), UiAction::Act(Action::Open(conv))]
}

/// The mouse position relative to the area, if it is inside.
fn within(area: &Rect, event: MouseEvent) -> Option<(u16, u16)> {
    let column = event.column.checked_sub(area.x).filter(|column| *column < area.width)?;
    let row = event.row.checked_sub(area.y).filter(|row| *row < area.height)?;
    Some((column, row))
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::{AccountId, RoomId};
    use chatty_view::EntryId;
    use crossterm::event::KeyModifiers;

    use super::*;

    const DECK: ConversationId = ConversationId::Room(RoomId::new(1));
    const COOK: AccountId = AccountId::new(2);

    fn rect(x: u16, y: u16, width: u16, height: u16) -> Rect {
        Rect { x, y, width, height }
    }

    fn event(kind: MouseEventKind, column: u16, row: u16) -> MouseEvent {
        MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }
    }

    /// The actions for a click on a screen with one target of each kind.
    fn click(column: u16, row: u16, editor: &mut Editor) -> Vec<UiAction> {
        let link = "https://example.org/gale".to_owned();
        let hits = vec![
            (rect(0, 1, 10, 1), ClickTarget::Conversation(DECK)),
            (rect(12, 1, 40, 2), ClickTarget::Line(EntryId(7))),
            (rect(20, 2, 24, 1), ClickTarget::Link(link)),
            (rect(12, 4, 40, 1), ClickTarget::Newest),
            (rect(60, 1, 10, 1), ClickTarget::Person(COOK)),
            (rect(60, 3, 10, 1), ClickTarget::SwitcherMatch(1)),
        ];
        let down = event(MouseEventKind::Down(MouseButton::Left), column, row);
        on_mouse(
            down,
            &FrameLayout { hits, composer: rect(14, 6, 40, 2), ..FrameLayout::default() },
            editor,
        )
    }

    #[test]
    fn click_opens_conversation_or_direct_message() {
        let close = || UiAction::Switcher(SwitcherKey::Close);
        let editor = &mut Editor::default();
        assert_eq!(click(9, 1, editor), [close(), UiAction::Act(Action::Open(DECK))]);
        assert_eq!(
            click(60, 1, editor),
            [close(), UiAction::Act(Action::Open(ConversationId::Person(COOK)))]
        );
        assert_eq!(click(60, 3, editor), [UiAction::Switcher(SwitcherKey::Click(1))]);
        assert!(click(10, 1, editor).is_empty(), "beside it");
    }

    #[test]
    fn click_opens_link_or_selects_surrounding_entry() {
        let editor = &mut Editor::default();
        assert_eq!(click(43, 2, editor), [UiAction::Open("https://example.org/gale".to_owned())]);
        assert_eq!(click(44, 2, editor), [UiAction::SelectEntry(EntryId(7))]);
        assert_eq!(click(12, 4, editor), [UiAction::Scroll(Scroll::Newest)]);
    }

    #[test]
    fn click_in_composer_moves_cursor() {
        let mut editor = Editor::default();
        editor.set("anchor");
        editor.view(40, 2);
        assert_eq!(click(16, 6, &mut editor), [UiAction::Selection(SelectionAction::Leave(None))]);
        assert_eq!(editor.view(40, 2).1, (2, 0));
    }

    #[test]
    fn the_wheel_scrolls_what_it_is_over_and_a_released_button_does_nothing() {
        let drawn = FrameLayout { list: rect(0, 1, 10, 9), ..FrameLayout::default() };
        let on = |kind, column| on_mouse(event(kind, column, 1), &drawn, &mut Editor::default());
        let up = MouseEventKind::ScrollUp;
        let down = MouseEventKind::ScrollDown;
        assert_eq!(on(up, 10), [UiAction::Scroll(Scroll::Up(WHEEL_ROWS))]);
        assert_eq!(on(down, 10), [UiAction::Scroll(Scroll::Down(WHEEL_ROWS))]);
        assert_eq!(on(down, 9), [UiAction::ScrollList(Scroll::Down(WHEEL_ROWS))]);
        assert!(on(MouseEventKind::Up(MouseButton::Left), 0).is_empty());
    }
}

//! Translates mouse clicks and the wheel into [`UiAction`]s.
//!
//! Drawing a frame records each clickable area and its [`ClickTarget`] in the `hits` of a
//! [`FrameLayout`]. A click is looked up there. If it hits no target but is in the composer, the
//! field in which the user types, it moves the cursor.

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

/// Handles a mouse event. `drawn` is the last frame's layout, and `editor` holds the composer's
/// text.
pub fn on_mouse(event: MouseEvent, drawn: &FrameLayout, editor: &mut Editor) -> Vec<UiAction> {
    match event.kind {
        MouseEventKind::ScrollUp => vec![on_wheel(Scroll::Up(WHEEL_ROWS), event, drawn)],
        MouseEventKind::ScrollDown => vec![on_wheel(Scroll::Down(WHEEL_ROWS), event, drawn)],
        MouseEventKind::Down(MouseButton::Left) => on_click(event, drawn, editor),
        _ => Vec::new(),
    }
}

/// Scrolls the conversation list if the mouse is over it, and otherwise the timeline.
fn on_wheel(scroll: Scroll, event: MouseEvent, drawn: &FrameLayout) -> UiAction {
    let is_over_list = position_within(&drawn.list, event).is_some();
    if is_over_list { UiAction::ScrollList(scroll) } else { UiAction::Scroll(scroll) }
}

/// Handles a click with the left button.
fn on_click(event: MouseEvent, drawn: &FrameLayout, editor: &mut Editor) -> Vec<UiAction> {
    // Areas can overlap, as when a link lies within its message. The smallest area wins.
    let clicked = drawn.hits.iter().filter(|(area, _)| position_within(area, event).is_some());
    let smallest = clicked.min_by_key(|(area, _)| u32::from(area.width) * u32::from(area.height));
    if let Some((_, target)) = smallest {
        return actions_for(target);
    }

    let Some((column, row)) = position_within(&drawn.composer, event) else { return Vec::new() };
    editor.click(column.into(), (drawn.composer_rows_above + row).into());

    // If a message is selected, give the focus back to the composer.
    vec![UiAction::Selection(SelectionAction::Leave(None))]
}

/// The actions that a click on this target requests.
fn actions_for(target: &ClickTarget) -> Vec<UiAction> {
    match target {
        ClickTarget::Conversation(conversation) => open_conversation(*conversation),
        ClickTarget::Activity => vec![UiAction::Activity(ActivityKey::Toggle)],
        ClickTarget::SwitcherMatch(index) => vec![UiAction::Switcher(SwitcherKey::Click(*index))],
        ClickTarget::Person(account) => open_conversation(ConversationId::Person(*account)),
        // A link to a message without a server's address means nothing to a browser.
        ClickTarget::Link(link) if link.starts_with("#message/") => {
            vec![UiAction::Act(Action::OpenMessage(link.clone()))]
        }
        ClickTarget::Link(link) => vec![UiAction::Open(link.clone())],
        ClickTarget::Newest => vec![UiAction::Scroll(Scroll::Newest)],
        ClickTarget::FirstUnread => vec![UiAction::Scroll(Scroll::FirstUnread)],
        ClickTarget::Line(entry) => vec![UiAction::SelectEntry(*entry)],
        ClickTarget::Act(action) => vec![UiAction::Act(action.clone())],
        ClickTarget::Selection(action) => vec![UiAction::Selection(action.clone())],
    }
}

/// The actions that close the quick switcher or a similar panel, and open a conversation.
fn open_conversation(conversation: ConversationId) -> Vec<UiAction> {
    vec![UiAction::Switcher(SwitcherKey::Close), UiAction::Act(Action::Open(conversation))]
}

/// The mouse's column and row relative to the area, or `None` if it is outside.
fn position_within(area: &Rect, event: MouseEvent) -> Option<(u16, u16)> {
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

    /// The actions for a click on a screen with these targets and a composer.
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
        assert!(click(10, 1, editor).is_empty(), "this column is just right of the conversation");
    }

    #[test]
    fn click_opens_link_or_selects_surrounding_entry() {
        let editor = &mut Editor::default();
        assert_eq!(click(43, 2, editor), [UiAction::Open("https://example.org/gale".to_owned())]);
        assert_eq!(click(44, 2, editor), [UiAction::SelectEntry(EntryId(7))]);
        assert_eq!(click(12, 4, editor), [UiAction::Scroll(Scroll::Newest)]);
    }

    #[test]
    fn click_on_link_to_message_opens_it_here() {
        let link = "#message/1/2/3".to_owned();
        let actions = actions_for(&ClickTarget::Link(link.clone()));
        assert_eq!(actions, [UiAction::Act(Action::OpenMessage(link))]);
    }

    #[test]
    fn click_in_scrolled_composer_counts_the_hidden_rows() {
        let mut editor = Editor::default();
        editor.set("1\n2\n3\n4\n5\n6");
        editor.view(40, 8);
        let composer = rect(0, 7, 40, 4);
        let drawn = FrameLayout { composer, composer_rows_above: 2, ..FrameLayout::default() };

        on_mouse(event(MouseEventKind::Down(MouseButton::Left), 0, 7), &drawn, &mut editor);
        assert_eq!(editor.view(40, 8).1, (0, 2));
    }

    #[test]
    fn click_in_composer_moves_cursor() {
        let mut editor = Editor::default();
        editor.set("anchor");
        editor.view(40, 2);
        assert_eq!(click(16, 6, &mut editor), [UiAction::Selection(SelectionAction::Leave(None))]);
        // The second value is the cursor's column and row.
        assert_eq!(editor.view(40, 2).1, (2, 0));
    }

    #[test]
    fn the_wheel_scrolls_what_it_is_over_and_a_released_button_does_nothing() {
        let drawn = FrameLayout { list: rect(0, 1, 10, 9), ..FrameLayout::default() };
        let actions =
            |kind, column| on_mouse(event(kind, column, 1), &drawn, &mut Editor::default());
        let up = MouseEventKind::ScrollUp;
        let down = MouseEventKind::ScrollDown;
        assert_eq!(actions(up, 10), [UiAction::Scroll(Scroll::Up(WHEEL_ROWS))]);
        assert_eq!(actions(down, 10), [UiAction::Scroll(Scroll::Down(WHEEL_ROWS))]);
        assert_eq!(actions(down, 9), [UiAction::ScrollList(Scroll::Down(WHEEL_ROWS))]);
        assert!(actions(MouseEventKind::Up(MouseButton::Left), 0).is_empty());
    }
}

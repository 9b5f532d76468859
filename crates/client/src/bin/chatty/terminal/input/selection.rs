//! The keys for a selected message.

use chatty_view::{Action, DeliveryState, EntryKind, TimelineEntry};
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::keys::latin_letter;
use crate::terminal::state::Focus;

/// What a key does with the selected message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SelectionAction {
    /// Select the message above.
    Previous,
    /// Select the message below.
    Next,
    /// Keep it selected, and cancel any question.
    Stay,
    /// Return to the composer, with an action for the view.
    Leave(Option<Action>),
    /// Ask whether to delete it.
    ConfirmDelete,
    /// Open the emoji picker.
    React,
    /// Go to the message with this link, and select it.
    Follow(String),
    /// Copy its link.
    CopyLink,
    /// Save its file.
    Save,
}

/// A key for the selected message.
pub struct MessageKey {
    pub key: char,
    /// Its name in the hint line.
    pub label: &'static str,
    /// Its description in the help.
    pub description: &'static str,
    /// What it does, if it applies to this message.
    pub action: fn(&TimelineEntry) -> Option<SelectionAction>,
}

/// All keys for the selected message, in the order of the hint line.
pub const MESSAGE_KEYS: [MessageKey; 8] = [
    MessageKey {
        key: 'r',
        label: "reply",
        description: "reply to the selected message",
        action: |entry| entry.can_reply.then(|| leave(Action::StartReply(entry.id))),
    },
    MessageKey {
        key: 's',
        label: "save",
        description: "save its file in the current folder",
        action: |entry| entry.file.as_ref().map(|_| SelectionAction::Save),
    },
    MessageKey {
        key: '+',
        label: "react",
        description: "add or remove a reaction to it, and see who reacted",
        action: |entry| {
            (entry.can_react || !entry.reactions.is_empty()).then_some(SelectionAction::React)
        },
    },
    MessageKey {
        key: 'e',
        label: "edit",
        description: "edit it",
        action: |entry| entry.can_edit.then(|| leave(Action::StartEdit(entry.id))),
    },
    MessageKey {
        key: 'd',
        label: "delete",
        description: "delete it, after a confirmation",
        action: |entry| entry.can_delete.then_some(SelectionAction::ConfirmDelete),
    },
    MessageKey {
        key: 't',
        label: "thread",
        description: "open its thread",
        action: |entry| entry.link.as_ref().map(|_| leave(Action::OpenThread(entry.id))),
    },
    MessageKey {
        key: 'p',
        label: "parent",
        description: "go to the message that it replies to",
        action: |entry| Some(SelectionAction::Follow(entry.quote.as_ref()?.link.clone())),
    },
    MessageKey {
        key: 'l',
        label: "link",
        description: "copy its link",
        action: |entry| entry.link.as_ref().map(|_| SelectionAction::CopyLink),
    },
];

const fn leave(action: Action) -> SelectionAction {
    SelectionAction::Leave(Some(action))
}

/// Handles a key while `entry` is selected. Returns `None` if the key is for the composer.
pub fn on_key(key: KeyEvent, entry: &TimelineEntry, focus: Focus) -> Option<SelectionAction> {
    if key.modifiers.intersects(!KeyModifiers::SHIFT) {
        return None;
    }
    if let Focus::ConfirmDelete(_) = focus {
        return Some(match key.code {
            KeyCode::Enter => leave(Action::DeleteMessage(entry.id)),
            _ => SelectionAction::Stay,
        });
    }
    let is_local = has_failed(entry) || matches!(entry.kind, EntryKind::Info | EntryKind::Error);
    let letter = match key.code {
        KeyCode::Up | KeyCode::BackTab => return Some(SelectionAction::Previous),
        KeyCode::Down => return Some(SelectionAction::Next),
        KeyCode::Enter if has_failed(entry) => return Some(leave(Action::Retry(entry.id))),
        KeyCode::Delete | KeyCode::Backspace if is_local => {
            return Some(leave(Action::Dismiss(entry.id)));
        }
        KeyCode::Enter | KeyCode::Esc | KeyCode::Tab => return Some(SelectionAction::Leave(None)),
        KeyCode::Delete => 'd',
        KeyCode::Char(letter) if !is_local => latin_letter(letter),
        _ => return None,
    };
    let bound = MESSAGE_KEYS.iter().find(|bound| bound.key == letter)?;
    Some((bound.action)(entry).unwrap_or(SelectionAction::Stay))
}

/// Events have no actions, so the selection skips them.
pub fn is_selectable(entry: &TimelineEntry) -> bool {
    entry.kind != EntryKind::Event
}

/// Whether it is a message that the user can resend or discard.
pub const fn has_failed(entry: &TimelineEntry) -> bool {
    matches!(entry.delivery, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
}

#[cfg(test)]
mod tests {
    use chatty_view::{EntryId, Quote};

    use super::*;

    const ID: EntryId = EntryId(2);

    fn others() -> TimelineEntry {
        let link = Some("message/a".to_owned());
        fixture!(TimelineEntry { id: ID, link, can_reply: true, can_react: true })
    }

    fn own_reply() -> TimelineEntry {
        let quote = Some(fixture!(Quote { link: "message/b".to_owned() }));
        fixture!(TimelineEntry { can_edit: true, can_delete: true, quote, ..others() })
    }

    fn press(code: KeyCode, entry: &TimelineEntry) -> Option<SelectionAction> {
        on_key(code.into(), entry, Focus::Line(ID))
    }

    #[test]
    fn letters_act_on_the_message_if_they_apply() {
        for (letter, action, applies_to_others) in [
            ('r', leave(Action::StartReply(ID)), true),
            ('к', leave(Action::StartReply(ID)), true),
            ('+', SelectionAction::React, true),
            ('e', leave(Action::StartEdit(ID)), false),
            ('d', SelectionAction::ConfirmDelete, false),
            ('t', leave(Action::OpenThread(ID)), true),
            ('p', SelectionAction::Follow("message/b".to_owned()), false),
            ('l', SelectionAction::CopyLink, true),
        ] {
            assert_eq!(press(KeyCode::Char(letter), &own_reply()), Some(action.clone()));
            let action = if applies_to_others { action } else { SelectionAction::Stay };
            assert_eq!(press(KeyCode::Char(letter), &others()), Some(action), "{letter}");
        }
    }

    #[test]
    fn other_keys_go_to_the_composer() {
        assert_eq!(press(KeyCode::Char('h'), &own_reply()), None);
        assert_eq!(press(KeyCode::Backspace, &own_reply()), None);
        let redraw = KeyEvent::new(KeyCode::Char('l'), KeyModifiers::CONTROL);
        assert_eq!(on_key(redraw, &own_reply(), Focus::Line(ID)), None);
    }

    #[test]
    fn only_enter_confirms_a_deletion() {
        let answer = |code: KeyCode| on_key(code.into(), &own_reply(), Focus::ConfirmDelete(ID));
        assert_eq!(answer(KeyCode::Enter), Some(leave(Action::DeleteMessage(ID))));
        for code in [KeyCode::Esc, KeyCode::Char('d'), KeyCode::Delete] {
            assert_eq!(answer(code), Some(SelectionAction::Stay));
        }
    }

    #[test]
    fn failed_message_is_resent_or_discarded() {
        let failed =
            fixture!(TimelineEntry { id: ID, delivery: DeliveryState::Rejected("no".into()) });
        assert_eq!(press(KeyCode::Enter, &failed), Some(leave(Action::Retry(ID))));
        assert_eq!(press(KeyCode::Delete, &failed), Some(leave(Action::Dismiss(ID))));
        assert_eq!(press(KeyCode::Char('r'), &failed), None);
    }
}

//! The keys for a selected message.

use chatty_view::{
    Action, AttentionAction, DeliveryState, EntryKind, Snapshot, Thread, TimelineEntry,
};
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

/// The selected message and the screen around it.
#[derive(Clone, Copy)]
pub struct Selected<'a> {
    pub entry: &'a TimelineEntry,
    pub screen: &'a Snapshot,
}

impl<'a> Selected<'a> {
    fn thread(self) -> Option<&'a Thread> {
        self.screen.active.as_ref()?.thread.as_ref()
    }

    /// The action, if it applies and the servers support it. It needs a message that they have stored.
    fn attention(self, applies: bool, action: AttentionAction) -> Option<SelectionAction> {
        let is_stored = self.entry.link.is_some() && !self.entry.is_placeholder;
        let is_offered = applies && is_stored && self.screen.activity.is_some();
        is_offered.then(|| leave(Action::Attention(action)))
    }

    fn set_saved(self, is_saved: bool) -> Option<SelectionAction> {
        let action = AttentionAction::SetSaved(self.entry.id, is_saved);
        self.attention(self.entry.is_saved != is_saved, action)
    }

    fn set_following(self, is_following: bool) -> Option<SelectionAction> {
        let action = AttentionAction::SetFollowing(is_following);
        self.attention(self.thread()?.is_following != is_following, action)
    }
}

/// A key for the selected message.
pub struct MessageKey {
    pub key: char,
    /// Its name in the hint line.
    pub label: &'static str,
    /// Its description in the help.
    pub description: &'static str,
    /// What it does, if it applies to this message.
    pub action: fn(Selected<'_>) -> Option<SelectionAction>,
}

/// All keys for the selected message, in the order of the hint line. A key that toggles is listed twice.
pub const MESSAGE_KEYS: [MessageKey; 14] = [
    MessageKey {
        key: 'a',
        label: "acknowledge",
        description: "acknowledge the selected urgent message",
        action: |selected| {
            selected.attention(
                needs_acknowledgement(selected.entry),
                AttentionAction::Acknowledge(selected.entry.id),
            )
        },
    },
    MessageKey {
        key: 'r',
        label: "reply",
        description: "reply to the selected message",
        action: |Selected { entry, .. }| {
            entry.can_reply.then(|| leave(Action::StartReply(entry.id)))
        },
    },
    MessageKey {
        key: 's',
        label: "save",
        description: "save its file in the current folder",
        action: |Selected { entry, .. }| entry.file.as_ref().map(|_| SelectionAction::Save),
    },
    MessageKey {
        key: '+',
        label: "react",
        description: "add or remove a reaction to it, and see who reacted",
        action: |Selected { entry, .. }| {
            (entry.can_react || !entry.reactions.is_empty()).then_some(SelectionAction::React)
        },
    },
    MessageKey {
        key: 'e',
        label: "edit",
        description: "edit it",
        action: |Selected { entry, .. }| entry.can_edit.then(|| leave(Action::StartEdit(entry.id))),
    },
    MessageKey {
        key: 'd',
        label: "delete",
        description: "delete it, after a confirmation",
        action: |Selected { entry, .. }| entry.can_delete.then_some(SelectionAction::ConfirmDelete),
    },
    MessageKey {
        key: 't',
        label: "thread",
        description: "open its thread",
        action: |Selected { entry, .. }| {
            (entry.link.is_some() || entry.is_placeholder)
                .then(|| leave(Action::OpenThread(entry.id)))
        },
    },
    MessageKey {
        key: 'f',
        label: "follow",
        description: "in a thread, follow it",
        action: |selected| selected.set_following(true),
    },
    MessageKey {
        key: 'f',
        label: "unfollow",
        description: "in a thread that you follow, unfollow it",
        action: |selected| selected.set_following(false),
    },
    MessageKey {
        key: 'u',
        label: "unread",
        description: "mark the conversation as unread from it on",
        action: |selected| {
            selected.attention(
                selected.thread().is_none(),
                AttentionAction::MarkUnread(selected.entry.id),
            )
        },
    },
    MessageKey {
        key: 'b',
        label: "later",
        description: "save it for later",
        action: |selected| selected.set_saved(true),
    },
    MessageKey {
        key: 'b',
        label: "unsave",
        description: "if it is saved, remove it from your saved messages",
        action: |selected| selected.set_saved(false),
    },
    MessageKey {
        key: 'p',
        label: "parent",
        description: "go to the message that it replies to",
        action: |Selected { entry, .. }| {
            Some(SelectionAction::Follow(entry.quote.as_ref()?.link.clone()))
        },
    },
    MessageKey {
        key: 'l',
        label: "link",
        description: "copy its link",
        action: |Selected { entry, .. }| entry.link.as_ref().map(|_| SelectionAction::CopyLink),
    },
];

const fn leave(action: Action) -> SelectionAction {
    SelectionAction::Leave(Some(action))
}

/// Handles a key while a message is selected. Returns `None` if the key is for the composer.
pub fn on_key(key: KeyEvent, selected: Selected<'_>, focus: Focus) -> Option<SelectionAction> {
    let entry = selected.entry;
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

    let mut bound = MESSAGE_KEYS.iter().filter(|bound| bound.key == letter).peekable();
    bound.peek()?;
    Some(bound.find_map(|bound| (bound.action)(selected)).unwrap_or(SelectionAction::Stay))
}

/// Events have no actions, so the selection skips them.
pub fn is_selectable(entry: &TimelineEntry) -> bool {
    entry.kind != EntryKind::Event || entry.is_placeholder
}

/// Whether it is an urgent message that waits for the user.
pub fn needs_acknowledgement(entry: &TimelineEntry) -> bool {
    entry.urgency.as_ref().is_some_and(|urgency| urgency.needs_my_acknowledgement)
}

/// Whether it is a message that the user can resend or discard.
pub const fn has_failed(entry: &TimelineEntry) -> bool {
    matches!(entry.delivery, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
}

#[cfg(test)]
mod tests {
    use chatty_view::{ActiveConversation, ActivityState, EntryId, Quote, Urgency};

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
        press_with(code.into(), entry, Focus::Line(ID))
    }

    fn press_with(key: KeyEvent, entry: &TimelineEntry, focus: Focus) -> Option<SelectionAction> {
        on_key(key, Selected { entry, screen: &Snapshot::default() }, focus)
    }

    #[test]
    fn attention_keys_depend_on_the_servers_the_message_and_the_thread() {
        let actions = |entry: &TimelineEntry, screen: &Snapshot| -> Vec<AttentionAction> {
            let act = |letter| match on_key(
                KeyCode::Char(letter).into(),
                Selected { entry, screen },
                Focus::Line(ID),
            ) {
                Some(SelectionAction::Leave(Some(Action::Attention(action)))) => Some(action),
                _ => None,
            };
            "abfu".chars().filter_map(act).collect()
        };
        let room = fixture!(Snapshot { activity: Some(ActivityState::default()) });
        let thread = Some(fixture!(Thread { is_following: true }));
        let active = Some(fixture!(ActiveConversation { thread }));
        let in_thread = fixture!(Snapshot { active, ..room.clone() });
        let urgency = Some(fixture!(Urgency { needs_my_acknowledgement: true }));
        let urgent = fixture!(TimelineEntry { urgency, is_saved: true, ..others() });

        use AttentionAction::{Acknowledge, MarkUnread, SetFollowing, SetSaved};
        assert_eq!(actions(&others(), &room), [SetSaved(ID, true), MarkUnread(ID)]);
        let expected = [Acknowledge(ID), SetSaved(ID, false), SetFollowing(false)];
        assert_eq!(actions(&urgent, &in_thread), expected);
        assert_eq!(actions(&urgent, &Snapshot::default()), [], "the servers are too old");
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
        assert_eq!(press_with(redraw, &own_reply(), Focus::Line(ID)), None);
    }

    #[test]
    fn only_enter_confirms_a_deletion() {
        let answer =
            |code: KeyCode| press_with(code.into(), &own_reply(), Focus::ConfirmDelete(ID));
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

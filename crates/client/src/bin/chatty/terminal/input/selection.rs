//! Maps keys to actions while a message in the timeline is selected.
//!
//! Normally the keys go to the *composer*, the field in which the user types. Once they select a
//! message, single letters act on it: `r` replies, `e` edits, and so on. [`MESSAGE_KEYS`] lists
//! these letters. The help and the hint line at the bottom of the screen are built from that table
//! too. [`on_key`] turns a key into a [`SelectionAction`], which `message_actions.rs` executes.
//!
//! Many actions are simply passed to the *view*, which holds the chat's state. Those that concern
//! what the user has read, saved, followed or acknowledged are [`AttentionAction`]s, which older
//! servers don't support.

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
    /// Keep the message selected, and cancel the question whether to delete it.
    Stay,
    /// Return to the composer, and pass this action to the view if there is one.
    Leave(Option<Action>),
    /// Ask whether to delete the message.
    ConfirmDelete,
    /// Open the emoji picker.
    React,
    /// Go to the message with this link, and select it.
    Follow(String),
    /// Copy the message's link.
    CopyLink,
    /// Download the message's file.
    Save,
}

/// The selected message, and the snapshot of the view that it is part of.
#[derive(Clone, Copy)]
pub struct Selected<'a> {
    pub entry: &'a TimelineEntry,
    pub screen: &'a Snapshot,
}

impl<'a> Selected<'a> {
    /// The open thread, if there is one.
    fn thread(self) -> Option<&'a Thread> {
        self.screen.active.as_ref()?.thread.as_ref()
    }

    /// Wraps an attention action for the view. Returns `None` if it is not available, because the
    /// servers don't support it or have not stored the message.
    fn attention(self, action: AttentionAction) -> Option<SelectionAction> {
        // A message gets its link when a server stores it.
        let is_stored = self.entry.link.is_some() && !self.entry.is_placeholder;
        let is_supported = self.screen.activity.is_some();
        (is_stored && is_supported).then(|| leave(Action::Attention(action)))
    }

    /// The action that acknowledges the message, if it is waiting for that.
    fn acknowledge_action(self) -> Option<SelectionAction> {
        if !needs_acknowledgement(self.entry) {
            return None;
        }
        self.attention(AttentionAction::Acknowledge(self.entry.id))
    }

    /// The action that marks the conversation as unread from the message on. A thread has none.
    fn mark_unread_action(self) -> Option<SelectionAction> {
        if self.thread().is_some() {
            return None;
        }
        self.attention(AttentionAction::MarkUnread(self.entry.id))
    }

    /// The action that saves the message for later or unsaves it, unless that changes nothing.
    fn set_saved_action(self, is_saved: bool) -> Option<SelectionAction> {
        if self.entry.is_saved == is_saved {
            return None;
        }
        self.attention(AttentionAction::SetSaved(self.entry.id, is_saved))
    }

    /// The action that follows or unfollows the open thread, unless that changes nothing.
    fn set_following_action(self, is_following: bool) -> Option<SelectionAction> {
        let thread = self.thread()?;
        if thread.is_following == is_following {
            return None;
        }
        self.attention(AttentionAction::SetFollowing(is_following))
    }
}

/// A letter that acts on the selected message.
pub struct MessageKey {
    pub key: char,
    /// The action's name in the hint line.
    pub label: &'static str,
    /// The action's description in the help.
    pub description: &'static str,
    /// Returns what the key does, or `None` if it doesn't apply to this message.
    pub action: fn(Selected<'_>) -> Option<SelectionAction>,
}

/// All keys for the selected message, in the order of the hint line. A key that toggles is listed
/// twice, and at most one of its two actions applies at a time.
pub const MESSAGE_KEYS: [MessageKey; 14] = [
    MessageKey {
        key: 'a',
        label: "acknowledge",
        description: "acknowledge the selected urgent message",
        action: |selected| selected.acknowledge_action(),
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
            let can_have_thread = entry.link.is_some() || entry.is_placeholder;
            can_have_thread.then(|| leave(Action::OpenThread(entry.id)))
        },
    },
    MessageKey {
        key: 'f',
        label: "follow",
        description: "in a thread, follow it",
        action: |selected| selected.set_following_action(true),
    },
    MessageKey {
        key: 'f',
        label: "unfollow",
        description: "in a thread that you follow, unfollow it",
        action: |selected| selected.set_following_action(false),
    },
    MessageKey {
        key: 'u',
        label: "unread",
        description: "mark the conversation as unread from it on",
        action: |selected| selected.mark_unread_action(),
    },
    MessageKey {
        key: 'b',
        label: "later",
        description: "save it for later",
        action: |selected| selected.set_saved_action(true),
    },
    MessageKey {
        key: 'b',
        label: "unsave",
        description: "if it is saved, remove it from your saved messages",
        action: |selected| selected.set_saved_action(false),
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

/// The action that returns to the composer and passes `action` to the view.
const fn leave(action: Action) -> SelectionAction {
    SelectionAction::Leave(Some(action))
}

/// Handles a key while a message is selected. Returns `None` if the key is for the composer.
pub fn on_key(key: KeyEvent, selected: Selected<'_>, focus: Focus) -> Option<SelectionAction> {
    let entry = selected.entry;
    let has_modifier_besides_shift = key.modifiers.intersects(!KeyModifiers::SHIFT);
    if has_modifier_besides_shift {
        return None;
    }

    // Enter confirms a deletion, and any other key cancels it.
    if let Focus::ConfirmDelete(_) = focus {
        return Some(match key.code {
            KeyCode::Enter => leave(Action::DeleteMessage(entry.id)),
            _ => SelectionAction::Stay,
        });
    }

    // A failed message or a command's output is only in this client, so no letter acts on it.
    let is_local = has_failed(entry) || matches!(entry.kind, EntryKind::Info | EntryKind::Error);
    let letter = match key.code {
        KeyCode::Up | KeyCode::BackTab => return Some(SelectionAction::Previous),
        KeyCode::Down => return Some(SelectionAction::Next),
        KeyCode::Enter if has_failed(entry) => return Some(leave(Action::Retry(entry.id))),
        KeyCode::Delete | KeyCode::Backspace if is_local => {
            return Some(leave(Action::Dismiss(entry.id)));
        }
        KeyCode::Enter | KeyCode::Esc | KeyCode::Tab => return Some(SelectionAction::Leave(None)),
        // On any other entry, Delete does the same as `d`.
        KeyCode::Delete => 'd',
        KeyCode::Char(letter) if !is_local => latin_letter(letter),
        _ => return None,
    };

    if !MESSAGE_KEYS.iter().any(|binding| binding.key == letter) {
        return None;
    }

    // A bound letter that doesn't apply to this message is ignored, rather than typed.
    let mut bindings = MESSAGE_KEYS.iter().filter(|binding| binding.key == letter);
    let action = bindings.find_map(|binding| (binding.action)(selected));
    Some(action.unwrap_or(SelectionAction::Stay))
}

/// Whether an entry can be selected. Events such as joins have no actions, so they are skipped. The
/// exception is the placeholder for a thread's missing first message, which opens that thread.
pub fn is_selectable(entry: &TimelineEntry) -> bool {
    entry.kind != EntryKind::Event || entry.is_placeholder
}

/// Whether the entry is an urgent message that the user has yet to acknowledge.
pub fn needs_acknowledgement(entry: &TimelineEntry) -> bool {
    entry.urgency.as_ref().is_some_and(|urgency| urgency.needs_my_acknowledgement)
}

/// Whether the entry is a message that failed to send, which the user can resend or discard.
pub const fn has_failed(entry: &TimelineEntry) -> bool {
    matches!(entry.delivery, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
}

#[cfg(test)]
mod tests {
    use chatty_view::{ActiveConversation, ActivityState, EntryId, Quote, Urgency};

    use super::*;

    const ID: EntryId = EntryId(2);

    /// A stored message from another user.
    fn others_message() -> TimelineEntry {
        let link = Some("message/a".to_owned());
        fixture!(TimelineEntry { id: ID, link, can_reply: true, can_react: true })
    }

    /// The user's own reply to another message.
    fn own_reply() -> TimelineEntry {
        let quote = Some(fixture!(Quote { link: "message/b".to_owned() }));
        fixture!(TimelineEntry { can_edit: true, can_delete: true, quote, ..others_message() })
    }

    fn press(code: KeyCode, entry: &TimelineEntry) -> Option<SelectionAction> {
        press_with(code.into(), entry, Focus::Line(ID))
    }

    fn press_with(key: KeyEvent, entry: &TimelineEntry, focus: Focus) -> Option<SelectionAction> {
        on_key(key, Selected { entry, screen: &Snapshot::default() }, focus)
    }

    #[test]
    fn attention_keys_depend_on_the_servers_the_message_and_the_thread() {
        // The attention actions that the letters a, b, f and u request.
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
        let urgent = fixture!(TimelineEntry { urgency, is_saved: true, ..others_message() });

        use AttentionAction::{Acknowledge, MarkUnread, SetFollowing, SetSaved};
        assert_eq!(actions(&others_message(), &room), [SetSaved(ID, true), MarkUnread(ID)]);
        let expected = [Acknowledge(ID), SetSaved(ID, false), SetFollowing(false)];
        assert_eq!(actions(&urgent, &in_thread), expected);
        assert_eq!(actions(&urgent, &Snapshot::default()), [], "the servers are too old");
    }

    #[test]
    fn letters_act_on_the_message_if_they_apply() {
        for (letter, action, applies_to_others) in [
            ('r', leave(Action::StartReply(ID)), true),
            // The Russian letter on the `r` key.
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
            assert_eq!(press(KeyCode::Char(letter), &others_message()), Some(action), "{letter}");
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

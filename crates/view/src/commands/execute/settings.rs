//! Notification settings, shared by all of a user's devices: muted conversations, rooms in which every
//! message notifies, ignored users and highlight words.

use chatty_core::chat::features::account::push::SetNotifyAll;
use chatty_core::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use chatty_core::client::Ask;
use chatty_core::id::AccountId;
use chatty_core::session::Participant;
use chatty_core::types::sort;

use crate::commands::rooms::UNLISTED;
use crate::conversations::state::room_of;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::View;

/// The maximum number of ignored users listed by name. Each takes a request to the server.
const NAMED_MAX: usize = 50;

/// The list of ignored users, while their current names are being looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IgnoreListLookup {
    /// The accounts still to look up.
    left: Vec<AccountId>,
    names: Vec<String>,
    /// How many more are ignored than are listed.
    more: usize,
}

impl View {
    pub(super) fn mute(&mut self, conv: ConversationId, switch: Switch) {
        let Some(name) = self.conversations.get(&conv).map(|c| c.name.clone()) else {
            return self.show_in_active(EntryKind::Error, UNLISTED.into());
        };
        let text = match (switch, conv) {
            (Switch::On, ConversationId::Room(_)) => {
                format!("Muted {name} on all your devices. Only mentions of your name notify you.")
            }
            (Switch::On, ConversationId::Person(_)) => {
                format!("Muted {name} on all your devices. Their messages no longer notify you.")
            }
            (Switch::Off, _) => format!("Unmuted {name}."),
        };
        let others = self.conversations.iter().filter(|(other, _)| **other != conv);
        let muted = others.filter(|(other, _)| self.is_muted(**other));
        let muted: Vec<&str> = muted.map(|(_, c)| c.name.as_str()).collect();
        let as_well = if switch == Switch::On { "also" } else { "still" };
        let text = match muted.as_slice() {
            [] => text,
            muted => format!("{text}\n{as_well} muted: {}", muted.join(", ")),
        };
        let told_in = self.active.unwrap_or(conv);
        self.set(told_in, Setting::Muted(room_of(conv, self.me())), switch, text);
    }

    /// Sets whether all messages in a room notify the user, and unmutes it. Without a level, shows the current one.
    pub(crate) fn set_notification_level(
        &mut self,
        conv: ConversationId,
        all: Option<bool>,
    ) -> Result<(), &'static str> {
        let name = &self.conversations.get(&conv).ok_or(UNLISTED)?.name;
        let ConversationId::Room(room) = conv else {
            return Err("Every direct message notifies you, unless you /mute the conversation.");
        };
        let what = match all {
            None if self.is_muted(conv) => "mentions of your name, because it is muted",
            _ if all.unwrap_or(self.notifies_all(conv)) => "all messages",
            _ => "mentions and highlight words",
        };
        let text = format!("In {name}, you are notified of {what}.");
        let shown_in = self.active.unwrap_or(conv);
        let Some(all) = all else {
            self.show_note(shown_in, EntryKind::Info, text);
            return Ok(());
        };
        if self.is_muted(conv) {
            let unmute = ChangeSetting { what: Setting::Muted(room), to: Switch::Off };
            self.request_feature(shown_in, RequestPurpose::Nothing, &unmute);
        }
        let request = SetNotifyAll::new(room, if all { Switch::On } else { Switch::Off });
        self.request_feature(shown_in, RequestPurpose::Done(text), &request);
        Ok(())
    }

    pub(crate) fn ignore(&mut self, conv: ConversationId, person: &Participant, switch: Switch) {
        let text = match switch {
            Switch::On => {
                format!(
                    "Blocked {}. Their messages are hidden until you /unignore them.",
                    person.nick
                )
            }
            Switch::Off => format!("Unblocked {}.", person.nick),
        };
        self.set(conv, Setting::Ignored(person.account), switch, text);
    }

    /// Lists the ignored users. Only a server knows their current names.
    pub(super) fn show_ignored(&mut self, conv: ConversationId) {
        let ignored = self.settings.iter().filter_map(|setting| match setting {
            Setting::Ignored(account) => Some(*account),
            _ => None,
        });
        let mut left: Vec<AccountId> = ignored.collect();
        let more = left.len().saturating_sub(NAMED_MAX);
        left.truncate(NAMED_MAX);
        self.resolve_next_ignored(conv, IgnoreListLookup { left, names: Vec::new(), more });
    }

    /// Requests the next name, or shows the finished list.
    fn resolve_next_ignored(&mut self, conv: ConversationId, ignored: IgnoreListLookup) {
        if let Some(account) = ignored.left.last() {
            let ask = Ask::Who { room: format!("@{account}") };
            return self.request(conv, RequestPurpose::Ignored(ignored), ask);
        }
        let IgnoreListLookup { mut names, more, .. } = ignored;
        sort::by_key(&mut names, |name| name.to_lowercase());
        if more > 0 {
            names.push(format!("and {more} more"));
        }
        let text = match names.as_slice() {
            [] => "You haven't blocked anyone. Use /ignore NICK to block someone.".to_owned(),
            names => format!(
                "Blocked users: {}. Use /unignore NICK to unblock someone.",
                names.join(", ")
            ),
        };
        self.show_note(conv, EntryKind::Info, text);
    }

    /// Handles the next name. If the server knows none, the account ID is shown, which can also be
    /// typed.
    pub(crate) fn on_ignored(
        &mut self,
        conv: ConversationId,
        mut ignored: IgnoreListLookup,
        person: Option<Participant>,
    ) {
        let Some(account) = ignored.left.pop() else { return };
        ignored.names.push(person.map_or_else(|| account.to_string(), |person| person.nick));
        self.resolve_next_ignored(conv, ignored);
    }

    pub(super) fn show_highlights(&mut self, conv: ConversationId) {
        let words: Vec<&str> = self.highlight_words().collect();
        let text = match words.as_slice() {
            [] => "You have no highlight words. Add one with /highlight WORD.".to_owned(),
            words => format!("Your highlight words: {}", words.join(", ")),
        };
        self.show_note(conv, EntryKind::Info, text);
    }

    pub(super) fn highlight(&mut self, conv: ConversationId, word: String, switch: Switch) {
        let text = match switch {
            Switch::On => format!("{word:?} now notifies you on all your devices."),
            Switch::Off => format!("{word:?} no longer notifies you."),
        };
        self.set(conv, Setting::Word(word), switch, text);
    }

    fn set(&mut self, conv: ConversationId, what: Setting, to: Switch, text: String) {
        self.request_feature(conv, RequestPurpose::Done(text), &ChangeSetting { what, to });
    }
}

//! Notification settings, shared by all of a user's devices: muted conversations, rooms in which every
//! message notifies, ignored users and highlight words.

use chatty_protocol::features::account::push::SetNotifyAll;
use chatty_protocol::features::account::settings::{ChangeSetting, Setting, Switch};
use chatty_protocol::features::members::authors::FindAuthors;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Participant;

use crate::commands::rooms::unlisted;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::preferences::Preferences;
use crate::requests::{IgnoreListLookup, RequestPurpose};
use crate::session::{Session, room_of};
use crate::tr;

/// The maximum number of ignored users listed by name. Each takes a request to the server.
const NAMED_MAX: usize = 50;

impl Preferences {
    pub(crate) fn mute(
        &self,
        conv: ConversationId,
        switch: Switch,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let Some(name) = conversations.get(&conv).map(|c| c.name.clone()) else {
            return conversations.show_in_active(EntryKind::Error, unlisted(), session);
        };
        let text = match (switch, conv) {
            (Switch::On, ConversationId::Room(_)) => {
                tr!(
                    "view-room-muted",
                    "Muted {name} on all your devices. Only mentions of your name notify you.",
                    name
                )
            }
            (Switch::On, ConversationId::Person(_)) => {
                tr!(
                    "view-user-muted",
                    "Muted {name} on all your devices. Their messages no longer notify you.",
                    name
                )
            }
            (Switch::Off, _) => tr!("view-unmuted", "Unmuted {name}.", name),
        };
        let others = conversations.iter().filter(|(other, _)| **other != conv);
        let muted = others.filter(|(other, _)| self.is_muted(**other, session));
        let muted: Vec<&str> = muted.map(|(_, c)| c.name.as_str()).collect();

        let text = match muted.as_slice() {
            [] => text,
            muted if switch == Switch::On => tr!(
                "view-also-muted",
                "{text}\nalso muted: {names}",
                text,
                names = muted.join(", ")
            ),
            muted => tr!(
                "view-still-muted",
                "{text}\nstill muted: {names}",
                text,
                names = muted.join(", ")
            ),
        };
        let shown_in = conversations.active_id().unwrap_or(conv);
        set(shown_in, Setting::Muted(room_of(conv, session.me())), switch, text, session);
    }

    /// Sets whether all messages in a room notify the user, and unmutes it. Without a level, shows the current one.
    pub(crate) fn set_notification_level(
        &self,
        conv: ConversationId,
        all: Option<bool>,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Result<(), String> {
        let name = &conversations.get(&conv).ok_or_else(unlisted)?.name;
        let ConversationId::Room(room) = conv else {
            return Err(tr!(
                "view-direct-always-notifies",
                "Every direct message notifies you, unless you /mute the conversation."
            ));
        };
        let text = match all {
            None if self.is_muted(conv, session) => tr!(
                "view-notified-muted",
                "In {name}, you are notified of mentions of your name, because it is muted.",
                name
            ),
            _ if all.unwrap_or(self.notifies_all(conv, session)) => {
                tr!("view-notified-all", "In {name}, you are notified of all messages.", name)
            }
            _ => tr!(
                "view-notified-mentions",
                "In {name}, you are notified of mentions and highlight words.",
                name
            ),
        };

        let shown_in = conversations.active_id().unwrap_or(conv);
        let Some(all) = all else {
            conversations.show_note(shown_in, EntryKind::Info, text, session);
            return Ok(());
        };
        if self.is_muted(conv, session) {
            let unmute = ChangeSetting { what: Setting::Muted(room), to: Switch::Off };
            session.request_feature(shown_in, RequestPurpose::Nothing, &unmute);
        }
        let request = SetNotifyAll::new(room, if all { Switch::On } else { Switch::Off });
        session.request_feature(shown_in, RequestPurpose::Done(text), &request);
        Ok(())
    }

    /// Lists the ignored users. Only a server knows their current names.
    pub(crate) fn show_ignored(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let mut left: Vec<AccountId> = self.ignored().collect();
        let more = left.len().saturating_sub(NAMED_MAX);
        left.truncate(NAMED_MAX);
        resolve_next_ignored(
            conv,
            IgnoreListLookup { left, names: Vec::new(), more },
            conversations,
            session,
        );
    }

    pub(crate) fn show_highlights(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let words: Vec<&str> = self.highlight_words().collect();
        let text = match words.as_slice() {
            [] => tr!(
                "view-no-highlights",
                "You have no highlight words. Add one with /highlight WORD."
            ),
            words => {
                tr!("view-highlights", "Your highlight words: {words}", words = words.join(", "))
            }
        };
        conversations.show_note(conv, EntryKind::Info, text, session);
    }
}

pub(crate) fn ignore(
    conv: ConversationId,
    person: &Participant,
    switch: Switch,
    session: &mut Session,
) {
    let text = match switch {
        Switch::On => {
            tr!(
                "view-user-blocked",
                "Blocked {nick}. Their messages are hidden until you /unignore them.",
                nick = person.nick
            )
        }
        Switch::Off => tr!("view-user-unblocked", "Unblocked {nick}.", nick = person.nick),
    };
    set(conv, Setting::Ignored(person.account), switch, text, session);
}

/// Requests the next name, or shows the finished list.
fn resolve_next_ignored(
    conv: ConversationId,
    ignored: IgnoreListLookup,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    if let Some(account) = ignored.left.last() {
        let request = FindAuthors::one(&account.to_string());
        return session.request_feature(conv, RequestPurpose::Ignored(ignored), &request);
    }

    let IgnoreListLookup { mut names, more, .. } = ignored;
    names.sort_by_cached_key(|name| name.to_lowercase());
    if more > 0 {
        names.push(tr!("view-list-more", "and {count} more", count = more));
    }

    let text = match names.as_slice() {
        [] => tr!(
            "view-nobody-blocked",
            "You haven't blocked anyone. Use /ignore NICK to block someone."
        ),
        names => {
            tr!(
                "view-blocked-users",
                "Blocked users: {names}. Use /unignore NICK to unblock someone.",
                names = names.join(", ")
            )
        }
    };
    conversations.show_note(conv, EntryKind::Info, text, session);
}

/// Handles the next name. If the server knows none, the account ID is shown, which can also be
/// typed.
pub(crate) fn on_ignored(
    conv: ConversationId,
    mut ignored: IgnoreListLookup,
    person: Option<Participant>,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(account) = ignored.left.pop() else { return };
    ignored.names.push(person.map_or_else(|| account.to_string(), |person| person.nick));
    resolve_next_ignored(conv, ignored, conversations, session);
}

pub(crate) fn highlight(conv: ConversationId, word: String, switch: Switch, session: &mut Session) {
    let text = match switch {
        Switch::On => {
            tr!("view-highlight-added", "{word:?} now notifies you on all your devices.", word)
        }
        Switch::Off => tr!("view-highlight-removed", "{word:?} no longer notifies you.", word),
    };
    set(conv, Setting::Word(word), switch, text, session);
}

fn set(conv: ConversationId, what: Setting, to: Switch, text: String, session: &mut Session) {
    session.request_feature(conv, RequestPurpose::Done(text), &ChangeSetting { what, to });
}

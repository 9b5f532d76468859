//! Executes the forms of commands that users of IRC clients, such as irssi and WeeChat, expect.
//!
//! They switch conversations by number and close them with `/q`. They also name a target before a
//! command's text, as in `/msg #tea hello`, `/notice ann hello` and `/topic #tea at five`.
//!
//! A *listed* conversation is one in the user's conversation list.

use chatty_protocol::types::strings::name::fold;

use crate::commands::grammar::split;
use crate::conversations::state::join_drafts;
use crate::model::{ConversationId, EntryKind, Viewport};
use crate::rooms::adding::add;
use crate::tr;
use crate::view::View;

impl View {
    /// Switches to a listed conversation. `target` is its number in the list (`3`), its offset from
    /// the active conversation (`+1` or `-1`), or its name.
    pub(super) fn switch_to_listed(&mut self, target: &str) {
        let conv = match target.parse::<isize>() {
            Ok(offset) if target.starts_with(['+', '-']) => self.listed_at_offset(offset),
            Ok(number) => self.listed_at_number(number),
            // `named` returns an ID even for an unknown name, so the list is checked below.
            Err(_) => Some(self.conversations.named(target)),
        };
        match conv.filter(|conv| self.conversations.contains_key(conv)) {
            Some(conv) => self.go_to(conv),
            None => self.show_in_active(
                EntryKind::Error,
                tr!("view-not-listed", "{name} is not in your conversation list.", name = target),
            ),
        }
    }

    /// The conversation that is `offset` places after the active one in the list.
    fn listed_at_offset(&self, offset: isize) -> Option<ConversationId> {
        let list = self.snapshot(&without_timeline()).conversations;
        let active_index = list.iter().position(|entry| entry.is_active)?;
        let index = active_index.checked_add_signed(offset)?;
        list.get(index).map(|entry| entry.id)
    }

    /// The conversation with this number in the list, counting from 1.
    fn listed_at_number(&self, number: isize) -> Option<ConversationId> {
        let list = self.snapshot(&without_timeline()).conversations;
        let index = usize::try_from(number).ok()?.checked_sub(1)?;
        list.get(index).map(|entry| entry.id)
    }

    /// Executes `/q`, which closes a direct conversation. In a room it only shows a hint, because
    /// leaving a room is permanent.
    pub(super) fn close_if_direct(&mut self, active: ConversationId) {
        match active {
            ConversationId::Person(_) => self.leave(active),
            ConversationId::Room(_) => {
                let text = tr!(
                    "view-close-hint",
                    "/q closes a direct message. Use /leave to leave this room, or /quit to exit chatty."
                );
                self.show_note(active, EntryKind::Info, text);
            }
        }
    }

    /// Adds the user `nick` to the listed room called `name`. The result is shown in `active`.
    pub(super) fn admit_to_room(&mut self, active: ConversationId, name: &str, nick: String) {
        match self.conversations.named(name) {
            conv @ ConversationId::Room(room) if self.conversations.contains_key(&conv) => {
                add(active, room, nick, &mut self.session);
            }
            _ => self.show_note(
                active,
                EntryKind::Error,
                tr!("view-not-listed", "{name} is not in your conversation list.", name),
            ),
        }
    }

    /// Switches to the listed room called `name`, and sends `text` there.
    ///
    /// `draft` is the whole command as the user typed it. If the room isn't listed or is read-only,
    /// the user stays where they are, and `draft` goes back into the composer.
    pub(super) fn send_to_room(&mut self, name: &str, text: String, draft: &str) {
        let conv = self.conversations.room_named(name);
        let reason_not_to_send = if self.conversations.contains_key(&conv) {
            self.conversations.read_only_reason(conv)
        } else {
            Some(tr!(
                "view-not-listed-join",
                "{name} is not in your conversation list. Use /join {name} first.",
                name
            ))
        };

        if let Some(reason) = reason_not_to_send {
            self.composer.set_draft(draft.to_owned(), &mut self.conversations, &self.session);
            return self.show_in_active(
                EntryKind::Error,
                tr!("view-read-only-not-sent", "{reason}. Your message was not sent.", reason),
            );
        }

        self.go_to(conv);
        let is_accepted = self.send_message(conv, &text);
        if !is_accepted {
            // The user is in the target room now, so only the text is added to its draft.
            let joined = join_drafts(self.composer.draft(&self.conversations).to_owned(), text);
            self.composer.set_draft(joined, &mut self.conversations, &self.session);
        }
    }

    /// Splits the text of a `/notice` into a nickname and a message, if its first word names
    /// another known user. Returns `None` otherwise, or if no message follows.
    ///
    /// On IRC, such a notice would reach only that user, so it must not go to the whole room.
    pub(super) fn notice_to_user(&self, text: &str) -> Option<(String, String)> {
        let (first_word, message) = split(text);
        let nick = first_word.trim_start_matches('@');

        // `fold` normalises names for comparison, so that case doesn't matter.
        let is_recipient = |name: &str| fold(name) == fold(nick);
        let my_nick = self.session.client().called();
        if nick.is_empty() || message.is_empty() || is_recipient(my_nick) {
            return None;
        }

        // The known users are those whom the composer would offer for completion.
        let known_nicks = self.conversations.completion_names(&self.session);
        let is_known = known_nicks.into_iter().any(is_recipient);
        is_known.then(|| (nick.to_owned(), message.to_owned()))
    }

    /// Splits the text of a `/notice` into a room's name and a message, if its first word is `#`
    /// and the name of a listed room. Returns `None` otherwise, or if no message follows.
    pub(super) fn notice_to_room(&self, text: &str) -> Option<(String, String)> {
        let (first_word, message) = split(text);
        let room = first_word.strip_prefix('#')?;
        if room.is_empty() || message.is_empty() {
            return None;
        }

        let is_listed = self.conversations.contains_key(&self.conversations.room_named(room));
        is_listed.then(|| (room.to_owned(), message.to_owned()))
    }
}

/// A viewport of no entries, for a snapshot that is taken only to get the conversation list in the
/// order in which the user sees it.
fn without_timeline() -> Viewport {
    Viewport::new(0, None)
}

/// Removes a leading `#room` from the argument of `/topic`, and returns the new topic.
///
/// `None`, in `typed` and in the result, means that the user asks for the current topic. The room's
/// name alone does that too.
pub(super) fn topic_without_room_name(room: &str, typed: Option<String>) -> Option<String> {
    let typed = typed?;
    let (first_word, rest) = split(&typed);
    let starts_with_room =
        first_word.strip_prefix('#').is_some_and(|name| fold(name) == fold(room));
    if !starts_with_room {
        return Some(typed);
    }
    (!rest.is_empty()).then(|| rest.to_owned())
}

#[cfg(test)]
mod tests {
    use super::topic_without_room_name;

    #[test]
    fn leading_room_name_is_not_part_of_topic() {
        let topic = |typed: &str| topic_without_room_name("Tea", Some(typed.to_owned()));
        assert_eq!(topic("#tea at five").as_deref(), Some("at five"));
        assert_eq!(topic("#tea"), None);
        for topic_alone in ["tea at five", "#teatime at five", "#1 is tea"] {
            assert_eq!(topic(topic_alone).as_deref(), Some(topic_alone));
        }
    }
}

//! Conveniences for irssi and WeeChat users: switching conversations by number, clearing the
//! screen, and naming a target user or room before the text.

use chatty_protocol::types::strings::name::fold;

use crate::commands::grammar::split;
use crate::conversations::state::join_drafts;
use crate::model::{ConversationId, EntryKind, Viewport};
use crate::rooms::adding::add;
use crate::tr;
use crate::view::View;

impl View {
    /// Switches to a listed conversation by its number (like Alt with a digit), by an offset
    /// (`+1`), or by name.
    pub(super) fn go_in_list(&mut self, to: &str) {
        let conv = match to.parse::<isize>() {
            Ok(number) if to.starts_with(['+', '-']) => self.listed_at_offset(number),
            Ok(number) => self.listed_at_number(number),
            Err(_) => Some(self.conversations.named(to)),
        };
        match conv.filter(|conv| self.conversations.contains_key(conv)) {
            Some(conv) => self.go_to(conv),
            None => self.show_in_active(
                EntryKind::Error,
                tr!("view-not-listed", "{name} is not in your conversation list.", name = to),
            ),
        }
    }

    /// The conversation that is `offset` places after the active one in the list.
    fn listed_at_offset(&self, offset: isize) -> Option<ConversationId> {
        let list = self.snapshot(&Viewport::new(0, None)).conversations;
        let active = list.iter().position(|entry| entry.is_active)?;
        let index = active.checked_add_signed(offset)?;
        list.get(index).map(|entry| entry.id)
    }

    /// The conversation with this number in the list, counting from 1.
    fn listed_at_number(&self, number: isize) -> Option<ConversationId> {
        let list = self.snapshot(&Viewport::new(0, None)).conversations;
        let index = usize::try_from(number).ok()?.checked_sub(1)?;
        list.get(index).map(|entry| entry.id)
    }

    /// Closes a direct conversation. A room stays listed, as in irssi, because leaving one is
    /// permanent.
    pub(super) fn close(&mut self, active: ConversationId) {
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

    /// Adds a user to a listed room.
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

    /// Sends a message to another listed room and switches to it, as `/msg` does for users. On
    /// failure the whole draft is restored.
    pub(super) fn send_to_room(&mut self, name: &str, text: String, draft: &str) {
        let conv = self.conversations.room_named(name);
        let reason = if self.conversations.contains_key(&conv) {
            self.conversations.read_only_reason(conv)
        } else {
            Some(tr!(
                "view-not-listed-join",
                "{name} is not in your conversation list. Use /join {name} first.",
                name
            ))
        };

        if let Some(reason) = reason {
            self.composer.set_draft(draft.to_owned(), &mut self.conversations, &self.session);
            return self.show_in_active(
                EntryKind::Error,
                tr!("view-read-only-not-sent", "{reason}. Your message was not sent.", reason),
            );
        }

        self.go_to(conv);
        if !self.send_message(conv, &text) {
            let joined = join_drafts(self.composer.draft(&self.conversations).to_owned(), text);
            self.composer.set_draft(joined, &mut self.conversations, &self.session);
        }
    }

    /// The recipient and text of a notice that starts with a user's name. On IRC it would reach
    /// nobody else.
    pub(super) fn notice_to_user(&self, text: &str) -> Option<(String, String)> {
        let (first, rest) = split(text);
        let nick = first.trim_start_matches('@');
        let is_match = |name: &str| fold(name) == fold(nick);
        if nick.is_empty() || rest.is_empty() || is_match(self.session.client().called()) {
            return None;
        }

        let is_known = self.conversations.completion_names(&self.session).into_iter().any(is_match);
        is_known.then(|| (nick.to_owned(), rest.to_owned()))
    }

    /// The room and text of a notice that starts with a listed room.
    pub(super) fn notice_to_room(&self, text: &str) -> Option<(String, String)> {
        let (first, rest) = split(text);
        let room = first.strip_prefix('#').filter(|room| !room.is_empty() && !rest.is_empty())?;
        let is_listed = self.conversations.contains_key(&self.conversations.room_named(room));
        is_listed.then(|| (room.to_owned(), rest.to_owned()))
    }
}

/// The new topic. IRC users may type the room's name before it; the name alone asks for the current
/// topic.
pub(super) fn topic_of(room: &str, typed: Option<String>) -> Option<String> {
    let typed = typed?;
    let (first, rest) = split(&typed);
    let is_named = first.strip_prefix('#').is_some_and(|name| fold(name) == fold(room));
    if !is_named {
        return Some(typed);
    }
    (!rest.is_empty()).then(|| rest.to_owned())
}

#[cfg(test)]
mod tests {
    use super::topic_of;

    #[test]
    fn leading_room_name_is_not_part_of_topic() {
        let topic = |typed: &str| topic_of("Tea", Some(typed.to_owned()));
        assert_eq!(topic("#tea at five").as_deref(), Some("at five"));
        assert_eq!(topic("#tea"), None);
        for topic_alone in ["tea at five", "#teatime at five", "#1 is tea"] {
            assert_eq!(topic(topic_alone).as_deref(), Some(topic_alone));
        }
    }
}

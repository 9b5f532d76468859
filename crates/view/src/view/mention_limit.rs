//! Tells the sender of a message whom it has not notified, because it mentions too many users.
//!
//! A server accepts such a message, so that scripts keep working, and notifies the first
//! [`MENTIONS_MAX`] users. It lists them in the message. When the user's own message comes back,
//! the view compares that list with the names in the text.

use std::collections::BTreeSet;

use chatty_protocol::event::MENTIONS_MAX;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::types::attention::RoomMention;
use chatty_protocol::types::strings::name::fold;

use super::View;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, MemberList};
use crate::names::{match_length, replace_names};
use crate::tr;

/// Whom a text names with `@`, other than its author and the whole room.
#[derive(Default)]
struct TypedNames {
    /// The users who are in the room's member list, in the order of the text.
    members: Vec<(AccountId, String)>,
    /// The names of user groups.
    groups: BTreeSet<String>,
    /// All other names, folded. In a large room, they may mean members whom the list leaves out.
    unknown: BTreeSet<String>,
}

impl View {
    /// The warning for the user's own message, if the limit has kept it from notifying someone.
    pub(super) fn mention_limit_warning(
        &self,
        conv: ConversationId,
        line: &Line,
        entry: &RawEntry,
    ) -> Option<String> {
        // Piped mode, which has no capabilities, must print what it always has.
        if !self.session.wants_activity() && !self.wants_pages {
            return None;
        }

        let notified = line.event.trailing_fields().mentions;
        let notifies_everyone = conv.is_group_conversation()
            || entry.attention.room_mention == Some(RoomMention::Channel);
        if notified.len() < MENTIONS_MAX || notifies_everyone {
            return None;
        }

        let members = &self.conversations.get(&conv)?.members;
        let typed = self.typed_names(&entry.text, members);

        // Only the active room's list is up to date, and a large room's is incomplete.
        let lists_all_members = self.conversations.active_id() == Some(conv)
            && !members.people.is_empty()
            && members.people.len() >= members.total as usize;

        // The unknown names can't be matched with accounts, but both can be counted. Users who are
        // mentioned by name come first in the server's list.
        let unknown_notified = notified
            .iter()
            .take(MENTIONS_MAX)
            .filter(|account| typed.members.iter().all(|(member, _)| member != *account))
            .count();
        if !lists_all_members && typed.unknown.len() > unknown_notified {
            return Some(tr!(
                "view-mentions-cut",
                "Only the first {max} people that you mentioned were notified. Mention the others in another message.",
                max = MENTIONS_MAX
            ));
        }

        let missed_members = typed
            .members
            .iter()
            .filter(|(account, _)| !notified.contains(account))
            .map(|(_, nick)| nick);
        let missed_groups = typed
            .groups
            .iter()
            .filter(|name| entry.attention.groups.iter().all(|group| group.name != **name));
        let missed: Vec<String> =
            missed_members.chain(missed_groups).map(|name| format!("@{name}")).collect();
        if missed.is_empty() {
            return None;
        }

        Some(tr!(
            "view-mentions-missed",
            "Not notified, because a message can mention at most {max} people: {names}. Mention them in another message.",
            max = MENTIONS_MAX,
            names = missed.join(", ")
        ))
    }

    /// Finds the names after an `@` in a text of the user's, outside code and links.
    fn typed_names(&self, text: &str, members: &MemberList) -> TypedNames {
        let mut typed = TypedNames::default();

        // Nothing is replaced. This only visits each name.
        replace_names(text, |after_at| {
            let is_named = |name: &str| match_length(name, after_at).is_some();
            if is_named(self.session.my_name()) {
                return None;
            }

            // As on the server, the longest nickname wins.
            let member = members
                .people
                .iter()
                .filter(|member| is_named(&member.nick))
                .max_by_key(|member| member.nick.len());
            let group = self.user_groups.names.iter().find(|(name, _)| is_named(name));

            if let Some(member) = member {
                if typed.members.iter().all(|(account, _)| *account != member.account) {
                    typed.members.push((member.account, member.nick.clone()));
                }
            } else if let Some((name, _)) = group {
                typed.groups.insert(name.clone());
            } else if !RoomMention::NAMES.iter().any(|(name, _)| is_named(name)) {
                let word = after_at.split([' ', '\n', '@']).next().unwrap_or_default();
                let name = word.trim_end_matches(|c: char| !c.is_alphanumeric());
                if !name.is_empty() {
                    typed.unknown.insert(fold(name));
                }
            }
            None
        });
        typed
    }
}

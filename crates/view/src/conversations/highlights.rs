//! Applies the user's preferences to the entries of a conversation.

use crate::conversations::{Conversations, timeline};
use crate::model::ConversationId;
use crate::preferences::Preferences;
use crate::session::Session;
use crate::text::MentionMatcher;

/// The maximum number of names highlighted in texts, which is the size of the active room's member
/// list.
const NAMES_MAX: usize = 100;

impl Preferences {
    /// Whether a conversation's timeline shows an entry.
    pub(crate) fn is_wanted(&self, entry: &timeline::RawEntry) -> bool {
        self.is_unblocked(entry) && !(self.hides_thread_replies && entry.attention.is_thread_only)
    }

    /// The names to highlight in a conversation's texts.
    pub(crate) fn highlight_names(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> MentionMatcher {
        self.highlight_names_and(&[], conv, conversations, session)
    }

    /// The same, with the names of user groups.
    pub(crate) fn highlight_names_and(
        &self,
        groups: &[String],
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> MentionMatcher {
        let members = conversations.get(&conv).map(|c| c.members.people.as_slice());
        let people = members.unwrap_or_default().iter().take(NAMES_MAX);
        MentionMatcher::new(
            session.my_name(),
            self.highlight_words(),
            people.map(|person| &person.nick).chain(groups).map(String::as_str),
        )
    }
}

impl Preferences {
    pub(crate) fn is_unblocked(&self, entry: &timeline::RawEntry) -> bool {
        entry.who.as_ref().is_none_or(|(account, _)| !self.is_ignored(*account))
    }
}

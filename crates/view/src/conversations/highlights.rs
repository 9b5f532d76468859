//! Applies the user's preferences to a timeline: which entries it shows, and which names and words
//! it highlights in their texts.

use crate::conversations::{Conversations, timeline};
use crate::model::ConversationId;
use crate::preferences::Preferences;
use crate::session::Session;
use crate::text::MentionMatcher;

/// The maximum number of members whose names are highlighted. The active room's member list has the
/// same limit.
const NAMES_MAX: usize = 100;

impl Preferences {
    /// Whether a conversation's main timeline shows an entry. It hides the entries of ignored
    /// users, and may hide the replies that were sent only to their thread.
    pub(crate) fn is_wanted(&self, entry: &timeline::RawEntry) -> bool {
        let is_hidden_reply = self.hides_thread_replies && entry.attention.is_thread_only;
        self.is_unblocked(entry) && !is_hidden_reply
    }

    /// Whether an entry's author is not ignored. True for a note, which has no author.
    pub(crate) fn is_unblocked(&self, entry: &timeline::RawEntry) -> bool {
        entry.who.as_ref().is_none_or(|(account, _)| !self.is_ignored(*account))
    }

    /// Builds the matcher for what is highlighted in a conversation's texts: the user's own name,
    /// their highlight words and the members' nicknames.
    pub(crate) fn highlight_names(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> MentionMatcher {
        self.highlight_names_and(&[], conv, conversations, session)
    }

    /// Like [`Self::highlight_names`], but the matcher also finds the names of these user groups.
    pub(crate) fn highlight_names_and(
        &self,
        group_names: &[String],
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> MentionMatcher {
        let conversation = conversations.get(&conv);
        let members = conversation.map(|listed| listed.members.people.as_slice());
        let nicks = members.unwrap_or_default().iter().take(NAMES_MAX).map(|member| &member.nick);
        let other_names = nicks.chain(group_names).map(String::as_str);
        MentionMatcher::new(session.my_name(), self.highlight_words(), other_names)
    }
}

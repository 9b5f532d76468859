//! Moves the user between conversations and within their history.
//!
//! This file chooses the first room, records visits, and steps through the unread conversations.
//! `jump` opens a linked message, `first_unread` leads to the first unread one, and `paging` loads
//! further pages as the user scrolls.

mod first_unread;
pub(crate) mod jump;
mod paging;

use chatty_protocol::id::RoomId;

use crate::attention::items::Items;
use crate::conversations::Conversations;
use crate::follower::Follower;
use crate::model::{ConversationId, Focus};
use crate::navigation::first_unread::FirstUnread;
use crate::navigation::jump::Jump;
use crate::preferences::Preferences;
use crate::rooms::Rooms;
use crate::session::Session;

/// Where the user has been, and the jump that is under way.
#[derive(Clone, Debug, Default)]
pub(crate) struct Navigation {
    /// The room to join if the user is in none.
    landing: String,
    /// How many visits there have been. A conversation stores this count when it is visited.
    visits: u64,
    /// The conversation that was active before the user started stepping through unread ones.
    back_to: Option<ConversationId>,
    jump: Option<Jump>,
    /// The entry of the active conversation that the last jump led to.
    focus: Option<Focus>,
    first_unread: FirstUnread,
    /// Whether any conversation was opened with a server's knowledge of what is unread.
    has_opened: bool,
    /// Whether an external member's notes were opened because they are in no room yet.
    pub(crate) awaits_room: bool,
}

/// A step through the unread conversations.
pub(crate) struct UnreadStep {
    pub(crate) to: ConversationId,
    /// The value of [`Navigation::back_to`] after the step.
    back_to: Option<ConversationId>,
}

impl Navigation {
    pub(crate) fn new(landing: String) -> Self {
        Self { landing, ..Self::default() }
    }

    pub(crate) fn reset(&mut self) {
        self.jump = None;
        self.focus = None;
        self.awaits_room = false;
    }

    pub(crate) fn landing(&self) -> &str {
        &self.landing
    }

    pub(crate) fn active_or_landing(&self, conversations: &Conversations) -> ConversationId {
        conversations.active_id().unwrap_or(ConversationId::Room(RoomId::public(&self.landing)))
    }

    pub(crate) const fn focused(&self) -> Option<Focus> {
        self.focus
    }

    pub(crate) const fn clear_focus(&mut self) {
        self.focus = None;
    }

    /// Records a visit, which ends any stepping through unread conversations.
    pub(crate) fn visit(&mut self, conv: ConversationId, conversations: &mut Conversations) {
        self.visits += 1;
        self.back_to = None;
        if let Some(conversation) = conversations.get_mut(&conv) {
            conversation.visited = self.visits;
        }
    }

    /// Records that the last visit was this step.
    pub(crate) const fn complete_step(&mut self, step: UnreadStep) {
        self.back_to = step.back_to;
    }

    /// The step to a conversation with mentions, or else with unread messages, the longest waiting
    /// first. Once nothing is known to be unread, it leads to where the user started.
    pub(crate) fn next_unread(
        &self,
        items: &Items,
        follower: &Follower,
        rooms: &Rooms,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<UnreadStep> {
        let candidates = conversations.iter().filter_map(|(&conv, conversation)| {
            let counts = &conversation.counts;
            let (unread, mentions) =
                items.add_to_counts(conv, (counts.unread, counts.mentions), session);
            let has_room_mentions = matches!(conv, ConversationId::Room(_)) && mentions > 0;
            let has_news = unread > 0
                && !rooms.is_archived(conv)
                && conversations.active_id() != Some(conv)
                && (has_room_mentions || !preferences.is_silenced(conv, session));

            // `false` sorts first, so conversations with mentions precede the others.
            let order = (mentions == 0, counts.first);
            has_news.then_some((conv, order))
        });

        if let Some((to, _)) = candidates.min_by_key(|(_, order)| *order) {
            let back_to = self.back_to.or(conversations.active_id());
            return Some(UnreadStep { to, back_to });
        }
        if !follower.knows_all_unread() {
            return None;
        }

        // Returning clears the way back.
        Some(UnreadStep { to: self.back_to?, back_to: None })
    }

    pub(crate) fn landing_room(&self, conversations: &Conversations) -> ConversationId {
        conversations.room_named(&self.landing)
    }
}

//! Where the user starts, where they have been, and where they go next.

mod first_unread;
pub(crate) mod jump;
mod paging;

use chatty_protocol::id::RoomId;

use crate::attention::items::Items;
use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::follower::Follower;
use crate::model::{ConversationId, Focus};
use crate::navigation::first_unread::FirstUnread;
use crate::navigation::jump::Jump;
use crate::preferences::Preferences;
use crate::rooms::Rooms;
use crate::session::Session;

/// The user's way through the conversations and their history.
#[derive(Clone, Debug, Default)]
pub(crate) struct Navigation {
    /// The room to join if the user is in none.
    landing: String,
    visits: u64,
    /// The conversation that was active before the user started stepping through unread ones.
    back_to: Option<ConversationId>,
    jump: Option<Jump>,
    /// The entry of the active conversation that the last jump led to.
    focus: Option<Focus>,
    first_unread: FirstUnread,
    /// Whether any conversation was opened with a server's knowledge of what is unread.
    has_opened: bool,
    /// Whether an external member's notes were opened for want of a room.
    pub(crate) awaits_room: bool,
}

/// A step through the unread conversations.
pub(crate) struct UnreadStep {
    pub(crate) to: ConversationId,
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

    /// The step to a conversation with mentions, or else with unread messages, the longest waiting first. Once nothing
    /// is known to be unread, it leads to where the user started.
    pub(crate) fn next_unread(
        &self,
        items: &Items,
        follower: &Follower,
        rooms: &Rooms,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<UnreadStep> {
        let counts = |conv: &ConversationId, c: &Conversation| {
            items.add_to_counts(*conv, (c.counts.unread, c.counts.mentions), session)
        };
        let with_news = conversations.iter().filter(|(conv, c)| {
            let (unread, mentions) = counts(conv, c);
            let has_mentions = matches!(conv, ConversationId::Room(_)) && mentions > 0;
            unread > 0
                && !rooms.is_archived(**conv)
                && conversations.active_id() != Some(**conv)
                && (has_mentions || !preferences.is_silenced(**conv, session))
        });

        let next = with_news.min_by_key(|(conv, c)| (counts(conv, c).1 == 0, c.counts.first));
        let next = next.map(|(conv, _)| *conv);
        let back = self.back_to.filter(|_| follower.knows_all_unread());
        let to = next.or(back)?;

        // Returning clears the way back.
        let back_to = next.and(self.back_to.or(conversations.active_id()));
        Some(UnreadStep { to, back_to })
    }

    pub(crate) fn landing_room(&self, conversations: &Conversations) -> ConversationId {
        conversations.room_named(&self.landing)
    }
}

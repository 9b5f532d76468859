//! Moves the user between conversations and within their history.
//!
//! [`Navigation`] holds the state for this, and `view/navigation.rs` does the switching. This file
//! records the order in which conversations were visited, and chooses where the "next unread"
//! action leads. The *landing room* is the room that a user without conversations joins. The
//! *focus* is the entry that the front end should scroll to.
//!
//! The child modules move within one conversation: `jump` opens a linked message, `first_unread`
//! leads to the first unread message, and `paging` loads newer entries as the user scrolls down.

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

/// Where the user has been, and where the view is taking them now.
#[derive(Clone, Debug, Default)]
pub(crate) struct Navigation {
    /// The name of the landing room.
    landing: String,
    /// The number of visits so far. Each conversation stores the number of its last visit, which
    /// orders the conversations by how recently they were active.
    visits: u64,
    /// The conversation that was active before the user started stepping through unread ones.
    back_to: Option<ConversationId>,
    /// The jump to a linked message, while one is under way.
    jump: Option<Jump>,
    /// The entry to scroll to in the active conversation: a linked message, or the first unread
    /// one.
    focus: Option<Focus>,
    /// The progress towards the active conversation's first unread message.
    first_unread: FirstUnread,
    /// Whether any conversation has been opened while a server could say what is unread. Until
    /// then, an opening counts as part of the start of the app.
    has_opened_online: bool,
    /// Whether the user is an external member who has not been added to any room yet. The view
    /// shows their conversation with themselves meanwhile.
    pub(crate) awaits_room: bool,
}

/// One step through the unread conversations. The caller switches to [`Self::to`], and then passes
/// the step to [`Navigation::complete_step`].
pub(crate) struct UnreadStep {
    /// The conversation to switch to.
    pub(crate) to: ConversationId,
    /// The value of [`Navigation::back_to`] after the step.
    back_to: Option<ConversationId>,
}

impl Navigation {
    pub(crate) fn new(landing: String) -> Self {
        Self { landing, ..Self::default() }
    }

    /// Forgets what belongs to the previous account, after a login to another one.
    pub(crate) fn reset(&mut self) {
        self.jump = None;
        self.focus = None;
        self.awaits_room = false;
    }

    /// The name of the landing room.
    pub(crate) fn landing(&self) -> &str {
        &self.landing
    }

    /// The active conversation. If there is none yet, returns the ID that is derived from the name
    /// of the landing room.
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

    /// Records that the last visit was this step. [`Self::visit`] has cleared the way back to where
    /// the user started, and this restores it.
    pub(crate) const fn complete_step(&mut self, step: UnreadStep) {
        self.back_to = step.back_to;
    }

    /// Chooses the next unread conversation. Those with mentions come first, and within each group
    /// the one whose first unread message is oldest.
    ///
    /// Once everything is read, the step leads back to where the user started. Returns `None` if
    /// there is no way back, or if some unread counts have yet to arrive.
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
            // Add what Activity knows, such as unread threads, to the conversation's own counts.
            let counts = &conversation.counts;
            let (unread, mentions) =
                items.add_to_counts(conv, (counts.unread, counts.mentions), session);

            // A muted room is still a candidate if it has mentions.
            let is_room_with_mentions = matches!(conv, ConversationId::Room(_)) && mentions > 0;
            let is_candidate = unread > 0
                && !rooms.is_archived(conv)
                && conversations.active_id() != Some(conv)
                && (is_room_with_mentions || !preferences.is_silenced(conv, session));

            // `false` sorts first, so conversations with mentions precede the others.
            let first_unread_key = counts.first;
            let order = (mentions == 0, first_unread_key);
            is_candidate.then_some((conv, order))
        });

        if let Some((to, _)) = candidates.min_by_key(|(_, order)| *order) {
            let back_to = self.back_to.or(conversations.active_id());
            return Some(UnreadStep { to, back_to });
        }
        if !follower.knows_all_unread() {
            return None;
        }

        // Everything is read, so return to the start. No further step follows that.
        Some(UnreadStep { to: self.back_to?, back_to: None })
    }

    /// The conversation that has the landing room's name, or an unused ID if there is none.
    pub(crate) fn landing_room(&self, conversations: &Conversations) -> ConversationId {
        conversations.room_named(&self.landing)
    }
}

//! Opens conversations, and closes and trims those that are idle.
//!
//! A *listed* conversation is only in the conversation list. An *open* one has also loaded its
//! newest entries and receives live events. The *active* one is the one that the user has selected.

use chatty_protocol::client::ClientRequest;
use chatty_protocol::session::CloseMode;

use super::PAGE;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{ACTIVE_ENTRIES_MAX, INACTIVE_ENTRIES_MAX, KeepEnd};
use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::model::{ConversationId, EntryId};
use crate::requests::RequestPurpose;
use crate::session::Session;

/// The maximum number of rooms open for live events. For the others, the conversation list provides
/// unread counts.
const OPEN_MAX: usize = 32;

impl Conversations {
    /// Tries again to open a conversation that a slow server has not opened, if it is still active.
    /// Without a server this does nothing, because the active conversation is opened anyway once
    /// the next server has sent the conversation list.
    pub(crate) fn retry_open(&mut self, conv: ConversationId, session: &mut Session) {
        if self.active == Some(conv) && session.client().server().is_some() {
            self.open(conv, session);
        }
    }

    /// Frees what a conversation no longer needs when the user switches away from it. Most of its
    /// entries are evicted. A room that the user was removed from is dropped entirely, because it
    /// was listed only to show them why.
    ///
    /// `lowest_on_screen` is the last entry that the front end was showing.
    pub(crate) fn shrink(&mut self, conv: ConversationId, lowest_on_screen: Option<EntryId>) {
        let is_used = self.is_used(conv);
        let Some(conversation) = self.listed.get_mut(&conv) else { return };

        // The entries around the scroll position stay, so that a front end can return to it.
        let entries_below = match lowest_on_screen {
            // An empty window that ends at this entry just counts the entries after it.
            Some(id) => conversation.timeline.window(0, Some(id), |_| true).newer,
            None => 0,
        };
        conversation.entries_max = (entries_below + INACTIVE_ENTRIES_MAX).min(ACTIVE_ENTRIES_MAX);
        conversation.timeline.trim(conversation.entries_max, KeepEnd::Newest);

        // The sidebar marks a group without messages as new until the user has visited it.
        if let ConversationId::Room(room) = conv
            && conversation.is_empty_group()
            && self.opened_groups.len() < CONVERSATIONS_MAX
        {
            self.opened_groups.insert(room);
        }

        let is_removed = matches!(conversation.status, ConversationStatus::Removed(_));
        let is_listed_by_servers = conversation.listed_at.is_some();
        if is_removed && !is_listed_by_servers && !is_used {
            self.listed.remove(&conv);
        }
    }

    /// Opens a conversation that is only listed, by requesting its newest entries. For a room, the
    /// request also subscribes to live events. Direct messages arrive without a subscription.
    pub(crate) fn open(&mut self, conv: ConversationId, session: &mut Session) {
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        // While offline, nothing is requested. The active conversation is opened again once a
        // server has sent the conversation list.
        if conversation.status != ConversationStatus::Listed || session.is_offline() {
            return;
        }

        conversation.status = ConversationStatus::Opening;
        match conv {
            ConversationId::Room(room) => {
                let room = conversation.room_reference(room);
                let mode = conversation.mode;
                self.close_idle(session);
                let request = ClientRequest::Open { room, last: PAGE, mode };
                session.request(conv, RequestPurpose::Open, request);
            }
            ConversationId::Person(_) => self.load_page(conv, None, session),
        }
    }

    /// Closes the least recently visited rooms, until at most [`OPEN_MAX`] are open. The user stays
    /// a member of them.
    pub(crate) fn close_idle(&mut self, session: &mut Session) {
        // The open rooms other than the active one, sorted by their last visit.
        let mut idle: Vec<(u64, ConversationId)> = Vec::new();
        for (conv, conversation) in &self.listed {
            let is_open_room = matches!(conv, ConversationId::Room(_))
                && conversation.status == ConversationStatus::Open;
            if is_open_room && Some(*conv) != self.active {
                idle.push((conversation.visited, *conv));
            }
        }
        idle.sort();

        // The active room counts towards the limit too. The excess can be large, because a user may
        // visit many rooms while offline, which then all open at once.
        let excess = (idle.len() + 1).saturating_sub(OPEN_MAX);
        for (_, conv) in idle.into_iter().take(excess) {
            let ConversationId::Room(room) = conv else { return };
            let Some(conversation) = self.listed.get_mut(&conv) else { return };

            conversation.status = ConversationStatus::Listed;
            let room = conversation.room_reference(room);
            session.request(
                conv,
                RequestPurpose::Nothing,
                ClientRequest::Close { room, mode: CloseMode::Keep },
            );
        }
    }

    /// Handles the user returning to a room while their request to leave it is pending. That
    /// request's response will be ignored. The room counts as left, so that the caller joins it
    /// again.
    pub(crate) fn stop_leaving(&mut self, conv: ConversationId, session: &mut Session) {
        let was_leaving = session.ignore_leave(conv);
        if was_leaving && let Some(conversation) = self.listed.get_mut(&conv) {
            // There is no reason to show, because the room is joined again at once.
            conversation.status = ConversationStatus::Removed(String::new());
        }
    }
}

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
    /// Without a server this does nothing, because the next one is asked once it has sent the
    /// conversation list.
    pub(crate) fn retry_open(&mut self, conv: ConversationId, session: &mut Session) {
        if self.active == Some(conv) && session.client().server().is_some() {
            self.open(conv, session);
        }
    }

    /// Trims a conversation that is no longer active. A room that the user was removed from is
    /// dropped, because it was listed only to show them why.
    ///
    /// `lowest_on_screen` is the last entry that the front end was showing.
    pub(crate) fn shrink(&mut self, conv: ConversationId, lowest_on_screen: Option<EntryId>) {
        let is_used = self.is_used(conv);
        let Some(conversation) = self.listed.get_mut(&conv) else { return };

        // The entries around the scroll position stay, so that a front end can return to it.
        let entries_below = match lowest_on_screen {
            Some(id) => conversation.timeline.window(0, Some(id), |_| true).newer,
            None => 0,
        };
        conversation.entries_max = (entries_below + INACTIVE_ENTRIES_MAX).min(ACTIVE_ENTRIES_MAX);
        conversation.timeline.trim(conversation.entries_max, KeepEnd::Newest);

        if let ConversationId::Room(room) = conv
            && conversation.is_empty_group()
            && self.opened_groups.len() < CONVERSATIONS_MAX
        {
            self.opened_groups.insert(room);
        }

        let is_removed = matches!(conversation.status, ConversationStatus::Removed(_));
        if is_removed && conversation.listed_at.is_none() && !is_used {
            self.listed.remove(&conv);
        }
    }

    /// Requests a conversation's entries, if they are not loaded yet.
    pub(crate) fn open(&mut self, conv: ConversationId, session: &mut Session) {
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        // The active conversation opens once a server has sent the list.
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

    /// Closes the least recently active rooms over the limit.
    pub(crate) fn close_idle(&mut self, session: &mut Session) {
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

    /// Returning to a room before the leave completes joins it again. The response to the leave is
    /// ignored.
    pub(crate) fn stop_leaving(&mut self, conv: ConversationId, session: &mut Session) {
        if session.ignore_leave(conv)
            && let Some(conversation) = self.listed.get_mut(&conv)
        {
            conversation.status = ConversationStatus::Removed(String::new());
        }
    }
}

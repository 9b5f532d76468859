//! Gives direct conversations their imported history, and takes it away again.

use chatty_protocol::features::room::imported_direct::DirectState;
use chatty_protocol::id::RoomId;

use crate::conversations::imported::is_member;
use crate::conversations::state::{Conversation, ConversationStatus, join_drafts};
use crate::model::ConversationId;
use crate::tr;
use crate::view::View;

impl View {
    /// Applies a change to the conversation list or to an imported room.
    pub(super) fn sync_imported(&mut self) {
        for conv in self.session.imported.relink(&self.conversations) {
            self.reload_direct(conv);
        }

        self.preferences.identity_holders = self.session.imported.holders();
        for room in self.session.imported.rooms().collect::<Vec<_>>() {
            if is_member(room, &self.conversations) {
                self.list_direct(room);
            } else if let Some(lost) = self.conversations.get_mut(&ConversationId::Room(room))
                && matches!(lost.status, ConversationStatus::Removed(_))
            {
                forget_messages(lost);
            }
        }

        let Some(active) = self.conversations.active_id() else { return };
        if self.session.imported.shown_in(active).is_some() {
            self.activate(active);
        } else if self.session.imported.has_history(active) && !self.follower.is_waiting() {
            self.open_history(active);
            self.conversations.open(active, &mut self.session);
        }
    }

    /// Drops every copy of the messages of a direct conversation whose history has changed.
    fn reload_direct(&mut self, conv: ConversationId) {
        self.cache.iter_mut().for_each(|cache| cache.discard(conv, &self.session));
        self.search.drop_hits_in(conv);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        forget_messages(conversation);
        conversation.status = ConversationStatus::Listed;
        if !self.session.imported.has_history(conv) {
            self.conversations
                .unlist(|id, conversation| *id == conv && conversation.last.is_none());
        }

        if self.conversations.active_id() == Some(conv) && !self.follower.is_waiting() {
            self.rooms.panel.reload();
            self.conversations.open(conv, &mut self.session);
        }
    }

    /// Lists the direct conversation that shows a room, even if it has no messages of its own.
    fn list_direct(&mut self, room: RoomId) {
        let room = ConversationId::Room(room);
        let Some(DirectState::History { peer, nick, .. }) = self.session.imported.state(room)
        else {
            return;
        };

        let is_closed = self.conversations.closed().contains(&ConversationId::Person(*peer));
        let Some(earlier) = self.conversations.get_mut(&room) else { return };
        if is_closed && earlier.counts.unread == 0 {
            return;
        }

        let last = earlier.last;
        let listed_at = earlier.listed_at;
        let draft = std::mem::take(&mut earlier.draft);
        let direct = self.conversations.get_or_insert(ConversationId::Person(*peer), nick);
        direct.name.clone_from(nick);
        direct.counts.newest = direct.counts.newest.max(last);
        direct.listed_at = direct.listed_at.max(listed_at);
        direct.draft = join_drafts(std::mem::take(&mut direct.draft), draft);
    }

    /// The conversation to switch to in place of this one.
    pub(super) fn resolve_imported(&mut self, conv: ConversationId) -> ConversationId {
        let Some((direct, nick)) = self.session.imported.shown_in(conv) else { return conv };
        self.conversations.get_or_insert(direct, nick);
        direct
    }

    /// Subscribes to the changes in a direct conversation's history. Open the conversation itself next.
    pub(super) fn open_history(&mut self, conv: ConversationId) {
        let visited = self.conversations.get(&conv).map_or(0, |conversation| conversation.visited);
        for room in
            self.session.imported.earlier(conv).map(ConversationId::Room).collect::<Vec<_>>()
        {
            let Some(earlier) = self.conversations.get_mut(&room) else { continue };
            earlier.visited = visited;
            let has_missed =
                earlier.status == ConversationStatus::Listed && earlier.counts.unread > 0;
            self.conversations.open(room, &mut self.session);
            if let Some(direct) = self.conversations.get_mut(&conv).filter(|_| has_missed) {
                direct.status = ConversationStatus::Listed;
            }
        }
    }

    /// The unread messages that older clients have sent to a conversation's imported rooms.
    pub(super) fn unread_in_history(&self, conv: ConversationId) -> u8 {
        let rooms = self.session.imported.earlier(conv).map(ConversationId::Room);
        let earlier = rooms.filter_map(|room| self.conversations.get(&room));
        earlier.fold(0, |sum, conversation| sum.saturating_add(conversation.counts.unread))
    }

    /// Says that the other person has not joined, if that is so.
    pub(super) fn waiting_reason(&self, conv: ConversationId) -> Option<String> {
        self.session.imported.state(conv).filter(|state| **state == DirectState::Waiting)?;
        let name = self.rooms.group(conv, &self.session)?.pop()?.nick;
        Some(tr!(
            "imported-not-joined",
            "{name} hasn't joined yet. You can send them messages once they have.",
            name
        ))
    }
}

fn forget_messages(conversation: &mut Conversation) {
    conversation.timeline.clear();
    conversation.referenced.clear();
    conversation.thread = None;
}

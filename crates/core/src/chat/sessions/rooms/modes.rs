//! Queries on sessions for room modes (settings such as the key and the member limit): which rooms
//! are open, whom to notify of a change, and who set a recent topic.

use chatty_protocol::features::room::modes::TopicDetails;

use crate::chat::Chat;
use crate::chat::sessions::gateway::activity::sessions_in;
use crate::chat::state::modes;
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId, SessionId};

impl Chat {
    /// The rooms that are open on this server.
    pub(crate) fn open_rooms(&self) -> Vec<RoomId> {
        self.sessions.index.rooms.keys().copied().collect()
    }

    /// Whether a room is open on this server.
    pub(crate) fn is_open(&self, room: RoomId) -> bool {
        self.sessions.index.rooms.contains_key(&room)
    }

    /// The gateway sessions of those of a room's members who pass a filter.
    pub(crate) fn gateways_of_members(
        &self,
        room: RoomId,
        filter: impl Fn(AccountId) -> bool,
    ) -> Vec<SessionId> {
        let is_included = |account| self.state.is_member(room, account) && filter(account);
        sessions_in(self, room).filter(|id| is_included(self.sessions.account(*id))).collect()
    }

    /// A room's topic, with its author if it was set since this server started.
    pub(crate) fn topic_details(&self, room: RoomId) -> Option<TopicDetails> {
        let author = self.sessions.recent.changes.by(&RegisterKey::Topic(room));
        let by = author.and_then(|author| self.state.nick(author));
        Some(TopicDetails { by, ..modes::topic_details(&self.state, room)? })
    }
}

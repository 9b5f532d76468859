//! What the HTTP API reads outside its sessions. None of it checks access.

use super::Replica;
use crate::types::id::{AccountId, Log, RoomId};

impl Replica {
    /// The current name of a room, or `None` for a direct conversation.
    pub fn room_name(&self, room: RoomId) -> Option<String> {
        self.chat.rooms.name(room).map(str::to_owned)
    }

    /// The rooms of which an account is a member.
    pub fn memberships(&self, account: AccountId) -> Vec<RoomId> {
        self.chat.rooms.memberships(account).collect()
    }

    /// The users with whom an account has a direct conversation, and their names.
    pub fn correspondents(&self, account: AccountId) -> Vec<(AccountId, String)> {
        let rooms = &self.chat.rooms;
        let others = rooms.directs(account).filter_map(|room| rooms.direct_with(room, account));
        others.map(|other| (other, rooms.display_name(other))).collect()
    }

    /// The logs to which this server and its linked peers are writing.
    pub fn running_logs(&self) -> Vec<Log> {
        let peers = self.node.links.values().map(|peer| Log::of(peer.origin));
        peers.chain([self.node.own_log()]).collect()
    }
}

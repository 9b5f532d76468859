//! What the HTTP API and the IRC gateway read outside their sessions. It checks access only where it says so.

use chatty_protocol::features::account::certificate::Fingerprint;
use chatty_protocol::features::account::login::LoggedIn;
use chatty_protocol::features::members::lookup::User;

use super::Replica;
use crate::chat::access::{DirectoryVisibility, directory_visibility};
use crate::chat::features::account::certificate;
use crate::chat::sessions::gateway::users;
use crate::types::id::{AccountId, Log, RoomId};

impl Replica {
    /// What everyone can know about a user.
    pub fn user(&self, account: AccountId) -> User {
        users::user(&self.chat, account)
    }

    /// A room's name, if an account may know of the room.
    pub fn visible_room_name(&self, account: AccountId, room: RoomId) -> Option<String> {
        let state = &self.chat.state;
        let is_visible = directory_visibility(state, account, room) != DirectoryVisibility::Nothing
            || !(self.is_private_room(room) || state.is_external(account));
        state.name(room).filter(|_| is_visible).map(str::to_owned)
    }

    /// The name of a room, or `@` and that of the other user in an account's direct conversation.
    pub fn conversation_name(&self, account: AccountId, room: RoomId) -> String {
        let state = &self.chat.state;
        match state.direct_with(room, account) {
            Some(other) => format!("@{}", state.display_name(other)),
            None => self.visible_room_name(account, room).unwrap_or_else(|| room.to_string()),
        }
    }

    /// Logs in a client that has proved that it holds this certificate's key.
    pub fn certificate_login(&self, name: &str, certificate: Fingerprint) -> Option<LoggedIn> {
        certificate::log_in(&self.chat.state, &self.node, name, certificate)
    }

    /// The rooms of which an account is a member.
    pub fn memberships(&self, account: AccountId) -> Vec<RoomId> {
        self.chat.state.memberships(account).collect()
    }

    /// The users with whom an account has a direct conversation, and their names.
    pub fn correspondents(&self, account: AccountId) -> Vec<(AccountId, String)> {
        let state = &self.chat.state;
        let others = state.directs(account).filter_map(|room| state.direct_with(room, account));
        others.map(|other| (other, state.display_name(other))).collect()
    }

    /// The logs to which this server and its linked peers are writing.
    pub fn running_logs(&self) -> Vec<Log> {
        let peers = self.node.links.values().map(|peer| Log::of(peer.origin));
        peers.chain([self.node.own_log()]).collect()
    }
}

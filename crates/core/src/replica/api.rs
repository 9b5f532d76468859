//! Lookups directly in the server's state, which bypass the sessions and their gate.
//!
//! They check access only where their documentation says so. To look up a room or a user, a gateway
//! uses a [`ReaderView`](super::ReaderView) instead.

use chatty_protocol::features::account::certificate::Fingerprint;
use chatty_protocol::features::account::login::LoggedIn;
use chatty_protocol::features::members::lookup::User;

use super::Replica;
use crate::chat::access::{DirectoryVisibility, directory_visibility_at, known_name};
use crate::chat::features::account::certificate;
use crate::chat::sessions::gateway::users;
use crate::types::id::{AccountId, Log, RoomId};

impl Replica {
    /// Describes a user, with only the details that everyone may know.
    pub fn user(&self, account: AccountId) -> User {
        users::user(&self.chat, account)
    }

    /// A room's name. Returns `None` if the room has no name here, or `account` may not know of it.
    pub fn visible_room_name(&self, account: AccountId, room: RoomId) -> Option<String> {
        let state = &self.chat.state;
        // The last timestamp lags behind the clock, which can only make a ban seem to last longer.
        let now_ms = self.node.clock.last().ms();
        let is_in_directory =
            directory_visibility_at(state, now_ms, account, room) != DirectoryVisibility::Nothing;

        // The name of an unlisted public room is no secret, except from external members.
        let is_visible =
            is_in_directory || (!self.is_private_room(room) && !state.is_external(account));
        known_name(state, now_ms, account, room).filter(|_| is_visible).map(str::to_owned)
    }

    /// What a conversation is called for `account`: the room's name, or `@NAME` for a direct
    /// conversation with the user `NAME`. A room whose name `account` may not know is called by its
    /// ID.
    pub fn conversation_name(&self, account: AccountId, room: RoomId) -> String {
        let state = &self.chat.state;
        match state.direct_with(room, account) {
            Some(other) => format!("@{}", state.display_name(other)),
            None => self.visible_room_name(account, room).unwrap_or_else(|| room.to_string()),
        }
    }

    /// Logs in to the account called `name` with a TLS client certificate. Returns `None` unless
    /// the certificate is one of that account's devices.
    ///
    /// The caller must have verified that the client holds the certificate's key.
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

    /// The rooms that an event stream has open, or `None` for any other session. Only tests and
    /// simulations use it.
    #[cfg(any(test, feature = "kit"))]
    pub fn streamed_rooms(&self, session: crate::types::id::SessionId) -> Option<Vec<RoomId>> {
        self.chat.sessions.streamed_rooms(session)
    }

    /// The logs that this server and its linked peers are writing in their current runs.
    pub fn running_logs(&self) -> Vec<Log> {
        let peer_logs = self.node.links.values().map(|peer| Log::of(peer.origin));
        peer_logs.chain([self.node.own_log()]).collect()
    }
}

//! The methods of [`RequestContext`] through which a request handler learns about users: where they
//! are online, whether a nickname is free, whose profiles the requester can see, and how users
//! appear to gateway sessions. One more method tells a user that they are invited to a room.

use chatty_protocol::features::members::lookup::User;

use super::RequestContext;
use crate::chat::features::profiles::visibility::Viewer;
use crate::chat::features::profiles::watchers::PeopleWatchers;
use crate::chat::features::room::entry;
use crate::chat::presence::Presence;
use crate::chat::sessions::gateway::users::{self, Users};
use crate::chat::state::Refusal;
use crate::types::id::{AccountId, RoomId, ServerName};

impl RequestContext<'_> {
    /// Which users are attached to which server, and which rooms they have open.
    pub(crate) const fn presence(&self) -> &Presence {
        &self.chat.presence
    }

    /// The servers on which a user is attached. If `room` is given, only those on which they have
    /// that room open.
    pub(crate) fn servers_of(&self, account: AccountId, room: Option<RoomId>) -> Vec<ServerName> {
        self.presence().servers(account, room, self.server_name())
    }

    /// Whether a user is a member of a room or has it open.
    pub(crate) fn is_in(&self, room: RoomId, account: AccountId) -> bool {
        self.chat.is_participant(room, account)
    }

    /// Checks that an account could take a nickname.
    pub(crate) fn require_nick_free_for(
        &mut self,
        account: AccountId,
        name: &str,
    ) -> Result<(), Refusal> {
        self.chat.require_free_nick(self.node, account, name)
    }

    /// The requester as a [`Viewer`], which decides whose profiles they can see.
    pub(crate) fn viewer(&self) -> Viewer<'_> {
        Viewer::new(self.chat, self.node, self.clock_ms(), self.account())
    }

    /// The sessions that watch profiles or custom emoji.
    pub(crate) const fn people_watchers(&mut self) -> &mut PeopleWatchers {
        &mut self.chat.sessions.subscriptions.people
    }

    /// What gateway sessions know about users, such as their IRC profiles and former nicknames.
    pub(crate) const fn gateway_users(&self) -> &Users {
        &self.chat.gateways.users
    }

    /// Describes one user for a gateway session.
    pub(crate) fn gateway_user(&self, account: AccountId) -> User {
        users::user(self.chat, account)
    }

    /// Tells a user's sessions on this server that the requester has invited them to a room.
    pub(crate) fn announce_invitation(&mut self, room: RoomId, invited: AccountId) {
        let inviter = (self.account(), self.nick());
        let now_ms = self.clock_ms();
        entry::announce(self.chat, self.node, now_ms, room, inviter, invited);
    }
}

//! Other users: who is online, what they show, and who watches their profiles.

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
    /// The presence of users.
    pub(crate) const fn presence(&self) -> &Presence {
        &self.chat.presence
    }

    /// The servers on which a user is attached, with this room open if one is given.
    pub(crate) fn servers_of(&self, account: AccountId, room: Option<RoomId>) -> Vec<ServerName> {
        self.presence().servers(account, room, &self.node.config.me.slot)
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

    /// The requester, as someone who looks at profiles.
    pub(crate) fn viewer(&self) -> Viewer<'_> {
        Viewer::new(self.chat, self.node, self.clock_ms(), self.account())
    }

    /// The sessions that watch profiles or custom emoji.
    pub(crate) const fn people_watchers(&mut self) -> &mut PeopleWatchers {
        &mut self.chat.sessions.subscriptions.people
    }

    /// The users as gateway sessions see them.
    pub(crate) const fn gateway_users(&self) -> &Users {
        &self.chat.gateways.users
    }

    /// One user as gateway sessions see them.
    pub(crate) fn gateway_user(&self, account: AccountId) -> User {
        users::user(self.chat, account)
    }

    /// Tells a user's sessions on this server that the requester has invited them to a room.
    pub(crate) fn announce_invitation(&mut self, room: RoomId, invited: AccountId) {
        let by = (self.account(), self.nick());
        let now_ms = self.clock_ms();
        entry::announce(self.chat, self.node, now_ms, room, by, invited);
    }
}

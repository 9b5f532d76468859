//! What the gateway for apps reads outside its sessions. None of it checks access.

use super::Replica;
use crate::chat::features::apps::{self, AppRequest, AppSocket};
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;

const URL_PURPOSE: &str = "chatty 1 URLs for apps";

impl Replica {
    /// Takes the commands and clicks that are to be sent to request URLs.
    pub fn poll_app_requests(&mut self) -> Vec<AppRequest> {
        std::mem::take(&mut self.chat.app_requests)
    }

    /// An app's newest socket. It counts as closed if its server can't be reached.
    pub fn app_socket(&self, app: AccountId) -> AppSocket {
        apps::socket(&self.chat.rooms, &self.node, app)
    }

    /// Encrypts the part of a URL that stands for an app's token.
    pub fn seal_app_url(&self, bytes: &[u8]) -> Secret {
        Secret::of(&self.node.config.token_key.encrypt(URL_PURPOSE, bytes))
    }

    /// The reverse of [`Self::seal_app_url`].
    pub fn open_app_url(&self, sealed: &Secret) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(URL_PURPOSE, &sealed.bytes()?)
    }

    /// Whether only members can read a room.
    pub fn is_private_room(&self, room: RoomId) -> bool {
        RoomRules::of(&self.chat.rooms, room).door == Door::Invited
    }

    /// The other user of an account's direct conversation.
    pub fn correspondent(&self, account: AccountId, room: RoomId) -> Option<AccountId> {
        self.chat.rooms.direct_with(room, account)
    }
}

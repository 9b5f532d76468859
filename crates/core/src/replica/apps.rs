//! What the gateway for apps reads outside its sessions. None of it checks access.

use chatty_protocol::features::apps::AppSocket;
use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::Replica;
use crate::chat::features::apps::{self, AppRequest};
use crate::chat::registers;
use crate::chat::state::{modes, rules};
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;

const URL_PURPOSE: &str = "chatty 1 URLs for apps";
const TICKET_PURPOSE: &str = "chatty 1 IDs of triggers and views";
const VIEW_PURPOSE: &str = "chatty 1 sources of views";

/// What Slack's API says about a room, besides its name and its topic.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct RoomMilestones {
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Its founder.
    pub founder: Option<AccountId>,
    /// When its topic was set, in Unix milliseconds, or 0.
    pub topic_ms: u64,
    /// Whether it is archived.
    pub is_archived: bool,
}

impl Replica {
    /// Takes the commands and clicks that are to be sent to request URLs.
    pub fn poll_app_requests(&mut self) -> Vec<AppRequest> {
        std::mem::take(&mut self.chat.app_requests)
    }

    /// An app's newest socket. It counts as closed if its server can't be reached.
    pub fn app_socket(&self, app: AccountId) -> AppSocket {
        apps::socket(&self.chat.state, &self.node, app)
    }

    /// Encrypts the part of a URL that stands for an app's token.
    pub fn seal_app_url(&self, bytes: &[u8]) -> Secret {
        Secret::of(&self.node.config.token_key.encrypt(URL_PURPOSE, bytes))
    }

    /// The reverse of [`Self::seal_app_url`].
    pub fn open_app_url(&self, sealed: &Secret) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(URL_PURPOSE, &sealed.bytes()?)
    }

    /// Encrypts the ID of a trigger or a view.
    pub fn seal_app_ticket(&self, bytes: &[u8]) -> Secret {
        Secret::of(&self.node.config.token_key.encrypt(TICKET_PURPOSE, bytes))
    }

    /// The reverse of [`Self::seal_app_ticket`].
    pub fn open_app_ticket(&self, sealed: &Secret) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(TICKET_PURPOSE, &sealed.bytes()?)
    }

    /// Encrypts what a user's client holds for an app and must not read.
    pub fn seal_app_view(&self, bytes: &[u8]) -> Vec<u8> {
        self.node.config.token_key.encrypt(VIEW_PURPOSE, bytes)
    }

    /// The reverse of [`Self::seal_app_view`].
    pub fn open_app_view(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(VIEW_PURPOSE, sealed)
    }

    /// The name of a webhook.
    pub fn webhook_name(&self, account: AccountId) -> Option<String> {
        self.chat.state.get(registers::webhook(account)).map(|(_, name)| name.to_owned())
    }

    /// When a room was created and changed.
    pub fn room_milestones(&self, room: RoomId) -> RoomMilestones {
        let state = &self.chat.state;
        RoomMilestones {
            created_ms: modes::created_ms(state, room),
            founder: state.founder(room),
            topic_ms: modes::topic_details(state, room).map_or(0, |topic| topic.at_ms),
            is_archived: rules::is_archived(state, room),
        }
    }

    /// Whether only members can read a room.
    pub fn is_private_room(&self, room: RoomId) -> bool {
        RoomRules::of(&self.chat.state, room).door == Door::Invited
    }

    /// The other user of an account's direct conversation.
    pub fn correspondent(&self, account: AccountId, room: RoomId) -> Option<AccountId> {
        self.chat.state.direct_with(room, account)
    }
}

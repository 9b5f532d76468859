//! What the gateway for apps needs from the core apart from client sessions. An *app* is a program
//! that uses chatty's imitation of Slack's API. The lookups of rooms and webhooks here
//! check no access, so the gateway reaches them only through a [`ReaderView`](super::ReaderView).
//!
//! Besides lookups, this file *seals* data: it encrypts the data with the cluster's token key, so
//! that any server can later *open* it and none has to store it. Three things are sealed:
//!
//! - The secret part of a URL that is given to an app.
//! - An *app ticket*, which is the ID of a view or a trigger. In Slack's terms, a *view* is a form
//!   or page that an app shows to a user, and a *trigger* is a user's action that lets it open one.
//! - The source of a view, which the user's client holds for the app.

use chatty_protocol::features::apps::AppSocket;
use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::Replica;
use crate::chat::features::apps::{self, AppRequest};
use crate::chat::registers;
use crate::chat::state::{modes, rules};
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;

// Each kind of sealed data is encrypted for its own purpose, so it can't be opened as another kind.
const URL_PURPOSE: &str = "chatty 1 URLs for apps";
const TICKET_PURPOSE: &str = "chatty 1 IDs of triggers and views";
const VIEW_PURPOSE: &str = "chatty 1 sources of views";

/// What Slack's API says about a room, besides its name and its topic.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct RoomMilestones {
    /// When the room was created, in Unix milliseconds.
    pub created_ms: u64,
    /// The room's founder, if it has one.
    pub founder: Option<AccountId>,
    /// When the topic was set, in Unix milliseconds, or 0 if there is no topic.
    pub topic_ms: u64,
    /// Whether the room is archived.
    pub is_archived: bool,
}

impl Replica {
    /// Takes the users' slash commands and clicks that are waiting to be sent to apps over HTTP.
    pub fn poll_app_requests(&mut self) -> Vec<AppRequest> {
        std::mem::take(&mut self.chat.app_requests)
    }

    /// The stored state of the newest socket over which an app receives its events. The socket
    /// counts as closed if the server that holds it can't be reached.
    pub fn app_socket(&self, app: AccountId) -> AppSocket {
        apps::socket(&self.chat.state, &self.node, app)
    }

    /// Seals the secret part of a URL, which an app uses in place of its token.
    pub fn seal_app_url(&self, bytes: &[u8]) -> Secret {
        Secret::of(&self.node.config.token_key.encrypt(URL_PURPOSE, bytes))
    }

    /// Opens the result of [`Self::seal_app_url`]. Returns `None` for any other input.
    pub fn open_app_url(&self, sealed: &Secret) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(URL_PURPOSE, &sealed.bytes()?)
    }

    /// Seals the ID of a trigger or a view.
    pub fn seal_app_ticket(&self, bytes: &[u8]) -> Secret {
        Secret::of(&self.node.config.token_key.encrypt(TICKET_PURPOSE, bytes))
    }

    /// Opens the result of [`Self::seal_app_ticket`]. Returns `None` for any other input.
    pub fn open_app_ticket(&self, sealed: &Secret) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(TICKET_PURPOSE, &sealed.bytes()?)
    }

    /// Seals the source of a view, which a user's client holds but must not read.
    pub fn seal_app_view(&self, bytes: &[u8]) -> Vec<u8> {
        self.node.config.token_key.encrypt(VIEW_PURPOSE, bytes)
    }

    /// Opens the result of [`Self::seal_app_view`]. Returns `None` for any other input.
    pub fn open_app_view(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        self.node.config.token_key.decrypt(VIEW_PURPOSE, sealed)
    }

    /// The name of the webhook that posts as `account`, if there is such a webhook.
    pub fn webhook_name(&self, account: AccountId) -> Option<String> {
        self.chat.state.get(registers::webhook(account)).map(|(_, name)| name.to_owned())
    }

    /// Who created a room and when, when its topic was set, and whether it is archived.
    pub fn room_milestones(&self, room: RoomId) -> RoomMilestones {
        let state = &self.chat.state;
        RoomMilestones {
            created_ms: modes::created_ms(state, room),
            founder: state.founder(room),
            topic_ms: modes::topic_details(state, room).map_or(0, |topic| topic.at_ms),
            is_archived: rules::is_archived(state, room),
        }
    }

    /// Whether a room is private, which means that users can join it only by invitation.
    pub fn is_private_room(&self, room: RoomId) -> bool {
        RoomRules::of(&self.chat.state, room).door == Door::Invited
    }

    /// The other user in a direct conversation of `account`. Returns `None` if `room` is not such a
    /// conversation.
    pub fn correspondent(&self, account: AccountId, room: RoomId) -> Option<AccountId> {
        self.chat.state.direct_with(room, account)
    }
}

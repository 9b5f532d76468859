//! Apps. Each is an account whose only credentials are API tokens, with a user who is responsible for it.
//!
//! That user knows its tokens, so it is paused while they are inactive, and kept out of the rooms from which they are
//! removed. Nobody else can get tokens for it: they would read its private rooms. Others can only remove it.
//!
//! - `manage.rs`: what administrators do
//! - `interact.rs`: commands, clicks and private replies, which are never stored
//! - `views.rs`: controls, modals, shortcuts and App Homes, which are never stored either
//! - `rooms.rs`: the rooms that an app creates
//! - `own.rs`: the other requests of an app

pub(crate) mod interact;
mod manage;
mod own;
pub(crate) mod recent;
mod rooms;
mod views;
#[cfg(test)]
mod tests;

pub use chatty_protocol::features::app_views::*;
pub use chatty_protocol::features::apps::*;
pub use interact::AppRequest;
pub(crate) use interact::{APP_EVENT, deliver};

use crate::chat::features::Refusal;
use crate::chat::features::account::api_tokens::ApiTokenId;
use crate::chat::registers::{self, APP};
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

fn require(state: &ReplicatedState, app: AccountId) -> Result<(AccountId, AppSetup), Refusal> {
    state
        .app(app)
        .ok_or_else(|| (ErrorReason::Unknown, text!("no-such-app", "there is no such app")))
}

fn all(state: &ReplicatedState) -> impl Iterator<Item = AccountId> {
    let apps = state.features(APP, RoomId::cluster()).map(|(id, ..)| AccountId::new(id));
    apps.filter(|app| !state.is_account_deleted(*app))
}

pub(crate) fn socket(state: &ReplicatedState, node: &Node, app: AccountId) -> AppSocket {
    let mut socket = state.get(registers::app_socket(app)).unwrap_or_default();
    let writer = state.written_by(&registers::app_socket(app).raw()).map(|key| key.origin);
    let mut running = node.links.values().map(|peer| peer.origin).chain([node.own_log().origin]);
    socket.is_open &= running.any(|origin| Some(origin) == writer);
    socket
}

fn signing_secret(key: &TokenKey, app: AccountId, token: ApiTokenId) -> Secret {
    let seed = [&app.to_bytes()[..], &token.0.to_be_bytes()].concat();
    Secret::new(format!("{:032x}", key.sign("chatty 1 signing secrets", &seed)))
}

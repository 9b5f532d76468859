//! Push notifications: an account's subscriptions, and the rooms in which every message notifies it.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::settings::Switch;
use crate::types::id::RoomId;
use crate::types::push::Subscription;

/// The maximum number of subscriptions per account. One more replaces the oldest.
pub const SUBSCRIPTIONS_MAX: usize = 16;

/// Requests the key that a browser needs to subscribe. Answered by [`PushKey`], or refused with
/// `Forbidden` if the operator has turned push off.
///
/// - Response: `PushKey` (35), with the cluster's VAPID public key. Refused with `Forbidden` if push is turned off.
#[request(56, Reads, response = PushKey)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GetPushKey {}

/// The response to [`GetPushKey`].
#[update(35)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PushKey {
    /// The cluster's VAPID public key, for `applicationServerKey`. All servers have the same one.
    #[serde(with = "serde_bytes")]
    pub key: Vec<u8>,
}

/// Subscribes the requesting device to pushes. Repeating it writes nothing.
///
/// The subscription ends with the device's login, so a client sends it again after it registers or
/// changes the password. The endpoint must be an `https://` URL of a browser's push service, or of a
/// host in `extra_hosts` in the `[push]` section of `server.toml`.
///
/// - Response: `Done`. Repeating it changes nothing.
#[request(57, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SubscribePush {
    /// The browser's subscription.
    pub subscription: Subscription,
}

/// Ends one of the account's subscriptions. It succeeds if there is none.
///
/// - Response: `Done`.
#[request(58, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnsubscribePush {
    /// The subscription's endpoint.
    pub endpoint: String,
}

/// Sends a test notification to the account's subscription with this endpoint. Answered by `Done` once the
/// push service has accepted it. Later requests may be answered first.
#[request(115, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestPush(pub String);

/// Sets whether every message in a room notifies the account, unless the room is muted. Otherwise
/// only mentions and highlight words do.
///
/// - Response: `Done`. The account's followers get `NotifyAllRooms` (36).
#[request(59, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetNotifyAll {
    /// The room.
    pub room: RoomId,
    /// Its new state.
    pub to: Switch,
}

/// The rooms in which every message notifies an account. Sent to its followers initially and on
/// each change, but not before the account has one or has used [`SetNotifyAll`].
#[update(36)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct NotifyAllRooms {
    /// The rooms.
    pub rooms: Vec<RoomId>,
}

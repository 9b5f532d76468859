//! The requests that start, synchronize and end a gateway session.
//!
//! A *gateway session* is one that a server runs for a client without state of its own, such as an
//! IRC client. The servers remember what each of the user's devices has received, and *replay* what
//! a device has missed when it attaches again. The user may also be a *visitor*, who has no account
//! and holds a name only while connected.
//!
//! The *linked servers* are those that the session's server is connected to.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::members::profile::Profile;

/// Makes this session a gateway session. Sent before the attach.
///
/// - Response: `Done`.
#[request(74, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartGateway {
    /// How the user describes themselves, such as their real name.
    pub profile: Profile,
    /// The client's name among the account's devices. The attach replays what this device missed.
    pub device: String,
    /// Whether the client fetches missed messages itself, so that none are replayed.
    pub fetches_history: bool,
}

/// Waits until the session has caught up with the linked servers in both directions. They have then
/// delivered the effects of the session's earlier requests to their clients, and this server has
/// delivered the events that they had accepted by that time.
///
/// - Response: `Done`, after at most 0.6 s. It is immediate if no request has had an effect since
///   the last `Synchronize`.
#[request(75, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Synchronize;

/// Ends the session, and the user's presence in it. The string is the user's reason, which may be
/// empty.
///
/// - Response: `Done`, once the linked servers know, so that a visitor's name is free on all of
///   them. The session then closes.
#[request(76, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quit(pub String);

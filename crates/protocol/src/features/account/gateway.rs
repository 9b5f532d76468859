//! The requests that start, order and end a gateway session.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::members::profile::Profile;

/// Makes this a gateway session. Sent before the attach, and answered by done.
///
/// - Response: `Done`.
#[request(74, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartGateway {
    /// The user's profile.
    pub profile: Profile,
    /// The client's name among the account's devices. The attach replays what this device missed.
    pub device: String,
    /// Whether the client fetches missed messages itself, so that none are replayed.
    pub fetches_history: bool,
}

/// Answered by done once the linked servers have delivered the effects of the session's earlier
/// requests to their clients, and this server has delivered what they had accepted by then.
///
/// - Response: `Done`, once the linked servers have delivered the effects of the session's earlier requests, or
///   after 0.6 s. Immediate if there were none since the last one.
#[request(75, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Synchronize;

/// Ends the user's presence in this session, with a reason that may be empty. Answered by done once
/// the linked servers know, so that a visitor's name is free on all of them. The session then closes.
///
/// - Response: `Done`, once the linked servers know. The session then closes.
#[request(76, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quit(pub String);

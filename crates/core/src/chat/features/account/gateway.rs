//! The requests that start, order and end a gateway session.
//!
//! A gateway session serves a client that keeps no state of its own, such as an IRC client. It has
//! all of its user's rooms open. Without a token, its user is a *visitor*, who has no account.

use serde::{Deserialize, Serialize};

use super::register::device_text;
use crate::chat::features::members::profile::Profile;
use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::wire::session::TOPIC_BYTES_MAX;

/// Makes this a gateway session. Sent before the attach, and answered by done.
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
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Synchronize;

/// Ends the user's presence in this session, with a reason that may be empty. Answered by done once
/// the linked servers know, so that a visitor's name is free on all of them. The session then closes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quit(pub String);

impl Feature for StartGateway {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for StartGateway {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![self.profile.text(), device_text(&self.device)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.profile.check()?;
        context.start_gateway(self)
    }
}

impl Feature for Synchronize {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for Synchronize {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.synchronize()
    }
}

impl Feature for Quit {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for Quit {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "reason", text: &self.0, max: TOPIC_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.quit(&self.0)
    }
}

//! Handles the requests that only a gateway session sends.
//!
//! A gateway session serves a client that keeps no state of its own, such as an IRC client. It has
//! all of its user's rooms open. Without a token, its user is a *visitor*, who has no account.
//!
//! - [`StartGateway`] makes a new session a gateway session, before it attaches.
//! - [`Synchronize`] waits until the linked servers have delivered the effects of the session's
//!   earlier requests to their clients.
//! - [`Quit`] ends the session, with a reason that may be empty.
//!
//! The handlers here only validate the requests. `chat/sessions/gateway` does the work.

pub use chatty_protocol::features::account::gateway::{Quit, StartGateway, Synchronize};

use super::register::device_text;
use crate::chat::features::members::profile::{check_profile, real_name_text};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::TOPIC_BYTES_MAX;

impl FeatureHandler for StartGateway {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![real_name_text(&self.profile), device_text(&self.device)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_profile(&self.profile)?;
        context.start_gateway(self)
    }
}

impl FeatureHandler for Synchronize {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.synchronize()
    }
}

impl FeatureHandler for Quit {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = &self.0;
        // A reason can be as long as a room's topic.
        vec![TextField { what: "reason", text: reason, max: TOPIC_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let reason = &self.0;
        context.quit(reason)
    }
}

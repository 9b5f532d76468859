//! What users do that is in no timeline, for gateway sessions, which keep no member lists.

pub use chatty_protocol::features::members::activity::{
    RoomEntered, UserChange, UserChanged, WATCHED_NICKS_MAX, WatchNicks,
};

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

impl FeatureHandler for WatchNicks {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        self.0.iter().map(|nick| TextField::name(nick)).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.0.len() > WATCHED_NICKS_MAX {
            return Err((
                ErrorReason::Full,
                format!("you can watch at most {WATCHED_NICKS_MAX} names").into(),
            ));
        }

        context.watch_nicks(&self.0)?;
        context.done();
        Ok(())
    }
}

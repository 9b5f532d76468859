//! Handles `WatchNicks`, with which a gateway session follows users by nickname, as IRC's `MONITOR`
//! command does.
//!
//! A gateway session keeps no member lists. Instead, it is sent a `UserChanged` update when a user
//! who shares a room with it comes online, goes away or changes in another way. `WatchNicks`
//! replaces the list of further names for which it gets those updates. `sessions/gateway` sends the
//! updates.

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
        let Self(nicks) = self;
        nicks.iter().map(|nick| TextField::name(nick)).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self(nicks) = self;
        if nicks.len() > WATCHED_NICKS_MAX {
            return Err((
                ErrorReason::Full,
                format!("you can watch at most {WATCHED_NICKS_MAX} names").into(),
            ));
        }

        context.watch_nicks(nicks)?;
        context.done();
        Ok(())
    }
}

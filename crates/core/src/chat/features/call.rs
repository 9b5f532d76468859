//! The requests about calls. `chat::calls` has their state.

pub use chatty_protocol::features::call::{
    Call, CallConnection, CallDeclined, CallList, CallParticipant, CallThrottled, DeclineCall,
    JoinCall, LeaveCall, TestCall, UpdateCall, WatchCalls,
};

use crate::chat::access::Permission;
use crate::chat::calls::{self, CONNECTIONS_MAX, DECLINED_EVENT};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::text;
use crate::types::call::{CallEnd, OFFER_BYTES_MAX, PARTICIPANTS_MAX};
use crate::wire::frame::RawEphemeral;
use crate::wire::session::ErrorReason;

fn offer_text(offer: &str) -> Vec<TextField<'_>> {
    vec![TextField { what: "offer", text: offer, max: OFFER_BYTES_MAX }]
}

fn check_available(context: &RequestContext<'_>) -> Result<(), Refusal> {
    if !calls::is_enabled(context.settings()) {
        return Err((
            ErrorReason::Forbidden,
            text!("calls-disabled", "calls are turned off in this chat"),
        ));
    }

    if !context.calls().has_capacity_for(context.id) {
        let reason = text!(
            "limit-calls",
            "{max} people are in calls on this server; try again later",
            max = CONNECTIONS_MAX
        );
        return Err((ErrorReason::Full, reason));
    }
    Ok(())
}

impl FeatureHandler for WatchCalls {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ACCOUNT, Needs::Filtered(Permission::Watch), Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_calls();
        context.done();
        Ok(())
    }
}

impl FeatureHandler for JoinCall {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::InConversation(Permission::Watch, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        offer_text(&self.offer)
    }

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_available(context)?;
        let account = context.account();
        let calls = context.calls();
        if calls.others_in(self.room, account) >= PARTICIPANTS_MAX {
            return Err((
                ErrorReason::Full,
                text!("call-full", "a call can have up to {max} people", max = PARTICIPANTS_MAX),
            ));
        }

        if self.resumes_ms.is_some() && calls.is_on_other_device(self.room, account, self.device) {
            let moved = CallConnection::new(self.attempt, Err(CallEnd::Moved));
            context.send_update(&moved);
        } else {
            context.join_call(self);
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for TestCall {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        offer_text(&self.offer)
    }

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_available(context)?;
        let RequestContext { now, id, .. } = *context;
        context.calls_mut().connect(now.time, id, self.attempt, &self.offer, None);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for UpdateCall {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ACCOUNT, Needs::Filtered(Permission::Say), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let session = context.id;
        context.calls_mut().update(session, self.sending, self.viewing);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for LeaveCall {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let RequestContext { now, id, .. } = *context;
        context.calls_mut().leave(now.time, id);
        context.done();
        Ok(())
    }
}

impl FeatureHandler for DeclineCall {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::InConversation(Permission::Watch, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = self.room;
        let account = context.account();
        context.broadcast(RawEphemeral { account, room, number: DECLINED_EVENT, what: Vec::new() });
        context.show_call_declined(room);
        context.done();
        Ok(())
    }
}

#[cfg(test)]
mod tests;

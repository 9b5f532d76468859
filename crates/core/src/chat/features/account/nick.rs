//! Changes a user's nickname.
//!
//! Two users may ask for one name on different servers. So a request first makes a *claim* to the
//! name, and runs again once the linked servers have answered. Only then does it respond. The first
//! claim wins unless the name is registered; see [`crate::chat::state::ReplicatedState::nick`].
//!
//! A *visitor* is a gateway's user without an account. Their claim is not stored, so it takes a
//! path of its own.

pub use chatty_protocol::features::account::nick::Nick;

use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::auth::nick_claims::ClaimStatus;
use crate::chat::sessions::gateway::Progress;
use crate::types::event;
use crate::wire::session::{ErrorReason, validate_nick};

impl FeatureHandler for Nick {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.nick)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        validate_nick(&self.nick).map_err(|error| (ErrorReason::Invalid, error))?;

        if context.state().is_visitor(context.account()) {
            let session = context.id;
            match context.gateway().name_visitor(session, &self.nick)? {
                Progress::Done => context.answer_with_name(),
                Progress::Waiting => context.rerun_when_durable(),
            }
        } else {
            let status = context.claim_nick(&self.nick)?;
            respond_if_settled(context, status);
        }
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let status = context.claim_nick_retry(&self.nick)?;
        respond_if_settled(context, status);
        Ok(())
    }
}

/// Responds with the user's nickname if their claim is decided. For a pending claim, the request
/// has already been queued to run again.
fn respond_if_settled(context: &mut RequestContext<'_>, status: ClaimStatus) {
    if status == ClaimStatus::Settled {
        context.answer_with_name();
    }
}

/// Runs on each server once a new nickname is on its disk. Shows the change to the users who share
/// a room with the account.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Nick>) {
    context.show_to_neighbours();
}

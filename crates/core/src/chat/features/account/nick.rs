//! Changing a nickname. The first claim wins unless the name is registered; see
//! [`crate::chat::state::ReplicatedState::nick`].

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
            let id = context.id;
            match context.gateway().name_visitor(id, &self.nick)? {
                Progress::Done => context.answer_with_name(),
                Progress::Waiting => context.rerun_when_durable(),
            }
        } else if context.claim_nick(&self.nick)? == ClaimStatus::Settled {
            context.answer_with_name();
        }
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.claim_nick_retry(&self.nick)? == ClaimStatus::Settled {
            context.answer_with_name();
        }
        Ok(())
    }
}

/// Shows the change to users who share a room with the account.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Nick>) {
    context.show_to_neighbours();
}

//! Checking a name before making an account, so that a client can offer to log in instead of taking it with a suffix.
//!
//! The answer does not say whether the name has a password. It reveals no more than making the account would.

pub use chatty_protocol::features::account::check_name::{CheckName, NAME_IN_USE};
use chatty_protocol::features::cause::Cause;

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

impl FeatureHandler for CheckName {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.admits_newcomer() && context.state().account(&self.name).is_some() {
            return Err((ErrorReason::NameTaken, Cause::NameInUse.text()));
        }
        context.done();
        Ok(())
    }
}

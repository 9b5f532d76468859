//! Checking a name before making an account, so that a client can offer to log in instead of taking it with a suffix.
//!
//! The answer does not say whether the name has a password. It reveals no more than making the account would.

use serde::{Deserialize, Serialize};

use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::text;
use crate::types::id::{Mid, RequestId};
use crate::wire::session::{Asked, Request, Why};

/// The reason given for a name that belongs to an account.
pub const NAME_IN_USE: &str = "That name is taken. If it is yours, log in.";

/// Asks, before the attach, whether a new account can have a name. Answered by done, or refused with [`NAME_IN_USE`].
/// Where the client could not make an account anyway, the answer is always done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckName {
    /// The name.
    pub name: String,
}

impl Feature for CheckName {
    const EFFECT: Effect = Effect::Reads;
}

impl CheckName {
    /// The request as it is sent.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(Asked {
            request,
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}

impl FeatureHandler for CheckName {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.require_before_attach()?;
        if context.admits_newcomer() && context.rooms().account(&self.name).is_some() {
            return Err((Why::NameTaken, text!("name-in-use", NAME_IN_USE)));
        }
        context.done();
        Ok(())
    }
}

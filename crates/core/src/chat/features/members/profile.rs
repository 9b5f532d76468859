//! A user's profile, which is broadcast but not persisted.

use serde::{Deserialize, Serialize};

use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::wire::session::Why;

/// The maximum length of a real name, in bytes.
pub const REAL_NAME_BYTES_MAX: usize = 150;
/// The maximum length of a user name, in bytes.
pub const USER_NAME_BYTES_MAX: usize = 16;

/// How a user describes themselves.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Profile {
    /// Free text, which may be empty.
    pub real_name: String,
    /// The user name that an IRC client gave: letters and digits, or empty. Masks don't match it.
    pub user_name: String,
    /// Whether only users who share a room find them by a pattern.
    pub invisible: bool,
    /// Whether they are a program.
    pub bot: bool,
}

impl Profile {
    /// The real name as a text field, for the length check.
    pub(crate) fn text(&self) -> TextField<'_> {
        TextField { what: "real name", text: &self.real_name, max: REAL_NAME_BYTES_MAX }
    }

    pub(crate) fn check(&self) -> Result<(), Refusal> {
        if self.real_name.contains(['\r', '\n', '\0']) {
            return Err((Why::Invalid, "a real name can't contain line breaks or NUL".into()));
        }
        let is_word = self.user_name.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if !is_word || self.user_name.len() > USER_NAME_BYTES_MAX {
            let reason =
                format!("a user name can have up to {USER_NAME_BYTES_MAX} letters and digits")
                    .into();
            return Err((Why::Invalid, reason));
        }
        Ok(())
    }
}

/// Replaces the requester's profile. Answered by done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetProfile(pub Profile);

impl Feature for SetProfile {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for SetProfile {
    fn cost(&self) -> u64 {
        // It is broadcast to every server.
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![self.0.text()]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.0.check()?;
        context.require_gateway()?;
        let account = context.account();
        context.gateway().set_profile(account, self.0.clone());
        context.done();
        Ok(())
    }
}

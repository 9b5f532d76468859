//! A user's profile, which is broadcast but not persisted.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, cost};

/// The maximum length of a real name, in bytes.
pub const REAL_NAME_BYTES_MAX: usize = 150;

/// How a user describes themselves.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Profile {
    /// Free text, which may be empty.
    pub real_name: String,
    /// Whether only users who share a room find them by a pattern.
    pub invisible: bool,
    /// Whether they are a program.
    pub bot: bool,
}

/// Replaces the requester's profile. Answered by done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetProfile(pub Profile);

impl Feature for SetProfile {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for SetProfile {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}

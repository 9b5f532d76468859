//! A user's profile, which is broadcast but not persisted.

pub use chatty_protocol::features::members::profile::{
    Profile, REAL_NAME_BYTES_MAX, SetProfile, USER_NAME_BYTES_MAX,
};

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

/// The real name as a text field, for the length check.
pub(crate) fn real_name_text(profile: &Profile) -> TextField<'_> {
    TextField { what: "real name", text: &profile.real_name, max: REAL_NAME_BYTES_MAX }
}

pub(crate) fn check_profile(profile: &Profile) -> Result<(), Refusal> {
    if profile.real_name.contains(['\r', '\n', '\0']) {
        return Err((ErrorReason::Invalid, "a real name can't contain line breaks or NUL".into()));
    }

    let is_word = profile.user_name.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !is_word || profile.user_name.len() > USER_NAME_BYTES_MAX {
        let reason =
            format!("a user name can have up to {USER_NAME_BYTES_MAX} letters and digits").into();
        return Err((ErrorReason::Invalid, reason));
    }
    Ok(())
}

impl FeatureHandler for SetProfile {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);

    // It is broadcast to every server.
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![real_name_text(&self.0)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_profile(&self.0)?;
        context.require_gateway()?;
        let account = context.account();
        context.gateway().set_profile(account, self.0.clone());
        context.done();
        Ok(())
    }
}

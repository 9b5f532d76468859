//! Handles `SetProfile`, with which a gateway session describes its user, for example by the real
//! name and the user name that an IRC client gives.
//!
//! This `Profile` is broadcast to the other servers, but never written to disk. It is separate from
//! the stored profile, with its full name and photo, in `features/profiles.rs`.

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

/// Checks the characters of a profile's real name, and the characters and length of its user name.
pub(crate) fn check_profile(profile: &Profile) -> Result<(), Refusal> {
    if profile.real_name.contains(['\r', '\n', '\0']) {
        return Err((ErrorReason::Invalid, "a real name can't contain line breaks or NUL".into()));
    }

    let is_alphanumeric = profile.user_name.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !is_alphanumeric || profile.user_name.len() > USER_NAME_BYTES_MAX {
        let reason =
            format!("a user name can have up to {USER_NAME_BYTES_MAX} letters and digits").into();
        return Err((ErrorReason::Invalid, reason));
    }
    Ok(())
}

impl FeatureHandler for SetProfile {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);

    // The profile costs as much as a write, because it is broadcast to every server.
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![real_name_text(&self.0)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self(profile) = self;
        check_profile(profile)?;
        context.require_gateway()?;
        let account = context.account();
        context.gateway().set_profile(account, profile.clone());
        context.done();
        Ok(())
    }
}

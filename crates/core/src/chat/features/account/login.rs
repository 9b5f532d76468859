//! Declares the limits of a [`Login`], with which a client exchanges a name and a password for a
//! token on any server. The client then attaches with that token.
//!
//! A login comes before the attach, and doesn't reach the `execute` method in this file.
//! `chat/sessions/auth/login.rs` checks the password, and the module `with_code` then checks the
//! second factor and issues the token. The module `status` tells a user how their account logs in.

pub(crate) mod status;
pub(crate) mod with_code;

pub use chatty_protocol::features::account::login::{LoggedIn, Login};

use super::register::{device_text, password_text};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::ErrorReason;

pub(crate) use status::setting_changed;
pub use status::{GetLoginStatus, LoginStatus};
pub use with_code::{LoginChange, LoginWithCode};

impl FeatureHandler for Login {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name), password_text(&self.password), device_text(&self.device)]
    }

    /// Always refuses, because a login at the right time is handled elsewhere: see the module's
    /// comment.
    fn execute(&self, _context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((ErrorReason::Invalid, "log in before attaching, on a new connection".into()))
    }
}

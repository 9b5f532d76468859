//! Adds a TLS client certificate to an account, and logs in with it. IRC clients use this instead
//! of a password.
//!
//! A certificate is stored as one of the account's devices. It is therefore listed and revoked like
//! any other, and stops working when the password changes or the device that added it is revoked.

pub use chatty_protocol::features::account::certificate::{
    AddCertificate, DEVICE_PREFIX, Fingerprint,
};

use super::login::LoggedIn;
use crate::chat::access::Scope;
use crate::chat::accounts::{DeviceAccess, DeviceOrigin};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::connect::tokens::logged_in;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::token::DeviceScope;
use crate::wire::session::ErrorReason;

/// The maximum number of a certificate's *sources*: the device that adds it, and that device's own
/// sources. A client that logged in with a certificate can add another, so such chains could grow.
const SOURCES_MAX: usize = 16;

impl FeatureHandler for AddCertificate {
    const ACCESS: Access<Self> = Access::new(
        Scopes::LOGIN.and(Scope::Limited),
        Needs::Nothing,
        Audit::One(&[AuditAction::CertificateAdded]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = context.account();
        let fingerprint = self.0;
        let device = fingerprint.device();
        let login = context.require_login()?;

        let existing = context.state().device(account, device);
        let is_revoked =
            existing.is_some_and(|(_, stored)| stored.access == DeviceAccess::TakenBack);
        if is_revoked {
            return Err((
                ErrorReason::Conflict,
                text!("certificate-revoked", "that certificate was revoked; create a new one"),
            ));
        }

        let mut origin = DeviceOrigin::inherited(context.state(), account, login.device);
        origin.sources.insert(login.device);
        if origin.sources.len() > SOURCES_MAX {
            return Err((
                ErrorReason::Forbidden,
                text!(
                    "certificate-needs-login",
                    "log in with your password to add another certificate"
                ),
            ));
        }

        context.add_device(login, device, fingerprint.device_name(), origin)?;
        context.done();
        Ok(())
    }
}

/// Issues a token with the limited rights of an app password. Returns `None` unless an account with
/// this name has the certificate among its working devices. The caller must have verified that the
/// client holds the certificate's key.
pub(crate) fn log_in(
    state: &ReplicatedState,
    node: &Node,
    name: &str,
    certificate: Fingerprint,
) -> Option<LoggedIn> {
    let device = certificate.device();
    state.login_candidates(name).into_iter().find_map(|account| {
        let claims = state.claims_of(account, device)?;
        Some(logged_in(node, account, claims, DeviceScope::App))
    })
}

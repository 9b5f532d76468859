//! The methods of [`RequestContext`] through which a request handler learns how the requester has
//! authenticated, and reaches the state of logins that are in progress.
//!
//! A *credential* is what a client has presented to prove that it acts for an account, such as a
//! device's token or an API token. Its *scope* is the kind of credential, which limits the requests
//! that it allows. For example, an app password can do less than a full login.

use super::RequestContext;
use crate::chat::access::Credential;
use crate::chat::features::account::approval::Approvals;
use crate::chat::features::account::second_factor::CodeGuard;
use crate::chat::gate::{Actor, Scopes};
use crate::chat::state::Refusal;
use crate::types::id::AccountId;

impl RequestContext<'_> {
    /// The requester's account, and the scope of their credential.
    pub(crate) fn actor(&self) -> Actor {
        self.chat.actor(self.id)
    }

    /// Checks that the scope of the requester's credential is among the `allowed` ones.
    pub(crate) fn check_scope(&self, allowed: Scopes) -> Result<(), Refusal> {
        self.chat.check_scope(self.id, allowed)
    }

    /// The credential of the requesting session.
    pub(crate) fn credential(&self) -> Credential {
        self.chat.sessions.credential(self.id).unwrap_or_default()
    }

    /// Checks that an account could attach with a credential now. Returns the credential, updated
    /// with what this server knows about its device.
    pub(crate) fn admit_credential(
        &self,
        account: AccountId,
        credential: Credential,
    ) -> Result<Credential, Refusal> {
        self.chat.admit_credential(self.node, self.clock_ms(), account, credential)
    }

    /// Whether someone without an account can join through this server without an invitation.
    pub(crate) fn admits_strangers(&self) -> bool {
        self.chat.admits_strangers(self.node)
    }

    /// The new devices that wait for a user to approve their login, and those that were approved.
    pub(crate) const fn approvals(&self) -> &Approvals {
        &self.chat.logins.approvals
    }

    /// Like [`Self::approvals`], for recording a request or an approval.
    pub(crate) const fn approvals_mut(&mut self) -> &mut Approvals {
        &mut self.chat.logins.approvals
    }

    /// The record of used and wrong second-factor codes, which keeps codes from being reused or
    /// guessed.
    pub(crate) const fn code_guard(&mut self) -> &mut CodeGuard {
        &mut self.chat.logins.codes
    }
}

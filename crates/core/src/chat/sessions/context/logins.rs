//! Credentials, and the state of logins that are under way.

use super::RequestContext;
use crate::chat::access::Credential;
use crate::chat::features::account::approval::Approvals;
use crate::chat::features::account::second_factor::CodeGuard;
use crate::chat::gate::{Actor, Scopes};
use crate::chat::state::Refusal;
use crate::types::id::AccountId;

impl RequestContext<'_> {
    pub(crate) fn actor(&self) -> Actor {
        self.chat.actor(self.id)
    }

    /// Checks that the requester's scope is one of these.
    pub(crate) fn check_scope(&self, allowed: Scopes) -> Result<(), Refusal> {
        self.chat.check_scope(self.id, allowed)
    }

    /// The credential with which the requester attached.
    pub(crate) fn credential(&self) -> Credential {
        self.chat.sessions.credential(self.id).unwrap_or_default()
    }

    /// Checks whether an account could attach with a credential now.
    pub(crate) fn admit_credential(
        &self,
        account: AccountId,
        credential: Credential,
    ) -> Result<Credential, Refusal> {
        self.chat.admit_credential(self.node, self.clock_ms(), account, credential)
    }

    /// Whether someone can join without an invitation.
    pub(crate) fn admits_strangers(&self) -> bool {
        self.chat.admits_strangers(self.node)
    }

    /// The devices that are being approved.
    pub(crate) const fn approvals(&self) -> &Approvals {
        &self.chat.logins.approvals
    }

    pub(crate) const fn approvals_mut(&mut self) -> &mut Approvals {
        &mut self.chat.logins.approvals
    }

    /// The one-time codes that were used or wrong.
    pub(crate) const fn code_guard(&mut self) -> &mut CodeGuard {
        &mut self.chat.logins.codes
    }
}

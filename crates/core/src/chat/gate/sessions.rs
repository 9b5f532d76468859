//! Admits sessions, and ends them when their credential or their account no longer passes the gate.

use chatty_protocol::features::cause::Cause;

use super::{Actor, Scopes, check_credential, outside_scope};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{Credential, Scope};
use crate::chat::sessions::request::refuse::{SESSION, refusal};
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::types::id::{AccountId, SessionId};
use crate::types::token::DeviceClaims;
use crate::wire::session::ErrorReason;

/// A server that has everything from all others would have received a login's record by this time.
const RECORD_ARRIVES_WITHIN_MS: u64 = 600_000;

impl Chat {
    pub(crate) fn actor(&self, id: SessionId) -> Actor {
        let account = self.sessions.account(id);
        let credential = self.sessions.credential(id);
        let scope = credential
            .map_or(Scope::Anonymous, |credential| credential.scope(&self.state, account));
        Actor { account, scope }
    }

    pub(crate) fn check_scope(&self, id: SessionId, allowed: Scopes) -> Result<(), Refusal> {
        let Actor { account, scope } = self.actor(id);
        if allowed.contains(scope) {
            return Ok(());
        }
        let credential = self.sessions.credential(id).unwrap_or_default();
        Err(outside_scope(scope, credential.device_scope(&self.state, account), allowed))
    }

    /// Checks the credential of an attach, and returns it with what this server knows of its device.
    ///
    /// A login whose record is lost could be neither listed nor revoked, so it is refused. That isn't final, because a
    /// returning site may bring the record.
    pub(crate) fn admit_credential(
        &self,
        node: &Node,
        now_ms: u64,
        account: AccountId,
        credential: Credential,
    ) -> Result<Credential, Refusal> {
        let state = &self.state;
        check_credential(state, now_ms, account, credential)?;
        let (Some(login), None) = (credential.login, credential.api_token) else {
            return Ok(credential);
        };

        let record = state.active_device(account, login.device);
        let recorded = record.filter(|(_, device)| device.password == login.password);
        let known_ms = credential.device.known_ms;
        let predates_restore = state.is_restored_since(known_ms);
        let is_lost = match recorded {
            // A later record is of a new login under the same name, and this token may have been revoked.
            Some((at, _)) => predates_restore && at.ms() > known_ms,
            None if predates_restore => true,
            // An account whose registration is lost is a guest again, and has no other way in.
            None => {
                known_ms.saturating_add(RECORD_ARRIVES_WITHIN_MS) < now_ms
                    && node.is_fully_synced()
                    && (state.generation(account).is_some() || credential.is_of_guest(account))
            }
        };

        if is_lost && !bug!(UnrecordedLoginWorks) {
            return Err((ErrorReason::BadToken, Cause::LoginNotRecorded.text()));
        }

        let known_ms = recorded.map_or(known_ms, |(at, _)| now_ms.max(at.ms()));
        let device = DeviceClaims::new(credential.device_scope(state, account), known_ms);
        Ok(Credential { device, ..credential })
    }

    /// Ends the sessions of an account and its apps that the gate would not admit now.
    pub(crate) fn review_sessions(&mut self, node: &mut Node, now_ms: u64, account: AccountId) {
        for app in self.state.apps_of(account).collect::<Vec<_>>() {
            self.review_sessions(node, now_ms, app);
        }
        for id in self.sessions.index.of(account).collect::<Vec<_>>() {
            let Some(credential) = self.sessions.credential(id) else { continue };
            match check_credential(&self.state, now_ms, account, credential) {
                Ok(()) if self.state.can_only_post(account) && self.sessions.is_listening(id) => {
                    self.reject_session(
                        node,
                        id,
                        refusal(SESSION, ErrorReason::Forbidden, super::posting_only()),
                    );
                }
                Ok(()) => {}
                // A user who has just registered gets their response and their token first.
                Err((ErrorReason::SecondFactorRequired, _)) if self.sessions.awaits_review(id) => {}
                Err((code, reason)) => {
                    self.reject_session(node, id, refusal(SESSION, code, reason))
                }
            }
        }
    }
}

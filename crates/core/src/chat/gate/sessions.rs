//! Applies the gate to sessions. It admits a session, checks the scope of each of its requests, and
//! ends the session when its credential or its account no longer passes.
//!
//! When a device logs in, the servers store a *record* of that login, and the device gets a token.
//! Users list and revoke their logins through these records. A token is therefore refused if its
//! record is lost, as it can be when the chat is restored from a backup.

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

/// How long a login's record may take to reach a server that is in sync with all others. After
/// that, a missing record counts as lost.
const RECORD_ARRIVES_WITHIN_MS: u64 = 600_000;

impl Chat {
    /// Who is acting in a session. The scope is `Anonymous` until the session has attached.
    pub(crate) fn actor(&self, id: SessionId) -> Actor {
        let account = self.sessions.account(id);
        let credential = self.sessions.credential(id);
        let scope = credential
            .map_or(Scope::Anonymous, |credential| credential.scope(&self.state, account));
        Actor { account, scope }
    }

    /// Checks that a session's kind of credential is among those `allowed` for a request.
    pub(crate) fn check_scope(&self, id: SessionId, allowed: Scopes) -> Result<(), Refusal> {
        let Actor { account, scope } = self.actor(id);
        if allowed.contains(scope) {
            return Ok(());
        }

        let credential = self.sessions.credential(id).unwrap_or_default();
        let device_scope = credential.device_scope(&self.state, account);
        Err(outside_scope(scope, device_scope, allowed))
    }

    /// Checks the credential of an attach. Returns the credential, updated with what this server
    /// knows about its device.
    ///
    /// A login whose record is lost is refused. That isn't final, because servers that were
    /// unreachable may still bring the record.
    pub(crate) fn admit_credential(
        &self,
        node: &Node,
        now_ms: u64,
        account: AccountId,
        credential: Credential,
    ) -> Result<Credential, Refusal> {
        let state = &self.state;
        check_credential(state, now_ms, account, credential)?;

        // The rest concerns only a device that attaches with the token of its own login.
        let (Some(login), None) = (credential.login, credential.api_token) else {
            return Ok(credential);
        };

        // When the login's record was written, if this server has it. `password` identifies the
        // version of the account's password with which the device logged in.
        let recorded_ms = state
            .active_device(account, login.device)
            .filter(|(_, record)| record.password == login.password)
            .map(|(written_at, _)| written_at.ms());
        // According to the token, a server last saw the record at this time.
        let last_seen_ms = credential.device.known_ms;
        let predates_restore = state.is_restored_since(last_seen_ms);

        let is_lost = match recorded_ms {
            // A later record belongs to a new login under the same device ID. The restore may have
            // lost this token's own record, and its revocation.
            Some(recorded_ms) => predates_restore && recorded_ms > last_seen_ms,
            None if predates_restore => true,
            None => {
                let is_overdue = last_seen_ms.saturating_add(RECORD_ARRIVES_WITHIN_MS) < now_ms
                    && node.is_fully_synced();
                // If the account's registration is lost too, it is a guest again and has no other
                // way in, so its token stays valid. Only a guest has no generation.
                let has_lost_registration =
                    || state.generation(account).is_none() && !credential.is_of_guest(account);
                is_overdue && !has_lost_registration()
            }
        };
        if is_lost && !bug!(UnrecordedLoginWorks) {
            return Err((ErrorReason::BadToken, Cause::LoginNotRecorded.text()));
        }

        // If this server has the record, it has seen it just now. The record's time can be ahead of
        // this server's clock.
        let known_ms = recorded_ms.map_or(last_seen_ms, |recorded_ms| now_ms.max(recorded_ms));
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
            let (code, reason) = match check_credential(&self.state, now_ms, account, credential) {
                // An app that may no longer read can't keep a session that receives messages.
                Ok(()) if self.state.can_only_post(account) && self.sessions.is_listening(id) => {
                    (ErrorReason::Forbidden, super::posting_only())
                }
                Ok(()) => continue,
                // A user who has just registered gets their response and their token first. The
                // session is reviewed again after that.
                Err((ErrorReason::SecondFactorRequired, _)) if self.sessions.awaits_review(id) => {
                    continue;
                }
                Err(failure) => failure,
            };
            // `SESSION` stands in for a request's ID, because the whole session is refused.
            self.reject_session(node, id, refusal(SESSION, code, reason));
        }
    }
}

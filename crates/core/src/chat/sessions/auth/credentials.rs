//! Verifying and setting passwords, and ending sessions whose password was changed or whose device
//! was revoked.
//!
//! The core does no hashing. It requests the work, and executes the request again with the result,
//! as it does for a disk lookup.

use serde::Serialize;

use super::throttle::LoginThrottle;
use crate::chat::access::Credential;
use crate::chat::accounts::{DeviceAccess, StoredDevice, device_name_exhausted};
use crate::chat::author::Author;
use crate::chat::features::account::provider;
use crate::chat::features::feature;
use crate::chat::gate::Scopes;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers::{Trailing, TypedKey};
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::delivery::pending::PendingResponse;
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::chat::sessions::{Phase, Sessions};
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::io::{PasswordDone, PasswordWork};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::Event;
use crate::types::file_ticket::Bearer;
use crate::types::id::{AccountId, DeviceId, Mid, ReadToken, SessionId};
use crate::types::password::normalize;
use crate::types::time::{Now, Time};
use crate::types::token::{AddressHash, DeviceScope, LoginClaims};
use crate::wire::session::ErrorReason;

/// How a session authenticated.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Credentials {
    pub(crate) current: Credential,
    /// The ID of the event that sets the session's new password, and the credential that takes
    /// effect once that event is on disk.
    pending: Option<(Mid, Credential)>,
    /// Whether the session has set a password. If so, the gate checks the session again once the
    /// response has been sent.
    awaits_review: bool,
    /// The event that had set the account's password when a request's password check began, and
    /// the result of that check.
    pub(crate) proved: Option<(Option<Mid>, PasswordDone)>,
}

impl Credentials {
    /// Handles a persisted event. If it sets the session's new password, the pending credentials
    /// take effect.
    fn written(&mut self, event: Mid) {
        if let Some((_, renewed)) = self.pending.take_if(|(password, _)| *password == event) {
            self.current = renewed;
            self.awaits_review = true;
        }
    }
}

/// The state of a request's password check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PasswordCheck {
    /// No result yet. Return for now; the request will be executed again.
    Pending,
    /// The password is correct.
    Correct,
    /// The hash of the new password. The current one, if any, was correct.
    NewHash(String),
}

impl RequestContext<'_> {
    /// Requests that a password be verified or a new one hashed. When the request is executed
    /// again, this returns the result.
    ///
    /// # Errors
    /// The password is wrong, or there were too many failed attempts.
    pub(crate) fn check_password(
        &mut self,
        mut work: PasswordWork,
    ) -> Result<PasswordCheck, Refusal> {
        let account = self.account();
        let event = self.state().password(account).map(|password| password.event);
        let Some(session) = self.chat.sessions.all.get_mut(&self.id) else {
            return Ok(PasswordCheck::Pending);
        };

        let from = session.client.admission.from;
        let proved = session.credentials.proved.take();
        // If another session changed the password in the meantime, check again.
        if let Some((checked_event, done)) = proved
            && checked_event == event
        {
            let throttle = &mut self.chat.sessions.rates.login_throttle;
            return throttle.record_result(self.now.time, account, from, done);
        }

        self.require_changes_enabled()?;
        if !matches!(work, PasswordWork::Hash(_)) {
            self.chat.try_password(self.now, account, from, None).map_err(throttled)?;
        }

        // Servers that predate resets do not normalise at login, and would reject the password as
        // it was typed.
        if let PasswordWork::Hash(new) | PasswordWork::Change { new, .. } = &mut work
            && self.node.check_feature(registers::RESET_LINK).is_ok()
        {
            *new = normalize(new);
        }

        let purpose = ReadPurpose::Password(Box::new(self.raw_request.clone()), event);
        self.chat.sessions.start_password_work(self.node, self.id, purpose, work);
        Ok(PasswordCheck::Pending)
    }

    /// Sets the requester's password. The session continues with a new token for a device of this
    /// name.
    pub(crate) fn set_password(&mut self, hash: String, device: &str) -> Result<(), Refusal> {
        let account = self.account();
        let Some(device_id) = self.state().device_named(account, device) else {
            return Err((ErrorReason::Forbidden, device_name_exhausted()));
        };

        let event = match self.mid {
            Some(mid) => mid,
            None => Mid::at(self.now.wall_ms, self.node.rng.bits128()),
        };
        let mut changes = self.state().credential_changes(account);
        changes.password.id = event;

        let stored = StoredDevice {
            name: device.to_string(),
            password: changes.generation().id,
            access: DeviceAccess::Open,
        };
        self.store_own(
            registers::device(account, device_id),
            &(stored, Trailing::ABSENT, Trailing::ABSENT),
        )?;

        let seen = self.chat.sessions.seen(self.id).max(changes.generation().since);
        let by = Author { account, mid: Some(event), seen };
        let written = self.change_as(by, registers::password(account), &(event, &hash))?;
        changes.password.since = written.hlc;

        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            let login = changes.generation().claims(device_id);
            let now_ms = changes.password.since.ms();
            let credential = Credential::new(login, DeviceScope::Full, now_ms);
            session.credentials.pending = Some((event, credential));
        }
        self.chat.answer_later(self.node, self.id, PendingResponse::Token);
        Ok(())
    }

    /// Checks that the requester can set a password, and that their login is enough for that.
    pub(crate) fn require_own_password(&self) -> Result<(), Refusal> {
        let state = self.state();
        let account = self.account();
        if state.is_provider_managed(account) {
            return Err(provider::password_refused());
        }
        let Some(login) = self.login() else { return Ok(()) };

        // A token issued by a server that lacked the second factor must not be exchanged for a
        // token that claims the factor.
        let is_current =
            state.generation(account).is_some_and(|generation| generation.id == login.password);
        if state.has_second_factor(account) && !is_current {
            return Err(credentials_not_here());
        }

        // A new password comes with a full login, which an app password must not gain without a
        // code.
        if state.password(account).is_none() || state.has_second_factor(account) {
            self.chat.check_scope(self.id, Scopes::FULL)?;
        }
        Ok(())
    }

    /// How the requester logged in, if the account has a password.
    pub(crate) fn login(&self) -> Option<LoginClaims> {
        self.chat.sessions.credential(self.id)?.login
    }

    /// Like [`Self::login`], but refuses a requester who has not logged in.
    pub(crate) fn require_login(&self) -> Result<LoginClaims, Refusal> {
        self.login().ok_or_else(|| (ErrorReason::Forbidden, "log in first".into()))
    }

    /// The holder of the requester's file tickets.
    pub(crate) fn bearer(&self) -> Bearer {
        let credential = self.chat.sessions.credential(self.id).unwrap_or_default();
        Bearer::User(self.account(), credential.to_ticket())
    }

    /// The requesting device, if the account has a password.
    pub(crate) fn device(&self) -> Option<DeviceId> {
        Some(self.login()?.device)
    }

    /// The name of the requesting device.
    pub(crate) fn device_name(&self) -> String {
        let stored = self.device().and_then(|id| self.state().device(self.account(), id));
        stored.map_or_else(|| "a device".to_string(), |(_, device)| device.name)
    }

    /// Writes a register in the requester's own room, without the client's change ID.
    pub(crate) fn store_own<V: Serialize>(
        &mut self,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<(), Refusal> {
        let account = self.account();
        let seen = self.chat.sessions.seen(self.id);
        self.change_as(Author { account, mid: None, seen }, register, value).map(drop)
    }

    /// Writes a register on behalf of another account, with the requester's change ID. The write is
    /// ordered after the value in `against`.
    pub(crate) fn store_for<V: Serialize>(
        &mut self,
        account: AccountId,
        register: TypedKey<V>,
        value: &V,
        against: RegisterKey,
    ) -> Result<(), Refusal> {
        let seen = self.chat.sessions.seen(self.id);
        let seen = self.chat.min_timestamp(self.node, self.now, seen, against)?;
        self.change_as(Author { account, mid: self.mid, seen }, register, value).map(drop)
    }
}

/// The refusal of a password attempt that the throttle delays by `wait_ms`.
fn throttled(wait_ms: u32) -> Refusal {
    let reason = text!(
        "password-throttled-for",
        "too many wrong passwords; try again in {seconds} s",
        seconds = wait_ms / 1000 + 1
    );
    (ErrorReason::Forbidden, reason)
}

fn credentials_not_here() -> Refusal {
    let reason = text!(
        "credentials-not-here",
        "this server has not received your last password change; try again later"
    );
    (ErrorReason::Forbidden, reason)
}

impl LoginThrottle {
    /// Records the result of checking a session's own password, and converts it for the request.
    fn record_result(
        &mut self,
        now: Time,
        account: AccountId,
        from: AddressHash,
        done: PasswordDone,
    ) -> Result<PasswordCheck, Refusal> {
        match done {
            PasswordDone::Hashed(hash) => {
                self.record_success(account, from);
                Ok(PasswordCheck::NewHash(hash))
            }
            PasswordDone::Matched(_) => {
                self.record_success(account, from);
                Ok(PasswordCheck::Correct)
            }
            PasswordDone::Wrong => {
                self.record_failure(now, account, from);
                Err((ErrorReason::WrongPassword, text!("wrong-password", "wrong password")))
            }
            PasswordDone::Busy => {
                self.refund_attempt(account, from);
                Err((
                    ErrorReason::Busy,
                    text!("password-checks-busy", "the server is busy checking passwords"),
                ))
            }
            PasswordDone::Failed(error) => Err((ErrorReason::NotReady, error.into())),
        }
    }
}

impl Chat {
    /// Handles the result of password work.
    pub(crate) fn password_done(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        done: PasswordDone,
    ) {
        let Some((id, reading)) = self.sessions.end_read(token) else { return };
        match reading {
            ReadPurpose::Login(login) => self.on_login_checked(node, now, id, &login, done),
            ReadPurpose::Password(request, event) => {
                if let Some(session) = self.sessions.all.get_mut(&id) {
                    session.credentials.proved = Some((event, done));
                }
                if let Some(handler) = feature(&request) {
                    self.run_feature(node, now, id, *request, &*handler, MessageLookup::Unknown);
                }

                // The result is unused if another session already did the same. A registration may
                // still be waiting for its name claim, however.
                if let Some(session) = self.sessions.all.get_mut(&id)
                    && session.claim.is_none()
                {
                    session.credentials.proved = None;
                }
            }
            _ => {}
        }
        self.pump(node, now, id);
    }
}

impl Sessions {
    /// A session's credential, if it has attached.
    pub(crate) fn credential(&self, id: SessionId) -> Option<Credential> {
        let session = self.all.get(&id).filter(|session| session.phase != Phase::New)?;
        Some(session.credentials.current)
    }

    /// Gives its new credential to the session that set a password with this event.
    pub(crate) fn password_written(&mut self, event: &Event) {
        for id in self.index.of(event.actor) {
            if let Some(session) = self.all.get_mut(&id) {
                session.credentials.written(event.mid);
            }
        }
    }

    /// Whether a session has set a password, and the gate must wait for the response to be sent
    /// before it checks the session again.
    pub(crate) fn awaits_review(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| session.credentials.awaits_review)
    }

    /// Returns true, once, when a session that awaits review has been sent all its responses.
    pub(crate) fn take_due_review(&mut self, id: SessionId) -> bool {
        let Some(session) = self.all.get_mut(&id) else { return false };
        if !session.pending.answers.is_empty() {
            return false;
        }
        std::mem::take(&mut session.credentials.awaits_review)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::time::Hlc;

    #[test]
    fn new_password_takes_effect_once_persisted() {
        let password = Mid::new(2);
        let device = DeviceId::new(3);
        let login = LoginClaims { password, set_at: Hlc::default(), device };
        let new = Credential::new(login, DeviceScope::Full, 0);
        let mut credentials =
            Credentials { pending: Some((password, new)), ..Credentials::default() };
        let given = [1, 2].map(|event| {
            credentials.written(Mid::new(event));
            credentials.current.login
        });
        assert_eq!(given, [None, Some(login)]);
    }
}

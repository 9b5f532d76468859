//! Verifies and sets the password of a user who has attached, and keeps track of each session's
//! credential.
//!
//! Password hashes are slow, so the core does not compute them. A handler calls `check_password`,
//! which hands the work to the driver and returns [`PasswordCheck::Pending`]. When the result
//! arrives, the whole request is executed again, and the same call then returns that result.
//!
//! A password is identified by the ID of the change that set it, its *password ID*. The IDs of an
//! account's password, second factor and link to single sign-on combine into its *generation*. A
//! token names the generation for which it was issued, so a new password ends all tokens. The
//! session that set it gets a new credential once the change is on disk.
//!
//! The file also has the methods with which handlers learn how the requester logged in, and write
//! an account's registers.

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
    /// The credential with which the session acts now.
    pub(crate) current: Credential,
    /// The credential that replaces `current` once the session's new password is on disk.
    pending: Option<PendingCredential>,
    /// Whether the session has set a password, and has to be *reviewed* once the response has been
    /// sent. A review checks its credential again, and may end it for lack of a second factor.
    awaits_review: bool,
    /// The result of password work, until the request that asked for it is executed again.
    pub(super) finished_work: Option<FinishedWork>,
}

/// The credential that a session gets for a password that it has just set.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingCredential {
    /// The ID of the new password.
    password_id: Mid,
    credential: Credential,
}

/// The result of verifying or hashing a password for a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct FinishedWork {
    /// The ID of the account's password when the work began, or `None` if it had none.
    pub(super) password_id: Option<Mid>,
    pub(super) result: PasswordDone,
}

impl Credentials {
    /// Handles a change of the account that has reached the disk. If the change sets the session's
    /// new password, the pending credential takes effect.
    fn on_persisted(&mut self, change_id: Mid) {
        let due = self.pending.take_if(|pending| pending.password_id == change_id);
        if let Some(pending) = due {
            self.current = pending.credential;
            self.awaits_review = true;
        }
    }
}

/// The state of a request's password check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PasswordCheck {
    /// There is no result yet. The handler must return, and the request will be executed again.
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
        let password_id = self.state().password(account).map(|password| password.event);
        let Some(session) = self.chat.sessions.all.get_mut(&self.id) else {
            return Ok(PasswordCheck::Pending);
        };

        let address = session.client.admission.from;
        let finished_work = session.credentials.finished_work.take();
        // If another session changed the password in the meantime, the work has to be repeated.
        if let Some(finished) = finished_work
            && finished.password_id == password_id
        {
            let throttle = &mut self.chat.sessions.rates.login_throttle;
            return throttle.record_result(self.now.time, account, address, finished.result);
        }

        self.require_changes_enabled()?;
        // Work that only hashes a new password can't be a guess, so it is not throttled.
        let verifies_password = !matches!(work, PasswordWork::Hash(_));
        if verifies_password {
            self.chat
                .charge_password_attempt(self.now, account, address, None)
                .map_err(throttled)?;
        }

        // A new password is stored in its normalised form, but only if all servers are recent
        // enough to know reset links. Older ones don't normalise at login, and would reject the
        // password as the user types it.
        if let PasswordWork::Hash(new) | PasswordWork::Change { new, .. } = &mut work
            && self.node.check_feature(registers::RESET_LINK).is_ok()
        {
            *new = normalize(new);
        }

        let purpose = ReadPurpose::Password(Box::new(self.raw_request.clone()), password_id);
        self.chat.sessions.start_password_work(self.node, self.id, purpose, work);
        Ok(PasswordCheck::Pending)
    }

    /// Stores `hash` as the requester's new password. The session continues with a new token for
    /// the device named `device_name`.
    pub(crate) fn set_password(&mut self, hash: String, device_name: &str) -> Result<(), Refusal> {
        let account = self.account();
        let Some(device_id) = self.state().device_named(account, device_name) else {
            return Err((ErrorReason::Forbidden, device_name_exhausted()));
        };

        let password_id = match self.mid {
            Some(mid) => mid,
            None => Mid::at(self.now.wall_ms, self.node.rng.bits128()),
        };
        // The state shows the new password only once it is on disk, so the new generation is
        // computed from this copy of the account's latest changes.
        let mut changes = self.state().credential_changes(account);
        changes.password.id = password_id;

        // The device is stored for the new generation. No other device added or approved it, so
        // the two trailing fields are absent.
        let device = StoredDevice {
            name: device_name.to_string(),
            password: changes.generation().id,
            access: DeviceAccess::Open,
        };
        self.store_own(
            registers::device(account, device_id),
            &(device, Trailing::ABSENT, Trailing::ABSENT),
        )?;

        // The password's timestamp must be later than those of the account's other credentials.
        let seen = self.chat.sessions.seen(self.id).max(changes.generation().since);
        let by = Author { account, mid: Some(password_id), seen };
        let written = self.change_as(by, registers::password(account), &(password_id, &hash))?;
        changes.password.since = written.hlc;

        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            let login = changes.generation().claims(device_id);
            let now_ms = changes.password.since.ms();
            let credential = Credential::new(login, DeviceScope::Full, now_ms);
            session.credentials.pending = Some(PendingCredential { password_id, credential });
        }
        self.chat.answer_later(self.node, self.id, PendingResponse::Token);
        Ok(())
    }

    /// Checks that the requester may set a password: single sign-on does not manage the account,
    /// and the session's login is strong enough.
    pub(crate) fn require_own_password(&self) -> Result<(), Refusal> {
        let state = self.state();
        let account = self.account();
        if state.is_provider_managed(account) {
            return Err(provider::password_refused());
        }
        // A guest has no login to check.
        let Some(login) = self.login() else { return Ok(()) };

        // A server that had not received the second factor may have issued this token without a
        // code. It must not be exchanged for a token of the current generation, which includes the
        // factor. Despite its name, `login.password` is the ID of the token's generation.
        let is_current =
            state.generation(account).is_some_and(|generation| generation.id == login.password);
        if state.has_second_factor(account) && !is_current {
            return Err(credentials_not_here());
        }

        // Setting a password gives the session a token with full access. A limited login, such as
        // an app password, may only gain that if the current password alone would give it too.
        if state.password(account).is_none() || state.has_second_factor(account) {
            self.chat.check_scope(self.id, Scopes::FULL)?;
        }
        Ok(())
    }

    /// The device and generation that the requester's token names. `None` if it names none, as for
    /// most guests.
    pub(crate) fn login(&self) -> Option<LoginClaims> {
        self.chat.sessions.credential(self.id)?.login
    }

    /// Like [`Self::login`], but refuses a requester who has not logged in.
    pub(crate) fn require_login(&self) -> Result<LoginClaims, Refusal> {
        self.login().ok_or_else(|| (ErrorReason::Forbidden, "log in first".into()))
    }

    /// Identifies the requester and their credential in a file ticket, which authorizes a file
    /// transfer.
    pub(crate) fn bearer(&self) -> Bearer {
        let credential = self.chat.sessions.credential(self.id).unwrap_or_default();
        Bearer::User(self.account(), credential.to_ticket())
    }

    /// The requester's device, or `None` if they have no [`Self::login`].
    pub(crate) fn device(&self) -> Option<DeviceId> {
        Some(self.login()?.device)
    }

    /// The name of the requester's device, or "a device" if it is unknown.
    pub(crate) fn device_name(&self) -> String {
        let stored = self.device().and_then(|id| self.state().device(self.account(), id));
        stored.map_or_else(|| "a device".to_string(), |(_, device)| device.name)
    }

    /// Writes a register of the requester's account. The write gets a new ID instead of the
    /// client's change ID, so it does not make a retry of the request count as a duplicate.
    pub(crate) fn store_own<V: Serialize>(
        &mut self,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<(), Refusal> {
        let account = self.account();
        let seen = self.chat.sessions.seen(self.id);
        self.change_as(Author { account, mid: None, seen }, register, value).map(drop)
    }

    /// Writes a register as another account, with the client's change ID. The write gets a later
    /// timestamp than the current value of the register `must_follow`.
    pub(crate) fn store_for<V: Serialize>(
        &mut self,
        account: AccountId,
        register: TypedKey<V>,
        value: &V,
        must_follow: RegisterKey,
    ) -> Result<(), Refusal> {
        let seen = self.chat.sessions.seen(self.id);
        let seen = self.chat.min_timestamp(self.node, self.now, seen, must_follow)?;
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

/// The refusal of a token whose generation differs from the one that this server knows.
fn credentials_not_here() -> Refusal {
    let reason = text!(
        "credentials-not-here",
        "this server has not received your last password change; try again later"
    );
    (ErrorReason::Forbidden, reason)
}

impl LoginThrottle {
    /// Records the result of password work for a session's own account in the throttle, and
    /// converts it into the result of `check_password`.
    fn record_result(
        &mut self,
        now: Time,
        account: AccountId,
        address: AddressHash,
        done: PasswordDone,
    ) -> Result<PasswordCheck, Refusal> {
        match done {
            PasswordDone::Hashed(hash) => {
                self.record_success(account, address);
                Ok(PasswordCheck::NewHash(hash))
            }
            PasswordDone::Matched(_) => {
                self.record_success(account, address);
                Ok(PasswordCheck::Correct)
            }
            PasswordDone::Wrong => {
                self.record_failure(now, account, address);
                Err((ErrorReason::WrongPassword, text!("wrong-password", "wrong password")))
            }
            PasswordDone::Busy => {
                self.refund_attempt(account, address);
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
    /// Resumes the login or request that waits for the password work identified by `token`.
    pub(crate) fn password_done(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        done: PasswordDone,
    ) {
        let Some((id, purpose)) = self.sessions.end_read(token) else { return };
        match purpose {
            ReadPurpose::Login(login) => self.on_login_checked(node, now, id, &login, done),
            ReadPurpose::Password(request, password_id) => {
                if let Some(session) = self.sessions.all.get_mut(&id) {
                    session.credentials.finished_work =
                        Some(FinishedWork { password_id, result: done });
                }
                if let Some(handler) = feature(&request) {
                    self.run_feature(node, now, id, *request, &*handler, MessageLookup::Unknown);
                }

                // The request may not have taken the result, if another session has already made
                // the same change. It must not be left for a later request. But a registration
                // that waits for its name claim will run once more, and needs it then.
                if let Some(session) = self.sessions.all.get_mut(&id)
                    && session.claim.is_none()
                {
                    session.credentials.finished_work = None;
                }
            }
            _ => {}
        }

        // Continue with the requests that were queued behind this one.
        self.pump(node, now, id);
    }
}

impl Sessions {
    /// A session's credential, if it has attached.
    pub(crate) fn credential(&self, id: SessionId) -> Option<Credential> {
        let session = self.all.get(&id).filter(|session| session.phase != Phase::New)?;
        Some(session.credentials.current)
    }

    /// Handles an event that has reached the disk. If a session set its password with this event,
    /// that session gets its new credential.
    pub(crate) fn password_written(&mut self, event: &Event) {
        for id in self.index.of(event.actor) {
            if let Some(session) = self.all.get_mut(&id) {
                session.credentials.on_persisted(event.mid);
            }
        }
    }

    /// Whether a session has set a password, and its credential is to be checked again once the
    /// response has been sent.
    pub(crate) fn awaits_review(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| session.credentials.awaits_review)
    }

    /// Returns `true` if a session awaits a review and none of its responses is held back any more.
    /// The caller must then review it, because later calls return `false`.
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
        let pending = PendingCredential { password_id: password, credential: new };
        let mut credentials = Credentials { pending: Some(pending), ..Credentials::default() };
        let logins_after = [1, 2].map(|change_id| {
            credentials.on_persisted(Mid::new(change_id));
            credentials.current.login
        });
        assert_eq!(logins_after, [None, Some(login)]);
    }
}

//! Exchanges a name and password for a token, before the attach.
//!
//! An app password is too long to guess, and is accepted at once. For any other password, the
//! throttle is checked first, then the cache of fast hashes from recent logins, then the slow hash.
//! A plain name may match several accounts that were registered during a partition; the password
//! selects one.
//!
//! Guessing does not reveal which names have a password: a name without one takes as long and costs
//! as many attempts.

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::login::LoginWithCode;

use super::throttle::Familiar;
use crate::chat::features::account::app_passwords;
use crate::chat::features::account::login::with_code::complete_login;
use crate::chat::features::account::register::check_device;
use crate::chat::features::admin::audit::AuditFilter;
use crate::chat::gate::Handler;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::auth::login_cache::PasswordProof;
use crate::chat::sessions::connect::tokens::logged_in;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::chat::sessions::request::refuse::{BUSY_MS, RequestRejection, busy, refusal};
use crate::chat::sessions::{Phase, Sessions, request::rate_limit, request::size};
use crate::chat::{Chat, features};
use crate::io::{PasswordDone, PasswordWork, Severity};
use crate::node::Node;
use crate::text;
use crate::types::id::{AccountId, Mid, RequestId, SessionId};
use crate::types::strings::name::fold;
use crate::types::time::Now;
use crate::types::token::{AddressHash, DeviceScope};
use crate::types::translatable::Text;
use crate::wire::session::{ErrorReason, RawRequest, Request};

/// The hash context for the pseudo-account under which attempts at a name without a password are
/// counted.
const UNKNOWN_NAME_CONTEXT: &str = "chatty names without a password";
/// The retry delay given to clients when the password work queue is full, in milliseconds.
const QUEUE_MS: u32 = 1000;

/// A login whose password is being checked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PendingLogin {
    pub(crate) request: RequestId,
    raw_request: RawRequest,
    login: LoginWithCode,
    /// The candidate accounts, in the order of the hashes.
    candidates: Vec<LoginCandidate>,
}

/// An account that a name may refer to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct LoginCandidate {
    account: AccountId,
    /// The event that set its password.
    event: Mid,
    /// The fast hash of the supplied password for this account.
    proof: PasswordProof,
}

impl Chat {
    /// Handles a token request from a client that has not attached.
    pub(crate) fn log_in(&mut self, node: &mut Node, now: Now, id: SessionId, request: &Request) {
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        session.requests.last = now.time;
        let request_id = features::request_id(request).unwrap_or(RequestId(0));
        let result = if session.requests.reading.is_some() {
            Err(busy(
                request_id,
                text!("password-check-pending", "your last password is still being checked"),
                BUSY_MS,
            ))
        } else {
            self.try_login(node, now, id, request_id, request)
        };

        if let Err(rejection) = result {
            self.refuse(node, id, rejection);
        }
    }

    /// Completes a login at once if it needs no slow hash, and otherwise starts the hashing.
    fn try_login(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        request_id: RequestId,
        request: &Request,
    ) -> Result<(), RequestRejection> {
        Self::check_ready(node, request_id)?;
        self.sessions.pay(now, id, request_id, rate_limit::cost(request))?;
        let invalid = |reason: Text| refusal(request_id, ErrorReason::Invalid, reason);
        if let Some(reason) = size::too_long(request) {
            return Err(invalid(reason));
        }

        let malformed = || invalid("invalid login request".into());
        let Request::Feature(raw_request) = request else { return Err(malformed()) };
        let with_code = LoginWithCode::read(raw_request).ok_or_else(malformed)?;
        let login = with_code.login.clone();
        check_device(&login.device).map_err(|(_, reason)| invalid(reason))?;

        let key = &node.config.token_key;
        let candidate_for = |account, event| LoginCandidate {
            account,
            event,
            proof: PasswordProof::of(key, account, event, &login.password),
        };

        let mut candidates = Vec::new();
        let mut hashes = Vec::new();
        for account in self.state.login_candidates(&login.name) {
            let app_device = app_passwords::device_of(&login.password);
            let claims = self.state.claims_of(account, app_device);
            if let Some(claims) = claims
                && with_code.change.is_none()
            {
                let response = logged_in(node, account, claims, DeviceScope::App);
                self.answer(node, id, response.to_item());
                return Ok(());
            }

            let Some(password) = self.state.stored_password(account) else { continue };
            hashes.push(password.hash.to_string());
            candidates.push(candidate_for(account, password.event));
        }

        // A pseudo-account stands in for a name without a password, so that it is throttled too.
        if candidates.is_empty() {
            let nobody = key.sign(UNKNOWN_NAME_CONTEXT, fold(&login.name).as_bytes());
            candidates.push(candidate_for(AccountId::new(nobody), Mid::default()));
        }

        let from = self.sessions.address_of(id);
        for candidate in &candidates {
            self.try_password(now, candidate.account, from, Some(candidate.proof))
                .map_err(|wait_ms| throttled(request_id, wait_ms))?;
        }

        let cached = candidates
            .iter()
            .position(|candidate| self.login_cache.has_proof(candidate.account, candidate.proof));
        let pending = PendingLogin {
            request: request_id,
            raw_request: raw_request.clone(),
            login: with_code,
            candidates,
        };
        if let Some(index) = cached {
            return self.complete_login(node, now, id, &pending, index);
        }

        let work = PasswordWork::Check { given: login.password, hashes };
        let purpose = ReadPurpose::Login(Box::new(pending));
        self.sessions.start_password_work(node, id, purpose, work);
        Ok(())
    }

    /// Charges a password attempt on an account to the throttle.
    ///
    /// # Errors
    /// The number of milliseconds to wait.
    pub(crate) fn try_password(
        &mut self,
        now: Now,
        account: AccountId,
        from: AddressHash,
        password: Option<PasswordProof>,
    ) -> Result<(), u32> {
        let was_here = self.login_cache.has_address(account, from);
        let familiar = if was_here { Familiar::Yes } else { Familiar::No };
        self.sessions.rates.login_throttle.attempt(now.time, account, from, password, familiar)
    }

    /// Handles the result of the slow hash comparison.
    pub(crate) fn on_login_checked(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        login: &PendingLogin,
        done: PasswordDone,
    ) {
        if !self.sessions.all.get(&id).is_some_and(|session| session.phase == Phase::New) {
            return; // the session has since attached with a token
        }

        let request = login.request;
        let result = match done {
            PasswordDone::Matched(index) => self.complete_login(node, now, id, login, index),
            PasswordDone::Wrong | PasswordDone::Hashed(_) => {
                let from = self.sessions.address_of(id);
                for candidate in &login.candidates {
                    self.sessions.rates.login_throttle.record_failure(
                        now.time,
                        candidate.account,
                        from,
                    );
                }
                Err(wrong_credentials(request))
            }
            PasswordDone::Busy => {
                let from = self.sessions.address_of(id);
                for candidate in &login.candidates {
                    self.sessions.rates.login_throttle.refund_attempt(candidate.account, from);
                }

                Err(busy(
                    request,
                    text!("logins-busy", "too many users are logging in right now"),
                    QUEUE_MS,
                ))
            }
            PasswordDone::Failed(error) => {
                node.log(Severity::Error, format!("could not check a password: {error}"));
                Err(refusal(
                    request,
                    ErrorReason::NotReady,
                    text!("password-checks-unavailable", "this server cannot check passwords now"),
                ))
            }
        };

        if let Err(rejection) = result {
            self.refuse(node, id, rejection);
        }
    }

    /// Continues a login whose password matched the candidate at `index`.
    fn complete_login(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        login: &PendingLogin,
        index: usize,
    ) -> Result<(), RequestRejection> {
        let PendingLogin { request, raw_request, login, candidates } = login;
        let Some(LoginCandidate { account, event, proof }) = candidates.get(index).copied() else {
            return Err(wrong_credentials(*request));
        };

        // The password may have changed during the check.
        if self.state.stored_password(account).is_none_or(|password| password.event != event) {
            return Err(wrong_credentials(*request));
        }

        let from = self.sessions.address_of(id);
        self.sessions.rates.login_throttle.record_success(account, from);
        let mut context = RequestContext {
            chat: self,
            node,
            now,
            id,
            request: *request,
            mid: Some(raw_request.mid),
            raw_request: &Request::Feature(raw_request.clone()),
            lookup: MessageLookup::Unknown,
            audit_filter: AuditFilter::new(Handler::audit(login)),
        };

        complete_login(login, &mut context, account)
            .map_err(|(code, reason)| refusal(*request, code, reason))?;
        self.record_login(now, account, Some(proof), from);
        Ok(())
    }

    /// Records a successful login, and broadcasts it to the other servers.
    pub(crate) fn record_login(
        &mut self,
        now: Now,
        account: AccountId,
        proof: Option<PasswordProof>,
        from: AddressHash,
    ) {
        let event = self.login_cache.record_local(now.wall_ms, account, proof, from);
        self.ephemeral_outbox.extend(event);
    }
}

impl Sessions {
    fn address_of(&self, id: SessionId) -> AddressHash {
        let session = self.all.get(&id);
        session.map_or_else(AddressHash::default, |session| session.client.admission.from)
    }
}

/// The refusal of a login that the throttle delays by `wait_ms`.
fn throttled(request: RequestId, wait_ms: u32) -> RequestRejection {
    busy(request, text!("password-throttled", "too many wrong passwords; wait a moment"), wait_ms)
}

/// The refusal for a wrong name or password, which does not say which.
fn wrong_credentials(request: RequestId) -> RequestRejection {
    refusal(
        request,
        ErrorReason::WrongPassword,
        text!("wrong-name-or-password", "wrong name or password"),
    )
}

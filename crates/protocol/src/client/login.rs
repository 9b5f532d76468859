//! Logging in, and checking that a new account's name is free.
//!
//! Both happen on a new connection before the *attach*, which is the request that starts a session.
//! So a client that is asked to log in reconnects. It sends the login request, receives a token in
//! a [`LoggedIn`] update, and attaches with that token. A new device can also log in by *approval*:
//! it repeats an [`AwaitApproval`] request until the user has approved it on another device.
//!
//! The request, which may contain a password, is kept only until a server has accepted or rejected
//! it. After a rejection the client continues with its previous token, or ends if it has none.

use std::collections::BTreeSet;
use std::time::Duration;

use super::io::{ClientEvent, Conn, Failure, LostWhy, Output};
use super::refetch::Refetches;
use super::rooms::Rooms;
use super::{Client, Phase};
use crate::features::account::approval::AwaitApproval;
use crate::features::account::check_name::CheckName;
use crate::features::account::login::{LoggedIn, Login};
use crate::features::account::reset::ResetPassword;
use crate::features::refusal_detail::RefusalDetail;
use crate::features::{Feature, FeatureUpdate as _};
use crate::text;
use crate::types::id::{AccountId, RequestId};
use crate::types::time::Time;
use crate::types::token::Token;
use crate::types::vector::Vector;
use crate::wire::session::{
    Code, ErrorReason, FEATURES_SINCE, RawRequest, RawUpdate, Refused, Request,
};

/// How often a new device asks whether it has been approved.
const APPROVAL_INTERVAL: Duration = Duration::from_secs(2);
/// How long a new device waits for approval.
const APPROVAL_TIMEOUT: Duration = Duration::from_secs(600);

/// A login that no server has accepted or rejected yet.
#[derive(Clone, Debug)]
pub(super) struct PendingLogin {
    /// The encoded login request, which is sent on each new connection.
    request: RawRequest,
    /// The only account that the login may lead to, or `None` if it may switch accounts.
    required_account: Option<AccountId>,
    /// When to ask the current server again whether the device has been approved.
    repeat_at: Option<Time>,
    /// When to stop waiting for approval. Other kinds of login don't expire.
    expires_at: Option<Time>,
    /// The addresses of the servers that are too old to know the request.
    outdated_servers: BTreeSet<String>,
}

impl PendingLogin {
    /// When [`Client::on_login_timeout`] next has something to do.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.repeat_at.into_iter().chain(self.expires_at).min()
    }
}

/// Whether a feature is one of the two oldest kinds of login, which support neither second factors
/// nor single sign-on.
const fn is_password_only(feature_number: u16) -> bool {
    feature_number == Login::NUMBER || feature_number == ResetPassword::NUMBER
}

impl Client {
    /// Logs in at the next server that answers. If this switches accounts, all open rooms are
    /// dropped. A rejection is reported as a [`ClientEvent::Notice`], or ends the client if it has
    /// no token to fall back on.
    ///
    /// # Errors
    /// Fails if a message is not yet replicated and would be sent by the wrong account, or if the
    /// server is too old.
    pub fn log_in(&mut self, now: Time, login: Login) -> Result<(), Failure> {
        self.log_in_with(now, &login)
    }

    /// Abandons a pending login. The client returns to its previous account, or ends if it has
    /// none.
    pub fn cancel_login(&mut self, now: Time) {
        if self.login.is_none() {
            return;
        }

        self.login = None;
        if self.token.is_empty() {
            self.on_detach(now);
        } else {
            self.reconnect(now);
        }
    }

    /// Whether a login has been neither accepted nor rejected yet.
    pub const fn is_logging_in(&self) -> bool {
        self.login.is_some()
    }

    /// Why the latest login was rejected, if it was.
    pub const fn login_refusal(&self) -> Option<ErrorReason> {
        self.login_refusal
    }

    /// Sets a new password with a reset link, and logs in to that account. Otherwise like
    /// [`Self::log_in`].
    ///
    /// # Errors
    /// As [`Self::log_in`].
    pub fn reset_password(&mut self, now: Time, reset: &ResetPassword) -> Result<(), Failure> {
        self.log_in_with(now, reset)
    }

    /// Makes the client check the configured name before it creates an account. A name that is
    /// taken would normally get a suffix. With this check, the client instead ends with
    /// [`NAME_IN_USE`](crate::features::account::check_name::NAME_IN_USE).
    #[must_use]
    pub fn checking_name(mut self) -> Self {
        self.checks_name = self.token.is_empty() && self.nick.is_some();
        self
    }

    /// Sends the name check if one is due, and returns whether it did.
    pub(super) fn send_name_check(&mut self, conn: Conn) -> bool {
        if !self.checks_name {
            return false;
        }
        let Some(name) = self.nick.clone() else { return false };

        let request = CheckName { name }.before_attach(self.request_id());
        self.send(conn, request);
        true
    }

    /// Like [`Self::log_in`], for any request that is answered by [`LoggedIn`]. An
    /// [`AwaitApproval`] is repeated, across failovers, until it is approved, and fails with
    /// [`ErrorReason::Expired`] after ten minutes.
    ///
    /// # Errors
    /// As [`Self::log_in`].
    pub fn log_in_with<F: Feature>(&mut self, now: Time, feature: &F) -> Result<(), Failure> {
        if self.outbox.len() > 0 && !self.outbox_awaits_login::<F>() {
            let reason = text!(
                "login-outbox-pending",
                "your last message has not been replicated yet; try again in a moment"
            );
            return Err(Failure::Refused(Code::Busy, self.texts.note(reason)));
        }
        self.start_login(now, feature, None)
    }

    /// Like [`Self::log_in_with`], but stays with the current token's account, so messages may be
    /// pending. A login to another account counts as rejected with [`ErrorReason::Conflict`].
    ///
    /// # Errors
    /// Fails if the server is too old. Without a token, as [`Self::log_in`].
    pub fn reauthenticate<F: Feature>(&mut self, now: Time, feature: &F) -> Result<(), Failure> {
        let token_account = Token::unverified(&self.token).map(|token| token.account);
        match token_account.or(self.account) {
            None => self.log_in_with(now, feature),
            Some(account) => self.start_login(now, feature, Some(account)),
        }
    }

    /// Makes `feature` the pending login, and reconnects to send it. With a `required_account`, the
    /// login fails if it leads to any other account.
    fn start_login<F: Feature>(
        &mut self,
        now: Time,
        feature: &F,
        required_account: Option<AccountId>,
    ) -> Result<(), Failure> {
        match &self.phase {
            Phase::Ended => return Err(Failure::Ended),
            Phase::Attached(session) if session.minor < FEATURES_SINCE => {
                let server = &session.server;
                let reason = format!(
                    "{server} does not support passwords: it runs an older version; upgrade it"
                );
                return Err(Failure::Refused(Code::Unknown, reason));
            }
            _ => {}
        }

        // Some logins change something, such as a password. The `mid` stays the same at each
        // server, so that a retry is recognised.
        let mid = self.new_mid(now);
        let payload = crate::types::to_bytes(feature);
        let needs_approval = F::NUMBER == AwaitApproval::NUMBER;
        self.login = Some(PendingLogin {
            // `send_login` sets the request ID each time.
            request: RawRequest { request: RequestId(0), mid, number: F::NUMBER, what: payload },
            required_account,
            repeat_at: None,
            expires_at: needs_approval.then(|| now + APPROVAL_TIMEOUT),
            outdated_servers: BTreeSet::new(),
        });
        self.login_refusal = None;
        self.checks_name = false;
        self.reconnect(now);
        Ok(())
    }

    /// Drops the current connection, and queues its pending work again. Unlike a failover, this
    /// does not count as a failure of the server. Returns whether there was a connection.
    fn hang_up(&mut self) -> bool {
        let conn = match &self.phase {
            Phase::Attached(session) => {
                self.outbox.lost();
                session.conn
            }
            Phase::Dialing { conn, .. } | Phase::Attaching { conn, .. } => *conn,
            Phase::Disconnected | Phase::Ended => return false,
        };
        self.outputs.push_back(Output::Hangup(conn));
        self.requests.lost();
        self.rereads.lost();
        self.phase = Phase::Disconnected;
        true
    }

    /// Replaces the current connection with a new one. A client without a connection is left to
    /// dial when its backoff is over.
    fn reconnect(&mut self, now: Time) {
        let had_connection = self.hang_up();
        if had_connection {
            self.dial(now);
        }
    }

    /// Whether the outbox holds only messages from the last run, and those may be unsendable
    /// without a login of kind `F`. Such messages must not block the login. They are sent after it,
    /// if they belong to its account.
    fn outbox_awaits_login<F: Feature>(&self) -> bool {
        // The configuration keeps the journal of the last run until the first attach succeeds.
        let Some(journal) = &self.config.journal else { return false };
        let are_all_restored = journal.messages().len() == self.outbox.len();

        // Servers may refuse even a valid token until the user repeats their single sign-on or sets
        // up a second factor. A login with only a password does neither.
        let may_unlock_token = !is_password_only(F::NUMBER);
        are_all_restored && (self.token.is_empty() || may_unlock_token)
    }

    /// Sends the pending login, if any, and returns whether it did.
    pub(super) fn send_login(&mut self, conn: Conn) -> bool {
        let Some(login) = &mut self.login else { return false };
        login.repeat_at = None;
        let mut raw_request = login.request.clone();
        raw_request.request = self.request_id();
        self.send(conn, Request::Feature(raw_request));
        true
    }

    /// Asks for approval again, or gives up, if either is due.
    pub(super) fn on_login_timeout(&mut self, now: Time) {
        let Some(login) = &mut self.login else { return };
        if login.expires_at.is_some_and(|at| at <= now) {
            let text = text!(
                "approval-timed-out",
                "this device was not approved within ten minutes; try again with a new code"
            );
            let message = self.texts.note(text);
            self.fail_login(ErrorReason::Expired, Code::Expired, message);
            self.reconnect(now);
            return;
        }

        let is_repeat_due = login.repeat_at.take_if(|at| *at <= now).is_some();
        if is_repeat_due && let Phase::Attaching { conn, addr, until, .. } = &mut self.phase {
            // Restart the timeout for the server's answer. A slow dial shows that the link is slow.
            let (dial_time, _) = self.dialled;
            *until = now + self.dialer.attach_timeout(addr).max(dial_time * 2);
            let conn = *conn;
            self.send_login(conn);
        }
    }

    /// Handles an update that arrives before the attach is answered. If the update says that the
    /// pending login has succeeded, attaches with the new token.
    pub(super) fn on_update_before_attach(&mut self, now: Time, conn: Conn, update: &RawUpdate) {
        // The detailed reason for a rejection arrives just before the rejection itself.
        if let Some(detail) = RefusalDetail::read(update) {
            self.refused_for = Some(detail);
        }

        let Some(LoggedIn { account, token }) = LoggedIn::read(update) else { return };
        let Some(login) = self.login.take() else { return };

        if login.required_account.is_some_and(|required| required != account) {
            let text = text!("login-other-account", "that login belongs to another account");
            let message = self.texts.note(text);
            self.fail_login(ErrorReason::Conflict, Code::Conflict, message);
            // Carry on with the previous token.
            return self.attach_now(now, conn);
        }

        let has_ended = self.end_if_journal_is_foreign(conn, account);
        if has_ended {
            return;
        }

        let previous_account = login.required_account.or(self.account);
        if previous_account != Some(account) {
            self.switch_account(account);
        }
        self.token = token;
        // Ask for no nickname in the attach, so that the account keeps its own.
        self.nick = None;
        self.attach_now(now, conn);
    }

    /// Discards all state that belonged to the previous account.
    fn switch_account(&mut self, account: AccountId) {
        if self.account.is_some() {
            // The messages in the journal belong to the new account from now on.
            self.outbox.note_account(account);
            // Requests of the previous account must not be applied to this one.
            for (ticket, _) in self.requests.drain() {
                self.emit(ClientEvent::Failed { ticket, failure: Failure::Ended });
            }
        }

        // Forget the open rooms, history refetches, restrictions, seen events and nickname.
        self.rooms = Rooms::new(self.config.remembered);
        self.rereads = Refetches::default();
        self.restrictions.clear();
        for cursor in [&mut self.cursor, &mut self.base, &mut self.attached_with] {
            *cursor = Vector::new();
        }
        self.named_at = None;
        self.assigned_nick = String::new();
    }

    /// Handles a login that was rejected or could not be checked.
    pub(super) fn on_login_refused(&mut self, now: Time, conn: Conn, refused: Refused) {
        let reason = self.take_reason(&refused);
        let Some(login) = &mut self.login else { return };
        let Phase::Attaching { addr, until, .. } = &mut self.phase else { return };

        // Keep the connection and ask again later. This server knows the request, so the count of
        // outdated servers starts afresh.
        if reason == ErrorReason::ApprovalPending {
            *until = now + APPROVAL_INTERVAL;
            login.repeat_at = Some(*until);
            login.outdated_servers.clear();
            return;
        }

        match refused.code {
            // Another server may be able to check the login.
            Code::Busy | Code::NotReady | Code::ClockSkew | Code::Storage => {
                self.fail_over(now, LostWhy::Unable(refused.code, refused.reason));
            }
            // An older server doesn't know the request, and closes the connection. Try the others,
            // and give up when the dialer returns to a server that has already done so.
            Code::Protocol if !is_password_only(login.request.number) => {
                let is_first_try = login.outdated_servers.insert(addr.clone());
                if !is_first_try {
                    let text = text!(
                        "server-outdated-for",
                        "this server is too old for {label}; upgrade it",
                        label = "this kind of login"
                    );
                    let message = self.texts.note(text);
                    self.fail_login(ErrorReason::UnknownRequest, Code::Unknown, message);
                }
                // `Leaving` keeps this failover from being reported to the application.
                self.fail_over(now, LostWhy::Leaving);
            }
            code => {
                self.fail_login(reason, code, refused.reason);
                // Carry on with the previous token. Without one, the client has just ended.
                self.attach_now(now, conn);
            }
        }
    }

    /// Reports that the login has failed, and ends the client if it has no account to return to.
    fn fail_login(&mut self, reason: ErrorReason, code: Code, message: String) {
        self.login = None;
        self.login_refusal = Some(reason);
        if self.token.is_empty() {
            self.hang_up();
            self.end_reason = Some(reason);
            self.end(Some(Failure::Refused(code, message)));
        } else {
            self.emit(ClientEvent::Notice(message));
        }
    }

    /// Sends the attach that was waiting for a login or a name check, and restarts its timeout.
    /// Does nothing if the client has disconnected or ended meanwhile.
    pub(super) fn attach_now(&mut self, now: Time, conn: Conn) {
        let Phase::Attaching { addr, until, .. } = &mut self.phase else { return };
        *until = now + self.dialer.attach_timeout(addr);
        let attach = self.attach();
        self.send(conn, Request::Attach(attach));
    }
}

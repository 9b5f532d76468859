//! The steps before an attach: logging in with a password or a reset link, and checking a new name.
//!
//! The password is kept only until a server has exchanged it for a token or rejected it. If it is
//! rejected, the client continues with its previous account, if any.

use super::io::{ClientEvent, Conn, Failure, LostWhy, Output};
use super::journal::Journal;
use super::refetch::Refetches;
use super::rooms::Rooms;
use super::{Client, Phase};
use crate::chat::features::account::check_name::CheckName;
use crate::chat::features::account::login::{LoggedIn, Login};
use crate::chat::features::account::reset::ResetPassword;
use crate::chat::features::{Feature, Tell as _};
use crate::text;
use crate::types::id::{AccountId, RequestId};
use crate::types::time::Time;
use crate::types::vector::Vector;
use crate::wire::session::{Asked, Code, FEATURES_SINCE, Fact, Refused, Request};

impl Client {
    /// Logs in at the next server that answers. If this switches accounts, all open rooms are
    /// dropped. A rejection is reported as a [`ClientEvent::Notice`], or ends the client if it has
    /// no token to fall back on.
    ///
    /// # Errors
    /// Fails if a message is not yet replicated and would be sent by the wrong account, or if the
    /// server is too old.
    pub fn log_in(&mut self, now: Time, login: Login) -> Result<(), Failure> {
        self.authenticate(now, &login)
    }

    /// Sets a new password with a reset link, and logs in to that account. Otherwise like [`Self::log_in`].
    ///
    /// # Errors
    /// As [`Self::log_in`].
    pub fn reset_password(&mut self, now: Time, reset: &ResetPassword) -> Result<(), Failure> {
        self.authenticate(now, reset)
    }

    /// Makes no account if the configured name is taken, instead of accepting it with a suffix. The client then ends
    /// with [`NAME_IN_USE`](crate::chat::features::account::check_name::NAME_IN_USE).
    #[must_use]
    pub fn checking_name(mut self) -> Self {
        self.checks_name = self.token.is_empty() && self.nick.is_some();
        self
    }

    /// Sends the name check if one is due, and returns whether it did.
    pub(super) fn send_name_check(&mut self, conn: Conn) -> bool {
        let Some(name) = self.nick.clone().filter(|_| self.checks_name) else { return false };
        let request = CheckName { name }.before_attach(self.request_id());
        self.send(conn, request);
        true
    }

    fn authenticate<F: Feature>(&mut self, now: Time, feature: &F) -> Result<(), Failure> {
        let refused = |code, reason: &str| Err(Failure::Refused(code, reason.into()));
        if self.outbox.len() > 0 && !self.waits_for_login() {
            let reason = text!(
                "login-outbox-pending",
                "your last message has not been replicated yet; try again in a moment"
            );
            return refused(Code::Busy, &self.texts.note(reason));
        }
        let conn = match &self.phase {
            Phase::Ended => return Err(Failure::Ended),
            Phase::Attached(session) if session.minor < FEATURES_SINCE => {
                let server = &session.server;
                let reason = format!(
                    "{server} does not support passwords: it runs an older version; upgrade it"
                );
                return refused(Code::Unknown, &reason);
            }
            Phase::Attached(session) => Some(session.conn),
            Phase::Dialing { conn, .. } | Phase::Attaching { conn, .. } => Some(*conn),
            Phase::Disconnected => None,
        };
        // The id stays the same at each server, so that a reset is recognised when it is retried.
        let (mid, payload) = (self.new_mid(now), crate::types::to_bytes(feature));
        self.login = Some(Asked { request: RequestId(0), mid, number: F::NUMBER, what: payload });
        self.checks_name = false;
        if let Some(conn) = conn {
            self.outputs.push_back(Output::Hangup(conn));
            self.requests.lost();
            self.rereads.lost();
            self.phase = Phase::Disconnected;
            self.dial(now);
        }
        Ok(())
    }

    /// Whether all pending messages were restored from the journal and the client has no token to
    /// send them with, as after a password change. They are then sent after the login, if they
    /// belong to that account.
    fn waits_for_login(&self) -> bool {
        let is_all = |left: &Journal| left.messages().len() == self.outbox.len();
        self.token.is_empty() && self.config.journal.as_ref().is_some_and(is_all)
    }

    /// Sends the pending login, if any, and returns whether it did.
    pub(super) fn send_login(&mut self, conn: Conn) -> bool {
        let Some(login) = self.login.clone() else { return false };
        let request = self.request_id();
        self.send(conn, Request::Feature(Asked { request, ..login }));
        true
    }

    /// Handles an update that arrives before the attach.
    pub(super) fn on_update_before_attach(&mut self, now: Time, conn: Conn, update: &Fact) {
        let Some(LoggedIn { account, token }) = LoggedIn::read(update) else { return };
        if self.login.take().is_none() || self.end_if_journal_is_foreign(conn, account) {
            return;
        }
        if self.account != Some(account) {
            self.switch_account(account);
        }
        self.token = token;
        // Use the account's own name.
        self.nick = None;
        self.attach_now(now, conn);
    }

    /// Discards all state that belonged to the previous account.
    fn switch_account(&mut self, account: AccountId) {
        if self.account.is_some() {
            self.outbox.note_account(account);
            // Requests of the previous account must not be applied to this one.
            for (ticket, _) in self.requests.drain() {
                self.emit(ClientEvent::Failed { ticket, failure: Failure::Ended });
            }
        }
        self.rooms = Rooms::new(self.config.remembered);
        self.rereads = Refetches::default();
        for cursor in [&mut self.cursor, &mut self.base, &mut self.attached_with] {
            *cursor = Vector::new();
        }
        self.named_at = None;
        self.assigned_nick = String::new();
    }

    /// Handles a login that was rejected or could not be checked.
    pub(super) fn on_login_refused(&mut self, now: Time, conn: Conn, refused: Refused) {
        if matches!(refused.code, Code::Busy | Code::NotReady | Code::ClockSkew | Code::Storage) {
            // Another server may be able to check it.
            return self.fail_over(now, LostWhy::Unable(refused.code, refused.reason));
        }
        self.login = None;
        if self.token.is_empty() {
            return self.on_attach_refused(now, refused);
        }
        self.emit(ClientEvent::Notice(refused.reason));
        self.attach_now(now, conn);
    }

    /// Attaches over a connection that has already carried a request.
    pub(super) fn attach_now(&mut self, now: Time, conn: Conn) {
        let Phase::Attaching { addr, until, .. } = &mut self.phase else { return };
        *until = now + self.dialer.attach_timeout(addr);
        let attach = self.attach();
        self.send(conn, Request::Attach(attach));
    }
}

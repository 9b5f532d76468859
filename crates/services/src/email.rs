//! Sends the emails that the core asks for, and remembers whether the last attempt failed.
//!
//! The core decides what to send and when to retry, and bounds how many emails are in flight. The
//! [`Mailer`] sends each email in a task of its own, and reports the outcome back to the core.
//!
//! - `compose` writes an email's headers and text, with the translations in `crate::texts`.
//! - `page` renders that text as plain text and as HTML.
//! - `smtp` reads the `email.*` cluster settings, and delivers the email.
//! - `encrypted` adapts our TLS stream to lettre, the SMTP library.

mod compose;
mod encrypted;
mod page;
pub(crate) mod smtp;

use std::time::{Duration, Instant};

use chatty_core::chat::email::{Email, EmailOutcome};
use chatty_core::node::setting_table::EMAIL_HOST;
use chatty_core::replica::Replica;
use chatty_core::token::TokenKey;
use chatty_runtime::inbox::InboxSender;
use tokio::sync::watch;

pub(crate) use compose::test_message;
use smtp::{Smtp, SmtpError};

/// How long a failure is remembered. This exceeds the longest time between retries, so a failure
/// that persists is never forgotten.
const FAILURE_MEMORY: Duration = Duration::from_hours(2);

/// This server's last failure to send an email, which monitoring reports as a problem. A success
/// clears it. Clones share the value.
#[derive(Clone, Default)]
pub(crate) struct LastFailure(watch::Sender<Option<Failure>>);

/// A failed attempt to send an email.
#[derive(Clone, Copy)]
struct Failure {
    outcome: EmailOutcome,
    at: Instant,
    /// The hash of the recipient's address.
    recipient: blake3::Hash,
}

impl LastFailure {
    pub(crate) fn clear(&self) {
        self.0.send_replace(None);
    }

    /// Records the outcome of an attempt to send an email to `address`.
    fn record(&self, outcome: EmailOutcome, address: &str) {
        let recipient = blake3::hash(address.as_bytes());

        // `Rejected` concerns only one email, for example to a mistyped address. So it must not
        // replace another recipient's failure that may concern all emails.
        let has_wider_failure = self.recent().is_some_and(|last| {
            last.outcome != EmailOutcome::Rejected && last.recipient != recipient
        });
        match outcome {
            EmailOutcome::Accepted => self.clear(),
            EmailOutcome::Rejected if has_wider_failure => {}
            _ => {
                self.0.send_replace(Some(Failure { outcome, at: Instant::now(), recipient }));
            }
        }
    }

    /// The last failure, unless it is older than [`FAILURE_MEMORY`].
    fn recent(&self) -> Option<Failure> {
        self.0.borrow().filter(|failure| failure.at.elapsed() < FAILURE_MEMORY)
    }

    /// How the last attempt failed. `None` if there is no recent failure.
    pub(crate) fn get(&self) -> Option<EmailOutcome> {
        self.recent().map(|failure| failure.outcome)
    }
}

/// Sends a server's emails. Clones share their state.
#[derive(Clone)]
pub(crate) struct Mailer {
    /// The cluster's key, which decrypts the SMTP password in the settings.
    pub(crate) token_key: TokenKey,
    /// Takes the outcomes to the replica, in the server's event loop.
    pub(crate) inbox: InboxSender,
    pub(crate) last_failure: LastFailure,
    pub(crate) idle: smtp::IdleConnections,
}

impl Mailer {
    /// Takes the emails that the replica wants to send, and starts a task for each.
    pub(crate) fn send_pending(&self, replica: &mut Replica) {
        // Without a host, email is turned off, so an earlier failure no longer matters.
        if self.last_failure.get().is_some() && replica.settings().stored.get(EMAIL_HOST).is_none()
        {
            self.last_failure.clear();
        }

        while let Some(email) = replica.poll_email() {
            let smtp = Smtp::read(&replica.settings().stored, &self.token_key);
            tokio::spawn(self.clone().send_and_report(email, smtp));
        }
    }

    /// Makes one attempt to send an email, and reports the outcome to the replica. If `smtp` is an
    /// error, the settings are invalid, and the attempt fails with that error.
    async fn send_and_report(self, email: Email, smtp: Result<Smtp, SmtpError>) {
        let attempt = async {
            let smtp = smtp?;
            let message = compose::message(&email, &smtp.from)?;
            smtp.send_reusing(&self.idle, &message).await
        };
        let result = attempt.await;
        let may_have_arrived = matches!(result, Err(SmtpError::Unconfirmed));

        let outcome = match result {
            Ok(()) => EmailOutcome::Accepted,
            Err(error) => {
                // SMTP servers quote the recipient's address. It is kept out of the log, where
                // deleting the account could not erase it.
                let reason = error.to_string().replace(&email.to, "ADDRESS");
                tracing::warn!("could not send an email: {reason}");
                error.outcome()
            }
        };
        self.last_failure.record(outcome, &email.to);

        // The replica must not retry an email that may have arrived, or it could arrive twice.
        let outcome_for_replica = if may_have_arrived { EmailOutcome::Accepted } else { outcome };
        let id = email.id;
        self.inbox.submit(move |replica, now| replica.on_email_sent(now, id, outcome_for_replica));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistyped_address_does_not_hide_that_email_fails() {
        let last = LastFailure::default();
        last.record(EmailOutcome::Failed, "ann@example.org");
        last.record(EmailOutcome::Rejected, "bob@example.org");
        assert_eq!(last.get(), Some(EmailOutcome::Failed));
        last.record(EmailOutcome::Rejected, "ann@example.org");
        assert_eq!(last.get(), Some(EmailOutcome::Rejected));
    }
}

//! Sends email. The core decides what to send and when to retry, and bounds how many are in flight.
//!
//! - `smtp`: the `email.*` cluster settings, and delivery
//! - `compose`: what each email says
//! - `page`: its plain and HTML parts
//! - `texts`: the translations

mod compose;
mod encrypted;
mod page;
pub(crate) mod smtp;

use std::time::{Duration, Instant};

use chatty_core::chat::email::EmailOutcome;
use chatty_core::node::setting_table::EMAIL_HOST;
use chatty_core::replica::Replica;
use chatty_core::token::TokenKey;
use chatty_runtime::inbox::InboxSender;
use tokio::sync::watch;

pub(crate) use compose::test_message;
use smtp::Smtp;

/// How long a failure is reported. It exceeds the longest time between retries.
const FAILURE_MEMORY: Duration = Duration::from_hours(2);

/// The outcome of this server's last attempt, if that failed.
#[derive(Clone, Default)]
pub(crate) struct LastFailure(watch::Sender<Option<Failure>>);

#[derive(Clone, Copy)]
struct Failure {
    outcome: EmailOutcome,
    at: Instant,
    recipient: blake3::Hash,
}

impl LastFailure {
    pub(crate) fn clear(&self) {
        self.0.send_replace(None);
    }

    fn record(&self, outcome: EmailOutcome, address: &str) {
        let recipient = blake3::hash(address.as_bytes());
        // The refusal of one address doesn't show that an email to another would get through.
        let is_another_waiting = self.recent().is_some_and(|last| {
            last.outcome != EmailOutcome::Rejected && last.recipient != recipient
        });
        match outcome {
            EmailOutcome::Accepted => self.clear(),
            EmailOutcome::Rejected if is_another_waiting => {}
            _ => _ = self.0.send_replace(Some(Failure { outcome, at: Instant::now(), recipient })),
        }
    }

    fn recent(&self) -> Option<Failure> {
        self.0.borrow().filter(|failure| failure.at.elapsed() < FAILURE_MEMORY)
    }

    pub(crate) fn get(&self) -> Option<EmailOutcome> {
        self.recent().map(|failure| failure.outcome)
    }
}

/// Sends a server's emails.
#[derive(Clone)]
pub(crate) struct Mailer {
    pub(crate) token_key: TokenKey,
    pub(crate) inbox: InboxSender,
    pub(crate) last_failure: LastFailure,
    pub(crate) idle: smtp::IdleConnections,
}

impl Mailer {
    /// Starts sending the replica's new emails.
    pub(crate) fn send_pending(&self, replica: &mut Replica) {
        if self.last_failure.get().is_some() && replica.settings().stored.get(EMAIL_HOST).is_none()
        {
            self.last_failure.clear();
        }
        while let Some(email) = replica.poll_email() {
            let smtp = Smtp::read(&replica.settings().stored, &self.token_key);
            let mailer = self.clone();
            let id = email.id;
            tokio::spawn(async move {
                let attempt = async {
                    let smtp = smtp?;
                    let message = compose::message(&email, &smtp.from)?;
                    smtp.send_reusing(&mailer.idle, &message).await
                };
                let result = attempt.await;
                let may_have_arrived = matches!(result, Err(smtp::SmtpError::Unconfirmed));

                let outcome = result.map_or_else(
                    |error| {
                        // SMTP servers repeat the address, which must be erased with its account.
                        let reason = error.to_string().replace(&email.to, "ADDRESS");
                        tracing::warn!("could not send an email: {reason}");
                        error.outcome()
                    },
                    |()| EmailOutcome::Accepted,
                );
                mailer.last_failure.record(outcome, &email.to);
                let outcome = if may_have_arrived { EmailOutcome::Accepted } else { outcome };
                mailer.inbox.submit(move |replica, now| replica.on_email_sent(now, id, outcome));
            });
        }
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

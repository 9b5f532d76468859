//! Connects the driver's SMTP client to [`crate::chat::email`].

use super::Replica;
use crate::chat::email::{Email, EmailOutcome};
use crate::types::time::Now;

impl Replica {
    /// Returns the next email to send. Its result must be reported to [`Self::on_email_sent`], which bounds how many are sent at once.
    pub fn poll_email(&mut self) -> Option<Email> {
        self.chat.emails.outbox.pop_front()
    }

    /// Ends the pause after [`EmailOutcome::AccountRefused`].
    pub fn resume_email(&mut self) {
        self.chat.emails.resume();
    }

    /// Handles the result of sending an email.
    pub fn on_email_sent(&mut self, now: Now, id: u64, outcome: EmailOutcome) {
        let now = self.node.tick(now);
        if outcome == EmailOutcome::Rejected
            && let Some(user) = self.chat.emails.record_refusal(id)
        {
            self.chat.sessions.subscriptions.account_state_changed(user);
        }

        if let Some(effect) =
            self.chat.emails.on_sent(&self.chat.state, &self.node, now, id, outcome)
        {
            effect.apply(&mut self.chat, &mut self.node, now);
        }
    }
}

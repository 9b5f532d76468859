//! Which server sends an email about missed messages, when servers and the SMTP server fail.

use std::time::Duration;

use chatty_core::chat::email::{Email, EmailContent, EmailOutcome};
use chatty_core::chat::features::account::email::{ConfirmEmail, SetEmail};
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::io::Input;
use chatty_core::types::setting_table::{EMAIL_DELAY, EMAIL_HOST};

use super::steps::PushScenario;
use crate::scenarios::names::register;
use crate::scenarios::{ScenarioResult, ScenarioStop};

/// Enough seconds for the delay and every server's turn.
const ALL_TURNS: u64 = 40;

impl PushScenario<'_> {
    fn start_with_web_app(&mut self, n: usize) {
        if !self.stage.world.servers[n].is_alive() {
            self.restart(n);
        }
        let address = (self.stage.server_name(n).clone(), Some("https://chat.example".into()));
        self.stage.world.send_input(n, Input::WebAddresses(vec![address]));
    }

    /// Turns email on with a delay of ten seconds, and gives Bob an address.
    fn set_up_email(&mut self) -> ScenarioResult {
        self.ranked.into_iter().for_each(|n| self.start_with_web_app(n));
        let now = self.stage.world.now_of(0);
        let replica =
            self.stage.world.servers[0].replica.as_mut().ok_or(ScenarioStop::Inconclusive)?;
        for (setting, value) in [(EMAIL_HOST, "smtp.example"), (EMAIL_DELAY, "10")] {
            replica.store_setting(now, setting, Some(value)).or(Err(ScenarioStop::Inconclusive))?;
        }

        self.stage.world.tick_soon(0);
        let registration = register(&self.bob.nick);
        self.change(self.bob.id, &registration)?;
        let address = Some("bob@example.org".into());
        self.change(self.bob.id, &SetEmail::new(address, registration.password, String::new()))?;
        let email = self.run_smtp(2, EmailOutcome::Accepted)?.pop().map(|(_, email)| email.content);
        let Some(EmailContent::Confirmation { secret, .. }) = email else {
            return Err(self.stage.violation("no confirmation was sent".into()));
        };

        let browser = self.stage.connect(0);
        self.change(browser, &ConfirmEmail::new(secret))
    }

    /// Runs the world, and returns each attempt with its server.
    fn run_smtp(
        &mut self,
        seconds: u64,
        outcome: EmailOutcome,
    ) -> ScenarioResult<Vec<(usize, Email)>> {
        let mut attempts = Vec::new();
        for _ in 0..10 * seconds {
            self.stage.advance(Duration::from_millis(100))?;
            for server in self.ranked {
                let now = self.stage.world.now_of(server);
                while let Some(replica) = &mut self.stage.world.servers[server].replica
                    && let Some(email) = replica.poll_email()
                {
                    replica.on_email_sent(now, email.id, outcome);
                    self.stage.world.tick_soon(server);
                    attempts.push((server, email));
                }
            }
        }
        Ok(attempts)
    }

    /// Gives every server its turn, and requires emails with these numbers of messages.
    fn expect_emails(&mut self, counts: &[usize]) -> ScenarioResult {
        let count = |(_, email): (usize, Email)| match email.content {
            EmailContent::Missed { messages, .. } => messages.len(),
            _ => 0,
        };
        let found: Vec<_> =
            self.run_smtp(ALL_TURNS, EmailOutcome::Accepted)?.into_iter().map(count).collect();
        self.stage.require(
            &format!("the emails list {counts:?} messages, not {found:?}"),
            found == counts,
        )
    }
}

pub(super) fn one_email_lists_what_is_left(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.set_up_email()?;
    let (deleted, _) = it.mention("deleted")?;
    it.change(it.ann.id, &DeleteMessage::new(deleted))?;
    it.mention("hello")?;
    it.direct("psst")?;
    it.post("not for Bob")?;
    it.expect_emails(&[2])?;
    it.mention("within the hour")?;
    it.expect_emails(&[])
}

pub(super) fn all_servers_restart(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.set_up_email()?;
    it.mention("hello")?;
    it.run_smtp(1, EmailOutcome::Accepted)?;
    it.ranked.into_iter().for_each(|n| it.stage.kill(n));
    it.ranked.into_iter().for_each(|n| it.start_with_web_app(n));
    it.expect_emails(&[1])
}

/// When it returns, its disk has the mention but not the record of the email.
pub(super) fn the_first_server_is_away(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.set_up_email()?;
    it.mention("hello")?;
    it.run_smtp(1, EmailOutcome::Accepted)?;
    it.stage.kill(it.ranked[0]);
    it.expect_emails(&[1])?;
    it.start_with_web_app(it.ranked[0]);
    it.expect_emails(&[])
}

pub(super) fn the_smtp_server_is_down(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.set_up_email()?;
    it.mention("hello")?;
    let (deleted, _) = it.mention("deleted")?;
    let attempts = it.run_smtp(35, EmailOutcome::Failed)?;
    let is_same = attempts.windows(2).all(|pair| pair[0].1.message_id == pair[1].1.message_id);
    let is_in_turn = attempts.iter().map(|(server, _)| *server).eq(it.ranked);
    it.stage.require("the servers try the same email in turn", is_same && is_in_turn)?;
    it.change(it.ann.id, &DeleteMessage::new(deleted))?;
    it.expect_emails(&[1])
}

pub(super) fn the_recipient_is_refused(it: &mut PushScenario<'_>) -> ScenarioResult {
    it.set_up_email()?;
    it.mention("hello")?;
    let attempts = it.run_smtp(2 * ALL_TURNS, EmailOutcome::Rejected)?;
    it.stage.require("no server tries again", attempts.len() == 1)
}

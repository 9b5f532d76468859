//! Decides which emails are sent, when, and by which server. The driver, which does the server's
//! I/O, renders and delivers them.
//!
//! - `letters.rs`: the emails that requests cause, such as password resets
//! - `missed.rs`: the emails about missed messages
//! - `limits.rs`: how many emails users can cause

pub(crate) mod letters;
pub(crate) mod limits;
pub(crate) mod missed;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::Effect;
use crate::bugs::bug;
use crate::chat::features::admin::chat_name;
use crate::chat::notifications::Context;
use crate::chat::servers::readiness::Readiness;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::node::setting_table::EMAIL_HOST;
use crate::types::event::Identity;
use crate::types::id::{AccountId, ReadToken};
use crate::types::secret::Secret;
use crate::types::time::{Key, Now, Time};
use crate::types::translatable::Text;

use chatty_protocol::features::account::email::EmailsRefused;
use letters::{LETTERS_MAX, Letter};
use missed::Missed;

/// The delay after a first failure. It doubles with each further one.
const RETRY_DELAY: Duration = Duration::from_secs(30);
const RETRY_DELAY_MAX: Duration = Duration::from_hours(1);
/// The maximum number of retries. Together they take about a day.
const RETRIES_MAX: u32 = 30;
/// How long nothing is sent after [`EmailOutcome::AccountRefused`].
const PAUSE: Duration = Duration::from_mins(5);
/// How many refused addresses are remembered.
const REFUSED_MAX: usize = 200;
/// How soon a server that is behind tries again.
const RECHECK_DELAY: Duration = Duration::from_millis(250);
/// The maximum number of emails being sent. Others wait, so that each is built at the last moment.
const IN_FLIGHT_MAX: usize = 4;
const MESSAGE_ID_CONTEXT: &str = "chatty 1 email message ids";

/// An email for the driver to send.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Email {
    /// Identifies this attempt.
    pub id: u64,
    /// The same on every server and in every attempt, while the email is about the same things.
    pub message_id: u128,
    /// The recipient's address.
    pub to: String,
    /// Their language tag, which may be empty or unknown.
    pub language: String,
    /// The chat's name, if it has one.
    pub chat_name: Option<String>,
    /// The web app's address, for links.
    pub web_address: String,
    /// What it says.
    pub content: EmailContent,
}

/// What an email says. `name` is the name of the recipient's account, and `secret` is for the link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum EmailContent {
    Confirmation { name: String, secret: Secret },
    AddressChanged { name: String },
    Reset { name: String, secret: Secret },
    Invitation { inviter: String, secret: Secret },
    Missed { messages: Vec<MissedMessage>, unlisted: usize, unsubscribe: Secret },
}

/// A message in an email.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct MissedMessage {
    /// Its ID, for the link.
    pub message: Identity,
    /// The name of its room, the other members of its group conversation, or `None` for a direct
    /// message.
    pub room: Option<String>,
    /// Its author's name.
    pub author: String,
    /// Its text, unless a setting leaves that out.
    pub text: Option<String>,
    /// `author`, for translation.
    pub author_label: Text,
    /// `text`, for translation.
    pub summary: Option<Text>,
}

/// The result of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EmailOutcome {
    /// The SMTP server has accepted the email.
    Accepted,
    /// Another attempt may succeed.
    Failed,
    /// The SMTP server has refused it permanently.
    Rejected,
    /// The SMTP server has refused the login or the sender, or a quota is used up. Other emails
    /// would fail too.
    AccountRefused,
}

/// The parts of an [`Email`] that depend on its kind.
struct Draft {
    to: String,
    language: String,
    content: EmailContent,
    /// What its `Message-ID` is derived from.
    identity: Vec<u8>,
}

/// What an attempt is for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Job {
    Letter(Letter),
    /// An account, and the keys of the messages that it has missed.
    Missed(AccountId, Vec<Key>),
}

/// A server's state for email.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Emails {
    /// The waiting letters by due time and a unique number, each with its count of failures.
    letters: BTreeMap<(Time, u64), (Letter, u32)>,
    missed: Missed,
    buckets: limits::Buckets,
    /// The attempts in progress by [`Email::id`], each with its count of earlier failures.
    in_flight: BTreeMap<u64, (Job, u32)>,
    /// The emails in flight that the driver has not taken yet.
    pub(crate) outbox: VecDeque<Email>,
    last_id: u64,
    readiness: Readiness,
    /// Nothing is started before this time.
    held_until: Time,
    /// The addresses that the SMTP server has refused, each with the user who gave it.
    refused: VecDeque<(AccountId, String)>,
}

impl Emails {
    pub(crate) fn load(state: &ReplicatedState, now: Time) -> Self {
        Self { missed: Missed::load(state, now), ..Self::default() }
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let first = self.next_letter().into_iter().chain(self.missed.next_deadline()).min()?;
        (self.in_flight.len() < IN_FLIGHT_MAX).then(|| self.held_until.max(first))
    }

    fn next_letter(&self) -> Option<Time> {
        self.letters.first_key_value().map(|((due, _), _)| *due)
    }

    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.missed.expects(token)
    }

    /// Holds back further emails until an [`Effect::RecordEmail`] is on disk.
    pub(super) fn on_recorded(&mut self, node: &Node) {
        self.readiness.await_writes(node);
    }

    fn is_sending_missed(&self, account: AccountId) -> bool {
        self.in_flight.values().any(|(job, _)| matches!(job, Job::Missed(to, _) if *to == account))
    }

    /// Ends the pause after [`EmailOutcome::AccountRefused`].
    pub(crate) fn resume(&mut self) {
        self.held_until = Time::default();
    }

    /// Remembers the address of a refused attempt, and returns the user who gave it.
    pub(crate) fn record_refusal(&mut self, id: u64) -> Option<AccountId> {
        let (Job::Letter(letter), _) = self.in_flight.get(&id)? else { return None };
        let (user, address) = letter.typed_address()?;
        if self.refused.len() >= REFUSED_MAX {
            self.refused.pop_front();
        }
        self.refused.push_back((user, address.to_owned()));
        Some(user)
    }

    /// The addresses that a user gave and the SMTP server refused, if there are any.
    pub(crate) fn refused_for(&self, user: AccountId) -> Option<EmailsRefused> {
        let own = self.refused.iter().filter(|(by, _)| *by == user);
        let addresses: Vec<_> = own.map(|(_, address)| address.clone()).collect();
        (!addresses.is_empty()).then(|| EmailsRefused::new(addresses))
    }

    pub(crate) fn assert_invariants(&self) {
        // A disk read for missed messages that has already begun may add one more email.
        assert!(self.in_flight.len() <= IN_FLIGHT_MAX + 1, "too many emails are being sent");
        assert!(self.letters.len() <= LETTERS_MAX, "too many emails are waiting");
    }
}

/// How long to wait after this many earlier failures, or `None` to give up.
fn retry_delay(failures: u32) -> Option<Duration> {
    (failures < RETRIES_MAX).then(|| (RETRY_DELAY * 2_u32.pow(failures)).min(RETRY_DELAY_MAX))
}

impl Emails {
    /// Sends the letters that are due, and starts the next check for missed messages.
    pub(crate) fn handle_timeout(&mut self, context: &mut Context<'_>, node: &mut Node, now: Now) {
        let is_due = |at: Option<Time>| at.is_some_and(|at| at <= now.time);
        if !is_due(self.next_deadline()) {
            return;
        }

        // A server that is behind may still lack deletions, read markers, and the record of another
        // server's email.
        if !self.readiness.is_ready(node, bug!(EmailWhileBehind)) {
            self.held_until = now.time + RECHECK_DELAY;
            return;
        }

        while is_due(self.next_deadline()) {
            if !is_due(self.next_letter()) {
                self.check_next(context, node, now);
            } else if let Some((_, (letter, failures))) = self.letters.pop_first()
                && let Some((job, draft)) =
                    letter.draft(context, &node.config.token_key, node.clock.client_time_ms(now))
            {
                self.send(context, node, job, failures, draft);
            }
        }
    }

    /// Queues an email for the driver. It is dropped if email is turned off, or if there is no web
    /// address for its links.
    fn send(&mut self, context: &Context<'_>, node: &Node, job: Job, failures: u32, draft: Draft) {
        let is_enabled = node.settings.stored.get(EMAIL_HOST).is_some();
        let Some(web_address) = context.listeners.main_web_address().filter(|_| is_enabled) else {
            return;
        };

        let Draft { to, language, content, identity } = draft;
        self.last_id += 1;
        self.in_flight.insert(self.last_id, (job, failures));
        self.outbox.push_back(Email {
            id: self.last_id,
            message_id: node.config.token_key.sign(MESSAGE_ID_CONTEXT, &identity),
            to,
            language,
            chat_name: chat_name::name(context.state),
            web_address: web_address.to_owned(),
            content,
        });
    }

    /// Handles the result of an attempt, and plans another one if that may succeed.
    pub(crate) fn on_sent(
        &mut self,
        state: &ReplicatedState,
        node: &Node,
        now: Now,
        id: u64,
        outcome: EmailOutcome,
    ) -> Option<Effect> {
        let (job, failures) = self.in_flight.remove(&id)?;

        // The fault is not this email's, so it waits out the pause without counting a failure.
        if outcome == EmailOutcome::AccountRefused {
            self.held_until = now.time + PAUSE;
            match job {
                Job::Letter(letter) if self.letters.len() < LETTERS_MAX => {
                    self.letters.insert((now.time, id), (letter, failures));
                }
                Job::Letter(_) => {}
                Job::Missed(account, _) => self.missed.plan(account, now.time, failures),
            }
            return None;
        }

        let retry = retry_delay(failures).filter(|_| outcome == EmailOutcome::Failed);
        let retry_at = retry.map(|delay| now.time + delay);
        match job {
            Job::Letter(letter) => {
                if let Some(due) = retry_at
                    && self.letters.len() < LETTERS_MAX
                {
                    self.letters.insert((due, id), (letter, failures + 1));
                }
            }
            Job::Missed(account, keys) => match retry_at {
                Some(due) => self.missed.plan(account, due, failures + 1),
                None => return Some(self.record(state, node, now, account, &keys)),
            },
        }
        None
    }
}

//! Decides which messages are sent as push notifications, when, and by which server. The driver,
//! which does the server's I/O, sends each push to a *subscription*: a user's browser, or their
//! topic at ntfy, a service that notifies phones.
//!
//! Every server schedules a push for each new message that may notify a subscriber, and the servers
//! take turns. For each account, the linked servers are ranked. The first waits [`FIRST_DELAY`], so
//! that a user who is looking can read the message. It then sends the push, and notifies the others
//! in a *notice*. Each later server waits [`RANK_DELAY`] longer, and sends only if it has no
//! notice. So a push survives the loss of any server, but goes twice if its sender's notice is
//! lost.
//!
//! Other terms:
//!
//! - A *round* is one notification of an urgent message, which is repeated until it is
//!   acknowledged. Round 0 is the message itself.
//! - A *plan* is a reminder that a user has set, or a message that they have scheduled.
//! - A *session alert* notifies a connected user through their session.
//! - A *webhook alert* is a message in which a paging webhook reports a problem. A *page* is an
//!   urgent notification about webhook alerts, for the people on call.
//!
//! The submodules:
//!
//! - `interests.rs`: an index of whom a message may notify
//! - `rules.rs`: whether a message notifies a given user
//! - `decision.rs`: whether a push that is due is sent
//! - `pacing.rs`: fewer pushes for a conversation that stays unread
//! - `notices.rs`: what servers send each other
//! - `alerts.rs`: session alerts, which also work with push turned off
//! - `reminders.rs`: the rounds of urgent messages
//! - `open_alerts.rs`, `on_call.rs` and `pages.rs`: webhook alerts and pages
//! - `late_recipients.rs`: Activity for those who are paged after an alert was posted
//! - `page_slots.rs`: how many pages are sent at once
//! - `undelivered.rs`: webhook alerts for which nobody has got a page
//! - `test_pushes.rs` and `test_turns.rs`: the pushes with which users try their subscriptions
//! - `health.rs`: the pushes about the cluster's health
//! - `destination.rs` and `attempts.rs`: the pushes that are being sent, and their outcomes
//! - `records.rs`: whether each subscription works
//! - `backoff.rs`: the delays after failures
//! - `links.rs`: the web address in a notification

mod alerts;
mod attempts;
mod backoff;
mod decision;
mod destination;
mod health;
mod interests;
mod late_recipients;
mod links;
pub(crate) mod notices;
pub(crate) mod on_call;
pub(crate) mod open_alerts;
mod pacing;
mod page_slots;
mod pages;
mod records;
pub mod reminders;
mod rules;
mod test_pushes;
mod test_turns;
mod undelivered;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::Effect;
use crate::bugs::bug;
use crate::chat::features::account::push::subscriptions;
use crate::chat::notifications::Context;
use crate::chat::notifications::health::Sending;
use crate::chat::state::ReplicatedState;
use crate::io::Severity;
use crate::node::Node;
use crate::store::{Batch, Committed, LoadedState, Outcome, Rows};
use crate::types::event::Identity;
use crate::types::id::{AccountId, ServerName};
use crate::types::push::{
    Endpoint, Occasion, Push, PushId, PushOutcome, PushSettings, Subscription, SubscriptionId,
};
use crate::types::time::{Key, Now, Time};
use crate::wire::session::{Line, LinkState, ServerState};

use alerts::SessionAlerts;
use attempts::{Attempt, Purpose};
use backoff::Backoffs;
use decision::Decision;
use notices::{Notice, Notices};
use open_alerts::OpenAlerts;
use pages::Pages;
use records::Records;
use reminders::{FIRST_ROUND, Reminders};
use rules::{Medium, Message, Plan, Recipient};
use test_pushes::TestId;
use test_turns::RunningTest;

pub(crate) use destination::Destination;
pub(super) use interests::Interests;
pub(crate) use records::SavedRecords;
pub(super) use rules::is_missed;
pub(crate) use test_turns::Test;

/// How long the first-ranked server waits before it sends a push.
pub const FIRST_DELAY: Duration = Duration::from_secs(3);
/// How much longer each server waits than the one ranked before it.
pub const RANK_DELAY: Duration = Duration::from_secs(10);
/// The greatest age at which a message is still pushed, unless it is urgent.
pub const AGE_MAX_MS: u64 = 3_600_000;
/// The delay before a failed push is retried. It doubles with each further failure.
pub const RETRY_DELAY: Duration = Duration::from_secs(30);
/// How soon a notification is considered again while this server lacks the events to decide. It is
/// also the shortest pause that a push service can ask for.
const RECHECK_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of messages with scheduled pushes. Further messages are not pushed.
const MESSAGES_MAX: usize = 10_000;
/// The maximum number of pushes that are scheduled or being sent.
const TASKS_MAX: usize = 100_000;
/// The maximum number of pushes that one account has scheduled or being sent, so that one flood
/// can't displace the others. Urgent messages may use as many again.
pub(crate) const ACCOUNT_TASKS_MAX: usize = 512;
/// The maximum number of pushes being sent. Others wait, and are decided just before sending.
pub(crate) const IN_FLIGHT_MAX: usize = 128;
/// The maximum number of pushes decided in one tick.
const TASKS_PER_TICK: usize = 128;
/// The maximum number of keys kept for a message that several servers accepted.
const KEYS_MAX: usize = 5;

/// A server's state for pushes, session alerts and pages.
///
/// A [`Task`] waits in `scheduled` until it is due, and is in `in_flight` while its push is being
/// sent. If a failed push is to be retried, the task returns to `scheduled`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Pushes {
    /// `None` if push is turned off.
    pub(crate) settings: Option<PushSettings>,
    pub(crate) interests: Interests,
    pub(crate) notices: Notices,
    pub(crate) reminders: Reminders,
    pub(crate) open_alerts: OpenAlerts,
    pub(crate) records: Records,
    backoffs: Backoffs,
    pages: Pages,
    session_alerts: SessionAlerts,
    /// The messages that the tasks refer to. A deleted message is removed at once, and its tasks
    /// are dropped when they are due.
    messages: BTreeMap<Identity, PendingMessage>,
    /// The waiting tasks, ordered by the time at which they are due.
    scheduled: BTreeSet<(Time, Task)>,
    /// The tasks whose pushes are being sent.
    in_flight: BTreeMap<PushId, Task>,
    /// The number of scheduled and in-flight tasks of each account that has any.
    account_tasks: BTreeMap<AccountId, usize>,
    /// All pushes in flight: those of tasks, tests and pages.
    attempts: BTreeMap<PushId, Attempt>,
    /// The pushes in flight that the driver has not taken yet.
    outbox: VecDeque<Push>,
    pacing: pacing::Pacing,
    /// The test notifications in flight, including those that other servers have asked for.
    tests: BTreeMap<PushId, TestId>,
    /// The tests whose requests wait at this server.
    running_tests: BTreeMap<TestId, RunningTest>,
    /// The pushes in flight that are about the cluster's health.
    health: BTreeMap<PushId, Sending>,
    /// The number of the latest [`PushId`]. Tasks, tests and pages share the sequence.
    last_id: u64,
    /// No task is decided before this time. It is set while this server is catching up.
    held_until: Time,
}

/// A message that has pushes scheduled or in flight, with its latest edits applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingMessage {
    line: Line,
    /// All keys under which the message may have been read or pushed. It has several if the client
    /// resent it to other servers.
    keys: Vec<Key>,
    /// How many tasks refer to the message.
    task_count: usize,
}

/// The job of pushing one message to one subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Task {
    /// The message's key. As the first field, it orders the tasks that are due at the same time.
    key: Key,
    message: Identity,
    recipient: Recipient,
    subscription: SubscriptionId,
    /// How many attempts have failed so far.
    failures: u32,
}

impl Pushes {
    /// Builds the state when the server starts. Scheduled pushes do not survive a restart, but
    /// urgent messages and webhook alerts are read from the disk again.
    pub(crate) fn load(state: &ReplicatedState, loaded: &LoadedState, now: Time) -> Self {
        let interests = Interests::load(state, loaded);
        let mut pushes = Self { interests, pages: Pages::starting_at(now), ..Self::default() };
        pushes.open_alerts.plan_load(state, now);
        pushes.reminders.plan_load(state, now);
        pushes
    }

    /// When [`Self::handle_timeout`] next has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let deadlines = [
            self.next_task_due(),
            self.reminders.next_deadline(),
            self.session_alerts.next_deadline(),
            self.open_alerts.next_deadline(),
            self.pages.next_deadline(),
            self.next_attempt_deadline(),
            self.next_test_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Whether push is turned on, and the subscription's endpoint is one that this server may send
    /// to.
    pub(crate) fn allows(&self, subscription: &Subscription) -> bool {
        let hosts = self.settings.as_ref().map(|settings| &settings.extra_hosts);
        hosts.is_some_and(|hosts| Endpoint::parse(&subscription.endpoint, hosts).is_ok())
    }

    /// Handles a change to an account's subscriptions.
    pub(crate) fn on_subscribed(&mut self, state: &ReplicatedState, account: AccountId) {
        self.interests.add_subscriber(state, account);
    }

    /// Handles the result of a disk read of webhook alerts.
    pub(crate) fn on_alerts_read(&mut self, now: Time, rows: Rows) {
        self.open_alerts.on_read(now, rows);
        self.pages.wake(now);
    }

    /// When the next task can be decided, or `None` if none waits or too many are in flight.
    fn next_task_due(&self) -> Option<Time> {
        if self.in_flight.len() >= IN_FLIGHT_MAX {
            return None;
        }
        let (due, _) = self.scheduled.first()?;
        Some(self.held_until.max(*due))
    }

    /// Removes an ended task from the counts, and forgets its message if no other task needs it.
    fn finish(&mut self, task: &Task) {
        let account = task.recipient.account;
        let left = self.account_tasks.remove(&account).unwrap_or(0).saturating_sub(1);
        if left > 0 {
            self.account_tasks.insert(account, left);
        }

        let Some(pending) = self.messages.get_mut(&task.message) else { return };
        pending.task_count -= 1;
        if pending.task_count == 0 {
            self.messages.remove(&task.message);
        }
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.messages.len() <= MESSAGES_MAX, "messages to push exceed their limit");
        assert!(self.scheduled.len() + self.in_flight.len() <= TASKS_MAX, "too many pushes");
        assert!(self.in_flight.len() <= IN_FLIGHT_MAX, "too many pushes are being sent");

        let tasks = || self.scheduled.iter().map(|(_, task)| task).chain(self.in_flight.values());
        // The tasks of a deleted message outlive the message's entry.
        let live = tasks().filter(|task| self.messages.contains_key(&task.message)).count();
        let counted: usize = self.messages.values().map(|pending| pending.task_count).sum();
        assert_eq!(live, counted, "each message counts its pushes");
        assert_eq!(
            tasks().count(),
            self.account_tasks.values().sum::<usize>(),
            "accounts count theirs"
        );
        let sending = self.in_flight.len() + self.tests.len() + self.pages.in_flight_count();
        assert_eq!(
            self.attempts.len(),
            sending + self.health.len(),
            "each push in flight has an attempt"
        );

        self.records.assert_invariants();
        self.backoffs.assert_invariants();
        self.notices.assert_invariants();
        self.reminders.assert_invariants();
        self.session_alerts.assert_invariants();
        self.open_alerts.assert_invariants();
        self.pages.assert_invariants();
    }
}

/// A server's score for an account, by rendezvous hashing. The server with the highest score ranks
/// first.
pub fn rank_score(account: AccountId, server: &ServerName) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&account.to_bytes()).update(server.as_str().as_bytes()).finalize().into()
}

/// How many linked servers rank before this one for an account.
pub(super) fn rank(node: &Node, account: AccountId) -> u32 {
    let own_score = rank_score(account, &node.config.me.slot);
    node.links.values().filter(|peer| rank_score(account, &peer.slot) > own_score).count() as u32
}

/// The linked servers, except those that have been silent for so long that they are probably down.
fn responsive_peers(node: &Node) -> impl Iterator<Item = &ServerName> {
    node.links.iter().filter_map(move |(link, peer)| {
        let (state, _round_trip) = node.health.link(*link);
        (state == LinkState::Up).then_some(&peer.slot)
    })
}

/// Whether this server may lack events that the others have, and so must leave notifying to them.
/// One that is being removed loses its links, and may never learn more.
pub(crate) fn may_be_behind(node: &Node) -> bool {
    node.state() == ServerState::CatchingUp
        || (node.is_withdrawn() && !bug!(PagesWhileWithdrawn))
        || node.is_departing()
}

/// How long this server leaves an account's pushes to the servers that rank before it.
fn rank_delay(node: &Node, account: AccountId) -> Duration {
    if bug!(PushUnranked) { Duration::ZERO } else { RANK_DELAY * rank(node, account) }
}

impl Pushes {
    /// Notifies users of a batch's new messages. Applies the batch's edits, deletions and reactions
    /// to the messages whose notifications still wait.
    pub(crate) fn on_persisted(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        batch: &Batch,
        committed: &Committed,
    ) -> Vec<Effect> {
        for (entry, outcome) in batch.entries.iter().zip(&committed.outcomes) {
            let Some(identity) = entry.event.identity() else { continue };
            let line = Line { origin: entry.log.origin, event: entry.event.clone() };
            if *outcome == Outcome::New && (!line.origin.is_import() || bug!(ImportPushed)) {
                self.on_new_message(context, node, now, &line, committed);
                continue;
            }

            // Several servers can accept the same message, and each gives it a key of its own.
            if let Some(pending) = self.messages.get_mut(&identity)
                && pending.keys.len() < KEYS_MAX
            {
                pending.keys.push(line.key());
            }

            // This copy has an earlier key than the known one, so the message moves to it.
            if matches!(outcome, Outcome::Moved { .. }) {
                self.reminders.on_moved(&identity, line);
            }
        }

        self.open_alerts.on_persisted(context.state, now.time, batch, committed);
        self.refresh_messages(committed);
        self.reminders.refresh(now.time, &committed.annotated);
        self.reminders.plan_load(context.state, now.time);
        self.session_alerts.refresh(&committed.annotated);
        self.take_session_alerts(context, node, now)
    }

    /// Applies a batch's edits, deletions and reactions to the messages that have tasks.
    fn refresh_messages(&mut self, committed: &Committed) {
        for (identity, annotations) in committed.annotated.iter().filter(|_| !bug!(PushDeleted)) {
            if annotations.is_deleted {
                self.messages.remove(identity);
            } else if let Some(pending) = self.messages.get_mut(identity) {
                pending.line = pending.line.refreshed(annotations);
            }
        }
    }

    /// Queues a new message's session alert and schedules its pushes. If the message is urgent,
    /// this also sets the timer for its next round.
    fn on_new_message(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        line: &Line,
        committed: &Committed,
    ) {
        let message = Message::new(line);
        let now_ms = node.clock.client_time_ms(now);

        // A webhook alert reaches the people on call through `pages.rs`. Here it is only pushed to
        // everyone else, like an ordinary message.
        let is_webhook_alert = line.event.is_alert();
        let is_urgent = message.details.attention.is_urgent() && !is_webhook_alert;
        if message.is_too_old(now_ms, Medium::Push, is_urgent) {
            return;
        }

        // A reply notifies the followers of its thread. They are sorted for a binary search.
        let thread_root = message.details.reply.map(|reply| reply.root.in_room(line.event.room));
        let followers = thread_root.and_then(|root| committed.thread_followers.get(&root));
        let mut followers = followers.cloned().unwrap_or_default();
        followers.sort_unstable();

        if !is_webhook_alert {
            self.queue_session_alert(context, now_ms, &message, &followers, FIRST_ROUND);
        }

        // A message that arrives late joins the round that other servers may have pushed already.
        let round = reminders::round_at(now_ms, line.key());
        if is_urgent {
            self.reminders.track(node, now, line.clone(), round);
        }

        if self.settings.is_some() && !self.interests.is_empty() {
            let accounts = self.interests.candidates(context.state, &message, &followers);
            let recipients =
                accounts.into_iter().map(|account| message.recipient(account, &followers, round));
            // The users for whom a webhook alert is urgent are paged instead.
            let recipients =
                recipients.filter(|recipient| !is_webhook_alert || !recipient.is_urgent());
            self.schedule(context, node, now, &message, recipients);
        }
    }

    /// Schedules the pushes for one of `account`'s plans: a reminder that is due, or a scheduled
    /// message that could not be sent. `occasion` says which. The timestamp of `due` is the time at
    /// which the plan became due.
    pub(crate) fn remind(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        line: &Line,
        (account, occasion, due): (AccountId, Occasion, Key),
    ) {
        let recipient = Recipient {
            account,
            follows_thread: false,
            round: None,
            plan: Some(Plan { occasion, due_ms: due.hlc.ms() }),
        };
        self.schedule(context, node, now, &Message::new(line), [recipient].into_iter());
    }

    /// Schedules a message's pushes to these users' subscriptions.
    fn schedule(
        &mut self,
        context: &Context<'_>,
        node: &mut Node,
        now: Now,
        message: &Message<'_>,
        recipients: impl Iterator<Item = Recipient>,
    ) {
        let key = message.line.key();
        let Some(identity) = message.line.identity() else { return };
        if self.settings.is_none() {
            return;
        }

        let mut tasks = Vec::new();
        let mut paced_tasks = Vec::new();
        for recipient in recipients {
            let delay = rank_delay(node, recipient.account);
            if self.is_flooded(recipient) || (bug!(PushOnlyFirst) && !delay.is_zero()) {
                continue;
            }

            // Only the subscriptions that existed when the notification became due get it, give or
            // take the clock skew. Otherwise a server that catches up would push messages that the
            // others handled before the user subscribed.
            let due_ms = match recipient.plan {
                Some(plan) => plan.due_ms,
                None => reminders::round_start_ms(key, recipient.round.unwrap_or(FIRST_ROUND)),
            };
            let subscribed_by_ms = due_ms.saturating_add(node.config.timing.max_skew_ms);

            for (subscribed_at, subscription) in subscriptions(context.state, recipient.account) {
                // Only urgent messages are sent to ntfy.
                if subscription.is_ntfy() && !recipient.is_urgent() {
                    continue;
                }
                if subscribed_at.ms() > subscribed_by_ms && !bug!(PushBeforeSubscription) {
                    continue;
                }

                let task = Task {
                    key,
                    message: identity,
                    recipient,
                    subscription: subscription.id(),
                    failures: 0,
                };
                let send_at = now.time + FIRST_DELAY + delay;

                // Google's service drops a long queue, so `pacing.rs` thins out its pushes.
                let is_ordinary = !recipient.is_urgent() && recipient.plan.is_none();
                if subscription.is_at_google() && is_ordinary {
                    paced_tasks.push((send_at, task));
                } else {
                    tasks.push((send_at, task));
                }
            }
        }

        let now_ms = node.clock.client_time_ms(now);
        for (send_at, task) in paced_tasks {
            let is_admitted = self.pacing.admit(context, &self.interests, now_ms, &task, message);
            if is_admitted {
                tasks.push((send_at, task));
            }
        }
        self.enqueue_tasks(node, identity, message.line, tasks);
    }

    /// Whether a recipient already has as many tasks as [`ACCOUNT_TASKS_MAX`] allows.
    fn is_flooded(&self, recipient: Recipient) -> bool {
        let tasks_max =
            if recipient.is_urgent() { 2 * ACCOUNT_TASKS_MAX } else { ACCOUNT_TASKS_MAX };
        self.account_tasks.get(&recipient.account).is_some_and(|count| *count >= tasks_max)
    }

    /// Adds one message's tasks to the schedule. If they exceed a limit, all are dropped.
    fn enqueue_tasks(
        &mut self,
        node: &mut Node,
        identity: Identity,
        line: &Line,
        tasks: Vec<(Time, Task)>,
    ) {
        if tasks.is_empty() {
            return;
        }

        let total = self.scheduled.len() + self.in_flight.len() + tasks.len();
        if total > TASKS_MAX || self.messages.len() >= MESSAGES_MAX {
            node.log(
                Severity::Warn,
                "too many push notifications are waiting; dropping new ones".into(),
            );
            return;
        }

        let pending = self.messages.entry(identity).or_insert_with(|| PendingMessage {
            line: line.clone(),
            keys: vec![line.key()],
            task_count: 0,
        });
        for (send_at, task) in tasks {
            let is_new = self.scheduled.insert((send_at, task));
            if is_new {
                pending.task_count += 1;
                *self.account_tasks.entry(task.recipient.account).or_default() += 1;
            }
        }
    }

    /// Handles the rounds, pushes, disk reads, pages and session alerts that are due.
    pub(crate) fn handle_timeout(
        &mut self,
        context: &mut Context<'_>,
        node: &mut Node,
        now: Now,
    ) -> Vec<Effect> {
        let mut effects = self.fail_overdue_attempts(node, now);
        effects.extend(self.advance_tests(now.time));
        self.reminders.start_read(context.reads, node, now);
        self.start_rounds(context, node, now);
        self.decide_due(context, node, now);
        self.open_alerts.start_read(context.reads, node, now);
        effects.extend(self.check_pages(context, node, now));
        effects.extend(self.take_session_alerts(context, node, now));
        effects
    }

    /// Sends, postpones or drops each scheduled push that is due.
    fn decide_due(&mut self, context: &Context<'_>, node: &Node, now: Now) {
        for _ in 0..TASKS_PER_TICK {
            if self.next_task_due().is_none_or(|at| at > now.time) {
                return;
            }

            // This server may lack deletions, removals and read markers.
            if may_be_behind(node) && !bug!(PushWhileBehind) {
                self.held_until = now.time + RECHECK_DELAY;
                return;
            }

            let Some((_, task)) = self.scheduled.pop_first() else { return };
            // The ID is only used up if the push is sent.
            let id = PushId(self.last_id + 1);
            let decision = self.decide(context, node, now, &task, id);

            match decision {
                Decision::Drop => self.finish(&task),
                Decision::Wait(delay) => _ = self.scheduled.insert((now.time + delay, task)),
                Decision::Send(push, destination) => {
                    self.last_id += 1;
                    self.in_flight.insert(id, task);
                    let is_urgent = push.urgent_round.is_some();
                    let purpose = if is_urgent { Purpose::Urgent } else { Purpose::Ordinary };
                    self.start_attempt(now.time, *push, *destination, purpose);
                }
            }
        }
    }

    /// Handles the result of sending a push, which may be a test, a page or the push of a task.
    pub(crate) fn on_sent(
        &mut self,
        node: &Node,
        now: Now,
        id: PushId,
        outcome: PushOutcome,
    ) -> Vec<Effect> {
        // An attempt that was overdue has been counted as failed already.
        let Some(attempt) = self.attempts.remove(&id) else { return Vec::new() };
        let mut effects = self.learn_from(node, now, &attempt, outcome);

        let subscription = &attempt.destination.subscription;
        if let Some(test) = self.tests.remove(&id) {
            let revision = attempt.destination.revision;
            effects.extend(self.on_test_sent(node, now.time, test, revision, outcome));
        } else if let Some(task) = self.in_flight.remove(&id) {
            effects.extend(self.on_task_sent(node, now, task, subscription.is_ntfy(), outcome));
        } else if let Some(sending) = self.health.remove(&id) {
            effects.extend(health::effects_of(sending, subscription.id(), outcome));
        } else {
            effects.extend(self.on_page_sent(node, now, id, outcome));
        }
        effects
    }

    /// Ends a task, or schedules it again if a retry may succeed.
    fn on_task_sent(
        &mut self,
        node: &Node,
        now: Now,
        task: Task,
        is_ntfy: bool,
        outcome: PushOutcome,
    ) -> Vec<Effect> {
        let now_ms = node.clock.client_time_ms(now);
        let account = task.recipient.account;
        let subscription = task.subscription;

        let mut effects = Vec::new();
        let mut retry_delay = None;
        match outcome {
            PushOutcome::Accepted => effects = self.announce_accepted(now_ms, &task),
            // ntfy limits each server's address, so its pauses are not shared. `backoff.rs` holds
            // the retry back for as long as this server's pause lasts.
            PushOutcome::RetryAfter(_) if is_ntfy => retry_delay = Some(RETRY_DELAY),
            PushOutcome::RetryAfter(delay) => {
                let delay = delay.clamp(RECHECK_DELAY, Duration::from_millis(AGE_MAX_MS));
                let until_ms = now_ms + delay.as_millis() as u64;
                let notice = Notice::Paused { subscription, until_ms };
                effects.extend(announce(&mut self.notices, now_ms, account, notice));
                retry_delay = Some(if bug!(PushRetriesEarly) { RECHECK_DELAY } else { delay });
            }
            PushOutcome::Failed if !bug!(PushNotRetried) => {
                retry_delay = Some(RETRY_DELAY.saturating_mul(2_u32.saturating_pow(task.failures)));
            }
            PushOutcome::Gone if !bug!(PushToGone) => {
                effects.push(Effect::EndSubscription { account, subscription });
            }
            // Any other outcome, such as a rejection, ends the task.
            _ => {}
        }

        // The delay doubles with each failure, so this limit eventually ends the retries.
        match retry_delay.filter(|delay| delay.as_millis() <= AGE_MAX_MS.into()) {
            Some(delay) => {
                let task = Task { failures: task.failures + 1, ..task };
                self.scheduled.insert((now.time + delay, task));
            }
            None => self.finish(&task),
        }
        effects
    }

    /// Announces that the push service has accepted a task's push, so that no server repeats it.
    fn announce_accepted(&mut self, now_ms: u64, task: &Task) -> Vec<Effect> {
        let Task { recipient, subscription, message, key, .. } = *task;
        let account = recipient.account;

        let mut effects = Vec::new();
        if let Some(Plan { due_ms, .. }) = recipient.plan {
            let notice = Notice::Planned { subscription, message, due_ms };
            effects.extend(announce(&mut self.notices, now_ms, account, notice));
        } else if let Some(round) = recipient.round {
            let notice = Notice::Reminded { subscription, message, time_ms: key.hlc.ms(), round };
            effects.extend(announce(&mut self.notices, now_ms, account, notice));
        } else if let Some(pending) = self.messages.get(&message) {
            // Other servers may know the message under any of its keys.
            for key in &pending.keys {
                let notice = Notice::Sent { subscription, room: message.room, key: *key };
                effects.extend(announce(&mut self.notices, now_ms, account, notice));
            }
        }
        effects
    }
}

/// Records a notice on this server, and returns the effect that sends it to the others. Only a
/// seeded bug makes the result `None`.
fn announce(
    notices: &mut Notices,
    now_ms: u64,
    account: AccountId,
    notice: Notice,
) -> Option<Effect> {
    notices.record(now_ms, account, notice);
    if bug!(PushUntold) {
        return None;
    }
    Some(Effect::Broadcast(notice.to_event(account)))
}

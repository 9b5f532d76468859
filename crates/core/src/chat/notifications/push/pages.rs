//! Pages the people on call while any alert is open. An *alert* is a message in which a paging
//! webhook reports a problem (see `open_alerts.rs`). A *page* is an urgent notification that stands
//! for all open alerts of one webhook. It goes to a person's push subscriptions and to their
//! connected sessions, each of which is a *target*.
//!
//! A target is *owed* a page when there is an alert that it has not been paged for, and again
//! whenever a new *round* of an alert begins. Rounds are five minutes apart for the first half
//! hour, and then half an hour apart.
//!
//! Once a second, each server works out who is owed a page. It uses the open alerts, the current
//! members of the groups, the time, and the *notices* in which servers report the pages that they
//! have sent. So there is no leader and no stored timer. Servers take turns to send, as they do for
//! other pushes (see `push.rs`), but each server pages its own sessions.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::features::account::notifications::Alert;
use chatty_protocol::types::push::PushFields;

use super::notices::{Notice, Notices, SentPage};
use super::on_call::{Member, OnCallTeam};
use super::open_alerts::{OpenAlert, Source};
use super::reminders::{INTERVAL_MS, LAST_ROUND};
use super::{IN_FLIGHT_MAX, Pushes, RETRY_DELAY, rank_delay};
use crate::bugs::bug;
use crate::chat::features::account::push::subscriptions;
use crate::chat::notifications::describe::{Description, describe};
use crate::chat::notifications::{Context, Effect};
use crate::node::Node;
use crate::text;
use crate::types::id::{AccountId, Origin};
use crate::types::push::{Push, PushId, PushOutcome, Subscription, SubscriptionId, Urgency};
use crate::types::time::{Key, Now, Time};
use crate::wire::session::ServerState;

/// How often a server checks who is owed a page.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a server that has just started waits, so that it has links, presence and notices.
const START_DELAY: Duration = Duration::from_secs(5);
/// The time between two rounds after [`LAST_ROUND`].
const LATE_INTERVAL_MS: u64 = 30 * 60_000;
/// The least time between a page and the next one for a new alert.
const NEW_ALERT_GAP_MS: u64 = 60_000;
/// The least time between a page and a reminder, so that a storm of alerts shares its reminders.
const REMINDER_GAP_MS: u64 = 4 * 60_000;
/// How far in the future a notice's time may be. A later notice is ignored, so that a wrong clock
/// can't stop the pages.
const FUTURE_MAX_MS: u64 = 60_000;
/// After this many failures in a row, a subscription doesn't count as a way to reach its user.
const FAILING_FROM: u32 = 2;
/// The most failing subscriptions that are remembered.
const FAILURES_MAX: usize = 4096;
/// The most characters of an alert that a page shows.
const SUMMARY_CHARS_MAX: usize = 200;

/// One subscription or session of one person, for one webhook's alerts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Target {
    account: AccountId,
    /// The ID of the subscription. For a session, this holds the session's ID instead.
    subscription: SubscriptionId,
    webhook: AccountId,
}

/// This server's wait for its turn to send a page that a subscription is owed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Turn {
    /// When this server first found that the page is owed.
    owed_since: Time,
    /// The earliest time for an attempt. Each attempt moves it forward.
    not_before: Time,
}

/// A server's state for sending pages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Pages {
    /// When to check next who is owed a page. `None` while no alert is open.
    check_at: Option<Time>,
    /// Nothing is checked before this time.
    starts_at: Time,
    /// The subscriptions that were owed a page at the last check.
    turns: BTreeMap<Target, Turn>,
    /// The pages being sent, each with the notices to broadcast once it is accepted.
    in_flight: BTreeMap<PushId, (Target, Vec<Notice>)>,
    /// The failures in a row of each subscription, until a page or a test gets through.
    failures: BTreeMap<(AccountId, SubscriptionId), u32>,
    /// The notices of the pages that this server's sessions have received. They are not broadcast.
    session_notices: Notices,
}

/// Returns the number of an alert's current round, and the Unix millisecond at which that round
/// began. `fired_ms` is when the alert began to fire.
fn round_at(now_ms: u64, fired_ms: u64) -> (u8, u64) {
    let age_ms = now_ms.saturating_sub(fired_ms);
    // The rounds up to `LAST_ROUND` are the early ones. Late rounds fill the rest of the age.
    let early_rounds = (age_ms / INTERVAL_MS).min(LAST_ROUND.into());
    let early_ms = early_rounds * INTERVAL_MS;
    let late_rounds = (age_ms - early_ms) / LATE_INTERVAL_MS;

    let round = u8::try_from(early_rounds + late_rounds).unwrap_or(u8::MAX);
    (round, fired_ms.saturating_add(early_ms + late_rounds * LATE_INTERVAL_MS))
}

/// A summary of a webhook's open alerts in one log.
#[derive(Clone, Copy)]
struct LogAlerts {
    /// The greatest key of these alerts.
    newest: Key,
    /// The latest time at which any of the alerts began to fire, in Unix milliseconds.
    fired_ms: u64,
    /// The latest time at which a round of any of the alerts began, in Unix milliseconds.
    round_ms: u64,
}

/// A summary of the open alerts of one webhook that a page would stand for.
struct Summary<'a> {
    /// The number of alerts.
    count: usize,
    /// The alert that began to fire last. The page shows this one.
    newest: &'a OpenAlert,
    /// The alerts by the log that holds them. Logs are compared separately, because after a
    /// partition an old alert can arrive later than the page for a newer one.
    logs: BTreeMap<Origin, LogAlerts>,
}

impl<'a> Summary<'a> {
    /// Summarises the alerts that have been firing for at least `delay_ms`, if there are any.
    fn of(alerts: &[&'a OpenAlert], now_ms: u64, delay_ms: u64) -> Option<Self> {
        let is_old_enough =
            |alert: &&OpenAlert| now_ms.saturating_sub(alert.content.fired_ms) >= delay_ms;
        let included = || alerts.iter().copied().filter(is_old_enough);
        let newest = included().max_by_key(|alert| (alert.content.fired_ms, alert.key()))?;

        let mut logs = BTreeMap::new();
        for alert in included() {
            let fired_ms = alert.content.fired_ms;
            let (_, round_ms) = round_at(now_ms, fired_ms);
            let first = LogAlerts { newest: alert.key(), fired_ms, round_ms };
            let log: &mut LogAlerts = logs.entry(alert.key().origin).or_insert(first);
            log.newest = log.newest.max(alert.key());
            log.fired_ms = log.fired_ms.max(fired_ms);
            log.round_ms = log.round_ms.max(round_ms);
        }
        Some(Self { count: included().count(), newest, logs })
    }

    /// Whether a target is owed a page now, given the notices of earlier ones.
    fn is_owed(&self, target: Target, notices: &Notices, now_ms: u64) -> bool {
        let sent = notices.pages(target.account, target.subscription, target.webhook);
        let sent: Vec<SentPage> =
            sent.filter(|page| page.at_ms <= now_ms + FUTURE_MAX_MS).collect();
        let last_page_ms = sent.iter().map(|page| page.at_ms).max().unwrap_or(0);

        self.logs.iter().any(|(origin, log)| {
            // Logs have no gaps, so a page covers every alert of the log up to its key, unless one
            // of them has fired again since.
            let page = sent.iter().find(|page| page.newest_alert.origin == *origin);
            let covering_page = page.filter(|page| {
                page.newest_alert.seq >= log.newest.seq && page.at_ms >= log.fired_ms
            });

            match covering_page {
                _ if bug!(PageCoversUnseen) && last_page_ms >= log.round_ms => false,
                // The target has not been paged for some alert yet.
                None => now_ms >= last_page_ms + NEW_ALERT_GAP_MS,
                // A reminder is owed if a round has begun since the page.
                Some(page) => page.at_ms < log.round_ms && now_ms >= last_page_ms + REMINDER_GAP_MS,
            }
        })
    }

    /// The notices that record a page to a target, one for each log.
    fn notices(&self, target: Target, now_ms: u64) -> Vec<Notice> {
        let Target { subscription, webhook, .. } = target;
        let notice = |log: &LogAlerts| {
            // The clock of the server that accepted an alert may be ahead. The page must not seem
            // older than the round, or it would be owed again.
            let at_ms = now_ms.max(log.round_ms);
            Notice::Paged { subscription, webhook, key: log.newest, at_ms }
        };
        self.logs.values().map(notice).collect()
    }

    /// The current round of the newest alert.
    fn round(&self, now_ms: u64) -> u8 {
        let (round, _start_ms) = round_at(now_ms, self.newest.content.fired_ms);
        round
    }

    /// Whether the newest alert's text may be shown. A message names the changes, such as bans,
    /// that decide who may read it, and all of them must be in effect here.
    fn can_show(&self, context: &Context<'_>, node: &Node) -> bool {
        context.withheld.has_all(node, &self.newest.line.event.access_dependencies())
    }

    /// Builds the page for one subscription. Returns `None` if the newest alert can't be described.
    fn build_push(
        &self,
        context: &Context<'_>,
        node: &Node,
        now_ms: u64,
        account: AccountId,
        subscription: Subscription,
        id: PushId,
    ) -> Option<Push> {
        let event = &self.newest.line.event;
        let Description { author, room, summary: newest_text } =
            describe(context, now_ms, account, event, SUMMARY_CHARS_MAX)?;
        let count = self.count;
        let body = if !self.can_show(context, node) {
            text!("push-alerts-hidden", "Open alerts: {count}", count)
        } else if count > 1 {
            let title = &self.newest.content.report.title;
            text!("push-alerts", "{count} alerts are firing. The newest: {title}", count, title)
        } else {
            newest_text
        };

        let push = PushFields {
            id,
            subscription,
            message: event.identity()?,
            room,
            author: author.to_string(),
            author_label: author,
            text: body.to_string(),
            summary: body,
            is_call: false,
            file: None,
            time_ms: now_ms,
            urgency: Urgency::High,
            urgent_round: Some(self.round(now_ms)),
            is_test: false,
            occasion: None,
            web_address: context.listeners.link_origin(&node.config.me.slot).to_owned(),
        };
        Some(push.build())
    }
}

impl Pages {
    /// The state of a server that starts at `now`.
    pub(super) fn starting_at(now: Time) -> Self {
        Self { starts_at: now + START_DELAY, ..Self::default() }
    }

    pub(super) const fn next_deadline(&self) -> Option<Time> {
        self.check_at
    }

    /// Plans a check, unless one is planned already. Call this when the open alerts have changed.
    pub(super) fn wake(&mut self, now: Time) {
        self.check_at.get_or_insert(now.max(self.starts_at));
    }

    /// Whether so many pages to a subscription have failed in a row that it no longer counts as a
    /// way to reach its user.
    pub(super) fn is_failing(&self, account: AccountId, subscription: SubscriptionId) -> bool {
        self.failures.get(&(account, subscription)).is_some_and(|count| *count >= FAILING_FROM)
    }

    /// Forgets a subscription's failures, because some server has got through to it.
    pub(super) fn forget_failures(&mut self, account: AccountId, subscription: SubscriptionId) {
        self.failures.remove(&(account, subscription));
    }

    /// Forgets the failures of all of an account's subscriptions, because the user changed them.
    pub(super) fn forget_all_failures(&mut self, account: AccountId) {
        self.failures.retain(|(user, _), _| *user != account);
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.in_flight.len() <= IN_FLIGHT_MAX, "too many pages are being sent");
        assert!(self.failures.len() <= FAILURES_MAX, "failing subscriptions exceed their limit");
        self.session_notices.assert_invariants();
    }
}

/// One check of who is owed a page. It only reads the server's state, and collects results that
/// [`Pushes::check_pages`] applies afterwards.
struct Check<'a> {
    context: &'a Context<'a>,
    node: &'a Node,
    pushes: &'a Pushes,
    now: Time,
    now_ms: u64,
    /// The subscriptions that are still or newly owed a page. This replaces [`Pages::turns`].
    turns: BTreeMap<Target, Turn>,
    /// The pages to send to subscriptions, each with its notices.
    push_pages: Vec<(Target, Push, Vec<Notice>)>,
    /// The pages to send to connected sessions, each with its notices.
    session_pages: Vec<(Target, Effect, Vec<Notice>)>,
}

impl Check<'_> {
    /// Checks the group that a webhook pages, and then its fallback.
    fn check_webhook(&mut self, source: Source<'_>, alerts: &[&OpenAlert]) {
        let team = OnCallTeam::in_context(self.context, self.pushes, self.now_ms, source);
        // The group itself is paged without delay.
        if let Some(summary) = Summary::of(alerts, self.now_ms, 0) {
            for member in &team.members {
                self.check_member(*member, source, &summary);
            }
        }

        let Some(fallback) = &team.fallback else { return };
        // If nobody in the group can be reached, the fallback is paged at once.
        let fallback_waits = team.reaches_members() || bug!(FallbackAlwaysWaits);
        let delay_ms = if fallback_waits { u64::from(fallback.after_minutes) * 60_000 } else { 0 };
        let Some(summary) = Summary::of(alerts, self.now_ms, delay_ms) else { return };
        for member in &team.fallback_members {
            let is_checked_already =
                team.members.iter().any(|other| other.account == member.account);
            if !is_checked_already {
                self.check_member(*member, source, &summary);
            }
        }
    }

    /// Checks which of a member's subscriptions and sessions are owed a page.
    fn check_member(&mut self, member: Member, source: Source<'_>, summary: &Summary<'_>) {
        if !member.is_paged() {
            return;
        }

        let account = member.account;
        let target_for = |subscription| Target { account, subscription, webhook: source.webhook };
        for (_, subscription) in subscriptions(self.context.state, account) {
            let target = target_for(subscription.id());
            if self.pushes.allows(&subscription)
                && summary.is_owed(target, &self.pushes.notices, self.now_ms)
            {
                self.take_turn(target, subscription, summary);
            }
        }

        for session in self.context.activity.paged_sessions_of(account) {
            let target = target_for(SubscriptionId(session.0));
            if summary.is_owed(target, &self.pushes.pages.session_notices, self.now_ms)
                && summary.can_show(self.context, self.node)
            {
                let room = self.context.state.name(source.room).map(str::to_owned);
                // `Alert` is the protocol's name for any notification to a session.
                let alert =
                    Alert::new(summary.newest.line.clone(), room, summary.round(self.now_ms));
                let effect = Effect::Alert { sessions: vec![session], alert };
                self.session_pages.push((target, effect, summary.notices(target, self.now_ms)));
            }
        }
    }

    /// Notes that a subscription is owed a page, and builds the page if it is this server's turn.
    fn take_turn(&mut self, target: Target, subscription: Subscription, summary: &Summary<'_>) {
        let pages = &self.pushes.pages;
        let new_turn = Turn { owed_since: self.now, not_before: self.now };
        let mut turn = pages.turns.get(&target).copied().unwrap_or(new_turn);

        // Even the first server waits for one check, so that the first page of a storm of alerts
        // can say how many there are.
        let turn_at = turn.owed_since + CHECK_INTERVAL + rank_delay(self.node, target.account);
        let has_space = pages.in_flight.len() + self.push_pages.len() < IN_FLIGHT_MAX;
        if self.now >= turn_at.max(turn.not_before) && has_space {
            // The pages of this check get consecutive IDs after the last one that was used.
            let id = PushId(self.pushes.last_id + 1 + self.push_pages.len() as u64);
            let push = summary.build_push(
                self.context,
                self.node,
                self.now_ms,
                target.account,
                subscription,
                id,
            );
            if let Some(push) = push {
                self.push_pages.push((target, push, summary.notices(target, self.now_ms)));
            }
            // Don't send the page again while its outcome is unknown.
            turn.not_before = self.now + Duration::from_millis(NEW_ALERT_GAP_MS);
        }
        self.turns.insert(target, turn);
    }
}

impl Pushes {
    /// Sends the pages that are owed, if it is time to check.
    pub(super) fn check_pages(
        &mut self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
    ) -> Vec<Effect> {
        if self.pages.check_at.is_none_or(|at| at > now.time) {
            return Vec::new();
        }

        let now_ms = node.clock.client_time_ms(now);
        self.open_alerts.expire(context.state, now.time, now_ms);
        self.pages.check_at = (!self.open_alerts.is_empty()).then(|| now.time + CHECK_INTERVAL);

        // A server that is catching up may still lack acknowledgements, and changes of the groups.
        if node.state() == ServerState::CatchingUp {
            return Vec::new();
        }

        let mut check = Check {
            context,
            node,
            pushes: self,
            now: now.time,
            now_ms,
            turns: BTreeMap::new(),
            push_pages: Vec::new(),
            session_pages: Vec::new(),
        };
        for (source, alerts) in self.open_alerts.by_webhook() {
            check.check_webhook(source, &alerts);
        }

        let Check { turns, push_pages, session_pages, .. } = check;
        self.pages.turns = turns;
        for (target, push, notices) in push_pages {
            self.last_id = self.last_id.max(push.id.0);
            self.pages.in_flight.insert(push.id, (target, notices));
            self.outbox.push_back(push);
        }

        let mut effects = Vec::with_capacity(session_pages.len());
        for (target, effect, notices) in session_pages {
            for notice in notices {
                self.pages.session_notices.record(now_ms, target.account, notice);
            }
            effects.push(effect);
        }
        effects
    }

    /// Handles the result of sending a push. Returns `None` if the push was not a page.
    pub(super) fn on_page_sent(
        &mut self,
        node: &Node,
        now: Now,
        id: PushId,
        outcome: PushOutcome,
    ) -> Option<Vec<Effect>> {
        let (target, notices) = self.pages.in_flight.remove(&id)?;
        let Target { account, subscription, .. } = target;
        let retry_delay = match outcome {
            PushOutcome::Accepted => {
                self.pages.forget_failures(account, subscription);
                let now_ms = node.clock.client_time_ms(now);
                let announce = |notice: Notice| {
                    self.notices.record(now_ms, account, notice);
                    Effect::Broadcast(notice.to_event(account))
                };
                return Some(notices.into_iter().map(announce).collect());
            }
            PushOutcome::Gone => {
                return Some(vec![Effect::EndSubscription { account, subscription }]);
            }
            PushOutcome::RetryAfter(delay) => {
                delay.clamp(CHECK_INTERVAL, Duration::from_millis(INTERVAL_MS))
            }
            _ => RETRY_DELAY,
        };

        if let Some(turn) = self.pages.turns.get_mut(&target) {
            turn.not_before = now.time + retry_delay;
        }

        if self.pages.failures.len() >= FAILURES_MAX {
            self.pages.failures.pop_first();
        }
        let failures = self.pages.failures.entry((account, subscription)).or_default();
        *failures = failures.saturating_add(1);
        Some(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_are_five_minutes_apart_for_half_an_hour_and_then_half_an_hour() {
        for (age_minutes, round, start_minutes) in
            [(0, 0, 0), (4, 0, 0), (5, 1, 5), (59, 6, 30), (60, 7, 60), (1439, 52, 1410)]
        {
            assert_eq!(
                round_at(1000 + age_minutes * 60_000, 1000),
                (round, 1000 + start_minutes * 60_000)
            );
        }
        assert_eq!(round_at(0, 1000), (0, 1000), "the accepting server's clock is ahead");
    }
}

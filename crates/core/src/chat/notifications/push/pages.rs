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
//! other pushes (see `push.rs`), but each server pages its own sessions. Nobody waits for the turn
//! of a server that has fallen silent, or has announced that it is backing off (see `backoff.rs`).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::features::account::notifications::Alert;
use chatty_protocol::features::room::paging::Reach;
use chatty_protocol::types::push::PushFields;

use super::attempts::Purpose;
use super::destination::{Destination, Revision};
use super::late_recipients::{self, LateRecipients, Listings, Recipient};
use super::links::web_address_for;
use super::notices::{Notice, Notices, SentPage};
use super::on_call::{Member, OnCallTeam};
use super::open_alerts::{OpenAlert, Source};
use super::page_slots::{PAGES_MAX, PageSlots};
use super::reminders::{INTERVAL_MS, LAST_ROUND};
use super::{Pushes, RANK_DELAY, may_be_behind, rank_score, responsive_peers};
use crate::bugs::bug;
use crate::chat::notifications::describe::{Description, describe};
use crate::chat::notifications::{Context, Effect};
use crate::node::Node;
use crate::text;
use crate::types::id::{AccountId, Origin};
use crate::types::loss_texts;
use crate::types::push::{Push, PushId, PushOutcome, Subscription, SubscriptionId, Urgency};
use crate::types::time::{Key, Now, Time};

/// How often a server checks who is owed a page.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How soon after a page's outcome a server checks again, because other pages may wait for its slot.
const AFTER_OUTCOME_DELAY: Duration = Duration::from_millis(100);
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
/// The most characters of an alert that a page shows.
const SUMMARY_CHARS_MAX: usize = 200;
/// Takes the place of a subscription in the notices of pages to a user who has only sessions.
const ANY_SESSION: SubscriptionId = SubscriptionId(u64::MAX);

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
    /// The earliest time for an attempt. Each attempt that doesn't fail moves it forward.
    not_before: Time,
    /// The end of the delay that this server last reported to the others.
    announced_delay: Option<Time>,
}

/// A server's state for sending pages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Pages {
    /// When to check next who is owed a page. `None` while no alert is open or lapsed.
    check_at: Option<Time>,
    /// Nothing is checked before this time.
    starts_at: Time,
    /// The subscriptions that were owed a page at the last check.
    turns: BTreeMap<Target, Turn>,
    /// The pages being sent, each with the notices to broadcast once it is accepted.
    in_flight: BTreeMap<PushId, (Target, Vec<Notice>)>,
    /// The webhooks with an alert whose page was overdue at the last check.
    undelivered: BTreeSet<AccountId>,
    /// The notices of the pages that this server's sessions have received. They are not broadcast.
    session_notices: Notices,
    late_recipients: LateRecipients,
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
    /// The number of alerts, including those that only the index has.
    count: usize,
    /// The alert that began to fire last. The page shows this one.
    newest: &'a OpenAlert,
    /// The alerts that belong in the Activity of everyone who is paged.
    to_list: Vec<&'a OpenAlert>,
    /// The alerts by the log that holds them. Logs are compared separately, because after a
    /// partition an old alert can arrive later than the page for a newer one.
    logs: BTreeMap<Origin, LogAlerts>,
}

impl<'a> Summary<'a> {
    /// Summarises the alerts that have been firing for at least `delay_ms`, if there are any.
    /// `count` is their number, which `alerts` can't tell in a storm.
    fn of(alerts: &[&'a OpenAlert], count: usize, now_ms: u64, delay_ms: u64) -> Option<Self> {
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

        let to_list = late_recipients::newest(included());
        Some(Self { count, newest, to_list, logs })
    }

    /// Whether a target is owed a page now, given the notices of earlier ones.
    fn is_owed(&self, target: Target, notices: &Notices, now_ms: u64) -> bool {
        let sent = notices.pages(target.account, target.subscription, target.webhook);
        let sent: Vec<SentPage> =
            sent.filter(|page| page.at_ms <= now_ms + FUTURE_MAX_MS).collect();
        let last_page_ms = sent.iter().map(|page| page.at_ms).max().unwrap_or(0);

        self.logs.iter().any(|(origin, log)| {
            let page = sent.iter().find(|page| page.newest_alert.origin == *origin);
            let covering_page = page.filter(|page| page.covers(log.newest, log.fired_ms));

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
            let title = loss_texts::title_arg(&self.newest.content.report.title);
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
            web_address: web_address_for(context.state, context.listeners, node, account),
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

    pub(super) fn in_flight_count(&self) -> usize {
        self.in_flight.len()
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.in_flight.len() <= PAGES_MAX, "too many pages are being sent");
        self.session_notices.assert_invariants();
    }
}

/// A page that a check has decided to send to a subscription.
struct PushPage {
    target: Target,
    destination: Destination,
    push: Push,
    /// The notices to broadcast once it is accepted.
    notices: Vec<Notice>,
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
    slots: PageSlots,
    push_pages: Vec<PushPage>,
    /// The notices of the pages to this server's sessions, each with its user.
    session_notices: Vec<(AccountId, Notice)>,
    /// The notices for the other servers, each with its user.
    announcements: Vec<(AccountId, Notice)>,
    /// The pages to send to connected sessions.
    session_pages: Vec<Effect>,
    listings: Listings<'a>,
}

impl Check<'_> {
    /// Checks the group that a webhook pages, and then its fallback.
    fn check_webhook(&mut self, source: Source<'_>, alerts: &[&OpenAlert]) {
        let team = OnCallTeam::in_context(self.context, self.pushes, self.now_ms, source);
        // The group itself is paged without delay.
        if let Some(summary) = self.summarise(source, alerts, 0) {
            for member in &team.members {
                self.check_member(*member, source, &summary);
            }
        }

        let Some(fallback) = &team.fallback else { return };
        // If nobody in the group can be reached, the fallback is paged at once.
        let fallback_waits = team.reaches_members() || bug!(FallbackAlwaysWaits);
        let delay_ms = if fallback_waits { u64::from(fallback.after_minutes) * 60_000 } else { 0 };
        let Some(summary) = self.summarise(source, alerts, delay_ms) else { return };
        for member in &team.fallback_members {
            let is_checked_already =
                team.members.iter().any(|other| other.account == member.account);
            if !is_checked_already {
                self.check_member(*member, source, &summary);
            }
        }
    }

    /// Summarises a webhook's alerts that have been firing for at least `delay_ms`.
    fn summarise<'a>(
        &self,
        source: Source<'_>,
        alerts: &[&'a OpenAlert],
        delay_ms: u64,
    ) -> Option<Summary<'a>> {
        let count = self.pushes.open_alerts.count_open(source, self.now_ms, delay_ms);
        Summary::of(alerts, count, self.now_ms, delay_ms)
    }

    /// Checks which of a member's subscriptions and sessions are owed a page.
    fn check_member(&mut self, member: Member, source: Source<'_>, summary: &Summary<'_>) {
        if !member.is_paged() {
            return;
        }

        let account = member.account;
        self.listings.check(Recipient { account, webhook: source.webhook }, &summary.to_list);

        for destination in Destination::all(self.context.state, account) {
            let subscription = destination.revision.subscription;
            let target = Target { account, subscription, webhook: source.webhook };
            if self.pushes.allows(&destination.subscription)
                && summary.is_owed(target, &self.pushes.notices, self.now_ms)
            {
                self.take_turn(target, destination, summary);
            }
        }

        if summary.can_show(self.context, self.node) {
            self.check_sessions(member, source, summary);
        }
    }

    /// Pages a member's sessions at this server, if they are owed a page.
    fn check_sessions(&mut self, member: Member, source: Source<'_>, summary: &Summary<'_>) {
        let account = member.account;
        let now_ms = self.now_ms;
        let sent = &self.pushes.pages.session_notices;

        // A page to a session only counts as delivered if that is how its user is reached. The
        // other servers are then notified, so that their `health` agrees.
        let any_session = Target { account, subscription: ANY_SESSION, webhook: source.webhook };
        let is_report_owed =
            member.reach == Reach::Session && summary.is_owed(any_session, sent, now_ms);

        let mut sessions = Vec::new();
        for session in self.context.activity.paged_sessions_of(account) {
            let target = Target { subscription: SubscriptionId(session.0), ..any_session };
            if is_report_owed || summary.is_owed(target, sent, now_ms) {
                sessions.push(session);
                for notice in summary.notices(target, now_ms) {
                    self.session_notices.push((account, notice));
                }
            }
        }
        if sessions.is_empty() {
            return;
        }

        if is_report_owed {
            for notice in summary.notices(any_session, now_ms) {
                self.session_notices.push((account, notice));
                self.announcements.push((account, notice));
            }
        }

        let room = self.context.state.name(source.room).map(str::to_owned);
        // `Alert` is the protocol's name for any notification to a session.
        let alert = Alert::new(summary.newest.line.clone(), room, summary.round(now_ms));
        self.session_pages.push(Effect::Alert { sessions, alert });
    }

    /// Notes that a subscription is owed a page, and builds the page if it is this server's turn.
    fn take_turn(&mut self, target: Target, destination: Destination, summary: &Summary<'_>) {
        let Pushes { pages, backoffs, .. } = self.pushes;
        let revision = destination.revision;
        let new_turn = Turn { owed_since: self.now, not_before: self.now, announced_delay: None };
        let mut turn = pages.turns.get(&target).copied().unwrap_or(new_turn);

        // A test or a new token ends the delays of all servers at once. They must then take turns
        // again, or each of them would send the page.
        let delayed_until = backoffs.until(&destination, self.now);
        if delayed_until.is_none() && turn.announced_delay.is_some_and(|until| until > self.now) {
            turn = new_turn;
        }

        // Even the first server waits for one check, so that the first page of a storm of alerts
        // can say how many there are.
        let turn_at = turn.owed_since + CHECK_INTERVAL + self.rank_delay(revision);
        let has_space = self.slots.has_space(&destination, backoffs.has_failed(revision));

        if let Some(until) = delayed_until {
            if turn.announced_delay != Some(until) {
                turn.announced_delay = Some(until);
                self.announce_delay(revision, until);
            }
        } else if self.now >= turn_at.max(turn.not_before) && has_space {
            self.queue_page(target, destination, summary);
            // This limits the repeats if the page stays owed, as it can after a wrong clock.
            turn.not_before = self.now + Duration::from_millis(NEW_ALERT_GAP_MS);
        }
        self.turns.insert(target, turn);
    }

    /// How long this server leaves a subscription's page to the servers that rank before it. Only
    /// those count that are likely to send it.
    fn rank_delay(&self, revision: Revision) -> Duration {
        let own_score = rank_score(revision.account, &self.node.config.me.slot);
        let earlier_servers = responsive_peers(self.node).filter(|peer| {
            rank_score(revision.account, peer) > own_score
                && !self.pushes.backoffs.is_peer_backing_off(self.now, revision, peer)
        });
        let rank = earlier_servers.count() as u32;
        if bug!(PushUnranked) { Duration::ZERO } else { RANK_DELAY * rank }
    }

    /// Tells the other servers not to wait for this one before `until`.
    fn announce_delay(&mut self, revision: Revision, until: Time) {
        let Revision { account, subscription, stored_at } = revision;
        let wait_ms = until.since(self.now).as_millis() as u64;
        self.announcements.push((account, Notice::BackingOff { subscription, stored_at, wait_ms }));
    }

    fn queue_page(&mut self, target: Target, destination: Destination, summary: &Summary<'_>) {
        // The pages of this check get consecutive IDs after the last one that was used.
        let id = PushId(self.pushes.last_id + 1 + self.push_pages.len() as u64);
        let subscription = destination.subscription.clone();
        let push = summary.build_push(
            self.context,
            self.node,
            self.now_ms,
            target.account,
            subscription,
            id,
        );
        let Some(push) = push else { return };

        self.slots.take(&destination);
        let notices = summary.notices(target, self.now_ms);
        self.push_pages.push(PushPage { target, destination, push, notices });
    }
}

impl Pushes {
    /// Whether a webhook has an open alert for which nobody has got a page in time.
    pub(crate) fn has_undelivered_alert(&self, webhook: AccountId) -> bool {
        self.pages.undelivered.contains(&webhook)
    }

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

        // If all servers have restarted, the notices are lost, and the pages must first go out again.
        if now.time >= self.pages.starts_at + RANK_DELAY {
            self.pages.undelivered = self.find_undelivered(context, node, now_ms);
        }

        // This server may lack acknowledgements, and changes of the groups.
        if may_be_behind(node) {
            return Vec::new();
        }

        let mut check = Check {
            context,
            node,
            pushes: self,
            now: now.time,
            now_ms,
            turns: BTreeMap::new(),
            slots: PageSlots::in_use(self),
            push_pages: Vec::new(),
            session_notices: Vec::new(),
            announcements: Vec::new(),
            session_pages: Vec::new(),
            listings: Listings::new(&self.pages.late_recipients, context.activity, node, now.time),
        };
        for (source, alerts) in self.open_alerts.by_webhook() {
            check.check_webhook(source, &alerts);
        }

        let Check {
            turns,
            push_pages,
            session_notices,
            announcements,
            session_pages,
            listings,
            ..
        } = check;
        let (late_recipients, listing_effects) = listings.finish();
        self.pages.late_recipients = late_recipients;
        self.pages.turns = turns;
        for PushPage { target, destination, push, notices } in push_pages {
            self.last_id = self.last_id.max(push.id.0);
            self.pages.in_flight.insert(push.id, (target, notices));
            self.start_attempt(now.time, push, destination, Purpose::Page);
        }

        for (account, notice) in session_notices {
            self.pages.session_notices.record(now_ms, account, notice);
        }

        let mut effects = session_pages;
        effects.extend(listing_effects);
        for (account, notice) in announcements {
            effects.push(self.announce_page_notice(now_ms, account, notice));
        }
        effects
    }

    /// Records a notice on this server, and returns the effect that sends it to the others.
    fn announce_page_notice(&mut self, now_ms: u64, account: AccountId, notice: Notice) -> Effect {
        self.notices.record(now_ms, account, notice);
        Effect::Broadcast(notice.to_event(account))
    }

    /// Handles the result of sending a page.
    pub(super) fn on_page_sent(
        &mut self,
        node: &Node,
        now: Now,
        id: PushId,
        outcome: PushOutcome,
    ) -> Vec<Effect> {
        let Some((target, notices)) = self.pages.in_flight.remove(&id) else { return Vec::new() };
        let Target { account, subscription, .. } = target;
        self.pages.check_at = self.pages.check_at.map(|at| at.min(now.time + AFTER_OUTCOME_DELAY));

        if outcome == PushOutcome::Accepted {
            let now_ms = node.clock.client_time_ms(now);
            let announce = |notice| self.announce_page_notice(now_ms, account, notice);
            return notices.into_iter().map(announce).collect();
        }

        // From here on, the subscription's delay decides when the page is tried again.
        if let Some(turn) = self.pages.turns.get_mut(&target) {
            turn.not_before = now.time;
        }

        if outcome == PushOutcome::Gone {
            return vec![Effect::EndSubscription { account, subscription }];
        }
        Vec::new()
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

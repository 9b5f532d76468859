//! Turns reports into messages and edits. A *report* comes from a *sender*, such as Prometheus, and
//! says that one alert is firing or is resolved.
//!
//! A message's ID is derived from its report, so repeats and both sides of a partition give one
//! message. The ID's time is the alert's start, moved by whole days into the last day. So an alert
//! that keeps firing gets a new message each day.

use super::{ALERTS_PER_REQUEST_MAX, PostAlerts};
use crate::bugs::bug;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, Needs, Scopes, Writable};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers;
use crate::chat::sessions::messages::attention::Draft;
use crate::store::is_before_cutoff;
use crate::types::alert::{AlertContent, Report};
use crate::types::annotation::AnnotationKind;
use crate::types::event::{BODY_BYTES_MAX, Body, Identity, MENTIONS_MAX, Msg};
use crate::types::id::{AccountId, Mid};
use crate::types::message::{EditTrailer, Extras, PagedAlert};
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::{ErrorReason, Line};

const DAY_MS: u64 = 24 * 3_600_000;
/// How far a sender's clock can be ahead without giving an alert a second message on its first day.
const SENDER_SKEW_MS: u64 = 10 * 60_000;
/// For at least this long, a report without a start is recognised when it is sent again.
const RETRY_PERIOD_MS: u64 = 10 * 60_000;
/// How many earlier days' messages a resolution ends.
const RESOLVED_DAYS_MAX: u64 = 30;

/// The IDs that the messages of one alert can have.
struct Ids {
    /// The part that all the IDs share. They differ only in their times.
    random: u128,
    /// The time of the ID for a new message.
    current_ms: u64,
    /// A firing report updates a message whose ID has this time or a later one.
    same_from_ms: u64,
    /// The times of all IDs that are looked up.
    times_ms: Vec<u64>,
}

impl Ids {
    fn of(report: &Report, now_ms: u64) -> Self {
        let key = to_bytes(&(report.fingerprint, report.started_ms));
        let random = first_sixteen(&blake3::derive_key("chatty alerts", &key).into());

        let Some(started_ms) = report.started_ms else {
            // Without a start, the time is rounded, so that a retry finds the same message.
            let current_ms = now_ms - now_ms % RETRY_PERIOD_MS;
            let previous_ms = current_ms.saturating_sub(RETRY_PERIOD_MS);
            let times_ms = vec![previous_ms, current_ms, current_ms + RETRY_PERIOD_MS];
            return Self { random, current_ms, same_from_ms: previous_ms, times_ms };
        };

        // Move the alert's start by whole days into the last 24 hours.
        let first_ms = started_ms.saturating_sub(SENDER_SKEW_MS);
        let since_ms = (now_ms % DAY_MS + DAY_MS - first_ms % DAY_MS) % DAY_MS;
        let current_ms = now_ms.saturating_sub(since_ms);

        // A resolution also ends the messages of earlier days.
        let days_firing = current_ms.saturating_sub(first_ms) / DAY_MS;
        let earlier_days =
            if report.is_resolved() { days_firing.clamp(1, RESOLVED_DAYS_MAX) } else { 0 };
        let earlier = (1..=earlier_days).map(|days| current_ms.saturating_sub(days * DAY_MS));

        // Another server's clock may have begun the next day.
        let times_ms = earlier.chain([current_ms, current_ms + DAY_MS]).collect();
        Self { random, current_ms, same_from_ms: current_ms, times_ms }
    }

    const fn at(&self, time_ms: u64) -> Mid {
        Mid::at(time_ms, self.random)
    }

    fn includes(&self, mid: Mid) -> bool {
        mid == self.at(mid.unix_ms())
    }
}

/// A stored message of an alert. A deleted one has no content.
struct Stored {
    message: Identity,
    content: Option<AlertContent>,
    /// The ID of its latest edit.
    edit: Option<Mid>,
}

impl Stored {
    fn of(line: &Line) -> Option<Self> {
        let details = line.event.details();
        Some(Self {
            message: line.event.subject()?,
            content: details.extensions.alert(),
            edit: details.annotations.and_then(|state| Some(state.edit?.mid)),
        })
    }
}

/// Whether a resolution also ends this alert. A restarted Prometheus gives the same alert a later
/// start.
fn ends(resolution: &Report, alert: &Report) -> bool {
    let times = alert.started_ms.zip(resolution.resolved_ms);
    alert.fingerprint == resolution.fingerprint
        && times.is_some_and(|(started_ms, resolved_ms)| started_ms < resolved_ms)
}

/// The state that is shared while the reports of one request are applied.
struct Posting<'a, 'b> {
    context: &'a mut RequestContext<'b>,
    webhook: StoredWebhook,
    /// The content of an alert that fires now, with a placeholder for the report.
    paging: AlertContent,
    /// The users whom such an alert pages first.
    recipients: Vec<AccountId>,
    /// Whether another server may have received a state that this one doesn't know of.
    may_be_outdated: bool,
}

impl<'a, 'b> Posting<'a, 'b> {
    fn new(context: &'a mut RequestContext<'b>, webhook: StoredWebhook, group: String) -> Self {
        let fired_ms = context.clock_ms();
        let team = context.on_call_team(webhook.room, webhook.account, &group);

        // If nobody in the group can be reached, its fallback is paged without delay.
        let is_escalated = !team.reaches_members();
        let first = if is_escalated { &team.fallback_members } else { &team.members };
        let reachable = first.iter().filter(|member| member.reach.is_reachable());
        let recipients: Vec<_> =
            reachable.map(|member| member.account).take(MENTIONS_MAX).collect();
        let mut fallback = team.fallback;
        if is_escalated && let Some(fallback) = &mut fallback {
            fallback.after_minutes = 0;
        }

        let is_unpaged = recipients.is_empty();
        let paging =
            AlertContent { report: Report::default(), fired_ms, group, fallback, is_unpaged };
        let may_be_outdated = context.may_be_outdated() && !bug!(AlertStateAssumed);
        Self { context, webhook, paging, recipients, may_be_outdated }
    }

    /// Updates the stored messages that a report is about, or posts a new one if there are none.
    fn apply(&mut self, report: &Report, stored: &[Stored]) -> Result<(), Refusal> {
        let ids = Ids::of(report, self.paging.fired_ms);
        let is_same = |stored: &&Stored| {
            let mid = stored.message.mid;
            ids.includes(mid) && (report.is_resolved() || mid.unix_ms() >= ids.same_from_ms)
        };
        let is_ended = |stored: &&Stored| {
            stored.content.as_ref().is_some_and(|content| ends(report, &content.report))
        };
        let found: Vec<_> =
            stored.iter().filter(|stored| is_same(stored) || is_ended(stored)).collect();
        if found.is_empty() {
            return self.post(report, &ids);
        }
        found.into_iter().try_for_each(|stored| self.update(report, stored))
    }

    fn post(&mut self, report: &Report, ids: &Ids) -> Result<(), Refusal> {
        self.pay()?;

        let room = self.webhook.room;
        let mut mid = ids.at(ids.current_ms);
        if is_before_cutoff(mid, self.context.state().cutoff_ms(room)) || bug!(AlertIdIsFresh) {
            mid = ids.at(self.paging.fired_ms);
        }

        let content = AlertContent { report: report.clone(), ..self.paging.clone() };
        let body = Body::Msg(Msg { nick: self.webhook.nick(), text: content.text() });
        let recipients = if report.is_resolved() { Vec::new() } else { self.recipients.clone() };
        let mut extras = Extras::default();
        extras.alert = Some(Box::new(PagedAlert { content: content.clone(), recipients }));

        let author = self.webhook.account;
        let draft =
            Draft { to: Writable::of_webhook(&self.webhook), author, body: &body, extras: &extras };
        self.context.append_message(draft, mid)?;

        // If another server has posted it too, the earlier copy counts. An edit outlasts both.
        if report.is_resolved() || self.may_be_outdated {
            let message = Identity { room, account: author, mid };
            self.edit(&Stored { message, content: None, edit: None }, &content, true)?;
        }
        Ok(())
    }

    /// Edits an alert's message if the alert was resolved or fires again. An unchanged state is
    /// written again only if another server may have a different one.
    fn update(&mut self, report: &Report, stored: &Stored) -> Result<(), Refusal> {
        // A message without content was deleted by a moderator.
        let Some(before) = &stored.content else { return Ok(()) };
        if before.report.is_resolved() == report.is_resolved() {
            if self.may_be_outdated && self.pay().is_ok() {
                self.edit(stored, before, true)?;
            }
            return Ok(());
        }

        self.pay()?;
        let paging = if report.is_resolved() { before } else { &self.paging };
        let report = Report { started_ms: before.report.started_ms, ..report.clone() };
        self.edit(stored, &AlertContent { report, ..paging.clone() }, false)
    }

    /// Writes an edit. With `is_repeat`, the message is not marked as edited.
    fn edit(
        &mut self,
        stored: &Stored,
        content: &AlertContent,
        is_repeat: bool,
    ) -> Result<(), Refusal> {
        // The new ID must beat that of an edit from a server whose clock is ahead.
        let after_ms = stored.edit.map_or(0, |edit| edit.unix_ms() + 1);
        let mid = Mid::at(self.paging.fired_ms.max(after_ms), self.context.random_bits());

        let mut trailer = EditTrailer::default();
        trailer.extensions.set_alert(content);
        if is_repeat {
            trailer.extensions.set_streamed();
        }

        let edit = AnnotationKind::Edit { text: content.text(), salt: self.context.next_salt() };
        let encode_trailer = |length: usize| trailer.encode(BODY_BYTES_MAX.saturating_sub(length));
        let by = (self.webhook.account, mid);
        self.context.append_annotation(by, (stored.message, edit), encode_trailer)
    }

    fn pay(&mut self) -> Result<(), Refusal> {
        self.context.pay_for_alert(&self.webhook)
    }
}

/// The messages that the reports may be about.
fn candidates(
    context: &RequestContext<'_>,
    webhook: &StoredWebhook,
    reports: &[Report],
) -> Vec<Identity> {
    let identity = |mid| Identity { room: webhook.room, account: webhook.account, mid };
    let mut messages = Vec::new();
    for report in reports {
        let ids = Ids::of(report, context.clock_ms());
        messages.extend(ids.times_ms.iter().map(|time_ms| identity(ids.at(*time_ms))));
    }

    // Open alerts may have other IDs, because of retention or a different start time.
    let open = &context.pushes().open_alerts;
    messages.extend(
        open.unread_in_room(webhook.room).filter(|message| message.account == webhook.account),
    );

    for (message, alert) in open.in_room(webhook.room) {
        let is_named =
            reports.iter().any(|report| report.fingerprint == alert.content.report.fingerprint);
        if is_named && message.account == webhook.account {
            messages.push(message);
        }
    }

    messages.sort_unstable();
    messages.dedup();
    messages
}

impl FeatureHandler for PostAlerts {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX }]
    }

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let key = context.token_key();
        let webhook = StoredWebhook::authenticate(state, key, context.clock_ms(), &self.secret)?;
        let Some(group) = state.get(registers::paged_group(webhook.account)).map(str::to_owned)
        else {
            return Err((ErrorReason::Invalid, "this webhook pages nobody".into()));
        };

        if self.reports.len() > ALERTS_PER_REQUEST_MAX || !self.reports.iter().all(Report::is_valid)
        {
            return Err((ErrorReason::Invalid, "too many alerts, or one is too long".into()));
        }

        // The first run only starts a disk read, after which the request runs again.
        let MessageLookup::Several(lines) = &context.lookup else {
            context.look_up_all(candidates(context, &webhook, &self.reports));
            return Ok(());
        };

        let stored: Vec<_> = lines.iter().filter_map(Stored::of).collect();
        context.require_writable_server()?;
        let mut posting = Posting::new(context, webhook, group);
        for report in &self.reports {
            posting.apply(report, &stored)?;
        }
        context.settle();
        context.done();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    fn current(started_ms: u64, now_ms: u64) -> Mid {
        let ids = Ids::of(&Report { started_ms: Some(started_ms), ..Report::default() }, now_ms);
        ids.at(ids.current_ms)
    }

    #[test]
    fn alert_keeps_its_id_for_a_day_even_if_its_senders_clock_is_ahead() {
        for started_ms in [0, NOW_MS - 400 * DAY_MS, NOW_MS, NOW_MS + 60_000, u64::MAX] {
            let age_ms = NOW_MS - current(started_ms, NOW_MS).unix_ms();
            assert!(age_ms < DAY_MS, "{started_ms}");
        }
        let first = current(NOW_MS + 60_000, NOW_MS);
        assert_eq!(first, current(NOW_MS + 60_000, NOW_MS + DAY_MS - SENDER_SKEW_MS));
        assert_ne!(first, current(NOW_MS + 60_000, NOW_MS + DAY_MS));
    }

    #[test]
    fn resolution_looks_for_the_messages_of_earlier_days() {
        let report = Report { started_ms: Some(NOW_MS), resolved_ms: Some(0), ..Report::default() };
        let ids = Ids::of(&report, NOW_MS + 3 * DAY_MS);
        let looked_up: Vec<_> = ids.times_ms.iter().map(|time_ms| ids.at(*time_ms)).collect();
        assert!((0..=4).all(|day| looked_up.contains(&current(NOW_MS, NOW_MS + day * DAY_MS))));
    }
}

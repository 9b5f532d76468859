//! Handles [`PostAlerts`], by turning a paging webhook's reports into messages and edits.
//!
//! A *report* comes from a *sender*, such as Prometheus, and says that one alert is firing or is
//! resolved. A report of the second kind is a *resolution*. The first report of an alert posts a
//! message, and a later change of its state edits that message.
//!
//! Senders repeat their reports, possibly to several servers. A message's ID is therefore derived
//! from its report, so that repeats and both sides of a partition give one message. Every ID
//! contains a time, and here that is the alert's start, moved by whole days into the last 24 hours.
//! An alert that starts on Monday at 9:00 and keeps firing gets a new ID, and so a new message, at
//! about 9:00 on each following day.
//!
//! A request runs twice. The first run reads the messages that its reports may be about from the
//! disk, and the second applies the reports.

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
/// Every start is moved back by this much, so that it doesn't lie in the future.
const SENDER_SKEW_MS: u64 = 10 * 60_000;
/// For at least this long, a report without a start time is recognised when it is sent again.
const RETRY_PERIOD_MS: u64 = 10 * 60_000;
/// The maximum number of earlier days whose messages a resolution also marks as resolved.
const RESOLVED_DAYS_MAX: u64 = 30;

/// The IDs that the messages of one alert can have. An ID consists of a time and of bits that are
/// usually random.
struct AlertIds {
    /// A hash that identifies the alert, and takes the place of the random bits in all its IDs.
    hash: u128,
    /// The time of the ID for a new message.
    current_ms: u64,
    /// A firing report updates a message whose ID has this time or a later one. If there is only
    /// an older message, it posts a new one.
    updates_from_ms: u64,
    /// The times of all the IDs to look up on the disk.
    lookup_times_ms: Vec<u64>,
}

impl AlertIds {
    /// The IDs for a report that arrives at `now_ms`.
    fn of(report: &Report, now_ms: u64) -> Self {
        // The fingerprint distinguishes the alert from the sender's other alerts.
        let key = to_bytes(&(report.fingerprint, report.started_ms));
        let hash = first_sixteen(&blake3::derive_key("chatty alerts", &key).into());

        let Some(started_ms) = report.started_ms else {
            // Without a start, the current time is rounded down to a period. A retry finds the same
            // message by also looking in the neighbouring periods.
            let current_ms = now_ms - now_ms % RETRY_PERIOD_MS;
            let previous_ms = current_ms.saturating_sub(RETRY_PERIOD_MS);
            let lookup_times_ms = vec![previous_ms, current_ms, current_ms + RETRY_PERIOD_MS];
            return Self { hash, current_ms, updates_from_ms: previous_ms, lookup_times_ms };
        };

        // Move the alert's start by whole days into the last 24 hours. The age of the resulting
        // time is `now_ms - first_ms` modulo one day, computed so that it can't underflow.
        let first_ms = started_ms.saturating_sub(SENDER_SKEW_MS);
        let age_ms = (now_ms % DAY_MS + DAY_MS - first_ms % DAY_MS) % DAY_MS;
        let current_ms = now_ms.saturating_sub(age_ms);

        // A resolution also applies to the messages of earlier days.
        let days_firing = current_ms.saturating_sub(first_ms) / DAY_MS;
        let earlier_days =
            if report.is_resolved() { days_firing.clamp(1, RESOLVED_DAYS_MAX) } else { 0 };
        let earlier_times_ms =
            (1..=earlier_days).map(|days| current_ms.saturating_sub(days * DAY_MS));

        // A server whose clock is ahead may already have posted the next day's message.
        let lookup_times_ms = earlier_times_ms.chain([current_ms, current_ms + DAY_MS]).collect();
        Self { hash, current_ms, updates_from_ms: current_ms, lookup_times_ms }
    }

    /// The alert's ID that has this time.
    const fn at(&self, time_ms: u64) -> Mid {
        Mid::at(time_ms, self.hash)
    }

    /// Whether `mid` is one of the alert's IDs, whatever its time.
    fn includes(&self, mid: Mid) -> bool {
        mid == self.at(mid.unix_ms())
    }
}

/// A message of an alert, as it was read from the disk.
struct StoredAlert {
    message: Identity,
    /// The alert's current state, or `None` if the message was deleted.
    content: Option<AlertContent>,
    /// The ID of the message's latest edit, if it has any.
    latest_edit: Option<Mid>,
}

impl StoredAlert {
    /// Returns `None` if the timeline entry is not about a message.
    fn of(line: &Line) -> Option<Self> {
        let details = line.event.details();
        Some(Self {
            message: line.event.subject()?,
            content: details.extensions.alert(),
            latest_edit: details.annotations.and_then(|state| Some(state.edit?.mid)),
        })
    }

    /// Whether a report, whose IDs are `ids`, applies to this message.
    fn is_affected_by(&self, report: &Report, ids: &AlertIds) -> bool {
        let mid = self.message.mid;
        let matches_by_id =
            ids.includes(mid) && (report.is_resolved() || mid.unix_ms() >= ids.updates_from_ms);
        matches_by_id
            || self.content.as_ref().is_some_and(|content| resolves(report, &content.report))
    }
}

/// Whether `report` is a resolution that ends the `stored` alert: they have the same fingerprint,
/// and the stored alert started before the resolution. Their starts, and therefore their IDs, may
/// differ, because a restarted Prometheus gives the same alert a later start.
fn resolves(report: &Report, stored: &Report) -> bool {
    let (Some(started_ms), Some(resolved_ms)) = (stored.started_ms, report.resolved_ms) else {
        return false;
    };
    stored.fingerprint == report.fingerprint && started_ms < resolved_ms
}

/// Why an alert's message is edited.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EditReason {
    /// The alert was resolved, or fires again.
    StateChanged,
    /// The same state is written again, to override a different one that another server may have.
    /// Clients don't show the message as edited.
    StateRepeated,
}

/// Applies the reports of one request.
struct AlertWriter<'a, 'b> {
    context: &'a mut RequestContext<'b>,
    webhook: StoredWebhook,
    /// The content of an alert that begins to fire now, with an empty placeholder for the report.
    template: AlertContent,
    /// The users whom such an alert pages first.
    recipients: Vec<AccountId>,
    /// Whether another server may have received a state of an alert that this one doesn't know of.
    may_be_outdated: bool,
}

impl<'a, 'b> AlertWriter<'a, 'b> {
    /// Works out whom a new alert would page. `group` is the user group that the webhook pages.
    fn new(context: &'a mut RequestContext<'b>, webhook: StoredWebhook, group: String) -> Self {
        let fired_ms = context.clock_ms();
        let team = context.on_call_team(webhook.room, webhook.account, &group);

        // A group can have a fallback group, which is normally paged after a delay. If nobody in
        // the group itself can be reached, the fallback is paged at once.
        let is_escalated = !team.reaches_members();
        let paged_first = if is_escalated { &team.fallback_members } else { &team.members };
        let reachable = paged_first.iter().filter(|member| member.reach.is_reachable());
        let recipients: Vec<_> =
            reachable.map(|member| member.account).take(MENTIONS_MAX).collect();
        let mut fallback = team.fallback;
        if is_escalated && let Some(fallback) = &mut fallback {
            fallback.after_minutes = 0;
        }

        let is_unpaged = recipients.is_empty();
        let template =
            AlertContent { report: Report::default(), fired_ms, group, fallback, is_unpaged };
        let may_be_outdated = context.may_be_outdated() && !bug!(AlertStateAssumed);
        Self { context, webhook, template, recipients, may_be_outdated }
    }

    /// The time of the request, in Unix milliseconds.
    const fn now_ms(&self) -> u64 {
        self.template.fired_ms
    }

    /// Updates those of the `candidates` that a report is about, or posts a new message if there
    /// are none.
    fn apply(&mut self, report: &Report, candidates: &[StoredAlert]) -> Result<(), Refusal> {
        let ids = AlertIds::of(report, self.now_ms());
        let affected: Vec<_> =
            candidates.iter().filter(|stored| stored.is_affected_by(report, &ids)).collect();
        if affected.is_empty() {
            return self.post(report, &ids);
        }
        affected.into_iter().try_for_each(|stored| self.update(report, stored))
    }

    /// Posts a new message for a report.
    fn post(&mut self, report: &Report, ids: &AlertIds) -> Result<(), Refusal> {
        self.charge_rate_limit()?;

        // The room's retention would erase a message whose ID is before the cutoff. Such a message
        // gets the current time instead.
        let room = self.webhook.room;
        let mut mid = ids.at(ids.current_ms);
        if is_before_cutoff(mid, self.context.state().cutoff_ms(room)) || bug!(AlertIdIsFresh) {
            mid = ids.at(self.now_ms());
        }

        let content = AlertContent { report: report.clone(), ..self.template.clone() };
        let body = Body::Msg(Msg { nick: self.webhook.nick(), text: content.text() });
        let recipients = if report.is_resolved() { Vec::new() } else { self.recipients.clone() };
        let mut extras = Extras::default();
        extras.alert = Some(Box::new(PagedAlert { content: content.clone(), recipients }));

        let author = self.webhook.account;
        let draft =
            Draft { to: Writable::of_webhook(&self.webhook), author, body: &body, extras: &extras };
        self.context.append_message(draft, mid)?;

        // Another server may have posted the same ID with a different state, and then the earlier
        // copy counts. An edit applies to either copy, so the state is repeated in one.
        if report.is_resolved() || self.may_be_outdated {
            let message = Identity { room, account: author, mid };
            let latest_edit = None;
            self.edit(message, latest_edit, &content, EditReason::StateRepeated)?;
        }
        Ok(())
    }

    /// Edits an alert's message if the alert was resolved or fires again. An unchanged state is
    /// written again only if another server may have a different one.
    fn update(&mut self, report: &Report, stored: &StoredAlert) -> Result<(), Refusal> {
        // A message without content was deleted by a moderator.
        let Some(old_content) = &stored.content else { return Ok(()) };

        let is_unchanged = old_content.report.is_resolved() == report.is_resolved();
        if is_unchanged {
            if !self.may_be_outdated {
                return Ok(());
            }
            // Above the rate limit, the repeat is skipped instead of refusing the request.
            let Ok(()) = self.charge_rate_limit() else { return Ok(()) };
            let reason = EditReason::StateRepeated;
            return self.edit(stored.message, stored.latest_edit, old_content, reason);
        }

        self.charge_rate_limit()?;

        // A resolved alert keeps its record of when it fired and whom it paged. An alert that fires
        // again pages afresh. Both keep their original start.
        let base = if report.is_resolved() { old_content } else { &self.template };
        let report = Report { started_ms: old_content.report.started_ms, ..report.clone() };
        let content = AlertContent { report, ..base.clone() };
        self.edit(stored.message, stored.latest_edit, &content, EditReason::StateChanged)
    }

    /// Writes an edit that gives a message this content, and that supersedes its `latest_edit`.
    fn edit(
        &mut self,
        message: Identity,
        latest_edit: Option<Mid>,
        content: &AlertContent,
        reason: EditReason,
    ) -> Result<(), Refusal> {
        // The new ID must be later than the latest edit's, even if that came from a server whose
        // clock is ahead.
        let earliest_ms = latest_edit.map_or(0, |edit| edit.unix_ms() + 1);
        let mid = Mid::at(self.now_ms().max(earliest_ms), self.context.random_bits());

        // The edit itself has only the text. The alert's data follows it, in the trailer.
        let mut trailer = EditTrailer::default();
        trailer.extensions.set_alert(content);
        if reason == EditReason::StateRepeated {
            // Like the edits that stream a bot's answer, this doesn't mark the message as edited.
            trailer.extensions.set_streamed();
        }

        let edit = AnnotationKind::Edit { text: content.text(), salt: self.context.next_salt() };
        // The trailer gets the space that the edit leaves in the event's body.
        let encode_trailer =
            |edit_bytes: usize| trailer.encode(BODY_BYTES_MAX.saturating_sub(edit_bytes));
        let author_and_id = (self.webhook.account, mid);
        self.context.append_annotation(author_and_id, (message, edit), encode_trailer)
    }

    /// Charges one alert to the webhook's rate limit. Fails if that is exhausted.
    fn charge_rate_limit(&mut self) -> Result<(), Refusal> {
        self.context.pay_for_alert(&self.webhook)
    }
}

/// The messages that the reports may be about, and that must therefore be read from the disk.
fn candidate_messages(
    context: &RequestContext<'_>,
    webhook: &StoredWebhook,
    reports: &[Report],
) -> Vec<Identity> {
    let identity = |mid| Identity { room: webhook.room, account: webhook.account, mid };
    let mut messages = Vec::new();
    for report in reports {
        let ids = AlertIds::of(report, context.clock_ms());
        messages.extend(ids.lookup_times_ms.iter().map(|time_ms| identity(ids.at(*time_ms))));
    }

    // An open alert may have none of those IDs, because retention made it use another time, or
    // because its start differs. The open alerts are in memory, except for those that have just
    // changed. The fingerprints of these are unknown, so all of the webhook's are read.
    let open_alerts = &context.pushes().open_alerts;
    let just_changed = open_alerts.unread_in_room(webhook.room);
    messages.extend(just_changed.filter(|message| message.account == webhook.account));

    for (message, alert) in open_alerts.in_room(webhook.room) {
        let is_reported =
            reports.iter().any(|report| report.fingerprint == alert.content.report.fingerprint);
        if is_reported && message.account == webhook.account {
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
            context.look_up_all(candidate_messages(context, &webhook, &self.reports));
            return Ok(());
        };

        let candidates: Vec<_> = lines.iter().filter_map(StoredAlert::of).collect();
        context.require_writable_server()?;
        let mut writer = AlertWriter::new(context, webhook, group);
        for report in &self.reports {
            writer.apply(report, &candidates)?;
        }

        // The session's next request waits until the linked servers have these alerts.
        context.settle();
        context.done();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    /// The ID that a new message would get at `now_ms`, for an alert with this start.
    fn current_id(started_ms: u64, now_ms: u64) -> Mid {
        let ids =
            AlertIds::of(&Report { started_ms: Some(started_ms), ..Report::default() }, now_ms);
        ids.at(ids.current_ms)
    }

    #[test]
    fn alert_keeps_its_id_for_a_day_even_if_its_senders_clock_is_ahead() {
        for started_ms in [0, NOW_MS - 400 * DAY_MS, NOW_MS, NOW_MS + 60_000, u64::MAX] {
            let age_ms = NOW_MS - current_id(started_ms, NOW_MS).unix_ms();
            assert!(age_ms < DAY_MS, "{started_ms}");
        }
        let first = current_id(NOW_MS + 60_000, NOW_MS);
        assert_eq!(first, current_id(NOW_MS + 60_000, NOW_MS + DAY_MS - SENDER_SKEW_MS));
        assert_ne!(first, current_id(NOW_MS + 60_000, NOW_MS + DAY_MS));
    }

    #[test]
    fn resolution_looks_for_the_messages_of_earlier_days() {
        let report = Report { started_ms: Some(NOW_MS), resolved_ms: Some(0), ..Report::default() };
        let ids = AlertIds::of(&report, NOW_MS + 3 * DAY_MS);
        let looked_up: Vec<_> =
            ids.lookup_times_ms.iter().map(|time_ms| ids.at(*time_ms)).collect();
        assert!((0..=4).all(|day| looked_up.contains(&current_id(NOW_MS, NOW_MS + day * DAY_MS))));
    }
}

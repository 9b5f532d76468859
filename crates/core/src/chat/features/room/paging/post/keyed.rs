//! Decides what the report of a *keyed* alert does to its messages.
//!
//! A keyed alert has no start time. It gets a new message when it fires after a resolution, or with
//! other labels than its newest ongoing message, because a key can stand for a group of alerts. A
//! resolution ends all of its messages.

use std::time::Duration;

use super::ids::shared_keyed_id;
use super::reports::{ReportApplier, ReportError};
use super::stalls::News;
use super::stored::{StoredAlert, message_of};
use super::writer::EditReason;
use crate::bugs::bug;
use crate::chat::features::room::paging::LossCause;
use crate::chat::registers;
use crate::chat::sessions::messages::recent::MidLookup;
use crate::store::is_before_cutoff;
use crate::types::alert::{AlertContent, PAGES_FOR_MS, Report};
use crate::types::id::Mid;

/// The most messages of one key that a server leaves unresolved.
const UNRESOLVED_MAX: usize = 16;
/// A key's resolution that follows another within this time is a retry, or a copy for another server.
const RESOLUTION_REPEAT_MS: u64 = 60_000;
/// How long a request keeps trying to read a message that another server has just posted.
const UNREAD_WAIT_MAX: Duration = Duration::from_secs(1);

impl ReportApplier<'_, '_> {
    /// Applies the report of a keyed alert.
    pub(super) fn apply_keyed(&mut self, report: &Report) -> Result<(), ReportError> {
        let candidates = self.candidates;
        let has_key = |stored: &&StoredAlert| {
            stored.report().is_some_and(|shown| shown.fingerprint == report.fingerprint)
        };
        let messages: Vec<_> = candidates.iter().filter(has_key).collect();

        self.record_news(report);
        self.revive_if_unordered(report, &messages);

        if report.is_resolved() {
            self.resolve_key(report, &messages)
        } else {
            self.fire_key(report, &messages)
        }
    }

    /// If the order of a resolution and a firing report is unknown, the second may be about a new
    /// outage, which an earlier acknowledgement must not hide.
    fn revive_if_unordered(&mut self, report: &Report, messages: &[&StoredAlert]) {
        let have_both_waited = self.wait.is_some()
            && self.has_news(report, News::FiringWaited)
            && self.has_news(report, News::ResolutionWaited);
        let is_unordered = have_both_waited || self.may_end_newer_outage(report);

        if is_unordered && let Some(stored) = newest_of(messages) {
            let now = self.writer.now.time;
            self.writer.chat.alert_posts.revived.add(now, stored.message, report.fingerprint);
        }
    }

    /// Posts a new message for a key, unless the newest of its ongoing `messages` has these labels.
    fn fire_key(&mut self, report: &Report, messages: &[&StoredAlert]) -> Result<(), ReportError> {
        let now_ms = self.writer.now_ms();
        let resolved_ms = messages.iter().filter_map(|stored| stored.report()?.resolved_ms).max();
        let loss_ms = self.latest_loss_ms();

        // An older message with the same labels doesn't count: an alert has rejoined the group.
        let ongoing = messages.iter().copied().filter(|stored| {
            is_ongoing(stored, resolved_ms, now_ms) && !may_hide_outage(stored, loss_ms)
        });
        let newest = ongoing.max_by_key(|stored| stored.started_ms());
        if let Some(stored) = newest.filter(|stored| stored.fires_with(&report.labels)) {
            return self.repeat(stored);
        }

        if self.has_waited_long() && self.has_news(report, News::Resolved) {
            return Err(ReportError::MaybeAbandoned);
        }
        if bug!(RefireKeepsAcknowledgement)
            && let Some(stored) = messages.last()
        {
            return self.update(report, stored);
        }

        let mut unresolved = messages.to_vec();
        unresolved.retain(|stored| stored.report().is_some_and(|shown| !shown.is_resolved()));
        unresolved.sort_by_key(|stored| stored.started_ms());
        let excess = (unresolved.len() + 1).saturating_sub(UNRESOLVED_MAX);

        // Ending the oldest messages again and again would keep the fallback from being paged. So
        // while the newest one still pages, it shows the report.
        if excess > 0
            && let Some(stored) = newest.filter(|stored| !stored.is_acknowledged)
        {
            return self.replace_report(report, stored);
        }

        let started_ms = Some(next_start_ms(messages, now_ms));
        self.post_keyed(Report { started_ms, ..report.clone() }, messages)?;
        for stored in unresolved.into_iter().take(excess) {
            self.writer.supersede(stored)?;
        }
        Ok(())
    }

    /// When a resolution may last have been lost: by a restore, or by a server that refused it. The
    /// latter is known from the webhook's loss alert, or from the register that is written with it.
    fn latest_loss_ms(&self) -> Option<u64> {
        let state = &self.writer.chat.state;
        let recorded_ms = state.get(registers::alert_refused(self.template.webhook.account));
        latest_refusal_ms(self.candidates.iter()).max(recorded_ms).max(state.restored_ms)
    }

    /// Makes a firing message show another report, without changing when it pages.
    fn replace_report(&mut self, report: &Report, stored: &StoredAlert) -> Result<(), ReportError> {
        let Some(old_content) = &stored.content else { return Ok(()) };
        self.charge_firing()?;

        let report = Report { started_ms: stored.started_ms(), ..report.clone() };
        let content = AlertContent { report, ..old_content.clone() };
        Ok(self.writer.edit(stored, &content, EditReason::StateChanged)?)
    }

    /// Resolves all of a key's `messages`. They keep their texts, because many senders say nothing
    /// about the problem in a resolution.
    fn resolve_key(
        &mut self,
        report: &Report,
        messages: &[&StoredAlert],
    ) -> Result<(), ReportError> {
        let now_ms = self.writer.now_ms();
        let mut has_changed = false;
        for stored in messages {
            let Some(content) = stored.resolved_at(now_ms) else { continue };
            self.require_current(report)?;
            self.writer.edit(stored, &content, EditReason::StateChanged)?;
            has_changed = true;
        }
        if has_changed {
            return Ok(());
        }

        // The key may have fired again at a server that this one can't reach. Only a resolution with
        // the current time ends that alert after the merge.
        let resolved =
            messages.iter().filter_map(|stored| Some((*stored, stored.content.as_ref()?)));
        if let Some((stored, content)) =
            resolved.max_by_key(|(_, content)| content.report.resolved_ms)
        {
            let resolved_ms = content.report.resolved_ms.unwrap_or(0);
            if !self.may_be_outdated || now_ms.saturating_sub(resolved_ms) < RESOLUTION_REPEAT_MS {
                let mut content = content.clone();
                content.report.resolved_ms = Some(now_ms.max(resolved_ms));
                return self.repeat_as(stored, &content);
            }
        }

        let now_ms = Some(now_ms);
        self.post_keyed(
            Report { started_ms: now_ms, resolved_ms: now_ms, ..report.clone() },
            messages,
        )
    }

    fn post_keyed(&mut self, report: Report, messages: &[&StoredAlert]) -> Result<(), ReportError> {
        let shared_id = self.unused_shared_id(&report, messages)?;
        self.admit_new_message(&report)?;

        let now_ms = self.writer.now_ms();
        let mid = shared_id.unwrap_or_else(|| self.writer.random_id(now_ms));
        self.writer.post(&self.template, report, mid)?;
        Ok(())
    }

    /// The ID under which the copies of a report at several servers become one message. Returns
    /// `None` if it may be that of a message that is over: a duplicate is better than a lost page.
    fn unused_shared_id(
        &self,
        report: &Report,
        messages: &[&StoredAlert],
    ) -> Result<Option<Mid>, ReportError> {
        let webhook = &self.template.webhook;
        let previous = newest_of(messages).map(|stored| stored.message.mid);
        let mid = shared_keyed_id(report, previous, self.writer.now_ms());

        let cutoff_ms = self.writer.chat.state.cutoff_ms(webhook.room);
        if self.may_be_outdated || is_before_cutoff(mid, cutoff_ms) {
            return Ok(None);
        }

        let message = message_of(webhook, mid);
        let is_unread = !self.candidates.iter().any(|stored| stored.message == message);
        match self.writer.chat.look_up_recent_id(&message) {
            MidLookup::New if is_unread => Ok(Some(mid)),
            // Another server's copy has arrived since the disk read. The next read shows whether
            // it is ongoing, which makes this report a repeat.
            MidLookup::KnownMessage(_) if is_unread && self.request_age < UNREAD_WAIT_MAX => {
                Err(ReportError::Unread)
            }
            MidLookup::New | MidLookup::KnownMessage(_) | MidLookup::TooOld => Ok(None),
        }
    }
}

/// When a webhook last said in one of its `messages` that a server had refused a report.
pub(super) fn latest_refusal_ms<'a>(
    messages: impl Iterator<Item = &'a StoredAlert>,
) -> Option<u64> {
    messages
        .filter_map(|stored| stored.content.as_ref())
        .filter(|content| content.report.fingerprint == LossCause::Unwritable.fingerprint())
        .map(|content| content.fired_ms)
        .max()
}

/// The one of a key's `messages` that started last.
fn newest_of<'a>(messages: &[&'a StoredAlert]) -> Option<&'a StoredAlert> {
    messages.iter().copied().max_by_key(|stored| stored.started_ms())
}

/// The start for a new message of a key. It follows every start and resolution of the key's
/// `messages`, even one from a clock that is ahead.
pub(super) fn next_start_ms(messages: &[&StoredAlert], now_ms: u64) -> u64 {
    let reports = messages.iter().filter_map(|stored| stored.report());
    let latest_ms = reports.filter_map(|shown| shown.started_ms.max(shown.resolved_ms)).max();
    latest_ms.map_or(now_ms, |latest_ms| now_ms.max(latest_ms.saturating_add(1)))
}

/// Whether a keyed alert's message stands for the current outage. `resolved_ms` is the time of the
/// key's latest resolution.
pub(super) fn is_ongoing(stored: &StoredAlert, resolved_ms: Option<u64>, now_ms: u64) -> bool {
    let Some(content) = &stored.content else { return false };

    // A resolution can be a separate message, if it arrived on the other side of a partition.
    let started_ms = content.report.started_ms.unwrap_or(0);
    let is_over = content.report.is_resolved()
        || resolved_ms.is_some_and(|resolved_ms| resolved_ms >= started_ms);

    // Without an age limit, one lost resolution would hide every later outage.
    let is_recent = now_ms.saturating_sub(content.fired_ms) < PAGES_FOR_MS;
    is_recent && !is_over
}

/// Whether a message is acknowledged, and its resolution may have been lost at `loss_ms`.
fn may_hide_outage(stored: &StoredAlert, loss_ms: Option<u64>) -> bool {
    let Some((content, loss_ms)) = stored.content.as_ref().zip(loss_ms) else { return false };
    stored.is_acknowledged && content.fired_ms < loss_ms
}

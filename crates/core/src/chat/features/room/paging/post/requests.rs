//! Handles [`PostAlerts`], [`PostKeyedAlert`] and [`ReportLostAlerts`].
//!
//! A request with reports runs several times. It fetches what the other servers have accepted,
//! reads the messages that its reports may be about from the disk, and then applies the reports. It
//! starts over if this server has written one of those alerts in between, or first has to catch up.

use std::time::Duration;

use super::ids::AlertIds;
use super::reports::{ReportApplier, ReportError};
use super::stalls::Wait;
use super::stored::{StoredAlert, message_of};
use super::template::AlertTemplate;
use crate::bugs::bug;
use crate::chat::features::room::paging::{
    ALERTS_PER_REQUEST_MAX, LossCause, PostAlerts, PostKeyedAlert, ReportLostAlerts,
};
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers;
use crate::types::alert::Report;
use crate::types::event::Identity;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::wire::session::ErrorReason;

/// How often a request that waits for this server to catch up is tried again.
const RECHECK_DELAY: Duration = Duration::from_millis(50);
/// How long a keyed report waits at most for the index of alerts.
const INDEX_WAIT_MAX: Duration = Duration::from_secs(2);

/// The reason for a refusal with [`ReportError::TooFast`].
const TOO_FAST: &str = "this webhook is sending too many alerts";
/// The reason for a refusal with [`ReportError::MaybeAbandoned`].
const MAYBE_ABANDONED: &str = "this server was not running, so the request may be out of date";

/// How a sender identifies its alerts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AlertKind {
    /// By a fingerprint and a start time, from which the IDs of their messages are derived.
    Derived,
    /// Only by a key, so that only the index of alerts leads to their messages.
    Keyed,
}

/// An authenticated request with reports.
struct Delivery<'a> {
    webhook: StoredWebhook,
    /// The user group that the webhook pages.
    group: String,
    reports: &'a [Report],
    kind: AlertKind,
}

impl Delivery<'_> {
    /// Takes the next step of the request.
    fn run(self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.reports.len() > ALERTS_PER_REQUEST_MAX || !self.reports.iter().all(Report::is_valid)
        {
            return Err((ErrorReason::Invalid, "too many alerts, or one is too long".into()));
        }

        let wait = wait_during_stall(context);
        if wait.is_some() && context.is_catching_up_after_stall() {
            context.rerun_after(RECHECK_DELAY);
            return Ok(());
        }

        // A link that is cut still seems to be up for some seconds.
        let Some(is_confirmed) = context.check_peers() else { return Ok(()) };
        let may_be_outdated = !is_confirmed || context.may_be_outdated();

        // Even after a short stall, a resolution waits to learn whether its alert has fired again.
        let has_resolution = self.reports.iter().any(Report::is_resolved);
        let may_wait = wait.is_some() && context.alert_posts().stalls.is_recent(context.now.time);
        if has_resolution && may_be_outdated && may_wait {
            context.forget_peer_check();
            context.rerun_after(RECHECK_DELAY);
            return Ok(());
        }

        let MessageLookup::Several(lines) = &context.lookup else {
            self.start_lookup(context);
            return Ok(());
        };
        let candidates: Vec<_> = lines.iter().filter_map(StoredAlert::of).collect();

        let lookup = context.alert_lookup();
        let needed_seq = self.needed_seq(context);
        if needed_seq > lookup.durable_seq {
            context.rerun_when_log_is_durable(needed_seq);
            return Ok(());
        }

        // The message that the resolution should end may be among those that the index lacked.
        if self.kind == AlertKind::Keyed && has_resolution && !lookup.had_whole_index {
            return Err(try_again("this server is still loading its alerts"));
        }

        context.require_writable_server()?;
        self.apply(context, &candidates, may_be_outdated, wait)
    }

    /// How far this server's log must be on disk for a read to have the reported alerts' state.
    fn needed_seq(&self, context: &RequestContext<'_>) -> u64 {
        let writes = &context.alert_posts().recent_writes;
        let fingerprints = self.reports.iter().map(|report| report.fingerprint);
        let seqs = fingerprints.map(|alert| writes.needed_seq(self.webhook.account, alert));
        seqs.max().unwrap_or(0)
    }

    /// Starts the disk read, or waits for what that depends on. The request then runs again.
    fn start_lookup(&self, context: &mut RequestContext<'_>) {
        let waits_for_index = self.kind == AlertKind::Keyed
            && !context.has_whole_alert_index()
            && context.request_age() < INDEX_WAIT_MAX;
        let needed_seq = self.needed_seq(context);

        if waits_for_index {
            context.rerun_after(RECHECK_DELAY);
        } else if needed_seq > context.durable_seq() {
            context.rerun_when_log_is_durable(needed_seq);
        } else {
            let messages = self.candidate_messages(context);
            context.look_up_alerts(messages);
        }
    }

    /// The messages that the reports may be about.
    fn candidate_messages(&self, context: &RequestContext<'_>) -> Vec<Identity> {
        let webhook = &self.webhook;
        let open_alerts = &context.pushes().open_alerts;

        // The index doesn't know the messages that have just changed, so all of those are read.
        let just_changed = open_alerts.unread_in_room(webhook.room);
        let mut messages: Vec<_> =
            just_changed.filter(|message| message.account == webhook.account).collect();

        // A key's acknowledgement no longer counts if its resolution may have been refused since.
        if self.kind == AlertKind::Keyed {
            messages.extend(open_alerts.find(webhook.account, LossCause::Unwritable.fingerprint()));
        }

        for report in self.reports {
            // A message may have none of the derived IDs, because retention made it use another
            // time, or because its start differs.
            messages.extend(open_alerts.find(webhook.account, report.fingerprint));
            if self.kind == AlertKind::Derived {
                let ids = AlertIds::of(report, context.clock_ms());
                messages.extend(ids.to_look_up().map(|mid| message_of(webhook, mid)));
            }
        }

        messages.sort_unstable();
        messages.dedup();
        messages
    }

    /// Applies every report that is acceptable, and refuses the request if some report is not.
    fn apply(
        self,
        context: &mut RequestContext<'_>,
        candidates: &[StoredAlert],
        may_be_outdated: bool,
        wait: Option<Wait>,
    ) -> Result<(), Refusal> {
        let Self { webhook, group, reports, kind } = self;
        let account = webhook.account;
        let may_be_outdated = may_be_outdated && !bug!(AlertStateAssumed);
        let request_age = context.request_age();

        let errors: Vec<ReportError> = context.write_alerts(|writer| {
            let template = AlertTemplate::new(writer.chat, writer.now_ms(), webhook, group);
            let mut applier =
                ReportApplier { writer, template, candidates, may_be_outdated, wait, request_age };
            let results = reports.iter().map(|report| match kind {
                AlertKind::Derived => applier.apply(report),
                AlertKind::Keyed => applier.apply_keyed(report),
            });
            results.filter_map(Result::err).collect()
        });

        // The session's next request waits until the linked servers have these alerts.
        if !matches!(errors.first(), Some(ReportError::Unread)) {
            context.settle();
        }

        if errors.iter().any(|error| matches!(error, ReportError::TooFast)) {
            context.report_lost_alerts(account, LossCause::TooFast);
        }

        // Many senders of keyed alerts never retry.
        let is_keyed_firing = kind == AlertKind::Keyed && !reports.iter().any(Report::is_resolved);
        if is_keyed_firing
            && errors.iter().any(|error| matches!(error, ReportError::MaybeAbandoned))
        {
            context.report_lost_alerts(account, LossCause::Stalled);
        }

        match errors.into_iter().next() {
            None => {
                context.done();
                Ok(())
            }
            Some(ReportError::TooFast) => Err(try_again(TOO_FAST)),
            Some(ReportError::MaybeAbandoned) => Err(try_again(MAYBE_ABANDONED)),
            Some(ReportError::Unread) => {
                context.rerun_after(RECHECK_DELAY);
                Ok(())
            }
            Some(ReportError::NotWritten(refusal)) => Err(refusal),
        }
    }
}

/// The stall of this server during which the request may have waited.
fn wait_during_stall(context: &RequestContext<'_>) -> Option<Wait> {
    if bug!(StaleReportApplied) {
        return None;
    }
    context.alert_posts().stalls.wait_of_session(context.session_began())
}

/// A refusal after which senders retry, because it becomes HTTP 503.
fn try_again(reason: &str) -> Refusal {
    (ErrorReason::NotReady, format!("{reason}; send the same request again").into())
}

/// Whether a refusal with this reason has a [`LossCause`] that the handlers report themselves.
pub(crate) fn has_own_loss_cause(reason: &str) -> bool {
    reason.starts_with(TOO_FAST) || reason.starts_with(MAYBE_ABANDONED)
}

/// Finds the paging webhook with this secret, and the name of the user group that it pages.
fn authenticate(
    context: &RequestContext<'_>,
    secret: &Secret,
) -> Result<(StoredWebhook, String), Refusal> {
    let state = context.state();
    let key = context.token_key();
    let webhook = StoredWebhook::authenticate(state, key, context.clock_ms(), secret)?;

    match state.get(registers::paged_group(webhook.account)) {
        Some(group) => Ok((webhook, group.to_owned())),
        None => Err((ErrorReason::Invalid, "this webhook pages nobody".into())),
    }
}

fn post_reports(
    context: &mut RequestContext<'_>,
    secret: &Secret,
    reports: &[Report],
    kind: AlertKind,
) -> Result<(), Refusal> {
    let (webhook, group) = authenticate(context, secret)?;
    match (Delivery { webhook, group, reports, kind }).run(context) {
        // `Busy` becomes HTTP 429, after which Alertmanager would give up.
        Err((ErrorReason::Busy, _)) => Err(try_again("this server is overloaded")),
        result => result,
    }
}

fn secret_field(secret: &Secret) -> Vec<TextField<'_>> {
    vec![TextField { what: "link", text: secret.reveal(), max: SECRET_BYTES_MAX }]
}

impl FeatureHandler for PostAlerts {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = 1;

    fn texts(&self) -> Vec<TextField<'_>> {
        secret_field(&self.secret)
    }

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        post_reports(context, &self.secret, &self.reports, AlertKind::Derived)
    }
}

impl FeatureHandler for PostKeyedAlert {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = PostAlerts::COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        secret_field(&self.secret)
    }

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        post_reports(context, &self.secret, std::slice::from_ref(&self.report), AlertKind::Keyed)
    }
}

impl FeatureHandler for ReportLostAlerts {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = PostAlerts::COST;

    fn texts(&self) -> Vec<TextField<'_>> {
        secret_field(&self.secret)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (webhook, _group) = authenticate(context, &self.secret)?;
        context.report_lost_alerts(webhook.account, self.cause);
        context.done();
        Ok(())
    }
}

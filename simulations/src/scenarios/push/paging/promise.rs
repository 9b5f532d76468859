//! Checks that every open alert is sent to a person who can be reached, or `health` fails.
//!
//! Whether a person can be reached follows from the injected faults. A failing `health` excuses
//! nothing while a page could get through, and it must itself have a reason.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::chat::features::room::paging::LossCause;
use chatty_core::id::AccountId;
use chatty_core::types::push::PushOutcome;

use super::storms::OPEN_MAX;
use super::team::{
    AlertId, BOB, CID, CLOCK_SKEW, FAILED_WITHIN, ON_CALL, PAGED_WITHIN, StoredAlert, Team,
};
use crate::scenarios::ScenarioResult;

/// The seconds between two checks, each of which reads all alerts from the disks.
const CHECK_INTERVAL: u64 = 5;

/// What the check needs to know about the past.
#[derive(Default)]
pub(super) struct Promise {
    /// For each fingerprint, the number of attempts before its first report.
    attempts_before: BTreeMap<u64, usize>,
    /// The number of attempts when the promise last held.
    attempts_checked: usize,
}

impl Promise {
    /// Call this before each report, so that no earlier page counts for its alert.
    pub(super) fn on_report(&mut self, team: &Team<'_, '_>, alert: AlertId) {
        self.attempts_before.entry(alert.fingerprint()).or_insert(team.world.attempts.len());
    }

    /// Runs the world without new faults until the promise holds at every ready server.
    pub(super) fn check(&mut self, team: &mut Team<'_, '_>) -> ScenarioResult {
        let start = team.world.stage.world.time;
        while let Some(expected) = (0..3).find_map(|server| self.find_breach(team, server)) {
            let attempts = &team.world.attempts[self.attempts_checked..];
            let has_failed =
                attempts.iter().any(|attempt| attempt.outcome != PushOutcome::Accepted);
            let limit = if has_failed { FAILED_WITHIN } else { PAGED_WITHIN };

            let waited = team.world.stage.world.time.since(start);
            team.world.stage.require(&expected, waited.as_secs() < limit)?;
            team.world.run(CHECK_INTERVAL)?;
        }

        self.attempts_checked = team.world.attempts.len();
        Ok(())
    }

    /// Describes something that should hold at a server, but doesn't yet.
    fn find_breach(&self, team: &Team<'_, '_>, server: usize) -> Option<String> {
        let name = team.world.stage.server_name(server);
        let health = team.health(server)?;
        let state = team.world.stage.state(server).ok()?;
        let is_bob_on_call = state.user_group_members(ON_CALL).contains(&team.world.bob.account);
        let devices: &[&str] = if is_bob_on_call { &[BOB, CID] } else { &[CID] };

        // No script breaks a webhook, or lasts half an hour.
        let have_all_failed = devices.iter().all(|device| may_seem_failing(team, server, device));
        if health.has_broken_webhook
            || health.has_unacknowledged
            || (health.reaches_nobody && !have_all_failed)
        {
            return Some(format!("health passes at {name}, but it is {health:?}"));
        }

        // A page to the fallback is enough only if this server can't reach the person on call.
        let working = devices.iter().position(|device| can_reach(team, server, device));
        let sufficient = match working {
            Some(position) => &devices[..=position],
            None if health.reaches_nobody => return None,
            None => devices,
        };

        let unpaged = alerts_to_page(team, server).into_iter().find(|alert| {
            let first = self.attempts_before.get(&alert.fingerprint()).copied().unwrap_or(0);
            !sufficient.iter().any(|device| team.is_paged(alert, device, first))
        })?;
        Some(format!("alert {} at {name} pages one of {sufficient:?}", unpaged.fingerprint()))
    }
}

/// Whether a page from this server would get through now.
fn can_reach(team: &Team<'_, '_>, server: usize, device: &str) -> bool {
    team.world.responses[server] == PushOutcome::Accepted
        && !team.world.broken_devices.contains_key(device)
}

/// Whether a push to a device has failed since the last success that the server must know of.
fn may_seem_failing(team: &Team<'_, '_>, server: usize, device: &str) -> bool {
    let is_whole = team.is_whole();
    let attempts = team.world.attempts.iter().filter(|attempt| attempt.device() == device);
    let (successes, failures): (Vec<_>, Vec<_>) =
        attempts.partition(|attempt| attempt.outcome == PushOutcome::Accepted);

    let Some(failure) = failures.last() else { return false };
    let mut known = successes.iter().filter(|success| is_whole || success.server == server);
    known.all(|success| success.at <= failure.at + CLOCK_SKEW)
}

/// A server's open alerts. If a webhook has more than fit in memory, the alert that says so stands
/// for those that its sender has posted.
fn alerts_to_page(team: &Team<'_, '_>, server: usize) -> Vec<StoredAlert> {
    let mut alerts = team.alerts(server);
    alerts.retain(StoredAlert::is_open);
    // With so few, no webhook's share of the memory is full.
    if alerts.len() as u64 <= OPEN_MAX / 2 {
        return alerts;
    }

    let overflow = LossCause::fingerprint(LossCause::TooManyOpen);
    let overflows = alerts.iter().filter(|alert| alert.fingerprint() == overflow);
    let webhooks: BTreeSet<AccountId> = overflows.map(|alert| alert.message.account).collect();
    alerts.retain(|alert| {
        LossCause::of_fingerprint(alert.fingerprint()).is_some()
            || !webhooks.contains(&alert.message.account)
    });
    alerts
}

//! The rate limits of a paging webhook. `several_servers.rs` has the one on repeats.

use super::{Setup, assert_must_retry, content_of, firing, resolved};
use crate::chat::features::room::paging::{LossCause, PostAlerts};
use crate::chat::features::room::webhooks::PostWebhook;
use crate::chat::sessions::messages::webhook::WEBHOOK_BURST;
use crate::types::alert::Report;

/// How many alerts can begin to fire at once.
const BURST: u64 = 2000;

fn reports_of(setup: &Setup, fingerprint: u64) -> Vec<Report> {
    let mut reports: Vec<_> = setup.lines().iter().map(|line| content_of(line).report).collect();
    reports.retain(|report| report.fingerprint == fingerprint);
    reports
}

#[test]
fn refused_request_still_resolves_alerts_and_causes_one_loss_alert() {
    let mut setup = Setup::new();
    assert_must_retry(&setup.report_all(0..BURST + 10, firing));

    let request = PostAlerts::new(setup.secret.clone(), vec![firing(BURST + 10), resolved(0)]);
    assert_must_retry(&setup.send(&request));
    setup.world.pass_ms(100);

    assert!(reports_of(&setup, BURST + 10).is_empty());
    assert!(reports_of(&setup, 0)[0].is_resolved());
    assert_eq!(reports_of(&setup, LossCause::TooFast.fingerprint()).len(), 1);
}

#[test]
fn resolutions_leave_the_budget_of_firing_alerts_alone() {
    let mut setup = Setup::new();
    assert_eq!(setup.report_all(0..100, firing), "done");
    assert_must_retry(&setup.report_all(0..BURST + 110, resolved));
    assert_eq!(setup.report_all(10_000..10_000 + BURST - 100, firing), "done");
}

#[test]
fn ordinary_messages_and_alerts_have_separate_budgets() {
    let mut setup = Setup::new();
    let message = PostWebhook::new(setup.secret.clone(), "hello".into(), None);
    let burst = u64::from(WEBHOOK_BURST);

    let responses: Vec<_> = (0..2 * burst).map(|_| setup.send(&message)).collect();
    assert!(responses.last().unwrap().starts_with("Busy"), "{responses:?}");
    assert_eq!(setup.report_all(0..2 * burst, firing), "done");
}

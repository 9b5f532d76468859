//! Alerts that their sender identifies by a key.

use super::{HOUR, Setup, Step, assert_must_retry, content_of, firing, resolved};
use crate::chat::features::admin::tests::owner::submit;
use crate::chat::features::room::paging::{LossCause, PostKeyedAlert, ReportLostAlerts};
use crate::chat::features::timeline::annotations::React;
use crate::chat::tests::world::Fsync;
use crate::types::alert::State::{Acknowledged, Firing, Resolved};
use crate::types::alert::{Label, Report};
use crate::types::attention::ACKNOWLEDGEMENT;

const KEY: u64 = 7;

impl Setup {
    fn keyed(&self, report: Report) -> PostKeyedAlert {
        PostKeyedAlert::new(self.secret.clone(), report)
    }

    fn fire(&mut self) {
        let request = self.keyed(firing(KEY));
        assert_eq!(self.send(&request), "done");
    }

    fn fire_with_label(&mut self, value: usize) {
        let labels = vec![Label { name: "set".into(), value: value.to_string() }];
        let request = self.keyed(Report { labels, ..firing(KEY) });
        assert_eq!(self.send(&request), "done");
        self.world.pass_ms(100);
    }

    fn resolve(&mut self) {
        let request = self.keyed(Report { title: "up".into(), ..resolved(KEY) });
        assert_eq!(self.send(&request), "done");
    }
}

#[test]
fn alert_is_one_message_until_it_resolves_and_then_gets_a_new_one() {
    // Without a pause, the index never learns of the messages.
    for pause_ms in [None, Some(100)] {
        let mut setup = Setup::new();
        let steps: [(Step, &[_]); 8] = [
            (Setup::fire, &[(Firing, 0)]),
            (Setup::fire, &[(Firing, 0)]),
            (Setup::acknowledge, &[(Acknowledged, 1)]),
            (Setup::fire, &[(Acknowledged, 1)]),
            (Setup::resolve, &[(Resolved, 1)]),
            (Setup::resolve, &[(Resolved, 1)]),
            (Setup::fire, &[(Resolved, 1), (Firing, 0)]),
            (Setup::fire, &[(Resolved, 1), (Firing, 0)]),
        ];
        for (index, (step, expected)) in steps.into_iter().enumerate() {
            step(&mut setup);
            if let Some(pause_ms) = pause_ms {
                setup.world.pass_ms(pause_ms);
            }
            assert_eq!(setup.alerts(), expected, "step {index}, pause {pause_ms:?}");
        }

        let lines = setup.lines();
        let first = content_of(&lines[0]).report;
        assert_eq!(first.title, "disk", "a resolution keeps the text");
        assert!(content_of(&lines[1]).report.started_ms > first.resolved_ms);
    }
}

#[test]
fn resolution_of_an_unknown_key_is_posted_once() {
    let mut setup = Setup::new();
    setup.resolve();
    let written = setup.world.written.len();
    setup.resolve();
    assert_eq!(setup.alerts(), [(Resolved, 0)]);
    assert_eq!(setup.world.written.len(), written);
}

#[test]
fn concurrent_reports_see_each_other() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(KEY));
    let resolve = setup.keyed(resolved(KEY));

    setup.race(&fire, &fire);
    assert_eq!(setup.alerts(), [(Firing, 0)]);
    setup.race(&resolve, &fire);
    assert_eq!(setup.alerts(), [(Resolved, 0), (Firing, 0)]);
    setup.resolve();
    setup.race(&fire, &resolve);
    assert_eq!(setup.alerts(), [(Resolved, 0); 3]);
}

#[test]
fn report_waits_for_an_earlier_one_that_is_not_on_disk() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(KEY));
    let resolve = setup.keyed(resolved(KEY));

    setup.world.fsync = Fsync::Manual;
    let senders = [setup.start(&fire), setup.start(&resolve)];
    setup.world.persist_all();

    assert_eq!(senders.map(|sender| setup.response(sender)), ["done", "done"]);
    assert_eq!(setup.alerts(), [(Resolved, 0)]);
}

#[test]
fn alert_gets_a_new_message_after_a_day_and_a_resolution_ends_both() {
    let mut setup = Setup::new();
    setup.fire();
    setup.acknowledge();

    setup.skip(23 * HOUR);
    setup.fire();
    assert_eq!(setup.alerts(), [(Acknowledged, 1)]);

    setup.skip(HOUR);
    setup.fire();
    assert_eq!(setup.alerts(), [(Acknowledged, 1), (Firing, 0)]);
    setup.resolve();
    assert_eq!(setup.alerts(), [(Resolved, 1), (Resolved, 0)]);
}

#[test]
fn deleted_message_stays_deleted_and_the_alert_gets_a_new_one() {
    let mut setup = Setup::new();
    setup.fire();
    let deleted = setup.lines()[0].identity();
    setup.delete_newest();

    setup.fire();
    assert_eq!(setup.alerts(), [(Firing, 0)]);
    assert_ne!(setup.lines()[0].identity(), deleted);
}

#[test]
fn report_after_a_restart_waits_for_the_index() {
    let mut setup = Setup::new();
    setup.fire();
    setup.acknowledge();
    setup.restart();

    let resolve = setup.keyed(resolved(KEY));
    let sender = setup.start(&resolve);
    setup.world.pass_ms(3000);
    assert_eq!(setup.response(sender), "done");
    assert_eq!(setup.alerts(), [(Resolved, 1)]);
}

#[test]
fn only_a_firing_report_is_accepted_while_the_index_does_not_load() {
    let mut setup = Setup::new();
    setup.fire();
    setup.restart();
    setup.world.fsync = Fsync::Stuck;
    setup.world.pass_ms(1);
    assert!(!std::mem::take(&mut setup.world.reads).is_empty());
    setup.world.fsync = Fsync::Immediate;

    let resolve = setup.keyed(resolved(KEY));
    let fire_other = setup.keyed(firing(KEY + 1));
    let resolving = setup.start(&resolve);
    let firing_other = setup.start(&fire_other);
    setup.world.pass_ms(3000);

    assert_must_retry(&setup.response(resolving));
    assert_eq!(setup.response(firing_other), "done");
    assert_eq!(setup.alerts(), [(Firing, 0); 2]);
}

#[test]
fn new_labels_get_a_new_message_and_a_resolution_ends_all() {
    let mut setup = Setup::new();
    setup.fire_with_label(1);
    setup.acknowledge();
    for _ in 0..2 {
        setup.fire_with_label(2);
        assert_eq!(setup.alerts(), [(Acknowledged, 1), (Firing, 0)]);
    }

    setup.resolve();
    assert_eq!(setup.alerts(), [(Resolved, 1), (Resolved, 0)]);
}

#[test]
fn message_with_other_labels_does_not_replace_a_lapsed_one() {
    let mut setup = Setup::new();
    setup.fire_with_label(1);
    setup.fire_with_label(2);

    let newest = setup.lines()[1].identity().unwrap();
    let request = React::new(newest, ACKNOWLEDGEMENT.into(), true);
    assert_eq!(submit(&mut setup.world, setup.ann, &request), "done");
    setup.world.pass_ms(100);
    assert_eq!(setup.alerts(), [(Firing, 0), (Acknowledged, 1)]);

    setup.skip(25 * HOUR);
    assert!(setup.world.replica.paging_health(setup.world.now).has_unacknowledged);
}

#[test]
fn ever_new_labels_keep_paging_with_a_bounded_number_of_messages() {
    let mut setup = Setup::new();
    for value in 0..20 {
        setup.fire_with_label(value);
    }
    assert_eq!(setup.alerts(), [(Firing, 0); 16]);
    assert_eq!(content_of(&setup.lines()[15]).report.labels[0].value, "19");

    // The end of the oldest message ends no other, so the second report is a repeat.
    setup.acknowledge();
    setup.fire_with_label(20);
    setup.fire_with_label(20);
    let mut expected = vec![(Resolved, 1)];
    expected.extend([(Acknowledged, 1); 15]);
    expected.push((Firing, 0));
    assert_eq!(setup.alerts(), expected);
}

#[test]
fn labels_of_an_older_acknowledged_message_page_again() {
    let mut setup = Setup::new();
    let mut expected = Vec::new();
    for value in [1, 2, 1, 2] {
        setup.fire_with_label(value);
        expected.push((Firing, 0));
        assert_eq!(setup.alerts(), expected);

        setup.acknowledge();
        expected.fill((Acknowledged, 1));
    }
}

#[test]
fn acknowledgement_from_a_backup_hides_no_outage_after_the_restore() {
    let mut setup = Setup::new();
    setup.fire_with_label(1);
    setup.acknowledge();
    setup.world.pass_ms(1000);
    setup.world.replica.chat.state.restored_ms = Some(setup.world.now.wall_ms);

    setup.fire_with_label(1);
    assert_eq!(setup.alerts(), [(Acknowledged, 1), (Firing, 0)]);

    // The new message covers the repeats of this outage.
    setup.acknowledge();
    setup.fire_with_label(1);
    assert_eq!(setup.alerts(), [(Acknowledged, 1); 2]);
}

#[test]
fn acknowledgement_hides_no_outage_after_a_refusal() {
    let mut setup = Setup::new();
    setup.fire_with_label(1);
    setup.world.pass_ms(1000);
    let refusal = ReportLostAlerts::new(setup.secret.clone(), LossCause::Unwritable);
    assert_eq!(setup.send(&refusal), "done");
    setup.world.pass_ms(1000);
    setup.acknowledge();
    setup.world.pass_ms(1000);

    setup.fire_with_label(1);
    assert_eq!(setup.alerts(), [(Acknowledged, 1), (Acknowledged, 1), (Firing, 0)]);

    // The new message covers the repeats of this outage.
    setup.acknowledge();
    setup.fire_with_label(1);
    assert_eq!(setup.alerts(), [(Acknowledged, 1); 3]);
}

#[test]
fn refusal_counts_after_its_alert_is_deleted() {
    let mut setup = Setup::new();
    setup.fire_with_label(1);
    setup.acknowledge();
    setup.world.pass_ms(1000);
    let refusal = ReportLostAlerts::new(setup.secret.clone(), LossCause::Unwritable);
    assert_eq!(setup.send(&refusal), "done");
    setup.world.pass_ms(1000);
    setup.delete_newest();
    setup.world.pass_ms(1000);

    setup.fire_with_label(1);
    assert_eq!(setup.alerts(), [(Acknowledged, 1), (Firing, 0)]);
}

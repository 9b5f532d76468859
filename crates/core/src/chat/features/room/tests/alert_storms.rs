//! A webhook with more open alerts than a server holds in memory.

use std::ops::Range;

use super::webhooks::{secret, set_origins, update_of};
use crate::chat::features::account::push::SubscribePush;
use crate::chat::features::admin::tests::owner::{once, owned, submit};
use crate::chat::features::members::user_groups::SetUserGroup;
use crate::chat::features::room::paging::{
    ALERTS_PER_REQUEST_MAX, AcknowledgeAlerts, AlertsAcknowledged, CreatePagingWebhook, GetPaging,
    PagingStatus, PostAlerts,
};
use crate::chat::features::room::webhooks::CreateWebhook;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, FeatureUpdate};
use crate::chat::tests::world::*;
use crate::kit;
use crate::store::{Query, Rows};
use crate::types::alert::Report;
use crate::types::id::{Origin, RoomId, SessionId};
use crate::types::push::{Authority, PushSettings, Subscription};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::wire::session::{CloseMode, Item, Mode};

const STORM: u64 = 4200;
/// What a webhook's rate limit charges for one alert.
const MS_PER_ALERT: u64 = 100;

fn ops() -> RoomId {
    RoomId::public("ops")
}

fn enable_push(world: &mut World) {
    let hosts = vec![Authority::parse("push.example").unwrap()];
    world.replica.enable_push(PushSettings::new(Vec::new(), hosts));
}

/// A webhook in `ops` pages Ann, and one in `db` pages Bob, who has a push subscription.
struct Setup {
    world: World,
    ann: SessionId,
    ops_secret: Secret,
    db_secret: Secret,
}

impl Setup {
    fn new() -> Self {
        let (mut world, (ann, anns_account), (bob, bobs_account)) = owned();
        set_origins(&mut world, &[Some("https://chat.example")]);
        enable_push(&mut world);

        let teams = [(900, "ops", anns_account), (901, "db", bobs_account)];
        let [ops_secret, db_secret] = teams.map(|(mid, room, member)| {
            world.open(ann, room, Mode::Join);
            let name = format!("{room}-crew");
            let group = SetUserGroup::new(name.clone(), Some(vec![UserRef::Account(member)]), None);
            assert_eq!(submit(&mut world, ann, &group), "done");
            let webhook = CreateWebhook::new(RoomId::public(room), format!("{room}-pager"));
            secret(&update_of(&mut world, ann, mid, &CreatePagingWebhook::new(webhook, name)))
        });

        // Ann doesn't read the storm, which would otherwise fill her session's queue.
        let close = Close { request: world.request(), room: "ops".into(), mode: CloseMode::Keep };
        world.submit(ann, close.into());
        world.take(ann);

        world.open(bob, "db", Mode::Join);
        let phone = Subscription::new("https://push.example/1".into(), vec![4; 65], vec![0; 16]);
        assert_eq!(submit(&mut world, bob, &SubscribePush::new(phone)), "done");
        world.pass_ms(100);
        Self { world, ann, ops_secret, db_secret }
    }

    /// Fires the alerts of a storm in `ops`, within the webhook's rate limit.
    fn storm(&mut self) {
        for first in (0..STORM).step_by(ALERTS_PER_REQUEST_MAX) {
            let end = STORM.min(first + ALERTS_PER_REQUEST_MAX as u64);
            self.report(self.ops_secret.clone(), first..end, None);
            self.world.pass_ms((end - first) * MS_PER_ALERT);
        }
    }

    fn report(&mut self, secret: Secret, fingerprints: Range<u64>, resolved_ms: Option<u64>) {
        let reports = fingerprints.map(|fingerprint| Report {
            fingerprint,
            started_ms: Some(WALL_MS),
            resolved_ms,
            title: "disk".into(),
            ..Report::default()
        });
        let sender = self.world.session();
        let request = PostAlerts::new(secret, reports.collect());
        assert_eq!(once(&mut self.world, sender, 0, &request), "done");
    }

    fn restart(&mut self) {
        let mut config = kit::config(1, 1);
        config.me.origin = Origin::at(self.world.now.wall_ms, 9);
        self.world.restart(config);
        enable_push(&mut self.world);
    }

    /// Whether a page for an alert in `db` is sent within this time.
    fn pages_bob_within(&mut self, ms: u64) -> bool {
        self.world.pass_ms(ms);
        let mut pushes = std::iter::from_fn(|| self.world.replica.poll_push());
        pushes.any(|push| push.message.room == RoomId::public("db") && push.urgent_round.is_some())
    }

    /// The number of alerts in `ops` that are open on the disk.
    fn open_on_disk(&self) -> u64 {
        let posted = self.world.written.iter().filter(|event| event.is_alert());
        let messages = posted.filter_map(|event| event.identity());
        let query = Query::Lines(messages.filter(|message| message.room == ops()).collect());
        let Rows::Page(lines, _) = self.world.disk.as_ref().unwrap().read(&query) else {
            panic!("the read failed")
        };
        lines.iter().filter(|line| line.event.details().open_alert().is_some()).count() as u64
    }

    /// The fingerprints of the alerts that page for `ops`.
    fn paging_in_ops(&self) -> Vec<u64> {
        let by_webhook = self.world.replica.chat.pushes.open_alerts.by_webhook();
        let in_ops = by_webhook.into_iter().filter(|(source, _)| source.room == ops());
        let alerts = in_ops.flat_map(|(_, alerts)| alerts);
        alerts.map(|alert| alert.content.report.fingerprint).collect()
    }

    /// Acknowledges the alerts of `ops`, and returns the count that the server reports.
    fn acknowledge(&mut self) -> u64 {
        self.world
            .submit(self.ann, numbered_request(902, &AcknowledgeAlerts::new(ops(), Key::MAX)));
        let items = self.world.take(self.ann);
        assert!(refused(&items).is_empty(), "{:?}", refused(&items));
        assert!(items.iter().any(|item| matches!(**item, Item::Done(_))));

        let batches = items.iter().filter_map(|item| match &**item {
            Item::Fact(update) => AlertsAcknowledged::read(update),
            _ => None,
        });
        batches.map(|batch| u64::from(batch.count)).sum()
    }
}

#[test]
fn storm_does_not_silence_another_team() {
    let mut setup = Setup::new();
    setup.storm();
    setup.report(setup.db_secret.clone(), 0..1, None);
    assert!(setup.pages_bob_within(5000));

    setup.restart();
    assert!(setup.pages_bob_within(10_000));
}

#[test]
fn alert_from_before_a_storm_pages_after_a_restart() {
    let mut setup = Setup::new();
    setup.report(setup.db_secret.clone(), 0..1, None);
    setup.storm();
    setup.restart();
    assert!(setup.pages_bob_within(10_000));

    let paging = setup.paging_in_ops();
    assert!(paging.contains(&0) && paging.contains(&(STORM - 1)) && !paging.contains(&1));
}

#[test]
fn left_out_alerts_return_when_the_others_end() {
    let mut setup = Setup::new();
    setup.storm();
    assert!(!setup.paging_in_ops().contains(&1));

    // The fallback's delay is now timed from the second alert.
    setup.report(setup.ops_secret.clone(), 0..1, Some(WALL_MS + 1));
    setup.world.pass_ms(1000);
    let paging = setup.paging_in_ops();
    assert!(paging.contains(&1) && !paging.contains(&2));

    let open_alerts = &mut setup.world.replica.chat.pushes.open_alerts;
    let by_webhook = open_alerts.by_webhook();
    let held: Vec<_> =
        by_webhook.values().flatten().filter_map(|alert| alert.line.identity()).collect();
    held.into_iter().for_each(|message| open_alerts.on_acknowledged(message));
    setup.world.pass_ms(2000);
    assert!(setup.paging_in_ops().contains(&2));
}

#[test]
fn all_alerts_of_a_storm_are_counted_and_acknowledged() {
    let mut setup = Setup::new();
    setup.storm();
    let open = setup.open_on_disk();
    assert!(open >= STORM);

    let status: PagingStatus = update_of(&mut setup.world, setup.ann, 903, &GetPaging::default());
    let counts = status.webhooks.iter().map(|webhook| u64::from(webhook.open_alerts));
    assert_eq!(counts.sum::<u64>(), open);

    assert_eq!(setup.acknowledge(), open);
    assert_eq!(setup.open_on_disk(), 0);
}

#[test]
fn page_counts_the_alerts_that_are_left_out() {
    let mut setup = Setup::new();
    setup.storm();
    let phone = Subscription::new("https://push.example/2".into(), vec![4; 65], vec![0; 16]);
    assert_eq!(submit(&mut setup.world, setup.ann, &SubscribePush::new(phone)), "done");
    setup.world.pass_ms(3000);

    let page = setup.world.replica.poll_push().expect("Ann is paged");
    let expected = format!("{} alerts are firing.", setup.open_on_disk());
    assert!(page.text.starts_with(&expected), "{}", page.text);
}

#[test]
fn count_of_acknowledged_alerts_includes_what_has_just_changed() {
    let mut setup = Setup::new();
    setup.report(setup.ops_secret.clone(), 0..1, None);
    setup.world.pass_ms(100);
    setup.report(setup.ops_secret.clone(), 0..1, Some(WALL_MS + 1));
    setup.report(setup.ops_secret.clone(), 1..3, None);
    assert_eq!(setup.acknowledge(), 2);
}

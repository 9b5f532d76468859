//! Requests that arrive before the server has read an alert's latest state. The simulator's scripts cover the pages.

use super::webhooks::{secret, set_origins, update_of};
use crate::chat::features::admin::tests::owner::{once, owned, submit};
use crate::chat::features::members::user_groups::SetUserGroup;
use crate::chat::features::room::paging::{AcknowledgeAlerts, CreatePagingWebhook, PostAlerts};
use crate::chat::features::room::webhooks::CreateWebhook;
use crate::chat::features::user_ref::UserRef;
use crate::chat::tests::world::*;
use crate::store::{Query, Rows};
use crate::types::alert::{Report, State, acknowledgers};
use crate::types::id::{RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::wire::session::Mode;

/// A webhook in `ops` pages Ann. The server only reads its open alerts when time passes.
struct Setup {
    world: World,
    ann: SessionId,
    secret: Secret,
}

impl Setup {
    fn new() -> Self {
        let (mut world, (ann, account), _) = owned();
        set_origins(&mut world, &[Some("https://chat.example")]);
        world.open(ann, "ops", Mode::Join);
        let group = SetUserGroup::new("crew".into(), Some(vec![UserRef::Account(account)]), None);
        assert_eq!(submit(&mut world, ann, &group), "done");
        let webhook = CreateWebhook::new(RoomId::public("ops"), "pager".into());
        let request = CreatePagingWebhook::new(webhook, "crew".into());
        let secret = secret(&update_of(&mut world, ann, 900, &request));
        world.pass_ms(100);
        Self { world, ann, secret }
    }

    fn report(&mut self, started_ms: u64, resolved_ms: Option<u64>) {
        let started_ms = Some(started_ms);
        let report = Report { started_ms, resolved_ms, title: "disk".into(), ..Report::default() };
        let sender = self.world.session();
        let request = PostAlerts::new(self.secret.clone(), vec![report]);
        assert_eq!(once(&mut self.world, sender, 0, &request), "done");
    }

    fn acknowledge(&mut self) {
        let request = AcknowledgeAlerts::new(RoomId::public("ops"), Key::MAX);
        assert_eq!(once(&mut self.world, self.ann, 0, &request), "done");
    }

    /// The state of each stored alert, and how many users have acknowledged it.
    fn alerts(&self) -> Vec<(State, usize)> {
        let posted = self.world.written.iter().filter(|event| event.is_alert());
        let query = Query::Lines(posted.filter_map(|event| event.identity()).collect());
        let Rows::Page(lines, _) = self.world.disk.as_ref().unwrap().read(&query) else {
            panic!("the read failed")
        };
        lines
            .iter()
            .map(|line| {
                let details = line.event.details();
                let reactions = details.annotations.unwrap_or_default().reactions;
                let state = details.extensions.alert().unwrap().state(&reactions);
                (state, acknowledgers(&reactions).count())
            })
            .collect()
    }
}

#[test]
fn acknowledgement_includes_an_alert_that_has_just_fired() {
    let mut setup = Setup::new();
    setup.report(WALL_MS, None);
    setup.acknowledge();
    assert_eq!(setup.alerts(), [(State::Acknowledged, 1)]);
}

#[test]
fn acknowledgement_includes_an_alert_that_is_being_read() {
    let mut setup = Setup::new();
    setup.report(WALL_MS, None);
    setup.world.fsync = Fsync::Stuck;
    setup.world.pass_ms(1);
    assert!(!std::mem::take(&mut setup.world.reads).is_empty());
    setup.world.fsync = Fsync::Immediate;
    setup.acknowledge();
    assert_eq!(setup.alerts(), [(State::Acknowledged, 1)]);
}

#[test]
fn acknowledgement_leaves_out_an_alert_that_was_just_resolved() {
    let mut setup = Setup::new();
    setup.report(WALL_MS, None);
    setup.world.pass_ms(100);
    setup.report(WALL_MS, Some(WALL_MS + 100));
    setup.acknowledge();
    assert_eq!(setup.alerts(), [(State::Resolved, 0)]);
}

#[test]
fn resolution_with_a_later_start_ends_an_alert_that_has_just_fired() {
    let mut setup = Setup::new();
    setup.report(WALL_MS, None);
    setup.report(WALL_MS + 10, Some(WALL_MS + 20));
    assert_eq!(setup.alerts(), [(State::Resolved, 0)]);
}

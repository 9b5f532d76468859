//! Reports to a cluster in which a server is down, cut off or frozen.

use super::{
    alert_lines, assert_must_retry, batches, content_of, firing, resolved, secret, states_on,
};
use crate::chat::features::members::user_groups::SetUserGroup;
use crate::chat::features::room::paging::{
    AcknowledgeAlerts, CreatePagingWebhook, LossCause, PostAlerts, PostKeyedAlert, ReportLostAlerts,
};
use crate::chat::features::room::webhooks::CreateWebhook;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Feature, Open};
use crate::chat::tests::cluster::{Cluster, User};
use crate::chat::tests::transcript::show;
use crate::chat::tests::world::numbered_request;
use crate::io::Input;
use crate::replica::Replica;
use crate::types::alert::Report;
use crate::types::alert::State::{self, Firing, Resolved};
use crate::types::id::{LinkId, RoomId, ServerName};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::wire::session::{Line, Mode, Request};

/// The server that the tests freeze, cut off or kill.
const THIRD: usize = 2;

/// Three servers, with a paging webhook.
struct Setup {
    cluster: Cluster,
    owner: User,
    secret: Secret,
}

impl Setup {
    fn new() -> Self {
        let (mut cluster, owner) = Cluster::new();
        let name = ServerName::new("s1").unwrap();
        let address = Some("https://chat.example".to_owned());
        cluster.servers.input(0, Input::WebAddresses(vec![(name, address)]));

        cluster.request(&owner, |request, _| {
            Request::from(Open { request, room: "ops".into(), last: 0, mode: Mode::Join })
        });
        let members = Some(vec![UserRef::Account(owner.account)]);
        cluster.succeeds(&owner, &SetUserGroup::new("crew".into(), members, None));
        let webhook = CreateWebhook::new(RoomId::public("ops"), "pager".into());
        cluster.succeeds(&owner, &CreatePagingWebhook::new(webhook, "crew".into()));

        let secret = secret(&cluster.update());
        Self { cluster, owner, secret }
    }

    fn acknowledge(&mut self) {
        let request = AcknowledgeAlerts::new(RoomId::public("ops"), Key::MAX);
        self.cluster.succeeds(&self.owner, &request);
    }

    fn alerts(&self, reports: &[Report]) -> PostAlerts {
        PostAlerts::new(self.secret.clone(), reports.to_vec())
    }

    fn keyed(&self, report: Report) -> PostKeyedAlert {
        PostKeyedAlert::new(self.secret.clone(), report)
    }

    /// Sends a request in a session of its own, which is returned.
    fn start(&mut self, server: usize, request: &impl Feature) -> User {
        let sender = self.cluster.connect(server);
        let input = Input::Request(sender.session, numbered_request(1, request));
        self.cluster.servers.input(server, input);
        self.cluster.servers.settle();
        sender
    }

    fn response(&mut self, sender: &User) -> String {
        let last = self.cluster.take(sender).last().map(show).unwrap_or_default();
        last.trim_start_matches("#1 ").to_owned()
    }

    #[track_caller]
    fn succeeds(&mut self, server: usize, request: &impl Feature) {
        let sender = self.start(server, request);
        self.cluster.pass(100);
        assert_eq!(self.response(&sender), "done");
    }

    /// Stops the third server for so long that the others close their links to it.
    fn freeze(&mut self) -> Option<Replica> {
        self.freeze_for(12_000)
    }

    fn freeze_for(&mut self, ms: u64) -> Option<Replica> {
        let frozen = self.cluster.servers.replicas[THIRD].take();
        self.cluster.servers.unlink(THIRD);
        self.cluster.pass(ms);
        frozen
    }

    /// Resumes the third server, which finds a request before it notices that its links are gone.
    /// Returns the response.
    fn thaw_with(
        &mut self,
        frozen: Option<Replica>,
        request: &impl Feature,
        relinks: bool,
    ) -> String {
        self.cluster.servers.replicas[THIRD] = frozen;
        let sender = self.start(THIRD, request);
        assert_eq!(self.response(&sender), "", "the request waits");

        // The first link is between the other two servers.
        for link in [LinkId(2), LinkId(3)] {
            self.cluster.servers.input(THIRD, Input::LinkDown(link));
        }
        if !relinks {
            self.cluster.pass(6000);
        }
        self.cluster.heal();
        self.response(&sender)
    }

    /// Sends each request to its server, while the links seem to be up but deliver nothing.
    fn send_during_unnoticed_cut<F: Feature>(&mut self, requests: [(usize, &F); 2]) {
        self.cluster.servers.is_partitioned = true;
        for (server, request) in requests {
            let sender = self.start(server, request);
            self.cluster.pass(700);
            assert_eq!(self.response(&sender), "done");
        }
        self.cluster.servers.is_partitioned = false;
    }

    /// The states of the alerts, on which all servers must agree.
    fn states(&mut self) -> Vec<State> {
        self.cluster.pass(3000);
        let disks = &self.cluster.servers.disks;
        assert!(disks.iter().all(|disk| states_on(disk) == states_on(&disks[0])));
        states_on(&disks[0]).into_iter().map(|(state, _)| state).collect()
    }
}

#[test]
fn growing_group_is_accepted_and_repeated_in_full_while_a_server_is_down() {
    const GROUP: u64 = 700;
    const ROUNDS: u64 = 8;
    let mut setup = Setup::new();
    for request in batches(&setup.secret, 0..GROUP, firing) {
        setup.succeeds(0, &request);
    }
    setup.cluster.servers.kill(THIRD);

    for round in 1..=ROUNDS {
        setup.cluster.pass(16_000);
        for request in batches(&setup.secret, 0..GROUP + round, firing) {
            setup.succeeds(0, &request);
        }
    }

    let lines = alert_lines(&setup.cluster.servers.disks[0]);
    let is_edited =
        |line: &Line| line.event.details().annotations.is_some_and(|state| state.edit.is_some());
    assert_eq!(lines.len() as u64, GROUP + ROUNDS);
    assert!(lines.iter().all(is_edited), "the state of each alert was repeated");
}

#[test]
fn abandoned_firing_report_does_not_reopen_a_resolved_alert() {
    for relinks in [true, false] {
        let mut setup = Setup::new();
        let fire = setup.alerts(&[firing(1)]);
        let resolve = setup.alerts(&[resolved(1)]);

        let frozen = setup.freeze();
        setup.succeeds(0, &fire);
        setup.succeeds(0, &resolve);
        let response = setup.thaw_with(frozen, &fire, relinks);

        // A server that stays cut off doesn't know the alert, so it has to accept it.
        assert!(response.starts_with(if relinks { "NotReady" } else { "done" }), "{response}");
        assert_eq!(setup.states(), [Resolved], "relinks: {relinks}");
    }
}

#[test]
fn abandoned_resolution_does_not_end_a_firing_alert_but_its_retry_does() {
    for relinks in [true, false] {
        let mut setup = Setup::new();
        let fire = setup.alerts(&[firing(1)]);
        let resolve = setup.alerts(&[resolved(1)]);
        setup.succeeds(0, &fire);

        let frozen = setup.freeze();
        setup.succeeds(0, &resolve);
        setup.succeeds(0, &fire);
        assert_must_retry(&setup.thaw_with(frozen, &resolve, relinks));
        assert_eq!(setup.states(), [Firing], "relinks: {relinks}");

        setup.succeeds(THIRD, &resolve);
        assert_eq!(setup.states(), [Resolved], "relinks: {relinks}");
    }
}

#[test]
fn unknown_firing_alert_is_accepted_after_a_stall_although_its_request_is_refused() {
    let mut setup = Setup::new();
    let request = setup.alerts(&[resolved(1), firing(2)]);
    let frozen = setup.freeze();
    assert_must_retry(&setup.thaw_with(frozen, &request, true));
    assert_eq!(setup.states(), [Firing]);
}

#[test]
fn keyed_alert_fires_after_a_stall_unless_it_was_resolved_during_it() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));
    let frozen = setup.freeze();
    setup.succeeds(0, &fire);
    setup.succeeds(0, &resolve);
    assert_must_retry(&setup.thaw_with(frozen, &fire, true));
    assert_eq!(setup.states(), [Resolved, Firing]);
    let lines = alert_lines(&setup.cluster.servers.disks[0]);
    assert_eq!(content_of(&lines[1]).report.fingerprint, LossCause::Stalled.fingerprint());

    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));
    setup.succeeds(0, &fire);
    setup.succeeds(0, &resolve);
    let frozen = setup.freeze();
    assert_eq!(setup.thaw_with(frozen, &fire, true), "done");
    assert_eq!(setup.states(), [Resolved, Firing]);
}

#[test]
fn resolution_on_the_other_side_of_a_partition_ends_a_keyed_alert() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));

    setup.cluster.isolate_third();
    setup.succeeds(0, &fire);
    setup.cluster.pass(10_000);
    setup.succeeds(THIRD, &resolve);
    setup.cluster.heal();
    assert_eq!(setup.states(), [Resolved, Resolved]);

    // The same must work when both sides already have a resolved message of the key.
    setup.cluster.isolate_third();
    setup.succeeds(0, &fire);
    setup.cluster.pass(70_000);
    setup.succeeds(THIRD, &resolve);
    setup.cluster.heal();
    assert_eq!(setup.states(), [Resolved; 4]);
}

#[test]
fn servers_that_report_a_loss_at_once_post_one_alert() {
    let mut setup = Setup::new();
    let request = ReportLostAlerts::new(setup.secret.clone(), LossCause::TooLarge);

    setup.cluster.servers.is_partitioned = true;
    for server in 0..=THIRD {
        setup.start(server, &request);
    }
    setup.cluster.servers.is_partitioned = false;
    assert_eq!(setup.states(), [Firing]);
}

#[test]
fn firing_after_a_resolution_wins_although_the_partition_is_not_noticed_yet() {
    let mut setup = Setup::new();
    let fire = setup.alerts(&[firing(1)]);
    let resolve = setup.alerts(&[resolved(1)]);
    setup.succeeds(0, &fire);
    setup.send_during_unnoticed_cut([(0, &resolve), (THIRD, &fire)]);
    assert_eq!(setup.states(), [Firing]);

    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));
    setup.succeeds(0, &fire);
    setup.send_during_unnoticed_cut([(THIRD, &resolve), (0, &fire)]);
    assert_eq!(setup.states(), [Firing]);
}

#[test]
fn acknowledged_key_that_fires_again_across_a_partition_gets_one_new_message() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));
    setup.succeeds(0, &fire);
    setup.acknowledge();

    setup.send_during_unnoticed_cut([(0, &resolve), (THIRD, &fire)]);
    assert_eq!(setup.states(), [Resolved, Firing]);

    setup.succeeds(1, &fire);
    assert_eq!(setup.states(), [Resolved, Firing], "the new message is ongoing");
}

#[test]
fn resolution_is_refused_after_a_short_stall_only_if_its_alert_has_fired_since() {
    for fires_again in [false, true] {
        let mut setup = Setup::new();
        let fire = setup.keyed(firing(1));
        let resolve = setup.keyed(resolved(1));
        setup.succeeds(0, &fire);

        let frozen = setup.freeze_for(4000);
        if fires_again {
            setup.succeeds(0, &resolve);
            setup.succeeds(0, &fire);
        }
        let response = setup.thaw_with(frozen, &resolve, true);

        if fires_again {
            assert_must_retry(&response);
            assert_eq!(setup.states(), [Resolved, Firing]);
        } else {
            assert_eq!(response, "done");
            assert_eq!(setup.states(), [Resolved]);
        }
    }
}

#[test]
fn firing_wins_over_a_resolution_that_waited_in_the_same_stall() {
    for is_acknowledged in [false, true] {
        let mut setup = Setup::new();
        let fire = setup.keyed(firing(1));
        let resolve = setup.keyed(resolved(1));
        setup.succeeds(0, &fire);
        if is_acknowledged {
            setup.acknowledge();
        }

        setup.cluster.servers.replicas[THIRD] = setup.freeze_for(4000);
        let firing_sender = setup.start(THIRD, &fire);
        let thawed = setup.cluster.servers.replicas[THIRD].take();
        assert_must_retry(&setup.thaw_with(thawed, &resolve, true));
        assert_eq!(setup.response(&firing_sender), "done");

        let expected: &[State] = if is_acknowledged { &[Resolved, Firing] } else { &[Firing] };
        assert_eq!(setup.states(), expected);
    }
}

#[test]
fn acknowledged_key_pages_again_if_it_fired_elsewhere_while_its_resolution_waited() {
    for frozen_ms in [4000, 12_000] {
        let mut setup = Setup::new();
        let fire = setup.keyed(firing(1));
        let resolve = setup.keyed(resolved(1));
        setup.succeeds(0, &fire);
        setup.acknowledge();

        let frozen = setup.freeze_for(frozen_ms);
        setup.succeeds(0, &fire);
        assert_must_retry(&setup.thaw_with(frozen, &resolve, true));
        assert_eq!(setup.states(), [Resolved, Firing], "frozen for {frozen_ms} ms");
    }
}

#[test]
fn key_that_fires_elsewhere_during_a_brief_stall_outlasts_the_resolution_that_waited() {
    // The firing report is answered before the thaw, or is still waiting for the frozen server.
    for (fired_ms_before_thaw, is_retried) in [(0, false), (0, true), (400, false), (400, true)] {
        let mut setup = Setup::new();
        let fire = setup.keyed(firing(1));
        let resolve = setup.keyed(resolved(1));
        setup.succeeds(0, &fire);
        setup.acknowledge();
        setup.cluster.pass(3000);

        // No frame is lost. They all wait, as they do in the kernel.
        let frozen = setup.cluster.servers.replicas[THIRD].take();
        setup.cluster.servers.is_partitioned = true;
        if is_retried {
            setup.start(0, &resolve);
        }
        setup.cluster.pass(400);
        let firing_sender = setup.start(0, &fire);
        setup.cluster.pass(fired_ms_before_thaw);

        setup.cluster.servers.replicas[THIRD] = frozen;
        setup.cluster.servers.is_partitioned = false;
        setup.cluster.servers.settle();
        setup.start(THIRD, &resolve);

        let case = format!("fired {fired_ms_before_thaw} ms before, retried: {is_retried}");
        assert_eq!(setup.states(), [Resolved, Firing], "{case}");
        assert_eq!(setup.response(&firing_sender), "done", "{case}");
    }
}

#[test]
fn key_is_resolved_straight_after_it_fired_while_a_server_is_down() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));
    setup.cluster.isolate_third();
    setup.cluster.pass(10_000);

    setup.succeeds(0, &fire);
    setup.succeeds(0, &fire);
    setup.succeeds(1, &resolve);
    setup.cluster.heal();
    assert_eq!(setup.states(), [Resolved]);
}

#[test]
fn keyed_report_to_all_servers_at_once_is_one_message_for_each_outage() {
    let mut setup = Setup::new();
    let fire = setup.keyed(firing(1));
    let resolve = setup.keyed(resolved(1));

    // Just after its start, a server can't tell that an ID is unused.
    setup.cluster.pass(30_000);

    let outages: [&[State]; 2] = [&[Firing], &[Resolved, Firing]];
    for expected in outages {
        let senders = [0, 1, THIRD].map(|server| setup.cluster.connect(server));
        for (server, sender) in senders.iter().enumerate() {
            let input = Input::Request(sender.session, numbered_request(1, &fire));
            setup.cluster.servers.input(server, input);
        }
        setup.cluster.servers.settle();

        assert_eq!(setup.states(), expected);
        for sender in &senders {
            assert_eq!(setup.response(sender), "done");
        }
        setup.succeeds(0, &resolve);
    }
}

impl Setup {
    fn fill_disk(&mut self, server: usize) {
        self.cluster.servers.input(server, Input::DiskSpace(Err("full".into())));
    }

    /// Tells the third server, as its gateway does, that it has refused a firing alert.
    fn refuse_at_third(&mut self) {
        self.refuse_briefly(&self.secret.clone());
        self.cluster.pass(3000);
    }

    /// The same for any webhook, without waiting. Returns the name to log.
    fn refuse_briefly(&mut self, secret: &Secret) -> Option<String> {
        let now = self.cluster.servers.now_of(THIRD);
        let replica = self.cluster.servers.replicas[THIRD].as_mut().unwrap();
        let name = replica.on_alert_refused(now, secret, "this server's disk is full");
        self.cluster.pass(100);
        name
    }

    /// Tells the third server, as its gateway does, that it has refused the resolution of a key.
    fn refuse_resolution(&mut self, key: u64) {
        let now = self.cluster.servers.now_of(THIRD);
        let replica = self.cluster.servers.replicas[THIRD].as_mut().unwrap();
        replica.on_resolution_refused(now, &self.secret, key);
        self.refuse_briefly(&self.secret.clone());
    }

    /// Three servers, of which the third has a full disk, and has used up the day's loss alert. Key
    /// 1 has fired since, and both alerts are acknowledged.
    fn after_first_refusal() -> Self {
        let mut setup = Self::new();
        setup.fill_disk(THIRD);
        setup.refuse_at_third();
        setup.succeeds(0, &setup.keyed(firing(1)));
        setup.acknowledge();
        assert_eq!(setup.alerts_at_first(), 2);
        setup
    }

    fn add_webhook(&mut self, pages: bool) -> Secret {
        let webhook = CreateWebhook::new(RoomId::public("ops"), "second".into());
        if pages {
            self.cluster.succeeds(&self.owner, &CreatePagingWebhook::new(webhook, "crew".into()));
        } else {
            self.cluster.succeeds(&self.owner, &webhook);
        }
        secret(&self.cluster.update())
    }

    /// Whether each server's health check fails because of a loss.
    fn silent_losses(&self) -> [bool; 3] {
        let servers = &self.cluster.servers;
        [0, 1, THIRD].map(|server| {
            let replica = servers.replicas[server].as_ref().unwrap();
            replica.paging_health(servers.now_of(server)).has_silent_loss
        })
    }

    fn alerts_at_first(&self) -> usize {
        states_on(&self.cluster.servers.disks[0]).len()
    }
}

#[test]
fn a_peer_posts_the_loss_alert_for_a_server_with_a_full_disk() {
    let mut setup = Setup::new();
    setup.fill_disk(THIRD);
    for _ in 0..2 {
        setup.refuse_at_third();
        assert_eq!(setup.alerts_at_first(), 1);
        assert_eq!(setup.silent_losses(), [false; 3]);
    }

    // The same loss must not count again once its alert has ended, but a new one must.
    setup.acknowledge();
    setup.cluster.pass(3000);
    assert_eq!(setup.silent_losses(), [false; 3]);

    setup.refuse_at_third();
    assert_eq!(setup.alerts_at_first(), 1);
    assert!(setup.silent_losses()[0]);
}

#[test]
fn a_refusal_during_a_partition_is_posted_by_a_peer_afterwards() {
    let mut setup = Setup::new();
    setup.fill_disk(THIRD);
    setup.cluster.servers.unlink(THIRD);
    setup.refuse_at_third();
    assert_eq!(setup.silent_losses(), [false, false, true]);

    setup.cluster.heal();
    setup.cluster.pass(3000);
    assert_eq!(setup.alerts_at_first(), 1);
    assert_eq!(setup.silent_losses(), [false; 3]);
}

#[test]
fn peers_that_cannot_write_either_remember_a_refusal_for_a_server_that_dies() {
    let mut setup = Setup::new();
    for server in 0..3 {
        setup.fill_disk(server);
    }
    setup.refuse_at_third();
    assert_eq!(setup.alerts_at_first(), 0);
    assert_eq!(setup.silent_losses(), [true; 3]);

    setup.cluster.servers.kill(THIRD);
    setup.cluster.servers.input(0, Input::DiskSpace(Ok(())));
    setup.cluster.pass(3000);
    assert_eq!(setup.alerts_at_first(), 1);
}

#[test]
fn each_new_loss_reaches_the_peers_at_once() {
    let mut setup = Setup::new();
    let first = setup.secret.clone();
    let second = setup.add_webhook(true);
    setup.fill_disk(THIRD);
    assert_eq!(setup.refuse_briefly(&first).as_deref(), Some("pager~hook"));
    assert_eq!(setup.refuse_briefly(&first), None, "a repeat is not logged");
    assert_eq!(setup.refuse_briefly(&second).as_deref(), Some("second~hook"));

    setup.cluster.servers.kill(THIRD);
    setup.cluster.pass(3000);
    assert_eq!(setup.alerts_at_first(), 2);
}

#[test]
fn a_refusal_for_a_webhook_that_has_not_arrived_is_a_loss_if_that_pages() {
    for pages in [true, false] {
        let mut setup = Setup::new();
        setup.cluster.isolate_third();
        let secret = setup.add_webhook(pages);
        assert!(setup.refuse_briefly(&secret).is_some_and(|logged| logged.contains("too new")));
        setup.cluster.pass(60_000);

        setup.cluster.heal();
        setup.cluster.pass(3000);
        assert_eq!(setup.alerts_at_first(), usize::from(pages));
        assert_eq!(setup.silent_losses(), [false; 3]);
    }
}

#[test]
fn acknowledgement_hides_no_outage_after_a_second_refusal_on_one_day() {
    let mut setup = Setup::after_first_refusal();
    for _ in 0..2 {
        setup.refuse_resolution(1);
        setup.cluster.pass(5000);
        assert_eq!(setup.alerts_at_first(), 3, "the key's message causes one loss alert");
        setup.acknowledge();
    }

    setup.succeeds(1, &setup.keyed(firing(1)));
    setup.cluster.pass(1000);
    let states = states_on(&setup.cluster.servers.disks[0]);
    assert_eq!(states.iter().filter(|(state, _)| *state == Firing).count(), 1);
}

#[test]
fn refused_resolution_outlasts_a_partition_and_its_server() {
    let mut setup = Setup::after_first_refusal();
    setup.cluster.servers.unlink(THIRD);
    setup.refuse_resolution(1);
    setup.cluster.pass(60_000);
    assert_eq!(setup.alerts_at_first(), 2);

    setup.cluster.heal();
    setup.cluster.pass(1500);
    setup.cluster.servers.kill(THIRD);
    setup.cluster.pass(5000);
    assert_eq!(setup.alerts_at_first(), 3);
}

#[test]
fn refused_resolution_pages_nobody_if_its_key_does_not_fire_or_a_copy_resolves_it() {
    let mut setup = Setup::after_first_refusal();
    setup.refuse_resolution(2);
    setup.refuse_resolution(1);
    setup.cluster.pass(1000);
    setup.succeeds(1, &setup.keyed(resolved(1)));

    setup.cluster.pass(10_000);
    assert_eq!(setup.alerts_at_first(), 2);
}

#[test]
fn refused_resolution_causes_no_loss_alert_for_the_keys_next_outage() {
    let mut setup = Setup::after_first_refusal();
    setup.succeeds(0, &setup.keyed(resolved(1)));
    setup.refuse_resolution(1);
    setup.succeeds(0, &setup.keyed(firing(1)));

    setup.cluster.pass(10_000);
    assert_eq!(setup.alerts_at_first(), 3);
}

//! Paging. The promise is that every open alert is sent to a person who can be reached, or `health` fails.

use chatty_core::chat::features::account::notifications::{
    NotificationPreferences, SetNotificationPreferences,
};
use chatty_core::chat::features::members::user_groups::SetUserGroup;
use chatty_core::chat::features::room::paging::{
    AcknowledgeAlerts, CreatePagingWebhook, Fallback, PagingHealth, PostAlerts, SetFallback,
};
use chatty_core::chat::features::room::webhooks::{CreateWebhook, CreatedWebhook};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::id::AccountId;
use chatty_core::io::Input;
use chatty_core::session::{Item, Plain, Request, ServerState};
use chatty_core::time::Key;
use chatty_core::types::alert::{AlertContent, Report};
use chatty_core::types::push::PushOutcome;
use chatty_core::types::secret::Secret;

use super::steps::PushScenario;
use crate::scenarios::privacy::attach;
use crate::scenarios::{ScenarioResult, ScenarioStop};

const ON_CALL: &str = "on-call";
const LEADS: &str = "leads";
/// The end of the endpoints of Bob's and Cid's subscriptions.
const BOB: &str = "phone";
const CID: &str = "pager";
/// Enough seconds for the gap between two pages, and for every server's turn.
const PAGED_WITHIN: u64 = 90;

/// Bob is on call, and Cid is his fallback after five minutes.
struct Team<'a, 'b> {
    world: &'a mut PushScenario<'b>,
    secret: Secret,
    started_ms: u64,
}

impl<'a, 'b> Team<'a, 'b> {
    fn new(world: &'a mut PushScenario<'b>) -> ScenarioResult<Self> {
        let ann = world.ann.clone();
        let server = world.ranked[2];
        world.stage.claim_ownership(&ann)?;
        world.subscribe(world.cid.id, CID)?;
        for (group, member) in [(ON_CALL, world.bob.account), (LEADS, world.cid.account)] {
            let members = Some(vec![UserRef::Account(member)]);
            world.change(ann.id, &SetUserGroup::new(group.into(), members, None))?;
        }

        world.change(
            ann.id,
            &SetFallback::new(ON_CALL.into(), Some(Fallback::new(LEADS.into(), 5))),
        )?;
        let address =
            (world.stage.server_name(server).clone(), Some("https://chat.example".into()));
        world.stage.world.send_input(server, Input::WebAddresses(vec![address]));

        let webhook = CreateWebhook::new(world.room, String::new());
        world.change(ann.id, &CreatePagingWebhook::new(webhook, ON_CALL.into()))?;
        let created: Option<CreatedWebhook> = world.stage.updates(ann.id).last();
        let url =
            created.and_then(|mut created| created.urls.pop()).ok_or(ScenarioStop::Inconclusive)?;
        let secret = Secret::new(url.reveal().rsplit('/').next().unwrap_or_default());
        let started_ms = world.stage.wall_ms();
        Ok(Self { world, secret, started_ms })
    }

    /// Reports an alert to a server, as the gateway does.
    fn report(&mut self, server: usize, number: u64, is_resolved: bool) -> ScenarioResult {
        let stage = &mut self.world.stage;
        let report = Report {
            fingerprint: number,
            started_ms: Some(self.started_ms),
            resolved_ms: is_resolved.then(|| stage.wall_ms()),
            title: format!("alert {number}"),
            ..Report::default()
        };
        let sender = stage.connect(server);
        let posted =
            stage.request_feature(sender, &PostAlerts::new(self.secret.clone(), vec![report]))?;
        let Item::Done(_) = posted else { return Err(ScenarioStop::Inconclusive) };
        stage.call(sender, |request| Request::Ping(Plain { request })).map(drop)
    }

    fn set_group(&mut self, server: usize, group: &str, members: &[AccountId]) -> ScenarioResult {
        let ann = attach(&mut self.world.stage, server, &self.world.ann.token)?;
        let members = members.iter().copied().map(UserRef::Account).collect();
        self.world
            .stage
            .perform(ann, &SetUserGroup::new(group.into(), Some(members), None))
            .map(drop)
    }

    /// The devices whose pages were accepted, from this attempt on.
    fn paged_since(&self, first: usize) -> Vec<String> {
        let attempts = self.world.attempts.iter().skip(first);
        let accepted = attempts.filter(|attempt| attempt.outcome == PushOutcome::Accepted);
        let devices =
            accepted.filter_map(|attempt| attempt.push.subscription.endpoint.rsplit('/').next());
        let mut devices: Vec<_> = devices.map(str::to_owned).collect();
        devices.sort();
        devices
    }

    /// Runs for some seconds, and requires exactly these pages in them.
    fn expect(&mut self, seconds: u64, devices: &[&str], when: &str) -> ScenarioResult {
        let first = self.world.attempts.len();
        self.world.run(seconds)?;
        let paged = self.paged_since(first);
        self.world
            .stage
            .require(&format!("{when}, {devices:?} are paged, not {paged:?}"), paged == devices)
    }

    fn alerts(&self, server: usize) -> Vec<AlertContent> {
        let lines = self.world.timeline(server);
        lines.iter().filter_map(|line| line.event.details().extensions.alert()).collect()
    }

    /// `None` unless the server is ready.
    fn health(&self, server: usize) -> Option<PagingHealth> {
        let world = &self.world.stage.world;
        let replica = world.servers[server].replica.as_ref()?;
        (replica.state() == ServerState::Ready).then(|| replica.paging_health(world.now_of(server)))
    }
}

pub(super) fn an_alert_escalates_while_servers_are_killed(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let mut preferences = NotificationPreferences::default();
    preferences.paused_until_ms = u64::MAX;
    world.change(world.bob.id, &SetNotificationPreferences::new(preferences))?;
    let [first, second, last] = world.ranked;
    let mut team = Team::new(world)?;
    team.report(second, 1, false)?;
    team.report(last, 1, false)?;
    team.world.stage.kill(first);
    team.expect(15, &[BOB], "after a server's death")?;
    for (started, killed) in [(first, second), (second, last)] {
        team.world.restart(started);
        team.expect(20, &[], "after a restart")?;
        team.world.stage.kill(killed);
    }
    team.expect(240, &[], "before the delay")?;
    team.expect(30, &[CID, BOB], "after the delay")?;

    let cid = attach(&mut team.world.stage, first, &team.world.cid.token)?;
    team.world.change(cid, &AcknowledgeAlerts::new(team.world.room, Key::MAX))?;
    team.world.restart(last);
    team.report(first, 1, false)?;
    team.expect(40, &[], "after the acknowledgement and a repeat")?;
    team.world.stage.require("the alert is one message", team.alerts(last).len() == 1)
}

pub(super) fn all_servers_restart_before_the_page(world: &mut PushScenario<'_>) -> ScenarioResult {
    let mut team = Team::new(world)?;
    team.report(0, 1, false)?;
    (0..3).for_each(|server| team.world.stage.kill(server));
    (0..3).for_each(|server| team.world.restart(server));
    team.expect(30, &[BOB], "after the restart")
}

pub(super) fn the_rota_changes(world: &mut PushScenario<'_>) -> ScenarioResult {
    let ann = world.ann.account;
    let bob = world.bob.account;
    let mut team = Team::new(world)?;
    team.set_group(0, ON_CALL, &[])?;
    team.report(0, 1, false)?;
    team.expect(30, &[CID], "if nobody is on call")?;
    team.set_group(0, ON_CALL, &[bob])?;
    team.expect(30, &[BOB], "after a handover")?;
    team.world.stage.require("health passes", team.health(0) == Some(PagingHealth::default()))?;

    // Ann has no subscription, and her sessions end with their servers.
    team.set_group(0, ON_CALL, &[ann])?;
    team.set_group(0, LEADS, &[])?;
    team.world.stage.wait_for_sync(&[0, 1, 2])?;
    (0..3).for_each(|server| team.world.stage.kill(server));
    team.world.recover()?;
    let fails = team.health(0).is_some_and(|health| health.reaches_nobody);
    team.world.stage.require("health fails if nobody can be reached", fails)
}

pub(super) fn the_network_is_partitioned(world: &mut PushScenario<'_>) -> ScenarioResult {
    let [first, second, last] = world.ranked;
    let mut team = Team::new(world)?;
    team.world.responses[last] = PushOutcome::Failed;
    team.world.stage.separate(&[last], &[first, second]);
    team.world.run(5)?;

    for (server, number, is_resolved) in
        [(last, 1, false), (last, 2, false), (first, 1, false), (last, 1, true), (first, 1, false)]
    {
        team.report(server, number, is_resolved)?;
        team.world.stage.advance(std::time::Duration::from_millis(20))?;
    }
    team.expect(5, &[BOB], "during the partition")?;

    // The second alert is older than that page, which didn't stand for it.
    team.world.recover()?;
    team.expect(PAGED_WITHIN, &[BOB], "after the partition")?;

    for server in [first, last] {
        let states: Vec<_> =
            team.alerts(server).iter().map(|alert| alert.report.is_resolved()).collect();
        team.world.stage.require(
            &format!("two alerts fire, but resolved are {states:?}"),
            states == [false; 2],
        )?;
    }
    Ok(())
}

/// Crashes, partitions, wipes, drifting clocks and changes of the rota.
pub(super) fn faults_happen_at_random(world: &mut PushScenario<'_>) -> ScenarioResult {
    let members = [world.bob.account, world.cid.account];
    let mut team = Team::new(world)?;

    // Each alert that a server has confirmed, with the number of attempts before it.
    let mut confirmed = Vec::new();
    let mut attempts_before = Vec::new();
    for step in 0..16 {
        team.world.inject_fault()?;
        attempts_before.push(team.world.attempts.len());
        let result = team.world.stage.servers().and_then(|[server]| {
            if team.world.stage.rng.one_in(3) {
                let on_call = members[team.world.stage.rng.below(2) as usize];
                team.set_group(server, ON_CALL, &[on_call])?;
            }
            team.report(server, step, false)
        });
        match result {
            Ok(()) => confirmed.push(step),
            Err(violation @ ScenarioStop::Violation(_)) => return Err(violation),
            Err(_) => {}
        }

        team.world.run(if step % 8 == 3 { PAGED_WITHIN } else { 2 })?;
        if step % 8 == 3 {
            check_promise(&team, &attempts_before)?;
        }
    }

    team.world.recover()?;
    team.world.run(PAGED_WITHIN)?;
    check_promise(&team, &attempts_before)?;

    for server in 0..3 {
        let alerts = team.alerts(server);
        let copies = |number: &u64| {
            alerts.iter().filter(|alert| alert.report.fingerprint == *number).count()
        };
        let is_whole = confirmed.iter().all(|number| copies(number) == 1);
        team.world
            .stage
            .require("each confirmed alert is one message", is_whole && !confirmed.is_empty())?;
        team.world
            .stage
            .require("health passes", team.health(server) == Some(PagingHealth::default()))?;
    }
    Ok(())
}

/// For each alert of each running server, whoever that server has on call was paged after it fired.
fn check_promise(team: &Team<'_, '_>, attempts_before: &[usize]) -> ScenarioResult {
    for server in (0..3).filter(|server| team.health(*server) == Some(PagingHealth::default())) {
        let state = team.world.stage.state(server)?;
        let is_bob = state.user_group_members(ON_CALL).contains(&team.world.bob.account);
        let device = if is_bob { BOB } else { CID };
        for alert in team.alerts(server) {
            let number = alert.report.fingerprint;
            let paged = team.paged_since(attempts_before[number as usize]);
            let what = format!("alert {number} pages the {device}, but only {paged:?}");
            team.world.stage.require(&what, paged.iter().any(|other| other == device))?;
        }
    }
    Ok(())
}

//! Who is paged and when, while servers die, the network splits and the rota changes.

use std::time::Duration;

use chatty_core::chat::features::account::notifications::{
    NotificationPreferences, SetNotificationPreferences,
};
use chatty_core::chat::features::room::paging::{AcknowledgeAlerts, PagingHealth};
use chatty_core::time::Key;
use chatty_core::types::push::PushOutcome;

use super::team::AlertId::Timed;
use super::team::Reported::{Firing, Resolved};
use super::team::{BOB, CID, LEADS, ON_CALL, PAGED_WITHIN, Team};
use crate::scenarios::ScenarioResult;
use crate::scenarios::privacy::attach;
use crate::scenarios::push::steps::PushScenario;

pub(in crate::scenarios::push) fn an_alert_escalates_while_servers_are_killed(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let mut preferences = NotificationPreferences::default();
    preferences.paused_until_ms = u64::MAX;
    world.change(world.bob.id, &SetNotificationPreferences::new(preferences))?;
    let [first, second, last] = world.ranked;
    let mut team = Team::new(world)?;
    team.report(second, Timed(1), Firing)?;
    team.report(last, Timed(1), Firing)?;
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
    team.report(first, Timed(1), Firing)?;
    team.expect(40, &[], "after the acknowledgement and a repeat")?;
    team.world.stage.require("the alert is one message", team.alerts(last).len() == 1)
}

pub(in crate::scenarios::push) fn a_server_dies_as_it_confirms_an_alert(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let mut team = Team::new(world)?;
    team.report(2, Timed(1), Firing)?;
    team.world.stage.cut_off(2);
    team.world.stage.kill(2);
    team.expect_page(1, BOB, 0)
}

pub(in crate::scenarios::push) fn all_servers_restart_before_the_page(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let mut team = Team::new(world)?;
    team.report(0, Timed(1), Firing)?;
    (0..3).for_each(|server| team.world.stage.kill(server));
    (0..3).for_each(|server| team.world.restart(server));
    team.expect(30, &[BOB], "after the restart")
}

pub(in crate::scenarios::push) fn the_rota_changes(world: &mut PushScenario<'_>) -> ScenarioResult {
    let ann = world.ann.account;
    let bob = world.bob.account;
    let mut team = Team::new(world)?;
    team.set_group(0, ON_CALL, &[])?;
    team.report(0, Timed(1), Firing)?;
    team.expect(30, &[CID], "if nobody is on call")?;
    team.set_group(0, ON_CALL, &[bob])?;
    team.expect(30, &[BOB], "after a handover")?;
    team.world.stage.require("health passes", team.health(0) == Some(PagingHealth::default()))?;

    // Ann has no subscription, and her sessions end with their servers.
    team.set_group(0, ON_CALL, &[ann])?;
    team.set_group(0, LEADS, &[])?;
    team.world.stage.wait_for_sync(&[0, 1, 2])?;
    team.restart_all()?;
    let fails = team.health(0).is_some_and(|health| health.reaches_nobody);
    team.world.stage.require("health fails if nobody can be reached", fails)
}

pub(in crate::scenarios::push) fn the_network_is_partitioned(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let [first, second, last] = world.ranked;
    let mut team = Team::new(world)?;
    team.world.responses[last] = PushOutcome::Failed;
    team.world.stage.separate(&[last], &[first, second]);
    team.world.run(5)?;

    for (server, alert, reported) in [
        (last, Timed(1), Firing),
        (last, Timed(2), Firing),
        (first, Timed(1), Firing),
        (last, Timed(1), Resolved),
        (first, Timed(1), Firing),
    ] {
        team.report(server, alert, reported)?;
        team.world.stage.advance(Duration::from_millis(20))?;
    }
    team.expect(5, &[BOB], "during the partition")?;

    // The second alert is older than that page, which didn't stand for it.
    team.world.recover()?;
    team.expect(PAGED_WITHIN, &[BOB], "after the partition")?;

    for server in [first, last] {
        let states: Vec<_> =
            team.alerts(server).iter().map(|alert| alert.content.report.is_resolved()).collect();
        team.world.stage.require(
            &format!("two alerts fire, but resolved are {states:?}"),
            states == [false; 2],
        )?;
    }
    Ok(())
}

/// The server whose turn comes first never stores that the alert is acknowledged.
pub(in crate::scenarios::push) fn a_hung_disk_misses_the_acknowledgement(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let [hung, other, _] = world.ranked;
    let mut team = Team::new(world)?;
    team.report(other, Timed(1), Firing)?;
    team.expect(15, &[BOB], "at first")?;

    team.world.stage.world.hang_disk(hung, Duration::from_secs(340));
    team.acknowledge(other, Timed(1))?;
    team.expect(330, &[], "while the disk hangs")?;
    team.expect(40, &[], "after the disk has recovered")
}

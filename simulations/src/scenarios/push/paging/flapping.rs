//! Alerts that resolve and fire again after someone has acknowledged them.

use chatty_core::types::alert::State;

use super::team::AlertId::{self, Keyed, Timed};
use super::team::Reported::{Firing, Resolved};
use super::team::{BETWEEN_REPORTS, BOB, PAGED_WITHIN, Team};
use crate::scenarios::ScenarioResult;
use crate::scenarios::push::steps::PushScenario;

const KEY: u64 = 1;
const ALERT: AlertId = Keyed(KEY);
/// Enough seconds for a server that has started to read its alerts.
const LOADED_WITHIN: u64 = 10;

pub(in crate::scenarios::push) fn an_acknowledged_alert_fires_again(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let mut team = Team::new(world)?;
    team.report(0, ALERT, Firing)?;
    team.expect_page(KEY, BOB, 0)?;

    // The alert fires again at once: at the server that resolved it, and then at another.
    let mut states = vec![State::Firing];
    for server in [1, 2] {
        team.acknowledge(0, ALERT)?;
        team.report(server, ALERT, Firing)?;
        states.pop();
        states.push(State::Acknowledged);
        team.expect_states(KEY, &states, "after an acknowledgement and a repeat")?;

        let first = team.world.attempts.len();
        team.report(1, ALERT, Resolved)?;
        team.report(server, ALERT, Firing)?;
        states.pop();
        states.extend([State::Resolved, State::Firing]);
        team.expect_states(KEY, &states, "after it fired again")?;
        team.expect_page(KEY, BOB, first)?;
    }

    // After a restart, only the disk has the acknowledged message.
    team.acknowledge(0, ALERT)?;
    team.world.stage.wait_for_sync(&[0, 1, 2])?;
    team.restart_all()?;
    team.world.run(LOADED_WITHIN)?;
    team.report(1, ALERT, Firing)?;
    team.expect(PAGED_WITHIN, &[], "after a restart and a repeat")?;
    team.report(2, ALERT, Resolved)?;
    team.expect_states(KEY, &[State::Resolved; 3], "after a restart and a resolution")?;

    // A restarted Prometheus gives the same alert a later start.
    team.report(0, Timed(2), Firing)?;
    team.acknowledge(0, Timed(2))?;
    team.world.run(BETWEEN_REPORTS)?;
    team.started_ms += 1000;
    team.report(1, Timed(2), Resolved)?;
    team.expect_latest(&[(Timed(2), Resolved)], "after a resolution with a later start")
}

pub(in crate::scenarios::push) fn an_alert_flaps_across_a_partition(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let [first, second, last] = world.ranked;
    let resolved_elsewhere = Keyed(2);
    let fired_on_both_sides = Keyed(3);
    let mut team = Team::new(world)?;
    team.report(first, ALERT, Firing)?;
    team.acknowledge(first, ALERT)?;
    team.world.stage.wait_for_sync(&[0, 1, 2])?;

    team.world.stage.separate(&[last], &[first, second]);
    team.world.run(BETWEEN_REPORTS)?;
    team.report(last, ALERT, Resolved)?;
    team.report(first, resolved_elsewhere, Firing)?;
    team.report(first, fired_on_both_sides, Firing)?;
    team.report(last, fired_on_both_sides, Firing)?;
    team.acknowledge(last, fired_on_both_sides)?;

    team.world.run(BETWEEN_REPORTS)?;
    let first_attempt = team.world.attempts.len();
    team.report(last, ALERT, Firing)?;
    team.report(last, resolved_elsewhere, Resolved)?;

    team.world.recover()?;
    team.expect_states(KEY, &[State::Resolved, State::Firing], "after the merge")?;
    team.expect_latest(&[(resolved_elsewhere, Resolved)], "after the merge")?;
    team.expect_page(KEY, BOB, first_attempt)?;

    // That alert may have a message from each side.
    team.report(second, fired_on_both_sides, Resolved)?;
    team.expect_latest(&[(fired_on_both_sides, Resolved)], "after one resolution")
}

//! A server that stops running, and then finds requests whose senders have long given up.

use std::time::Duration;

use chatty_core::time::Time;

use super::team::AlertId::{Keyed, Timed};
use super::team::Reported::{Firing, Resolved};
use super::team::{BETWEEN_REPORTS, BOB, Team};
use crate::scenarios::push::steps::PushScenario;
use crate::scenarios::{ScenarioResult, ScenarioStop};

/// Longer than the ten seconds after which a server distrusts its waiting requests.
const FROZEN_FOR: Duration = Duration::from_secs(15);
/// Enough seconds for the others to drop their links to a frozen server.
pub(super) const UNLINKED_WITHIN: u64 = 6;
/// Longer than a thawed server distrusts and holds requests.
const RECOVERED_WITHIN: Duration = Duration::from_secs(8);

/// A server that is frozen for some seconds.
pub(super) struct Freeze {
    thaws_at: Time,
}

impl Freeze {
    pub(super) fn begin(team: &mut Team<'_, '_>, server: usize) -> ScenarioResult<Self> {
        let world = &mut *team.world.stage.world;
        if !world.pause(server, FROZEN_FOR) {
            return Err(ScenarioStop::Inconclusive);
        }
        Ok(Self { thaws_at: world.time + FROZEN_FOR })
    }

    /// Runs until the server has thawed, and has handled the requests that waited for it.
    pub(super) fn wait_for_end(self, team: &mut Team<'_, '_>) -> ScenarioResult {
        while team.world.stage.world.time < self.thaws_at + RECOVERED_WITHIN {
            team.world.run(1)?;
        }
        Ok(())
    }
}

pub(in crate::scenarios::push) fn a_thawed_server_has_stale_reports(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    let [frozen, other, _] = world.ranked;
    let mut team = Team::new(world)?;
    let stale =
        [(Timed(1), Firing), (Keyed(2), Firing), (Timed(3), Resolved), (Keyed(4), Resolved)];
    let unknown = [Timed(5), Keyed(6)];
    team.report(frozen, Timed(3), Firing)?;
    team.report(frozen, Keyed(4), Firing)?;

    // Each report waits twice: in a session that the server knows, and in one that it has yet to
    // accept.
    let known_sessions = stale.map(|_| team.world.stage.connect(frozen));
    team.world.run(1)?;
    let freeze = Freeze::begin(&mut team, frozen)?;
    for (known_session, (alert, reported)) in known_sessions.into_iter().zip(stale) {
        let new_session = team.world.stage.connect(frozen);
        team.abandon(known_session, alert, reported);
        team.abandon(new_session, alert, reported);
    }
    for alert in unknown {
        let session = team.world.stage.connect(frozen);
        team.abandon(session, alert, Firing);
    }

    // The sender repeats the stale reports elsewhere, and then their alerts change.
    let latest = stale.map(|(alert, reported)| (alert, reported.opposite()));
    team.world.run(UNLINKED_WITHIN)?;
    stale.into_iter().try_for_each(|(alert, reported)| team.report(other, alert, reported))?;
    team.world.run(BETWEEN_REPORTS)?;
    latest.into_iter().try_for_each(|(alert, reported)| team.report(other, alert, reported))?;

    let first = team.world.attempts.len();
    freeze.wait_for_end(&mut team)?;
    team.world.recover()?;
    team.expect_latest(&latest, "after the thaw")?;
    unknown.into_iter().try_for_each(|alert| team.expect_page(alert.fingerprint(), BOB, first))?;

    stale.into_iter().try_for_each(|(alert, reported)| team.report(frozen, alert, reported))?;
    team.expect_latest(&stale, "after new reports to the thawed server")
}

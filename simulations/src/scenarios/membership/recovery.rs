//! Scripts on recovering from the loss of a majority.

use std::time::Duration;

use chatty_core::io::Standing;
use chatty_core::node::membership::RosterChange;

use super::{A, B, C, D, E, F, ScenarioContext, ScenarioResult};

/// After a recovery by mistake, the other servers stop. They bring their messages when they join.
pub(super) fn the_small_side_recovers(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.separate(&[A, B], &[C]);
    stage.advance(Duration::from_millis(10))?;
    stage.complete(C, stage.recovery(&[A, B]))?;
    let messages = [stage.replicate(A)?, stage.replicate(C)?];
    stage.heal();
    stage.eventually("A and B stop", |stage| stage.has_left(A) && stage.has_left(B))?;
    stage.join(A, C)?;
    stage.join(B, C)?;
    stage.eventually("every message is on every server", |stage| {
        (A..=C).all(|n| messages.iter().all(|message| stage.holds(n, *message)))
    })
}

/// C is permanently dead, and B has repaired its database.
pub(super) fn a_survivor_has_repaired_its_disk(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let message = stage.replicate(B)?;
    stage.kill(C);
    stage.damage(B, message);
    recover_with(stage, Standing::Lossy)
}

/// C is permanently dead, and B was restored from a snapshot.
pub(super) fn a_survivor_was_rolled_back(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.kill(C);
    let snapshot = stage.world.servers[B].disk.clone();
    stage.replicate(A)?;
    stage.kill(B);
    stage.world.servers[B].roll_back(snapshot);
    stage.world.record_disk_lost(B);
    stage.start(B);
    recover_with(stage, Standing::RolledBack)
}

/// Only a recovery gets the cluster going, even if the survivors crash between storing the new era
/// and updating their databases.
fn recover_with(stage: &mut ScenarioContext<'_>, health: Standing) -> ScenarioResult {
    stage.advance(Duration::from_secs(2))?;
    let is_linked = stage.links(A) == 1;
    stage
        .require("B is unhealthy", is_linked && stage.world.servers[B].disk.standing() == health)?;
    let removal = stage.begin(A, stage.removal(C));
    stage.refused(removal, "chatty-server recover")?;
    let [at, other] = if stage.rng.one_in(2) { [A, B] } else { [B, A] };
    let recovery = stage.begin(at, stage.recovery(&[C]));
    for n in [at, other] {
        stage.eventually("a survivor learns of the new era", |stage| stage.is_open(n))?;
        stage.advance(Duration::from_micros(500))?;
        stage.world.servers[n].tear_write(&mut stage.rng);
        stage.kill(n);
        stage.start(n);
    }
    stage.finish(recovery)?;
    stage.replicate(A)?;
    stage.complete(A, RosterChange::RevokeLinks(1))
}

/// A and B each recover with C, and A's cluster then grows. Neither roster replaces the other.
pub(super) fn two_servers_recover_separately(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.kill(D);
    stage.kill(E);
    stage.separate(&[B], &[A, F]);
    stage.advance(Duration::from_millis(10))?;
    stage.begin(B, stage.recovery(&[A, D, E]));
    stage.unlink(B, C);
    stage.complete(A, stage.recovery(&[B, D, E]))?;
    stage.join(F, A)?;
    let era = |stage: &ScenarioContext<'_>, n| stage.roster(n).map(|roster| roster.id.era);
    let eras = [B, C].map(|n| era(stage, n));
    stage.heal();
    stage.throughout(2, "each keeps its era", |stage| [B, C].map(|n| era(stage, n)) == eras)?;
    let reports = |n| stage.replica(n).is_some_and(|it| it.membership().conflict().is_some());
    stage.require("both report the conflict", eras[0] != eras[1] && reports(B) && reports(C))?;
    stage.world.take_out(B);
    Ok(())
}

//! Scripts on recovering from the loss of a majority.

use std::time::Duration;

use chatty_core::io::DiskHealth;
use chatty_core::node::membership::RosterChange;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D, E, F};

/// After a recovery by mistake, the other servers stop. They bring their messages when they join.
pub(super) fn the_small_side_recovers(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.separate(&[A, B], &[C]);
    context.advance(Duration::from_millis(10))?;
    context.complete(C, context.recovery(&[A, B]))?;
    let messages = [context.replicate(A)?, context.replicate(C)?];
    context.heal();
    context.eventually("A and B stop", |context| context.has_left(A) && context.has_left(B))?;
    context.join(A, C)?;
    context.join(B, C)?;
    context.eventually("every message is on every server", |context| {
        (A..=C).all(|n| messages.iter().all(|message| context.holds(n, *message)))
    })
}

/// C is permanently dead, and B has repaired its database.
pub(super) fn a_survivor_has_repaired_its_disk(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let message = context.replicate(B)?;
    context.kill(C);
    context.damage(B, message);
    recover_with(context, DiskHealth::Lossy)
}

/// C is permanently dead, and B was restored from a snapshot.
pub(super) fn a_survivor_was_rolled_back(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.kill(C);
    let snapshot = context.world.servers[B].disk.clone();
    context.replicate(A)?;
    context.kill(B);
    context.world.servers[B].roll_back(snapshot);
    context.world.record_disk_lost(B);
    context.start(B);
    recover_with(context, DiskHealth::RolledBack)
}

/// Only a recovery gets the cluster going, even if the survivors crash between storing the new era
/// and updating their databases.
fn recover_with(context: &mut ScenarioContext<'_>, health: DiskHealth) -> ScenarioResult {
    context.advance(Duration::from_secs(2))?;
    let is_linked = context.links(A) == 1;
    context
        .require("B is unhealthy", is_linked && context.world.servers[B].disk.health() == health)?;
    let removal = context.begin(A, context.removal(C));
    context.refused(removal, "chatty-server recover")?;
    let [at, other] = if context.rng.one_in(2) { [A, B] } else { [B, A] };
    let recovery = context.begin(at, context.recovery(&[C]));

    for n in [at, other] {
        context.eventually("a survivor learns of the new era", |context| context.is_open(n))?;
        context.advance(Duration::from_micros(500))?;
        context.world.servers[n].tear_write(&mut context.rng);
        context.kill(n);
        context.start(n);
    }

    context.finish(recovery)?;
    context.replicate(A)?;
    context.complete(A, RosterChange::RevokeLinks(1))
}

/// A and B each recover with C, and A's cluster then grows. Neither roster replaces the other.
pub(super) fn two_servers_recover_separately(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.kill(D);
    context.kill(E);
    context.separate(&[B], &[A, F]);
    context.advance(Duration::from_millis(10))?;
    context.begin(B, context.recovery(&[A, D, E]));
    context.unlink(B, C);
    context.complete(A, context.recovery(&[B, D, E]))?;
    context.join(F, A)?;

    let era = |context: &ScenarioContext<'_>, n| context.roster(n).map(|roster| roster.id.era);
    let eras = [B, C].map(|n| era(context, n));
    context.heal();
    context
        .throughout(2, "each keeps its era", |context| [B, C].map(|n| era(context, n)) == eras)?;
    let reports = |n| context.replica(n).is_some_and(|it| it.membership().conflict().is_some());
    context.require("both report the conflict", eras[0] != eras[1] && reports(B) && reports(C))?;
    context.world.take_out(B);
    Ok(())
}

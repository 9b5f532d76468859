//! Scripts on what counts as replicated while the voters change.

use std::time::Duration;

use chatty_core::id::{EventId, Log};
use chatty_core::io::Standing;

use super::{A, B, C, D, E, F, ScenarioContext, ScenarioResult};
use crate::faults::Fault;
use crate::schedule::Injection;

/// What a single server called replicated survives it once there are three.
pub(super) fn the_founder_is_lost_after_growing(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (author, removal) = (stage.author(A)?, stage.removal(A));
    let mut last = stage.post(&author)?;
    for n in [B, C] {
        stage.admit(n, A)?;
    }
    for _ in 0..50 {
        if !stage.has_voters(A, &[A, B, C]) {
            let message = stage.post(&author)?;
            stage.eventually("A replicates", |stage| stage.calls_replicated(A, message))?;
            last = message;
            stage.pause(100)?;
        }
    }
    stage.require("the cluster has grown", stage.has_voters(A, &[A, B, C]))?;
    stage.lose(A);
    stage.require("the last message survives", stage.holds(B, last) || stage.holds(C, last))?;
    stage.eventually("B and C link", |stage| stage.links(B) == 1 && stage.links(C) == 1)?;
    stage.complete(B, removal)
}

/// A message is on C, D and E of five. D and E are removed, and then C is lost.
pub(super) fn the_holders_of_a_message_are_removed(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.stall(&[(A, None), (B, None)]);
    let message = stage.replicate(C)?;
    let removal = stage.begin(A, stage.removal(D));
    stage.eventually("the change opens", |stage| stage.is_open(A))?;
    stage.throughout(4, "closing waits for the copy", |stage| stage.is_open(A))?;
    stage.stall(&[(B, None)]);
    stage.finish(removal)?;
    stage.complete(A, stage.removal(E))?;
    stage.lose(C);
    stage.require("the message survives", stage.holds(A, message))
}

/// When a voter is replaced, a majority of the next voters need not overlap one of the old voters.
/// Only the leaver's mark then names a message.
pub(super) fn a_vote_passes_to_the_eighth_server(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let others = [E, F, 6, 7];
    stage.stall(&others.map(|n| (n, None)));
    let message = stage.replicate(A)?;
    stage.separate(&[B, C, D], &others);
    let removal = stage.begin(E, stage.removal(A));
    stage.eventually("the change opens", |stage| stage.is_open(E))?;
    stage.throughout(3, "closing waits for the copy", |stage| stage.is_open(E))?;
    stage.stall(&[]);
    stage.finish(removal)?;
    stage.require("the eighth server votes", stage.has_voters(E, &[B, C, D, E, F, 6, 7]))?;
    stage.require("it has the message", stage.holds(7, message))
}

/// C, which is linked only to B, writes as soon as B has stored the roster that adds D.
fn write_at_the_opening(stage: &mut ScenarioContext<'_>) -> ScenarioResult<EventId> {
    let author = stage.author(C)?;
    stage.separate(&[C], &[A, D]);
    stage.stall(&[(A, Some(C)), (D, Some(B))]);
    let first = stage.replicate(B)?;
    stage.admit(D, A)?;
    stage.eventually("D links", |stage| stage.links(D) == 2)?;
    stage.advance(Duration::from_millis(200))?;
    stage.require("D waits for B's log", !stage.holds(D, first))?;
    stage.stall(&[(A, Some(C)), (D, Some(C))]);
    stage.eventually("B stores the opening", |stage| {
        let stored = stage.world.servers[B].disk.roster.as_ref();
        stored.is_some_and(|it| it.view.roster.next_voters.is_some())
    })?;
    stage.post(&author)
}

/// B's acknowledgement follows its roster, so C does not take two of four disks for a majority, even
/// after a crash.
pub(super) fn a_writer_misses_the_opening(
    stage: &mut ScenarioContext<'_>,
    crashes: bool,
) -> ScenarioResult {
    let message = write_at_the_opening(stage)?;
    let name = stage.server_name(B).clone();
    stage.eventually("C hears that B has the message", |stage| {
        stage
            .replica(C)
            .is_some_and(|it| it.broadcast().on_disk_of(&name, message.log) >= message.seq)
    })?;
    if crashes {
        stage.pause(5)?;
        stage.kill(C);
        stage.unlink(B, C);
        stage.start(C);
    }
    stage
        .throughout(2, "C counts by the new roster", |stage| !stage.calls_replicated(C, message))?;
    stage.require("the change has closed", stage.has_voters(A, &[A, B, C, D]))
}

/// A server that was not adopted would go on counting by its list, so B closes the link to it.
pub(super) fn a_writer_has_a_fixed_list(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.world.plan_adoption(|n| Duration::from_secs(if n == C { 3600 } else { 0 }));
    stage.advance(Duration::from_secs(2))?;
    let ticket = stage.world.invite(A, 1);
    let join = stage.begin(A, stage.world.join_request(D, ticket));
    stage.refused(join, "still has a fixed server list")?;
    let message = write_at_the_opening(stage)?;
    stage
        .throughout(2, "C gets no acknowledgement", |stage| !stage.calls_replicated(C, message))?;
    stage.require("the change has closed", stage.has_voters(A, &[A, B, C, D]))
}

/// Closing waits for a stored message only as long as its server is linked.
pub(super) fn the_only_holder_dies_after_marking(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let author = stage.author(C)?;
    stage.stall(&[A, B, D].map(|n| (n, Some(C))));
    let message = stage.post(&author)?;
    let removal = stage.begin(A, stage.removal(D));
    stage.eventually("the change opens", |stage| stage.is_open(A))?;
    stage.throughout(4, "closing waits for the message", |stage| stage.is_open(A))?;
    stage.kill(C);
    stage.finish(removal)?;
    stage.require("it has closed without the message", !stage.holds(A, message))
}

/// B loses a message that it shared only with C, which is cut off. Removing C would lose it.
pub(super) fn a_damaged_disk_lacks_a_message(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.separate(&[A], &[B, C]);
    let message = stage.replicate(C)?;
    stage.heal();
    stage.separate(&[C], &[A, B]);
    stage.damage(B, message);
    stage.eventually("A and B link", |stage| stage.links(A) == 1 && stage.links(B) == 1)?;
    let removal = stage.begin(A, stage.removal(C));
    stage.refused(removal, "its disk has lost data")?;
    stage.heal();
    stage.eventually("B gets the message back", |stage| {
        stage.holds(B, message) && stage.world.servers[B].disk.standing() == Standing::Sound
    })
}

/// A and B hold different versions of the clone's log. Closing does not wait for it.
pub(super) fn a_cloned_machine_is_removed(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    remove_clone(stage, |stage| stage.replicate(C).map(drop))
}

/// Clones C, has the original `write` while only A hears it, and requires a prompt removal of C.
pub(in crate::scenarios) fn remove_clone(
    stage: &mut ScenarioContext<'_>,
    write: fn(&mut ScenarioContext<'_>) -> ScenarioResult,
) -> ScenarioResult {
    let (log, clone) = (Log::of(stage.world.servers[C].origin), stage.world.servers.len());
    let duration = Duration::from_secs(15);
    let (fault, client, strength, seed) = (Fault::Clone, 0, 1, 0);
    let injection = Injection { fault, server: C, other: A, client, duration, strength, seed };
    let is_cloned = stage.world.clone_machine(0, &injection);
    stage.require("C is cloned", is_cloned)?;
    stage.separate(&[A, C], &[B, clone]);
    write(stage)?;
    stage.replicate(clone)?;
    stage.heal();
    stage.separate(&[A, B], &[C, clone]);
    stage.eventually("the fork is found", |stage| {
        [A, B].iter().any(|n| stage.replica(*n).is_some_and(|it| it.broadcast().is_forked(log)))
    })?;
    let began = stage.world.time;
    stage.complete(A, stage.removal(C))?;
    stage.require("the removal is prompt", stage.world.time.since(began) < Duration::from_secs(5))
}

/// D joins or leaves, and the cutoffs are on A and B: a majority of three voters, but not of four.
pub(super) fn a_cutoff_meets_a_change(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    // Each room has its own cutoff, and any server may be the one that sets it.
    for _ in 0..12 {
        stage.replicate(A)?;
    }
    let author = stage.author(C)?;
    if stage.has_left(D) {
        stage.stall(&[(A, Some(C)), (B, Some(C)), (D, Some(A))]);
        stage.admit(D, A)?;
        stage.eventually("D links", |stage| stage.links(D) == 3)?;
        stage.advance(Duration::from_millis(200))?;
    } else {
        stage.begin(A, stage.removal(D));
    }
    // A message that only C has keeps the change open.
    stage.stall(&[A, B, D].map(|n| (n, Some(C))));
    stage.post(&author)?;
    stage.eventually("the change opens", |stage| stage.is_open(A))?;
    stage.stall(&[(A, Some(C)), (B, Some(C)), (C, None), (D, None)]);
    let sums = stage.world.servers[A].disk.sums();
    stage.throughout(9, "nothing is erased", |stage| {
        stage.is_open(A) && stage.world.servers[A].disk.sums() == sums
    })?;
    stage.require("A has a cutoff", stage.world.servers[A].disk.has_expired_messages())?;
    stage.stall(&[]);
    stage.eventually("the messages are erased", |stage| stage.world.servers[A].disk.sums() != sums)
}

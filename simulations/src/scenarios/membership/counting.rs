//! Scripts on what counts as replicated while the voters change.

use std::time::Duration;

use chatty_core::id::{EventId, Log};
use chatty_core::io::DiskHealth;

use crate::faults::Fault;
use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D, E, F};
use crate::schedule::Injection;

/// What a single server called replicated survives it once there are three.
pub(super) fn the_founder_is_lost_after_growing(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let author = context.author(A)?;
    let removal = context.removal(A);
    let mut last = context.post(&author)?;
    for n in [B, C] {
        context.admit(n, A)?;
    }

    for _ in 0..50 {
        if !context.has_voters(A, &[A, B, C]) {
            let message = context.post(&author)?;
            context.eventually("A replicates", |context| context.calls_replicated(A, message))?;
            last = message;
            context.pause(100)?;
        }
    }

    context.require("the cluster has grown", context.has_voters(A, &[A, B, C]))?;
    context.lose(A);
    context
        .require("the last message survives", context.holds(B, last) || context.holds(C, last))?;
    context.eventually("B and C link", |context| context.links(B) == 1 && context.links(C) == 1)?;
    context.complete(B, removal)
}

/// A message is on C, D and E of five. D and E are removed, and then C is lost.
pub(super) fn the_holders_of_a_message_are_removed(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.stall(&[(A, None), (B, None)]);
    let message = context.replicate(C)?;
    let removal = context.begin(A, context.removal(D));
    context.eventually("the change opens", |context| context.is_open(A))?;
    context.throughout(4, "closing waits for the copy", |context| context.is_open(A))?;
    context.stall(&[(B, None)]);
    context.finish(removal)?;
    context.complete(A, context.removal(E))?;
    context.lose(C);
    context.require("the message survives", context.holds(A, message))
}

/// When a voter is replaced, a majority of the next voters need not overlap one of the old voters.
/// Only the leaver's mark then names a message.
pub(super) fn a_vote_passes_to_the_eighth_server(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let others = [E, F, 6, 7];
    context.stall(&others.map(|n| (n, None)));
    let message = context.replicate(A)?;
    context.separate(&[B, C, D], &others);
    let removal = context.begin(E, context.removal(A));
    context.eventually("the change opens", |context| context.is_open(E))?;
    context.throughout(3, "closing waits for the copy", |context| context.is_open(E))?;
    context.stall(&[]);
    context.finish(removal)?;
    context.require("the eighth server votes", context.has_voters(E, &[B, C, D, E, F, 6, 7]))?;
    context.require("it has the message", context.holds(7, message))
}

/// C, which is linked only to B, writes as soon as B has stored the roster that adds D.
fn write_at_the_opening(context: &mut ScenarioContext<'_>) -> ScenarioResult<EventId> {
    let author = context.author(C)?;
    context.separate(&[C], &[A, D]);
    context.stall(&[(A, Some(C)), (D, Some(B))]);

    let first = context.replicate(B)?;
    context.admit(D, A)?;
    context.eventually("D links", |context| context.links(D) == 2)?;
    context.advance(Duration::from_millis(200))?;
    context.require("D waits for B's log", !context.holds(D, first))?;
    context.stall(&[(A, Some(C)), (D, Some(C))]);
    context.eventually("B stores the opening", |context| {
        let stored = context.world.servers[B].disk.roster.as_ref();
        stored.is_some_and(|it| it.view.roster.next_voters.is_some())
    })?;
    context.post(&author)
}

/// B's acknowledgement follows its roster, so C does not take two of four disks for a majority, even
/// after a crash.
pub(super) fn a_writer_misses_the_opening(
    context: &mut ScenarioContext<'_>,
    crashes: bool,
) -> ScenarioResult {
    let message = write_at_the_opening(context)?;
    let name = context.server_name(B).clone();
    context.eventually("C hears that B has the message", |context| {
        context
            .replica(C)
            .is_some_and(|it| it.broadcast().on_disk_of(&name, message.log) >= message.seq)
    })?;

    if crashes {
        context.pause(5)?;
        context.kill(C);
        context.unlink(B, C);
        context.start(C);
    }

    context.throughout(2, "C counts by the new roster", |context| {
        !context.calls_replicated(C, message)
    })?;
    context.require("the change has closed", context.has_voters(A, &[A, B, C, D]))
}

/// A server that was not adopted would go on counting by its list, so B closes the link to it.
pub(super) fn a_writer_has_a_fixed_list(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.world.plan_adoption(|n| Duration::from_secs(if n == C { 3600 } else { 0 }));
    context.advance(Duration::from_secs(2))?;
    let ticket = context.world.invite(A, 1);
    let join = context.begin(A, context.world.join_request(D, ticket));
    context.refused(join, "still has a fixed server list")?;
    let message = write_at_the_opening(context)?;
    context.throughout(2, "C gets no acknowledgement", |context| {
        !context.calls_replicated(C, message)
    })?;
    context.require("the change has closed", context.has_voters(A, &[A, B, C, D]))
}

/// Closing waits for a stored message only as long as its server is linked.
pub(super) fn the_only_holder_dies_after_marking(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let author = context.author(C)?;
    context.stall(&[A, B, D].map(|n| (n, Some(C))));
    let message = context.post(&author)?;
    let removal = context.begin(A, context.removal(D));
    context.eventually("the change opens", |context| context.is_open(A))?;
    context.throughout(4, "closing waits for the message", |context| context.is_open(A))?;
    context.kill(C);
    context.finish(removal)?;
    context.require("it has closed without the message", !context.holds(A, message))
}

/// B loses a message that it shared only with C, which is cut off. Removing C would lose it.
pub(super) fn a_damaged_disk_lacks_a_message(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.separate(&[A], &[B, C]);
    let message = context.replicate(C)?;
    context.heal();
    context.separate(&[C], &[A, B]);
    context.damage(B, message);
    context.eventually("A and B link", |context| context.links(A) == 1 && context.links(B) == 1)?;

    let removal = context.begin(A, context.removal(C));
    context.refused(removal, "its disk has lost data")?;
    context.heal();
    context.eventually("B gets the message back", |context| {
        context.holds(B, message) && context.world.servers[B].disk.health() == DiskHealth::Sound
    })
}

/// A and B hold different versions of the clone's log. Closing does not wait for it.
pub(super) fn a_cloned_machine_is_removed(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    remove_clone(context, |context| context.replicate(C).map(drop))
}

/// Clones C, has the original `write` while only A hears it, and requires a prompt removal of C.
pub(in crate::scenarios) fn remove_clone(
    context: &mut ScenarioContext<'_>,
    write: fn(&mut ScenarioContext<'_>) -> ScenarioResult,
) -> ScenarioResult {
    let log = Log::of(context.world.servers[C].origin);
    let clone = context.world.servers.len();
    let duration = Duration::from_secs(15);
    let fault = Fault::Clone;
    let client = 0;
    let strength = 1;
    let seed = 0;
    let injection = Injection { fault, server: C, other: A, client, duration, strength, seed };
    let is_cloned = context.world.clone_machine(0, &injection);
    context.require("C is cloned", is_cloned)?;
    context.separate(&[A, C], &[B, clone]);
    write(context)?;
    context.replicate(clone)?;
    context.heal();
    context.separate(&[A, B], &[C, clone]);
    context.eventually("the fork is found", |context| {
        [A, B].iter().any(|n| context.replica(*n).is_some_and(|it| it.broadcast().is_forked(log)))
    })?;

    let began = context.world.time;
    context.complete(A, context.removal(C))?;
    context
        .require("the removal is prompt", context.world.time.since(began) < Duration::from_secs(5))
}

/// D joins or leaves, and the cutoffs are on A and B: a majority of three voters, but not of four.
pub(super) fn a_cutoff_meets_a_change(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    // Each room has its own cutoff, and any server may be the one that sets it.
    for _ in 0..12 {
        context.replicate(A)?;
    }

    let author = context.author(C)?;
    if context.has_left(D) {
        // D must get nothing that A and B lack, or they would be behind and set no cutoff.
        context.stall(&[(D, Some(A))]);
        context.admit(D, A)?;
        context.eventually("D links", |context| context.links(D) == 3)?;
        context.advance(Duration::from_millis(200))?;
    } else {
        context.begin(A, context.removal(D));
    }

    // A message that only C has keeps the change open.
    context.stall(&[A, B, D].map(|n| (n, Some(C))));
    context.post(&author)?;
    context.eventually("the change opens", |context| context.is_open(A))?;
    context.stall(&[(A, Some(C)), (B, Some(C)), (C, None), (D, None)]);

    let sums = context.world.servers[A].disk.sums();
    context.throughout(9, "nothing is erased", |context| {
        context.is_open(A) && context.world.servers[A].disk.sums() == sums
    })?;
    context.require("A has a cutoff", context.world.servers[A].disk.has_expired_messages())?;
    context.stall(&[]);
    context.eventually("the messages are erased", |context| {
        context.world.servers[A].disk.sums() != sums
    })
}

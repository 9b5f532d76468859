//! Scripts on which copies of a file count, and when they are deleted.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::io::Input;
use chatty_core::replica::Replica;
use chatty_core::types::file::FileState;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::privacy::attach;
use crate::scenarios::script::{A, B, C};

/// A file goes through every state, and is replicated with its second copy.
pub(super) fn a_file_reaches_a_majority(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[B, C]);
    let (_, file) = context.new_file(A, 2)?;
    context.wait_for_state(B, file, FileState::Incomplete)?;
    context.world.upload_piece(A, file);
    context.wait_for_state(B, file, FileState::Uploading)?;
    context.upload(A, file)?;
    context.stays_stored(A, file)?;
    context.hold_back(&[C]);
    [A, B, C].into_iter().try_for_each(|n| context.wait_for_state(n, file, FileState::Replicated))
}

/// B's database loses the message. B keeps the bytes, but they are worth nothing without it.
pub(super) fn a_holder_loses_the_message(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.stall(&[(C, None)]);
    let file = context.replicate_file(A)?;
    context.stall(&[(B, None), (C, None)]);
    context.damage(B, context.event_of(B, file)?);
    context.eventually("B links", |context| context.links(A) == 2 && context.links(B) == 2)?;
    context.advance(Duration::from_millis(50))?;
    context.stays_stored(A, file)?;
    context.require(
        "B keeps the bytes",
        context.has_file(B, file) && context.file_state(B, file).is_none(),
    )
}

/// A heard that B has the file, but B has lost it while it was down.
pub(super) fn a_holder_returns_without_the_file(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.hold_back(&[A, B, C]);
    let (_, file) = context.new_file(B, 1)?;
    context.upload(B, file)?;
    context.wait_for_state(A, file, FileState::Stored)?;
    context.advance(Duration::from_secs(1))?;
    context.kill(B);
    context.world.damage_file(B, file);
    context.start(B);
    context.eventually("B links", |context| context.links(B) == 2)?;
    context.upload(A, file)?;
    context.stays_stored(A, file)
}

/// A disk that was rolled back is about to be wiped, so its copy doesn't count.
pub(super) fn a_rolled_back_disk_has_the_file(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let snapshot = context.world.servers[B].disk.clone();
    let disk = context.world.servers[B].id;
    context.replicate(A)?;
    context.advance(Duration::from_secs(1))?;
    context.kill(B);
    context.world.servers[B].roll_back(snapshot);
    context.world.record_disk_lost(B);
    context.start(B);
    context.eventually("A notices the rollback", |context| {
        context.replica(A).is_some_and(|it| it.broadcast().is_rolled_back(disk))
    })?;
    context.hold_back(&[C]);

    let (_, file) = context.new_file(A, 1)?;
    context.upload(A, file)?;
    context.upload(B, file)?;
    context.stays_stored(A, file)
}

/// An isolated server accepts a deletion and loses it. The message returns there with its file.
pub(super) fn a_deletion_is_lost(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (author, file) = context.new_file(A, 1)?;
    context.upload(A, file)?;
    context.eventually("C fetches the file", |context| context.has_file(C, file))?;

    let isolated = attach(context, C, &author.token)?;
    context.separate(&[C], &[A, B]);
    context.perform(isolated, &DeleteMessage::new(file))?;
    context.advance(Duration::from_secs(1))?;
    context.require("C hides the message", context.file_state(C, file).is_none())?;
    context.damage(C, context.event_of(C, file)?);
    context
        .require("C has the file again", context.file_state(C, file) == Some(FileState::Stored))?;
    context.heal();
    context.perform(author.id, &DeleteMessage::new(file))?;
    context.eventually("all delete the file", |context| (A..=C).all(|n| !context.has_file(n, file)))
}

/// A drain waits until every linked server has the file, and doesn't need them to stay linked.
pub(super) fn a_drain_waits_for_a_peer(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let is_drained = |context: &ScenarioContext<'_>| {
        context.replica(A).map(Replica::drain).is_some_and(|status| status.is_done())
    };

    context.hold_back(&[C]);
    context.replicate_file(A)?;
    context.world.end_visits();
    context.world.send_input(A, Input::Drain);
    context.advance(Duration::from_millis(10))?;
    context.throughout(3, "the drain waits", |context| !is_drained(context))?;
    context.hold_back(&[]);
    context.eventually("the drain is done", is_drained)?;
    context.separate(&[A], &[B, C]);
    context.throughout(1, "the drain stays done", is_drained)?;
    context.world.send_input(A, Input::Resume);
    Ok(())
}

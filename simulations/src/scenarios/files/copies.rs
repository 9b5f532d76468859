//! Scripts on which copies of a file count, and when they are deleted.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::io::Input;
use chatty_core::replica::Replica;
use chatty_core::types::file::FileState;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::membership::{A, B, C};
use crate::scenarios::privacy::attach;

/// A file goes through every state, and is replicated with its second copy.
pub(super) fn a_file_reaches_a_majority(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[B, C]);
    let (_, file) = stage.new_file(A, 2)?;
    stage.wait_for_state(B, file, FileState::Incomplete)?;
    stage.world.upload_piece(A, file);
    stage.wait_for_state(B, file, FileState::Uploading)?;
    stage.upload(A, file)?;
    stage.stays_stored(A, file)?;
    stage.hold_back(&[C]);
    [A, B, C].into_iter().try_for_each(|n| stage.wait_for_state(n, file, FileState::Replicated))
}

/// B's database loses the message. B keeps the bytes, but they are worth nothing without it.
pub(super) fn a_holder_loses_the_message(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.stall(&[(C, None)]);
    let file = stage.replicate_file(A)?;
    stage.stall(&[(B, None), (C, None)]);
    stage.damage(B, stage.event_of(B, file)?);
    stage.eventually("B links", |stage| stage.links(A) == 2 && stage.links(B) == 2)?;
    stage.advance(Duration::from_millis(50))?;
    stage.stays_stored(A, file)?;
    stage.require("B keeps the bytes", stage.has_file(B, file) && stage.state(B, file).is_none())
}

/// A heard that B has the file, but B has lost it while it was down.
pub(super) fn a_holder_returns_without_the_file(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A, B, C]);
    let (_, file) = stage.new_file(B, 1)?;
    stage.upload(B, file)?;
    stage.wait_for_state(A, file, FileState::Stored)?;
    stage.advance(Duration::from_secs(1))?;
    stage.kill(B);
    stage.world.damage_file(B, file);
    stage.start(B);
    stage.eventually("B links", |stage| stage.links(B) == 2)?;
    stage.upload(A, file)?;
    stage.stays_stored(A, file)
}

/// A disk that was rolled back is about to be wiped, so its copy doesn't count.
pub(super) fn a_rolled_back_disk_has_the_file(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (snapshot, disk) = (stage.world.servers[B].disk.clone(), stage.world.servers[B].id);
    stage.replicate(A)?;
    stage.advance(Duration::from_secs(1))?;
    stage.kill(B);
    stage.world.servers[B].roll_back(snapshot);
    stage.world.record_disk_lost(B);
    stage.start(B);
    stage.eventually("A notices the rollback", |stage| {
        stage.replica(A).is_some_and(|it| it.broadcast().is_rolled_back(disk))
    })?;
    stage.hold_back(&[C]);
    let (_, file) = stage.new_file(A, 1)?;
    stage.upload(A, file)?;
    stage.upload(B, file)?;
    stage.stays_stored(A, file)
}

/// An isolated server accepts a deletion and loses it. The message returns there with its file.
pub(super) fn a_deletion_is_lost(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (author, file) = stage.new_file(A, 1)?;
    stage.upload(A, file)?;
    stage.eventually("C fetches the file", |stage| stage.has_file(C, file))?;
    let isolated = attach(stage, C, &author.token)?;
    stage.separate(&[C], &[A, B]);
    stage.perform(isolated, &DeleteMessage::new(file))?;
    stage.advance(Duration::from_secs(1))?;
    stage.require("C hides the message", stage.state(C, file).is_none())?;
    stage.damage(C, stage.event_of(C, file)?);
    stage.require("C has the file again", stage.state(C, file) == Some(FileState::Stored))?;
    stage.heal();
    stage.perform(author.id, &DeleteMessage::new(file))?;
    stage.eventually("all delete the file", |stage| (A..=C).all(|n| !stage.has_file(n, file)))
}

/// A drain waits until every linked server has the file, and doesn't need them to stay linked.
pub(super) fn a_drain_waits_for_a_peer(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let is_drained = |stage: &ScenarioContext<'_>| {
        stage.replica(A).map(Replica::drain).is_some_and(|status| status.is_done())
    };
    stage.hold_back(&[C]);
    stage.replicate_file(A)?;
    stage.world.end_visits();
    stage.world.send_input(A, Input::Drain);
    stage.advance(Duration::from_millis(10))?;
    stage.throughout(3, "the drain waits", |stage| !is_drained(stage))?;
    stage.hold_back(&[]);
    stage.eventually("the drain is done", is_drained)?;
    stage.separate(&[A], &[B, C]);
    stage.throughout(1, "the drain stays done", is_drained)?;
    stage.world.send_input(A, Input::Resume);
    Ok(())
}

//! Scripts on the files that a change of the cluster's servers waits for.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::event::Identity;
use chatty_core::id::Mid;
use chatty_core::types::file::FileState;
use chatty_core::types::roster::Stage;
use chatty_core::wire::frame::FILE_KEYS_MAX;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::membership::{A, B, C, D, E, remove_clone};

/// Starts a removal on A, which must stay open for a while. Returns the command.
fn begin_blocked_removal(stage: &mut ScenarioContext<'_>, n: usize) -> ScenarioResult<usize> {
    let removal = stage.begin(A, stage.removal(n));
    stage.eventually("the change opens", |stage| stage.is_open(A))?;
    stage.throughout(4, "closing waits for the file", |stage| stage.is_open(A))?;
    Ok(removal)
}

/// The file is on B and C, so removing C must copy it to A.
pub(super) fn a_holder_is_removed(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A]);
    let file = stage.replicate_file(C)?;
    let removal = begin_blocked_removal(stage, C)?;
    stage.hold_back(&[]);
    stage.finish(removal)?;
    stage.lose(B);
    stage.require("the file survives", stage.has_file(A, file))
}

/// A file that was only stored is copied too.
pub(super) fn the_leaver_has_the_only_copy(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A, B]);
    let (_, file) = stage.new_file(C, 2)?;
    stage.upload(C, file)?;
    let removal = begin_blocked_removal(stage, C)?;
    stage.hold_back(&[]);
    stage.finish(removal)?;
    stage.require("both have the file", stage.has_file(A, file) && stage.has_file(B, file))
}

/// The message is on a majority of the next voters, but not on A, which must not take it for deleted.
pub(super) fn the_closing_server_lacks_the_message(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.stall(&[(A, None)]);
    stage.hold_back(&[A, B]);
    let file = stage.replicate_file(C)?;
    let removal = begin_blocked_removal(stage, E)?;
    stage.require("A lacks the message", stage.state(A, file).is_none())?;
    stage.stall(&[]);
    stage.hold_back(&[B]);
    stage.finish(removal)
}

/// B's link to A reopens during the change, and the file is not in the first frame of B's list.
pub(super) fn a_link_reopens_with_a_long_list(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A]);
    let file = stage.replicate_file(C)?;
    if let Some(replica) = &mut stage.world.servers[B].replica {
        let newer = (0..FILE_KEYS_MAX).map(|n| Mid::at(file.mid.unix_ms() + 1, n as u128));
        newer.for_each(|mid| replica.set_file_whole(&Identity { mid, ..file }, true));
    }
    stage.kill(C);
    let removal = begin_blocked_removal(stage, C)?;
    stage.world.reset(|ends| *ends == [A, B]);
    stage.throughout(3, "closing still waits", |stage| stage.is_open(A))?;
    stage.hold_back(&[]);
    stage.finish(removal)
}

/// B has half of one file, and all of another whose message was deleted.
pub(super) fn abandoned_and_deleted_files_block_nothing(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.hold_back(&[A, B, C]);
    let (_, abandoned) = stage.new_file(B, 2)?;
    stage.world.upload_piece(B, abandoned);
    let (author, deleted) = stage.new_file(B, 1)?;
    stage.upload(B, deleted)?;
    let removal = begin_blocked_removal(stage, C)?;
    stage.perform(author.id, &DeleteMessage::new(deleted))?;
    stage.finish(removal)?;
    stage.require("B still has the bytes", stage.has_file(B, deleted))
}

/// Closing waits for a stored file only as long as a linked server has it.
pub(super) fn the_only_holder_dies_after_marking(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.hold_back(&[A, B, D]);
    let (_, file) = stage.new_file(C, 1)?;
    stage.upload(C, file)?;
    let removal = begin_blocked_removal(stage, D)?;
    stage.kill(C);
    stage.finish(removal)
}

/// B can never get a message in the forked log, and so neither its file.
pub(super) fn a_clone_with_a_file_is_removed(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    remove_clone(stage, |stage| stage.replicate_file(C).map(drop))
}

/// Copying one file takes longer than a change may stall.
pub(super) fn one_file_takes_long(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A]);
    let (_, file) = stage.new_file(B, 350)?;
    stage.upload(B, file)?;
    stage.upload(C, file)?;
    stage.wait_for_state(A, file, FileState::Replicated)?;
    let removal = begin_blocked_removal(stage, C)?;
    stage.hold_back(&[]);
    let began = stage.world.time;
    stage.finish(removal)?;
    stage.require("the copy was slow", stage.world.time.since(began) > Duration::from_secs(30))
}

/// A never fetches the file, so the removal is reverted.
pub(super) fn a_copy_stalls(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.hold_back(&[A]);
    stage.replicate_file(C)?;
    let removal = begin_blocked_removal(stage, C)?;
    stage.refused(removal, "could not be copied")
}

/// Three of four voters would have the file anyway, but the newcomer is promoted only once it has it.
pub(super) fn a_newcomer_lacks_a_file(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let file = stage.replicate_file(A)?;
    // The others' reports of what they fetched must not count as D's progress.
    stage.advance(Duration::from_secs(2))?;
    stage.hold_back(&[D]);
    stage.admit(D, A)?;
    stage.eventually("D gets the message", |stage| stage.state(D, file).is_some())?;
    stage.throughout(3, "D is not promoted", |it| {
        it.has_stage(D, Stage::Joining) && !it.is_open(A)
    })?;
    let progress = stage.replica(D).map(|it| it.membership().marked_files().to_string());
    let expected = "copying files: 1 left, 0.0 MB copied";
    stage.require("D says what it waits for", progress.as_deref() == Some(expected))?;
    stage.hold_back(&[]);
    stage.eventually("D is promoted", |stage| stage.has_stage(D, Stage::Full))?;
    stage.require("D has the file", stage.has_file(D, file))
}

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
use crate::scenarios::membership::remove_clone;
use crate::scenarios::script::{A, B, C, D, E};

/// Starts a removal on A, which must stay open for a while. Returns the command.
fn begin_blocked_removal(context: &mut ScenarioContext<'_>, n: usize) -> ScenarioResult<usize> {
    let removal = context.begin(A, context.removal(n));
    context.eventually("the change opens", |context| context.is_open(A))?;
    context.throughout(4, "closing waits for the file", |context| context.is_open(A))?;
    Ok(removal)
}

/// The file is on B and C, so removing C must copy it to A.
pub(super) fn a_holder_is_removed(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[A]);
    let file = context.replicate_file(C)?;
    let removal = begin_blocked_removal(context, C)?;
    context.hold_back(&[]);
    context.finish(removal)?;
    context.lose(B);
    context.require("the file survives", context.has_file(A, file))
}

/// A file that was only stored is copied too.
pub(super) fn the_leaver_has_the_only_copy(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[A, B]);
    let (_, file) = context.new_file(C, 2)?;
    context.upload(C, file)?;
    let removal = begin_blocked_removal(context, C)?;
    context.hold_back(&[]);
    context.finish(removal)?;
    context.require("both have the file", context.has_file(A, file) && context.has_file(B, file))
}

/// The message is on a majority of the next voters, but not on A, which must not take it for deleted.
pub(super) fn the_closing_server_lacks_the_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.stall(&[(A, None)]);
    context.hold_back(&[A, B]);
    let file = context.replicate_file(C)?;
    let removal = begin_blocked_removal(context, E)?;
    context.require("A lacks the message", context.file_state(A, file).is_none())?;
    context.stall(&[]);
    context.hold_back(&[B]);
    context.finish(removal)
}

/// B's link to A reopens during the change, and the file is not in the first frame of B's list.
pub(super) fn a_link_reopens_with_a_long_list(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[A]);
    let file = context.replicate_file(C)?;
    if let Some(replica) = &mut context.world.servers[B].replica {
        let newer = (0..FILE_KEYS_MAX).map(|n| Mid::at(file.mid.unix_ms() + 1, n as u128));
        newer.for_each(|mid| replica.set_file_whole(&Identity { mid, ..file }, true));
    }

    context.kill(C);
    let removal = begin_blocked_removal(context, C)?;
    context.world.reset(|ends| *ends == [A, B]);
    context.throughout(3, "closing still waits", |context| context.is_open(A))?;
    context.hold_back(&[]);
    context.finish(removal)
}

/// B has half of one file, and all of another whose message was deleted.
pub(super) fn abandoned_and_deleted_files_block_nothing(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.hold_back(&[A, B, C]);
    let (_, abandoned) = context.new_file(B, 2)?;
    context.world.upload_piece(B, abandoned);
    let (author, deleted) = context.new_file(B, 1)?;
    context.upload(B, deleted)?;
    let removal = begin_blocked_removal(context, C)?;
    context.perform(author.id, &DeleteMessage::new(deleted))?;
    context.finish(removal)?;
    context.require("B still has the bytes", context.has_file(B, deleted))
}

/// Closing waits for a stored file only as long as a linked server has it.
pub(super) fn the_only_holder_dies_after_marking(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.hold_back(&[A, B, D]);
    let (_, file) = context.new_file(C, 1)?;
    context.upload(C, file)?;
    let removal = begin_blocked_removal(context, D)?;
    context.kill(C);
    context.finish(removal)
}

/// B can never get a message in the forked log, and so neither its file.
pub(super) fn a_clone_with_a_file_is_removed(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    remove_clone(context, |context| context.replicate_file(C).map(drop))
}

/// Copying one file takes longer than a change may stall.
pub(super) fn one_file_takes_long(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[A]);
    let (_, file) = context.new_file(B, 350)?;
    context.upload(B, file)?;
    context.upload(C, file)?;
    context.wait_for_state(A, file, FileState::Replicated)?;
    let removal = begin_blocked_removal(context, C)?;
    context.hold_back(&[]);
    let began = context.world.time;
    context.finish(removal)?;
    context.require("the copy was slow", context.world.time.since(began) > Duration::from_secs(30))
}

/// A never fetches the file, so the removal is reverted.
pub(super) fn a_copy_stalls(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.hold_back(&[A]);
    context.replicate_file(C)?;
    let removal = begin_blocked_removal(context, C)?;
    context.refused(removal, "could not be copied")
}

/// Three of four voters would have the file anyway, but the newcomer is promoted only once it has it.
pub(super) fn a_newcomer_lacks_a_file(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let file = context.replicate_file(A)?;
    // The others' reports of what they fetched must not count as D's progress.
    context.advance(Duration::from_secs(2))?;
    context.hold_back(&[D]);
    context.admit(D, A)?;
    context.eventually("D gets the message", |context| context.file_state(D, file).is_some())?;
    context.throughout(3, "D is not promoted", |it| {
        it.has_stage(D, Stage::Joining) && !it.is_open(A)
    })?;

    let progress = context.replica(D).map(|it| it.membership().marked_files().to_string());
    let expected = "copying files: 1 left, 0.0 MB copied";
    context.require("D says what it waits for", progress.as_deref() == Some(expected))?;
    context.hold_back(&[]);
    context.eventually("D is promoted", |context| context.has_stage(D, Stage::Full))?;
    context.require("D has the file", context.has_file(D, file))
}

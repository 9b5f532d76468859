//! Scripts in which servers are slow, die, or lose data during an import.

use std::time::Duration;

use chatty_core::chat::imported_messages::ImportedMessage;
use chatty_core::id::EventId;
use chatty_core::io::DiskHealth;
use chatty_core::kit::WALL_MS;
use chatty_core::node::import_log::IMPORT_WINDOW_BYTES;
use chatty_core::replica::ImportBlocked;
use chatty_core::session::ServerState;
use chatty_core::store::Entry;
use chatty_core::store::imports::ImportOutcome;
use chatty_core::types::roster::Stage;

use super::Import;
use super::steps::EVENTS_PER_MESSAGE;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D};
use crate::scenarios::{ScenarioResult, ScenarioStop};

const YEAR_MS: u64 = 365 * 86_400_000;

/// Creates a room, and returns this many messages for it from a year ago.
fn old_messages(
    context: &mut ScenarioContext<'_>,
    count: u64,
) -> ScenarioResult<Vec<ImportedMessage>> {
    let founder = context.guest(A)?;
    let (room, _) = context.create_room(&founder)?;
    context.wait_for_sync(&[A, B, C])?;
    Ok(Import::archive(room, WALL_MS - YEAR_MS, count))
}

fn is_ready(context: &ScenarioContext<'_>, n: usize) -> bool {
    context.replica(n).is_some_and(|replica| replica.state() == ServerState::Ready)
}

/// A server that has missed an import accepts clients before it has any of it.
pub(super) fn a_server_returns_after_an_import(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let messages = old_messages(context, 20)?;
    let mut import = context.begin_import(A)?;
    context.kill(C);
    context.continue_import(&mut import, &messages)?;
    context.sync_import(&import)?;

    let last = import.last_event().ok_or(ScenarioStop::Inconclusive)?;
    context.world.set_stalls([(C, Some(last.log))].into_iter().collect());
    context.start(C);
    context
        .eventually("the server is linked and ready", |it| it.links(C) == 2 && is_ready(it, C))?;
    context.throughout(1, "it stays ready", |it| is_ready(it, C) && !it.holds(C, last))?;
    context.stall(&[]);
    context.expect_imported(&[A, B, C], &messages)
}

/// A message from the future is refused. One that is in the past only by the importing server's clock
/// doesn't advance the others.
pub(super) fn the_importing_clock_is_ahead(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let room = old_messages(context, 1)?[0].identity.room;
    let mut import = context.begin_import(A)?;
    let future = Import::archive(room, context.wall_ms() + 60_000, 1);
    let outcome = context.try_import(&mut import, &future[0]);
    context.require("a future message is refused", outcome == Ok(ImportOutcome::Future))?;
    let writer = context.guest(B)?;

    // A larger difference would be corrected.
    context.world.servers[A].skew_ms = 450;
    context.advance(Duration::from_secs(1))?;
    let ahead_ms = context.wall_ms() + 400;
    let messages = Import::archive(room, ahead_ms, 1);
    context.continue_import(&mut import, &messages)?;
    context.expect_imported(&[B], &messages)?;

    let mid = context.mid();
    let to = chatty_core::session::Target::Room("present".into());
    let sent = context.send_message(writer.id, &to, "now", mid)?;
    context.require(
        "no clock follows an import",
        matches!(sent, chatty_core::session::Item::Sent(it) if it.key.hlc.ms() < ahead_ms),
    )?;
    context.world.servers[A].skew_ms = 0;
    Ok(())
}

/// The import waits for a linked server, although a majority has everything.
pub(super) fn one_server_receives_nothing(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    const TEXT_BYTES: usize = 8192;
    let mut messages = old_messages(context, (IMPORT_WINDOW_BYTES / TEXT_BYTES) as u64)?;
    messages.iter_mut().for_each(|message| message.text = "x".repeat(TEXT_BYTES));
    let mut import = context.begin_import(A)?;
    context.stall(&[(C, None)]);
    let written =
        messages.iter().take_while(|it| context.try_import(&mut import, it).is_ok()).count();
    context.require("the import pauses", written < messages.len())?;
    context.advance(Duration::from_secs(1))?;

    let slow = ImportBlocked::Servers(vec![context.server_name(C).clone()]);
    let outcome = context.try_import(&mut import, &messages[written]);
    context.require("it waits for the slow server", outcome == Err(slow))?;
    context.stall(&[]);
    context.continue_import(&mut import, &messages[written..])?;
    context.expect_imported(&[A, B, C], &messages)
}

/// Imports at an isolated server, whose disk is then damaged at this event of the import. Returns the
/// later events.
fn import_and_damage(
    context: &mut ScenarioContext<'_>,
    messages: &[ImportedMessage],
    seq: u64,
) -> ScenarioResult<Vec<Entry>> {
    let mut import = context.begin_import(A)?;
    context.stall(&[(B, None), (C, None)]);
    context.continue_import(&mut import, messages)?;
    let last = import.last_event().ok_or(ScenarioStop::Inconclusive)?;
    context.eventually("the import is on one disk", |it| it.holds(A, last))?;
    context.kill(A);
    context.advance(Duration::from_millis(100))?;
    context.require("no other disk has it", !context.holds(B, EventId { seq: 1, ..last }))?;

    let later = context.world.servers[A].salvage_before(EventId { seq, ..last });
    context.world.record_disk_lost(A);
    context.stall(&[]);
    context.start(A);
    context.eventually("the disk is repaired", |it| {
        it.world.servers[A].disk.health() == DiskHealth::Sound && is_ready(it, A)
    })?;
    Ok(later)
}

/// An import's log ends between the events of one message. The next run completes that message.
pub(super) fn a_log_ends_in_the_middle_of_a_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let messages = old_messages(context, 4)?;
    let first_lost = EVENTS_PER_MESSAGE + 2 + context.rng.below(EVENTS_PER_MESSAGE - 1);
    import_and_damage(context, &messages, first_lost)?;
    context.import(A, &messages)?;
    context.expect_imported(&[A, B, C], &messages)
}

/// Salvage keeps the imported messages behind the damage imported, and at their times.
pub(super) fn a_damaged_disk_has_the_only_copy(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let mut messages = old_messages(context, 4)?;
    let later = import_and_damage(context, &messages, 2 * EVENTS_PER_MESSAGE)?;
    let salvaged = context.world.servers[A].salvaged(later);
    context.world.send_input(A, salvaged);
    messages.remove(1);
    context.expect_imported(&[A, B, C], &messages)
}

/// One server joins and another leaves, while an import writes without a pause.
pub(super) fn the_voters_change_during_an_import(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let messages = old_messages(context, 2000)?;
    let mut import = context.begin_import(A)?;
    context.continue_import(&mut import, &messages[..20])?;
    context.admit(D, B)?;

    let mut written = 20;
    let mut is_removing = false;
    while !context.world.servers[C].is_outside() {
        context.require("the changes end before the import does", written < messages.len())?;
        context.continue_import(&mut import, &messages[written..=written])?;
        written += 1;
        context.advance(Duration::from_millis(40))?;
        if !is_removing && context.has_stage(D, Stage::Full) && !context.is_open(B) {
            is_removing = true;
            context.begin(B, context.removal(C));
        }
    }
    context.expect_imported(&[A, B, D], &messages[..written])
}

/// Runs start on any server, and end with a crash, a partition or an exit of the command. In a
/// partition, two runs write the same messages.
pub(super) fn imports_resume_after_random_faults(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let messages = old_messages(context, 40)?;
    for round in 1..=4 {
        let n = context.rng.below(3) as usize;
        let others: Vec<_> = [A, B, C].into_iter().filter(|other| *other != n).collect();
        context.eventually("the server is ready", |it| is_ready(it, n))?;
        let mut import = context.begin_import(n)?;
        let count = round * 8 - context.rng.below(8) as usize;
        context.continue_import(&mut import, &messages[..count])?;
        context.pause(8)?;

        match context.rng.below(4) {
            0 => context.kill(n),
            1 => context.kill(others[0]),
            2 => context.separate(&[n], &others),
            _ => {}
        }

        context.import(others[1], &messages[..count + 2])?;
        context.heal();
        [A, B, C].into_iter().for_each(|n| context.start(n));
        context.pause(500)?;
    }

    context.import(A, &messages)?;
    context.expect_imported(&[A, B, C], &messages)?;
    let added = context.import(B, &messages)?;
    context.require("another run adds nothing", added == 0)
}

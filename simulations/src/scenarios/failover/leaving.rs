//! Scripts in which clients must leave a server, because a majority works without it.

use std::time::Duration;

use chatty_core::session::Level;
use chatty_core::types::file::FileState;
use chatty_core::types::file_ticket::{Bearer, FileTicket};

use super::steps::{EVERYONE, fault, slow_disk};
use crate::faults::Fault;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D, E};
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::Injection;
use crate::user::room_name;

/// Long enough for the promise to fall due, and for a client to come back by mistake.
const FAULT_SECONDS: u64 = 30;

/// A program and a front end are at the failing server, and one user is at each of the others.
const PLACES: [usize; 4] = [A, B, A, C];

/// Lets users chat during a fault at `A`. Its users must leave it with one move, and nobody else moves.
fn expect_departure(
    context: &mut ScenarioContext<'_>,
    injection: Injection,
    writers: &[usize],
) -> ScenarioResult {
    context.place_users(&PLACES)?;
    context.start_fault(injection);
    context.start_chat(writers, FAULT_SECONDS);
    context.advance(Duration::from_secs(FAULT_SECONDS))?;

    for (p, place) in PLACES.into_iter().enumerate() {
        let moves = context.world.users[p].movements.moves;
        let expected = u64::from(place == A);
        context.require(
            &format!("person{p} moves {expected} times, not {moves}"),
            moves == expected,
        )?;
        context.require("nobody is left at the failing server", context.has_left_server(p, A))?;
    }
    context.require("nobody sees the notice", context.users_with_notice().is_empty())?;
    context.eventually("the server accepts clients again", |context| !context.is_withdrawn(A))
}

pub(super) fn server_is_cut_off(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_departure(context, fault(Fault::Isolate, A, FAULT_SECONDS), &EVERYONE)
}

pub(super) fn server_cannot_send(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_departure(context, fault(Fault::OneWayIsolate, A, FAULT_SECONDS), &EVERYONE)
}

pub(super) fn server_cannot_hear(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let inbound = Injection { seed: 1, ..fault(Fault::OneWayIsolate, A, FAULT_SECONDS) };
    expect_departure(context, inbound, &EVERYONE)
}

/// The server is cut off for 6 of every 8 seconds.
pub(super) fn server_flaps(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let flicker = Injection { strength: 30, ..fault(Fault::Flicker, A, FAULT_SECONDS) };
    expect_departure(context, flicker, &EVERYONE)
}

pub(super) fn disk_hangs(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_departure(context, fault(Fault::HungDisk, A, FAULT_SECONDS), &EVERYONE)
}

/// The server's own users only read, so none of their requests times out.
pub(super) fn disk_hangs_under_readers(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_departure(context, fault(Fault::HungDisk, A, FAULT_SECONDS), &[1, 3])
}

pub(super) fn disk_crawls(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_departure(context, slow_disk(A, 5000, FAULT_SECONDS), &EVERYONE)
}

/// The two still hear each other, and neither is a place for the other's users.
pub(super) fn two_of_five_are_cut_off(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&[A, B, A, B])?;
    context.separate(&[A, B], &[C, D, E]);
    context.start_chat(&EVERYONE, 15);
    context.advance(Duration::from_secs(15))?;

    let is_with_majority = |p| context.world.server_of(p).is_some_and(|n| n >= C);
    context
        .require("all users are with the majority", EVERYONE.into_iter().all(is_with_majority))?;
    context.require("each has moved once", context.most_moves() == 1)
}

/// A message is stored at a cut-off server, and again after the move. The usual checks then find it
/// once in each timeline and on each screen.
pub(super) fn stored_messages_are_resent_once(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&PLACES)?;
    context.cut_off(A);
    let ticket = context.user_sends(0, &room_name(0), "sent twice")?;
    let message = context.wait_for_level(0, ticket, Level::Stored)?;
    context.require("only the old server has it", !context.world.servers[B].disk.has(&message))?;

    context.wait_for_level(0, ticket, Level::Replicated)?;
    context.promptly("all users have the message", |context| {
        context.world.users.iter().all(|user| user.has_received(&message))
    })?;
    let copies = context.world.ledger.events(message.mid).len();
    context.require("two servers have written it", copies == 2)?;
    context.expect_recovery()
}

/// Half of a file is on a cut-off server when its sender moves. The sender's new server takes all of it.
pub(super) fn upload_continues_elsewhere(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&PLACES)?;
    context.cut_off(A);
    context.world.send_named_file(0, "scripted", 4).map_err(|what| context.violation(what))?;

    let account = context.account_of_user(0)?;
    let newest = |context: &ScenarioContext<'_>| context.world.files.newest_of(account);
    context.promptly("the file's message is stored", |context| {
        newest(context).is_some_and(|file| context.file_state(A, file).is_some())
    })?;
    let file = newest(context).ok_or(ScenarioStop::Inconclusive)?;
    for _ in 0..2 {
        let is_stored = context.world.upload_piece(A, file);
        context.require("a piece is stored", is_stored)?;
    }

    context.promptly("the sender moves", |context| context.has_left_server(0, A))?;
    let n = context.world.server_of(0).ok_or(ScenarioStop::Inconclusive)?;
    let ticket = FileTicket::new(Bearer::User(account, None), file, context.wall_ms());
    context.promptly("the new server accepts the upload", |context| {
        context.world.use_ticket(n, &ticket).is_ok()
    })?;
    context.upload(n, file)?;
    context.wait_for_state(n, file, FileState::Replicated)
}

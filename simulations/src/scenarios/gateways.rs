//! Gateway sessions: the names of users without an account, the order of what others see, and replays.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::account::gateway::{StartGateway, Synchronize};
use chatty_core::chat::features::account::positions::{Cursor, GetCursor, SaveCursor};
use chatty_core::chat::features::members::activity::{UserChange, UserChanged};
use chatty_core::chat::features::members::profile::Profile;
use chatty_core::session::{Item, Level, Mode, Request, Send, Target};

use super::context::ScenarioContext;
use super::visitors::{Visitor, entries_of};
use super::{ScenarioResult, ScenarioStop};

/// How often a scenario repeats a race that the network decides.
const ROUNDS: usize = 16;

fn start_gateway(stage: &mut ScenarioContext<'_>, server: usize) -> ScenarioResult<Visitor> {
    let session = stage.connect(server);
    let (profile, device) = (Profile::default(), "IRC".into());
    stage.perform(session, &StartGateway { profile, device, fetches_history: true })?;
    Ok(session)
}

/// A gateway session whose user has a unique name and has joined a room.
fn member(stage: &mut ScenarioContext<'_>, server: usize, room: &str) -> ScenarioResult<Visitor> {
    let session = start_gateway(stage, server)?;
    let nick = format!("irc{}", stage.request_id().0);
    stage.attach(session, Some(&nick), &[]);
    stage.attach_result(session)?.map_err(|_| ScenarioStop::Inconclusive)?;
    stage.open_room(session, room, Mode::Join)?;
    stage.perform(session, &Synchronize)?;
    Ok(session)
}

/// Sends a message without waiting for its acknowledgement.
fn post(stage: &mut ScenarioContext<'_>, who: Visitor, room: &str, text: &str) {
    let (request, mid) = (stage.request_id(), stage.mid());
    let (to, text, level) = (Target::Room(room.into()), text.into(), Level::Stored);
    stage.request(who, Request::Send(Send { request, to, mid, text, level }));
}

/// Two users attach under the same name at the same moment.
pub(super) fn two_attach_under_one_name(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    stage.wait_for_all_links(a)?;
    let racers = [start_gateway(stage, a)?, start_gateway(stage, b)?];
    let nick = format!("irc{}", stage.request_id().0);
    racers.into_iter().for_each(|racer| stage.attach(racer, Some(&nick), &[]));
    let mut winners = Vec::new();
    for racer in racers {
        winners.extend(stage.attach_result(racer)?.map(|welcome| welcome.nick));
    }
    stage.require("exactly one of two racers is welcomed, without a suffix", winners == [nick])
}

/// A user synchronizes after a message, and loses their connection after another.
pub(super) fn messages_precede_what_follows_them(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    (0..ROUNDS).try_for_each(|_| check_order(stage))
}

fn check_order(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    stage.wait_for_all_links(a)?;
    let founder = stage.guest(b)?;
    let (_, room) = stage.create_room(&founder)?;
    stage.wait_for_sync(&[a, b])?;
    let (reader, writer) = (member(stage, b, &room)?, member(stage, a, &room)?);
    post(stage, writer, &room, "first");
    stage.perform(writer, &Synchronize)?;
    let has_arrived = stage.has_received(reader, "first");
    stage
        .require("a message is delivered on linked servers by the synchronization", has_arrived)?;

    post(stage, writer, &room, "last");
    stage.disconnect(writer);
    let is_quit = |item: &Item| {
        let Item::Fact(fact) = item else { return false };
        UserChanged::read(fact).is_some_and(|it| matches!(it.change, UserChange::Quit(_)))
    };
    stage.wait_for_item(reader, |item| is_quit(item).then_some(()))?;
    let before = stage.received(reader).take_while(|item| !is_quit(item));
    let messages = before.flat_map(entries_of).filter(|line| line.identity().is_some()).count();
    stage.require("a user quits after their last message", messages == 2)
}

/// A gateway session of an account's device, once it has been sent what it missed.
fn device(stage: &mut ScenarioContext<'_>, server: usize, token: &[u8]) -> ScenarioResult<Visitor> {
    let session = stage.connect(server);
    let (profile, device) = (Profile::default(), "IRC".into());
    stage.perform(session, &StartGateway { profile, device, fetches_history: false })?;
    stage.attach(session, None, token);
    stage.attach_result(session)?.map_err(|_| ScenarioStop::Inconclusive)?;
    stage.perform(session, &Synchronize)?;
    Ok(session)
}

/// A device confirms one message, loses its connection, and returns on another server.
pub(super) fn device_returns_elsewhere(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    stage.wait_for_all_links(a)?;
    let user = stage.guest(a)?;
    let (_, room) = stage.create_room(&user)?;
    stage.wait_for_sync(&[a, b])?;
    let (first, writer) = (device(stage, a, &user.token)?, member(stage, b, &room)?);
    post(stage, writer, &room, "confirmed");
    stage.until(|stage| stage.has_received(first, "confirmed"))?;
    stage.perform(first, &GetCursor)?;
    let Cursor(cursor) = stage.facts(first).last().ok_or(ScenarioStop::Inconclusive)?;
    stage.perform(first, &SaveCursor { device: "IRC".into(), cursor })?;
    stage.perform(first, &Synchronize)?;
    stage.disconnect(first);

    post(stage, writer, &room, "missed");
    stage.perform(writer, &Synchronize)?;
    let second = device(stage, b, &user.token)?;
    stage.require("a device gets what it missed", stage.has_received(second, "missed"))?;
    stage.require(
        "nothing that a device confirmed repeats",
        !stage.has_received(second, "confirmed"),
    )
}

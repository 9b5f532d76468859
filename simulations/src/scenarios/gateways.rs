//! Gateway sessions: the names of users without an account, the order of what others see, and replays.

use chatty_core::chat::features::FeatureUpdate as _;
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

fn start_gateway(context: &mut ScenarioContext<'_>, server: usize) -> ScenarioResult<Visitor> {
    let session = context.connect(server);
    let profile = Profile::default();
    let device = "IRC".into();
    context.perform(session, &StartGateway { profile, device, fetches_history: true })?;
    Ok(session)
}

/// A gateway session whose user has a unique name and has joined a room.
fn member(context: &mut ScenarioContext<'_>, server: usize, room: &str) -> ScenarioResult<Visitor> {
    let session = start_gateway(context, server)?;
    let nick = format!("irc{}", context.request_id().0);
    context.attach(session, Some(&nick), &[]);
    context.attach_result(session)?.map_err(|_| ScenarioStop::Inconclusive)?;
    context.open_room(session, room, Mode::Join)?;
    context.perform(session, &Synchronize)?;
    Ok(session)
}

/// Sends a message without waiting for its acknowledgement.
fn post(context: &mut ScenarioContext<'_>, visitor: Visitor, room: &str, text: &str) {
    let request = context.request_id();
    let mid = context.mid();
    let to = Target::Room(room.into());
    let text = text.into();
    let level = Level::Stored;
    context.request(visitor, Request::Send(Send { request, to, mid, text, level }));
}

/// Two users attach under the same name at the same moment.
pub(super) fn two_attach_under_one_name(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    context.wait_for_all_links(a)?;
    let racers = [start_gateway(context, a)?, start_gateway(context, b)?];
    let nick = format!("irc{}", context.request_id().0);
    racers.into_iter().for_each(|racer| context.attach(racer, Some(&nick), &[]));
    let mut winners = Vec::new();
    for racer in racers {
        winners.extend(context.attach_result(racer)?.map(|welcome| welcome.nick));
    }
    context.require("exactly one of two racers is welcomed, without a suffix", winners == [nick])
}

/// A user synchronizes after a message, and loses their connection after another.
pub(super) fn messages_precede_what_follows_them(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    (0..ROUNDS).try_for_each(|_| check_order(context))
}

fn check_order(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    context.wait_for_all_links(a)?;
    let founder = context.guest(b)?;
    let (_, room) = context.create_room(&founder)?;
    context.wait_for_sync(&[a, b])?;
    let reader = member(context, b, &room)?;
    let writer = member(context, a, &room)?;
    post(context, writer, &room, "first");
    context.perform(writer, &Synchronize)?;
    let has_arrived = context.has_received(reader, "first");
    context
        .require("a message is delivered on linked servers by the synchronization", has_arrived)?;

    post(context, writer, &room, "last");
    context.disconnect(writer);
    let is_quit = |item: &Item| {
        let Item::Fact(update) = item else { return false };
        UserChanged::read(update).is_some_and(|it| matches!(it.change, UserChange::Quit(_)))
    };
    context.wait_for_item(reader, |item| is_quit(item).then_some(()))?;
    let before = context.received(reader).take_while(|item| !is_quit(item));
    let messages =
        before.flat_map(entries_of).filter(|message| message.identity().is_some()).count();
    context.require("a user quits after their last message", messages == 2)
}

/// A gateway session of an account's device, once it has been sent what it missed.
fn device(
    context: &mut ScenarioContext<'_>,
    server: usize,
    token: &[u8],
) -> ScenarioResult<Visitor> {
    let session = context.connect(server);
    let profile = Profile::default();
    let device = "IRC".into();
    context.perform(session, &StartGateway { profile, device, fetches_history: false })?;
    context.attach(session, None, token);
    context.attach_result(session)?.map_err(|_| ScenarioStop::Inconclusive)?;
    context.perform(session, &Synchronize)?;
    Ok(session)
}

/// A device confirms one message, loses its connection, and returns on another server.
pub(super) fn device_returns_elsewhere(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    context.wait_for_all_links(a)?;
    let user = context.guest(a)?;
    let (_, room) = context.create_room(&user)?;
    context.wait_for_sync(&[a, b])?;
    let first = device(context, a, &user.token)?;
    let writer = member(context, b, &room)?;
    post(context, writer, &room, "confirmed");
    context.until(|context| context.has_received(first, "confirmed"))?;
    context.perform(first, &GetCursor)?;
    let Cursor(cursor) = context.updates(first).last().ok_or(ScenarioStop::Inconclusive)?;
    context.perform(first, &SaveCursor { device: "IRC".into(), cursor })?;
    context.perform(first, &Synchronize)?;
    context.disconnect(first);

    post(context, writer, &room, "missed");
    context.perform(writer, &Synchronize)?;
    let second = device(context, b, &user.token)?;
    context.require("a device gets what it missed", context.has_received(second, "missed"))?;
    context.require(
        "nothing that a device confirmed repeats",
        !context.has_received(second, "confirmed"),
    )
}

//! A script in which a direct message is resent to a server where its nickname means someone else.

use chatty_core::chat::features::{LegacyRequest as _, Nick};
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Level, Target};

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::visitors::Guest;

/// The program that sends the message.
const ANN: usize = 0;

fn rename(context: &mut ScenarioContext<'_>, guest: &Guest, nick: &str) -> ScenarioResult {
    let request = context.request_id();
    let mid = context.mid();
    context.request(guest.id, Nick { request, nick: nick.into() }.with_mid(request, mid));

    let answer = context.answer(guest.id, request)?;
    let is_granted = matches!(answer, Item::Named(named) if named.nick == nick);
    context.require("a guest gets a free nickname", is_granted)
}

/// A cut-off server stores Ann's message to Bob, and dies before it acknowledges that. Cat has taken
/// Bob's nickname by the time that Ann resends the message.
pub(super) fn nickname_changes_hands(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&[A])?;
    let bob = context.guest(B)?;
    let cat = context.guest(B)?;
    context.wait_for_sync(&[A, B, C])?;
    let ann = context.account_of_user(ANN)?;
    let with_bob = RoomId::direct(ann, bob.account);
    let with_cat = RoomId::direct(ann, cat.account);

    // Ann reaches no other server until the nickname has changed hands.
    context.world.users[ANN].only_server = Some(A);
    context.cut_off(A);
    let ticket = context.world.users[ANN].ticket();
    let to = Target::Nick(bob.nick.clone());
    let sent = context.world.send_text(ANN, ticket, to, Level::Replicated, "only for Bob".into());
    sent.map_err(|what| context.violation(what))?;
    context.eventually("the cut-off server stores the message", |context| {
        context.state(A).is_ok_and(|state| state.has_direct(with_bob))
    })?;

    // An acknowledgement that is already on its way would outlive the server, and tell Ann's client
    // who the recipient is. It is lost with the connection.
    context.kill(A);
    context.world.reset_client(ANN);

    rename(context, &bob, "robert")?;
    rename(context, &cat, &bob.nick)?;
    context.wait_for_sync(&[B, C])?;

    // The only stored copy is on the dead server, so the others can only get a resent one.
    let level = context.world.users[ANN].level_of(ticket);
    context.require("the message is not acknowledged", level.is_none())?;
    let has_spread = context.state(B)?.has_direct(with_bob);
    context.require("the message has to be resent", !has_spread)?;

    context.world.users[ANN].only_server = None;
    context.wait_for_level(ANN, ticket, Level::Replicated)?;
    context.wait_for_sync(&[B, C])?;
    let state = context.state(B)?;
    context.require("Cat does not get the message", !state.has_direct(with_cat))?;
    context.require("Bob gets the message", state.has_direct(with_bob))
}

//! Scripts in which a restriction must travel with the messages that rely on it.
//!
//! Ann runs a room. At a cut-off server she bans Bob, and then writes a secret. Bob is a visitor
//! with the majority, who must never read it, and Cat is a member who must.

use std::time::Duration;

use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::moderation::ban::{Ban, BanAction};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::client::{ClientRequest, Ticket};
use chatty_core::event::{Body, Event, Rank};
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Level, Mode};

use crate::scenarios::context::ScenarioContext;
use crate::scenarios::names::register;
use crate::scenarios::privacy::attach;
use crate::scenarios::room_access::{SHOWN_WITHIN, ban, make_private};
use crate::scenarios::script::{A, B, C};
use crate::scenarios::visitors::{Guest, Visitor, entries_of};
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::UserAction;
use crate::user::PRIVATE_ROOM;

/// The two programs. Ann founds the room.
const ANN: usize = 0;
const DAN: usize = 1;

const SECRET: &str = "now that he is gone";

fn room() -> RoomId {
    RoomId::public(PRIVATE_ROOM)
}

fn lift(guest: &Guest) -> Ban {
    Ban { room: room(), whom: UserRef::Account(guest.account), sentence: BanAction::Lifted }
}

fn is_kick(event: &Event) -> bool {
    event.room == room() && matches!(event.body(), Some(Body::Kick(_)))
}

/// The visitors who have the room open at the servers of the majority.
struct Audience {
    bob: Guest,
    cat: Guest,
}

/// Has Ann found the room, which is still public. Dan and Cat join it, and Bob opens it in this mode.
fn open_public_room(context: &mut ScenarioContext<'_>, mode: Mode) -> ScenarioResult<Audience> {
    context.place_users(&[A, A])?;
    for p in [ANN, DAN] {
        context.act(p, &UserAction::JoinPrivate)?;
        context
            .promptly("a user joins", |context| context.world.users[p].has_open(PRIVATE_ROOM))?;
        context.wait_for_sync(&[A, B, C])?;
    }

    let bob = context.guest(B)?;
    let cat = context.guest(C)?;
    context.open_room(bob.id, PRIVATE_ROOM, mode)?;
    context.open_room(cat.id, PRIVATE_ROOM, Mode::Join)?;
    wait_for_replication(context)?;
    Ok(Audience { bob, cat })
}

/// The same with Bob as a member, after which the room becomes private.
fn open_private_room(context: &mut ScenarioContext<'_>) -> ScenarioResult<Audience> {
    let audience = open_public_room(context, Mode::Join)?;
    context.user_requests(ANN, &make_private(room()))?;
    wait_for_replication(context)?;
    Ok(audience)
}

/// Waits until all servers have everything, and Ann's client knows that.
fn wait_for_replication(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.wait_for_sync(&[A, B, C])?;
    context.promptly("the changes are replicated", |context| {
        context.world.users[ANN].client().change_level() == Some(Level::Replicated)
    })
}

/// Has a user write the secret, which only the cut-off server stores.
fn write_secret(context: &mut ScenarioContext<'_>, p: usize) -> ScenarioResult<Ticket> {
    let ticket = context.user_sends(p, PRIVATE_ROOM, SECRET)?;
    context.wait_for_level(p, ticket, Level::Stored)?;
    context.require("the writer has not moved yet", context.world.server_of(p) == Some(A))?;
    Ok(ticket)
}

/// Requires that the secret reaches Cat, and not this session of Bob's.
fn expect_secret_kept(
    context: &mut ScenarioContext<'_>,
    cat: &Guest,
    bob: Visitor,
) -> ScenarioResult {
    context.promptly("Cat reads the secret", |context| context.has_received(cat.id, SECRET))?;
    context.wait_for_sync(&[B, C])?;
    context.advance(SHOWN_WITHIN)?;
    context.require("Bob does not read the secret", !context.has_received(bob, SECRET))
}

/// Requires that nobody with the majority reads the secret for some seconds.
fn expect_secret_held_back(
    context: &mut ScenarioContext<'_>,
    audience: &Audience,
    seconds: u64,
) -> ScenarioResult {
    context.throughout(seconds, "the secret is held back", |context| {
        !context.has_received(audience.bob.id, SECRET)
            && !context.has_received(audience.cat.id, SECRET)
    })
}

/// Heals the network, and waits until all servers have everything.
fn merge(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.heal();
    context.promptly("the servers have the same events", |context| {
        let events = |n: usize| context.replica(n).map(|replica| replica.durable());
        events(A) == events(B) && events(A) == events(C)
    })
}

/// Requires that a user can join the room at this server, or that they can't.
fn expect_admission(
    context: &mut ScenarioContext<'_>,
    guest: &Guest,
    n: usize,
    is_admitted: bool,
) -> ScenarioResult {
    let session = attach(context, n, &guest.token)?;
    let answer = context.open_room(session, PRIVATE_ROOM, Mode::Join)?;
    let what = if is_admitted { "the lift wins" } else { "the ban holds" };
    context.require(what, matches!(answer, Item::RoomOpened(_)) == is_admitted)
}

/// The only disk with the ban is lost before Ann's client has any reason to move.
pub(super) fn ban_outlives_its_disk(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let Audience { bob, cat } = open_private_room(context)?;
    context.cut_off(A);
    context.user_requests(ANN, &ban(room(), &bob))?;
    write_secret(context, ANN)?;
    context.lose(A);
    expect_secret_kept(context, &cat, bob.id)
}

/// Ann's client leaves the cut-off server by itself.
pub(super) fn ban_moves_with_its_author(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let Audience { bob, cat } = open_private_room(context)?;
    context.cut_off(A);
    context.user_requests(ANN, &ban(room(), &bob))?;
    write_secret(context, ANN)?;
    expect_secret_kept(context, &cat, bob.id)?;

    merge(context)?;
    expect_admission(context, &bob, A, false)
}

/// After the merge, the servers have the kick and its copy, and show one of them.
pub(super) fn kick_moves_and_appears_once(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let Audience { bob, cat } = open_private_room(context)?;
    context.cut_off(A);
    let kick = ClientRequest::Kick {
        room: PRIVATE_ROOM.into(),
        nick: bob.nick.clone(),
        reason: "out".into(),
    };
    context.user_asks(ANN, kick)?;
    write_secret(context, ANN)?;
    expect_secret_kept(context, &cat, bob.id)?;

    // After the merge, a compaction may erase the one that loses at any time.
    for n in [A, B] {
        let events = context.world.servers[n].disk.logs().values().flatten();
        let stored = events.filter(|entry| is_kick(&entry.event)).count();
        context.require("each side has the kick or its copy", stored == 1)?;
    }

    merge(context)?;
    context.advance(SHOWN_WITHIN)?;

    let delivered = context.received(cat.id).flat_map(entries_of);
    let kicks = delivered.filter(|entry| is_kick(&entry.event)).count();
    context.require(&format!("Cat is sent the kick once, not {kicks} times"), kicks == 1)?;
    for p in [ANN, DAN] {
        let kicks = context.world.users[p].kicks_seen(room());
        context.require(&format!("person{p} sees the kick once, not {kicks} times"), kicks == 1)?;
    }
    Ok(())
}

pub(super) fn suspension_moves_with_its_author(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let Audience { bob, cat } = open_private_room(context)?;
    let owner = second_session(context, ANN, A)?;
    context.claim_ownership(&owner)?;
    wait_for_replication(context)?;

    context.cut_off(A);
    let suspension = Suspend { account: bob.account, term: Term::ForGood, reason: "spam".into() };
    context.user_requests(ANN, &suspension)?;
    write_secret(context, ANN)?;
    expect_secret_kept(context, &cat, bob.id)?;
    context.expect_token_rejected(C, &bob.token, "a suspended user")
}

/// Here Bob has stolen Ann's phone.
pub(super) fn revocation_moves_with_its_author(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let Audience { cat, .. } = open_private_room(context)?;
    let name = context.world.users[ANN].client().called().to_owned();
    context.user_requests(ANN, &register(&name))?;
    wait_for_replication(context)?;

    let (phone, token) = context.log_in(B, &name)?;
    context.open_room(phone, PRIVATE_ROOM, Mode::Watch)?;
    wait_for_replication(context)?;
    let laptop = second_session(context, ANN, A)?;
    let device = context.phone_of(&laptop)?;

    context.cut_off(A);
    context.user_requests(ANN, &RevokeDevice { device })?;
    write_secret(context, ANN)?;
    expect_secret_kept(context, &cat, phone)?;
    context.expect_token_rejected(C, &token, "a revoked device")
}

/// A visitor with a user's account.
fn second_session(context: &mut ScenarioContext<'_>, p: usize, n: usize) -> ScenarioResult<Guest> {
    let client = context.world.users[p].client();
    let account = client.account().ok_or(ScenarioStop::Inconclusive)?;
    let nick = client.called().to_owned();
    let token = client.token().to_vec();
    Ok(Guest { id: attach(context, n, &token)?, account, nick, token })
}

/// Ann stays behind, and it is Dan who writes the secret and moves.
pub(super) fn ban_moves_with_another_users_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let Audience { bob, cat } = open_private_room(context)?;
    context.world.users[ANN].only_server = Some(A);
    context.cut_off(A);
    context.user_requests(ANN, &ban(room(), &bob))?;
    write_secret(context, DAN)?;
    expect_secret_kept(context, &cat, bob.id)
}

/// Ann bans Bob at the cut-off server. Before Ann moves, a moderator with the majority bans Bob too,
/// and then changes their mind.
fn expect_later_lift_to_win(
    context: &mut ScenarioContext<'_>,
    bob: &Guest,
    moderator: &Guest,
) -> ScenarioResult {
    context.cut_off(A);
    context.user_requests(ANN, &ban(room(), bob))?;
    context.advance(Duration::from_millis(100))?;
    context.perform(moderator.id, &ban(room(), bob))?;
    context.perform(moderator.id, &lift(bob))?;
    context.require("Ann has not moved yet", context.world.server_of(ANN) == Some(A))?;

    // Her message is replicated only after the copy of the ban.
    let ticket = write_secret(context, ANN)?;
    context.wait_for_level(ANN, ticket, Level::Replicated)?;
    context.wait_for_sync(&[B, C])?;
    expect_admission(context, bob, B, true)?;

    merge(context)?;
    expect_admission(context, bob, A, true)
}

pub(super) fn later_lift_by_another_moderator_wins(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let Audience { bob, cat } = open_public_room(context, Mode::Join)?;
    let promotion =
        ClientRequest::Role { room: PRIVATE_ROOM.into(), nick: cat.nick.clone(), rank: Rank::Op };
    context.user_asks(ANN, promotion)?;
    wait_for_replication(context)?;
    expect_later_lift_to_win(context, &bob, &cat)
}

/// Ann lifts the ban on another device.
pub(super) fn later_lift_by_the_same_user_wins(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let Audience { bob, .. } = open_public_room(context, Mode::Join)?;
    let phone = second_session(context, ANN, C)?;
    expect_later_lift_to_win(context, &bob, &phone)
}

/// Ann lifts a ban at the cut-off server, whose disk is then lost. The ban stays.
pub(super) fn lift_is_never_resent(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let Audience { bob, cat } = open_public_room(context, Mode::Join)?;
    context.user_requests(ANN, &ban(room(), &bob))?;
    wait_for_replication(context)?;

    context.cut_off(A);
    context.user_requests(ANN, &lift(&bob))?;
    write_secret(context, ANN)?;
    context.lose(A);
    expect_secret_kept(context, &cat, bob.id)?;
    expect_admission(context, &bob, B, false)
}

/// Ann makes the room private at the cut-off server, and writes the secret. Bob only watches the room.
fn close_room_while_cut_off(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult<(Audience, Ticket)> {
    let audience = open_public_room(context, Mode::Watch)?;
    context.cut_off(A);
    context.user_requests(ANN, &make_private(room()))?;
    let ticket = write_secret(context, ANN)?;
    Ok((audience, ticket))
}

/// Dan has written nothing yet. But they have seen the room become private, and their next message would rely on that.
pub(super) fn making_a_room_private_pins_the_client(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (audience, _) = close_room_while_cut_off(context)?;
    expect_secret_held_back(context, &audience, 20)?;
    context.require("Ann stays", context.world.users[ANN].movements.moves == 0)?;
    context.require("Ann sees the notice", context.world.users[ANN].shows_cut_off())?;
    context.require("Dan stays", context.world.users[DAN].movements.moves == 0)?;

    context.expect_recovery()?;
    expect_secret_kept(context, &audience.cat, audience.bob.id)
}

/// Ann's server crashes, and later returns with the change.
pub(super) fn forced_move_holds_messages_back(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (audience, ticket) = close_room_while_cut_off(context)?;
    context.kill(A);
    context.promptly("Ann moves", |context| context.has_left_server(ANN, A))?;
    expect_secret_held_back(context, &audience, 15)?;

    context.heal();
    context.start(A);
    context.wait_for_level(ANN, ticket, Level::Replicated)?;
    expect_secret_kept(context, &audience.cat, audience.bob.id)
}

/// Ann's server loses its disk. Once that is replaced, she is told what she has to do again.
pub(super) fn lost_change_is_named(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (audience, ticket) = close_room_while_cut_off(context)?;
    context.kill(A);
    context.world.replace_disk(A, 1_000_000);
    context.heal();

    context.eventually("the secret fails, so that Ann decides", |context| {
        context.world.users[ANN].has_failed(ticket)
    })?;
    let notices = &context.world.users[ANN].notices;
    let is_named = notices.iter().any(|notice| notice.contains(PRIVATE_ROOM));
    context.require(&format!("one of {notices:?} names the change"), is_named)?;
    expect_secret_held_back(context, &audience, 5)
}

/// The ban can't travel, so Ann stays. When she has to move, the secret waits for the ban.
fn expect_ban_to_pin(context: &mut ScenarioContext<'_>, older: &[usize]) -> ScenarioResult {
    for n in older {
        context.world.servers[*n].has_older_protocol = true;
    }
    context.world.reset_client(ANN);
    let audience = open_private_room(context)?;

    context.cut_off(A);
    context.user_requests(ANN, &ban(room(), &audience.bob))?;
    let ticket = write_secret(context, ANN)?;
    expect_secret_held_back(context, &audience, 15)?;
    context.require("Ann stays", context.world.users[ANN].movements.moves == 0)?;

    context.kill(A);
    context.promptly("Ann moves", |context| context.has_left_server(ANN, A))?;
    expect_secret_held_back(context, &audience, 5)?;

    context.heal();
    context.start(A);
    context.wait_for_level(ANN, ticket, Level::Replicated)?;
    expect_secret_kept(context, &audience.cat, audience.bob.id)
}

pub(super) fn new_server_is_too_old(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_ban_to_pin(context, &[B, C])
}

pub(super) fn old_server_is_too_old(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    expect_ban_to_pin(context, &[A])
}

//! Scripts in which a move would gain nothing, or make things worse.

use std::time::Duration;

use chatty_core::session::{Level, Request, Send, Target};

use super::steps::{EVERYONE, fault, slow_disk};
use crate::faults::Fault;
use crate::invariants::failover::dials_max;
use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D};
use crate::schedule::Injection;
use crate::user::room_name;

/// There are users at every server.
const SPREAD: [usize; 4] = [A, B, A, C];
/// More messages than a server lets wait for replication, so that it holds their sender back.
const FLOOD_MESSAGES: usize = 300;

/// Lets users chat for some seconds, during which none of these servers withdraws.
fn expect_no_withdrawal(
    context: &mut ScenarioContext<'_>,
    servers: &[usize],
    seconds: u64,
) -> ScenarioResult {
    context.start_chat(&EVERYONE, seconds);
    context.throughout(seconds, "no server withdraws that is not to blame", |context| {
        !servers.iter().any(|n| context.is_withdrawn(*n))
    })
}

/// Requires that one user's message reaches another, although it may not be replicated.
fn expect_conversation(
    context: &mut ScenarioContext<'_>,
    from: usize,
    to: usize,
) -> ScenarioResult {
    let ticket = context.user_sends(from, &room_name(0), &format!("is person{to} there?"))?;
    let message = context.wait_for_level(from, ticket, Level::Stored)?;
    context
        .promptly("the message arrives", |context| context.world.users[to].has_received(&message))
}

/// The servers share slow storage. Their syncs end at different times, so each often lacks what
/// another has synced.
pub(super) fn all_disks_are_slow(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;
    for (n, sync_ms) in [(A, 5000), (B, 3500), (C, 4200)] {
        context.start_fault(slow_disk(n, sync_ms, 40));
    }
    expect_no_withdrawal(context, &[A, B, C], 45)?;
    context.require("nobody moves", context.most_moves() == 0)
}

/// One disk is slow, and another server already gets more messages than it can take.
pub(super) fn peers_are_overloaded(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;
    let flooder = context.guest(B)?;
    let (_, room) = context.create_room(&flooder)?;
    context.start_fault(slow_disk(A, 3500, 12));

    for _ in 0..4 {
        for _ in 0..FLOOD_MESSAGES {
            let send = Send {
                request: context.request_id(),
                to: Target::Room(room.clone()),
                mid: context.mid(),
                text: "more".into(),
                level: Level::Stored,
            };
            context.request(flooder.id, Request::Send(send));
        }
        expect_no_withdrawal(context, &[A, B, C], 3)?;
    }
    context.require("nobody moves", context.most_moves() == 0)
}

/// The others hear of events that one server is slow to send them. That is no fault of theirs.
pub(super) fn one_uplink_is_slow(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;

    // At first only its events are delayed, so it still answers pings.
    context.stall(&[(B, Some(A)), (C, Some(A))]);
    expect_no_withdrawal(context, &[B, C], 15)?;
    context.stall(&[]);

    // Then everything that it sends waits for 4 seconds. This seed leaves the other direction alone.
    for other in [B, C] {
        context.start_fault(Injection {
            other,
            strength: 80,
            seed: 1,
            ..fault(Fault::Queue, A, 15)
        });
    }
    expect_no_withdrawal(context, &[B, C], 20)?;

    let moves = [1, 3].map(|p| context.world.users[p].movements.moves);
    context.require("the users of the other servers stay", moves == [0, 0])
}

/// A server with a slow disk is better than none.
pub(super) fn peers_of_a_withdrawn_server_die(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;
    context.start_fault(slow_disk(A, 4000, 40));
    context.start_chat(&EVERYONE, 6);
    context.promptly("the server withdraws and its users leave", |context| {
        context.is_withdrawn(A) && EVERYONE.iter().all(|p| context.has_left_server(*p, A))
    })?;

    context.kill(B);
    context.kill(C);
    context.advance(Duration::from_secs(1))?;
    context.require("the server serves again at once", !context.is_withdrawn(A))?;

    context.eventually("all users return", |context| context.are_at(&[A; 4]))?;
    let ticket = context.user_sends(0, &room_name(0), "slowly")?;
    context.eventually("a message is stored", |context| {
        context.world.users[0].level_of(ticket).is_some()
    })
}

/// Neither of two servers can have a majority without the other, so there is nobody to dial.
pub(super) fn two_servers_lose_each_other(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&[A, B, A, B])?;
    context.cut(A, B);
    context.start_chat(&EVERYONE, 30);
    context.advance(Duration::from_secs(30))?;

    context.require("nobody dials", context.most_dials() == 0)?;
    context.require("everyone sees the notice", context.users_with_notice() == EVERYONE)?;
    expect_conversation(context, 0, 2)?;
    context.expect_recovery()
}

/// Lets users chat for a minute without a majority anywhere. They look for one, but ever more rarely.
fn expect_patient_search(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let span = Duration::from_secs(60);
    context.start_chat(&EVERYONE, span.as_secs());
    context.advance(span)?;

    let dials = context.most_dials();
    let limit = dials_max(context.world.swarm.servers, span);
    context.require(&format!("{dials} dials are 1 to {limit}"), (1..=limit).contains(&dials))?;
    context.require("nobody moves", context.most_moves() == 0)?;
    context.require("everyone sees the notice", context.users_with_notice() == EVERYONE)?;
    context
        .require("programs are told once", context.world.users[0].majority_reports == [false])?;
    expect_conversation(context, 0, 2)
}

pub(super) fn two_of_three_die(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&[A; 4])?;
    context.kill(B);
    context.kill(C);
    expect_patient_search(context)?;

    context.start(B);
    context.expect_recovery()?;
    let reports = &context.world.users[0].majority_reports;
    context.require("programs are told of the recovery", *reports == [false, true])
}

/// Every candidate answers, and none is better.
pub(super) fn no_server_has_a_majority(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;
    context.cut_off(A);
    context.cut(B, C);
    expect_patient_search(context)?;
    context.expect_recovery()
}

/// Users can only reach the servers on their own side.
pub(super) fn partition_divides_the_users(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&SPREAD)?;
    for (p, n) in SPREAD.into_iter().enumerate() {
        context.world.users[p].only_server = Some(n);
    }
    context.cut_off(A);
    context.start_chat(&EVERYONE, 20);

    context
        .promptly("the smaller side is told", |context| context.users_with_notice() == [0, 2])?;
    context.throughout(15, "only the smaller side sees the notice", |context| {
        context.users_with_notice() == [0, 2]
    })?;
    expect_conversation(context, 0, 2)?;
    expect_conversation(context, 1, 3)?;
    context.require("nobody moves", context.most_moves() == 0)?;
    context.expect_recovery()
}

/// A site without a vote is built to work alone, so its users stay although they reach the others.
pub(super) fn site_is_cut_off(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.place_users(&[D, A, D, B])?;
    context.cut_off(D);
    context.start_chat(&EVERYONE, 30);
    context.throughout(30, "the site serves, without the notice", |context| {
        !context.is_withdrawn(D) && context.users_with_notice().is_empty()
    })?;

    context.require("nobody dials", context.most_dials() == 0)?;
    expect_conversation(context, 0, 2)
}

/// One server has all the clients. Another is empty, and is up for long enough to attract some.
pub(super) fn rebalancing_meets_a_flapping_server(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let users = context.world.users.len();
    context.place_users(&vec![B; users])?;
    let is_avoided =
        |context: &ScenarioContext<'_>| (0..users).all(|p| context.world.server_of(p) != Some(A));

    // Rebalancing starts two minutes after the clients have attached.
    for _ in 0..5 {
        context.cut_off(A);
        context.throughout(8, "nobody is sent to the flapping server", is_avoided)?;
        context.heal();
        context.throughout(22, "nobody is sent to the flapping server", is_avoided)?;
    }
    context.require("nobody moves twice", context.most_moves() <= 1)
}

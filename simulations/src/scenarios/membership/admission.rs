//! Scripts on which servers link, whose rosters are believed, and where clients go.

use std::sync::Arc;
use std::time::Duration;

use chatty_core::node::membership::RosterChange;
use chatty_core::session::{Item, Mode, ServerState};
use chatty_core::types::roster::{ClusterView, Era, Member, RosterKey, Stage, StoredRoster};

use crate::scenarios::context::ScenarioContext;
use crate::scenarios::room_access::ban;
use crate::scenarios::script::{A, B, C, D, E, F};
use crate::scenarios::visitors::Guest;
use crate::scenarios::{ScenarioResult, ScenarioStop};

/// C sleeps while D and E join, and then A and B die. C learns of D and E from their hellos.
pub(super) fn a_sleeper_meets_only_newcomers(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.kill(C);
    context.join(D, A)?;
    context.join(E, A)?;
    context.kill(A);
    context.kill(B);
    context.start(C);
    context.eventually("C links with D and E", |context| context.links(C) == 2)?;
    context.replicate(C)?;
    context.complete(C, context.removal(A))
}

/// The founders were a majority once, but each was dead when it was replaced.
pub(super) fn the_replaced_founders_return(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    for (old, at, new) in [(A, B, D), (B, C, E), (C, D, F)] {
        context.advance(Duration::from_millis(500))?;
        context.kill(old);
        context.complete(at, context.removal(old))?;
        context.join(new, at)?;
    }

    context.separate(&[A, B, C], &[D, E, F]);
    (A..=C).for_each(|n| context.start(n));
    let author = context.author(C)?;
    let message = context.post(&author)?;
    context.throughout(3, "no founder calls it replicated", |context| {
        (A..=C).all(|n| !context.calls_replicated(n, message))
    })?;
    context.heal();
    context.eventually("the founders leave", |context| (A..=C).all(|n| context.has_left(n)))
}

/// A newcomer takes no clients until it has caught up, and withholds what follows a later ban.
pub(super) fn a_user_is_banned_during_a_join(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, guest, writer]) = context.private_room([A, B, C])?;
    context.cut_off(D);
    context.admit(D, A)?;
    context.throughout(3, "a newcomer that knows nothing takes no clients", |context| {
        context.replica(D).is_none_or(|replica| replica.state() == ServerState::CatchingUp)
    })?;
    context.stall(&[(D, Some(B))]);
    context.heal();
    context
        .throughout(2, "D is not promoted yet", |context| context.has_stage(D, Stage::Joining))?;

    context.stall(&[(D, Some(B)), (D, Some(A))]);
    let banned = context.perform(host.id, &ban(room, &guest))?;
    context.wait_for_sync(&[A, B, C])?;
    context.advance(Duration::from_secs(1))?;
    let pending = context.replica(C).map(|replica| replica.broadcast().not_everywhere());
    context.require("the ban is not everywhere", pending.is_some_and(|it| !it.is_empty()))?;
    let secret = context.send_secret(writer.id, &name)?;
    context.stall(&[(D, Some(A))]);
    context.eventually("D is promoted", |context| context.has_stage(D, Stage::Full))?;
    context.wait_for_events(D, secret)?;
    let id = context.connect(D);
    context.attach(id, None, &guest.token);
    context.attach_result(id)?.map_err(|_| ScenarioStop::Inconclusive)?;
    context.open_room(id, &name, Mode::Join)?;
    context.require("D still lacks the ban", !context.knows(D, banned))?;
    context.expect_secret_withheld(&Guest { id, ..guest }, banned)
}

/// Neither a removed server with the cluster's key nor a new one without it can start an era.
pub(super) fn strangers_present_a_newer_era(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.kill(C);
    context.complete(A, context.removal(C))?;
    let stored = context.world.servers[A].disk.roster.clone().ok_or(ScenarioStop::Inconclusive)?;
    for (n, generation, key) in [(C, 1, stored.key.clone()), (D, 9, RosterKey::derive(b"other"))] {
        let server = &mut context.world.servers[n];
        let mut forged = (*stored.view.roster).clone();
        forged.id.era = Era { counter: 1, id: generation };
        forged.members.push(Member {
            name: server.server_name.clone(),
            generation,
            disk: server.id,
            stage: Stage::Full,
            first_address: server.addr(),
        });

        server.enter(generation);
        server.disk.roster = Some(Arc::new(StoredRoster::new(key, ClusterView::of(forged))));
        context.start(n);
        context.throughout(2, "the forged roster is ignored", |context| {
            context.roster(A) == Some(&*stored.view.roster) && context.links(n) == 0
        })?;
        context.world.take_out(n);
    }
    Ok(())
}

/// Correcting the addresses on one server restores all links, without a quorum.
pub(super) fn all_addresses_change(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    for n in A..=C {
        context.kill(n);
        context.world.servers[n].port += 1;
        context.start(n);
    }

    context.throughout(2, "nobody links", |context| (A..=C).all(|n| context.links(n) == 0))?;
    for n in A..=C {
        let server = &context.world.servers[n];
        context.complete(A, RosterChange::SetAddress(server.id, server.addr()))?;
    }
    context.eventually("all link", |context| (A..=C).all(|n| context.links(n) == 2))?;
    context.replicate(B).map(drop)
}

/// Clients that know only the founder find its successor.
pub(super) fn clients_follow_to_a_new_server(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let late = context.connect(A);
    context.join(B, A)?;
    context.attach(late, Some("late"), &[]);

    let is_welcomed = context.wait_for_item(late, |item| match item {
        Item::Welcome(_) => Some(true),
        Item::Leaving(_) => Some(false),
        _ => None,
    })?;
    context.require("a client that gets the new list is not asked to reconnect", is_welcomed)?;
    context.complete(B, context.removal(A))?;
    context.eventually("A leaves, and its clients attach to B", |context| {
        let name = Some(context.server_name(B));
        context.has_left(A) && context.world.users.iter().all(|user| user.client().server() == name)
    })
}

//! Scripts on which servers link, whose rosters are believed, and where clients go.

use std::sync::Arc;
use std::time::Duration;

use chatty_core::node::membership::RosterChange;
use chatty_core::session::{Item, Mode, ServerState};
use chatty_core::types::roster::{ClusterView, Era, Member, RosterKey, Stage, StoredRoster};

use super::{A, B, C, D, E, F, ScenarioContext, ScenarioResult, ScenarioStop};
use crate::scenarios::room_access::ban;
use crate::scenarios::visitors::Guest;

/// C sleeps while D and E join, and then A and B die. C learns of D and E from their hellos.
pub(super) fn a_sleeper_meets_only_newcomers(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.kill(C);
    stage.join(D, A)?;
    stage.join(E, A)?;
    stage.kill(A);
    stage.kill(B);
    stage.start(C);
    stage.eventually("C links with D and E", |stage| stage.links(C) == 2)?;
    stage.replicate(C)?;
    stage.complete(C, stage.removal(A))
}

/// The founders were a majority once, but each was dead when it was replaced.
pub(super) fn the_replaced_founders_return(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    for (old, at, new) in [(A, B, D), (B, C, E), (C, D, F)] {
        stage.advance(Duration::from_millis(500))?;
        stage.kill(old);
        stage.complete(at, stage.removal(old))?;
        stage.join(new, at)?;
    }
    stage.separate(&[A, B, C], &[D, E, F]);
    (A..=C).for_each(|n| stage.start(n));
    let author = stage.author(C)?;
    let message = stage.post(&author)?;
    stage.throughout(3, "no founder calls it replicated", |stage| {
        (A..=C).all(|n| !stage.calls_replicated(n, message))
    })?;
    stage.heal();
    stage.eventually("the founders leave", |stage| (A..=C).all(|n| stage.has_left(n)))
}

/// A newcomer takes no clients until it has caught up, and withholds what follows a later ban.
pub(super) fn a_user_is_banned_during_a_join(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, guest, writer]) = stage.private_room([A, B, C])?;
    stage.cut_off(D);
    stage.admit(D, A)?;
    stage.throughout(3, "a newcomer that knows nothing takes no clients", |stage| {
        stage.replica(D).is_none_or(|replica| replica.state() == ServerState::CatchingUp)
    })?;
    stage.stall(&[(D, Some(B))]);
    stage.heal();
    stage.throughout(2, "D is not promoted yet", |stage| stage.has_stage(D, Stage::Joining))?;

    stage.stall(&[(D, Some(B)), (D, Some(A))]);
    let banned = stage.perform(host.id, &ban(room, &guest))?;
    stage.wait_for_sync(&[A, B, C])?;
    stage.advance(Duration::from_secs(1))?;
    let pending = stage.replica(C).map(|replica| replica.broadcast().not_everywhere());
    stage.require("the ban is not everywhere", pending.is_some_and(|it| !it.is_empty()))?;
    let secret = stage.send_secret(writer.id, &name)?;
    stage.stall(&[(D, Some(A))]);
    stage.eventually("D is promoted", |stage| stage.has_stage(D, Stage::Full))?;
    stage.wait_for_events(D, secret)?;
    let id = stage.connect(D);
    stage.attach(id, None, &guest.token);
    stage.attach_result(id)?.map_err(|_| ScenarioStop::Inconclusive)?;
    stage.open_room(id, &name, Mode::Join)?;
    stage.require("D still lacks the ban", !stage.knows(D, banned))?;
    stage.expect_secret_withheld(&Guest { id, ..guest }, banned)
}

/// Neither a removed server with the cluster's key nor a new one without it can start an era.
pub(super) fn strangers_present_a_newer_era(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.kill(C);
    stage.complete(A, stage.removal(C))?;
    let stored = stage.world.servers[A].disk.roster.clone().ok_or(ScenarioStop::Inconclusive)?;
    for (n, generation, key) in [(C, 1, stored.key.clone()), (D, 9, RosterKey::derive(b"other"))] {
        let server = &mut stage.world.servers[n];
        let mut forged = (*stored.view.roster).clone();
        forged.id.era = Era { counter: 1, id: generation };
        forged.members.push(Member {
            name: server.slot.clone(),
            generation,
            disk: server.id,
            stage: Stage::Full,
            first_address: server.addr(),
        });
        server.enter(generation);
        server.disk.roster = Some(Arc::new(StoredRoster::new(key, ClusterView::of(forged))));
        stage.start(n);
        stage.throughout(2, "the forged roster is ignored", |stage| {
            stage.roster(A) == Some(&*stored.view.roster) && stage.links(n) == 0
        })?;
        stage.world.take_out(n);
    }
    Ok(())
}

/// Correcting the addresses on one server restores all links, without a quorum.
pub(super) fn all_addresses_change(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    for n in A..=C {
        stage.kill(n);
        stage.world.servers[n].port += 1;
        stage.start(n);
    }
    stage.throughout(2, "nobody links", |stage| (A..=C).all(|n| stage.links(n) == 0))?;
    for n in A..=C {
        let server = &stage.world.servers[n];
        stage.complete(A, RosterChange::SetAddress(server.id, server.addr()))?;
    }
    stage.eventually("all link", |stage| (A..=C).all(|n| stage.links(n) == 2))?;
    stage.replicate(B).map(drop)
}

/// Clients that know only the founder find its successor.
pub(super) fn clients_follow_to_a_new_server(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let late = stage.connect(A);
    stage.join(B, A)?;
    stage.attach(late, Some("late"), &[]);
    let is_welcomed = stage.wait_for_item(late, |item| match item {
        Item::Welcome(_) => Some(true),
        Item::Leaving(_) => Some(false),
        _ => None,
    })?;
    stage.require("a client that gets the new list is not asked to reconnect", is_welcomed)?;
    stage.complete(B, stage.removal(A))?;
    stage.eventually("A leaves, and its clients attach to B", |stage| {
        let name = Some(stage.server_name(B));
        stage.has_left(A) && stage.world.users.iter().all(|user| user.client().server() == name)
    })
}

//! Servers at other sites. `D` is one from the start, except where it joins.

use std::time::Duration;

use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::room::naming::{DeleteRoom, MakeRoom, RenameRoom};
use chatty_core::event::ACCESS_MAX;
use chatty_core::id::{LinkId, Log};
use chatty_core::io::DiskHealth;
use chatty_core::node::membership::RosterChange;
use chatty_core::session::{Item, Sent, ServerState, Target};
use chatty_core::types::roster::Stage;
use chatty_core::types::site::Site;

use crate::scenarios::context::ScenarioContext;
use crate::scenarios::privacy::{attach, with_phone};
use crate::scenarios::script::{A, B, C, D, E};
use crate::scenarios::visitors::Visitor;
use crate::scenarios::{ScenarioResult, ScenarioStop};

const MAIN: [usize; 3] = [A, B, C];

impl ScenarioContext<'_> {
    /// Gives a server a site of its own.
    fn set_site(&mut self, n: usize, is_voter: bool) -> ScenarioResult {
        let site = Site { name: self.server_name(n).clone(), is_voter };
        self.complete(A, RosterChange::SetSite(self.world.servers[n].id, Some(site)))
    }

    fn is_ready(&self, n: usize) -> bool {
        self.replica(n).is_some_and(|it| it.state() == ServerState::Ready)
    }

    fn restart(&mut self, n: usize) -> ScenarioResult {
        self.kill(n);
        self.start(n);
        self.eventually("the server is ready again", |it| it.is_ready(n))
    }

    /// The server at the other end of the site's carrier.
    fn carrier(&self) -> ScenarioResult<usize> {
        let mut links =
            self.world.links.iter().filter(|(_, it)| it.ends[1] == D && it.up == [true; 2]);
        let found = links.find(|(id, _)| {
            self.replica(D).is_some_and(|it| !it.broadcast().is_spare(LinkId(**id)))
        });
        found
            .map(|(_, link)| link.ends[0])
            .ok_or_else(|| self.violation("the site has no carrier".into()))
    }

    /// Gives the site's links a satellite's delay.
    fn slow_down(&mut self) {
        self.world.delay_factors.extend(MAIN.iter().flat_map(|n| [((*n, D), 150), ((D, *n), 150)]));
    }

    /// How many events the site has sent, and how many it has received twice.
    fn crossings(&self) -> (u64, u64) {
        self.replica(D)
            .map(|it| it.counts())
            .map_or((0, 0), |it| (it.payload_sends + it.range_sends, it.duplicates))
    }

    fn send(&mut self, visitor: Visitor, to: &Target, text: &str) -> ScenarioResult<Sent> {
        let mid = self.mid();
        match self.send_message(visitor, to, text, mid)? {
            Item::Sent(sent) => Ok(sent),
            _ => Err(ScenarioStop::Inconclusive),
        }
    }
}

/// Two sites need no link to each other, and can't take the majority with them.
pub(super) fn sites_join_without_a_vote(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.separate(&[D], &[E]);
    for n in [D, E] {
        context.separate(&[n], &MAIN);
        context.admit(n, A)?;
        context.set_site(n, false)?;
        MAIN.iter().for_each(|m| {
            context.world.unblock(n, *m, None);
            context.world.unblock(*m, n, None);
        });
        context.eventually("the site is a member", |it| {
            it.has_stage(n, Stage::Full) && it.roster(n) == it.roster(A)
        })?;
    }

    let event = context.replicate(D)?;
    context.eventually("the other site gets the message", |it| it.holds(E, event))?;
    context.complete(A, context.removal(C))?;
    context.require("no site has a vote", context.has_voters(A, &[A, B]))?;
    context.set_site(D, true)?;
    context.require("a site votes if asked to", context.has_voters(A, &[A, B, D]))?;
    context.set_site(D, false)?;
    context.require("it gives its vote back", context.has_voters(A, &[A, B]))
}

pub(super) fn an_event_crosses_once(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let authors = [context.author(A)?, context.author(B)?, context.author(C)?, context.author(D)?];
    context.slow_down();
    context.advance(Duration::from_secs(5))?;
    let written = |it: &ScenarioContext<'_>| {
        it.world.servers[D].disk.upto(Log::of(it.world.servers[D].origin))
    };
    let (sent, duplicates) = context.crossings();
    let before = written(context);
    for author in &authors {
        let event = context.post(author)?;
        context.advance(Duration::from_millis(600))?;
        context.require("a message is pushed to all", (A..=D).all(|n| context.holds(n, event)))?;
    }
    context.advance(Duration::from_secs(70))?;
    context.require(
        "each event crossed once",
        context.crossings() == (sent + written(context) - before, duplicates),
    )?;

    let ann = context.guest(D)?;
    let bob = with_phone(context, A)?.0;
    context.advance(Duration::from_secs(2))?;
    let event =
        context.send(ann.id, &Target::Account(bob.account), "after a revocation")?.key.event();
    context.advance(Duration::from_secs(2))?;
    let revoked = Log::of(context.world.servers[A].origin);
    let revoked =
        chatty_core::id::EventId { log: revoked, seq: context.world.servers[A].disk.upto(revoked) };
    context.require(
        "an acknowledgement covers what its message names",
        [event, revoked].iter().all(|it| context.calls_replicated(D, *it)),
    )?;

    // Neither a carrier that stores nothing nor one that is gone separates the sites.
    let carrier = context.carrier()?;
    context.stall(&[(carrier, None)]);
    let event = context.post(&authors[D])?;
    context.advance(Duration::from_secs(30))?;
    context.eventually("a spare link takes over", |it| it.calls_replicated(D, event))?;
    context.stall(&[]);
    context.cut_off(carrier);
    let event = context.post(&authors[(carrier + 1) % 3])?;
    context.eventually("another link becomes the carrier", |it| it.holds(D, event))
}

pub(super) fn a_backlog_locks_nobody_out(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let authors = [context.author(A)?, context.author(D)?];
    context.separate(&[D], &MAIN);
    let mut events = Vec::new();
    for author in authors.iter().cycle().take(100) {
        events.push(context.post(author)?);
    }

    let (sent, _) = context.crossings();
    context.slow_down();
    context.heal();
    context.throughout(10, "all servers are ready", |it| (A..=D).all(|n| it.is_ready(n)))?;
    context.require(
        "all have all messages",
        events.iter().all(|event| (A..=D).all(|n| context.holds(n, *event))),
    )?;
    context.require("the backlog crossed once", context.crossings().0 - sent < 100)
}

pub(super) fn nothing_waits_for_an_absent_site(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.separate(&[D], &MAIN);
    let owner = context.guest(A)?;
    let (room, _) = context.create_room(&owner)?;
    context.perform(owner.id, &DeleteRoom { room })?;

    let event = context.replicate(A)?;
    context.eventually("the message is everywhere", |it| it.holds(B, event))?;
    context.damage(B, event);
    context.eventually("the repaired disk counts again", |it| {
        it.replica(B).is_some_and(|it| it.broadcast().disk_health() == DiskHealth::Sound)
    })?;

    context.separate(&[A], &[B, C]);
    [B, C].into_iter().for_each(|n| context.kill(n));
    context.advance(Duration::from_millis(10))?;
    context.complete(A, context.recovery(&[B, C]))?;
    let is_member =
        context.roster(A).is_some_and(|it| it.member(context.world.servers[D].id).is_some());
    context.require(
        "a recovery keeps the site, without a vote",
        is_member && context.has_voters(A, &[A]),
    )
}

/// The oldest of more revocations than a message can name reaches the site after that message.
pub(super) fn many_revocations_precede_a_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    const SECRET: &str = "not for the lost phone";
    let (ann, token) = with_phone(context, A)?;
    let writer = context.guest(C)?;
    context.wait_for_sync(&[A, C, D])?;
    let thief = attach(context, D, &token)?;
    context.separate(&[D], &MAIN);

    let device = context.phone_of(&ann)?;
    let revoked = context.perform(ann.id, &RevokeDevice { device })?;
    for _ in 0..=ACCESS_MAX {
        context.restart(B)?;
        with_phone(context, B)?;
        context.wait_for_sync(&MAIN)?;
    }

    let event = context.send(writer.id, &Target::Account(ann.account), SECRET)?.key.event();
    context.stall(&[(D, Some(A))]);
    context.heal();
    context.eventually("the message reaches the site", |it| it.holds(D, event))?;
    context
        .throughout(3, "the revoked phone reads nothing", |it| !it.has_received(thief, SECRET))?;
    context.stall(&[]);
    context.wait_for_events(D, revoked)?;

    let (_, token) = context.log_in(D, &ann.nick)?;
    let reader = attach(context, D, &token)?;
    context.send(writer.id, &Target::Account(ann.account), "for the new phone")?;
    context.eventually("the site delivers later messages", |it| {
        it.has_received(reader, "for the new phone")
    })?;
    context.require("the revoked phone read nothing", !context.has_received(thief, SECRET))
}

pub(super) fn a_site_returns_ahead(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = context.guest(A)?;
    let (room, name) = context.create_room(&ann)?;
    let to = Target::Room(name.clone());
    context.wait_for_sync(&[A, D])?;
    context.separate(&[D], &MAIN);
    context.kill(D);
    context.world.servers[D].drift_ms = 17 * 60_000;
    context.restart(D)?;
    let bob = context.guest(D)?;
    let question = context.send(bob.id, &to, "anyone?")?.key;
    context.heal();
    context.throughout(5, "all servers are ready", |it| (A..=D).all(|n| it.is_ready(n)))?;
    let reply = context.send(ann.id, &to, "here")?.key;
    context.require("a reply sorts after its question", reply > question)?;

    context.perform(ann.id, &RenameRoom { room, name: format!("{name}-old") })?;
    context.perform(ann.id, &MakeRoom { name })?;
    context.advance(Duration::from_secs(5))?;
    let script = attach(context, B, &ann.token)?;
    let reached = context.send(script, &to, "to the new room")?.room;
    context.require("a name leads to its new room at once", reached != room)
}

pub(super) fn only_its_site_sends_a_scheduled_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.guest(D)?;
    let (_, room) = context.create_room(&ann)?;
    let [sent, cancelled] = [
        context.schedule(ann.id, &room, "sent", 8000)?,
        context.schedule(ann.id, &room, "cancelled", 8000)?,
    ];
    context.wait_for_sync(&[A, D])?;
    context.separate(&[D], &MAIN);

    let is_confirmed = context.cancel(ann.id, cancelled, Some(context.server_name(D).clone()))?;
    context.require("the site confirms the cancellation by itself", is_confirmed)?;
    context.advance(Duration::from_secs(20))?;
    context.require(
        "the site sends the other",
        [sent, cancelled].map(|it| context.copies(it)) == [1, 0],
    )
}

//! Data that exists on only one disk is lost from it. A change of shared state that the lost one
//! had superseded must reappear, on that disk too. So must the messages after a damaged one.

use std::time::Duration;

use chatty_core::client::{ClientRequest, Command, Input as ClientInput};
use chatty_core::event::VOID;
use chatty_core::id::{EventId, LinkId, Mid, RoomId};
use chatty_core::io::{DiskHealth, Input};
use chatty_core::rng::Rng;
use chatty_core::session::{Level, Mode, Target};
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::time::Key;

use crate::environment::disk::Disk;
use crate::environment::randomness::RandomStream;
use crate::faults::Swarm;
use crate::user::{CrashLoss, room_name};
use crate::world::{Action, Failure, World};

/// Loses the only copy of a register's winning change. Returns how many superseded changes were
/// erased everywhere in the end.
///
/// # Errors
/// An invariant was violated.
pub fn the_only_winner_is_lost(seed: u64) -> Result<usize, Failure> {
    let mut world = World::with(Swarm::calm(3, 3), Rng::new(seed));
    world.wait_for_clients()?;
    let users = world.users.len() as u64;
    let p = world.randomness.of(RandomStream::Injection).below(users) as usize;
    let everybody = |text: &'static str| {
        move |world: &World| world.servers.iter().all(|server| topic(&server.disk) == text)
    };
    world.user_request(p, ClientRequest::Open { room: room_name(0), last: 0, mode: Mode::Join })?;
    for text in ["first", "second"] {
        world.set_topic(p, text)?;
        world.expect(everybody(text), "a topic does not reach all servers")?;
    }
    let beaten = topic_key(&world.servers[0].disk).event();
    let Some(alone) = world.users[p].client().server().cloned() else {
        return Err(world.failure("a user has no server".into()));
    };
    let alone = world.servers.iter().position(|server| server.server_name == alone).unwrap_or(0);
    world.sever_server(alone);
    world.set_topic(p, "third")?;
    let here = move |world: &World| topic(&world.servers[alone].disk) == "third";
    world.expect(here, "a topic does not get to the disk of the server that took it")?;
    let winner = topic_key(&world.servers[alone].disk).event();
    // Wait long enough for all periodic erasure.
    world.run_until(Duration::from_secs(4), |_| false)?;

    world.kill(alone);
    let mut rng = world.randomness.of(RandomStream::Injection).clone();
    loop {
        let server = &mut world.servers[alone];
        let whole = server.disk.clone();
        server.salvage_random_damage(&mut rng);
        let holds = |event: EventId| server.disk.upto(event.log) >= event.seq;
        if holds(beaten) && !holds(winner) {
            break;
        }
        server.disk = whole;
    }
    *world.randomness.of(RandomStream::Injection) = rng;
    world.restart_severed(alone);
    world.expect(|world| world.differences().is_none(), "the servers do not agree")?;
    world.final_checks().map_err(|what| world.failure(what))?;
    world.expect(everybody("second"), "what was beaten by what is lost is not there again")?;
    world.run_until(Duration::from_secs(4), |_| false)?;
    Ok(world.servers.iter().map(|server| erased(&server.disk)).min().unwrap_or(0))
}

/// A user sends to an isolated server and disappears. One of the messages is then damaged there.
/// The later ones are on no other disk, and no log may hold them after a gap, so they must be
/// reposted exactly once.
///
/// # Errors
/// An invariant was violated.
pub fn messages_after_damage_are_recovered(seed: u64) -> Result<(), Failure> {
    const LINES: usize = 6;
    const DAMAGED: usize = 2;
    let mut world = World::with(Swarm::calm(3, 3), Rng::new(seed));
    world.wait_for_clients()?;
    let users = world.users.len() as u64;
    let p = world.randomness.of(RandomStream::Injection).below(users) as usize;
    world.user_request(p, ClientRequest::Open { room: room_name(0), last: 0, mode: Mode::Join })?;
    let Some(alone) = world.users[p].client().server().cloned() else {
        return Err(world.failure("a user has no server".into()));
    };

    let alone = world.servers.iter().position(|server| server.server_name == alone).unwrap_or(0);
    world.expect(|world| world.differences().is_none(), "the servers do not agree")?;
    let before = messages(&world.servers[alone].disk).len();
    world.sever_server(alone);
    for nth in 1..=LINES {
        let sent = world.send_message(p, Target::Room(room_name(0)), Level::Stored);
        sent.map_err(|what| world.failure(what))?;
        let here = move |world: &World| messages(&world.servers[alone].disk).len() == before + nth;
        world.expect(here, "a line does not get to the disk of the server that took it")?;
    }

    // Otherwise the client would resend them itself.
    world.kill_client(p, CrashLoss::All);
    world.kill(alone);
    let mut sent = messages(&world.servers[alone].disk);
    let (damaged, event) = sent.remove(before + DAMAGED);
    let behind = world.servers[alone].salvage_before(event);
    world.restart_severed(alone);
    let is_healthy = move |world: &World| world.servers[alone].disk.health() == DiskHealth::Sound;
    world.expect(is_healthy, "the damaged disk does not get what the others have")?;

    let salvaged = world.servers[alone].salvaged(behind);
    world.send_input(alone, salvaged);
    let wanted: Vec<Mid> = sent.into_iter().map(|(mid, _)| mid).collect();
    let all_have = move |world: &World| {
        let has = |disk: &Disk| messages(disk).into_iter().map(|(mid, _)| mid).eq(wanted.clone());
        world.servers.iter().all(|server| has(&server.disk))
    };
    let what = format!("all but {damaged} are not there once, in their order, on every server");
    world.expect(all_have, &what)?;
    world.final_checks().map_err(|what| world.failure(what))
}

/// The messages of the first room, with their event IDs.
fn messages(disk: &Disk) -> Vec<(Mid, EventId)> {
    let messages = disk.timeline(RoomId::public(&room_name(0)));
    messages.iter().map(|entry| (entry.event.mid, entry.event.id(entry.log))).collect()
}

fn register(disk: &Disk) -> Option<&Register> {
    disk.registers().get(&RegisterKey::Topic(RoomId::public(&room_name(0))))
}

fn topic(disk: &Disk) -> &str {
    match register(disk) {
        Some(Register::Topic { text, .. }) => text,
        _ => "",
    }
}

fn topic_key(disk: &Disk) -> Key {
    register(disk).and_then(Register::winner).unwrap_or(Key::MIN)
}

fn erased(disk: &Disk) -> usize {
    disk.logs().values().flatten().filter(|entry| entry.event.kind == VOID).count()
}

impl World {
    /// Closes a server's connections to its peers and blocks new ones. Data in flight is lost.
    fn sever_server(&mut self, alone: usize) {
        let links: Vec<(u64, [usize; 2])> =
            self.links.iter().map(|(id, link)| (*id, link.ends)).collect();
        for (id, ends) in links.into_iter().filter(|(_, ends)| ends.contains(&alone)) {
            for end in ends {
                self.notify_link(id, end, Input::LinkDown(LinkId(id)));
            }
        }

        for other in (0..self.servers.len()).filter(|other| *other != alone) {
            self.block(alone, other, None);
            self.block(other, alone, None);
        }
    }

    /// Starts a server that was isolated and killed, and lets it reach the others again.
    fn restart_severed(&mut self, alone: usize) {
        for other in (0..self.servers.len()).filter(|other| *other != alone) {
            self.unblock(alone, other, None);
            self.unblock(other, alone, None);
        }
        self.later(0, Action::Start { server: alone });
    }

    fn set_topic(&mut self, p: usize, text: &str) -> Result<(), Failure> {
        self.user_request(p, ClientRequest::Topic { room: room_name(0), text: Some(text.into()) })
    }

    fn user_request(&mut self, p: usize, request: ClientRequest) -> Result<(), Failure> {
        let ticket = self.users[p].ticket();
        let result =
            self.drive(p, Some(ClientInput::Command(Command::Ask { ticket, ask: request })));
        result.map_err(|what| self.failure(what))
    }

    fn expect(&mut self, holds: impl Fn(&Self) -> bool, or: &str) -> Result<(), Failure> {
        if self.run_until(Duration::from_secs(60), holds)? {
            return Ok(());
        }
        let differences = self.differences().unwrap_or_default();
        Err(self.failure(format!("{or}: {differences}")))
    }
}

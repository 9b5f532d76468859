//! `bench --crowd`: like `storm.rs`, but each client has the state of a real user. It is a member
//! of ten rooms and subscribes to its room list and to each member list. After its server dies, it
//! has recovered once another server has sent the whole room list and reported every member of
//! every room as online.
//!
//! Time is measured from the exit of the server's process.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use chatty_client::driver::{Driver, Machine, Step};
use chatty_client::{Cluster, Level, Mode, Target, Ticket};
use chatty_protocol::client::{
    Answer, Client, ClientEvent, ClientRequest, Command, Input, Output, Roam,
};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::members::member_list::{MembersUpdate, WatchMembers};
use chatty_protocol::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::RawUpdate;
use chatty_protocol::time::Time;

use super::processes::ServerProcess;
use super::storm::{self, Arrival, ArrivalSender, ClientSetup, FailoverReport};
use super::{Plan, failover};
use crate::Trouble;
use crate::output::printer::Printer;

/// Rooms per client.
const ROOMS: usize = 10;
/// Members per room.
const ROOM_MEMBERS: usize = 50;
/// The timeout for all clients to join their rooms and sync initially.
const SETUP_TIMEOUT: Duration = Duration::from_secs(180);
/// The timeout for all clients to resync after the failover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

pub async fn run(
    cluster: &Cluster,
    out: Printer,
    plan: &Plan,
    server: &str,
) -> Result<(), Trouble> {
    if !plan.clients.is_multiple_of(ROOM_MEMBERS) {
        let reason =
            format!("--crowd fills rooms of {ROOM_MEMBERS}: take a multiple of it for --clients");
        return Err(Trouble::Usage(reason));
    }
    let roam = Roam::First(cluster.address_of(server)?);
    let process = ServerProcess::find(cluster, server)?;
    // A random run ID keeps the members that earlier runs left behind out of the count.
    let run = chatty_client::chat::seed()?;
    let groups = plan.clients / ROOM_MEMBERS;
    let live =
        move |setup: ClientSetup, arrived: ArrivalSender| run_client(run, groups, setup, arrived);
    let mut arrivals = storm::spawn_clients(plan, cluster, roam, live);
    let first = storm::gather(out, plan, &mut arrivals, SETUP_TIMEOUT).await?;

    let ended = failover::wait_for_exit(&process).await?;
    let home = failover::wait_for_recovery(
        plan.clients,
        &mut arrivals,
        first.as_str(),
        ended,
        RECOVERY_TIMEOUT,
    )
    .await?;
    let moved = FailoverReport::of("home", &home);
    out.print(&moved, |_| moved.summary("have their rooms and all people in them"))
}

/// The room numbers of a client. Each room has `ROOM_MEMBERS` members. The first holds exactly one
/// group, and the others mix groups.
fn rooms_of(client: usize, groups: usize) -> [usize; ROOMS] {
    let group = client / ROOM_MEMBERS;
    let seat = client % ROOM_MEMBERS;
    std::array::from_fn(|nth| nth * groups + (group + nth * seat) % groups)
}

/// The client state machine, wrapped to also yield the updates that it leaves to their subscriber.
struct UpdateClient(Client);

enum Received {
    Event(ClientEvent),
    Update(RawUpdate),
}

impl Machine for UpdateClient {
    type Told = Received;

    fn handle(&mut self, now: Time, input: Input) {
        self.0.handle(now, input);
    }

    fn handle_timeout(&mut self, now: Time) {
        self.0.handle_timeout(now);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }

    fn poll(&mut self) -> Option<Step<Received>> {
        Some(match self.0.poll_output()? {
            Output::Emit(event) => Step::Tell(Received::Event(event)),
            Output::Tell(update) => Step::Tell(Received::Update(update)),
            output => Step::Do(output),
        })
    }
}

/// What a client has learned about one of its rooms from its current server.
#[derive(Debug, Default)]
struct Room {
    is_open: bool,
    /// Whether the room is in the room list.
    is_listed: bool,
    /// Whether all its members are online.
    is_full: bool,
}

struct ResyncClient {
    driver: Driver<UpdateClient>,
    rooms: BTreeMap<RoomId, Room>,
    server: String,
    last_ticket: u64,
    /// The pending request for the room list.
    list: Option<Ticket>,
}

async fn run_client(run: u64, groups: usize, setup: ClientSetup, arrived: ArrivalSender) {
    let ClientSetup { client, config, seed, way, attach_permit } = setup;
    let names = rooms_of(client, groups).map(|room| format!("crowd-{run:016x}-{room}"));
    let mut home = ResyncClient {
        driver: way.drive(UpdateClient(Client::new(config, seed))),
        rooms: names.iter().map(|name| (RoomId::public(name), Room::default())).collect(),
        server: String::new(),
        last_ticket: 0,
        list: None,
    };

    for room in names.clone() {
        home.command(|ticket| {
            let request = ClientRequest::Open { room, last: 0, mode: Mode::Join };
            Command::Ask { ticket, ask: request }
        });
    }

    // Each client posts in one of its rooms, so that every room has unread messages.
    if let Some(room) = names.into_iter().nth(client % ROOMS) {
        home.command(|ticket| {
            let to = Target::Room(room);
            let text = "hello".to_owned();
            Command::Send { ticket, to, text, level: Level::Stored }
        });
    }

    let mut attach_permit = Some(attach_permit);
    let mut was_home = false;
    loop {
        let output = home.driver.next().await;
        let result = home.handle_output(output);
        if attach_permit.is_some() && home.rooms.values().all(|room| room.is_open) {
            attach_permit = None;
        }

        let is_home = home.is_synced();
        let came = is_home && !was_home;
        was_home = is_home;

        let arrival = match result {
            Err(error) => Err(format!("client {client}: {error}")),
            Ok(()) if came => {
                let server = home.server.clone();
                Ok(Arrival { client, server, at: Instant::now(), outage: None })
            }
            Ok(()) => continue,
        };
        if arrived.send(arrival).is_err() {
            return;
        }
    }
}

impl ResyncClient {
    fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    fn command(&mut self, command: impl FnOnce(Ticket) -> Command) {
        let command = command(self.ticket());
        self.driver.with(|machine, now| machine.0.handle(now, Input::Command(command)));
    }

    fn watch(&mut self, room: RoomId) {
        let ticket = self.ticket();
        self.driver.with(|machine, now| machine.0.ask(now, ticket, &WatchMembers { room }));
    }

    fn is_synced(&self) -> bool {
        self.list.is_none() && self.rooms.values().all(|room| room.is_listed && room.is_full)
    }

    fn handle_output(&mut self, output: Received) -> Result<(), String> {
        match output {
            Received::Event(ClientEvent::Attached(attached)) => {
                self.server = attached.server.to_string();
                self.resubscribe();
            }
            Received::Event(ClientEvent::Answered { ticket, answer }) => {
                self.list.take_if(|list| *list == ticket);
                if let Answer::Opened(opened) = answer {
                    let id = opened.room.id;
                    if let Some(room) = self.rooms.get_mut(&id) {
                        room.is_open = true;
                        self.watch(id);
                    }
                }
            }
            Received::Event(ClientEvent::Failed { failure, .. }) => return Err(failure.to_string()),
            Received::Event(ClientEvent::Ended(reason)) => {
                return Err(
                    reason.map_or_else(|| "it ended".to_owned(), |reason| reason.to_string())
                );
            }
            Received::Event(_) => {}
            Received::Update(update) => self.apply_update(&update),
        }
        Ok(())
    }

    /// Requests everything from a new server, because the previous server's updates no longer
    /// apply.
    fn resubscribe(&mut self) {
        let list = self.ticket();
        self.list = Some(list);
        self.driver.with(|machine, now| machine.0.ask(now, list, &FollowAccount {}));
        for room in self.rooms.values_mut() {
            room.is_listed = false;
            room.is_full = false;
        }

        let open = self.rooms.iter().filter(|(_, room)| room.is_open);
        let open: Vec<RoomId> = open.map(|(id, _)| *id).collect();
        open.into_iter().for_each(|room| self.watch(room));
    }

    fn apply_update(&mut self, update: &RawUpdate) {
        if let Some(mine) = ConversationsUpdate::read(update) {
            for conversation in mine.conversations {
                if let Some(room) = self.rooms.get_mut(&conversation.room) {
                    room.is_listed = true;
                }
            }
        } else if let Some(people) = MembersUpdate::read(update)
            && let Some(room) = self.rooms.get_mut(&people.room)
        {
            room.is_full = usize::try_from(people.here) == Ok(ROOM_MEMBERS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_room_gets_its_full_member_count() {
        for groups in [1, 4, 40] {
            let mut people = vec![0; groups * ROOMS];
            for client in 0..groups * ROOM_MEMBERS {
                rooms_of(client, groups).iter().for_each(|room| people[*room] += 1);
            }
            assert_eq!(people, vec![ROOM_MEMBERS; groups * ROOMS], "{groups} groups");
        }
    }
}

//! The resync benchmark, which `bench --crowd` runs. It measures a failover of clients that have as
//! much state as a real user. The flag is named after the crowd of members in each room.
//!
//! Each client is a member of ten rooms, and subscribes to its room list and to each room's member
//! list. A client is *synced* once its current server has listed all its rooms, and has reported
//! every member of those rooms as online. Whenever a client becomes synced, it reports an
//! [`Arrival`].
//!
//! All clients first sync at one server, which the user then stops. The result is the time from the
//! exit of that server's process until each client is synced at another server.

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

/// How many rooms each client joins.
const ROOMS_PER_CLIENT: usize = 10;
/// How many members each room has.
const ROOM_MEMBERS: usize = 50;
/// The timeout for all clients to join their rooms and sync initially.
const SETUP_TIMEOUT: Duration = Duration::from_secs(180);
/// The timeout for all clients to resync after the failover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
/// The `type` field of this benchmark's JSON report.
const REPORT_TYPE: &str = "home";

/// Syncs all clients at `server`, waits for its exit and their recovery, and prints the report.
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

    // Room names contain a random run ID, so that the rooms have no members from earlier runs.
    let run_id = chatty_client::chat::seed()?;
    let groups = plan.clients / ROOM_MEMBERS;
    let start_client = move |setup: ClientSetup, arrival_sender: ArrivalSender| {
        run_client(run_id, groups, setup, arrival_sender)
    };
    let mut arrivals = storm::spawn_clients(plan, cluster, roam, start_client);
    let first_server = storm::wait_and_ask_to_stop(out, plan, &mut arrivals, SETUP_TIMEOUT).await?;

    let exited_at = failover::wait_for_exit(&process).await?;
    let recoveries = failover::wait_for_recovery(
        plan.clients,
        &mut arrivals,
        first_server.as_str(),
        exited_at,
        RECOVERY_TIMEOUT,
    )
    .await?;
    let report = FailoverReport::new(REPORT_TYPE, &recoveries);
    out.print(&report, |_| report.summary("have their rooms and all people in them"))
}

/// The numbers of a client's rooms, chosen so that every room has exactly `ROOM_MEMBERS` members.
///
/// The clients are split into `groups` *groups* of `ROOM_MEMBERS`. A client's *seat* is its
/// position in its group. The rooms are split into `ROOMS_PER_CLIENT` *layers* of `groups` rooms,
/// and a client joins one room in each layer. In layer 0, each group has a room to itself. With
/// each further layer, a client moves on by `seat` rooms and wraps around, which mixes the groups.
///
/// For example, 150 clients form three groups. Client 52 has seat 2 in group 1:
///
/// ```text
/// layer 0: rooms  0  [1]  2
/// layer 1: rooms [3]  4   5
/// layer 2: rooms  6   7  [8]    and so on
/// ```
fn rooms_of(client: usize, groups: usize) -> [usize; ROOMS_PER_CLIENT] {
    let group = client / ROOM_MEMBERS;
    let seat = client % ROOM_MEMBERS;
    std::array::from_fn(|layer| {
        // All clients with the same seat are shifted equally, so a room gets one client per seat.
        let room_in_layer = (group + layer * seat) % groups;
        layer * groups + room_in_layer
    })
}

/// Wraps the client state machine so that [`Driver::next`] also yields the updates of
/// subscriptions. With a plain [`Client`], it yields only events.
struct UpdateClient(Client);

/// What the driver of an [`UpdateClient`] yields.
enum Received {
    Event(ClientEvent),
    /// An update that is not decoded yet, such as a member list.
    Update(RawUpdate),
}

impl Machine for UpdateClient {
    /// What [`Driver::next`] returns to this benchmark.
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
        let received = match self.0.poll_output()? {
            Output::Emit(event) => Received::Event(event),
            Output::Tell(update) => Received::Update(update),
            // Any other output is an action that the driver performs itself.
            action => return Some(Step::Do(action)),
        };

        // `Step::Tell`, which is distinct from `Output::Tell`, makes `Driver::next` return a value.
        Some(Step::Tell(received))
    }
}

/// What a client knows about one of its rooms.
#[derive(Debug, Default)]
struct RoomState {
    /// Whether the client has joined and opened the room. This stays true after a failover.
    is_open: bool,
    /// Whether the current server has sent the room as part of the room list.
    is_listed: bool,
    /// Whether the current server reports all members as online.
    is_everyone_online: bool,
}

/// One client of the benchmark, and its progress towards being synced.
struct ResyncClient {
    driver: Driver<UpdateClient>,
    rooms: BTreeMap<RoomId, RoomState>,
    /// The name of the current server. Empty until the client has attached.
    server: String,
    last_ticket: u64,
    /// The ticket of the request for the room list, until that request is answered.
    room_list_ticket: Option<Ticket>,
}

/// Runs one client. It joins its rooms, and reports an arrival whenever it becomes synced.
async fn run_client(run_id: u64, groups: usize, setup: ClientSetup, arrival_sender: ArrivalSender) {
    let ClientSetup { client: number, config, seed, connector, attach_permit } = setup;
    let room_names = rooms_of(number, groups).map(|room| format!("crowd-{run_id:016x}-{room}"));
    let mut client = ResyncClient {
        driver: connector.drive(UpdateClient(Client::new(config, seed))),
        rooms: room_names.iter().map(|name| (RoomId::public(name), RoomState::default())).collect(),
        server: String::new(),
        last_ticket: 0,
        room_list_ticket: None,
    };

    // Join the rooms, without loading any history.
    for room in room_names.clone() {
        let ticket = client.next_ticket();
        let request = ClientRequest::Open { room, last: 0, mode: Mode::Join };
        client.command(Command::Ask { ticket, ask: request });
    }

    // Each client posts in one of its rooms, so that every room has unread messages.
    if let Some(room) = room_names.into_iter().nth(number % ROOMS_PER_CLIENT) {
        let ticket = client.next_ticket();
        let to = Target::Room(room);
        let text = "hello".to_owned();
        client.command(Command::Send { ticket, to, text, level: Level::Stored });
    }

    // This semaphore permit limits how many clients set up at once. Dropping it lets another start.
    let mut attach_permit = Some(attach_permit);
    let mut was_synced = false;
    loop {
        let received = client.driver.next().await;
        let result = client.handle_received(received);

        // Release the permit as soon as the rooms are open. Waiting until this client is synced
        // could deadlock, because that needs the other members of its rooms to have started.
        if attach_permit.is_some() && client.rooms.values().all(|room| room.is_open) {
            drop(attach_permit.take());
        }

        let is_synced = client.is_synced();
        let has_become_synced = is_synced && !was_synced;
        was_synced = is_synced;

        let arrival = match result {
            Err(error) => Err(format!("client {number}: {error}")),
            Ok(()) if has_become_synced => {
                let server = client.server.clone();
                Ok(Arrival { client: number, server, at: Instant::now(), outage: None })
            }
            Ok(()) => continue,
        };
        if arrival_sender.send(arrival).is_err() {
            return;
        }
    }
}

impl ResyncClient {
    fn next_ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    fn command(&mut self, command: Command) {
        self.driver.with(|machine, now| machine.0.handle(now, Input::Command(command)));
    }

    /// Subscribes to a room's member list.
    fn watch_members(&mut self, room: RoomId) {
        let ticket = self.next_ticket();
        self.driver.with(|machine, now| machine.0.ask(now, ticket, &WatchMembers { room }));
    }

    fn is_synced(&self) -> bool {
        self.room_list_ticket.is_none()
            && self.rooms.values().all(|room| room.is_listed && room.is_everyone_online)
    }

    /// Updates the client's state. An error ends the benchmark.
    fn handle_received(&mut self, received: Received) -> Result<(), String> {
        match received {
            Received::Event(ClientEvent::Attached(attached)) => {
                self.server = attached.server.to_string();
                self.resubscribe();
            }
            Received::Event(ClientEvent::Answered { ticket, answer }) => {
                if self.room_list_ticket == Some(ticket) {
                    self.room_list_ticket = None;
                }
                if let Answer::Opened(opened) = answer {
                    let id = opened.room.id;
                    if let Some(room) = self.rooms.get_mut(&id) {
                        room.is_open = true;
                        self.watch_members(id);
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

    /// Subscribes to the room list and the member lists at a server that the client has just
    /// attached to, and forgets what any previous server has reported.
    fn resubscribe(&mut self) {
        // `FollowAccount` subscribes to the room list.
        let ticket = self.next_ticket();
        self.room_list_ticket = Some(ticket);
        self.driver.with(|machine, now| machine.0.ask(now, ticket, &FollowAccount {}));

        for room in self.rooms.values_mut() {
            room.is_listed = false;
            room.is_everyone_online = false;
        }

        let open_rooms: Vec<RoomId> =
            self.rooms.iter().filter(|(_, room)| room.is_open).map(|(id, _)| *id).collect();
        for room in open_rooms {
            self.watch_members(room);
        }
    }

    /// Applies an update of the room list or of a member list, and ignores all other updates.
    fn apply_update(&mut self, update: &RawUpdate) {
        if let Some(room_list) = ConversationsUpdate::read(update) {
            for conversation in room_list.conversations {
                if let Some(room) = self.rooms.get_mut(&conversation.room) {
                    room.is_listed = true;
                }
            }
        } else if let Some(member_list) = MembersUpdate::read(update)
            && let Some(room) = self.rooms.get_mut(&member_list.room)
        {
            // `here` is the number of members who are online and not away.
            let online_count = usize::try_from(member_list.here);
            room.is_everyone_online = online_count == Ok(ROOM_MEMBERS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_room_gets_its_full_member_count() {
        for groups in [1, 4, 40] {
            let mut members = vec![0; groups * ROOMS_PER_CLIENT];
            for client in 0..groups * ROOM_MEMBERS {
                rooms_of(client, groups).iter().for_each(|room| members[*room] += 1);
            }
            assert_eq!(members, vec![ROOM_MEMBERS; groups * ROOMS_PER_CLIENT], "{groups} groups");
        }
    }
}

//! Measures the cost when many clients lose their server at once, each a member of ten rooms of
//! fifty users. The other servers must resend each client's room list and member lists.
//!
//! Three complete servers run in virtual time, each with all rooms on its disk. The clients make
//! the same requests as those of `chatty bench --crowd`. What they receive is counted in wire
//! bytes, excluding pings.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use chatty_core::chat::features::members::member_list::{MembersUpdate, WatchMembers};
use chatty_core::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use chatty_core::chat::features::{Feature as _, FeatureUpdate as _};
use chatty_core::event::{Body, Event, Join, Msg, Nick, RoomCreate};
use chatty_core::id::{AccountId, Log, Mid, Origin, RequestId, RoomId, SessionId};
use chatty_core::io::{Input, Output, Severity};
use chatty_core::kit::{self, Disk, Servers, WALL_MS, wire_bytes};
use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Item, Opened, RawRequest, Request};
use chatty_core::time::{Hlc, Time};
use chatty_core::token::Token;
use chatty_core::vector::Vector;

/// The client counts. The smaller one sets the cost per client, which the larger one must not
/// exceed.
const SIZES: [usize; 2] = [2000, 20_000];
/// The tolerated cost ratio, since names and numbers get one digit longer.
const SLACK: f64 = 1.02;
/// Rooms per client.
const ROOMS: usize = 10;
/// Members per room.
const ROOM_MEMBERS: usize = 50;
/// Messages per room.
const MESSAGES: usize = 5;
/// Events per write.
const BATCH: usize = 1000;
/// One iteration of every server's loop.
const TICK: Duration = Duration::from_millis(10);
/// The timeout for the servers to become ready.
const READY_MAX: Duration = Duration::from_secs(10);
/// The dead server's clients reconnect evenly over this period.
const RECONNECT_PERIOD: Duration = Duration::from_secs(2);
/// How long traffic is counted after that.
const AFTER: Duration = Duration::from_secs(3);

/// The cost of a failover.
#[derive(Clone, Debug, PartialEq)]
pub struct FailoverCost {
    /// The number of clients.
    pub clients: usize,
    /// The mean number of items sent to each client.
    pub items: f64,
    /// Their bytes.
    pub bytes: f64,
    /// The bytes between servers, per client.
    pub between: f64,
    /// The time from the crash until the last client had everything. CPU time is not simulated.
    pub last: Duration,
}

impl FailoverCost {
    /// Kills a server with this many clients, a multiple of 50.
    ///
    /// # Errors
    /// A client did not receive everything.
    pub fn measure(clients: usize) -> Result<Self, String> {
        let mut cluster = FailoverCluster::new(clients);
        cluster.start()?;
        cluster.kill();

        let died = cluster.now();
        let mut came = 0;
        while cluster.now() < died + RECONNECT_PERIOD + AFTER {
            let since = cluster.now().since(died).min(RECONNECT_PERIOD);
            let due = clients * millis(since) / millis(RECONNECT_PERIOD);
            for client in came..due {
                cluster.attach(1 + client % 2, client);
            }
            came = due;
            cluster.tick();
        }

        cluster.check()?;
        let each = |all: usize| all as f64 / clients as f64;
        let items = cluster.items;
        let bytes = cluster.bytes;
        let between = cluster.servers.sent_bytes;
        let last = cluster.last.since(died);
        Ok(Self { clients, items: each(items), bytes: each(bytes), between: each(between), last })
    }

    /// Checks that the cost per client in `many` doesn't exceed this one.
    ///
    /// # Errors
    /// A description of the cost that grew.
    pub fn holds_for(&self, many: &Self) -> Result<(), String> {
        let costs = [
            ("items", self.items, many.items),
            ("bytes", self.bytes, many.bytes),
            ("bytes between servers", self.between, many.between),
        ];
        match costs.iter().find(|(_, few, many)| *many > few * SLACK) {
            Some((what, few, more)) => Err(format!(
                "{} clients cost {more:.1} {what} each, and not {few:.1}",
                many.clients
            )),
            None => Ok(()),
        }
    }

    fn row(&self, processor: Duration) -> String {
        let Self { clients, items, bytes, between, last } = self;
        let last = last.as_secs_f64();
        let each = processor.as_secs_f64() * 1e3 / *clients as f64;
        format!(
            "| {clients} | {items:.1} | {bytes:.0} | {between:.0} | {last:.2} s | {each:.2} ms |"
        )
    }
}

/// Measures both client counts, and fails if the larger one costs more per client.
#[expect(clippy::disallowed_methods, reason = "measures the run itself, outside every world")]
pub fn run() -> ExitCode {
    println!(
        "| clients | items for each | bytes for each | between servers | the last has all after | \
         this computer took, for each |"
    );
    println!("|---|---|---|---|---|---|");

    let mut few: Option<FailoverCost> = None;
    for clients in SIZES {
        let began = Instant::now();
        let result = FailoverCost::measure(clients).and_then(|cost| {
            println!("{}", cost.row(began.elapsed()));
            few.as_ref().map_or(Ok(()), |few| few.holds_for(&cost))?;
            Ok(cost)
        });
        match result {
            Ok(cost) => few = Some(cost),
            Err(error) => {
                eprintln!("{error}");
                return ExitCode::FAILURE;
            }
        }
    }
    ExitCode::SUCCESS
}

fn millis(duration: Duration) -> usize {
    usize::try_from(duration.as_millis()).unwrap_or(usize::MAX)
}

/// The room numbers of a client. Each room has `ROOM_MEMBERS` members. The first holds exactly one
/// group, and the others mix groups.
fn rooms_of(client: usize, groups: usize) -> [usize; ROOMS] {
    let group = client / ROOM_MEMBERS;
    let seat = client % ROOM_MEMBERS;
    std::array::from_fn(|nth| nth * groups + (group + nth * seat) % groups)
}

fn name(room: usize) -> String {
    format!("room-{room:05}")
}

fn account(client: usize) -> AccountId {
    AccountId::new(client as u128 + 1)
}

/// A disk with all rooms, members and messages, as written by a server that no longer exists.
fn populated_disk(clients: usize) -> Disk {
    let groups = clients / ROOM_MEMBERS;
    let mut bodies: Vec<(RoomId, AccountId, Body)> = Vec::new();
    for room in 0..groups * ROOMS {
        let founder = account(room % groups * ROOM_MEMBERS);
        let name = name(room);
        bodies.push((RoomId::public(&name), founder, RoomCreate { name }.into()));
    }

    for client in 0..clients {
        let account = account(client);
        let nick = format!("p{client:05}");
        let named = Nick { nick: nick.clone(), before: String::new() };
        bodies.push((RoomId::new(0), account, named.into()));
        for room in rooms_of(client, groups).map(|room| RoomId::public(&name(room))) {
            bodies.push((room, account, Join { nick: nick.clone() }.into()));
            if client % ROOM_MEMBERS < MESSAGES {
                let text = "x".repeat(super::TEXT_BYTES);
                bodies.push((room, account, Msg { nick: nick.clone(), text }.into()));
            }
        }
    }

    let began_ms = WALL_MS - 3_600_000;
    let log = Log::of(Origin::at(began_ms, 99));
    let event = |(seq, (room, actor, body)): (u64, (RoomId, AccountId, Body))| {
        let ms = began_ms + seq;
        let hlc = Hlc::at_ms(ms);
        let mid = Mid::at(ms, seq.into());
        let kind = body.kind();
        let body = body.encode();
        (log, Event { seq, hlc, wall_ms: ms, room, actor, mid, kind, body })
    };

    let events: Vec<(Log, Event)> = (1..).zip(bodies).map(event).collect();
    let mut disk = Disk::default();
    for batch in events.chunks(BATCH) {
        disk.append(batch);
    }
    disk
}

/// What a client has received from its new server.
#[derive(Clone, Copy, Debug, Default)]
struct ClientProgress {
    answers: usize,
    /// Rooms in its list.
    listed: usize,
    /// Rooms with a complete member list.
    full: usize,
}

/// Three servers and their clients.
struct FailoverCluster {
    clients: usize,
    servers: Servers,
    /// The initial contents of the disks, which all clients have seen.
    seen: Vector,
    /// Indexed by client, which is also its session ID.
    progress: Vec<ClientProgress>,
    /// The items sent to clients, and their bytes.
    items: usize,
    bytes: usize,
    /// When the latest client finished.
    last: Time,
    errors: Vec<String>,
}

impl FailoverCluster {
    fn new(clients: usize) -> Self {
        let disk = populated_disk(clients);
        let config = |n| {
            let mut config = kit::config(n, 3);
            config.limits.sessions = config.limits.sessions.max(clients);
            // Disable rebalancing.
            config.timing.settled = Duration::ZERO;
            config
        };

        Self {
            clients,
            servers: Servers::new((1..=3).map(config).collect(), &disk),
            seen: (*disk.within()).clone(),
            progress: vec![ClientProgress::default(); clients],
            items: 0,
            bytes: 0,
            last: Time::default(),
            errors: Vec::new(),
        }
    }

    const fn now(&self) -> Time {
        self.servers.now.time
    }

    /// Links the servers and attaches every client to the first.
    fn start(&mut self) -> Result<(), String> {
        self.servers.link_all();
        let until = self.now() + READY_MAX;
        while !(0..3).all(|n| self.servers.is_ready(n)) {
            if self.now() > until {
                return Err("the servers are not ready".into());
            }
            self.tick();
        }

        for client in 0..self.clients {
            self.attach(0, client);
            if client % BATCH == 0 {
                self.tick();
            }
        }

        // Run until the other servers know all clients.
        (0..100).for_each(|_| self.tick());
        Ok(())
    }

    /// Kills the first server and starts counting.
    fn kill(&mut self) {
        self.servers.kill(0);
        self.items = 0;
        self.bytes = 0;
        self.servers.sent_bytes = 0;
    }

    /// Attaches a client to a server, with its rooms open.
    fn attach(&mut self, server: usize, client: usize) {
        let config = &self.servers.configs[server];
        let vector = self.seen.clone();
        let hlc = Hlc::at_ms(WALL_MS);
        let token = Token {
            cluster: config.me.cluster,
            account: account(client),
            vector,
            hlc,
            given: None,
        };

        let opened = |room| Opened { room: name(room), since: hlc };
        let attach = Attach {
            minor: CLIENT_MINOR,
            token: token.seal(&config.token_key),
            nick: None,
            cursor: self.seen.clone(),
            rooms: rooms_of(client, self.clients / ROOM_MEMBERS).map(opened).into(),
            direct: Direct::Take,
        };
        let session = SessionId(client as u64);
        self.servers.input(server, Input::SessionUp(session));
        self.servers.input(server, Input::Request(session, Request::Attach(attach)));
    }

    /// Requests a client's room list and each room's member list.
    fn subscribe(&mut self, server: usize, session: SessionId) {
        let rooms = rooms_of(session.0 as usize, self.clients / ROOM_MEMBERS);
        // A room's id is written as its 16 bytes.
        let room = |room| RoomId::public(&name(room)).to_bytes().to_vec();
        let watches = rooms.map(|number| (WatchMembers::NUMBER, room(number)));
        let asks = std::iter::once((FollowAccount::NUMBER, Vec::new())).chain(watches);
        for (nth, (number, what)) in (1..).zip(asks) {
            let request = RequestId(nth);
            let mid = Mid::new(nth.into());
            let requested = Request::Feature(RawRequest { request, mid, number, what });
            self.servers.input(server, Input::Request(session, requested));
        }
    }

    /// Checks that every client received everything.
    fn check(&self) -> Result<(), String> {
        if let Some(wrong) = self.errors.first() {
            return Err(format!("{wrong}, and {} more", self.errors.len() - 1));
        }

        let has_all = |progress: &&ClientProgress| {
            progress.answers == ROOMS + 1 && progress.listed >= ROOMS && progress.full >= ROOMS
        };
        match self.progress.iter().find(|progress| !has_all(progress)) {
            Some(progress) => {
                let whole = self.progress.iter().filter(has_all).count();
                Err(format!("{whole} of {} clients were told all; one: {progress:?}", self.clients))
            }
            None => Ok(()),
        }
    }

    /// Advances time by one tick and processes all consequences.
    fn tick(&mut self) {
        self.servers.advance(TICK);
        while !self.servers.delivered.is_empty() {
            for delivery in std::mem::take(&mut self.servers.delivered) {
                self.items += delivery.sessions.len();
                self.bytes += wire_bytes(&*delivery.item) * delivery.sessions.len();
                for session in delivery.sessions {
                    self.on_item(delivery.server, session, &delivery.item);
                }
            }
            self.servers.settle();
        }

        for (_, output) in std::mem::take(&mut self.servers.others) {
            match output {
                Output::Log(Severity::Info | Severity::Warn, _) => {}
                Output::Log(_, what) | Output::Damaged(what) | Output::Close(_, what) => {
                    self.errors.push(what);
                }
                _ => self.errors.push("something was cut off".into()),
            }
        }
    }

    fn on_item(&mut self, server: usize, session: SessionId, item: &Item) {
        let Some(progress) = self.progress.get_mut(session.0 as usize) else { return };
        match item {
            // Clients make no requests at the first server.
            Item::Welcome(_) if server > 0 => self.subscribe(server, session),
            Item::Done(_) => {
                progress.answers += 1;
                if progress.answers == ROOMS + 1 {
                    self.last = self.servers.now.time;
                }
            }
            Item::Fact(update) => {
                if let Some(mine) = ConversationsUpdate::read(update) {
                    progress.listed += mine.conversations.len();
                } else if let Some(users) = MembersUpdate::read(update) {
                    progress.full += usize::from(users.here as usize == ROOM_MEMBERS);
                }
            }
            Item::Refused(refused) => self.errors.push(format!("{refused:?}")),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cost_per_client_does_not_grow_with_client_count() {
        let [few, many] = [100, 1000].map(|clients| FailoverCost::measure(clients).unwrap());
        assert_eq!(few.holds_for(&many), Ok(()), "{few:?}, {many:?}");
    }
}

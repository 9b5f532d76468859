//! Fuzzes a replica with arbitrary peers and clients, on a disk that is sometimes slow.
//!
//! There are two peers and four clients. They send either raw bytes that decode as a frame, or
//! frames built from likely values: existing logs, the next sequence numbers and extreme numbers.
//! The replica must not panic, must keep its invariants after every step, and must send only what
//! others can decode.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::chat::features::{History, Open, Who};
use chatty_core::config::{Config, Limits};
use chatty_core::event::{Event, Retention};
use chatty_core::id::{
    AccountId, LinkId, Log, Mid, Origin, RequestId, RoomId, ServerId, ServerName, SessionId,
};
use chatty_core::io::{DiskHealth, Input as Happened, Output, Peer};
use chatty_core::kit::{self, Disk, Fsync, Server, WALL_MS};
use chatty_core::session::{
    Attach, Direct, Item, Level, Mode, Plain, Request, Send, ServerAddr, Target,
};
use chatty_core::store::LoadedState;
use chatty_core::vector::Vector;
use chatty_core::wire::frame::{Class, Frame, Ping, SERVER_MINOR};
use chatty_core::wire::{FRAME_BYTES_MAX, Wire};

use crate::input::Input;

mod frames;
mod requests;

/// The maximum number of steps in one run.
const STEPS: usize = 400;

/// A replica and its environment.
pub(crate) struct World {
    server: Server,
    config: Config,
    runs: u128,
    links: [Option<LinkId>; 2],
    last_link: u64,
    sessions: [Option<SessionId>; 4],
    /// How many events of each log the peers have sent, and the chain value there.
    announced: BTreeMap<Log, (u64, u64)>,
    /// The newest token that a client was given.
    token: Vec<u8>,
}

/// The names of this server and its two peers.
fn server_names() -> [ServerName; 3] {
    [1, 2, 3].map(kit::nth_name)
}

const fn peer_origin(nth: usize) -> Origin {
    Origin::at(WALL_MS, 50 + nth as u128)
}

pub(crate) fn run(bytes: &[u8]) {
    let mut input = Input::new(bytes);
    let (servers, me) = World::cluster();
    let mut world = World::new(servers, me, |config| {
        // Small limits let short inputs reach them.
        if input.byte() % 2 == 1 {
            config.limits = small();
        }
        config.timing.floor_period = Duration::from_secs(2);
        config.timing.marks_wait = Duration::from_secs(2);
        config.retention = Retention { age_ms: 0, messages: u64::from(input.byte() % 8) };
    });
    for _ in 0..STEPS {
        if input.is_empty() {
            break;
        }
        world.step(&mut input);
    }
}

fn small() -> Limits {
    Limits {
        buffer_events: 4,
        buffer_bytes: 1000,
        buffers_bytes: 1500,
        tail_events: 3,
        live_queue_bytes: 2000,
        session_queue_bytes: 1500,
        session_requests: 3,
        session_request_bytes: 2000,
        unsaved_bytes: 2000,
        range_window_bytes: 1000,
        recent_lines: 3,
        since_scan: 4,
        recent_mids: 2,
        attach_lag: 5,
        guest_burst: 3,
        accounts: 3,
        rooms: 3,
        rooms_founded: 2,
        conversations: 3,
        conversations_each: 2,
        sessions: 3,
        waiting_lines: 2,
        waiting_scan: 3,
        ..Limits::default()
    }
}

impl World {
    /// The three servers, and this one's name.
    pub(crate) fn cluster() -> (Vec<ServerAddr>, ServerName) {
        let [me, ..] = server_names();
        let server = |name: ServerName| ServerAddr { addr: format!("{name}:7"), name };
        (server_names().map(server).into(), me)
    }

    pub(crate) fn new(
        servers: Vec<ServerAddr>,
        me: ServerName,
        change: impl FnOnce(&mut Config),
    ) -> Self {
        Self::begin(servers, me, &LoadedState::default(), change)
    }

    pub(crate) fn begin(
        servers: Vec<ServerAddr>,
        server_name: ServerName,
        loaded: &LoadedState,
        change: impl FnOnce(&mut Config),
    ) -> Self {
        let mut config = kit::config(1, 3);
        config.me.slot = server_name;
        config.servers = servers;
        change(&mut config);
        let mut server = Server::new(config.clone(), loaded, 1);
        server.disk = Some(Disk::default());
        server.settles = false;
        Self {
            server,
            config,
            runs: 1,
            links: [None; 2],
            last_link: 0,
            sessions: [None; 4],
            announced: BTreeMap::new(),
            token: Vec::new(),
        }
    }

    /// Runs an ordinary scenario: peers link, a user sends a message, and time passes.
    pub(crate) fn run_basic_scenario(&mut self) {
        for nth in 0..2 {
            self.link_up(nth, peer_origin(nth), 1, DiskHealth::Sound);
            self.input(Happened::Frame(self.link(nth), Frame::Vector(frames::no_haves())));
        }
        self.session_up(0);
        self.attach(0, Vector::new());
        self.send_request(0, |request| {
            Request::from(Open { request, room: "lobby".into(), last: 10, mode: Mode::Join })
        });
        self.send_request(0, |request| {
            Request::Send(Send {
                request,
                to: Target::Room("lobby".into()),
                mid: Mid::at(WALL_MS, 1),
                text: "hello".into(),
                level: Level::Stored,
            })
        });
        self.send_request(0, |request| {
            let of = Target::Room("lobby".into());
            Request::from(History { request, of, before: None, limit: 50 })
        });
        self.send_request(0, |request| Request::from(Who { request, room: "lobby".into() }));
        self.send_request(0, |request| Request::Status(Plain { request }));
        for _ in 0..8 {
            self.advance(700);
        }
        self.input(Happened::Drain);
        let _ = self.server.replica.drain();
    }

    fn step(&mut self, input: &mut Input<'_>) {
        match input.byte() % 24 {
            0..=2 => {
                let kind = input.byte();
                let body = input.piece();
                if let Ok(frame) = Frame::decode(kind, body) {
                    let link = self.link(input.below(2));
                    self.input(Happened::Frame(link, frame));
                }
            }
            3..=9 => {
                let link = self.link(input.below(2));
                let frame = self.frame(input);
                self.input(Happened::Frame(link, frame));
            }
            10 => self.link_up_or_down(input),
            11..=12 => {
                let kind = input.byte();
                let body = input.piece();
                if let Ok(request) = Request::decode(kind, body) {
                    let session = self.session(input.below(4));
                    self.input(Happened::Request(session, request));
                }
            }
            13..=17 => {
                let session = self.session(input.below(4));
                let request = self.request(input);
                self.input(Happened::Request(session, request));
            }
            18 => {
                let nth = input.below(4);
                match self.sessions[nth].take() {
                    Some(session) => self.input(Happened::SessionDown(session)),
                    None => {
                        self.session_up(nth);
                        self.attach(nth, Vector::new());
                    }
                }
            }
            19 => self.advance(u64::from(input.byte()) * 20),
            20 => self.set_clock(input),
            21 => self.step_disk(input),
            22 => self.network(input),
            _ => self.operate(input),
        }
    }

    fn link(&self, nth: usize) -> LinkId {
        self.links[nth].unwrap_or(LinkId(u64::MAX))
    }

    fn session(&self, nth: usize) -> SessionId {
        self.sessions[nth].unwrap_or(SessionId(u64::MAX))
    }

    fn link_up_or_down(&mut self, input: &mut Input<'_>) {
        let nth = input.below(2);
        if let Some(link) = self.links[nth].take() {
            self.input(Happened::LinkDown(link));
            return;
        }
        let origin = match input.byte() % 4 {
            0 => self.config.me.origin,
            1 => Origin::at(WALL_MS, u128::from(input.byte())),
            _ => peer_origin(nth),
        };
        let disk_health =
            input.one(&[DiskHealth::Sound, DiskHealth::Lossy, DiskHealth::RolledBack]);
        self.link_up(nth, origin, u64::from(input.byte() % 3), disk_health);
    }

    fn link_up(&mut self, nth: usize, origin: Origin, generation: u64, disk_health: DiskHealth) {
        self.last_link += 1;
        let link = LinkId(self.last_link);
        self.links[nth] = Some(link);
        let server_name = server_names()[nth + 1].clone();
        let server = ServerId::new(10 * (nth as u128 + 1) + u128::from(generation));
        let minor = SERVER_MINOR;
        let peer =
            Peer { slot: server_name, generation, server, origin, standing: disk_health, minor };
        self.input(Happened::LinkUp(link, peer));
    }

    fn session_up(&mut self, nth: usize) {
        self.sessions[nth] = Some(self.server.session());
        self.check_outputs();
    }

    fn attach(&mut self, nth: usize, cursor: Vector) {
        let attach = Attach {
            minor: 0,
            token: self.token.clone(),
            nick: Some(["ann", "bob", "Ann", "cy"][nth].into()),
            cursor,
            rooms: Vec::new(),
            direct: Direct::Take,
        };
        self.input(Happened::Request(self.session(nth), Request::Attach(attach)));
    }

    fn send_request(&mut self, nth: usize, request: impl FnOnce(RequestId) -> Request) {
        let request = request(self.server.request());
        self.input(Happened::Request(self.session(nth), request));
    }

    fn set_clock(&mut self, input: &mut Input<'_>) {
        let wall_ms = self.server.now.wall_ms;
        let about = match input.byte() % 4 {
            0 => WALL_MS,
            1 => input.number(wall_ms),
            2 => wall_ms.saturating_add(3_600_000),
            _ => wall_ms.saturating_sub(3_600_000),
        };
        self.server.now.wall_ms = about;
        if input.byte().is_multiple_of(4) {
            let certified = Happened::Certificate(input.number(about), input.number(about));
            self.input(certified);
        }
        self.advance(0);
    }

    fn step_disk(&mut self, input: &mut Input<'_>) {
        match input.byte() % 5 {
            0 => self.server.fsync = Fsync::Immediate,
            1 => self.server.fsync = Fsync::Stuck,
            2 => {
                if let Some((token, _)) = self.server.writes.front() {
                    let failed = Happened::PersistFailed(*token, "no room".into());
                    self.input(failed);
                }
            }
            _ => {
                self.server.persist();
                self.server.read();
                self.server.run_until_idle();
                self.check_outputs();
            }
        }
    }

    fn network(&mut self, input: &mut Input<'_>) {
        let link = self.link(input.below(2));
        let happened = match input.byte() % 4 {
            0 => Happened::Wrote(link, Class::Live, input.byte().into()),
            1 => Happened::Wrote(link, Class::CatchUp, usize::MAX),
            2 => Happened::Hint(link),
            _ => Happened::Drained(self.session(input.below(4)), input.number(1000) as usize),
        };
        self.input(happened);
    }

    fn operate(&mut self, input: &mut Input<'_>) {
        match input.byte() % 8 {
            0 => self.input(Happened::Drain),
            1 => self.input(Happened::Resume),
            2 => self.input(Happened::Stop),
            3 => self.restart(),
            _ => {
                let ping = Ping { sent_micros: input.number(0), clock_ms: input.number(WALL_MS) };
                let link = self.link(input.below(2));
                let frame = if input.byte().is_multiple_of(2) {
                    Frame::Ping(ping)
                } else {
                    Frame::Pong(ping)
                };
                self.input(Happened::Frame(link, frame));
            }
        }
    }

    /// Restarts the replica from its disk.
    fn restart(&mut self) {
        self.runs += 1;
        let disk = self.server.disk.as_ref().expect("a disk");
        let held = disk.upto(Log::of(self.config.me.origin));
        if held > 0 {
            self.config.me.prev = Some((self.config.me.origin, held));
        }
        self.config.me.origin = Origin::at(WALL_MS, self.runs);
        self.server.restart(self.config.clone());
        self.links = [None; 2];
        self.sessions = [None; 4];
        self.server.run_until_idle();
        self.check_outputs();
    }

    fn advance(&mut self, ms: u64) {
        self.server.advance(Duration::from_millis(ms));
        self.check_outputs();
    }

    fn input(&mut self, happened: Happened) {
        self.server.input(happened);
        self.check_outputs();
    }

    /// Checks that all outputs decode, and forgets the connections that the server closed.
    fn check_outputs(&mut self) {
        let _ = self.server.replica.state();
        for (_, frame) in self.server.sent.drain(..) {
            let mut body = Vec::new();
            frame.encode_body(&mut body);
            assert!(body.len() < FRAME_BYTES_MAX, "a frame that nobody takes: {frame:?}");
            assert_eq!(Frame::decode(frame.kind(), &body).as_ref(), Ok(&*frame));
        }
        for (_, item, _) in self.server.delivered.drain(..) {
            let mut body = Vec::new();
            item.encode_body(&mut body);
            assert_eq!(Item::decode(item.kind(), &body).as_ref(), Ok(&*item));
            match &*item {
                Item::Welcome(welcome) => self.token = welcome.token.clone(),
                Item::Token(token) => self.token = token.token.clone(),
                _ => {}
            }
        }
        for output in self.server.others.drain(..) {
            match output {
                Output::Damaged(reason) => panic!("a sound disk is called damaged: {reason}"),
                Output::Close(link, _) => forget(&mut self.links, link),
                _ => {}
            }
        }
        self.server.closed.drain(..).for_each(|session| forget(&mut self.sessions, session));
    }

    /// Picks a log.
    fn log(&self, input: &mut Input<'_>) -> Log {
        match input.byte() % 8 {
            0 => Log::of(self.config.me.origin),
            1 => Log { shard: 1, ..Log::of(peer_origin(0)) },
            2 => Log::of(Origin::at(WALL_MS, u128::from(input.byte()))),
            3..=5 => Log::of(peer_origin(0)),
            _ => Log::of(peer_origin(1)),
        }
    }

    fn held(&self, log: Log) -> u64 {
        self.server.replica.broadcast().held().upto(log)
    }
}

fn forget<T: Copy + PartialEq>(all: &mut [Option<T>], gone: T) {
    all.iter_mut().filter(|held| **held == Some(gone)).for_each(|held| *held = None);
}

/// Picks an account.
fn account(input: &mut Input<'_>) -> AccountId {
    AccountId::new(u128::from(input.byte() % 4))
}

fn room(input: &mut Input<'_>) -> RoomId {
    match input.byte() % 4 {
        0 => RoomId::public("lobby"),
        1 => RoomId::public("den"),
        2 => RoomId::direct(AccountId::new(1), AccountId::new(2)),
        _ => RoomId::new(u128::from(input.byte())),
    }
}

fn mid(input: &mut Input<'_>) -> Mid {
    Mid::at(input.number(WALL_MS), u128::from(input.byte() % 4))
}

fn chain_of(events: &[Arc<Event>], before: u64) -> u64 {
    events.iter().fold(before, |chain, event| event.chain(chain))
}

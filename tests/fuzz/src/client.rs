//! Fuzzes the client with arbitrary server behaviour.
//!
//! Servers send either raw bytes that decode as an item, or items built from likely values: pending
//! requests, open rooms and extreme numbers. The client must not panic, and must send only requests
//! that a server can decode.

use std::sync::Arc;

use chatty_core::chat::features;
use chatty_core::client::{
    Client, ClientRequest, Command, Config, Conn, Input as Happened, Journal, Output, Ticket,
};
use chatty_core::event::{Event, Msg};
use chatty_core::id::{AccountId, ClusterId, Log, Mid, Origin, RequestId, RoomId, ServerName};
use chatty_core::session::{
    Code, Direct, Gap, Item, Level, Line, Mode, Moved, OpenedRoom, Page, Plain, Pong, Refused,
    Replicated, Request, RoomOpened, Sent, ServerAddr, Shown, Target, TokenBytes, Welcome,
};
use chatty_core::time::{Hlc, Key, Time};
use chatty_core::vector::Vector;
use chatty_core::wire::{FRAME_BYTES_MAX, Raw, Wire};

use crate::input::Input;

const CLOCK_MS: u64 = 1_700_000_000_000;
const ORIGIN: Origin = Origin::new(5);
/// The maximum number of steps in one run.
const STEPS: usize = 400;

struct World {
    client: Client,
    now: Time,
    conn: Option<Conn>,
    /// The previous dial.
    before: Option<Conn>,
    /// Its most recent requests, newest last.
    requests: Vec<Request>,
    stored: u64,
    tickets: u64,
}

pub(crate) fn run(bytes: &[u8]) {
    let mut input = Input::new(bytes);
    let server = |name: &str| ServerAddr {
        name: ServerName::new(name).expect("a name"),
        addr: format!("{name}:7"),
    };
    let config = Config {
        servers: vec![server("s1"), server("s2")],
        nick: Some("ann".into()),
        direct: Direct::Take,
        remembered: 4,
        journal: input.byte().is_multiple_of(2).then(Journal::default),
        ..Config::default()
    };
    let mut world = World {
        client: Client::new(config, 1),
        now: Time::from_micros(0),
        conn: None,
        before: None,
        requests: Vec::new(),
        stored: 0,
        tickets: 0,
    };
    world.pass(1);
    for _ in 0..STEPS {
        if input.is_empty() {
            break;
        }
        world.step(&mut input);
    }
}

impl World {
    fn step(&mut self, input: &mut Input<'_>) {
        match input.byte() % 16 {
            0..=1 => {
                let kind = input.byte();
                let body = input.piece();
                if let Ok(item) = Item::decode(kind, body) {
                    self.deliver(item);
                }
            }
            2..=9 => {
                let item = self.item(input);
                self.deliver(item);
            }
            10..=11 => self.command(input),
            12 => self.pass(u64::from(input.byte()) * 50),
            13 => self.connection(input),
            14 => self.give(Happened::Kept(self.stored)),
            _ => {
                let welcome = Item::Welcome(welcome(input));
                if let Some(conn) = self.conn {
                    self.give(Happened::Connected(conn));
                    self.deliver(welcome);
                }
            }
        }
    }

    fn connection(&mut self, input: &mut Input<'_>) {
        let what = input.byte();
        // An earlier dial may continue in parallel with the last one.
        let conn = if what < 128 { self.conn } else { self.before };
        let Some(conn) = conn else { return };
        let reason = String::from("gone");
        self.give(match what % 6 {
            0 => Happened::Disconnected(conn, reason),
            1 => Happened::Stranger(conn, reason),
            2 => Happened::Hint(conn),
            3 => Happened::Unkept(reason),
            4 => Happened::Heard(conn),
            _ => Happened::Connected(conn),
        });
    }

    fn command(&mut self, input: &mut Input<'_>) {
        self.tickets += 1;
        let ticket = Ticket(self.tickets);
        let room = || String::from("lobby");
        let request = |request| Command::Ask { ticket, ask: request };
        let command = match input.byte() % 8 {
            0..=2 => {
                let level = input.one(&[Level::Stored, Level::Replicated]);
                let to = input.one(&[
                    Target::Room(room()),
                    Target::Nick("bob".into()),
                    Target::Account(AccountId::new(2)),
                ]);
                Command::Send { ticket, to, text: "hello".into(), level }
            }
            3..=4 => request(ClientRequest::Open { room: room(), last: 5, mode: Mode::Join }),
            5 => {
                request(ClientRequest::History { of: Target::Room(room()), before: None, limit: 3 })
            }
            6 => request(ClientRequest::Status),
            _ => request(ClientRequest::Who { room: room() }),
        };
        self.give(Happened::Command(command));
    }

    fn request(&self, input: &mut Input<'_>) -> RequestId {
        let nth = input.below(4);
        let request = self.requests.iter().rev().nth(nth);
        request.map_or(RequestId(nth as u64), request_of)
    }

    fn mid(&self, input: &mut Input<'_>) -> Mid {
        let mut sends = self.requests.iter().rev().filter_map(|request| match request {
            Request::Send(send) => Some(send.mid),
            _ => None,
        });
        let nth = input.below(4);
        sends.nth(nth).unwrap_or(Mid::at(input.number(CLOCK_MS), 1))
    }

    fn line(&self, input: &mut Input<'_>) -> Line {
        let key = key(input);
        let text = String::from_utf8_lossy(input.piece()).into_owned();
        let body = chatty_core::event::Body::from(Msg { nick: "bob".into(), text });
        let event = Event {
            seq: key.seq,
            hlc: key.hlc,
            wall_ms: key.hlc.ms(),
            room: room(input),
            actor: AccountId::new(u128::from(input.byte() % 3)),
            mid: self.mid(input),
            kind: if input.byte().is_multiple_of(4) { input.byte().into() } else { body.kind() },
            body: body.encode(),
        };
        Line { origin: key.origin, event: Arc::new(event) }
    }

    fn item(&self, input: &mut Input<'_>) -> Item {
        let request = self.request(input);
        let messages =
            |input: &mut Input<'_>| (0..input.below(3)).map(|_| self.line(input)).collect();
        match input.byte() % 16 {
            0..=2 => Item::Sent(Sent {
                request,
                mid: self.mid(input),
                room: room(input),
                key: key(input),
                level: input.one(&[Level::Stored, Level::Replicated]),
                replicas: 2,
                to: input.byte().is_multiple_of(2).then_some(AccountId::new(2)),
            }),
            3 => {
                let mids = vec![(self.mid(input), input.byte().into())];
                Item::Replicated(Replicated { mids })
            }
            4..=6 => {
                let message = self.line(input);
                let late = input.byte().is_multiple_of(2);
                Item::Event(Shown { line: message, late })
            }
            7 => {
                let shown = Shown { line: self.line(input), late: false };
                Item::Moved(Moved { shown, from: key(input) })
            }
            8 => Item::RoomOpened(RoomOpened {
                request,
                room: opened(input),
                lines: messages(input),
                complete: true,
                unreachable: Vec::new(),
            }),
            9 => {
                let retry_ms = u32::try_from(input.number(5)).unwrap_or(u32::MAX);
                let codes = [Code::Busy, Code::Invalid, Code::NotReady, Code::Kicked, Code::BadMid];
                let code = input.one(&codes);
                let reason = String::from("no");
                Item::Refused(Refused { request, code, reason, retry_ms })
            }
            10 => Item::Done(Plain { request }),
            11 => Item::Gap(Gap { room: room(input), since: key(input), with: None }),
            12 => {
                let vector: Vector = [(Log::of(ORIGIN), input.number(1))].into_iter().collect();
                Item::Token(TokenBytes { token: vec![1], vector })
            }
            13 => Item::Pong(Pong { request, clock_ms: input.number(CLOCK_MS) }),
            _ => Item::Page(Page {
                request,
                lines: messages(input),
                more: input.byte().is_multiple_of(2),
                complete: true,
                unreachable: Vec::new(),
            }),
        }
    }

    fn deliver(&mut self, item: Item) {
        if let Some(conn) = self.conn {
            self.give(Happened::Item(conn, item));
        }
    }

    fn pass(&mut self, ms: u64) {
        self.now = Time::from_micros(self.now.as_micros() + ms * 1000);
        self.client.handle_timeout(self.now);
        self.drain();
    }

    fn give(&mut self, happened: Happened) {
        self.client.handle(self.now, happened);
        self.drain();
    }

    fn drain(&mut self) {
        while let Some(output) = self.client.poll_output() {
            match output {
                Output::Dial(conn, _) => self.before = self.conn.replace(conn),
                Output::Request(_, request) => {
                    let mut body = Vec::new();
                    request.encode_body(&mut body);
                    assert!(body.len() < FRAME_BYTES_MAX, "a request that nobody takes");
                    let read =
                        Request::decode(request.kind(), &body).and_then(features::validate_body);
                    assert_eq!(read.as_ref(), Ok(&request));
                    self.requests.push(request);
                    if self.requests.len() > 16 {
                        self.requests.remove(0);
                    }
                }
                Output::Hangup(conn) => {
                    self.conn.take_if(|held| *held == conn);
                }
                Output::Keep(nth, notes) => {
                    self.stored = nth;
                    assert!(notes.len() < 10_000);
                }
                Output::Emit(_) | Output::Tell(_) => {}
            }
        }
        let _ = (self.client.next_deadline(), self.client.outstanding(), self.client.servers());
    }
}

fn request_of(request: &Request) -> RequestId {
    match request {
        Request::Send(send) => send.request,
        // A feature request starts with its id.
        Request::Open(Raw(what))
        | Request::History(Raw(what))
        | Request::Who(Raw(what))
        | Request::Mark(Raw(what)) => postcard::from_bytes(what).unwrap_or(RequestId(0)),
        Request::Status(plain) | Request::Ping(plain) => plain.request,
        _ => RequestId(0),
    }
}

fn room(input: &mut Input<'_>) -> RoomId {
    match input.byte() % 3 {
        0 => RoomId::direct(AccountId::new(1), AccountId::new(2)),
        _ => RoomId::public("lobby"),
    }
}

fn key(input: &mut Input<'_>) -> Key {
    let hlc = Hlc::from_bits(input.number(Hlc::at_ms(CLOCK_MS).bits()));
    Key { hlc, origin: ORIGIN, seq: input.number(3) }
}

fn opened(input: &mut Input<'_>) -> OpenedRoom {
    let since = Hlc::from_bits(input.number(Hlc::at_ms(CLOCK_MS).bits()));
    OpenedRoom { id: room(input), name: "lobby".into(), since, topic: String::new() }
}

fn welcome(input: &mut Input<'_>) -> Welcome {
    Welcome {
        minor: 0,
        cluster: ClusterId::new(1),
        server: ServerName::new("s1").expect("a name"),
        origin: ORIGIN,
        servers: Vec::new(),
        account: AccountId::new(1),
        nick: "ann".into(),
        clock_ms: input.number(CLOCK_MS),
        token: vec![1],
        closed: Vec::new(),
        rooms: (0..input.below(2)).map(|_| opened(input)).collect(),
        stale: vec![(ORIGIN, input.number(2))],
    }
}

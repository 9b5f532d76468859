//! Tests a piped session against an in-process fake server that has a few rooms and echoes messages.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::BufMut as _;
use chatty_client::{Events, IdentityAt, Options};
use chatty_net::pki::SERVER_VALIDITY;
use chatty_net::{
    Accepted, Authority, Endpoint, FrameReader, FrameWriter, Identity, ServerEndpointConfig,
};
use chatty_protocol::event::{Body, Event, Msg, Retention};
use chatty_protocol::features::room::naming::FindRoom;
use chatty_protocol::features::{Close, Feature as _, Open, Topic};
use chatty_protocol::id::{ClusterId, Mid, Origin, RequestId, RoomId, ServerId, ServerName};
use chatty_protocol::kit;
use chatty_protocol::session::{
    Code, IDS_SINCE, Item, Line, OpenedRoom, Plain, Pong, Refused, Request, RoomInfo, RoomList,
    Sent, Shown, TopicIs, Welcome,
};
use chatty_protocol::time::Hlc;
use chatty_protocol::wire::Wire as _;
use tokio::task::JoinHandle;

use super::*;
use crate::output::clock::in_days;
use crate::piped::parser::parse;

const ANN: AccountId = AccountId::new(1);
const ROOM: RoomId = RoomId::new(7);
const OTHER: RoomId = RoomId::new(8);
/// A room that already has a message.
const GREETED: RoomId = RoomId::new(9);
const MS: u64 = 1_700_000_000_000;
/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Each room's ID and current name.
type Rooms = Vec<(RoomId, &'static str)>;

/// Ann's session and its server.
struct Fixture {
    session: Session,
    events: Events,
    rooms: Arc<Mutex<Rooms>>,
    server: JoinHandle<()>,
}

impl Fixture {
    async fn at(rooms: Rooms) -> Self {
        let authority = Authority::generate(ClusterId::new(1)).unwrap();
        let cluster = authority.cluster();
        let server_name = ServerName::new("s1").unwrap();
        let identity =
            Identity { cluster, slot: server_name, generation: 1, server: ServerId::new(1) };
        let endpoint = Endpoint::server(ServerEndpointConfig {
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            credentials: authority.issue_server(&identity, SERVER_VALIDITY).unwrap(),
            authority_pem: authority.cert_pem().to_owned(),
            reset_secret: [7; 32],
        });
        let endpoint = endpoint.unwrap();
        let address = endpoint.local_addr().unwrap();
        let rooms = Arc::new(Mutex::new(rooms));
        let server = tokio::spawn(serve(endpoint, rooms.clone()));
        let (session, events) = begin(&authority, address).await;
        session.chat.attached().await.unwrap();
        Self { session, events, rooms, server }
    }

    /// Executes a line and waits for all responses.
    async fn run(&mut self, line: &str) {
        self.session.execute(parse(line));
        let settled = async {
            while !self.session.is_idle() || self.session.unacknowledged() > 0 {
                tokio::select! { biased;
                    () = self.session.next_outcome() => {}
                    event = self.events.next() => {
                        self.session.on_event(event.unwrap());
                    }
                }
            }
        };
        tokio::time::timeout(TIMEOUT, settled).await.expect("an answer is missing");
    }

    /// All output so far.
    fn shown(&self) -> Vec<String> {
        let text =
            |line: &Vec<Span>| -> String { line.iter().map(|span| span.text.as_str()).collect() };
        self.session.output.iter().map(text).collect()
    }
}

/// Starts Ann's session with the one server at this address.
async fn begin(authority: &Authority, server: SocketAddr) -> (Session, Events) {
    let cluster = Cluster {
        id: None,
        authority: authority.fingerprint(),
        servers: vec![],
        seeds: vec![server.to_string()],
        folder: None,
    };
    let nick = Some("ann".into());
    let identity = IdentityAt::Nowhere;
    // The test times out before the client does.
    let timeout = TIMEOUT * 2;
    let options = Options { nick, identity, patience: timeout, ..Options::default() };
    let (chat, events) = Chat::start(&cluster, options).await.unwrap();
    (Session::new(chat, cluster), events)
}

/// Accepts one client and responds to its requests.
async fn serve(endpoint: Endpoint, rooms: Arc<Mutex<Rooms>>) {
    let Some(Accepted::Client { connection }) = endpoint.accept().await else {
        panic!("no client")
    };
    let (to, from) = connection.accept_bi().await.unwrap();
    let mut from = FrameReader::new(from);
    let mut to = FrameWriter::new(to);
    while let Ok(Some(frame)) = from.next().await {
        let request = Request::decode(frame.kind, &frame.body).unwrap();
        let items = answer(&rooms.lock().unwrap(), request);
        for item in items {
            let mut body = Vec::new();
            item.encode_body(&mut body);
            to.push(item.kind(), |to| to.put_slice(&body)).unwrap();
        }
        if to.flush().await.is_err() {
            return;
        }
    }
}

fn answer(rooms: &[(RoomId, &'static str)], request: Request) -> Vec<Item> {
    let find = |text: &str| {
        let (by_id, name) = id_and_name(text);
        let found = rooms.iter().find(|(id, now)| by_id.map_or(*now == name, |room| room == *id));
        let (id, name) = *found.unwrap();
        OpenedRoom { id, name: name.to_owned(), since: Hlc::default(), topic: String::new() }
    };
    match request {
        Request::Attach(_) => vec![Item::Welcome(welcome())],
        Request::Ping(Plain { request }) => vec![Item::Pong(Pong { request, clock_ms: MS })],
        Request::Open(open) => {
            let Open { request, room, .. } = kit::read(&open);
            let room = find(&room);
            let hello = || line(1, Mid::new(1), GREETED, "hello".into());
            let lines = (room.id == GREETED).then(hello).into_iter().collect();
            let complete = true;
            let unreachable = vec![];
            vec![Item::RoomOpened(RoomOpened { request, room, lines, complete, unreachable })]
        }
        Request::Close(close) => {
            let Close { request, .. } = kit::read(&close);
            vec![Item::Done(Plain { request })]
        }
        Request::Send(text) => {
            let Target::Room(room) = &text.to else { panic!("{text:?}") };
            let request = text.request;
            let mid = text.mid;
            let room = find(room).id;
            let message = line(request.0, mid, room, text.text);
            let key = message.key();
            let level = Level::Replicated;
            let sent = Sent { request, mid, room, key, level, replicas: 1, to: None };
            vec![Item::Event(Shown { line: message, late: false }), Item::Sent(sent)]
        }
        Request::Feature(feature) if feature.number == FindRoom::NUMBER => {
            // The name has a length prefix.
            let OpenedRoom { id, name, topic, .. } =
                find(std::str::from_utf8(&feature.what[1..]).unwrap());
            let participants = 1;
            let messages = 0;
            let keep = Retention::default();
            let rooms = vec![RoomInfo { id, name, topic, participants, messages, keep }];
            vec![Item::Rooms(RoomList { request: feature.request, rooms, more: false })]
        }
        Request::Feature(feature) => vec![unknown(feature.request)],
        Request::Topic(topic) => {
            let Topic { request, room, .. } = kit::read(&topic);
            let OpenedRoom { name, topic, .. } = find(&room);
            vec![Item::TopicIs(TopicIs { request, room: name, topic })]
        }
        _ => vec![],
    }
}

fn unknown(request: RequestId) -> Item {
    Item::Refused(Refused { request, code: Code::Unknown, reason: String::new(), retry_ms: 0 })
}

fn welcome() -> Welcome {
    Welcome {
        minor: IDS_SINCE,
        cluster: ClusterId::new(1),
        server: ServerName::new("s1").unwrap(),
        origin: Origin::new(1),
        servers: vec![],
        account: ANN,
        nick: "ann".into(),
        clock_ms: MS,
        token: vec![1],
        closed: vec![],
        rooms: vec![],
        stale: vec![],
    }
}

fn line(seq: u64, mid: Mid, room: RoomId, text: String) -> Line {
    let body = Body::from(Msg { nick: "ann".into(), text });
    let event = Event {
        seq,
        hlc: Hlc::at_ms(MS + seq),
        wall_ms: MS,
        room,
        actor: ANN,
        mid,
        kind: body.kind(),
        body: body.encode(),
    };
    Line { origin: Origin::new(1), event: Arc::new(event) }
}

#[tokio::test]
async fn join_goes_to_the_room_that_has_the_name_now() {
    let mut ann = Fixture::at(vec![(ROOM, "tea")]).await;
    ann.run("/join tea").await;
    *ann.rooms.lock().unwrap() = vec![(ROOM, "soup"), (OTHER, "tea")];
    ann.run("/join tea").await;
    assert!(ann.session.conversations.is_active(OTHER));
    ann.run("/join soup").await;
    assert!(ann.session.conversations.is_active(ROOM));
}

#[tokio::test]
async fn joining_an_open_room_by_its_new_name_repeats_nothing() {
    let mut ann = Fixture::at(vec![(GREETED, "tea")]).await;
    ann.run("/join tea").await;
    *ann.rooms.lock().unwrap() = vec![(GREETED, "soup")];
    ann.run("/join soup").await;
    let shown = ann.shown();
    assert!(shown[0].ends_with("ann: hello"), "{shown:?}");
    assert_eq!(shown[1..], ["· you are in tea"]);
}

#[tokio::test]
async fn joining_an_open_room_by_its_old_name_repeats_nothing() {
    let mut ann = Fixture::at(vec![(ROOM, "tea"), (OTHER, "lobby")]).await;
    for line in ["/join tea", "/join lobby"] {
        ann.run(line).await;
    }
    // The old name still leads to the room.
    *ann.rooms.lock().unwrap() = vec![(ROOM, "soup"), (ROOM, "tea")];
    ann.run("/join tea").await;
    assert!(ann.session.conversations.is_active(ROOM));
    assert_eq!(ann.shown(), ["· you are in tea", "· you are in lobby"]);
}

#[tokio::test]
async fn input_pauses_until_servers_acknowledge() {
    let mut ann = Fixture::at(vec![(ROOM, "tea")]).await;
    ann.run("/join tea").await;
    let mut sent = 0;
    while ann.session.accepts_input() && sent < 2 * UNACKNOWLEDGED_MAX {
        ann.session.execute(parse("hello"));
        sent += 1;
    }
    assert_eq!(sent, UNACKNOWLEDGED_MAX);
    ann.run("and one").await;
    assert!(ann.session.accepts_input());
}

#[tokio::test]
async fn a_room_can_be_left_by_its_new_name() {
    let mut ann = Fixture::at(vec![(ROOM, "tea")]).await;
    ann.run("/join tea").await;
    *ann.rooms.lock().unwrap() = vec![(ROOM, "soup")];
    ann.run("/leave soup").await;
    assert!(ann.session.conversations.target().is_err());
}

#[tokio::test]
async fn a_room_can_be_rejoined_after_leaving() {
    let mut ann = Fixture::at(vec![(ROOM, "tea")]).await;
    for line in ["/join tea", "/leave"] {
        ann.run(line).await;
    }
    ann.run("/join tea").await;
    assert!(ann.session.conversations.is_open(ROOM) && ann.session.conversations.is_active(ROOM));
}

#[tokio::test]
async fn switching_rooms_does_not_wait_for_a_dead_server() {
    let mut ann = Fixture::at(vec![(ROOM, "tea")]).await;
    ann.run("/join tea").await;
    ann.server.abort();
    ann.run("/join tea").await;
    assert!(ann.session.conversations.is_active(ROOM));
}

#[tokio::test]
async fn expiry_uses_the_servers_clock() {
    let ann = Fixture::at(vec![]).await;
    let until_ms = in_days(&ann.session.chat, 3).await.unwrap();
    assert_eq!((until_ms - MS) / 86_400_000, 3);
}

#[tokio::test]
async fn a_message_to_a_renamed_room_is_printed_once() {
    let mut ann = Fixture::at(vec![(ROOM, "soup")]).await;
    ann.run("/join soup").await;
    ann.run("hello").await;
    let shown = ann.shown();
    assert_eq!(shown.iter().filter(|line| line.ends_with("ann: hello")).count(), 1, "{shown:?}");
}

//! A model cluster that is faithful wherever a client can tell. Every server has its own log and
//! receives the others' in order. A message may be stored while its acknowledgement is lost. The
//! client may leave any server at any moment. A server replays, room by room, what the cursor does
//! not cover.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;
use crate::wire::session::{Attach, Opened};

const SERVERS: usize = 3;

/// What happens next in a random history.
#[derive(Clone, Debug)]
enum Step {
    /// The application sends a message.
    Submit,
    /// Another user sends a message at this server.
    Other(usize),
    /// The first server fetches what it lacks of the second one's log.
    Sync(usize, usize),
    /// The attached server handles this many of the client's requests.
    Serve(usize),
    /// The attached server sends a token.
    Token,
    /// The connection breaks: requests and items in flight are lost.
    Break,
    /// Entries are queued for too long and dropped.
    Gap,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => Just(Step::Submit),
        3 => (0..SERVERS).prop_map(Step::Other),
        4 => (0..SERVERS, 0..SERVERS).prop_map(|(a, b)| Step::Sync(a, b)),
        4 => (1..6usize).prop_map(Step::Serve),
        2 => Just(Step::Token),
        2 => Just(Step::Break),
        1 => Just(Step::Gap),
    ]
}

#[derive(Default)]
struct Server {
    /// What it holds of each log.
    logs: BTreeMap<u128, Vec<Line>>,
    mids: BTreeSet<Mid>,
}

impl Server {
    fn vector(&self) -> Vector {
        let entry = |(origin, entries): (&u128, &Vec<Line>)| {
            (Log::of(Origin::new(*origin)), entries.len() as u64)
        };
        self.logs.iter().map(entry).collect()
    }

    fn timeline(&self) -> Vec<Line> {
        let mut entries: Vec<_> = self.logs.values().flatten().cloned().collect();
        entries.sort_by_key(Line::key);
        let mut seen = BTreeSet::new();
        entries.retain(|entry| seen.insert(entry.event.mid));
        entries
    }
}

struct World {
    client: Client,
    servers: Vec<Server>,
    clock: u64,
    attached: Option<(Conn, usize)>,
    requests: std::collections::VecDeque<Request>,
    sent_count: u64,
    others: u64,
    /// The entries delivered to the client, in order.
    delivered: Vec<Line>,
}

impl World {
    fn new() -> Self {
        let mut world = Self {
            client: Client::new(config(), 5),
            servers: (0..SERVERS).map(|_| Server::default()).collect(),
            clock: 0,
            attached: None,
            requests: Default::default(),
            sent_count: 0,
            others: 0,
            delivered: Vec::new(),
        };
        world.advance();
        let open = ClientRequest::Open { room: "lobby".into(), last: 10, mode: Mode::Watch };
        submit(&mut world.client, world.clock, 0, open);
        world.drain();
        world.serve(10);
        world
    }

    /// Advances the clock enough for every backoff, but not for a silence timeout.
    fn advance(&mut self) {
        self.clock += 200;
        if let Some((conn, _)) = self.attached {
            self.client.handle(at(self.clock), Input::Heard(conn));
        }
        self.client.handle_timeout(at(self.clock));
        self.drain();
    }

    fn drain(&mut self) {
        while let Some(output) = self.client.poll_output() {
            match output {
                Output::Dial(conn, addr) => {
                    let server = ["s1:1", "s2:1", "s3:1"].iter().position(|a| *a == addr).unwrap();
                    self.attached = Some((conn, server));
                    self.requests.clear();
                    self.client.handle(at(self.clock), Input::Connected(conn));
                }
                Output::Request(conn, Request::Attach(attach)) => self.attach(conn, &attach),
                Output::Request(_, request) => self.requests.push_back(request),
                Output::Hangup(_) => self.attached = None,
                Output::Emit(ClientEvent::Line { line: entry, .. }) => self.delivered.push(entry),
                Output::Keep(..) | Output::Emit(_) | Output::Tell(_) => {}
            }
        }
    }

    fn item(&mut self, item: Item) {
        if let Some((conn, _)) = self.attached {
            self.client.handle(at(self.clock), Input::Item(conn, item));
            self.drain();
        }
    }

    fn attach(&mut self, conn: Conn, attach: &Attach) {
        let Some((_, server)) = self.attached else { return };
        let rooms = if attach.rooms.is_empty() { vec![] } else { vec![lobby()] };
        assert!(attach.rooms.iter().all(|Opened { room, .. }| room == "lobby"));
        let welcome = Welcome {
            rooms: rooms.clone(),
            clock_ms: CLOCK_MS + self.clock,
            ..welcome(["s1", "s2", "s3"][server])
        };
        let missed: Vec<_> = self.servers[server]
            .timeline()
            .into_iter()
            .filter(|key| !rooms.is_empty() && !attach.cursor.covers(key.key().event()))
            .collect();
        self.client.handle(at(self.clock), Input::Item(conn, Item::Welcome(welcome)));
        for key in missed {
            self.client.handle(at(self.clock), Input::Item(conn, shown(&key)));
        }
    }

    fn append(&mut self, server: usize, mid: Mid, actor: AccountId, text: &str) -> Line {
        self.clock += 1;
        let origin = server as u128 + 1;
        self.servers[server].mids.insert(mid);
        let log = self.servers[server].logs.entry(origin).or_default();
        let mut event =
            (*timeline_entry(origin, log.len() as u64 + 1, self.clock, text).event).clone();
        event.mid = mid;
        event.actor = actor;
        let entry = Line { origin: Origin::new(origin), event: Arc::new(event) };
        log.push(entry.clone());
        entry
    }

    /// Delivers a server's newly received entries to its session.
    fn deliver(&mut self, server: usize, entries: Vec<Line>) {
        if self.attached.is_some_and(|(_, at)| at == server) {
            for entry in entries {
                self.item(shown(&entry));
            }
        }
    }

    fn serve(&mut self, count: usize) {
        for _ in 0..count {
            let (Some((_, server)), Some(request)) = (self.attached, self.requests.pop_front())
            else {
                return;
            };
            match request {
                Request::Open(open) => {
                    let open: Open = read(&open);
                    let mut entries = self.servers[server].timeline();
                    entries.drain(..entries.len().saturating_sub(10));
                    let request = open.request;
                    let room = lobby();
                    self.item(Item::RoomOpened(RoomOpened {
                        request,
                        room,
                        lines: entries,
                        complete: true,
                        unreachable: vec![],
                    }));
                }
                Request::Send(send) => {
                    if !self.servers[server].mids.contains(&send.mid) {
                        let entry = self.append(server, send.mid, ME, &send.text);
                        self.deliver(server, vec![entry]);
                    }
                    self.item(sent(&send, Level::Stored));
                }
                Request::History(history) => {
                    let history: History = read(&history);
                    let mut entries = self.servers[server].timeline();
                    entries
                        .retain(|entry| history.before.is_none_or(|before| entry.key() < before));
                    let skip = entries.len().saturating_sub(3);
                    entries.drain(..skip);
                    let request = history.request;
                    let more = skip > 0;
                    let unreachable = vec![];
                    self.item(Item::Page(Page {
                        request,
                        lines: entries,
                        more,
                        complete: true,
                        unreachable,
                    }));
                }
                _ => {}
            }
        }
    }

    fn sync(&mut self, to: usize, from: usize) {
        if to == from {
            return;
        }
        for (origin, entries) in self.servers[from].logs.clone() {
            let server = &mut self.servers[to];
            let have = server.logs.get(&origin).map_or(0, Vec::len);
            let Some(fresh) = entries.get(have..).filter(|fresh| !fresh.is_empty()) else {
                continue;
            };
            server.logs.entry(origin).or_default().extend_from_slice(fresh);
            server.mids.extend(fresh.iter().map(|entry| entry.event.mid));
            self.deliver(to, fresh.to_vec());
        }
    }

    fn step(&mut self, step: Step) {
        match step {
            Step::Submit => {
                self.sent_count += 1;
                let ticket = Ticket(self.sent_count);
                let to = Target::Room("lobby".into());
                let text = self.sent_count.to_string();
                let level = Level::Stored;
                let send = Command::Send { ticket, to, text, level };
                self.client.handle(at(self.clock), Input::Command(send));
                self.drain();
            }
            Step::Other(server) => {
                self.others += 1;
                let mid = Mid::new(self.others.into());
                let entry = self.append(server, mid, AccountId::new(8), "other");
                self.deliver(server, vec![entry]);
            }
            Step::Sync(to, from) => self.sync(to, from),
            Step::Serve(count) => self.serve(count),
            Step::Token => {
                if let Some((_, server)) = self.attached {
                    let token = vec![2];
                    let vector = self.servers[server].vector();
                    self.item(Item::Token(TokenBytes { token, vector }));
                }
            }
            Step::Break => {
                if let Some((conn, _)) = self.attached.take() {
                    self.requests.clear();
                    let gone = Input::Disconnected(conn, "broken".into());
                    self.client.handle(at(self.clock), gone);
                    self.drain();
                    self.advance();
                }
            }
            Step::Gap => {
                // Append an entry without delivering it, then report the gap.
                let Some((_, server)) = self.attached else { return };
                let open = self.client.room_name(RoomId::public("lobby")).is_some();
                self.others += 1;
                let mid = Mid::new(self.others.into());
                self.append(server, mid, AccountId::new(8), "dropped");
                if open {
                    self.item(Item::Gap(Gap {
                        room: RoomId::public("lobby"),
                        since: Key::MIN,
                        with: None,
                    }));
                }
            }
        }
    }

    /// Ends all faults, so that everything reaches every server and the client.
    fn heal(&mut self) {
        for _ in 0..10 {
            self.advance();
            for (to, from) in (0..SERVERS).flat_map(|to| (0..SERVERS).map(move |f| (to, f))) {
                self.sync(to, from);
            }
            self.serve(1000);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    /// After healing, the client has received every message exactly once, and its own are in the
    /// timeline in submission order.
    #[test]
    fn nothing_is_lost_duplicated_or_reordered(steps in prop::collection::vec(step(), 0..80)) {
        let mut world = World::new();
        for step in steps {
            world.step(step);
        }
        world.heal();
        let reported: Vec<_> = world.delivered.iter().map(|entry| entry.event.mid).collect();
        let set: BTreeSet<_> = reported.iter().copied().collect();
        prop_assert_eq!(reported.len(), set.len(), "told twice");
        let timeline = world.servers[0].timeline();
        let all: BTreeSet<_> = timeline.iter().map(|entry| entry.event.mid).collect();
        prop_assert_eq!(&set, &all, "lost");
        let mut own: Vec<_> = timeline.iter().filter(|entry| entry.event.actor == ME).collect();
        prop_assert_eq!(own.len() as u64, world.sent_count);
        own.sort_by_key(|entry| entry.event.mid);
        let texts: Vec<u64> = own.iter().map(|entry| {
            let Some(Body::Msg(msg)) = entry.event.body() else { panic!("no message") };
            msg.text.parse().unwrap()
        }).collect();
        prop_assert!(texts.is_sorted(), "ids rise in the order of saying: {texts:?}");
        prop_assert_eq!(world.client.outstanding().0, 0);
    }
}

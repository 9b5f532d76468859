//! The test harness: one server, with simulated clients and peers.

use std::sync::Arc;
use std::time::Duration;

use crate::chat::features::text_code::TextCode;
use crate::chat::features::{Feature, Open};
use crate::config::{Config, Limits};
use crate::io::Input;
use crate::kit::{self, Disk};
use crate::store::{LoadedState, Rows};
use crate::types::event::{Body, CHAIN_START, Event};
use crate::types::id::{AccountId, LinkId, Log, Mid, RequestId, RoomId, SessionId};
use crate::types::time::Hlc;
use crate::types::vector::Vector;
use crate::wire::frame::{Events, Frame, Have, Haves};
use crate::wire::session::{
    Attach, Code, Direct, Item, Level, Mode, Opened, Refused, Request, Send, Status, Target,
    Welcome,
};

pub(crate) use crate::kit::{Fsync, Server as World, WALL_MS, peer};

/// An item sent to a session, with its cost.
pub(crate) type Delivery = (SessionId, Arc<Item>, usize);

/// One of this many servers, with a disk that responds.
pub(crate) fn with_disk(limits: Limits, servers: usize) -> World {
    let mut world = world_of(limits, servers, &LoadedState::default());
    world.disk = Some(Disk::default());
    world
}

pub(crate) fn world(limits: Limits) -> World {
    world_of(limits, 1, &LoadedState::default())
}

/// One of several servers, with this disk content. The test plays the others.
pub(crate) fn world_of(limits: Limits, servers: usize, loaded: &LoadedState) -> World {
    world_as(1, limits, servers, loaded)
}

/// The `me`-th of several servers.
pub(crate) fn world_as(me: u8, limits: Limits, servers: usize, loaded: &LoadedState) -> World {
    let config = Config { limits, ..kit::config(me, u8::try_from(servers).unwrap()) };
    // Each server generates different IDs.
    World::new(config, loaded, me.into())
}

impl World {
    /// Sets the delay before read markers are written.
    pub(crate) fn writes_marks_after(&mut self, ms: u64) {
        let config = Arc::make_mut(&mut self.replica.node.config);
        config.timing.marks_wait = Duration::from_millis(ms);
    }

    /// Links server `n`, which holds no events.
    pub(crate) fn link(&mut self, n: u8) {
        let link = LinkId(n.into());
        self.input(Input::LinkUp(link, peer(n)));
        self.input(Input::Frame(link, Frame::Vector(Haves { haves: Vec::new() })));
    }

    /// Server `n` reports having all of this server's events except the last `but`.
    pub(crate) fn has(&mut self, n: u8, but: usize) {
        let log = Log::of(self.replica.node.config.me.origin);
        let entries = &self.disk.as_ref().unwrap().logs[&log];
        let last = &entries[entries.len() - 1 - but];
        let have = Have { log, upto: last.event.seq, chain: last.chain };
        self.input(Input::Frame(LinkId(n.into()), Frame::Have(Haves { haves: vec![have] })));
    }

    /// Server 2 pushes the first events of its log.
    pub(crate) fn receive_events(&mut self, events: impl IntoIterator<Item = Event>) {
        let events: Vec<Arc<Event>> = events.into_iter().map(Arc::new).collect();
        let chain = events.iter().fold(CHAIN_START, |chain, event| event.chain(chain));
        let events = Events { log: Log::of(peer(2).origin), base: 1, hops: 0, events, chain };
        self.input(Input::Frame(LinkId(2), Frame::Events(events)));
    }

    /// Completes all pending writes.
    pub(crate) fn persist_all(&mut self) {
        while self.persist() {
            self.run_until_idle();
        }
    }

    pub(crate) fn read_done(&mut self, rows: Rows) {
        let (token, _) = self.reads.pop_front().unwrap();
        self.input(Input::ReadDone(token, rows));
    }

    /// Advances time, firing every timer.
    pub(crate) fn pass_ms(&mut self, ms: u64) {
        let end = self.now.time + Duration::from_millis(ms);
        while let Some(at) = self.replica.next_deadline().filter(|at| *at <= end) {
            self.advance(at.since(self.now.time));
        }
        self.now = kit::later(self.now, end.since(self.now.time));
    }

    /// Opens a session and sends the attach. Its disk reads stay pending.
    pub(crate) fn attach(&mut self, attach: Attach) -> SessionId {
        let id = self.session();
        self.input(Input::Request(id, Request::Attach(attach)));
        id
    }

    pub(crate) fn guest(&mut self, nick: &str) -> (SessionId, Welcome) {
        let id = self.attach(guest(nick));
        let welcome = self.welcome(id);
        (id, welcome)
    }

    pub(crate) fn welcome(&mut self, id: SessionId) -> Welcome {
        let received = self.take(id);
        let Some(Item::Welcome(welcome)) = received.first().map(|item| &**item) else {
            panic!("no welcome: {received:?}")
        };
        welcome.clone()
    }

    /// Reattaches with the account from a welcome.
    pub(crate) fn again(&mut self, welcome: &Welcome, rooms: Vec<Opened>) -> SessionId {
        self.attach(Attach { token: welcome.token.clone(), rooms, nick: None, ..guest("x") })
    }

    /// Sends a request. `take` returns the responses.
    pub(crate) fn submit(&mut self, id: SessionId, request: Request) {
        self.input(Input::Request(id, request));
    }

    pub(crate) fn open(&mut self, id: SessionId, room: &str, mode: Mode) -> Vec<Arc<Item>> {
        let request = self.request();
        self.submit(id, Request::from(Open { request, room: room.into(), last: 0, mode }));
        self.take(id)
    }

    pub(crate) fn send_message(
        &mut self,
        id: SessionId,
        to: Target,
        mid: u128,
        text: &str,
    ) -> RequestId {
        let request = self.request();
        let mid = Mid::at(self.now.wall_ms, mid);
        let text = text.into();
        self.submit(id, Request::Send(Send { request, to, mid, text, level: Level::Stored }));
        request
    }

    /// Drains and returns what a session has received since the last call.
    pub(crate) fn take(&mut self, id: SessionId) -> Vec<Arc<Item>> {
        let mut items = self.take_with_codes(id);
        items.retain(|item| !is_text_code(item));
        items
    }

    /// Like [`Self::take`], with the updates that give the codes of texts.
    pub(crate) fn take_with_codes(&mut self, id: SessionId) -> Vec<Arc<Item>> {
        let (mine, others) =
            std::mem::take(&mut self.delivered).into_iter().partition(|t| t.0 == id);
        self.delivered = others;
        let mine: Vec<Delivery> = mine;
        let bytes = mine.iter().map(|(.., cost)| cost).sum();
        self.input(Input::Drained(id, bytes));
        mine.into_iter().map(|(_, item, _)| item).collect()
    }

    pub(crate) fn status(&mut self, id: SessionId) -> Status {
        let request = self.request();
        self.submit(id, Request::Status(crate::wire::session::Plain { request }));
        let received = self.take(id);
        let Some(Item::Status(status)) = received.first().map(|item| &**item) else {
            panic!("no status: {received:?}")
        };
        status.clone()
    }
}

pub(crate) fn guest(nick: &str) -> Attach {
    Attach {
        minor: 0,
        token: Vec::new(),
        nick: Some(nick.into()),
        cursor: Vector::new(),
        rooms: Vec::new(),
        direct: Direct::Take,
    }
}

/// An event in the lobby at this time, as the first of a log.
pub(crate) fn first_event(ms: u64, actor: AccountId, body: impl Into<Body>) -> Event {
    let body = body.into();
    let room = RoomId::public("lobby");
    let mid = Mid::at(WALL_MS, 1);
    let kind = body.kind();
    let body = body.encode();
    Event { seq: 1, hlc: Hlc::at_ms(ms), wall_ms: ms, room, actor, mid, kind, body }
}

/// A feature request that uses this number as both its request ID and its change ID.
pub(crate) fn numbered_request<F: Feature>(number: u64, feature: &F) -> Request {
    kit::feature_request(RequestId(number), Mid::at(WALL_MS, number.into()), feature)
}

pub(crate) fn room(name: &str) -> Target {
    Target::Room(name.into())
}

pub(crate) const fn account(account: AccountId) -> Target {
    Target::Account(account)
}

/// The request IDs of the acknowledgements among these items.
pub(crate) fn acknowledged(items: &[Arc<Item>]) -> Vec<RequestId> {
    let sent = |item: &Arc<Item>| match &**item {
        Item::Sent(sent) => Some(sent.request),
        _ => None,
    };
    items.iter().filter_map(sent).collect()
}

/// The refusals among items.
pub(crate) fn refused(items: &[Arc<Item>]) -> Vec<(RequestId, Code)> {
    let refused = |item: &Arc<Item>| match &**item {
        Item::Refused(Refused { request, code, .. }) => Some((*request, *code)),
        _ => None,
    };
    items.iter().filter_map(refused).collect()
}

pub(crate) fn is_text_code(item: &Item) -> bool {
    matches!(item, Item::Fact(update) if update.number == <TextCode as crate::chat::features::FeatureUpdate>::NUMBER)
}

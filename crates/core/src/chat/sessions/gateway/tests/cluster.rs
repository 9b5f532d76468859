//! Three servers whose gateway sessions' items are rendered as text.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::chat::features::account::gateway::{Quit, StartGateway, Synchronize};
use crate::chat::features::members::activity::{RoomEntered, UserChange, UserChanged};
use crate::chat::features::members::lookup::Privileges;
use crate::chat::features::members::profile::Profile;
use crate::chat::features::{Feature, FeatureUpdate, Nick, Open};
use crate::chat::state::ReplicatedState;
use crate::chat::tests::transcript::show;
use crate::chat::tests::world::guest;
use crate::io::{ClientSource, GuestPolicy, Input, Output};
use crate::kit::{self, Disk, Servers};
use crate::types::event::Body;
use crate::types::id::{Mid, RequestId, SessionId};
use crate::wire::session::{
    Attach, CLIENT_MINOR, Item, Level, Mode, Refused, Request, Send, Target, Welcome,
};

/// A server's index, and a session on it.
pub(super) type Client = (usize, SessionId);

pub(super) struct Cluster {
    pub(super) servers: Servers,
    /// Where the next clients connect from.
    pub(super) source: ClientSource,
    last_id: u64,
    received: Vec<(SessionId, Arc<Item>)>,
}

fn sign(privileges: Privileges) -> &'static str {
    if privileges.moderator { "@" } else { "" }
}

fn describe_change(UserChanged { user, change, is_neighbor }: UserChanged) -> String {
    let message = match change {
        UserChange::Joined(_, privileges) => format!("joined{}", sign(privileges)),
        UserChange::Left(_, reason) => format!("left: {reason}"),
        UserChange::Quit(reason) => format!("quit: {reason}"),
        UserChange::Renamed(before) => format!("was {before}"),
        UserChange::Away => format!("away: {:?}", user.away),
        UserChange::RealName => format!("is {}", user.profile.real_name),
        other => format!("{other:?}"),
    };
    format!("{}{} {message}", if is_neighbor { "" } else { "watched " }, user.nick)
}

/// What a gateway would show of an item.
fn describe(item: &Arc<Item>) -> Option<String> {
    match &**item {
        Item::Fact(update) => UserChanged::read(update).map(describe_change).or_else(|| {
            let RoomEntered { name, members, .. } = RoomEntered::read(update)?;
            let members = members.iter().map(|(user, it)| format!("{}{}", sign(*it), user.nick));
            let mut members: Vec<_> = members.collect();
            members.sort();
            Some(format!("entered {name}: {}", members.join(" ")))
        }),
        Item::Event(shown) => {
            let body = shown.line.event.body()?;
            matches!(body, Body::Msg(_) | Body::Direct(_) | Body::Kick(_)).then(|| show(item))
        }
        Item::Refused(refused) => Some(format!("refused: {}", refused.reason)),
        Item::RoomClosed(_) => Some(show(item)),
        _ => None,
    }
}

impl Cluster {
    pub(super) fn new() -> Self {
        let configs = (1..=3).map(|n| kit::config(n, 3)).collect();
        Self::of(Servers::new(configs, &Disk::default()))
    }

    pub(super) fn of(mut servers: Servers) -> Self {
        servers.link_all();
        let source = ClientSource { guests: GuestPolicy::Allowed, from: None };
        let mut cluster = Self { servers, source, last_id: 0, received: Vec::new() };
        cluster.pass_ms(1500);
        cluster
    }

    pub(super) fn set_address(&mut self, last_byte: u8) {
        self.source.from = Some(IpAddr::from([192, 0, 2, last_byte]));
    }

    pub(super) fn state(&self, server: usize) -> &ReplicatedState {
        &self.servers.replicas[server].as_ref().unwrap().chat.state
    }

    /// Processes everything that is in flight, and disconnects the sessions that were closed.
    pub(super) fn settle(&mut self) {
        self.servers.settle();
        for (server, output) in std::mem::take(&mut self.servers.others) {
            if let Output::CloseSession(id) = output {
                self.servers.input(server, Input::SessionDown(id));
            }
        }
        self.servers.settle();
        for delivered in self.servers.delivered.drain(..) {
            self.received.extend(delivered.sessions.iter().map(|id| (*id, delivered.item.clone())));
        }
        self.servers.replicas.iter().flatten().for_each(|replica| replica.assert_invariants());
    }

    pub(super) fn pass_ms(&mut self, ms: u64) {
        for _ in 0..ms / 100 {
            self.servers.advance(Duration::from_millis(100));
        }
        self.settle();
    }

    /// Sends a request without processing its effects.
    pub(super) fn post(&mut self, client: Client, make: impl FnOnce(RequestId, Mid) -> Request) {
        let (server, id) = client;
        self.last_id += 1;
        let mid = Mid::at(self.servers.now.wall_ms, self.last_id.into());
        self.servers.input(server, Input::Request(id, make(RequestId(self.last_id), mid)));
    }

    pub(super) fn request(&mut self, client: Client, make: impl FnOnce(RequestId, Mid) -> Request) {
        self.post(client, make);
        self.settle();
    }

    pub(super) fn submit(&mut self, client: Client, feature: &impl Feature) {
        self.request(client, |request, mid| kit::feature_request(request, mid, feature));
    }

    pub(super) fn connect(&mut self, server: usize) -> Client {
        self.last_id += 1;
        let id = SessionId(self.last_id);
        self.servers.input(server, Input::SessionUp(id));
        self.servers.input(server, Input::ClientSource(id, self.source));
        (server, id)
    }

    /// Starts a gateway session and sends its attach, without processing the effects.
    pub(super) fn start(&mut self, server: usize, nick: Option<&str>, token: &[u8]) -> Client {
        let client = self.connect(server);
        let start = StartGateway {
            profile: Profile::default(),
            device: "IRC".into(),
            fetches_history: true,
        };
        self.post(client, |request, mid| kit::feature_request(request, mid, &start));
        let nick = nick.map(str::to_owned);
        let token = token.to_vec();
        let attach = Attach { minor: CLIENT_MINOR, nick, token, ..guest("") };
        self.post(client, |_, _| Request::Attach(attach));
        client
    }

    /// The response to a session's attach.
    pub(super) fn outcome(&mut self, client: Client) -> Result<Welcome, Refused> {
        let (_, id) = client;
        self.settle();
        let items = self.received.iter().filter(|(of, _)| *of == id);
        let mut outcomes = items.filter_map(|(_, item)| match &**item {
            Item::Welcome(welcome) => Some(Ok(welcome.clone())),
            Item::Refused(refused) => Some(Err(refused.clone())),
            _ => None,
        });
        outcomes.next().expect("the attach is answered")
    }

    pub(super) fn visitor(&mut self, server: usize, nick: &str) -> Client {
        let client = self.start(server, Some(nick), &[]);
        assert_eq!(self.outcome(client).unwrap().nick, nick);
        client
    }

    /// An ordinary session of a new guest account.
    pub(super) fn guest(&mut self, server: usize, nick: &str) -> (Client, Welcome) {
        let client = self.connect(server);
        self.post(client, |_, _| Request::Attach(Attach { minor: CLIENT_MINOR, ..guest(nick) }));
        (client, self.outcome(client).unwrap())
    }

    /// Visitors with these names, each on the next server, who have joined `tea` in this order.
    pub(super) fn in_tea<const N: usize>(nicks: [&str; N]) -> (Self, [Client; N]) {
        let mut cluster = Self::new();
        let clients = std::array::from_fn(|n| {
            cluster.set_address(u8::try_from(n).unwrap());
            let client = cluster.visitor(n % 3, nicks[n]);
            cluster.join(client, "tea");
            client
        });
        cluster.received.clear();
        (cluster, clients)
    }

    pub(super) fn join(&mut self, client: Client, room: &str) {
        let room = room.into();
        let mode = Mode::Join;
        self.request(client, |request, _| Open { request, room, last: 0, mode }.into());
    }

    pub(super) fn post_message(&mut self, client: Client, to: Target, text: &str) {
        let text = text.into();
        let level = Level::Stored;
        self.post(client, |request, mid| Request::Send(Send { request, to, mid, text, level }));
    }

    pub(super) fn post_nick(&mut self, client: Client, nick: &str) {
        self.post(client, |request, _| Nick { request, nick: nick.into() }.into());
    }

    pub(super) fn quit(&mut self, client: Client, reason: &str) {
        self.submit(client, &Quit(reason.into()));
    }

    pub(super) fn disconnect(&mut self, client: Client) {
        let (server, id) = client;
        self.servers.input(server, Input::SessionDown(id));
        self.settle();
    }

    /// Sends `Synchronize`, and returns whether it was answered without time passing.
    pub(super) fn synchronizes(&mut self, client: Client) -> bool {
        self.take(client);
        self.submit(client, &Synchronize);
        self.is_done(client)
    }

    pub(super) fn is_done(&mut self, client: Client) -> bool {
        self.take(client).iter().any(|item| matches!(**item, Item::Done(_)))
    }

    pub(super) fn take(&mut self, client: Client) -> Vec<Arc<Item>> {
        let (_, id) = client;
        self.settle();
        self.received.extract_if(.., |(of, _)| *of == id).map(|(_, item)| item).collect()
    }

    /// What a gateway would have shown since the last call.
    pub(super) fn shown(&mut self, client: Client) -> Vec<String> {
        self.take(client).iter().filter_map(describe).collect()
    }

    pub(super) fn updates<T: FeatureUpdate>(&mut self, client: Client) -> Vec<T> {
        let read = |item: &Arc<Item>| {
            if let Item::Fact(update) = &**item { T::read(update) } else { None }
        };
        self.take(client).iter().filter_map(read).collect()
    }
}

/// An empty result of [`Cluster::shown`].
pub(super) const NOTHING: [&str; 0] = [];

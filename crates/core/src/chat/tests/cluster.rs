//! A harness for tests that need three servers and an owner.

use std::sync::Arc;
use std::time::Duration;

use super::transcript::show;
use super::world::guest;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::tests::owner::pass;
use crate::chat::features::{Feature, FeatureUpdate, History};
use crate::chat::state::ReplicatedState;
use crate::io::Input;
use crate::kit::{self, Disk, Servers};
use crate::store::Batch;
use crate::types::id::{AccountId, Mid, RequestId, SessionId};
use crate::wire::frame::SERVER_MINOR;
use crate::wire::session::{Attach, CLIENT_MINOR, Item, Level, Request, Send, Target};

#[derive(Clone)]
pub(crate) struct User {
    pub(crate) server: usize,
    pub(crate) session: SessionId,
    pub(crate) account: AccountId,
    pub(crate) token: Vec<u8>,
}

pub(crate) struct Cluster {
    pub(crate) servers: Servers,
    last_id: u64,
    /// What the last request received.
    pub(crate) received: Vec<Arc<Item>>,
}

impl Cluster {
    /// Three linked servers, and their owner at the first.
    pub(crate) fn new() -> (Self, User) {
        Self::with_version(SERVER_MINOR)
    }

    /// Likewise, but each server takes the others to have this version.
    pub(crate) fn with_version(minor: u16) -> (Self, User) {
        Self::start(3, &Disk::default(), minor)
    }

    /// Like [`Self::new`], with a fourth server at a site that may be away.
    pub(crate) fn with_site() -> (Self, User) {
        let disk = Disk { roster: Some(kit::roster_with_site(4)), ..Disk::default() };
        Self::start(4, &disk, SERVER_MINOR)
    }

    fn start(count: u8, disk: &Disk, minor: u16) -> (Self, User) {
        let configs = (1..=count).map(|n| kit::config(n, count)).collect();
        let mut servers = Servers::new(configs, disk);
        servers.minor = minor;
        servers.link_all();
        let mut cluster = Self { servers, last_id: 0, received: Vec::new() };
        cluster.pass(1500);
        let owner = cluster.guest(0, "olga");
        cluster.succeeds(&owner, &ClaimOwnership { secret: pass(0) });
        (cluster, owner)
    }

    pub(crate) fn pass(&mut self, ms: u64) {
        (0..ms / 50).for_each(|_| self.servers.advance(Duration::from_millis(50)));
        self.servers.replicas.iter().flatten().for_each(|replica| replica.assert_invariants());
    }

    pub(crate) fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Opens a session that has no account yet.
    pub(crate) fn connect(&mut self, server: usize) -> User {
        let session = SessionId(self.next_id());
        self.servers.input(server, Input::SessionUp(session));
        User { server, session, account: AccountId::new(0), token: Vec::new() }
    }

    pub(crate) fn take(&mut self, user: &User) -> Vec<Arc<Item>> {
        let mut items = Vec::new();
        for delivered in &mut self.servers.delivered {
            if delivered.sessions.contains(&user.session) {
                delivered.sessions.retain(|session| *session != user.session);
                items.push(delivered.item.clone());
            }
        }
        items
    }

    /// Sends a request, retrying while the server is busy. Returns its response or the refusal of
    /// the session, as text.
    pub(crate) fn request(
        &mut self,
        user: &User,
        request: impl Fn(RequestId, Mid) -> Request,
    ) -> String {
        let id = self.next_id();
        let mid = Mid::at(self.servers.now.wall_ms, id.into());
        for _ in 0..20 {
            self.servers
                .input(user.server, Input::Request(user.session, request(RequestId(id), mid)));
            self.servers.settle();
            self.pass(300);
            self.received = self.take(user);
            let is_answer = |item: &&Arc<Item>| {
                item.request().0 == id || matches!(***item, Item::Refused(_) | Item::Welcome(_))
            };
            let answer = self.received.iter().rfind(is_answer).map(show).unwrap_or_default();
            let answer = answer.trim_start_matches(&format!("#{id} "));
            if !answer.starts_with("Busy") {
                return answer.to_owned();
            }
        }
        panic!("the server stays busy")
    }

    pub(crate) fn submit(&mut self, user: &User, feature: &impl Feature) -> String {
        self.request(user, |request, mid| kit::feature_request(request, mid, feature))
    }

    #[track_caller]
    pub(crate) fn succeeds(&mut self, user: &User, feature: &impl Feature) {
        assert_eq!(self.submit(user, feature), "done");
    }

    pub(crate) fn update<T: FeatureUpdate>(&self) -> T {
        updates_of(&self.received).pop().expect("the update was sent")
    }

    pub(crate) fn guest(&mut self, server: usize, nick: &str) -> User {
        let user = self.connect(server);
        let attach = |_, _| Request::Attach(Attach { minor: CLIENT_MINOR, ..guest(nick) });
        assert_eq!(self.request(&user, attach), format!("welcome {nick}"));
        let Item::Welcome(welcome) = &*self.received[0] else { panic!("{:?}", self.received) };
        User { account: welcome.account, token: welcome.token.clone(), ..user }
    }

    pub(crate) fn second_device(&mut self, server: usize, user: &User) -> User {
        let device = User { server, session: self.connect(server).session, ..user.clone() };
        let token = user.token.clone();
        let attach = Attach { minor: CLIENT_MINOR, token, nick: None, ..guest("") };
        assert!(
            self.request(&device, |_, _| Request::Attach(attach.clone())).starts_with("welcome")
        );
        device
    }

    pub(crate) fn send(&mut self, user: &User, to: &Target, text: &str) -> String {
        self.request(user, |request, mid| {
            let to = to.clone();
            let text = text.into();
            Request::Send(Send { request, to, mid, text, level: Level::Stored })
        })
    }

    pub(crate) fn history(&mut self, user: &User, of: &Target) -> String {
        self.request(user, |request, _| {
            History { request, of: of.clone(), before: None, limit: 9 }.into()
        })
    }

    pub(crate) fn isolate_third(&mut self) {
        self.servers.unlink(2);
        self.pass(100);
    }

    pub(crate) fn heal(&mut self) {
        [0, 1].into_iter().for_each(|n| self.servers.link(2, n));
        self.pass(3000);
    }

    /// The state that all servers have, also after a restart and after a wipe.
    pub(crate) fn converged(&mut self) -> ReplicatedState {
        self.pass(3000);
        let mut wiped = Disk::default();
        for entries in self.servers.disks[0].logs.values().rev() {
            wiped.commit(&Batch { entries: entries.clone(), ..Batch::default() });
        }
        let loaded = self
            .servers
            .disks
            .iter()
            .chain([&wiped])
            .map(|disk| ReplicatedState::load(&disk.load()));
        let running = self
            .servers
            .replicas
            .iter()
            .flatten()
            .map(|replica| replica.replicated_state().clone());
        let mut all = running.chain(loaded).map(|rooms| rooms.without_empty_conversations());
        let first = all.next().unwrap();
        all.enumerate().for_each(|(nth, other)| assert_eq!(first, other, "{nth}"));
        first
    }

    /// Whether any event or register on any disk contains this text.
    pub(crate) fn is_stored(&self, text: &str) -> bool {
        let has = |bytes: &[u8]| bytes.windows(text.len()).any(|part| part == text.as_bytes());
        self.servers.disks.iter().any(|disk| {
            disk.logs.values().flatten().any(|entry| has(&entry.event.body))
                || has(&crate::types::to_bytes(&disk.registers))
        })
    }
}

pub(crate) fn updates_of<T: FeatureUpdate>(items: &[Arc<Item>]) -> Vec<T> {
    let read =
        |item: &Arc<Item>| if let Item::Fact(update) = &**item { T::read(update) } else { None };
    items.iter().filter_map(read).collect()
}

//! Three servers with instant links, of which one may be cut off.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::chat::email::{Email, EmailOutcome};
use chatty_core::chat::features::FeatureUpdate;
use chatty_core::chat::features::account::login::LoggedIn;
use chatty_core::chat::state::ReplicatedState;
use chatty_core::config::Config;
use chatty_core::event::Event;
use chatty_core::id::{EventId, Log, RequestId, SessionId};
use chatty_core::io::{Input, Output};
use chatty_core::kit::{self, Disk, Servers};
use chatty_core::replica::Replica;
use chatty_core::session::{Code, Item, Request};
use chatty_core::time::Now;
use chatty_core::types::push::{Authority, Push, PushOutcome, PushSettings};
use chatty_core::types::roster::{
    ClusterView, Era, Member, Roster, RosterKey, Stage, StoredRoster,
};

pub(super) const SERVERS: usize = 3;
pub(super) const PUSH_SERVICE: &str = "push.example";
/// The limits are low, so that stories reach them.
pub(super) const ROOMS_MAX: usize = 10;
pub(super) const ROOMS_FOUNDED_MAX: usize = 3;
pub(super) const ACCOUNT_FILE_BYTES_MAX: u64 = 1500;
pub(super) const FILE_BYTES: u64 = 1000;
/// How often, and for how long each time, a client waits for a response.
const WAITS_MAX: usize = 8;
const WAIT: Duration = Duration::from_millis(700);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Session {
    pub(super) server: usize,
    pub(super) id: SessionId,
}

/// What a session received for a request.
pub(super) struct Reply {
    pub(super) items: Vec<Arc<Item>>,
    pub(super) refusal: Option<String>,
}

impl Reply {
    pub(super) const fn is_ok(&self) -> bool {
        self.refusal.is_none()
    }

    pub(super) fn updates<T: FeatureUpdate>(&self) -> impl Iterator<Item = T> {
        self.items.iter().filter_map(|item| match &**item {
            Item::Fact(update) => T::read(update),
            _ => None,
        })
    }

    pub(super) fn is_refused_with(&self, words: &str) -> bool {
        self.refusal.as_ref().is_some_and(|reason| reason.contains(words))
    }
}

#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) servers: Servers,
    pub(super) isolated: Option<usize>,
    /// The pushes that each server has sent, until they are judged.
    pub(super) pushes: Vec<(usize, Push)>,
    pub(super) emails: Vec<(usize, Email)>,
    backup: Disk,
    open: BTreeSet<(usize, SessionId)>,
    last_id: u64,
}

fn config(n: usize) -> Config {
    let mut config = kit::config(n as u8 + 1, SERVERS as u8);
    let limits = &mut config.limits;
    limits.rooms = ROOMS_MAX;
    limits.rooms_founded = ROOMS_FOUNDED_MAX;
    limits.account_file_bytes = ACCOUNT_FILE_BYTES_MAX;
    limits.session_rate = 1_000_000;
    config
}

fn roster(era: Era) -> Option<Arc<StoredRoster>> {
    let member = |n| {
        let me = config(n).me;
        let name = me.slot;
        let disk = me.server;
        Member { name, generation: 0, disk, stage: Stage::Full, first_address: me.addr }
    };
    let mut roster = Roster::first((0..SERVERS).map(member).collect(), None);
    roster.id.era = era;
    Some(Arc::new(StoredRoster::new(RosterKey::derive(b"key"), ClusterView::of(roster))))
}

impl Cluster {
    pub(super) fn new() -> Self {
        let backup = Disk { roster: roster(Era::default()), ..Disk::default() };
        let mut servers = Servers::new((0..SERVERS).map(config).collect(), &backup);
        servers.rounds_max = 300;
        let pushes = Vec::new();
        let emails = Vec::new();
        let open = BTreeSet::new();
        let mut cluster =
            Self { servers, isolated: None, pushes, emails, backup, open, last_id: 0 };
        (0..SERVERS).for_each(|n| cluster.configure(n));
        cluster.advance(WAIT);
        cluster
    }

    fn configure(&mut self, n: usize) {
        let address = (kit::nth_name(1), Some("https://chat.example".into()));
        self.servers.input(n, Input::WebAddresses(vec![address]));
        let hosts: Vec<_> = Authority::parse(PUSH_SERVICE).into_iter().collect();
        self.operate(n, |replica, _| replica.enable_push(PushSettings::new(Vec::new(), hosts)));
    }

    pub(super) fn replica(&self, n: usize) -> &Replica {
        let Some(replica) = &self.servers.replicas[n] else { unreachable!("no server stays down") };
        replica
    }

    /// Does what an operator or the server program does.
    pub(super) fn operate<T>(&mut self, n: usize, act: impl FnOnce(&mut Replica, Now) -> T) -> T {
        let Servers { replicas, now, .. } = &mut self.servers;
        let Some(replica) = &mut replicas[n] else { unreachable!("no server stays down") };
        let result = act(replica, *now);
        self.settle();
        result
    }

    /// Restarts the stream of random bytes that a server puts into messages.
    pub(super) fn reset_salts(&mut self, n: usize) {
        let replica = &mut self.servers.replicas[n];
        *replica = replica.take().map(|replica| replica.with_salt_key([0; 32]));
    }

    pub(super) fn state(&self, n: usize) -> &ReplicatedState {
        self.replica(n).replicated_state()
    }

    pub(super) const fn now_ms(&self) -> u64 {
        self.servers.now.wall_ms
    }

    /// The last event that a server has written.
    pub(super) fn position(&self, n: usize) -> EventId {
        let log = Log::of(self.servers.configs[n].me.origin);
        EventId { log, seq: self.servers.disks[n].upto(log) }
    }

    pub(super) fn written_since(&self, n: usize, since: EventId) -> impl Iterator<Item = &Event> {
        let entries = self.servers.disks[n].logs.get(&since.log).into_iter().flatten();
        entries.skip(since.seq as usize).map(|entry| &*entry.event)
    }

    pub(super) fn knows(&self, n: usize, event: EventId) -> bool {
        self.servers.disks[n].upto(event.log) >= event.seq
    }

    pub(super) fn is_converged(&self) -> bool {
        let durable = |n| self.replica(n).durable();
        self.isolated.is_none() && (1..SERVERS).all(|n| durable(n) == durable(0))
    }

    /// Lets time pass, and restores the links that should be up.
    pub(super) fn advance(&mut self, time: Duration) {
        self.servers.advance(time);
        self.servers.close_links();
        for (a, b) in [(0, 1), (0, 2), (1, 2)] {
            if self.isolated.is_none_or(|n| n != a && n != b) && !self.servers.is_linked(a, b) {
                self.servers.link(a, b);
            }
        }
        self.settle();
    }

    fn settle(&mut self) {
        self.servers.settle();
        let Servers { replicas, now, others, .. } = &mut self.servers;
        for (n, replica) in replicas.iter_mut().enumerate() {
            while let Some(replica) = replica
                && let Some(push) = replica.poll_push()
            {
                replica.on_push_sent(*now, push.id, PushOutcome::Accepted);
                self.pushes.push((n, push));
            }
            while let Some(replica) = replica
                && let Some(email) = replica.poll_email()
            {
                replica.on_email_sent(*now, email.id, EmailOutcome::Accepted);
                self.emails.push((n, email));
            }
        }

        let others = others.extract_if(.., |(_, output)| !matches!(output, Output::Close(..)));
        for (server, output) in others.collect::<Vec<_>>() {
            if let Output::CloseSession(id) | Output::DropSession(id) = output {
                self.disconnect(Session { server, id });
            }
        }
    }

    pub(super) fn partition(&mut self, isolated: Option<usize>) {
        self.isolated = isolated;
        isolated.into_iter().for_each(|n| self.servers.unlink(n));
        self.advance(WAIT);
    }

    pub(super) fn restart(&mut self, n: usize) {
        self.open.retain(|(server, _)| *server != n);
        self.servers.restart(n);
        self.configure(n);
        self.advance(WAIT);
    }

    /// A server loses what only it had. It takes no clients until it has the others' events again.
    pub(super) fn wipe(&mut self, n: usize) {
        self.isolated = self.isolated.filter(|isolated| *isolated == n);
        self.advance(WAIT);
        self.servers.disks[n] = self.servers.disks[(n + 1) % SERVERS].clone();
        self.isolated = None;
        self.restart(n);
    }

    pub(super) fn back_up(&mut self, n: usize) {
        self.backup = self.servers.disks[n].clone();
        self.backup.disks.clear();
    }

    /// All servers return to the last backup.
    pub(super) fn restore(&mut self) {
        (0..SERVERS).for_each(|n| self.servers.kill(n));
        self.servers.advance(Duration::from_secs(60));
        self.backup.roster = roster(Era::default().restored(self.now_ms(), self.now_ms()));
        self.servers.disks.fill(self.backup.clone());
        self.open.clear();
        self.isolated = None;
        (0..SERVERS).for_each(|n| self.servers.restart(n));
        (0..SERVERS).for_each(|n| self.configure(n));
        (0..3).for_each(|_| self.advance(WAIT));
    }

    pub(super) const fn request_id(&mut self) -> RequestId {
        self.last_id += 1;
        RequestId(self.last_id)
    }

    pub(super) fn connect(&mut self, server: usize) -> Session {
        let id = SessionId(self.request_id().0);
        self.servers.input(server, Input::SessionUp(id));
        self.open.insert((server, id));
        Session { server, id }
    }

    pub(super) fn disconnect(&mut self, session: Session) {
        if self.open.remove(&(session.server, session.id)) {
            self.servers.input(session.server, Input::SessionDown(session.id));
        }
    }

    pub(super) fn is_open(&self, session: Session) -> bool {
        self.open.contains(&(session.server, session.id))
    }

    pub(super) fn send(&mut self, session: Session, request: Request) {
        self.servers.input(session.server, Input::Request(session.id, request));
        self.settle();
    }

    /// Sends a request and waits for its response. Like a client, it repeats one that is refused as busy.
    pub(super) fn exchange(&mut self, session: Session, id: RequestId, request: &Request) -> Reply {
        let mut start = self.servers.delivered.len();
        self.send(session, request.clone());
        for _ in 0..WAITS_MAX {
            let delivered = self.servers.delivered[start..].iter();
            let own = delivered.filter(|it| it.sessions.contains(&session.id));
            let items: Vec<_> = own.map(|it| Arc::clone(&it.item)).collect();
            let response = items.iter().find(|item| match &***item {
                Item::Refused(_) | Item::Welcome(_) => true,
                Item::Fact(update) => update.number == LoggedIn::NUMBER,
                item => item.request() == id,
            });

            match response.map(|item| &**item) {
                Some(Item::Refused(refused))
                    if refused.code == Code::Busy && self.is_open(session) =>
                {
                    self.advance(WAIT);
                    start = self.servers.delivered.len();
                    self.send(session, request.clone());
                }
                Some(Item::Refused(refused)) => {
                    return Reply { refusal: Some(refused.reason.clone()), items };
                }
                Some(_) => return Reply { refusal: None, items },
                None if !self.is_open(session) => {
                    let is_detach = matches!(request, Request::Detach(_));
                    return Reply { refusal: (!is_detach).then(|| "closed".into()), items };
                }
                None => self.advance(WAIT),
            }
        }
        self.disconnect(session);
        Reply { items: Vec::new(), refusal: Some("no response".into()) }
    }
}

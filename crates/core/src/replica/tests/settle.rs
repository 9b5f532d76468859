//! Two users who request the same name at different servers.

use std::time::Duration;

use super::*;
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::{LegacyRequest as _, Nick};
use crate::kit::{self, Disk};
use crate::types::event;
use crate::types::id::RequestId;
use crate::types::secret::Secret;
use crate::wire::frame::{SERVER_MINOR, SETTLES_FROM};

const TAKEN: &str = "\"zoe\" is taken; choose another nick";

/// A response as text: the user's name, why it was rejected, or that it succeeded.
fn describe_item(item: &Item) -> Option<String> {
    match item {
        Item::Welcome(welcome) => Some(welcome.nick.clone()),
        Item::Named(named) => Some(named.nick.clone()),
        Item::Refused(refused) => Some(refused.reason.clone()),
        Item::Done(_) => Some("done".into()),
        _ => None,
    }
}

/// Linked servers and their sessions.
struct Servers {
    all: kit::Servers,
    /// At which server each session is.
    sessions: Vec<usize>,
}

impl Servers {
    /// Creates `all` servers of this minor version with these links.
    fn new(all: u8, minor: u16, links: &[(usize, usize)]) -> Self {
        let configs = (1..=all).map(|n| config(n, all)).collect();
        let mut all = kit::Servers::new(configs, &Disk::default());
        all.minor = minor;
        links.iter().for_each(|(a, b)| all.link(*a, *b));
        let mut servers = Self { all, sessions: Vec::new() };
        servers.run_until_idle();
        servers.pass(1200);
        servers
    }

    fn replicas(&self) -> impl Iterator<Item = &Replica> {
        self.all.replicas.iter().flatten()
    }

    /// Runs until nothing is in flight except frames that are held back.
    fn run_until_idle(&mut self) {
        self.all.settle();
        self.replicas().for_each(Replica::assert_invariants);
    }

    fn pass(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            self.all.advance(Duration::from_millis(10));
            self.run_until_idle();
        }
    }

    /// Attaches a user to a server without waiting for the response.
    fn attach(&mut self, n: usize, nick: Option<&str>, token: Vec<u8>) -> SessionId {
        self.sessions.push(n);
        let id = SessionId(self.sessions.len() as u64);
        self.all.input(n, Input::SessionUp(id));
        let nick = nick.map(str::to_string);
        let direct = Direct::Ignore;
        let cursor = Vector::new();
        let rooms = Vec::new();
        let attach = Attach { minor: CLIENT_MINOR, token, nick, cursor, rooms, direct };
        self.all.input(n, Input::Request(id, Request::Attach(attach)));
        id
    }

    /// Attaches a guest under this name and returns their session and token.
    fn guest(&mut self, n: usize, nick: &str) -> (SessionId, Vec<u8>) {
        let id = self.attach(n, Some(nick), Vec::new());
        self.run_until_idle();
        let welcome = self.all.delivered.iter().find_map(|delivery| match &*delivery.item {
            Item::Welcome(welcome) if delivery.sessions.contains(&id) => {
                Some(welcome.token.clone())
            }
            _ => None,
        });
        assert_eq!(self.transcript(id), [nick]);
        // The next event gets a later timestamp.
        self.pass(10);
        (id, welcome.unwrap())
    }

    /// Requests the name zoe.
    fn request_name(&mut self, id: SessionId) {
        let nick = Nick { request: RequestId(7), nick: "zoe".into() };
        let requested = nick.with_mid(RequestId(7), Mid::at(WALL_MS, id.0.into()));
        self.all.input(self.sessions[id.0 as usize - 1], Input::Request(id, requested));
    }

    fn transcript(&mut self, id: SessionId) -> Vec<String> {
        let received =
            self.all.delivered.extract_if(.., |replicated| replicated.sessions.contains(&id));
        received.filter_map(|replicated| describe_item(&replicated.item)).collect()
    }

    /// How many names each server granted provisionally.
    fn provisional_names(&self) -> Vec<u64> {
        self.replicas().map(Replica::provisional_names).collect()
    }
}

/// Two servers that are linked.
fn two() -> Servers {
    Servers::new(2, SERVER_MINOR, &[(0, 1)])
}

#[test]
fn exactly_one_concurrent_name_request_succeeds() {
    let mut servers = two();
    let (ann, _) = servers.guest(0, "ann");
    let (bob, _) = servers.guest(1, "bob");
    servers.request_name(ann);
    servers.request_name(bob);
    servers.run_until_idle();
    assert_eq!([ann, bob].map(|id| servers.transcript(id)), [["zoe"], [TAKEN]]);
    let goes_by_it = |replica: &Replica| replica.replicated_state().account("bob").is_some();
    assert!(servers.replicas().all(goes_by_it), "the user has their own name again");
    assert_eq!(servers.provisional_names(), [0, 0]);
}

#[test]
fn name_granted_elsewhere_is_rejected() {
    let mut servers = two();
    let (ann, _) = servers.guest(0, "ann");
    let (bob, _) = servers.guest(1, "bob");
    for id in [bob, ann] {
        servers.request_name(id);
        servers.run_until_idle();
    }
    assert_eq!([ann, bob].map(|id| servers.transcript(id)), [[TAKEN], ["zoe"]]);
}

#[test]
fn second_concurrent_guest_gets_a_suffix() {
    let mut servers = two();
    let ids = [0, 1].map(|n| servers.attach(n, Some("zoe"), Vec::new()));
    servers.run_until_idle();
    let [first, second] = ids.map(|id| servers.transcript(id).concat());
    assert_eq!((first.as_str(), second.split('~').next()), ("zoe", Some("zoe")));
    assert_eq!(second.len(), "zoe~123456".len());
}

#[test]
fn exactly_one_concurrent_registration_succeeds() {
    let mut servers = two();
    let ids = [(0, "ann"), (1, "bob")].map(|(n, nick)| servers.guest(n, nick).0);
    for (n, id) in ids.into_iter().enumerate() {
        let name = "zoe".to_string();
        let password = Secret::new("correct horse");
        let feature = RegisterAccount { name, password, device: "laptop".into() };
        let requested = kit::feature_request(RequestId(8), Mid::at(WALL_MS, id.0.into()), &feature);
        servers.all.input(n, Input::Request(id, requested));
    }
    servers.run_until_idle();
    assert_eq!(ids.map(|id| servers.transcript(id)), [vec!["zoe", "done"], vec![TAKEN]]);
}

#[test]
fn silent_server_is_awaited_for_250_ms() {
    let mut servers = two();
    let (ann, _) = servers.guest(0, "ann");
    let (bob, _) = servers.guest(1, "bob");
    servers.all.is_partitioned = true;
    [ann, bob].into_iter().for_each(|id| servers.request_name(id));
    servers.pass(240);
    assert_eq!([ann, bob].map(|id| servers.transcript(id).len()), [0, 0]);
    servers.pass(10);
    assert_eq!([ann, bob].map(|id| servers.transcript(id)), [["zoe"], ["zoe"]], "for now");
    assert_eq!(servers.provisional_names(), [1, 1]);
    servers.all.is_partitioned = false;
    servers.pass(100);
    assert_eq!(servers.transcript(ann), [] as [&str; 0]);
    assert!(servers.transcript(bob).concat().starts_with("zoe~"), "as after any partition");
}

#[test]
fn lost_server_is_not_awaited() {
    let mut servers = two();
    let (ann, _) = servers.guest(0, "ann");
    servers.all.is_partitioned = true;
    servers.request_name(ann);
    servers.run_until_idle();
    assert_eq!(servers.transcript(ann), [] as [&str; 0]);
    servers.all.unlink(1);
    servers.run_until_idle();
    assert_eq!(
        (servers.transcript(ann), servers.provisional_names()),
        (vec!["zoe".into()], vec![1, 0])
    );
}

#[test]
fn partitioned_users_both_get_name_provisionally() {
    let mut servers = Servers::new(3, SERVER_MINOR, &[(0, 1), (0, 2)]);
    let ids = [(1, "ann"), (2, "bob")].map(|(n, nick)| servers.guest(n, nick).0);
    ids.into_iter().for_each(|id| servers.request_name(id));
    servers.pass(500);
    let [first, second] = ids.map(|id| servers.transcript(id));
    assert_eq!((first.concat().as_str(), second[0].as_str()), ("zoe", "zoe"));
    assert!(second[1].starts_with("zoe~"), "once the server knows of the other account");
}

#[test]
fn server_without_settling_peers_answers_immediately() {
    let alone = Servers::new(1, SERVER_MINOR, &[]);
    let mut among_older = Servers::new(2, SETTLES_FROM - 1, &[(0, 1)]);
    among_older.all.is_partitioned = true;
    for mut servers in [alone, among_older] {
        let (ann, _) = servers.guest(0, "ann");
        servers.request_name(ann);
        servers.run_until_idle();
        assert_eq!(servers.transcript(ann), ["zoe"]);
    }
}

#[test]
fn retry_at_next_server_makes_one_claim() {
    let mut servers = two();
    let (ann, token) = servers.guest(0, "ann");
    servers.request_name(ann);
    servers.run_until_idle();
    let again = servers.attach(1, None, token);
    let nick = Nick { request: RequestId(9), nick: "zoe".into() };
    let requested = nick.with_mid(RequestId(9), Mid::at(WALL_MS, ann.0.into()));
    servers.all.input(1, Input::Request(again, requested));
    servers.run_until_idle();
    assert_eq!(servers.transcript(again), ["zoe", "zoe"], "on attach, and in the response");
    let events = servers.all.disks[1].logs.values().flatten().map(|entry| &entry.event);
    assert_eq!(events.filter(|event| event.kind == event::Nick::KIND).count(), 2);
}

//! Paging with a real Alertmanager and a real ntfy, which `scripts/check` provides.
//!
//! `alertmanager.rs` and `ntfy.rs` run those programs, and `alerts.rs` builds, sends and reads
//! alerts. The other modules have the tests.

mod alertmanager;
mod alerts;
mod ntfy;

mod escalation;
mod phones;
mod stalls;
mod storms;
mod upgrade;

use std::cmp::Reverse;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use chatty_client::{Chat, Cluster, Events, IdentityAt, Options};
use chatty_core::chat::push::rank_score;
use chatty_core::id::ServerName;
use chatty_tests::{LONG, TestUser, eventually, http_get, system};
use serde_json::Value;

use super::Team;
use ntfy::Ntfy;

/// A program that is stopped when this is dropped.
struct Program(Child);

impl Drop for Program {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

/// A command that runs in `folder`, and ends with the test however that ends.
fn command(folder: &Path, program: &str, arguments: &str) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "KILL", program]).args(arguments.split(' '));
    command.current_dir(folder).stdin(Stdio::null());
    command
}

/// Adds up those of a program's Prometheus counters that start with `prefix`.
fn sum_counters(port: u16, prefix: &str) -> u64 {
    let (status, metrics) = http_get(port, "/metrics", &[]).unwrap();
    assert_eq!(status, 200, "{metrics}");

    let counters = metrics.lines().filter(|line| line.starts_with(prefix));
    counters.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum()
}

/// A team with three servers, which may page through an ntfy. Nobody is subscribed yet.
struct Night {
    ntfy: Ntfy,
    team: Team,
}

impl Night {
    /// `None` where ntfy is missing.
    fn start() -> Option<Self> {
        if !Ntfy::is_available() {
            return None;
        }

        let team = Team::new(3);
        let ntfy = Ntfy::start(&team.cluster);
        ntfy.allow_at(&team.cluster.server("s1"));
        team.cluster.wait_converged();
        Some(Self { ntfy, team })
    }
}

/// Creates another room with a webhook that pages only `user`, and returns the webhook's URLs.
fn add_paged_room(team: &Team, room: &str, user: &TestUser) -> Vec<String> {
    for member in [&team.ann, user] {
        member.ok(&["join", room]);
        team.cluster.wait_converged();
    }

    let group = format!("{room}-team");
    team.ann.ok(&["user-group", "set", &group, user.nick()]);
    team.cluster.wait_converged();

    let created = team.ann.ok(&["webhook", "create", room, "--name", room, "--page", &group]);
    team.cluster.wait_converged();
    serde_json::from_value(created[0]["urls"].clone()).unwrap()
}

/// Waits until `paging status` at a server shows this value for the team's webhook.
#[track_caller]
fn wait_for_status(team: &Team, server: &str, pointer: &str, expected: impl Into<Value>) {
    let expected: Value = expected.into();
    eventually(&format!("{pointer} is {expected} on {server}"), LONG, || {
        let webhooks = team.ann.on(server).ok(&["paging", "status"]);
        let status = webhooks.iter().find(|webhook| webhook["id"] == team.id).unwrap();
        if status.pointer(pointer) == Some(&expected) { Ok(()) } else { Err(status.to_string()) }
    });
}

async fn connect_as_bob(team: &Team) -> (Chat, Events) {
    let state = team.cluster.folder().join("state");
    let mut find = Command::new("find");
    find.arg(state).args(["-type", "f", "-name", "bob.id"]);
    let file = system::output(&mut find).unwrap();

    let options = Options {
        identity: IdentityAt::File(file.trim().into()),
        patience: LONG,
        ..Options::default()
    };
    let servers = Cluster::open(&team.cluster.dir().to_string_lossy()).unwrap();
    Chat::connect(&servers, options).await.unwrap()
}

/// The servers, in the order in which they take turns to page Bob.
#[tokio::main(flavor = "current_thread")]
async fn ranked_servers(team: &Team) -> Vec<String> {
    let (chat, _events) = connect_as_bob(team).await;
    let bob = chat.state().account.unwrap();

    let mut names = team.cluster.names();
    names.sort_by_key(|name| Reverse(rank_score(bob, &ServerName::new(name.clone()).unwrap())));
    names
}

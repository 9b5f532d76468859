//! The environment of the rounds: a cluster's servers, their clients' hosts and the observer.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use chatty_client::Cluster;
use chatty_core::session::{LinkState, ServerState, Status};
use chatty_simulations::history::{RoomState, SeenMessage};
use chatty_tests::system::{output, succeed, with_path};
use chatty_tests::{Reaper, Server, programs, roster, until};

use super::clients::runtime::NetRuntime;
use super::network;
use super::timeline::{self, Timeline};

/// The timeout for a status request.
const STATUS_TIMEOUT: Duration = Duration::from_millis(2500);
/// The time limit for a server to start listening on a busy machine.
const STARTUP_MAX: Duration = Duration::from_secs(30);
/// The time limit for reachable servers to link and converge. They redial a lost peer at least
/// every 5 seconds.
pub const CONVERGE_MAX: Duration = Duration::from_secs(45);

/// The network that the servers run on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkMode {
    /// This process's loopback, with the first server's UDP port.
    Loopback(u16),
    /// One virtual host each. The hosts must already exist.
    VirtualHosts,
}

/// How the servers know each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Membership {
    /// By a roster, as `new` and `join` make it.
    Roster,
    /// By the list that `init` makes. A disk can then be replaced without a majority.
    FixedList,
}

/// A running cluster and the means to talk to it.
#[derive(Debug)]
pub struct Testbed {
    dir: PathBuf,
    accounts: PathBuf,
    cluster: Cluster,
    network_mode: NetworkMode,
    membership: Membership,
    /// The runtime of the observer, which queries and checks the servers. No fault affects it.
    watcher: NetRuntime,
    /// The runtime for each server's clients. Empty on loopback, where they share the observer's.
    client_runtimes: Vec<NetRuntime>,
    /// The servers, by index.
    pub servers: Vec<Server>,
    _reaper: Reaper,
}

impl Testbed {
    /// Creates this many servers in a new folder, starts them and waits until all are linked.
    ///
    /// # Errors
    /// A step failed.
    pub fn build(
        folder: &Path,
        count: usize,
        network_mode: NetworkMode,
        membership: Membership,
    ) -> Result<Self, String> {
        let accounts = folder.join("accounts");
        fs::create_dir_all(&accounts).map_err(with_path(&accounts))?;

        // Background servers are found by their absolute paths.
        let dir = folder.canonicalize().map_err(with_path(folder))?.join("cluster");
        let reaper = Reaper::of(&dir).map_err(|error| format!("starting bash: {error}"))?;
        let names: Vec<_> = (0..count).map(network::server_host).collect();
        let address = |server| match network_mode {
            NetworkMode::Loopback(port) => format!("127.0.0.1:{}", usize::from(port) + server),
            NetworkMode::VirtualHosts => {
                format!("{}:{}", network::server_address(server), network::PORT)
            }
        };

        let addresses: Vec<_> = (0..count).map(address).collect();
        let on_machines = network_mode == NetworkMode::VirtualHosts;
        let server = |name: &String| {
            let server = Server::of(&dir, name);
            if on_machines { server.inside(network::on(name, "env")) } else { server }
        };
        let servers: Vec<_> = names.iter().map(server).collect();
        if membership == Membership::Roster {
            let created = roster::create(&dir, &servers, &addresses);
            // Faults need the servers as child processes.
            servers.iter().for_each(Server::stop_background);
            created?;
        } else {
            let mut init = Command::new(programs().join("chatty-server"));
            let list =
                names.iter().zip(&addresses).map(|(name, at)| format!("--server={name}={at}"));
            succeed(init.arg("init").arg("--dir").arg(&dir).args(list))?;
        }

        let cluster = Cluster::load(&dir).map_err(|error| error.to_string())?;
        let runtimes = (0..if on_machines { count } else { 0 })
            .map(|server| NetRuntime::in_namespace(&network::client_host(server)));
        let runtimes = runtimes.collect::<Result<_, _>>()?;
        let watcher = NetRuntime::here()?;
        let mut testbed = Self {
            dir,
            accounts,
            cluster,
            network_mode,
            membership,
            watcher,
            client_runtimes: runtimes,
            servers,
            _reaper: reaper,
        };

        testbed.start_all()?;
        testbed.converge()?;
        Ok(testbed)
    }

    /// The folder of the cluster.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Where the clients' accounts are.
    pub fn accounts(&self) -> &Path {
        &self.accounts
    }

    /// How clients find the servers.
    pub const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// The network that the servers run on.
    pub const fn network_mode(&self) -> NetworkMode {
        self.network_mode
    }

    /// How the servers know each other.
    pub const fn membership(&self) -> Membership {
        self.membership
    }

    /// The servers' names.
    pub fn names(&self) -> Vec<String> {
        self.servers.iter().map(|server| server.name().to_owned()).collect()
    }

    /// A server's name.
    pub fn name(&self, server: usize) -> &str {
        self.servers.get(server).map_or("?", Server::name)
    }

    /// A server.
    ///
    /// # Errors
    /// There is no such server.
    pub fn server(&mut self, server: usize) -> Result<&mut Server, String> {
        self.servers.get_mut(server).ok_or_else(|| format!("there is no server {server}"))
    }

    /// The observer's runtime.
    pub const fn watcher(&self) -> &NetRuntime {
        &self.watcher
    }

    /// The runtime for a server's clients.
    pub fn client_runtime(&self, server: usize) -> &NetRuntime {
        self.client_runtimes.get(server).unwrap_or(&self.watcher)
    }

    /// A server's status.
    ///
    /// # Errors
    /// It does not respond.
    pub fn status(&self, server: usize) -> Result<Status, String> {
        let name = self.name(server);
        let addr = self.cluster.address_of(name).map_err(|error| error.to_string())?;
        let cluster = self.cluster.clone();
        let requested =
            async move { chatty_client::query::status(&cluster, &addr, STATUS_TIMEOUT).await };
        self.watcher.run(requested)?.map_err(|reason| format!("{name}: {reason}"))
    }

    /// The status of all servers.
    ///
    /// # Errors
    /// Which server does not respond, and why.
    pub fn all_status(&self) -> Result<Vec<Status>, String> {
        (0..self.servers.len()).map(|server| self.status(server)).collect()
    }

    /// Waits until a server's status meets a condition.
    ///
    /// # Errors
    /// The actual status.
    pub fn wait_status(
        &mut self,
        server: usize,
        what: &str,
        wanted: impl Fn(&Status) -> bool,
    ) -> Result<Status, String> {
        let what = format!("{} {what}", self.name(server));
        until(&what, CONVERGE_MAX, || {
            self.server(server)?.check_running()?;
            let status = self.status(server)?;
            if wanted(&status) { Ok(status) } else { Err(brief(&status)) }
        })
    }

    /// A server's status, with retries for a link that is saturated or loses packets.
    ///
    /// # Errors
    /// Why it does not respond.
    pub fn wait_response(&mut self, server: usize) -> Result<Status, String> {
        self.wait_status(server, "responds", |_| true)
    }

    /// Waits until a server is linked to all others.
    ///
    /// # Errors
    /// What is missing.
    pub fn wait_linked(&mut self, server: usize) -> Result<Status, String> {
        let others = self.servers.len() - 1;
        self.wait_status(server, "is linked to all others", |status| links_up(status) == others)
    }

    /// Starts a server and waits until it listens.
    ///
    /// # Errors
    /// A description of the failure.
    pub fn start(&mut self, server: usize) -> Result<(), String> {
        let server = self.server(server)?;
        start_at_once(server)?;
        server.wait_until_listening(STARTUP_MAX)
    }

    /// Starts all servers at once and waits until they listen.
    ///
    /// # Errors
    /// Which server does not, and why.
    pub fn start_all(&mut self) -> Result<(), String> {
        self.servers.iter_mut().try_for_each(start_at_once)?;
        self.servers.iter_mut().try_for_each(|server| server.wait_until_listening(STARTUP_MAX))
    }

    /// Deletes a stopped server's data and gives it a new identity.
    ///
    /// # Errors
    /// An I/O error occurred or `chatty-server` failed.
    pub fn wipe(&mut self, server: usize) -> Result<(), String> {
        if self.membership == Membership::Roster {
            let member = &self.servers[(server + 1) % self.servers.len()];
            let server = &self.servers[server];
            let address = self.cluster.address_of(server.name()).map_err(|it| it.to_string())?;
            let replaced = roster::replace(server, &address, member);
            server.stop_background();
            return replaced;
        }

        let data = self.server(server)?.data();
        fs::remove_dir_all(&data).map_err(with_path(&data))?;
        let name = self.name(server).to_owned();
        let mut reissue = Command::new(programs().join("chatty-server"));
        succeed(reissue.arg("reissue").arg("--dir").arg(&self.dir).arg(name))
    }

    /// Drains a server and waits until it has stopped.
    ///
    /// # Errors
    /// The drain did not complete.
    pub fn drain(&mut self, server: usize) -> Result<(), String> {
        let server = self.server(server)?;
        let mut drain = Command::new(programs().join("chatty-server"));
        output(drain.args(["drain", "--limit", "30", "--config"]).arg(server.config()))?;
        server.wait_stopped()
    }

    /// Waits until all servers are linked and have the same timelines.
    ///
    /// # Errors
    /// Which servers differ.
    pub fn converge(&mut self) -> Result<(), String> {
        until("all servers show the same", CONVERGE_MAX, || {
            self.servers.iter_mut().try_for_each(Server::check_running)?;
            differences(&self.all_status()?).map_or(Ok(()), Err)
        })
    }

    /// Reads whole timelines from one server.
    ///
    /// # Errors
    /// A description of the failure.
    pub fn read(
        &self,
        server: usize,
        timelines: &[Timeline],
    ) -> Result<Vec<Vec<SeenMessage>>, String> {
        let cluster = self.cluster.clone();
        let timelines = timelines.to_vec();
        let name = self.name(server).to_owned();
        let read = async move { timeline::read(&cluster, &name, &timelines).await };
        self.watcher.run(read)?
    }

    /// Reads the topic and the members of a room from one server.
    ///
    /// # Errors
    /// A description of the failure.
    pub fn read_state(&self, server: usize, room: &str) -> Result<RoomState, String> {
        let of = Timeline::public(room, &self.accounts);
        let cluster = self.cluster.clone();
        let name = self.name(server).to_owned();
        let read = async move { timeline::state(&cluster, &name, &of.name, &of.reader).await };
        self.watcher.run(read)?
    }
}

/// How many others a server is linked to.
pub fn links_up(status: &Status) -> usize {
    status.links.iter().filter(|link| link.state == LinkState::Up).count()
}

fn brief(status: &Status) -> String {
    let Status { state, standing: disk_health, lag, .. } = status;
    format!("it is {state}, {disk_health}, linked to {}, {lag} events behind", links_up(status))
}

/// Describes why the servers have not converged, if they have not.
pub fn differences(all: &[Status]) -> Option<String> {
    for status in all {
        let is_whole = status.state == ServerState::Ready && status.lag == 0;
        if !is_whole || links_up(status) + 1 != all.len() || status.standing != Default::default() {
            return Some(format!("{}: {}", status.server, brief(status)));
        }
    }

    let digests = |status: &Status| {
        let digest = |room: &chatty_core::session::RoomDigest| {
            (room.room.clone(), room.messages, room.digest)
        };
        let mut all: Vec<_> = status.rooms.iter().map(digest).collect();
        all.sort();
        all
    };
    let two = all.windows(2).find(|two| digests(&two[0]) != digests(&two[1]))?;
    Some(format!("{} and {} have different timelines", two[0].server, two[1].server))
}

/// Starts a server without the delay that it would add after the many kills of the rounds.
fn start_at_once(server: &mut Server) -> Result<(), String> {
    // There is no such file after a clean stop.
    let _ = fs::remove_file(server.data().join("crashes.json"));
    server.start(&[])
}

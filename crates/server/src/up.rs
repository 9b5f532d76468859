//! `chatty-server up` and `down`: a whole cluster on one machine.
//!
//! Its servers are ordinary processes that outlive the terminal. There is no list of them: a server
//! is found by the configuration file on its command line. So both commands can be repeated, can
//! run concurrently, and also find servers that were started by hand.
//!
//! - `location.rs`: the folder and the ports
//! - `members.rs`: adding and removing servers
//! - `server.rs`: finding or starting one server
//! - `process.rs`: its process
//! - `status.rs`: querying the servers
//! - `output.rs`: what is printed

mod status;
mod error;
mod location;
pub(crate) mod members;
mod process;
mod server;
mod output;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_core::io::GuestPolicy;
use chatty_core::session::ServerAddr;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_services::init::{self, Cluster, ClusterSpec, Layout, PORT, SERVERS, Setup};
use chatty_services::system::console::{print_err, print_out, warn_of_quick_build};
use rustix::process::Signal;

pub use error::UpError;
use process::Process;
use server::Server;
use status::ServerStatus;

/// Time for all servers to start and to link to each other.
const LINK_LIMIT: Duration = Duration::from_secs(60);
/// A progress message is printed after waiting this long.
const PROGRESS_AFTER: Duration = Duration::from_secs(1);
/// Time for a server to stop. After that it is killed.
const STOP_LIMIT: Duration = Duration::from_secs(10);
/// The IRC ports follow the servers' ports at the next multiple of this distance.
const IRC_PORT_STEP: u16 = 10;
/// The polling interval while waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Creates the cluster on first use, starts any stopped servers, waits until all are linked, and
/// prints the next steps. `dir` is the path as the user gave it. `count`, `port` and `guests`
/// configure a new cluster, and must match an existing one. `serves_irc` only affects a new one.
///
/// # Errors
/// See [`UpError`]. Servers that started keep running, since two of three are enough to chat.
pub fn up(
    dir: Option<&Path>,
    count: Option<u16>,
    port: Option<u16>,
    guests: Option<GuestPolicy>,
    serves_irc: bool,
) -> Result<(), UpError> {
    let folder = location::folder(dir)?;
    let mut cluster = create_or_open(&folder, count, port, guests, serves_irc)?;
    if cluster.layout.is_adopted() {
        cluster = members::open(Some(&folder))?;
        // Servers that joined from other folders are started there.
        cluster = cluster.with_only(|server| cluster.layout.server(&server.name).dir.exists());
    }

    if let Some(remote) = cluster.servers.iter().find(|server| !location::is_local(&server.addr)) {
        return Err(UpError::NotLocal { name: remote.name.clone(), addr: remote.addr.clone() });
    }

    join_empty_servers(&cluster)?;
    let statuses =
        start(&cluster, "all servers are ready and linked to each other", status::all_ready)?;
    let table = output::table(&cluster, &statuses);
    if !status::all_ready(&statuses) {
        print_out(table.trim_end())?;
        return Err(UpError::NotReady { servers: cluster.layout.servers() });
    }

    warn_of_quick_build();
    let mut steps = output::next_steps(&cluster, dir);
    if output::lead_with_owner_link(&cluster) {
        steps.extend(output::failover_suggestion(&cluster));
    }
    Ok(print_out(format!("{table}\n{}\n\n{}", cluster.url(), steps.trim_end()))?)
}

/// Starts only these servers of an existing cluster, and returns when they respond. It does not
/// wait for links, since the others may be down. Named servers are assumed to be local.
///
/// # Errors
/// See [`UpError`]. Servers that did start keep running.
pub fn up_only(names: &[String], dir: Option<&Path>) -> Result<(), UpError> {
    let mut cluster = members::open(dir)?;
    let named = names.iter().map(|name| cluster.server(name).cloned());
    cluster.servers = named.collect::<Result<Vec<_>, _>>()?;

    join_empty_servers(&cluster)?;
    let statuses = start(&cluster, "they respond", status::all_respond)?;
    for (ServerAddr { name, .. }, status) in cluster.servers.iter().zip(statuses) {
        if status.is_none() {
            let log = cluster.layout.server(name).dir.join(server::LOG);
            return Err(UpError::NoResponse { name: name.clone(), log });
        }
    }
    Ok(())
}

/// Makes the servers that have no data join the cluster. The others are started first, so that there is one to join.
fn join_empty_servers(wanted: &Cluster) -> Result<(), UpError> {
    let is_empty = |server: &ServerAddr| members::is_empty(&wanted.layout, &server.name);
    let empty = wanted.with_only(is_empty).servers;
    if !empty.is_empty() {
        start(&wanted.with_only(|server| !is_empty(server)), "they respond", status::all_respond)?;
    }
    for server in &empty {
        members::join_empty(&mut init::open(wanted.layout.dir())?, server)?;
    }
    Ok(())
}

/// The folder of the cluster that `up` runs.
///
/// # Errors
/// [`UpError::NoHome`].
pub fn folder(dir: Option<&Path>) -> Result<PathBuf, UpError> {
    location::folder(dir)
}

/// Whether the folder has no cluster yet.
///
/// # Errors
/// This user cannot check, so the folder belongs to someone else.
fn is_new(dir: &Path) -> Result<bool, UpError> {
    let layout = Layout::of(dir);
    let is_there = |file: PathBuf| files::exists(&file).map_err(UpError::Folder);
    Ok(!is_there(layout.record())? && !is_there(layout.client())?)
}

/// Opens or creates the cluster in the folder. A new one is created only if its ports are free,
/// because they are permanent.
fn create_or_open(
    dir: &Path,
    count: Option<u16>,
    port: Option<u16>,
    guests: Option<GuestPolicy>,
    serves_irc: bool,
) -> Result<Cluster, UpError> {
    let was_new = is_new(dir)?;
    let mut spec = ClusterSpec { count, base_port: port, named: Vec::new() };
    let mut irc_offset = None;
    if was_new {
        let servers = count.unwrap_or(SERVERS);
        let first_port = port.unwrap_or(PORT);
        if serves_irc {
            irc_offset = Some(servers.div_ceil(IRC_PORT_STEP).saturating_mul(IRC_PORT_STEP));
        }
        let port_count = servers.saturating_add(irc_offset.unwrap_or(0));
        location::check_ports(first_port, port_count)?;
        spec.count = Some(servers);
        spec.base_port = Some(first_port);
    }

    let cluster = as_owner_of(dir, || -> Result<Cluster, UpError> {
        // Secrets are protected by their own folders; clients need to read the rest.
        files::create_folder(dir, Readable::ByAll).map_err(UpError::Folder)?;

        // Canonicalize, since processes are found by this path.
        let dir = dir.canonicalize().map_err(FileError::new(dir, "resolving"))?;
        let _guard = server::lock_file(&dir, File::open(&dir))?;

        // Check again under the lock, because a concurrent `up` may have created the cluster meanwhile.
        let is_first = is_new(&dir)?;
        let cluster =
            init::init_with(&dir, &spec, Setup { guests, starts_here: true, irc_offset })?;
        if is_first {
            members::adopt_new(&cluster)?;
        }
        Ok(cluster)
    })?;

    if was_new {
        print_err(format!("created a cluster in {}", cluster.layout.dir().display()));
    }
    Ok(cluster)
}

/// Starts the servers that are not running. Waits until their status satisfies `is_enough`, one
/// fails to start, or the timeout passes. `until` describes the goal in the progress message.
///
/// Returns the last status of each server, or `None` for one that didn't respond.
fn start(
    cluster: &Cluster,
    until: &str,
    is_enough: fn(&[Option<ServerStatus>]) -> bool,
) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let begin = |server: &ServerAddr| Server::start(&cluster.layout, &server.name);
    let mut servers: Vec<Server> = cluster.servers.iter().map(begin).collect();
    let began = Instant::now();
    let mut is_reported = false;
    loop {
        for server in &mut servers {
            server.poll();
        }

        let is_late = began.elapsed() >= LINK_LIMIT;
        if is_late || !servers.iter().any(Server::is_starting) {
            let statuses = status::query_all(cluster)?;
            if is_late || servers.iter().any(Server::has_failed) || is_enough(&statuses) {
                return Ok(statuses);
            }
            if !is_reported && began.elapsed() >= PROGRESS_AFTER {
                print_err(format!("waiting until {until}"));
                is_reported = true;
            }
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Stops all of the cluster's servers, including paused ones, and waits for them to exit. Messages
/// are kept.
///
/// # Errors
/// See [`UpError`].
pub fn down(dir: Option<&Path>) -> Result<(), UpError> {
    let homes = dir.map_or_else(crate::cluster::home::usual_folders, |dir| vec![dir.to_owned()]);
    let dir = location::folder(dir)?;
    let client_file = Layout::of(&dir).client();
    let metadata = fs::metadata(&client_file);
    if metadata.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
        return Ok(print_out(no_cluster_message(&dir, &homes))?);
    }
    metadata.map_err(FileError::new(&client_file, "accessing"))?;

    let dir = dir.canonicalize().map_err(FileError::new(&dir, "resolving"))?;
    let cluster = init::open(&dir)?;
    let mut running = Vec::new();
    for server in &cluster.servers {
        if let Some(process) = Process::of(&cluster.layout.server(&server.name).config()) {
            running.push((server.name.to_string(), process));
        }
    }
    stop_processes(&running)?;

    let names: Vec<&str> = running.iter().map(|(name, _)| name.as_str()).collect();
    let message = if names.is_empty() {
        format!("no server of {} is running", dir.display())
    } else {
        format!("stopped {}; the data is kept in {}", names.join(", "), dir.display())
    };
    Ok(print_out(message)?)
}

/// What `down` prints if `dir` has no cluster. If one of `homes` has a single server, the user probably meant that one.
fn no_cluster_message(dir: &Path, homes: &[PathBuf]) -> String {
    match homes.iter().find(|home| home.join("server.toml").exists()) {
        Some(home) => format!(
            "`down` only stops what `up` started; to stop this server, run `chatty-server stop --dir {}`",
            home.display()
        ),
        None => format!("no cluster in {}: nothing to stop", dir.display()),
    }
}

/// Asks the processes of these named servers to stop all at once, and kills those that take too long.
fn stop_processes(running: &[(String, Process)]) -> Result<(), UpError> {
    for (name, process) in running {
        process.signal(name, Signal::TERM)?;
        // A paused process only handles the signal once it continues.
        process.signal(name, Signal::CONT)?;
    }

    for (name, process) in running {
        if !process.ends_within(STOP_LIMIT) {
            print_err(format!("{name} did not stop in {} s: killing it", STOP_LIMIT.as_secs()));
            process.signal(name, Signal::KILL)?;
            if !process.ends_within(STOP_LIMIT) {
                return Err(UpError::DidNotExit { name: name.clone(), pid: process.id() });
            }
        }
    }
    Ok(())
}

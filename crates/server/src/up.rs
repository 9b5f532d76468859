//! `chatty-server up` and `down`, which start and stop a whole cluster on one machine.
//!
//! The cluster lives in one folder, whose paths a [`Layout`] gives. That folder has `client.toml`,
//! which lists the servers, and a folder for each server. A cluster is *adopted* if it has a
//! roster, so that servers can join and leave. `up` creates adopted clusters, but also starts those
//! that have a fixed list of servers instead.
//!
//! The servers are ordinary processes that outlive the terminal. There are no PID files: a server's
//! process is found by the configuration file on its command line. So both commands can be
//! repeated, can run concurrently, and also find servers that were started by hand.
//!
//! - `location`: choosing the folder and checking the ports
//! - `members`: adding and removing servers
//! - `server`: starting one server unless it is running
//! - `status`: asking the servers whether they are ready
//! - `output`: what `up` prints

mod status;
mod error;
mod location;
pub(crate) mod members;
mod server;
mod output;

use std::fs;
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

use crate::process::Process;
pub use error::UpError;
use server::Server;
use status::ServerStatus;

/// How long the servers may take to start and to link to each other.
const START_LIMIT: Duration = Duration::from_secs(60);
/// A progress message is printed after waiting this long.
const PROGRESS_AFTER: Duration = Duration::from_secs(1);
/// How long a server may take to stop before it is killed.
const STOP_LIMIT: Duration = Duration::from_secs(10);
/// A server's IRC port is a multiple of this above its main port. For example, three servers on the
/// ports 7400 to 7402 serve IRC on 7410 to 7412.
const IRC_PORT_STEP: u16 = 10;
/// How long to sleep between two checks of something that is being waited for.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Sends a signal to the process of the server `name`.
fn signal(name: &str, process: Process, signal: Signal) -> Result<(), UpError> {
    let failure = |source| UpError::Signal { name: name.to_owned(), pid: process.id(), source };
    process.signal(signal).map_err(failure)
}

/// Creates the cluster on first use, starts any stopped servers, waits until all are linked, and
/// prints the next steps.
///
/// `dir` is the cluster's folder as the user gave it. `count` (the number of servers), `port` (the
/// first server's) and `guests` configure a new cluster. If they are given for an existing cluster,
/// they must match it. `serves_irc` only affects a new cluster.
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
    let opened = create_or_open(&folder, count, port, guests, serves_irc)?;
    let cluster = if opened.layout.is_adopted() { current_servers_in(&folder)? } else { opened };

    if let Some(remote) = cluster.servers.iter().find(|server| !location::is_local(&server.addr)) {
        return Err(UpError::NotLocal { name: remote.name.clone(), addr: remote.addr.clone() });
    }

    join_empty_servers(&cluster)?;
    let goal = "all servers are ready and linked to each other";
    let statuses = start_and_wait(&cluster, goal, status::all_ready)?;

    let table = output::table(&cluster, &statuses);
    if !status::all_ready(&statuses) {
        print_out(table.trim_end())?;
        return Err(UpError::NotReady { servers: cluster.layout.servers() });
    }

    warn_of_quick_build();
    let mut steps = output::next_steps(&cluster, dir);
    let has_printed_link = output::print_owner_link_if_needed(&cluster);
    if has_printed_link {
        steps.extend(output::failover_suggestion(&cluster));
    }
    Ok(print_out(format!("{table}\n{}\n\n{}", cluster.url(), steps.trim_end()))?)
}

/// Opens the adopted cluster in `folder`, with the servers that its roster lists now. Servers that
/// joined from other folders are left out, because they are started there.
fn current_servers_in(folder: &Path) -> Result<Cluster, UpError> {
    // Unlike `init::open`, this first updates `client.toml` from the roster.
    let cluster = members::open(Some(folder))?;
    Ok(cluster.with_only(|server| cluster.layout.server(&server.name).dir.exists()))
}

/// Starts only the named servers of an existing cluster, and returns when they respond. It does not
/// wait for links, since the other servers may be down. The named ones must be on this machine,
/// which is not checked.
///
/// # Errors
/// See [`UpError`]. Servers that did start keep running.
pub fn up_only(names: &[String], dir: Option<&Path>) -> Result<(), UpError> {
    let mut cluster = members::open(dir)?;
    let named = names.iter().map(|name| cluster.server(name).cloned());
    cluster.servers = named.collect::<Result<Vec<_>, _>>()?;

    join_empty_servers(&cluster)?;
    let statuses = start_and_wait(&cluster, "they respond", status::all_respond)?;
    for (ServerAddr { name, .. }, status) in cluster.servers.iter().zip(statuses) {
        if status.is_none() {
            let log = cluster.layout.server(name).dir.join(server::LOG_FILE);
            return Err(UpError::NoResponse { name: name.clone(), log });
        }
    }
    Ok(())
}

/// Makes those of the `wanted` servers that have no data join the cluster, and starts them. The
/// other wanted servers are started first, so that there is a cluster to join.
fn join_empty_servers(wanted: &Cluster) -> Result<(), UpError> {
    let is_empty = |server: &ServerAddr| members::is_empty(&wanted.layout, &server.name);
    let empty_servers = wanted.with_only(is_empty).servers;
    if empty_servers.is_empty() {
        return Ok(());
    }

    let with_data = wanted.with_only(|server| !is_empty(server));
    start_and_wait(&with_data, "they respond", status::all_respond)?;

    for server in &empty_servers {
        // `wanted` may lack some servers, but joining needs all of them. `init::open` reads the
        // whole list from `client.toml`.
        let mut whole_cluster = init::open(wanted.layout.dir())?;
        members::join_empty(&mut whole_cluster, server)?;
    }
    Ok(())
}

/// The folder of the cluster that `up` runs: `dir` if the user gave one, or else the default.
///
/// # Errors
/// [`UpError::NoHome`].
pub fn folder(dir: Option<&Path>) -> Result<PathBuf, UpError> {
    location::folder(dir)
}

/// Whether the folder has no cluster yet: neither a record of issued certificates, nor
/// `client.toml`.
///
/// # Errors
/// This user cannot look into the folder, so it belongs to someone else.
fn is_new(dir: &Path) -> Result<bool, UpError> {
    let layout = Layout::of(dir);
    let exists = |file: PathBuf| files::exists(&file).map_err(UpError::Folder);
    Ok(!exists(layout.record())? && !exists(layout.client())?)
}

/// Opens or creates the cluster in the folder. The arguments are those of [`up`]. A new cluster is
/// created only if its ports are free, because they are permanent.
fn create_or_open(
    dir: &Path,
    count: Option<u16>,
    port: Option<u16>,
    guests: Option<GuestPolicy>,
    serves_irc: bool,
) -> Result<Cluster, UpError> {
    let is_new_before_lock = is_new(dir)?;
    let (spec, irc_offset) = if is_new_before_lock {
        let server_count = count.unwrap_or(SERVERS);
        let first_port = port.unwrap_or(PORT);
        let irc_offset = serves_irc.then_some(irc_port_offset(server_count));

        // Check one range, from the first main port to the last port in use. For three servers with
        // IRC, that is the 13 ports from 7400 to 7412.
        let port_count = server_count.saturating_add(irc_offset.unwrap_or(0));
        location::check_ports(first_port, port_count)?;

        let spec = ClusterSpec {
            count: Some(server_count),
            base_port: Some(first_port),
            named: Vec::new(),
        };
        (spec, irc_offset)
    } else {
        // An option that the user omitted stays `None`, which matches any existing cluster.
        (ClusterSpec { count, base_port: port, named: Vec::new() }, None)
    };

    let cluster = as_owner_of(dir, || -> Result<Cluster, UpError> {
        // Everyone may read the folder, because clients need `client.toml`. The secrets inside
        // it have stricter permissions.
        files::create_folder(dir, Readable::ByAll).map_err(UpError::Folder)?;

        // Canonicalize, since processes are found by this path.
        let dir = dir.canonicalize().map_err(FileError::new(dir, "resolving"))?;
        let _guard = server::lock_folder(&dir)?;

        // Check again under the lock, because a concurrent `up` may have created the cluster
        // meanwhile.
        let is_new_under_lock = is_new(&dir)?;
        let cluster =
            init::init_with(&dir, &spec, Setup { guests, starts_here: true, irc_offset })?;
        if is_new_under_lock {
            members::adopt_new(&cluster)?;
        }
        Ok(cluster)
    })?;

    if is_new_before_lock {
        print_err(format!("created a cluster in {}", cluster.layout.dir().display()));
    }
    Ok(cluster)
}

/// How far each server's IRC port is above its main port. This is `server_count` rounded up to a
/// multiple of [`IRC_PORT_STEP`], so that the IRC ports begin after the last main port.
fn irc_port_offset(server_count: u16) -> u16 {
    server_count.div_ceil(IRC_PORT_STEP).saturating_mul(IRC_PORT_STEP)
}

/// Starts the servers that are not running. Waits until their statuses satisfy `is_goal_reached`,
/// until one fails to start, or for [`START_LIMIT`]. `goal` completes the progress message "waiting
/// until …".
///
/// Returns the last status of each server, or `None` for one that didn't respond. It is not an
/// error if the goal was not reached.
fn start_and_wait(
    cluster: &Cluster,
    goal: &str,
    is_goal_reached: fn(&[Option<ServerStatus>]) -> bool,
) -> Result<Vec<Option<ServerStatus>>, UpError> {
    let start = |server: &ServerAddr| Server::start(&cluster.layout, &server.name);
    let mut servers: Vec<Server> = cluster.servers.iter().map(start).collect();

    let began = Instant::now();
    let mut has_printed_progress = false;
    loop {
        for server in &mut servers {
            server.poll();
        }

        // Query the servers only once none of them is still starting, or when the time is up.
        let is_timed_out = began.elapsed() >= START_LIMIT;
        if is_timed_out || !servers.iter().any(Server::is_starting) {
            let statuses = status::query_all(cluster)?;
            let has_any_failed = servers.iter().any(Server::has_failed);
            if is_timed_out || has_any_failed || is_goal_reached(&statuses) {
                return Ok(statuses);
            }

            if !has_printed_progress && began.elapsed() >= PROGRESS_AFTER {
                print_err(format!("waiting until {goal}"));
                has_printed_progress = true;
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
    // If there is no cluster to stop, these folders are searched for a server that another command
    // has set up, so that the message can say how to stop it.
    let server_folders = match dir {
        Some(dir) => vec![dir.to_owned()],
        None => crate::cluster::home::usual_folders(),
    };
    let dir = location::folder(dir)?;

    // Every cluster of `up` has this file.
    let client_file = Layout::of(&dir).client();
    let metadata = fs::metadata(&client_file);
    if metadata.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
        return Ok(print_out(no_cluster_message(&dir, &server_folders))?);
    }
    metadata.map_err(FileError::new(&client_file, "accessing"))?;

    // Canonicalize, since processes are found by this path.
    let dir = dir.canonicalize().map_err(FileError::new(&dir, "resolving"))?;
    let cluster = init::open(&dir)?;
    let mut running = Vec::new();
    for server in &cluster.servers {
        if let Some(process) = Process::find(&cluster.layout.server(&server.name).config()) {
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

/// What `down` prints if `dir` has no cluster. If one of `server_folders` has the configuration of
/// a server, the user probably meant to stop that server.
fn no_cluster_message(dir: &Path, server_folders: &[PathBuf]) -> String {
    match server_folders.iter().find(|folder| folder.join("server.toml").exists()) {
        Some(folder) => format!(
            "`down` only stops what `up` started; to stop this server, run `chatty-server stop --dir {}`",
            folder.display()
        ),
        None => format!("no cluster in {}: nothing to stop", dir.display()),
    }
}

/// Asks these servers to stop all at once, and kills those that take too long. Each is given as its
/// name and its process.
fn stop_processes(running: &[(String, Process)]) -> Result<(), UpError> {
    for (name, process) in running {
        signal(name, *process, Signal::TERM)?;
        // A paused process only handles the signal once it continues.
        signal(name, *process, Signal::CONT)?;
    }

    for (name, process) in running {
        if !process.wait_for_exit(STOP_LIMIT) {
            print_err(format!("{name} did not stop in {} s: killing it", STOP_LIMIT.as_secs()));
            signal(name, *process, Signal::KILL)?;
            if !process.wait_for_exit(STOP_LIMIT) {
                return Err(UpError::DidNotExit { name: name.clone(), pid: process.id() });
            }
        }
    }
    Ok(())
}

//! Adds, removes and replaces the servers of a local cluster, for `chatty-server up`.
//!
//! Such changes need a roster. A cluster that still has a fixed list of servers is therefore
//! *adopted* first, which gives it one. An adopted cluster's folder has two files about its
//! servers:
//!
//! - `adoption.json` (an [`Adoption`]) has the newest roster that a server in the folder has
//!   stored.
//! - `client.toml` has the *listed* servers, which are [`Cluster::servers`]. They are the members
//!   of that roster, and the empty servers.
//!
//! An *empty* server has a folder but no data, because it is new or was wiped. `up` makes it join
//! under a new identity. So adding a server means creating its folder, listing it and making it
//! join, and the next `up` finishes such a change if it is interrupted.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use chatty_core::id::{ServerId, ServerName};
use chatty_core::session::ServerAddr;
use chatty_core::types::roster::{ClusterView, Member};
use chatty_runtime::store::{FjallStore, roster_file};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, Readable};
use chatty_services::config::{self, Config};
use chatty_services::control::{self, RosterCommand};
use chatty_services::data_dir;
use chatty_services::init::{self, Adoption, Cluster, Layout, ServerLayout};
use chatty_services::system::console::{print_err, print_out};
use rustix::process::Signal;

use super::server::{adopt_stopped, lock_folder, lock_server};
use super::{STOP_LIMIT, UpError, location, start_and_wait, status};
use crate::cluster::adopt::{self, Adopt};
use crate::cluster::refound::Refounding;
use crate::cluster::{Outcome, join, members};
use crate::process::Process;

/// Adds a server, and waits until it has caught up.
pub(crate) fn add(dir: Option<&Path>) -> Outcome {
    let mut cluster = open_and_adopt(dir)?;
    let view = refresh(&mut cluster)?;

    // A listed server that is not in the roster is left over from an interrupted change. Finish
    // adding that server instead of another.
    let unfinished =
        cluster.servers.iter().find(|server| view.roster.named(&server.name).is_none());
    let server = match unfinished {
        Some(server) => server.clone(),
        None => next_server(&cluster)?,
    };

    let server_dir = cluster.layout.server(&server.name).dir;
    as_owner_of(&server_dir, || files::create_folder(&server_dir, Readable::ByOwner))?;
    edit_and_refresh(&mut cluster, |listed| {
        if !listed.contains(&server) {
            listed.push(server.clone());
        }
    })?;
    join_empty(&mut cluster, &server)
}

/// Removes a server, and waits until it has stopped. Its folder stays.
pub(crate) fn remove(dir: Option<&Path>, name: &ServerName) -> Outcome {
    // Check that the server exists and may be removed, so that a wrong command adopts nothing.
    let cluster = open(dir)?;
    cluster.server(name.as_str())?;
    if cluster.servers.len() == 1 {
        return Err(format!("{name} is the only server; add another one first").into());
    }

    let mut cluster = open_and_adopt(dir)?;
    let view = refresh(&mut cluster)?;
    if view.roster.named(name).is_some() {
        let running = wait_until_linked(&cluster)?;
        members::remove(&running, name)?;
    } else {
        // The server is only listed, so the roster needs no change.
        print_out(format!("{name} has been removed."))?;
    }
    edit_and_refresh(&mut cluster, |listed| listed.retain(|server| server.name != *name))?;

    // Stop the server if it still runs. A paused server has not heard of its removal, and `down`
    // stops only the listed servers.
    if let Some(process) = Process::find(&cluster.layout.server(name).config()) {
        super::signal(name.as_str(), process, Signal::TERM)?;
        super::signal(name.as_str(), process, Signal::CONT)?;
        process.wait_for_exit(STOP_LIMIT);
    }
    Ok(())
}

/// Adopts a cluster that was just created, before any of its servers has run. They then have a
/// roster, as if the commands `new` and `join` had set them up.
pub(super) fn adopt_new(cluster: &Cluster) -> Outcome {
    let layout = &cluster.layout;
    // `remaining` is for the servers that still await their adoption. All are adopted right here.
    let adoption = Adoption { remaining: BTreeSet::new(), ..Adoption::plan(layout, None)? };
    adoption.save(layout)?;

    for server in &cluster.servers {
        let config = config::load(&layout.server(&server.name).config())?;
        adopt_stopped(layout, &config)?;
        // Create the database, because a member without one counts as wiped.
        FjallStore::open(&data_dir::database(&config.data))?;
    }
    Ok(())
}

/// Opens an existing cluster. If it is adopted, its list of servers is first brought up to date.
pub(super) fn open(dir: Option<&Path>) -> Result<Cluster, UpError> {
    let dir = location::folder(dir)?;
    // Canonicalize, since processes are found by this path. `init::open` reports a missing folder.
    let mut cluster = init::open(&dir.canonicalize().unwrap_or(dir))?;
    if cluster.layout.is_adopted() {
        refresh(&mut cluster)?;
    }
    Ok(cluster)
}

/// Opens the cluster, and adopts its running servers if any of them lacks a roster. The stopped
/// servers are adopted when they start.
fn open_and_adopt(dir: Option<&Path>) -> Outcome<Cluster> {
    let cluster = open(dir)?;
    let running = wait_until_linked(&cluster)?;
    let lacks_roster = |config: &Config| matches!(roster_file::read(&config.data), Ok(None));
    if running.iter().any(lacks_roster) {
        // The plan's roster has all servers of the fixed list.
        let all_servers = Adoption::plan(&cluster.layout, None)?.view.servers();
        let names = all_servers.into_iter().map(|server| server.name);
        let not_running =
            names.filter(|name| running.iter().all(|config| config.name != *name)).collect();
        let options = Adopt { without: not_running, ..Adopt::default() };
        adopt::hand_over(cluster.layout.dir(), &options)?;
    }
    Ok(cluster)
}

/// Brings `adoption.json`, `client.toml` and `cluster` up to date with the newest roster that a
/// server in the folder has stored. Returns that roster, with its members' addresses.
fn refresh(cluster: &mut Cluster) -> Outcome<ClusterView> {
    edit_and_refresh(cluster, |_| {})
}

/// Like [`refresh`], but first lets `edit` change the listed servers, under the same lock.
fn edit_and_refresh(
    cluster: &mut Cluster,
    edit: impl FnOnce(&mut Vec<ServerAddr>),
) -> Outcome<ClusterView> {
    let layout = cluster.layout.clone();
    let dir = layout.dir();
    as_owner_of(dir, || {
        let _guard = lock_folder(dir)?;
        let adoption = update_adoption(&layout)?;

        // Read the list again, because another command may have changed it before the lock.
        *cluster = init::open(dir)?;
        let mut listed = cluster.servers.clone();
        edit(&mut listed);

        // Drop the servers that are neither members nor about to join.
        listed.retain(|server| {
            adoption.view.roster.named(&server.name).is_some() || is_empty(&layout, &server.name)
        });

        // List every member, with its current address.
        for member in adoption.view.servers() {
            match listed.iter_mut().find(|server| server.name == member.name) {
                Some(server) => *server = member,
                None => listed.push(member),
            }
        }
        cluster.set_servers(listed)?;
        Ok(adoption.view)
    })
}

/// Updates `adoption.json` with the newest roster that a server in the folder has stored.
fn update_adoption(layout: &Layout) -> Outcome<Adoption> {
    let saved = Adoption::load(layout)?.ok_or("the cluster's adoption.json is missing")?;
    let mut adoption = saved.clone();

    // A roster with another key is from another certificate authority, and is ignored. So is
    // anything that can't be read.
    let roster_key = init::load_authority(layout)?.roster_key();
    let server_folders = fs::read_dir(layout.servers()).into_iter().flatten().flatten();
    for entry in server_folders {
        let data = ServerLayout { dir: entry.path() }.configured_data();
        if let Ok(Some(stored)) = roster_file::read(&data)
            && stored.key == roster_key
        {
            adoption.learn(&stored.view);
        }
    }

    if adoption != saved {
        adoption.save(layout)?;
    }
    Ok(adoption)
}

/// Whether the server is *empty*: it has a folder in this adopted cluster, but no data. It must
/// join before it can start.
pub(super) fn is_empty(layout: &Layout, name: &ServerName) -> bool {
    let server = layout.server(name);
    layout.is_adopted() && server.dir.exists() && !server.has_data()
}

/// Chooses the name and address of a new server: the first of s1, s2, … whose name is unused and
/// whose port is free. As in a new cluster, the port of sN is that of s1 plus N - 1.
fn next_server(cluster: &Cluster) -> Outcome<ServerAddr> {
    let first_address = init::first_address(&cluster.layout)?
        .and_then(|address| address.parse::<SocketAddr>().ok());
    let first_address =
        first_address.ok_or("add servers to this cluster with `invite` and `join`")?;

    for (port, number) in (first_address.port()..=u16::MAX).zip(1_u32..) {
        let Ok(name) = ServerName::new(format!("s{number}")) else { continue };
        let addr = SocketAddr::new(first_address.ip(), port);
        let server = ServerAddr { name, addr: addr.to_string() };

        let clashes =
            |listed: &ServerAddr| listed.name == server.name || listed.addr == server.addr;
        let is_used = cluster.servers.iter().any(clashes)
            || cluster.layout.server(&server.name).dir.exists()
            || location::is_taken(addr);
        if !is_used {
            return Ok(server);
        }
    }
    Err("no port is free".into())
}

/// Waits until the running servers are linked to each other, or until that times out. Returns their
/// configurations, and fails if none is running. A paused server doesn't count as running.
fn wait_until_linked(cluster: &Cluster) -> Outcome<Vec<Config>> {
    let config_file = |server: &ServerAddr| cluster.layout.server(&server.name).config();
    let is_running = |server: &ServerAddr| {
        Process::find(&config_file(server)).is_some_and(|process| !process.is_paused())
    };
    let running = cluster.with_only(is_running);
    if running.servers.is_empty() {
        return Err("this needs a majority of the servers, but none is running; start them".into());
    }

    // These servers already run, so this only waits.
    start_and_wait(&running, "the running servers are linked to each other", status::all_ready)?;
    running.servers.iter().map(|server| Ok(config::load(&config_file(server))?)).collect()
}

/// Makes an empty server a member under a new identity, and starts it.
pub(super) fn join_empty(cluster: &mut Cluster, server: &ServerAddr) -> Outcome {
    let layout = cluster.layout.clone();
    let server_layout = layout.server(&server.name);
    let lock = lock_server(&server_layout)?;
    if server_layout.has_data() {
        // A concurrent command has made it join.
        return Ok(());
    }

    let roster = refresh(cluster)?.roster;
    let is_wiped = |member: &&Member| is_empty(&layout, &member.name);
    let wiped: Vec<&Member> = roster.members.iter().filter(is_wiped).collect();
    let are_all_wiped = wiped.len() == roster.members.len();
    if are_all_wiped && server_layout.config().exists() {
        // No member has any data, so there is nobody to join. This server founds the cluster again,
        // with the same keys and as its only member.
        let refounding = Refounding {
            name: server.name.clone(),
            address: server.addr.clone(),
            public_name: roster.public_name.clone(),
            authority: init::load_authority(&layout)?,
            token_key: files::read(&layout.token_key())?,
            replaces: Some(roster.clone()),
            resumes: None,
        };
        let leave_data_empty = || Ok(());
        refounding.write(
            &server_layout.config(),
            &server_layout.configured_data(),
            leave_data_empty,
        )?;

        // Starting the server takes its lock again.
        drop(lock);
        let only_this_server = cluster.with_only(|listed| listed == server);
        start_and_wait(&only_this_server, "it is ready", status::all_ready)?;
    } else {
        // Any running server can invite this one.
        let running = wait_until_linked(cluster)?;
        let inviter = running.first().ok_or("no server is running")?;

        // An invitation needs a majority. If too many voters are wiped, first declare the wiped
        // members lost, so that the cluster goes on without them.
        let has_data = |disk: ServerId| wiped.iter().all(|member| member.disk != disk);
        if !roster.has_majority(&roster.voters, has_data) {
            let lost = wiped.iter().map(|member| member.name.clone()).collect();
            control::roster(inviter, RosterCommand::Recover { lost }, |line| print_err(line))?;
        }

        // Request a join link for one server, and ignore the reports of progress.
        let link = control::roster(inviter, RosterCommand::Invite { places: 1 }, |_| {})?;
        join::in_folder(&server_layout.dir, server, link.parse()?)?;
    }
    refresh(cluster).map(drop)
}

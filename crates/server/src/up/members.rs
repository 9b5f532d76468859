//! Adds, removes and replaces the servers of a local cluster. A cluster that still has a fixed list
//! of servers is *adopted* first: it gets a roster, which is a list of members that can change.
//!
//! `client.toml` lists an adopted cluster's members, and also the servers that are about to join:
//! those that have a folder but no data, because they are new or were wiped. Starting such a server
//! makes it join, which also finishes an interrupted change.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::Path;

use chatty_core::id::ServerName;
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

use super::process::Process;
use super::server::{adopt_stopped, lock_file, lock_server};
use super::{STOP_LIMIT, UpError, location, start, status};
use crate::cluster::adopt::{self, Adopt};
use crate::cluster::refound::Refounding;
use crate::cluster::{Outcome, join, members};

/// Adds a server, and waits until it has caught up.
pub(crate) fn add(dir: Option<&Path>) -> Outcome {
    let mut cluster = adopted(dir)?;
    let view = refresh(&mut cluster, |_| {})?;

    // A listed server that is not in the roster is left over from an interrupted change.
    let unfinished =
        cluster.servers.iter().find(|server| view.roster.named(&server.name).is_none());
    let server = match unfinished {
        Some(server) => server.clone(),
        None => next_server(&cluster)?,
    };

    let home = cluster.layout.server(&server.name).dir;
    as_owner_of(&home, || files::create_folder(&home, Readable::ByOwner))?;
    refresh(&mut cluster, |listed| {
        if !listed.contains(&server) {
            listed.push(server.clone());
        }
    })?;
    join_empty(&mut cluster, &server)
}

/// Removes a server, and waits until it has stopped. Its folder stays.
pub(crate) fn remove(dir: Option<&Path>, name: &ServerName) -> Outcome {
    // Check this before the cluster is adopted for it.
    let cluster = open(dir)?;
    cluster.server(name.as_str())?;
    if cluster.servers.len() == 1 {
        return Err(format!("{name} is the only server; add another one first").into());
    }

    let mut cluster = adopted(dir)?;
    let view = refresh(&mut cluster, |_| {})?;
    if view.roster.named(name).is_some() {
        members::remove(&linked(&cluster)?, name)?;
    } else {
        print_out(format!("{name} has been removed."))?;
    }
    refresh(&mut cluster, |listed| listed.retain(|server| server.name != *name))?;

    // A paused server has not heard of its removal, and `down` would no longer find it.
    if let Some(process) = Process::of(&cluster.layout.server(name).config()) {
        process.signal(name.as_str(), Signal::TERM)?;
        process.signal(name.as_str(), Signal::CONT)?;
        process.ends_within(STOP_LIMIT);
    }
    Ok(())
}

/// Gives the servers of a cluster that was just created their roster, as `new` and `join` would.
pub(super) fn adopt_new(cluster: &Cluster) -> Outcome {
    let layout = &cluster.layout;
    let adoption = Adoption { remaining: BTreeSet::new(), ..Adoption::plan(layout, None)? };
    adoption.save(layout)?;

    for server in &cluster.servers {
        let config = config::load(&layout.server(&server.name).config())?;
        adopt_stopped(layout, &config)?;
        // A member without a database counts as wiped.
        FjallStore::open(&data_dir::database(&config.data))?;
    }
    Ok(())
}

/// Opens an existing cluster, with its current servers.
pub(super) fn open(dir: Option<&Path>) -> Result<Cluster, UpError> {
    let dir = location::folder(dir)?;
    // Canonicalize, since processes are found by this path. `init::open` reports a missing folder.
    let mut cluster = init::open(&dir.canonicalize().unwrap_or(dir))?;
    if cluster.layout.is_adopted() {
        refresh(&mut cluster, |_| {})?;
    }
    Ok(cluster)
}

/// Opens the cluster and adopts its running servers. The others are adopted when they start.
fn adopted(dir: Option<&Path>) -> Outcome<Cluster> {
    let cluster = open(dir)?;
    let running = linked(&cluster)?;
    if running.iter().any(|config| matches!(roster_file::read(&config.data), Ok(None))) {
        let founders = Adoption::plan(&cluster.layout, None)?.view.servers();
        let names = founders.into_iter().map(|server| server.name);
        let not_running =
            names.filter(|name| running.iter().all(|server| server.name != *name)).collect();
        adopt::hand_over(
            cluster.layout.dir(),
            &Adopt { without: not_running, ..Adopt::default() },
        )?;
    }
    Ok(cluster)
}

/// Updates `client.toml` from the rosters in the folder, after `edit` has changed its list. Returns
/// the newest roster.
fn refresh(cluster: &mut Cluster, edit: impl FnOnce(&mut Vec<ServerAddr>)) -> Outcome<ClusterView> {
    let layout = cluster.layout.clone();
    let dir = layout.dir();
    as_owner_of(dir, || {
        let _guard = lock_file(dir, File::open(dir))?;
        let adoption = update_adoption(&layout)?;

        *cluster = init::open(dir)?;
        let mut listed = cluster.servers.clone();
        edit(&mut listed);
        listed.retain(|server| {
            adoption.view.roster.named(&server.name).is_some() || is_empty(&layout, &server.name)
        });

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
    let key = init::load_authority(layout)?.roster_key();
    for entry in fs::read_dir(layout.servers()).into_iter().flatten().flatten() {
        let data = ServerLayout { dir: entry.path() }.configured_data();
        if let Ok(Some(stored)) = roster_file::read(&data)
            && stored.key == key
        {
            adoption.learn(&stored.view);
        }
    }

    if adoption != saved {
        adoption.save(layout)?;
    }
    Ok(adoption)
}

/// Whether the server runs from this cluster's folder, and has to join before it can start.
pub(super) fn is_empty(layout: &Layout, name: &ServerName) -> bool {
    let server = layout.server(name);
    layout.is_adopted() && server.dir.exists() && !server.has_data()
}

/// The first unused name from s1 on whose port is free. As in a new cluster, the port of sN is that
/// of s1 plus N - 1.
fn next_server(cluster: &Cluster) -> Outcome<ServerAddr> {
    let first = init::first_address(&cluster.layout)?
        .and_then(|address| address.parse::<SocketAddr>().ok());
    let first = first.ok_or("add servers to this cluster with `invite` and `join`")?;

    for (port, number) in (first.port()..=u16::MAX).zip(1_u32..) {
        let Ok(name) = ServerName::new(format!("s{number}")) else { continue };
        let addr = SocketAddr::new(first.ip(), port);
        let server = ServerAddr { name, addr: addr.to_string() };
        let is_listed =
            |listed: &ServerAddr| listed.name == server.name || listed.addr == server.addr;
        let is_used = cluster.servers.iter().any(is_listed)
            || cluster.layout.server(&server.name).dir.exists()
            || location::is_taken(addr);
        if !is_used {
            return Ok(server);
        }
    }
    Err("no port is free".into())
}

/// Waits until the running servers are linked to each other, and returns their configurations.
/// Fails if none is running.
fn linked(cluster: &Cluster) -> Outcome<Vec<Config>> {
    let file = |server: &ServerAddr| cluster.layout.server(&server.name).config();
    let runs = |server: &ServerAddr| {
        Process::of(&file(server)).is_some_and(|process| !process.is_paused())
    };
    let running = cluster.with_only(runs);
    if running.servers.is_empty() {
        return Err("this needs a majority of the servers, but none is running; start them".into());
    }

    start(&running, "the running servers are linked to each other", status::all_ready)?;
    running.servers.iter().map(|server| Ok(config::load(&file(server))?)).collect()
}

/// Makes a server without data a member under a new identity, and starts it.
pub(super) fn join_empty(cluster: &mut Cluster, server: &ServerAddr) -> Outcome {
    let layout = cluster.layout.clone();
    let home = layout.server(&server.name);
    let lock = lock_server(&home)?;
    if home.has_data() {
        // Another command was faster.
        return Ok(());
    }

    let roster = refresh(cluster, |_| {})?.roster;
    let is_wiped = |member: &&Member| is_empty(&layout, &member.name);
    let wiped: Vec<&Member> = roster.members.iter().filter(is_wiped).collect();
    if wiped.len() == roster.members.len() && home.config().exists() {
        // No member has any data, so there is nobody to join. Found the cluster again.
        let refounding = Refounding {
            name: server.name.clone(),
            address: server.addr.clone(),
            public_name: roster.public_name.clone(),
            authority: init::load_authority(&layout)?,
            token_key: files::read(&layout.token_key())?,
            replaces: Some(roster.clone()),
            resumes: None,
        };
        refounding.write(&home.config(), &home.configured_data(), || Ok(()))?;
        drop(lock);
        start(&cluster.with_only(|other| other == server), "it is ready", status::all_ready)?;
    } else {
        let running = linked(cluster)?;
        let executor = running.first().ok_or("no server is running")?;

        // An invitation needs a majority. If too many voters are wiped, go on without them.
        let has_majority = roster
            .has_majority(&roster.voters, |disk| wiped.iter().all(|member| member.disk != disk));
        if !has_majority {
            let lost = wiped.iter().map(|member| member.name.clone()).collect();
            control::roster(executor, RosterCommand::Recover { lost }, |line| print_err(line))?;
        }

        let link = control::roster(executor, RosterCommand::Invite { places: 1 }, |_| {})?;
        join::in_folder(&home.dir, server, link.parse()?)?;
    }
    refresh(cluster, |_| {}).map(drop)
}

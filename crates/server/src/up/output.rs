//! The output of `up`: the servers' status and the next steps.

use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_services::config;
use chatty_services::control::{self, ControlError};
use chatty_services::init::{Cluster, quoted};
use chatty_services::system::console::print_err;

use super::process::Process;
use super::status::ServerStatus;

/// The timeout for connecting to a local web app.
const CONNECT_LIMIT: Duration = Duration::from_secs(1);

/// Prints the owner's link if every server says that there is no owner, and returns whether it did.
/// The link is secret, so it goes to standard error: piped standard output may be stored somewhere.
pub(super) fn lead_with_owner_link(cluster: &Cluster) -> bool {
    for server in &cluster.servers {
        let name = &server.name;
        let Ok(config) = config::load(&cluster.layout.server(name).config()) else { return false };
        match control::has_owner(&config) {
            Ok(false) => {}
            Err(ControlError::Refused(_)) => {
                print_err(
                    "This cluster still runs an earlier version. To upgrade, run `down` and then `up`.",
                );
                return false;
            }
            Ok(true) | Err(_) => return false,
        }
    }

    let is_printed = cluster.print_new_owner_link(&mut std::io::stderr());
    print_err(if is_printed {
        "The `Open:` address below doesn't make you the owner.\n"
    } else {
        "The chat has no owner yet. `chatty-server owner` prints the link for that."
    });
    is_printed
}

/// Formats a table with a row for each server. `seen` has the servers' statuses, in their order.
pub(super) fn table(cluster: &Cluster, seen: &[Option<ServerStatus>]) -> String {
    let mut text = row(["NAME", "ADDRESS", "STATE", "LINKS", "PID"]);
    let others = cluster.servers.len().saturating_sub(1);
    for (server, seen) in cluster.servers.iter().zip(seen) {
        let process = Process::of(&cluster.layout.server(&server.name).config());
        let pid = process.map_or("-".to_owned(), |process| process.id().to_string());
        let (state, links) = match (seen, process) {
            (Some(seen), _) => (seen.state.to_string(), format!("{} of {others}", seen.linked)),
            (None, Some(_)) => ("no answer".to_owned(), "-".to_owned()),
            (None, None) => ("down".to_owned(), "-".to_owned()),
        };
        text += &row([server.name.as_str(), &server.addr, &state, &links, &pid]);
    }
    text
}

fn row([name, address, state, links, pid]: [&str; 5]) -> String {
    format!("{name:<6} {address:<21} {state:<12} {links:<9} {pid}\n")
}

/// Formats the next steps. `dir` is the folder as the user gave it. `scripts/cluster` replaces the
/// commands with its own.
pub(super) fn next_steps(cluster: &Cluster, dir: Option<&Path>) -> String {
    let mut text = String::new();
    if let Some(page) = web_address(cluster) {
        text += &format!("Open: {page}\n");
    }

    let irc = irc_addresses(cluster);
    if !irc.is_empty() {
        text += &format!("IRC:  {}\n", irc.join(" "));
    }

    let program = std::env::args_os().next().map_or("chatty-server".into(), PathBuf::from);
    let folder = quoted(cluster.layout.dir());

    // Without a folder, both programs use the same defaults, but `chatty` checks its environment
    // first.
    let is_named = dir.is_some() || std::env::var_os("CHATTY_CLUSTER").is_some();
    let talk_option = if is_named { format!(" --cluster {folder}") } else { String::new() };
    let stop_option = if dir.is_some() { format!(" --dir {folder}") } else { String::new() };
    text += &format!("Talk: {}{talk_option}\n", quoted(&program.with_file_name("chatty")));
    text += &format!("Stop: {} down{stop_option}\n", quoted(&program));
    text + &format!("Data: {folder}\n")
}

/// Suggests killing the server at which the owner's link opens, if the others are a majority.
pub(super) fn failover_suggestion(cluster: &Cluster) -> Option<String> {
    // The others are a majority only if there are at least three servers.
    let [first, _, _, ..] = cluster.servers.as_slice() else { return None };
    let name = &first.name;
    let pid = Process::of(&cluster.layout.server(name).config())?.id();
    Some(format!(
        "\nNext: open the owner's link above and send a message. Then kill {name}, and keep chatting:\n  \
         kill -KILL {pid}\n"
    ))
}

/// The addresses at which the servers are configured to serve IRC.
fn irc_addresses(cluster: &Cluster) -> Vec<String> {
    let files = cluster.servers.iter().map(|server| cluster.layout.server(&server.name).config());
    let gateways = files.filter_map(|file| config::load(&file).ok()?.irc);
    gateways.flat_map(|irc| irc.listen).map(|address| address.to_string()).collect()
}

/// Returns the web address of the first server that serves the web app on the same port as its UDP
/// socket.
fn web_address(cluster: &Cluster) -> Option<String> {
    let mut addresses =
        cluster.servers.iter().filter_map(|server| server.addr.parse::<SocketAddr>().ok());
    let is_open = |address: &SocketAddr| TcpStream::connect_timeout(address, CONNECT_LIMIT).is_ok();
    addresses.find(is_open).map(|address| format!("http://{address}/"))
}

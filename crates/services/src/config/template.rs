//! The text of a new `server.toml`, which `chatty-server init`, `new` and `join` write. Its
//! comments explain the keys and show their defaults, so the file also serves as the operator's
//! reference.
//!
//! There are two variants. [`template`] is for a cluster without a roster, whose servers are listed
//! in the file. [`member_template`] is for a member of a roster.

use std::net::SocketAddr;

use chatty_core::config::{Limits, Timing};
use chatty_core::id::ServerName;
use chatty_core::session::ServerAddr;
use chatty_core::types::file::format_size;
use toml::Table;

use super::{ADDRESS_SESSIONS, CHECK_SECONDS, DISK_RESERVE_MIB, PURGE_SECONDS, WATCHDOG};

/// The optional keys that a new configuration sets, by section. Each table is printed as TOML lines
/// among the comments of its section.
#[derive(Default)]
#[doc(hidden)]
pub struct Sections {
    /// The keys at the top level of the file.
    pub top: Table,
    pub web: Table,
    /// With `None`, even the `[irc]` heading is left out, because older servers would reject it.
    pub irc: Option<Table>,
    pub limits: Table,
    pub retention: Table,
    pub push: Table,
}

/// The configuration of a server without a roster. It ends with the fixed list of `servers`, and
/// expects the certificates and key files in its own folder.
pub(crate) fn template(name: &ServerName, listen: SocketAddr, servers: &[ServerAddr]) -> String {
    let server_list: String = servers
        .iter()
        .map(|server| {
            format!("\n[[servers]]\nname = \"{}\"\naddr = \"{}\"\n", server.name, server.addr)
        })
        .collect();
    let text = render(name, listen, "", &Sections::default());
    format!(
        "{text}
# All servers of the cluster, including this one. The list and its order must be the same everywhere.
# The first seven are voters: a message is replicated once a majority of them have it on disk.
{}",
        server_list.trim_start()
    )
}

/// The configuration of a server that has its certificates, its key files and the roster in its
/// data folder.
#[doc(hidden)]
pub fn member_template(name: &ServerName, listen: SocketAddr, sections: &Sections) -> String {
    render(name, listen, "data/", sections)
}

/// Renders everything but the server list. `credentials_folder` is put before the names of the
/// certificates and key files, so it is either empty or ends in a slash.
fn render(
    name: &ServerName,
    listen: SocketAddr,
    credentials_folder: &str,
    sections: &Sections,
) -> String {
    let Sections { top, web, irc, limits, retention, push } = sections;
    let irc = irc.as_ref().map(|table| format!("[irc]\n{table}")).unwrap_or_default();

    // The defaults that the comments in the file show.
    let Limits {
        sessions,
        session_rate,
        room_rate,
        guest_rate,
        guest_burst,
        accounts,
        password_chars,
        rooms,
        rooms_founded,
        conversations,
        conversations_each,
        list_rate,
        file_bytes,
        account_file_bytes,
        cluster_file_bytes,
        session_queue_bytes,
        live_queue_bytes,
        unsaved_bytes,
        attach_lag,
        ..
    } = Limits::default();

    let session_queue_kib = session_queue_bytes / 1024;
    let live_queue_kib = live_queue_bytes / 1024;
    let unsaved_kib = unsaved_bytes / 1024;
    let file_size = format_size(file_bytes);
    let account_files_size = format_size(account_file_bytes);
    let cluster_files_size = format_size(cluster_file_bytes);
    let watchdog_seconds = WATCHDOG.as_secs();
    let settled_seconds = Timing::default().settled.as_secs();

    // The defaults in `[web]` depend on the UDP address. On loopback, the web app listens at the
    // same address and admits guests. Anywhere else it has no listener, and refuses guests.
    let is_loopback = listen.ip().is_loopback();
    let web_listen = if is_loopback { format!("\"{listen}\"") } else { String::new() };
    let web_guests = if is_loopback { "yes" } else { "no" };

    // A table's placeholder, such as `{web}`, expands to nothing or to whole lines. That is why a
    // comment can follow it directly.
    format!(
        r#"# Configuration of a chatty server. Check changes with: chatty-server check --config FILE
# Relative paths are relative to this file's folder. Commented-out keys show their defaults.
# A cluster setting (chatty-server config list) overrides the same key here.

# This server's name in the cluster.
name = "{name}"

# UDP address for other servers and clients. "0.0.0.0:PORT" listens on all IPv4 addresses of this
# machine, "[::]:PORT" on all IPv4 and IPv6 addresses.
listen = "{listen}"

# The data folder. Only one process can use it at a time. Back it up with: chatty-server backup
data = "data"

# This server's certificate and private key, both issued by the cluster's certificate authority.
certificate = "{credentials_folder}server.pem"
key = "{credentials_folder}server.key"

# The certificate of the cluster's authority.
authority = "{credentials_folder}authority.pem"

# The secret key that signs session tokens. It must be the same on all servers.
token_key = "{credentials_folder}token.key"

# How many links push each new message to this server. 1 uses the least traffic, 2 hides a stalled
# link, and "all" uses every link.
# feeds = 2

# Queues and caches fit the container's memory limit, or half of the machine's memory. To give them
# less, add a line such as: memory = "192 MiB"

# Whether people without an account can join with a native client. With "no" they need an invitation
# (`chatty invite`). The web app has its own setting in [web].
# guests = "yes"
{top}
[web]
{web}# TCP addresses of the web app. On loopback nothing else is needed. Anywhere else, browsers need a
# certificate that they trust (docs/operate/web-hosting.md), for example:
#   listen = ["0.0.0.0:443"]
#   address = "https://chat.example.org"
#   https = "acme"
# "acme" gets and renews it from Let's Encrypt, or from acme_directory = "URL", whose root certificate
# can be given as acme_authority = "FILE". acme_email is the contact address. With "private", users
# install the cluster's own root certificate. To use your own files instead of https:
#   certificate = "/etc/letsencrypt/live/chat.example.org/fullchain.pem"
#   key = "/etc/letsencrypt/live/chat.example.org/privkey.pem"
# Set the other servers' web addresses in their [[servers]] entries: page = "https://s2.example.org"
# listen = [{web_listen}]
# Addresses or networks ("172.18.0.0/16") of reverse proxies whose X-Forwarded-For header is trusted.
# trusted_proxies = []
# If a proxy forwards another name than this server's own to it alone, browsers fail over to that:
#   direct_address = "https://s1.example.org"
# Whether people without an account can join in the web app. With "no" they need an invitation.
# The default is "yes" on loopback and "no" anywhere else.
# guests = "{web_guests}"

# To serve IRC clients (docs/use/irc.md), add a section like this one. Anywhere but on loopback
# it needs TLS, and uses the web app's certificate. Only listen is required. guests has the same default as in
# [web], and the two names are what IRC clients show.
#   [irc]
#   listen = ["[::]:6697"]
#   guests = "no"
#   server_name = "{name}.chatty"
#   network = "chatty"
{irc}
[limits]
{limits}# Maximum number of connected clients.
# sessions = {sessions}
# Maximum number of clients from one IP address (for IPv6, one /64 network).
# address_sessions = {ADDRESS_SESSIONS}
# How many events this server can lag behind the others before it redirects clients to another server.
# attach_lag = {attach_lag}
# Messages per second from one account. Other requests count as several messages: 20 for a list or a
# name change, 10 for joining a room, and 20 more for creating one. Requests over the limit are
# refused as busy, with a retry delay.
# session_rate = {session_rate}
# Messages per second to one room through this server.
# room_rate = {room_rate}
# New guest accounts per second on this server, and the burst size.
# guest_rate = {guest_rate}
# guest_burst = {guest_burst}
# Maximum number of accounts. Each permanently uses about 300 bytes of memory on every server. At the
# limit, only existing accounts can sign in.
# accounts = {accounts}
# Minimum number of characters in a new password. chatty's own clients may ask for {password_chars} anyway.
# password_length = {password_chars}
# Maximum number of rooms in total (up to 2 KiB of memory each on every server), and per creator.
# rooms = {rooms}
# rooms_founded = {rooms_founded}
# Maximum number of direct conversations in total (each permanently uses about 500 bytes of memory on
# every server), and the number that one account can start on this server since its last restart.
# conversations = {conversations}
# conversations_each = {conversations_each}
# List entries (rooms, who, status) scanned per second, for all clients together.
# list_rate = {list_rate}
# Maximum size of one attachment (at most "8 GiB"; 0 turns attachments off), of all attachments of one
# account, and of all attachments. Use the same values on all servers.
# file_size = "{file_size}"
# account_files_size = "{account_files_size}"
# cluster_files_size = "{cluster_files_size}"
# Queue sizes in KiB: for a slow client (when full, it refetches the missed messages), for a slow
# server (when full, it requests what it missed), and for the disk (when full, writes are refused as
# busy, with a retry delay).
# session_queue_kib = {session_queue_kib}
# live_queue_kib = {live_queue_kib}
# unsaved_kib = {unsaved_kib}
# Free space in MiB to keep on the data volume. Below it, clients can read but not write. Below a
# quarter of it, replication from other servers pauses too.
# disk_reserve_mib = {DISK_RESERVE_MIB}
# Seconds that the server can hang before the watchdog terminates it (exit code 3), so that it can be
# restarted.
# watchdog_seconds = {watchdog_seconds}
# Seconds that a client must be connected before it can be asked to move to a server with clearly
# fewer clients. 0 disables rebalancing.
# settled_seconds = {settled_seconds}

[retention]
{retention}# Retention for rooms without their own policy (`chatty keep`). 0 means no limit.
# Use the same values on all servers.
# days = 0
# messages = 0
# Seconds between checks for expired messages.
# check_seconds = {CHECK_SECONDS}
# Seconds from a deletion until the server rewrites its files to remove the text (`chatty-server purge`).
# purge_seconds = {PURGE_SECONDS}

[push]
{push}# Notifications for browsers and phones whose app is closed. The server sends them, encrypted, to the
# push services of Apple, Google, Microsoft and Mozilla. Use the same values on all servers.
# enabled = true
# Whether notifications show the message's text, or only its author and room.
# include_text = true
# Further push services (HOST or HOST:PORT) that users can subscribe with, even on a private network.
# extra_hosts = []
# Where push services can reach you. The default is the web app's address.
#   contact = "admin@example.org"

[monitoring]
# A separate TCP address for /health and /metrics over plain HTTP (docs/operate/monitoring.md),
# and the addresses or networks that it answers. By default there is none, and it answers private networks.
#   listen = "0.0.0.0:9740"
#   allow = ["10.0.0.9"]

[log]
# "error", "warn", "info", "debug", "trace" or "off", optionally with levels for modules, as in
# "info,chatty_server=debug". Apply a change to a running server with: chatty-server reload
# level = "info"
# "human", or "json" for one object per line.
# format = "human"
"#
    )
}

//! The configuration that `init` writes: the reference of all keys.

use std::net::SocketAddr;

use chatty_core::config::{Limits, Timing};
use chatty_core::id::Slot;
use chatty_core::session::ServerAddr;

use super::{ADDRESS_SESSIONS, CHECK_SECONDS, DISK_RESERVE_MIB, WATCHDOG};

/// The text of a new configuration, every key explained.
pub(crate) fn template(name: &Slot, listen: SocketAddr, servers: &[ServerAddr]) -> String {
    let list: String = servers
        .iter()
        .map(|server| {
            format!("\n[[servers]]\nname = \"{}\"\naddr = \"{}\"\n", server.name, server.addr)
        })
        .collect();
    let Limits {
        sessions,
        session_rate,
        room_rate,
        guest_rate,
        guest_burst,
        accounts,
        rooms,
        rooms_founded,
        conversations,
        conversations_each,
        list_rate,
        session_queue_bytes,
        live_queue_bytes,
        unsaved_bytes,
        attach_lag,
        ..
    } = Limits::default();
    let [session_queue, live_queue, unsaved] =
        [session_queue_bytes, live_queue_bytes, unsaved_bytes].map(|bytes| bytes / 1024);
    let watchdog = WATCHDOG.as_secs();
    let settled = Timing::default().settled.as_secs();
    // What goes without saying, once there is a page.
    let (page, page_guests) = if listen.ip().is_loopback() {
        (format!("\"{listen}\""), "yes")
    } else {
        (String::new(), "no")
    };
    format!(
        r#"# A chatty server. Check a change with: chatty-server check --config FILE
# Relative paths begin at the folder of this file. A key with a '#' before it shows its default.

# Which of the servers below this one is.
name = "{name}"

# UDP address for everything: other servers and clients. "0.0.0.0:PORT" is all IPv4 addresses of this
# machine, "[::]:PORT" those of IPv4 and IPv6.
listen = "{listen}"

# Where everything is kept. One process at a time. To back it up: chatty-server backup.
data = "data"

# This server's certificate and its key (secret), both from the cluster's authority.
certificate = "server.pem"
key = "server.key"

# The certificate of the cluster's authority. Its key belongs on no server.
authority = "authority.pem"

# The key that session tokens are signed with: secret, the same on all servers.
token_key = "token.key"

# How many links push each new message to this server: 1 costs the least traffic, 2 hides a stuck
# link, "all" never tells a link to stop.
# feeds = 2

# Whether people without an account may come in with a program. With "no" they need an invitation
# (`chatty invite`). For the page [web] has a line of its own.
# guests = "yes"

[web]
# TCP addresses of the page. On loopback it needs nothing else. Elsewhere browsers want a name and a
# certificate that they trust (docs/page.md), for instance:
#   listen = ["0.0.0.0:443"]
#   address = "https://chat.example.org"
#   certificate = "/etc/letsencrypt/live/chat.example.org/fullchain.pem"
#   key = "/etc/letsencrypt/live/chat.example.org/privkey.pem"
# Of the other servers' pages, each [[servers]] below may say so: page = "https://s2.example.org"
# listen = [{page}]
# Addresses or networks ("172.18.0.0/16") of proxies in front of it, whose X-Forwarded-For is believed.
# trusted_proxies = []
# Whether people without an account may come in through the page. With "no" they need an invitation.
# If nothing is said they may on loopback, and not elsewhere.
# guests = "{page_guests}"

[limits]
# Clients attached at once.
# sessions = {sessions}
# Of those, from one address (of IPv6: from one network of 64 bits).
# address_sessions = {ADDRESS_SESSIONS}
# How many events of other servers may be missing here. Beyond, clients are sent to another server.
# attach_lag = {attach_lag}
# Messages a second from one account. Other requests count for more, by what they cost: a list or a
# new name for 20 messages, joining a room for 10, making one for 20 more. What is beyond is refused
# as busy, with the time to wait.
# session_rate = {session_rate}
# Messages a second into one room through this server.
# room_rate = {room_rate}
# New accounts a second, on this server, for clients that come without one; and how many at once.
# guest_rate = {guest_rate}
# guest_burst = {guest_burst}
# Accounts in all: each takes some 300 bytes of memory on every server, for ever. Beyond, only clients
# that have an account come in.
# accounts = {accounts}
# Rooms in all (up to 2 KiB of memory each on every server), and made by one account.
# rooms = {rooms}
# rooms_founded = {rooms_founded}
# Conversations of two people in all (some 500 bytes of memory each on every server, for ever), and
# begun by one account on this server since it started.
# conversations = {conversations}
# conversations_each = {conversations_each}
# Entries of lists (rooms, who, status) gone through a second for all clients together.
# list_rate = {list_rate}
# KiB that wait in memory for one slow client (beyond, it is told of a gap and reads again), for one
# slow server (beyond, it asks for what it missed), and for the disk (beyond, writes are refused as
# busy, with the time to wait).
# session_queue_kib = {session_queue}
# live_queue_kib = {live_queue}
# unsaved_kib = {unsaved}
# MiB left free on the volume of `data`: below that, writes of clients are refused and reads go on;
# below a quarter of it, so is what other servers have.
# disk_reserve_mib = {DISK_RESERVE_MIB}
# Seconds that the server may do nothing at all before it ends itself (exit code 3), so that it is
# started again.
# watchdog_seconds = {watchdog}
# Seconds that a client stays where it is before it may be asked to move to a server that has clearly
# fewer clients; 0: nobody is asked.
# settled_seconds = {settled}

[retention]
# What rooms keep that have no policy of their own (`chatty keep`); 0: everything, for ever.
# The same on all servers.
# days = 0
# messages = 0
# Seconds between two searches for what is no longer kept.
# check_seconds = {CHECK_SECONDS}

[log]
# "error", "warn", "info", "debug", "trace", "off", or with levels for parts of the program, as in
# "info,chatty_server=debug". A running server takes a new one with: chatty-server reload
# level = "info"
# "human", or "json" for an object a line.
# format = "human"

# All servers of the cluster, this one included: the same list, in the same order, on all of them.
# The first seven vote: a message is replicated when most of these have it on disk.
{list}"#,
        list = list.trim_start()
    )
}

//! How benchmark clients connect to the servers.
//!
//! `--through` selects a [`BenchTransport`]. QUIC is built into the client's driver, which does a
//! client's networking. WebSockets are plugged into the driver as a *custom transport*: a function
//! that connects to a given address. Its type is called [`Door`], and is unrelated to a room's join
//! policy.
//!
//! A [`Connector`] creates drivers with either transport, and [`raise_file_limit`] lets the process
//! open enough sockets for them.

use std::time::Duration;

use chatty_client::driver::{Door, Driver, Machine, Sockets};
use chatty_net::Trust;
use chatty_protocol::client::Timing;
use clap::ValueEnum;
use nix::sys::resource::{Resource, getrlimit, setrlimit};

use super::websocket;
use crate::Trouble;

/// How many open files this process needs besides those of its clients.
const OTHER_FILES: u64 = 256;
/// The most files that a client has open: a socket, and the lock for creating its account.
const FILES_PER_CLIENT_MAX: u64 = 2;
/// How long a server may be silent before a web client fails over.
const WEB_SILENCE_MAX: Duration = Duration::from_millis(4000);
/// How long a web client waits for the answer to a ping when it suspects that its server is gone.
const WEB_PROBE_TIMEOUT: Duration = Duration::from_millis(1500);

/// The transport that clients connect with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum BenchTransport {
    /// Over QUIC, like native clients.
    Quic,
    /// Over WebSocket, like the web app. Only for servers on this machine.
    Web,
}

impl BenchTransport {
    /// The value of `--through`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Quic => "quic",
            Self::Web => "web",
        }
    }

    /// The custom transport for the driver, or `None` if the driver's own sockets are used.
    pub fn custom_transport(self) -> Option<Door> {
        match self {
            Self::Quic => None,
            // `None` lets the system choose the source address.
            Self::Web => Some(websocket::custom_transport(None)),
        }
    }

    /// The client's timeouts over this transport, with `request_timeout` for each request.
    pub fn timing(self, request_timeout: Duration) -> Timing {
        let timing = Timing { patience: request_timeout, ..Timing::default() };
        match self {
            Self::Quic => timing,
            // The web app gets fewer signs of life from its server, so it waits longer.
            Self::Web => Timing { silence: WEB_SILENCE_MAX, probe: WEB_PROBE_TIMEOUT, ..timing },
        }
    }
}

/// Everything a client needs to connect to any server.
#[derive(Clone)]
pub struct Connector {
    /// Whether the client has its own sockets, or shares one with other clients.
    pub sockets: Sockets,
    /// Which server certificates the client accepts.
    pub trust: Trust,
    /// A custom transport, used instead of the sockets.
    pub custom_transport: Option<Door>,
}

impl Connector {
    /// Creates a driver for a client's state machine. Must be called inside a tokio runtime.
    pub fn drive<M: Machine>(&self, machine: M) -> Driver<M> {
        let driver = Driver::of(machine, self.sockets.clone(), self.trust.clone());
        match &self.custom_transport {
            Some(transport) => driver.through(transport.clone()),
            None => driver,
        }
    }
}

/// Raises the soft limit on open files, 1,024 by default, to fit this many clients as far as the
/// hard limit allows. Fails if web clients cannot have a socket each.
pub fn raise_file_limit(clients: usize, transport: BenchTransport) -> Result<(), Trouble> {
    let clients = u64::try_from(clients).unwrap_or(u64::MAX);
    let (soft_limit, hard_limit) = getrlimit(Resource::RLIMIT_NOFILE)?;
    let wanted = clients.saturating_mul(FILES_PER_CLIENT_MAX).saturating_add(OTHER_FILES);

    // The limit is never lowered.
    let new_limit = wanted.min(hard_limit).max(soft_limit);
    if new_limit > soft_limit {
        setrlimit(Resource::RLIMIT_NOFILE, new_limit, hard_limit)?;
    }

    // Only web clients need a socket each. Over QUIC, many clients share one.
    if transport == BenchTransport::Web && new_limit < clients.saturating_add(OTHER_FILES) {
        let reason = format!(
            "this process can open {hard_limit} files, too few for {clients} web clients; raise \
             its hard limit (`ulimit -Hn`), or use fewer"
        );
        return Err(Trouble::Say(reason));
    }
    Ok(())
}

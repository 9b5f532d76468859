//! How benchmark clients connect to the servers.

use std::time::Duration;

use chatty_client::driver::{Door, Driver, Machine, Sockets};
use chatty_net::Trust;
use chatty_protocol::client::Timing;
use clap::ValueEnum;
use nix::sys::resource::{Resource, getrlimit, setrlimit};

use super::websocket;
use crate::Trouble;

/// The files that this process needs besides those of its clients.
const OTHER_FILES: u64 = 256;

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

    /// The custom transport that replaces the client's sockets, if any.
    pub fn custom_transport(self) -> Option<Door> {
        match self {
            Self::Quic => None,
            Self::Web => Some(websocket::custom_transport(None)),
        }
    }

    /// The client's timeouts. The web app gets fewer signs of life from its server, so it waits
    /// longer.
    pub fn timing(self, timeout: Duration) -> Timing {
        let timing = Timing { patience: timeout, ..Timing::default() };
        let ms = Duration::from_millis;
        match self {
            Self::Quic => timing,
            Self::Web => Timing { silence: ms(4000), probe: ms(1500), ..timing },
        }
    }
}

/// Everything a client needs to connect to any server.
#[derive(Clone)]
pub struct Connector {
    pub sockets: Sockets,
    pub trust: Trust,
    /// A custom transport, used instead of the sockets.
    pub custom_transport: Option<Door>,
}

impl Connector {
    /// Creates a driver for a client. Must be called inside a runtime.
    pub fn drive<M: Machine>(&self, machine: M) -> Driver<M> {
        let driver = Driver::of(machine, self.sockets.clone(), self.trust.clone());
        match &self.custom_transport {
            Some(transport) => driver.through(transport.clone()),
            None => driver,
        }
    }
}

/// Raises the limit on open files, 1,024 by default, to fit this many clients. Each client may need
/// a second file for its account's lock.
pub fn raise_file_limit(clients: usize, transport: BenchTransport) -> Result<(), Trouble> {
    let clients = u64::try_from(clients).unwrap_or(u64::MAX);
    let (now, most) = getrlimit(Resource::RLIMIT_NOFILE)?;
    let allowed = clients.saturating_mul(2).saturating_add(OTHER_FILES).min(most).max(now);
    if allowed > now {
        setrlimit(Resource::RLIMIT_NOFILE, allowed, most)?;
    }

    // Over QUIC many clients share a socket.
    if transport == BenchTransport::Web && allowed < clients.saturating_add(OTHER_FILES) {
        let reason = format!(
            "this process can open {most} files, too few for {clients} web clients; raise its \
             hard limit (`ulimit -Hn`), or use fewer"
        );
        return Err(Trouble::Say(reason));
    }
    Ok(())
}

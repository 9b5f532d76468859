//! Describes a server to its peers and clients: where it listens ([`ServerAddr`]), what it can do
//! at the moment ([`ServerState`]), and whether another server can reach it ([`LinkState`]).

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;

/// A server and where it listens.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ServerAddr {
    /// The server's name.
    pub name: ServerName,
    /// The server's address, as `host:port`.
    pub addr: String,
}

/// What a server can do now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ServerState {
    /// The server is fully operational.
    Ready,
    /// The server lacks many of its peers' events. It accepts no clients until it has nearly caught
    /// up.
    CatchingUp,
    /// The server's clock is wrong. It serves reads and replicates, but rejects writes.
    Fenced,
    /// The server was asked to stop.
    Stopping,
    /// The server can't write, because its disk rejects writes, or because a copy of the running
    /// server on another host writes to the same log. It still serves what it has.
    ReadOnly,
}

impl fmt::Display for ServerState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ready => "ready",
            Self::CatchingUp => "catching up",
            Self::Fenced => "clock off",
            Self::Stopping => "stopping",
            Self::ReadOnly => "read only",
        })
    }
}

/// The state of a server's *link*, which is its connection to one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum LinkState {
    /// The link is open and working.
    Up,
    /// The link is open, but the peer has been silent for so long that the server no longer waits
    /// for it.
    Suspect,
    /// There is no link.
    Down,
}

impl fmt::Display for LinkState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Up => "up",
            Self::Suspect => "suspect",
            Self::Down => "down",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_display_as_words() {
        assert_eq!(LinkState::Suspect.to_string(), "suspect");
        assert_ne!(LinkState::Up.to_string(), LinkState::Down.to_string());
        assert_ne!(ServerState::Ready.to_string(), ServerState::Stopping.to_string());
    }
}

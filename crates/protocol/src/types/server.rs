//! A server as its peers and clients see it: its address, state and reachability.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::types::id::ServerName;

/// A server and where it listens.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ServerAddr {
    /// The server's name.
    pub name: ServerName,
    /// host:port.
    pub addr: String,
}

/// What a server can do now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ServerState {
    /// Fully operational.
    Ready,
    /// Far behind. It accepts no clients until it has nearly caught up.
    CatchingUp,
    /// Its clock is wrong. It serves reads and replicates, but rejects writes.
    Fenced,
    /// It was asked to stop.
    Stopping,
    /// Its disk rejects writes, or its run is duplicated on another host. It serves what it has.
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

/// Whether another server can be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum LinkState {
    /// Linked.
    Up,
    /// Linked, but silent for longer than the suspicion time.
    Suspect,
    /// Not linked.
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

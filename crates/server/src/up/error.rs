//! Why a cluster on this machine is not up, or not down.

use std::io;
use std::path::PathBuf;

use chatty_core::id::Slot;

use crate::config::ConfigError;
use crate::files::FileError;
use crate::init::InitError;

/// The first of ports that are free, as it is typed.
fn first(free: Option<u16>) -> String {
    free.map_or_else(|| "BASE".to_owned(), |port| port.to_string())
}

/// Why `up` or `down` did not do all of it.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// Nobody says where this user's files are.
    #[error("there is no folder for the cluster: set HOME or XDG_DATA_HOME, or pass --dir DIR")]
    NoHome,
    /// The cluster's folder cannot be made.
    #[error("{0}; choose another folder with --dir")]
    Folder(FileError),
    /// Somebody else has a port that a new cluster would have. Nothing was made.
    #[error("127.0.0.1:{port} is in use by another program; choose other ports with --port {}", first(*free))]
    PortTaken {
        /// The port.
        port: u16,
        /// From here on there are enough free ones.
        free: Option<u16>,
    },
    /// The cluster has a server on another machine.
    #[error(
        "{name} is at {addr}, which is not this machine; start it there with: chatty-server run \
         --config FILE"
    )]
    Elsewhere {
        /// Which server.
        name: Slot,
        /// Where it is.
        addr: String,
    },
    /// The cluster cannot be made or read.
    #[error(transparent)]
    Init(#[from] InitError),
    /// A server's configuration.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// A file cannot be used.
    #[error(transparent)]
    File(#[from] FileError),
    /// The system gives no socket or timer to ask the servers with.
    #[error("cannot query the servers' status: {0}")]
    Ask(String),
    /// A server runs for somebody else.
    #[error("cannot signal {name} (process {pid}): {source}; run this as the user who started it")]
    Signal {
        /// Which server.
        name: String,
        /// Its process.
        pid: i32,
        /// What the system says.
        source: io::Error,
    },
    /// It was killed, and is still there.
    #[error("{name} (process {pid}) did not exit; is it blocked on disk I/O?")]
    DoesNotEnd {
        /// Which server.
        name: String,
        /// Its process.
        pid: i32,
    },
    /// A server that was to start alone does not answer. If it has ended, that was told before.
    #[error("{name} does not respond; see {}", log.display())]
    Silent {
        /// Which server.
        name: Slot,
        /// Its log.
        log: PathBuf,
    },
    /// A server does not run or is not linked; which one was told before.
    #[error("the cluster is not fully up; see {}/NAME/log", servers.display())]
    NotWhole {
        /// The folder of the servers' folders.
        servers: PathBuf,
    },
}

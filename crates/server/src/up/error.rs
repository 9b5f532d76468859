//! The errors of `chatty-server up` and `down`, which start and stop a cluster on one machine. The
//! messages are printed for the user.

use std::io;
use std::path::PathBuf;

use chatty_core::id::ServerName;
use chatty_runtime::system::files::FileError;
use chatty_services::config::ConfigError;
use chatty_services::init::InitError;

/// The value to suggest for `--port`: the first of a range of free ports, or a placeholder if no
/// such range was found.
fn suggested_port(free: Option<u16>) -> String {
    free.map_or_else(|| "BASE".to_owned(), |port| port.to_string())
}

/// Why `up` or `down` failed.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// The environment names no home folder.
    #[error("there is no folder for the cluster: set HOME or XDG_DATA_HOME, or pass --dir DIR")]
    NoHome,
    /// The cluster's folder cannot be made.
    #[error("{0}; choose another folder with --dir")]
    Folder(FileError),
    /// A port of the new cluster is in use. Nothing was created.
    #[error("127.0.0.1:{port} is in use by another program; choose other ports with --port {}", suggested_port(*free))]
    PortTaken {
        /// The port.
        port: u16,
        /// The start of a range of free ports, if one was found.
        free: Option<u16>,
    },
    /// The cluster has a server on another machine.
    #[error(
        "{name} is at {addr}, which is not this machine; start it there with: chatty-server run \
         --config FILE"
    )]
    NotLocal {
        /// The server.
        name: ServerName,
        /// Its address.
        addr: String,
    },
    /// The cluster cannot be made or read.
    #[error(transparent)]
    Init(#[from] InitError),
    /// A server's configuration is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// A file cannot be used.
    #[error(transparent)]
    File(#[from] FileError),
    /// A step that reads or changes the cluster's roster has failed, such as a server's join.
    #[error("{0}")]
    Change(#[from] Box<dyn std::error::Error>),
    /// A socket or timer for querying the servers could not be created.
    #[error("cannot query the servers' status: {0}")]
    Query(String),
    /// A server's process cannot be signalled, usually because it belongs to another user.
    #[error("cannot signal {name} (process {pid}): {source}; run this as the user who started it")]
    Signal {
        /// The server.
        name: String,
        /// Its process ID.
        pid: i32,
        /// The system error.
        source: io::Error,
    },
    /// A server was killed but has not exited.
    #[error("{name} (process {pid}) did not exit; is it blocked on disk I/O?")]
    DidNotExit {
        /// The server.
        name: String,
        /// Its process ID.
        pid: i32,
    },
    /// A server that was named in `up NAME` does not respond. If it exited, the reason has already
    /// been printed.
    #[error("{name} does not respond; see {}", log.display())]
    NoResponse {
        /// The server.
        name: ServerName,
        /// Its log file.
        log: PathBuf,
    },
    /// A server is not ready or not linked. The table of servers, which has already been printed,
    /// shows which one.
    #[error("the cluster is not fully up; see {}/NAME/log", servers.display())]
    NotReady {
        /// The folder that contains a folder for each server.
        servers: PathBuf,
    },
}

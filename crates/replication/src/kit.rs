//! Helpers for tests and simulations.

mod disk;
mod old_logs;

pub use chatty_protocol::kit::*;
use chatty_protocol::types::event::Retention;
use chatty_protocol::types::id::{ClusterId, Origin, ServerId};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::token::TokenKey;
use chatty_protocol::wire::frame::SERVER_MINOR;
use chatty_protocol::wire::session::ServerAddr;

use crate::config::{Config, Feeds, InitialPush, Limits, Mesh, ServerIdentity, Timing};
use crate::io::{DiskHealth, PasswordDone, PasswordWork, Peer};
use crate::store::{Batch, Committed, Entry, Outcome};

pub use disk::{Disk, InterceptedDisk};
pub use old_logs::OldLogs;

fn addr(n: u8) -> String {
    format!("s{n}:1")
}

/// The default configuration for the first run of server `n` in a cluster of `servers`.
pub fn config(n: u8, servers: u8) -> Config {
    let Peer { slot: name, generation, server, origin, .. } = peer(n);
    Config {
        me: ServerIdentity {
            cluster: ClusterId::new(1),
            slot: name,
            generation,
            server,
            origin,
            prev: None,
            addr: addr(n),
        },
        servers: (1..=servers).map(|n| ServerAddr { name: nth_name(n), addr: addr(n) }).collect(),
        token_key: TokenKey::new([1; 32]),
        feeds: Feeds::DEFAULT,
        mesh: Mesh { start: InitialPush::Pruned, ..Mesh::default() },
        timing: Timing::default(),
        limits: Limits::default(),
        retention: Retention::default(),
    }
}

/// Server `n` as the others see it, in its first run.
pub fn peer(n: u8) -> Peer {
    Peer {
        slot: nth_name(n),
        generation: 0,
        server: ServerId::new(n.into()),
        origin: Origin::at(WALL_MS, n.into()),
        standing: DiskHealth::Sound,
        minor: SERVER_MINOR,
    }
}

/// A synchronous, deterministic stand-in for the server's password thread.
pub fn password(work: &PasswordWork) -> PasswordDone {
    let hash = |password: &Secret| blake3::hash(password.reveal().as_bytes()).to_hex().to_string();
    match work {
        PasswordWork::Hash(new) => PasswordDone::Hashed(hash(new)),
        PasswordWork::Check { given, hashes } => {
            let index = hashes.iter().position(|known| *known == hash(given));
            index.map_or(PasswordDone::Wrong, PasswordDone::Matched)
        }
        PasswordWork::Change { given, hash: known, new } => {
            if *known == hash(given) {
                PasswordDone::Hashed(hash(new))
            } else {
                PasswordDone::Wrong
            }
        }
    }
}

/// The result of committing a batch to an empty disk.
pub fn commit_to_empty_disk(batch: &Batch) -> Committed {
    let outcome = |entry: &Entry| match entry.event.identity() {
        Some(_) => Outcome::New,
        None => Outcome::NoMessage,
    };
    Committed { outcomes: batch.entries.iter().map(outcome).collect(), ..Committed::default() }
}

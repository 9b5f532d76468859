//! Fuzz targets for untrusted bytes from sockets, disks and files.
//!
//! Each [`Target`] feeds arbitrary bytes to the real code and panics if a guarantee is violated:
//! the code must not panic or exceed a memory limit ([`memory`]), decoded values must round-trip,
//! and a replica's invariants must hold. libFuzzer searches for violations (`scripts/dev fuzz`). The
//! inputs that it found interesting are stored in `corpus/` and replayed by an ordinary test.

mod client;
mod database;
mod decode;
mod extensions;
mod files;
mod input;
mod irc;
pub mod kinds;
pub mod memory;
mod replica;
mod rows;

use memory::MIB;

/// A fuzz target.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// Its name, and that of its corpus.
    pub name: &'static str,
    /// A description of what it fuzzes.
    pub what: &'static str,
    run: fn(&[u8]),
    /// The maximum memory that it may use besides the input, in bytes.
    bytes_max: usize,
}

macro_rules! targets {
    ($($name:literal $run:path, $mib:literal MiB: $what:literal;)*) => {
        /// All targets.
        pub const TARGETS: &[Target] = &[$(Target {
            name: $name,
            what: $what,
            run: $run,
            bytes_max: $mib * MIB,
        }),*];
    };
}

targets! {
    "frame" decode::frame, 8 MiB: "frames between servers, and the hello";
    "request" decode::request, 8 MiB: "requests of a client";
    "item" decode::item, 8 MiB: "items to a client";
    "transfer" decode::transfer, 8 MiB: "frames of file transfers, their tickets and their parts";
    "event" decode::event, 8 MiB: "events, their bodies, chains and what is left of them";
    "extensions" extensions::run, 8 MiB: "the extensions of a message, and its summary";
    "token" decode::token, 8 MiB: "session tokens, with and without the cluster's hand";
    "text" decode::text, 8 MiB: "keys, ids, names, fingerprints, URLs";
    "framing" decode::framing, 8 MiB: "a stream that is cut into frames, in pieces of any length";
    "irc" irc::lines, 8 MiB: "lines from IRC clients, and any text in a line for them";
    "certificate" files::certificate, 16 MiB: "certificates and keys";
    "config" files::config, 32 MiB: "a server's configuration, and a replica with its bounds";
    "client_files" files::client_files, 16 MiB: "cluster files, accounts, outboxes";
    "backup" files::backup, 16 MiB: "backups";
    "rows" rows::run, 32 MiB: "rows of a database, and a replica that begins with what they say";
    "database" database::rows, 64 MiB: "a database with some arbitrary rows: begun, read, verified";
    "database_files" database::files, 64 MiB: "a database with some arbitrary bytes in its files";
    "client" client::run, 32 MiB: "a client whose servers say anything";
    "replica" replica::run, 64 MiB: "a replica among servers and clients that say anything";
}

impl Target {
    /// Runs the target on an input.
    ///
    /// # Panics
    /// If a guarantee is violated.
    pub fn run(&self, bytes: &[u8]) {
        memory::within(self.bytes_max, || (self.run)(bytes));
    }
}

/// Runs the named target on an input.
///
/// # Panics
/// If a guarantee is violated or there is no such target.
pub fn run(name: &str, bytes: &[u8]) {
    let target = TARGETS.iter().find(|target| target.name == name);
    target.unwrap_or_else(|| panic!("no target is called {name}")).run(bytes);
}

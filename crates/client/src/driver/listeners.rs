//! The servers' additional TCP listeners, besides the ports that are always tried.
//!
//! Servers announce them on attach. They are cached next to the account, because a new process
//! cannot ask where UDP is blocked.

use std::path::PathBuf;

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::admin::tcp_addresses::TcpAddresses;
use chatty_protocol::session::Item;

use crate::private_files;

/// The maximum number of cached servers. Beyond it, only the latest announcement is kept.
const SERVERS_MAX: usize = 256;

/// The cache of announced TCP listeners.
#[derive(Default)]
pub(super) struct Listeners {
    known: TcpAddresses,
    file: Option<PathBuf>,
}

impl Listeners {
    /// Loads the listeners that an earlier process saved in this file.
    pub(super) fn load(file: PathBuf) -> Self {
        let stored =
            std::fs::read(&file).ok().and_then(|stored| serde_json::from_slice(&stored).ok());
        Self { known: stored.unwrap_or_default(), file: Some(file) }
    }

    /// The additional listeners of the server with this address.
    pub(super) fn of(&self, addr: &str) -> Vec<String> {
        self.known.servers.get(addr).cloned().unwrap_or_default()
    }

    /// Handles an item if it announces listeners, and returns whether it did.
    pub(super) fn handle_item(&mut self, item: &Item) -> bool {
        let Item::Fact(update) = item else { return false };
        let Some(output) = TcpAddresses::read(update) else { return false };
        if output.servers.iter().any(|(addr, at)| self.known.servers.get(addr) != Some(at)) {
            self.known.servers.extend(output.servers.clone());
            if self.known.servers.len() > SERVERS_MAX {
                self.known = output;
            }
            self.save();
        }
        true
    }

    /// Failure is ignored: the next process just tries only the default ports.
    fn save(&self) {
        if let (Some(file), Ok(known)) = (&self.file, serde_json::to_vec(&self.known)) {
            let _ = private_files::write(file, &known);
        }
    }
}

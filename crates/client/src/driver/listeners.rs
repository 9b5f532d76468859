//! Caches the servers' additional TCP listeners: the addresses at which a server accepts TCP
//! connections, besides its own port and port 443, which a dial always tries.
//!
//! A server announces the listeners when a client attaches. But where UDP is blocked, a new process
//! may need them in order to attach at all. So they are saved in a JSON file beside the account's
//! file.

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
    /// The listeners of each server, by the server's address.
    known: TcpAddresses,
    /// The file in which the cache is saved. Without one, it lasts only as long as the process.
    file: Option<PathBuf>,
}

impl Listeners {
    /// Loads the listeners that an earlier process saved in this file. A missing or damaged file
    /// counts as empty.
    pub(super) fn load(file: PathBuf) -> Self {
        let bytes = std::fs::read(&file).ok();
        let stored = bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        Self { known: stored.unwrap_or_default(), file: Some(file) }
    }

    /// The additional listeners of the server with this address.
    pub(super) fn of(&self, addr: &str) -> Vec<String> {
        self.known.servers.get(addr).cloned().unwrap_or_default()
    }

    /// Caches the listeners if an item from the server announces any. Returns whether the item is
    /// such an announcement.
    pub(super) fn handle_item(&mut self, item: &Item) -> bool {
        // `Fact` is the item that carries a feature's update.
        let Item::Fact(update) = item else { return false };
        let Some(announced) = TcpAddresses::read(update) else { return false };

        let has_changes = announced
            .servers
            .iter()
            .any(|(addr, listeners)| self.known.servers.get(addr) != Some(listeners));
        if has_changes {
            self.known.servers.extend(announced.servers.clone());
            if self.known.servers.len() > SERVERS_MAX {
                self.known = announced;
            }
            self.save();
        }
        true
    }

    /// Writes the cache to its file. Failure is ignored: the next process just tries only the
    /// default ports.
    fn save(&self) {
        if let (Some(file), Ok(json)) = (&self.file, serde_json::to_vec(&self.known)) {
            let _ = private_files::write(file, &json);
        }
    }
}

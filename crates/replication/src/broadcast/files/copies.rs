//! Counts the copies of files, to decide when a file is replicated and which files a draining server must wait for.

use std::collections::BTreeSet;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::{FileKey, FileState};
use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::time::Time;

use super::FileLedger;
use crate::broadcast::Broadcast;
use crate::io::DiskHealth;

impl Broadcast {
    /// Whether the named server is known to hold a file whole. As for events, only the newest disk
    /// of that name counts, and not if it was rolled back, since it is about to be wiped.
    pub(crate) fn has_file(&self, name: &ServerName, key: FileKey) -> bool {
        let Some(holder) = self.holders().find(|holder| holder.slot == *name) else { return false };
        let disk = holder.server;
        let is_own_disk = disk == self.server();

        let is_whole = if is_own_disk {
            self.files.is_whole(key)
        } else {
            let mut peers = self.files.peers.values();
            peers.any(|(peer, held)| peer.server == disk && held.whole.contains(&key))
        };
        let is_rolled_back = if is_own_disk {
            self.disk_health() == DiskHealth::RolledBack
        } else {
            self.is_rolled_back(disk)
        };

        is_whole && (!is_rolled_back || bug!(RolledBackHoldsFiles))
    }

    fn is_file_on_quorum(&self, key: FileKey) -> bool {
        self.members.is_quorum(|name| self.has_file(name, key))
    }

    /// How far a message's file has got, and how many reachable servers hold it whole. `None` if the file is not live.
    pub(crate) fn file_state(&self, now: Time, message: &Identity) -> Option<(FileState, usize)> {
        let ledger = &self.files;
        let key = FileKey::of(message);
        let event = ledger.event_of(key)?;

        let this_server = ledger.is_whole(key).then_some(&self.members.me);
        let holders: BTreeSet<&ServerName> =
            ledger.peers_where(|held| held.whole.contains(&key)).chain(this_server).collect();
        let is_uploading = ledger.own.is_receiving(now, key)
            || ledger.peers_where(|held| held.is_receiving(now, key)).next().is_some();
        let has_quorum = self.is_file_on_quorum(key) || bug!(FileOnMinority);
        let is_message_replicated =
            self.replicated_upto(event.log) >= event.seq || bug!(FileBeforeMessage);

        let state = if holders.is_empty() {
            if is_uploading { FileState::Uploading } else { FileState::Incomplete }
        } else if has_quorum && is_message_replicated {
            FileState::Replicated
        } else {
            FileState::Stored
        };
        Some((state, holders.len()))
    }

    /// The files that clients have uploaded to this run, and that were not seen on a quorum.
    pub(crate) fn unreplicated_uploads(&self) -> impl Iterator<Item = FileKey> {
        self.files.uploaded.iter().copied().filter(|key| !self.is_file_on_quorum(*key))
    }

    /// Stops tracking the uploads that are on a quorum now.
    pub(crate) fn forget_replicated_uploads(&mut self) {
        self.files.uploaded = self.unreplicated_uploads().collect();
    }
}

impl FileLedger {
    /// How many of these files are live and whole here, and not known to be whole on a peer.
    pub(crate) fn missing_on(&self, link: LinkId, files: &BTreeSet<FileKey>) -> u64 {
        let no_files = BTreeSet::new();
        let on_peer = self.peers.get(&link).map_or(&no_files, |(_, held)| &held.whole);
        let is_here = |key: &&FileKey| self.is_whole(**key) && self.live.contains_key(key);
        files.difference(on_peer).filter(is_here).count() as u64
    }
}

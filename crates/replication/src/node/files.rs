//! Tells the peers which files this server holds, and makes a drain wait for its files.
//!
//! A *claim* is a server's statement that it holds a file whole. The [`FileLedger`] records the claims of all linked
//! servers. A new link first gets the list of all this server's files, and from then on only the changes.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::{FileKey, FileState};
use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::setting_table::FILES;
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::{FILES_FROM, FileClaims, FileRange, Frame};

use super::Node;
use crate::broadcast::files::RANGES_MAX;
pub use crate::broadcast::files::{FileLedger, FileTotals, Usage, WantedFile};

/// The default of the setting `limits.files`. On every server, each file takes about 400 bytes of memory, and 30 more
/// for each peer.
pub const FILES_MAX: usize = 250_000;

impl Node {
    /// The maximum number of files in the cluster.
    #[doc(hidden)]
    pub fn files_limit(&self) -> usize {
        self.settings.effective().number(FILES).unwrap_or(FILES_MAX)
    }

    /// How far a message's file has got, and how many reachable servers hold it whole. Returns `None`
    /// if this server has no such file.
    #[doc(hidden)]
    pub fn file_state(&self, now: Time, message: &Identity) -> Option<(FileState, usize)> {
        self.broadcast.file_state(now, message)
    }

    /// Starts telling a new link which files this server holds.
    pub(super) fn list_files(&mut self, link: LinkId) {
        let is_remote = self.broadcast.is_remote(link);
        if is_remote {
            // A new link is not the carrier yet.
            self.broadcast.files.set_remote(link, false);
        }

        let knows_files = self.links.get(&link).is_some_and(|peer| peer.minor >= FILES_FROM);
        if !knows_files {
            return;
        }
        let has_files = self.broadcast.files.start_listing(link);
        if !has_files {
            return;
        }

        // A server at another site first says which parts of the list it can derive itself.
        if is_remote && let Some(ranges) = self.broadcast.files.whole_ranges() {
            self.broadcast.send_control(link, Frame::FileRanges(ranges));
        } else {
            self.continue_listing(link);
        }
    }

    /// Handles the hashed ranges of a peer's file list. Where a range matches the files whose messages are here, those
    /// files count as claimed by the peer. The answer tells the peer which ranges it need not list.
    pub(super) fn on_file_ranges(&mut self, now: Time, link: LinkId, ranges: Vec<FileRange>) {
        let mut known = Vec::new();
        for range in ranges.into_iter().take(RANGES_MAX) {
            if let Some(whole) = self.broadcast.files.matching_files(&range) {
                self.on_file_claims(now, link, &FileClaims { whole, ..FileClaims::default() });
                known.push(range);
            }
        }
        self.broadcast.send_control(link, Frame::KnownFileRanges(known));
    }

    /// Handles a peer's answer to the hashed ranges, and lists the files outside the ranges that it knows.
    pub(super) fn on_known_file_ranges(&mut self, link: LinkId, ranges: Vec<FileRange>) {
        self.broadcast.files.set_known_ranges(link, ranges);
        self.continue_listing(link);
    }

    /// Sends the next frame of the file list, if the link still lacks one.
    fn continue_listing(&mut self, link: LinkId) {
        if let Some(claims) = self.broadcast.files.next_listed(link) {
            self.broadcast.send_control(link, Frame::Files(claims));
        }
    }

    /// Tells all links how this server's files have changed since the last call.
    pub(super) fn send_new_file_claims(&mut self, now: Time) {
        for claims in self.broadcast.files.take_new_claims(now) {
            self.membership.on_files_fetched(now, &claims.fetched);
            for (link, _) in self.links.iter().filter(|(_, peer)| peer.minor >= FILES_FROM) {
                self.broadcast.send_control(*link, Frame::Files(claims.clone()));
            }
        }
    }

    pub(super) fn on_file_claims(&mut self, now: Time, link: LinkId, claims: &FileClaims) {
        let Some(peer) = self.links.get(&link) else { return };
        self.broadcast.files.receive(now, link, peer, claims);
        self.membership.on_files_fetched(now, &claims.fetched);

        // A list travels one frame at a time, so that it doesn't delay the link's other frames.
        if claims.has_more {
            let request = FileClaims { wants_more: true, ..FileClaims::default() };
            self.broadcast.send_control(link, Frame::Files(request));
        }
        if claims.wants_more {
            self.continue_listing(link);
        }
    }

    /// Forgets a link's claims.
    pub(super) fn forget_file_claims(&mut self, link: LinkId) {
        // This comes first. Without the link's claims, a drain could take replicated uploads for unreplicated ones.
        self.broadcast.forget_replicated_uploads();
        self.broadcast.files.link_down(link);
    }

    /// The files that clients have uploaded to this run, and that were not seen on a quorum.
    #[doc(hidden)]
    pub fn unreplicated_uploads(&self) -> impl Iterator<Item = FileKey> {
        self.broadcast.unreplicated_uploads()
    }

    /// Records which files a drain waits for. Files that arrive later are left to the servers that receive them.
    pub(super) fn start_draining_files(&mut self) {
        self.broadcast.forget_replicated_uploads();
        if !bug!(DrainIgnoresFiles) {
            self.drained_files = self.broadcast.files.whole_on(None).collect();
        }
    }

    /// The linked servers that lack files which this one held when its drain started, and how many.
    #[doc(hidden)]
    pub fn undrained_files(&self) -> Vec<(ServerName, u64)> {
        let missing = self.relied_links().map(|(link, peer)| {
            (peer.slot.clone(), self.broadcast.files.missing_on(*link, &self.drained_files))
        });
        missing.filter(|(_, files)| *files > 0).collect()
    }
}

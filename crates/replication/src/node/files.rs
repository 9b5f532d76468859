//! Exchanges with the peers which uploaded files each server holds, and makes a drain wait until
//! the peers have this server's files. (A *drain* prepares a server for a planned stop.)
//!
//! A server holds a file *whole* once all of its bytes are on disk. A *claim* is a server's
//! statement that it does. The [`FileLedger`] in `broadcast.files` records the claims of all linked
//! servers, and the methods here send and receive the frames for it.
//!
//! A new link first gets the *listing* of all this server's whole files, one frame at a time, and
//! from then on only the changes. A link to another site may be slow, so a long listing is
//! shortened:
//!
//! 1. This server splits its list into ranges, and sends a hash of each (`FileRanges`).
//! 2. The peer knows from its messages which files exist, and hashes the same ranges. It answers
//!    with the ranges that match (`KnownFileRanges`), and counts their files as claimed.
//! 3. This server lists only the files outside those ranges.
//!
//! No frame marks the end of a listing, and a peer without files sends none at all. So each request
//! for a part of a listing is followed by a ping. The listing is complete once the last one is
//! answered.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::{Absence, FileKey, FileState};
use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::server::ServerState;
use chatty_protocol::types::setting_table::FILES;
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::{FILES_FROM, FileClaims, FileRange, Frame};

use super::Node;
use crate::broadcast::files::RANGES_MAX;
pub use crate::broadcast::files::{FileLedger, FileTotals, Usage, WantedFile};

/// The default of the setting `limits.files`. On every server, each file takes about 400 bytes of
/// memory, and 30 more for each peer.
pub const FILES_MAX: usize = 250_000;

impl Node {
    /// The maximum number of files in the cluster.
    #[doc(hidden)]
    pub fn files_limit(&self) -> usize {
        self.settings.effective().number(FILES).unwrap_or(FILES_MAX)
    }

    /// The state of a message's file, such as uploading or replicated, and the number of reachable
    /// servers that hold it whole. Returns `None` if this server has no such message with a file.
    #[doc(hidden)]
    pub fn file_state(&self, now: Time, message: &Identity) -> Option<(FileState, usize)> {
        self.broadcast.file_state(now, message)
    }

    /// Why a message's file can't be downloaded although it was once whole. Returns `None` for any
    /// other file.
    #[doc(hidden)]
    pub fn file_absence(&self, now: Time, message: &Identity) -> Option<Absence> {
        if !self.broadcast.files.is_absent(now, FileKey::of(message)) {
            return None;
        }
        Some(if self.knows_all_copies() { Absence::Lost } else { Absence::Unreachable })
    }

    /// The messages whose files are known to be lost, oldest first.
    #[doc(hidden)]
    pub fn lost_files(&self, now: Time) -> Vec<Identity> {
        if self.knows_all_copies() {
            self.broadcast.files.absent(now).collect()
        } else {
            Vec::new()
        }
    }

    /// Whether this server has the complete listing of every other member, at every site. A server
    /// that is catching up doesn't judge, because it may lack the deletion of a file.
    fn knows_all_copies(&self) -> bool {
        let has_listing = |name: &ServerName| {
            let mut links = self.links.iter();
            links.any(|(link, peer)| peer.slot == *name && self.health.is_confirmed(*link))
        };
        let has_all_listings = self.members().others().all(|server| has_listing(&server.name));
        (has_all_listings || bug!(LostWhileAway))
            && self.reported_state() != ServerState::CatchingUp
    }

    /// Starts the listing for a new link, if there are files to list and the peer understands
    /// claims.
    pub(super) fn list_files(&mut self, link: LinkId) {
        let is_remote = self.broadcast.is_remote(link);
        if is_remote {
            // The carrier is the one link over which files normally cross between two sites. It is
            // chosen later.
            let is_carrier = false;
            self.broadcast.files.set_remote(link, is_carrier);
        }

        let peer_reads_claims = self.links.get(&link).is_some_and(|peer| peer.minor >= FILES_FROM);
        if !peer_reads_claims {
            return;
        }
        let has_files = self.broadcast.files.start_listing(link);
        if !has_files {
            return;
        }

        // `whole_ranges` is `None` if the list is too short to be worth hashing.
        if is_remote && let Some(ranges) = self.broadcast.files.whole_ranges() {
            self.broadcast.send_control(link, Frame::FileRanges(ranges));
        } else {
            self.continue_listing(link);
        }
    }

    /// Handles the hashed ranges of a peer's list of files (step 2 in the module comment).
    pub(super) fn on_file_ranges(&mut self, now: Time, link: LinkId, ranges: Vec<FileRange>) {
        let mut known = Vec::new();
        for range in ranges.into_iter().take(RANGES_MAX) {
            if let Some(whole) = self.broadcast.files.matching_files(&range) {
                self.on_file_claims(now, link, &FileClaims { whole, ..FileClaims::default() });
                known.push(range);
            }
        }
        self.broadcast.send_control(link, Frame::KnownFileRanges(known));
        self.health.confirm(now, link);
    }

    /// Handles a peer's answer to the hashed ranges, and starts listing the other files (step 3).
    pub(super) fn on_known_file_ranges(&mut self, link: LinkId, ranges: Vec<FileRange>) {
        self.broadcast.files.set_known_ranges(link, ranges);
        self.continue_listing(link);
    }

    /// Sends the next frame of a link's listing, unless the listing is complete.
    fn continue_listing(&mut self, link: LinkId) {
        if let Some(claims) = self.broadcast.files.next_listed(link) {
            self.broadcast.send_control(link, Frame::Files(claims));
        }
    }

    /// Tells all peers that understand claims how this server's files have changed since the last
    /// call.
    pub(super) fn send_new_file_claims(&mut self, now: Time) {
        for claims in self.broadcast.files.take_new_claims(now) {
            // A change of the voters may be waiting for files, and counts fetched bytes as
            // progress.
            self.membership.on_files_fetched(now, &claims.fetched);

            for (link, _) in self.links.iter().filter(|(_, peer)| peer.minor >= FILES_FROM) {
                self.broadcast.send_control(*link, Frame::Files(claims.clone()));
            }
        }
    }

    /// Records a peer's claims, and continues the listing in either direction.
    pub(super) fn on_file_claims(&mut self, now: Time, link: LinkId, claims: &FileClaims) {
        let Some(peer) = self.links.get(&link) else { return };
        self.broadcast.files.receive(now, link, peer, claims);
        self.membership.on_files_fetched(now, &claims.fetched);

        // The receiver requests each frame of a listing, so that a long listing doesn't delay the
        // link's other frames.
        if claims.has_more {
            let request = FileClaims { wants_more: true, ..FileClaims::default() };
            self.broadcast.send_control(link, Frame::Files(request));
            self.health.confirm(now, link);
        }
        if claims.wants_more {
            self.continue_listing(link);
        }
    }

    /// Forgets the claims that came over a link which has gone down.
    pub(super) fn forget_file_claims(&mut self, link: LinkId) {
        // Stop tracking replicated uploads first. Once the link's claims are gone, they could look
        // unreplicated again, and a drain would wait for them.
        self.broadcast.forget_replicated_uploads();
        self.broadcast.files.link_down(link);
    }

    /// The files that clients have uploaded to this server in this run, and that are not known to
    /// have reached a quorum.
    #[doc(hidden)]
    pub fn unreplicated_uploads(&self) -> impl Iterator<Item = FileKey> {
        self.broadcast.unreplicated_uploads()
    }

    /// Records which files a drain waits for. Files that arrive later are left to the servers that
    /// receive them.
    pub(super) fn start_draining_files(&mut self) {
        self.broadcast.forget_replicated_uploads();
        if !bug!(DrainIgnoresFiles) {
            // `None` stands for this server's own disk, instead of a peer's link.
            self.files_to_drain = self.broadcast.files.whole_on(None).collect();
        }
    }

    /// The linked servers that still lack files which this server held when its drain started, each
    /// with the number of those files. Other sites without a vote are left out.
    #[doc(hidden)]
    pub fn undrained_files(&self) -> Vec<(ServerName, u64)> {
        let missing_by_server = self.relied_links().map(|(link, peer)| {
            let count = self.broadcast.files.missing_on(*link, &self.files_to_drain);
            (peer.slot.clone(), count)
        });
        missing_by_server.filter(|(_, count)| *count > 0).collect()
    }
}

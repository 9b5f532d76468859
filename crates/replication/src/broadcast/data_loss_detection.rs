//! Detects disks that have lost events, and tracks the health of this server's disk and its peers'
//! disks.
//!
//! Replication relies on a disk keeping every event that its server has announced as durable. To
//! check that, servers exchange their *full vectors*, which list everything on their disks, or just
//! a hash of them (a *digest*). A disk can lose events in two ways:
//!
//! - It was *rolled back*: an older state was restored, or a copy was started. Its server can't
//!   know that, but a peer notices that the disk's full vector is below its earlier announcements.
//!   The peer notifies the server, which reports the rollback in the `Hello` frame that opens each
//!   later link. The server keeps replicating, but does not count towards a quorum until it returns
//!   as a new server.
//! - It is *lossy*: damaged data was removed. Its server knows that, and reports it in `Hello`.
//!   Peers then replace the disk's earlier announcements with its current vector.
//!
//! In a `Peer`, `slot` is the server's name, `server` is its disk's ID, and `standing` is the disk
//! health that its `Hello` reported.

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ServerId};
use chatty_protocol::wire::frame::{Digest, HAVES_MAX, Have, Haves, RolledBack};

use super::{Broadcast, Frame};
use crate::io::{DiskHealth, Output, Peer, Severity};
use crate::store::Batch;

impl Broadcast {
    /// This server's full vector: for each log, the number of events on disk and their chain value.
    pub(super) fn on_disk(&self) -> impl Iterator<Item = Have> + '_ {
        let logs = self.logs.iter().filter(|(_, state)| state.durable > 0);
        logs.map(|(log, state)| Have { log: *log, upto: state.durable, chain: state.durable_chain })
    }

    /// A hash of everything on disk.
    pub fn digest(&self) -> Digest {
        Digest::of(self.on_disk())
    }

    /// Sends the full vector.
    pub(super) fn send_vector(&mut self, link: LinkId) {
        let haves: Vec<Have> = self.on_disk().collect();
        self.send_as_vector(link, &haves);
    }

    /// Sends as many `Vector` frames as `haves` need. A frame with fewer than [`HAVES_MAX`] entries
    /// marks the end.
    pub(super) fn send_as_vector(&mut self, link: LinkId, haves: &[Have]) {
        if let Some(link) = self.links.get_mut(&link) {
            link.knows_vector = true;
        }

        let haves = self.send_vector_parts(link, haves);
        let full_frames = haves.len() / HAVES_MAX;
        let (in_full_frames, rest) = haves.split_at(full_frames * HAVES_MAX);

        // `rest` is sent even if it is empty, because it marks the end.
        for chunk in in_full_frames.chunks(HAVES_MAX).chain([rest]) {
            self.counts.have_frames += 1;
            self.send_control(link, Frame::Vector(Haves { haves: chunk.to_vec() }));
        }
    }

    /// Collects one frame of a peer's full vector, and handles the vector once it is complete.
    pub(super) fn gather_vector(&mut self, link: LinkId, haves: &[Have], is_last: bool) {
        let Some(sender) = self.links.get_mut(&link) else { return };
        sender.vector.extend(haves.iter().map(|have| (have.log, have.upto)));

        if is_last {
            let vector = std::mem::take(&mut sender.vector);
            self.on_full_vector(link, &vector);
        }
    }

    /// Checks a peer's full vector against its earlier announcements. Unless the disk was rolled
    /// back, the vector replaces those announcements as the record of what the disk holds.
    pub(super) fn on_full_vector(&mut self, link: LinkId, vector: &BTreeMap<Log, u64>) {
        let Some(sender) = self.links.get_mut(&link) else { return };
        sender.has_announced = true;
        let peer = sender.peer.clone();
        let announced = self.disks.get(&peer.server).map(|counts| counts.all().clone());
        let announced = announced.unwrap_or_default();

        match (find_loss(&announced, vector), peer.standing) {
            // The disk has lost events, and its server doesn't know.
            (Some(lost), DiskHealth::Sound) => {
                self.report_rollback(link, &peer.slot.to_string(), peer.server, lost);
                return;
            }
            // The rollback is already known, and the disk counts for nothing.
            (_, DiskHealth::RolledBack) => return,
            // The disk has lost events, as its server has reported.
            (Some(_), DiskHealth::Lossy) => {
                // Reset the logs that it has lost entirely, which are not in `vector`.
                for log in announced.keys().filter(|log| !vector.contains_key(log)) {
                    self.set_disk(peer.server, *log, 0);
                }
            }
            // The disk holds everything that it announced.
            (None, _) => self.clear_rollback(link),
        }

        for (log, upto) in vector {
            self.set_disk(peer.server, *log, *upto);
        }
    }

    /// Lets a peer's disk count again if it was taken for rolled back. Call this when the disk
    /// holds everything that it announced, and its `Hello` reports no rollback. The disk that held
    /// less must then have been a copy with the same ID.
    fn clear_rollback(&mut self, link: LinkId) {
        let Some(sender) = self.links.get(&link) else { return };

        // If the rollback was detected on this very link, this is the disk that held less. It has
        // only caught up since.
        if sender.accused || bug!(AccusedForGood) {
            return;
        }

        let peer = &sender.peer;
        let was_rolled_back = self.rolled_back.remove(&peer.server);
        if !was_rolled_back {
            return;
        }

        let message = format!(
            "the disk {} of {} holds all that it announced, and counts toward the majority \
             again: the one that held less was a copy",
            peer.server, peer.slot
        );
        self.out.push_back(Output::Log(Severity::Info, message));
    }

    /// Handles a `Hello` that reports a lossy disk: the disk's earlier announcements stop counting
    /// at once, and a write is started that stores this (see [`Self::withholds_vector`]).
    ///
    /// Waiting for the peer's vector would be too late. The peer can become healthy again by
    /// copying only what is on this server's disk now. An event that is still being written here
    /// may be among those that the peer has lost, and must not be counted as being on both disks.
    pub(super) fn on_peer_reports_damage(&mut self, peer: &Peer) {
        let announced = self.disks.remove(&peer.server);
        for log in announced.iter().flat_map(|counts| counts.all().keys()) {
            self.set_disk(peer.server, *log, 0);
        }

        // Disk counts alone cause no write. The name's holder does, and identifies that write.
        if let Some(holder) = self.name_holders.get(&peer.slot)
            && !self.writing.next.slots.contains(holder)
        {
            self.writing.next.slots.push(holder.clone());
        }
    }

    /// Whether a link's peer has a lossy disk, and must not learn yet what this disk holds.
    ///
    /// That knowledge lets the peer finish its repair, so it waits for the write that the peer's
    /// `Hello` caused. Until then, a crash would bring back the peer's old disk counts. Events that
    /// the peer has lost may also still be on their way to this disk, and missing from its vector.
    pub(super) fn withholds_vector(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|link| {
            link.peer.standing == DiskHealth::Lossy
                && self.writing.has_holder(link.peer.server)
                && !bug!(RepairedBeforeFsync)
        })
    }

    /// Exchanges vectors with the lossy peers that were waiting for this batch to be written.
    pub(super) fn send_withheld_vectors(&mut self, batch: &Batch) {
        let was_waiting = |peer: &Peer| {
            peer.standing == DiskHealth::Lossy
                && batch.slots.iter().any(|holder| holder.server == peer.server)
        };
        let waiting = self.links.iter().filter(|(_, link)| was_waiting(&link.peer));
        let released: Vec<LinkId> =
            waiting.map(|(id, _)| *id).filter(|id| !self.withholds_vector(*id)).collect();

        for link in released {
            self.send_vector(link);

            // The peer's digest was ignored. A deliberately wrong hash makes it send its vector.
            let wrong_hash = !self.digest().hash;
            self.send_control(link, Frame::Digest(Digest { hash: wrong_hash }));
        }
    }

    /// Handles a `Hello` that reports a rollback, which another server detected.
    pub(super) fn on_peer_reports_rollback(&mut self, peer: &Peer) {
        let is_newly_known = self.rolled_back.insert(peer.server);
        if is_newly_known {
            self.out.push_back(Output::Log(
                Severity::Error,
                format!(
                    "ROLLED BACK: {} reports that its disk {} holds less than it once announced. \
                     It does not count toward the majority until it is wiped and rejoins as a \
                     new server.",
                    peer.slot, peer.server
                ),
            ));
        }
    }

    /// Stops counting a peer's disk that holds less than it announced, and notifies the operator
    /// and the peer.
    fn report_rollback(
        &mut self,
        link: LinkId,
        server_name: &str,
        server: ServerId,
        lost: RolledBack,
    ) {
        let is_newly_known = self.rolled_back.insert(server);
        if is_newly_known {
            let RolledBack { log, announced, held } = lost;
            self.out.push_back(Output::Log(
                Severity::Error,
                format!(
                    "ROLLED BACK: the disk {server} of {server_name} announced {announced} events \
                     of log {log} and holds {held} now: an older state was restored, or a copy was \
                     started. It does not count toward the majority until it is wiped and \
                     rejoins as a new server."
                ),
            ));
        }

        if let Some(link) = self.links.get_mut(&link) {
            link.accused = true;
        }
        self.send_control(link, Frame::RolledBack(lost));
    }

    /// Handles the report of the peer `server_name` that this server's disk holds less than it
    /// announced.
    pub fn on_rolled_back(&mut self, server_name: &str, lost: RolledBack) {
        if self.disk_health == DiskHealth::RolledBack {
            return;
        }

        let RolledBack { log, announced, held } = lost;
        self.set_disk_health(DiskHealth::RolledBack);
        self.out.push_back(Output::Log(
            Severity::Error,
            format!(
                "ROLLED BACK: {server_name} knows that this disk held {announced} events of log \
                 {log}; it holds {held}. An older state of the data folder was restored, or a copy \
                 of it was started. This server keeps replicating and serving, but does not count \
                 toward the majority. Make sure that no other copy of it runs, then wipe it: it \
                 rejoins as a new server."
            ),
        ));
    }

    /// Changes the health of this server's disk, and makes the next write persist it.
    pub(super) fn set_disk_health(&mut self, disk_health: DiskHealth) {
        self.disk_health = disk_health;
        self.writing.next.disk_health = Some(disk_health);
    }

    /// The health of this server's disk.
    pub const fn disk_health(&self) -> DiskHealth {
        self.disk_health
    }

    /// Marks this server's lossy disk as healthy once it has caught up: all other servers have
    /// announced what they hold, and the disk has all of it. Other sites without a vote are not
    /// waited for. Events that only this disk held are lost.
    pub fn check_repaired(&mut self) {
        if self.disk_health == DiskHealth::Lossy
            && self.all_announced()
            && self.durable.covers_all(&self.claimed_by_relied())
        {
            self.set_disk_health(DiskHealth::Sound);
            let message = "the damaged disk has caught up with all other servers, and counts \
                           toward the majority again";
            self.out.push_back(Output::Log(Severity::Info, message.into()));
        }
    }
}

/// Describes the first log of which a disk's current `vector` has fewer events than the disk has
/// `announced`. Returns `None` if nothing was lost.
fn find_loss(announced: &BTreeMap<Log, u64>, vector: &BTreeMap<Log, u64>) -> Option<RolledBack> {
    announced.iter().find_map(|(log, upto)| {
        let held = vector.get(log).copied().unwrap_or(0);
        (held < *upto).then_some(RolledBack { log: *log, announced: *upto, held })
    })
}

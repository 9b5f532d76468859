//! Exchanges marks, which say what must be copied before the voters change, or before a joining
//! server becomes a full member.
//!
//! When a roster starts such a change, each server first saves that roster and sends it to its
//! peers. It then sends its version vector, followed by a `Mark` frame. That vector is the server's
//! *mark*. This file sends and collects the marks, and `changing.rs` waits until the events in them
//! are copied.
//!
//! The marks include every event that was reported as replicated under an older roster. A server's
//! acknowledgements travel on the same stream as its roster, so only those from before its mark are
//! counted by the older roster. Such an event was therefore on a majority of the old voters before
//! they marked, and any majority of marks overlaps that majority. The same holds for files, which
//! are in `marked_files.rs`.
//!
//! A member is identified by its *disk*, the ID of its data directory. A log is *forked* if two
//! different events have the same number in it. Such a log can't be copied.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ServerId};
use chatty_protocol::types::roster::{Roster, Stage};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::Frame;
use chatty_protocol::wire::membership::Mark;

use super::{MarkedFiles, MemberStatus, Membership, Source};
use crate::broadcast::Broadcast;

/// One server's mark.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ServerMark {
    disk: ServerId,
    /// Whether the disk still has everything that it ever acknowledged.
    is_healthy: bool,
    /// The events that the server held when it marked.
    vector: Vector,
    /// The logs that the server knows to be forked.
    forked: Vec<Log>,
}

/// The marks for the current roster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Marks {
    /// This server's own mark and those of its peers. A peer's mark is forgotten with its link,
    /// because its server may have been the only one with some of its events.
    by_source: BTreeMap<Source, ServerMark>,
    /// The links on which this server's current mark has been sent.
    sent: BTreeSet<LinkId>,
    /// The files in the marks that are still to be copied.
    pub(super) files: MarkedFiles,
}

impl Marks {
    /// Makes this server's own mark if it has none, or if the disk's health or the forked logs have
    /// changed. The new mark must then be sent to all peers.
    fn update_own(
        &mut self,
        broadcast: &Broadcast,
        disk: ServerId,
        is_healthy: bool,
        forked: &[Log],
    ) {
        let own = self.by_source.get(&Source::ThisServer);
        if own.is_some_and(|own| own.is_healthy == is_healthy && own.forked == forked) {
            return;
        }

        let vector = Vector::clone(broadcast.durable());
        let mark = ServerMark { disk, is_healthy, vector, forked: forked.to_vec() };
        self.by_source.insert(Source::ThisServer, mark);

        // Without a link, `whole_on` lists the files on this server's own disk.
        self.files.add(broadcast.files.whole_on(None));
        self.sent.clear();
    }

    /// Records a peer's mark, which consists of the events and files that it has announced so far.
    pub(super) fn receive(
        &mut self,
        broadcast: &Broadcast,
        link: LinkId,
        disk: ServerId,
        Mark { is_healthy, forked, .. }: Mark,
    ) {
        let vector = broadcast.claimed_by(link);
        self.files.add(broadcast.files.whole_on(Some(link)));
        self.by_source.insert(Source::Peer(link), ServerMark { disk, is_healthy, vector, forked });
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.sent.remove(&link);
        if !bug!(MarksOutliveLinks) {
            self.by_source.remove(&Source::Peer(link));
        }
    }

    /// Whether this disk has marked, healthy or not.
    pub(super) fn has(&self, disk: ServerId) -> bool {
        self.by_source.values().any(|mark| mark.disk == disk)
    }

    /// Whether this disk has marked, and has everything that it ever acknowledged. The mark's own
    /// word is not enough if the disk was *rolled back*: found to hold less than it once announced.
    pub(super) fn has_healthy(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        let mut marks = self.by_source.values().filter(|mark| mark.disk == disk);
        marks.any(|mark| {
            (mark.is_healthy && !broadcast.is_rolled_back(disk)) || bug!(UnhealthyMarks)
        })
    }

    /// The events in the marks of the disks for which `is_included` is true. Forked logs are left
    /// out, since they cannot be copied.
    pub(super) fn events(
        &self,
        broadcast: &Broadcast,
        is_included: impl Fn(ServerId) -> bool,
    ) -> Vector {
        let mut marked = Vector::new();
        for mark in self.by_source.values().filter(|mark| is_included(mark.disk)) {
            marked.join(&mark.vector);
        }

        marked
            .iter()
            .filter(|(log, _)| !self.is_forked(broadcast, *log) || bug!(ForksAwaited))
            .collect()
    }

    /// Whether this server or one that has marked knows a log to be forked.
    pub(super) fn is_forked(&self, broadcast: &Broadcast, log: Log) -> bool {
        broadcast.is_forked(log) || self.by_source.values().any(|mark| mark.forked.contains(&log))
    }
}

impl Membership {
    /// Whether a change uses this member's mark, and so copies what the member holds.
    ///
    /// It does for all members except those at a site without a vote, for whose backlog no change
    /// waits. Even their mark is needed if they are leaving, or are among the old or next voters.
    pub(super) fn needs_mark(&self, roster: &Roster, disk: ServerId) -> bool {
        if self.may_vote(disk) || roster.is_voter(disk) {
            return true;
        }

        let Some(member) = roster.member(disk) else { return false };
        let is_next_voter =
            roster.next_voters.as_ref().is_some_and(|next| next.contains(&member.name));
        member.stage == Stage::Leaving || is_next_voter
    }

    /// Sends this server's mark to the peers that lack it, if the roster calls for marks.
    pub(super) fn send_marks(&mut self, broadcast: &mut Broadcast) {
        let Some(roster) = self.durable_roster() else { return };
        if !self.should_mark(broadcast, &roster) {
            return;
        }

        let is_healthy = broadcast.is_healthy();
        let forked = broadcast.forked_logs();
        self.marks.update_own(broadcast, self.me.server, is_healthy, &forked);

        for link in self.peers.keys() {
            // A mark covers only the files that were announced before it, so it waits until the
            // peer has been sent the whole list of this server's files.
            let lacks_file_list = broadcast.files.is_listing(*link) && !bug!(MarkBeforeFileList);
            if lacks_file_list || self.marks.sent.contains(link) {
                continue;
            }

            // The frame has no vector of its own. The peer takes whatever was announced before it
            // as the mark.
            let is_disclosed = broadcast.disclose_disk(*link);
            if !is_disclosed {
                continue;
            }

            self.marks.sent.insert(*link);
            let mark = Mark { roster: roster.id, is_healthy, forked: forked.clone() };
            broadcast.send_control(*link, Frame::Mark(mark));
        }
    }

    /// Whether a change of voters or a joining member needs marks, and this server is ready to give
    /// its own.
    fn should_mark(&self, broadcast: &Broadcast, roster: &Roster) -> bool {
        let has_joining_member = roster.members.iter().any(|member| member.stage == Stage::Joining);
        if roster.next_voters.is_none() && !has_joining_member {
            return false;
        }

        // A leaving server marks only once it has stopped accepting writes and has all of them on
        // disk. Everything that it ever accepted is then copied.
        if self.status() == MemberStatus::Member(Stage::Leaving) {
            return self.changing.has_handed_over && broadcast.is_own_log_durable();
        }
        true
    }
}

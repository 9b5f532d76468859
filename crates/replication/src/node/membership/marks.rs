//! Exchanges marks, which say what must be copied before the voters change. A server's *mark* is its version vector at
//! some time after the roster reached its disk.
//!
//! Every later acknowledgement from that server follows the roster on the same stream, so the receiver counts it by the
//! new roster. Whatever was counted as replicated by an older roster is therefore in the mark of at least one server in
//! any majority of the old voters. The same holds for claims to files, which are in `marked_files.rs`.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ServerId};
use chatty_protocol::types::roster::{Roster, Stage};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::Frame;
use chatty_protocol::wire::membership::Mark;

use super::{MarkedFiles, MemberStatus, Membership};
use crate::broadcast::Broadcast;

/// One server's mark.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ServerMark {
    disk: ServerId,
    is_healthy: bool,
    vector: Vector,
    forked: Vec<Log>,
}

/// The marks for the current roster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Marks {
    /// Each link's mark, and under `None` this server's own. A mark is forgotten with its link, because its server may
    /// have been the only one with some of its events.
    received: BTreeMap<Option<LinkId>, ServerMark>,
    /// The links that have this server's current mark.
    sent: BTreeSet<LinkId>,
    pub(super) files: MarkedFiles,
}

impl Marks {
    /// Makes this server's own mark. It is made again, and sent again, if the disk's health or the forks have changed.
    fn update_own(
        &mut self,
        broadcast: &Broadcast,
        disk: ServerId,
        is_healthy: bool,
        forked: &[Log],
    ) {
        let own = self.received.get(&None);
        if own.is_some_and(|own| own.is_healthy == is_healthy && own.forked == forked) {
            return;
        }

        let vector = Vector::clone(broadcast.durable());
        self.received
            .insert(None, ServerMark { disk, is_healthy, vector, forked: forked.to_vec() });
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
        self.received.insert(Some(link), ServerMark { disk, is_healthy, vector, forked });
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.sent.remove(&link);
        if !bug!(MarksOutliveLinks) {
            self.received.remove(&Some(link));
        }
    }

    /// Whether this disk has marked, healthy or not.
    pub(super) fn has(&self, disk: ServerId) -> bool {
        self.received.values().any(|mark| mark.disk == disk)
    }

    /// Whether this disk has marked, and has everything that it ever acknowledged.
    pub(super) fn has_healthy(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        let mut marks = self.received.values().filter(|mark| mark.disk == disk);
        marks.any(|mark| {
            (mark.is_healthy && !broadcast.is_rolled_back(disk)) || bug!(UnhealthyMarks)
        })
    }

    /// The events in the marks of the disks for which `of` is true. Forked logs are left out, since they cannot be copied.
    pub(super) fn events(&self, broadcast: &Broadcast, of: impl Fn(ServerId) -> bool) -> Vector {
        let mut marked = Vector::new();
        for mark in self.received.values().filter(|mark| of(mark.disk)) {
            marked.join(&mark.vector);
        }

        marked
            .iter()
            .filter(|(log, _)| !self.is_forked(broadcast, *log) || bug!(ForksAwaited))
            .collect()
    }

    /// Whether this server or one that has marked knows a log to be forked.
    pub(super) fn is_forked(&self, broadcast: &Broadcast, log: Log) -> bool {
        broadcast.is_forked(log) || self.received.values().any(|mark| mark.forked.contains(&log))
    }
}

impl Membership {
    /// Whether a change copies what this member holds. It doesn't wait for the backlog of a member at a site without a
    /// vote, unless that member is leaving or is one of the old or next voters.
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
        let Some(roster) = self.settled_roster() else { return };
        if !self.should_mark(broadcast, &roster) {
            return;
        }

        let is_healthy = broadcast.is_healthy();
        let forked = broadcast.forked_logs();
        self.marks.update_own(broadcast, self.me.server, is_healthy, &forked);

        for link in self.peers.keys() {
            // A mark covers the files that were claimed before it, so it waits until the link has the whole list.
            let lacks_claims = broadcast.files.is_listing(*link) && !bug!(MarkBeforeFileList);
            if lacks_claims || self.marks.sent.contains(link) {
                continue;
            }
            self.marks.sent.insert(*link);

            // The frame has no vector of its own. The peer takes whatever was announced before it as the mark.
            broadcast.send_vector(*link);
            let mark = Mark { roster: roster.id, is_healthy, forked: forked.clone() };
            broadcast.send_control(*link, Frame::Mark(mark));
        }
    }

    /// Whether an open change or a newcomer needs marks, and this server is ready to give its own.
    fn should_mark(&self, broadcast: &Broadcast, roster: &Roster) -> bool {
        let has_joiner = roster.members.iter().any(|member| member.stage == Stage::Joining);
        if roster.next_voters.is_none() && !has_joiner {
            return false;
        }

        // A leaving server marks last, so that everything that it ever accepted is copied.
        if self.status() == MemberStatus::Member(Stage::Leaving) {
            return self.changing.has_handed_over && broadcast.is_own_log_durable();
        }
        true
    }
}

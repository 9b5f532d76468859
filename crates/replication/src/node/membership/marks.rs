//! Marks. A server's mark is its version vector at some time after the roster reached its disk.
//!
//! Every acknowledgement that a server sends after that follows the roster on the same stream, so
//! its receiver counts by that roster. Whatever was counted by an older roster is therefore in the
//! mark of at least one server in any majority of the old voters. The same holds for claims to
//! files, which are in `marked_files.rs`.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ServerId};
use chatty_protocol::types::roster::{Member, Roster, Stage};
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
    /// By link, where `None` is this server. A mark goes with its link, because nobody else may
    /// have what it names.
    received: BTreeMap<Option<LinkId>, ServerMark>,
    /// The links that have this server's current mark.
    sent: BTreeSet<LinkId>,
    pub(super) files: MarkedFiles,
}

impl Marks {
    /// Takes a peer's mark: what it has announced so far.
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

    pub(super) fn has(&self, disk: ServerId) -> bool {
        self.received.values().any(|mark| mark.disk == disk)
    }

    /// Whether this disk has marked, and has everything that it ever acknowledged.
    pub(super) fn has_healthy(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        let counts = |mark: &ServerMark| {
            mark.is_healthy && !broadcast.is_rolled_back(disk) || bug!(UnhealthyMarks)
        };
        self.received.values().any(|mark| mark.disk == disk && counts(mark))
    }

    /// Everything that the marks of these disks name, except forked logs, which cannot be copied.
    pub(super) fn events(&self, broadcast: &Broadcast, of: impl Fn(ServerId) -> bool) -> Vector {
        let mut all = Vector::new();
        self.received.values().filter(|mark| of(mark.disk)).for_each(|mark| all.join(&mark.vector));
        all.iter()
            .filter(|(log, _)| !self.is_forked(broadcast, *log) || bug!(ForksAwaited))
            .collect()
    }

    /// Whether this server or one that has marked knows a log to be forked.
    pub(super) fn is_forked(&self, broadcast: &Broadcast, log: Log) -> bool {
        broadcast.is_forked(log) || self.received.values().any(|mark| mark.forked.contains(&log))
    }
}

impl Membership {
    /// Whether a change copies what this member holds. The backlog of a site that stays and has no vote is not waited for.
    pub(super) fn needs_mark(&self, roster: &Roster, disk: ServerId) -> bool {
        let takes_part = |member: &Member| {
            member.stage == Stage::Leaving
                || roster.next_voters.iter().any(|next| next.contains(&member.name))
        };
        self.may_vote(disk) || roster.is_voter(disk) || roster.member(disk).is_some_and(takes_part)
    }

    /// Sends this server's mark to the peers that lack it, if the roster calls for marks.
    pub(super) fn send_marks(&mut self, broadcast: &mut Broadcast) {
        let Some(roster) = self.settled_roster() else { return };
        let has_joiner = roster.members.iter().any(|member| member.stage == Stage::Joining);

        // A leaving server marks last, so that everything that it ever accepted is copied.
        let is_leaving = self.status() == MemberStatus::Member(Stage::Leaving);
        let is_done = self.changing.has_handed_over && broadcast.is_own_log_durable();
        if roster.next_voters.is_none() && !has_joiner || is_leaving && !is_done {
            return;
        }

        let is_healthy = broadcast.is_healthy();
        let forked = broadcast.forked_logs();
        let is_current = |own: &ServerMark| own.is_healthy == is_healthy && own.forked == forked;
        if !self.marks.received.get(&None).is_some_and(is_current) {
            let disk = self.me.server;
            let vector = Vector::clone(broadcast.durable());
            let own = ServerMark { disk, is_healthy, vector, forked: forked.clone() };
            self.marks.received.insert(None, own);
            self.marks.files.add(broadcast.files.whole_on(None));
            self.marks.sent.clear();
        }

        for link in self.peers.keys() {
            let lacks_claims = broadcast.files.is_listing(*link) && !bug!(MarkBeforeFileList);
            if lacks_claims || !self.marks.sent.insert(*link) {
                continue;
            }
            broadcast.send_vector(*link);
            let mark = Mark { roster: roster.id, is_healthy, forked: forked.clone() };
            broadcast.send_control(*link, Frame::Mark(mark));
        }
    }
}

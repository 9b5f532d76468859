//! What the roster protocol reads and changes in the broadcast layer.

use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ServerId};
use chatty_protocol::types::roster::{ClusterView, Stage, StoredRoster};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::ROSTERS_FROM;

use super::Broadcast;
use crate::config::Members;
use crate::io::{DiskHealth, Output, Severity};
use crate::store::NameHolder;

impl Broadcast {
    /// The current members.
    pub const fn members(&self) -> &Members {
        &self.members
    }

    /// Counts quorums by this roster from now on. Each member's disk becomes the holder of its server name, whichever
    /// disk held it before.
    pub(crate) fn set_view(&mut self, view: &ClusterView) {
        self.members = Members::of(self.members.me.clone(), view);

        // A site without a vote fetches a file only when one of its users reads it.
        let is_at_site_without_vote =
            !view.may_vote(self.server) && !self.members.counts(&self.members.me);
        self.files.set_on_demand(is_at_site_without_vote);

        for member in &view.roster.members {
            let is_new_disk =
                self.name_holders.get(&member.name).is_none_or(|old| old.server != member.disk);
            if is_new_disk {
                self.set_holder(NameHolder {
                    slot: member.name.clone(),
                    server: member.disk,
                    generation: member.generation,
                    // A server that joins through a roster is at least of the version that introduced rosters.
                    minor: (member.stage == Stage::Joining).then_some(ROSTERS_FROM),
                });
            }
        }
    }

    /// Makes the next write store the roster before everything else. Otherwise a crash could lose the roster, but keep
    /// the counts of peer disks that were received after it.
    pub(crate) fn save_roster(&mut self, state: Arc<StoredRoster>) {
        self.writing.next.roster = Some(state);
    }

    /// Forgets what the other disks hold, so that holding less is not taken for a rollback.
    pub(crate) fn forget_peer_disks(&mut self) {
        for (server, logs) in std::mem::take(&mut self.disks) {
            for log in logs.into_keys() {
                self.writing.count_disk(server, log, 0);
            }
        }
        self.rolled_back.clear();
    }

    /// Lets this server's disk count towards a quorum again, whatever it has lost.
    pub(crate) fn declare_healthy(&mut self) {
        if !self.is_healthy() && !bug!(SurvivorsStayUnhealthy) {
            self.set_disk_health(DiskHealth::Sound);
        }
    }

    /// Whether this disk has everything that it ever acknowledged.
    pub(crate) fn is_healthy(&self) -> bool {
        self.disk_health == DiskHealth::Sound
    }

    /// Whether another disk was found to hold less than it announced.
    pub fn is_rolled_back(&self, disk: ServerId) -> bool {
        self.rolled_back.contains(&disk)
    }

    /// Whether a link has been silent for a while, or is down.
    pub(crate) fn is_suspect(&self, link: LinkId) -> bool {
        self.links.get(&link).is_none_or(|link| link.suspect)
    }

    /// Everything that a peer has announced or pushed.
    pub(crate) fn claimed_by(&self, link: LinkId) -> Vector {
        let has = self.links.get(&link).into_iter().flat_map(|link| &link.has);
        has.map(|(log, upto)| (*log, *upto)).collect()
    }

    pub(crate) fn forked_logs(&self) -> Vec<Log> {
        self.logs.iter().filter(|(_, state)| state.forked).map(|(log, _)| *log).collect()
    }

    pub(crate) fn is_own_log_durable(&self) -> bool {
        self.durable.upto(self.own) == self.held_of(self.own)
    }

    pub(crate) fn log(&mut self, severity: Severity, message: String) {
        self.out.push_back(Output::Log(severity, message));
    }
}

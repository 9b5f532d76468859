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

    /// Counts by this roster from now on. Its disks hold their names, whatever held them before.
    pub(crate) fn set_view(&mut self, view: &ClusterView) {
        self.members = Members::of(self.members.me.clone(), view);
        self.files
            .set_on_demand(!view.may_vote(self.server) && !self.members.counts(&self.members.me));

        for member in &view.roster.members {
            if self.name_holders.get(&member.name).is_none_or(|old| old.server != member.disk) {
                self.set_holder(NameHolder {
                    slot: member.name.clone(),
                    server: member.disk,
                    generation: member.generation,
                    minor: (member.stage == Stage::Joining).then_some(ROSTERS_FROM),
                });
            }
        }
    }

    /// The next write stores this before everything else. Counts of peer disks that were received
    /// after a roster must not outlive it in a crash.
    pub(crate) fn save_roster(&mut self, state: Arc<StoredRoster>) {
        self.writing.next.roster = Some(state);
    }

    /// Forgets what the other disks hold, so that holding less is not taken for a rollback.
    pub(crate) fn forget_peer_disks(&mut self) {
        for (server, logs) in std::mem::take(&mut self.disks) {
            logs.into_keys().for_each(|log| self.writing.count_disk(server, log, 0));
        }
        self.rolled_back.clear();
    }

    /// Counts this disk again, whatever it has lost.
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

    /// Whether a link has been silent for a while.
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

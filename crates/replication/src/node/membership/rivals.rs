//! Detects *rivals*: servers that have this chat's keys, and serve its users in another cluster. A recovery or a restore
//! can cause such a split.
//!
//! No server changes sides by itself, because a restore drill or a stolen backup could then capture it. Instead, the
//! operator is told which side should join the other.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{ClusterView, MEMBERS_MAX, Member, Roster};
use chatty_protocol::types::to_bytes;

use super::Membership;

/// A server in another cluster of this chat.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Rival {
    /// Its name in the other cluster.
    pub name: ServerName,
    /// Its host:port.
    pub address: String,
    /// Whether it should join this cluster. Otherwise this server should join its cluster.
    pub should_join: bool,
}

impl Rival {
    /// Creates the description of a rival.
    pub const fn new(name: ServerName, address: String, should_join: bool) -> Self {
        Self { name, address, should_join }
    }
}

/// A server and its cluster.
#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    view: &'a ClusterView,
    member: &'a Member,
    has_quorum: bool,
}

impl<'a> Side<'a> {
    /// Returns `None` if the disk is not a member of the view's roster.
    pub(super) fn new(view: &'a ClusterView, disk: ServerId, has_quorum: bool) -> Option<Self> {
        Some(Self { view, member: view.roster.member(disk)?, has_quorum })
    }

    /// Whether the other's roster is newer, and lacks this server although it was never removed.
    fn is_left_out_by(self, other: Self) -> bool {
        let own_id = self.view.roster.id;
        let theirs = &other.view.roster;

        // Within one era, a missing member was removed. The exception is a restored site, which was never admitted.
        let is_no_removal = theirs.id.era != own_id.era || own_id.is_provisional();
        theirs.id.is_after(own_id) && theirs.member(self.member.disk).is_none() && is_no_removal
    }

    /// Whether this server keeps running although the other's roster leaves it out. It does if it is at a site without a
    /// vote, or if its own roster counts the other server as removed. Any other server that is left out stops.
    pub(super) fn outlasts(self, other: Self) -> bool {
        let may_be_away = self.view.may_be_away(self.member.disk);
        let Member { disk, generation, .. } = *other.member;
        self.is_left_out_by(other)
            && (may_be_away || was_removed(&self.view.roster, disk, generation))
    }

    /// Orders the sides, so that the lower one should join the higher. The first difference decides: being a main site,
    /// having a majority, having more members, and being in a newer era.
    fn rank(self) -> impl Ord {
        // A site that reaches its main site ranks like the main site.
        let is_main = self.has_quorum || !self.view.may_be_away(self.member.disk);
        let roster = &*self.view.roster;

        // The encoded roster breaks a tie, so that both sides give the same advice.
        (is_main, self.has_quorum, roster.members.len(), roster.id.era.counter, to_bytes(roster))
    }
}

/// Whether a server was once a member and no longer is. Later members have higher generations.
pub(super) fn was_removed(roster: &Roster, disk: ServerId, generation: u64) -> bool {
    roster.member(disk).is_none() && generation <= roster.generation && !bug!(RemovedServerBelieved)
}

impl Membership {
    /// Compares this cluster with that of a server which has proved that it has the keys, and records that server as a
    /// rival if the clusters are separate. Neither roster changes.
    #[doc(hidden)]
    pub fn compare(
        &mut self,
        has_quorum: bool,
        view: &ClusterView,
        disk: ServerId,
        other_has_quorum: bool,
    ) {
        let Some(state) = self.state.clone() else { return };
        let Some(ours) = Side::new(&state.view, self.me.server, has_quorum) else { return };
        let Some(theirs) = Side::new(view, disk, other_has_quorum) else { return };

        let is_split = state.view.roster.contradicts(&view.roster)
            || ours.is_left_out_by(theirs)
            || theirs.is_left_out_by(ours);
        if is_split {
            self.add_rival(ours, theirs);
        }
    }

    pub(super) fn add_rival(&mut self, ours: Side<'_>, theirs: Side<'_>) {
        let name = theirs.member.name.clone();
        let address = theirs.view.address(theirs.member).into();
        if self.rivals.len() < MEMBERS_MAX {
            let should_join = theirs.rank() < ours.rank();
            self.rivals.insert(name.clone(), Rival::new(name, address, should_join));
        }
    }

    /// The rivals that were met since the last call.
    #[doc(hidden)]
    pub fn take_rivals(&mut self) -> Vec<Rival> {
        std::mem::take(&mut self.rivals).into_values().collect()
    }
}

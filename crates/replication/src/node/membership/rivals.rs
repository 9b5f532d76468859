//! Detects *rivals*: servers that have this chat's keys, and serve its users in another cluster.
//!
//! A recovery or a restore from a backup can cause such a split, because each starts a new *era* (a
//! new series of rosters) without the servers that seem lost. For example, s1 is recovered on its
//! own while s2 and s3 are only unreachable. A split shows when two servers compare their rosters,
//! either as a link opens (`admission.rs`) or in [`Membership::compare`].
//!
//! No server changes sides by itself, because a restore drill or a stolen backup could then capture
//! it. Instead, the operator is told which side should join the other.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{ClusterView, MEMBERS_MAX, Member, Roster};
use chatty_protocol::types::to_bytes;

use super::Membership;

/// A server in another cluster of this chat.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Rival {
    /// The rival's name in the other cluster.
    pub name: ServerName,
    /// The rival's host:port.
    pub address: String,
    /// Whether the rival should join this cluster. Otherwise this server should join the rival's.
    pub should_join: bool,
}

impl Rival {
    /// Creates the description of a rival.
    pub const fn new(name: ServerName, address: String, should_join: bool) -> Self {
        Self { name, address, should_join }
    }
}

/// One of two servers that compare their rosters.
#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    /// The server's roster, with the members' addresses and sites.
    view: &'a ClusterView,
    /// The server's own entry in that roster.
    member: &'a Member,
    /// Whether the server is known to reach a majority of that roster's voters.
    has_quorum: bool,
}

impl<'a> Side<'a> {
    /// Describes the server with this disk ID. Returns `None` if it is not in the view's roster.
    pub(super) fn new(view: &'a ClusterView, disk: ServerId, has_quorum: bool) -> Option<Self> {
        Some(Self { view, member: view.roster.member(disk)?, has_quorum })
    }

    /// Whether the other side's roster is newer, and lacks this side's server although that was
    /// never removed.
    fn is_left_out_by(self, other: Self) -> bool {
        let own_id = self.view.roster.id;
        let their_roster = &other.view.roster;
        let is_missing_from_newer_roster =
            their_roster.id.is_after(own_id) && their_roster.member(self.member.disk).is_none();

        // Within one era, a missing member was removed. The exception is a site that was restored
        // from a backup. Its roster is *provisional*, because the cluster has not admitted its new
        // disk.
        let is_removal = their_roster.id.era == own_id.era && !own_id.is_provisional();
        is_missing_from_newer_roster && !is_removal
    }

    /// Whether this side's server is left out of the other side's roster, and keeps running anyway.
    ///
    /// A server that is left out normally stops. It keeps running if it is at a site without a
    /// vote, or if its own roster counts the other server as removed.
    pub(super) fn runs_on_despite(self, other: Self) -> bool {
        let is_at_site_without_vote = self.view.may_be_away(self.member.disk);
        let is_other_removed =
            was_removed(&self.view.roster, other.member.disk, other.member.generation);
        self.is_left_out_by(other) && (is_at_site_without_vote || is_other_removed)
    }

    /// The key by which two sides are compared. The side with the lower key should join the other.
    /// The first difference decides: being a main site, having a majority, having more members, and
    /// being in a newer era.
    fn rank(self) -> impl Ord {
        // A site without a vote has a quorum only if it reaches its main site, and then ranks like
        // it.
        let is_at_site_without_vote = self.view.may_be_away(self.member.disk);
        let is_main = self.has_quorum || !is_at_site_without_vote;
        let roster = &*self.view.roster;

        // The encoded roster breaks a tie, so that both sides give the same advice.
        (is_main, self.has_quorum, roster.members.len(), roster.id.era.counter, to_bytes(roster))
    }
}

/// Whether the server with this disk and certificate generation was removed from the roster.
///
/// Each new member gets a higher generation than all before it. So a missing server whose
/// generation is above the roster's was not removed, but has joined since.
pub(super) fn was_removed(roster: &Roster, disk: ServerId, generation: u64) -> bool {
    roster.member(disk).is_none() && generation <= roster.generation && !bug!(RemovedServerBelieved)
}

impl Membership {
    /// Compares this cluster with that of a server which has proved that it has the keys, and
    /// records that server as a rival if the clusters are separate. Neither roster changes.
    ///
    /// `has_quorum` says whether this server reaches a majority of its voters. The parameters after
    /// it describe the other server.
    #[doc(hidden)]
    pub fn compare(
        &mut self,
        has_quorum: bool,
        other_view: &ClusterView,
        other_disk: ServerId,
        other_has_quorum: bool,
    ) {
        let Some(state) = self.state.clone() else { return };
        let Some(ours) = Side::new(&state.view, self.me.server, has_quorum) else { return };
        let Some(theirs) = Side::new(other_view, other_disk, other_has_quorum) else { return };

        let is_split = state.view.roster.contradicts(&other_view.roster)
            || ours.is_left_out_by(theirs)
            || theirs.is_left_out_by(ours);
        if is_split {
            self.add_rival(ours, theirs);
        }
    }

    /// Records the server of `theirs` as a rival, unless the list of rivals is full.
    pub(super) fn add_rival(&mut self, ours: Side<'_>, theirs: Side<'_>) {
        let name = theirs.member.name.clone();
        let address = theirs.view.address(theirs.member).into();
        if self.rivals.len() < MEMBERS_MAX {
            let should_join = theirs.rank() < ours.rank();
            self.rivals.insert(name.clone(), Rival::new(name, address, should_join));
        }
    }

    /// Returns the rivals that were met since the last call, and forgets them.
    #[doc(hidden)]
    pub fn take_rivals(&mut self) -> Vec<Rival> {
        std::mem::take(&mut self.rivals).into_values().collect()
    }
}

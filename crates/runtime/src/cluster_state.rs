//! A copy of what the replica knows about the cluster, for the server's other tasks.
//!
//! Only the event loop can access the replica, the server's state machine. After each iteration,
//! the loop checks whether the [`ClusterState`] has changed, and if so publishes a new one. Other
//! tasks, such as those that dial peers, read it through a [`ClusterWatch`] without waiting for the
//! loop.

use chatty_core::config::Members;
use chatty_core::id::ServerId;
use chatty_core::io::DiskHealth;
use chatty_core::node::membership::MemberStatus;
use chatty_core::node::setting_table::SettingValues;
use chatty_core::replica::Replica;
use chatty_core::types::roster::SignedRoster;
use tokio::sync::watch;

/// A receiver that has the latest [`ClusterState`], and can wait for it to change.
pub type ClusterWatch = watch::Receiver<ClusterState>;

/// The cluster's members and settings, and this server's own status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterState {
    /// The servers of the cluster.
    pub members: Members,
    /// The roster that this server has on disk and announces to its peers. `None` if the cluster
    /// has no roster, because its servers are a fixed list in the configuration.
    pub roster: Option<SignedRoster>,
    /// The linked members that have the same roster on their disks.
    pub roster_holders: Vec<ServerId>,
    /// Whether this server is a member, is departing, or has left the cluster.
    pub status: MemberStatus,
    /// The health of this server's disk.
    pub disk_health: DiskHealth,
    /// The cluster settings that are replicated, without the values from this server's
    /// configuration.
    pub settings: SettingValues,
}

impl ClusterState {
    /// Copies the current state from the replica.
    pub fn of(replica: &Replica) -> Self {
        Self {
            members: replica.members().clone(),
            roster: replica.membership().announced().cloned(),
            roster_holders: replica.membership().roster_holders().collect(),
            status: replica.membership().status(),
            disk_health: replica.broadcast().disk_health(),
            settings: replica.settings().stored.clone(),
        }
    }

    /// For tests: the state of a healthy, full member of a cluster with these members and no
    /// roster.
    pub fn among(members: Members) -> Self {
        let status = MemberStatus::Member(chatty_core::types::roster::Stage::Full);
        Self {
            members,
            roster: None,
            roster_holders: Vec::new(),
            status,
            disk_health: DiskHealth::Sound,
            settings: SettingValues::default(),
        }
    }

    /// Whether [`Self::of`] would return a state equal to this one. The event loop calls this in
    /// every iteration, so it allocates nothing.
    pub(crate) fn is_current(&self, replica: &Replica) -> bool {
        self.members == *replica.members()
            && self.roster.as_ref() == replica.membership().announced()
            && self.roster_holders.iter().copied().eq(replica.membership().roster_holders())
            && self.settings == replica.settings().stored
            && self.status == replica.membership().status()
            && self.disk_health == replica.broadcast().disk_health()
    }
}

//! The cluster's current members, which the driver publishes to the server's other tasks.

use chatty_core::config::Members;
use chatty_core::id::ServerId;
use chatty_core::io::DiskHealth;
use chatty_core::node::membership::MemberStatus;
use chatty_core::node::setting_table::SettingValues;
use chatty_core::replica::Replica;
use chatty_core::types::roster::SignedRoster;
use tokio::sync::watch;

/// Follows the [`ClusterState`].
pub type ClusterWatch = watch::Receiver<ClusterState>;

/// The cluster's members, and this server's place among them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterState {
    pub members: Members,
    /// The roster on disk, or `None` with a fixed list.
    pub roster: Option<SignedRoster>,
    /// The linked members that have the same roster.
    pub roster_holders: Vec<ServerId>,
    pub status: MemberStatus,
    pub disk_health: DiskHealth,
    /// The stored cluster settings.
    pub settings: SettingValues,
}

impl ClusterState {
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

    /// The state of a healthy server among these, for tests.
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

    /// Whether this equals [`Self::of`]. It runs in every tick, so it allocates nothing.
    pub(crate) fn is_current(&self, replica: &Replica) -> bool {
        self.members == *replica.members()
            && self.roster.as_ref() == replica.membership().announced()
            && self.roster_holders.iter().copied().eq(replica.membership().roster_holders())
            && self.settings == replica.settings().stored
            && self.status == replica.membership().status()
            && self.disk_health == replica.broadcast().disk_health()
    }
}

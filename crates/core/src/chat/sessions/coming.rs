//! Recent writes by local clients that are not on disk yet, but already take effect on this server.

use std::collections::{BTreeMap, BTreeSet};

use super::claims::Claiming;
use crate::chat::access::Out;
use crate::types::id::{AccountId, RoomId};

/// The uncommitted room creations, kicks and name claims.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Coming {
    /// Rooms whose creation is not durable yet.
    pub(super) creating: BTreeSet<RoomId>,
    /// Kicks that are not durable yet, by room and user.
    pub(super) kicking: BTreeMap<(RoomId, AccountId), Kicking>,
    pub(super) claiming: Claiming,
}

/// A kick or ban that is being written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Kicking {
    /// Its sequence number in this server's log.
    pub(super) seq: u64,
    pub(super) out: Out,
}

impl Coming {
    /// Clears a kick or ban once this sequence number is on disk. A later one stays pending.
    pub(super) fn was_put_out(&mut self, whom: (RoomId, AccountId), seq: u64) {
        if self.kicking.get(&whom).is_some_and(|kick| kick.seq <= seq) {
            self.kicking.remove(&whom);
        }
    }
}

//! Recent writes by local clients that are not on disk yet, but already take effect on this server.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::access::Removal;
use crate::chat::sessions::auth::nick_claims::UncommittedClaims;
use crate::types::id::{AccountId, RoomId};

/// The uncommitted room creations, kicks and name claims.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Uncommitted {
    /// Rooms whose creation is not durable yet.
    pub(crate) creating: BTreeSet<RoomId>,
    /// The names of those that are being imported.
    pub(crate) importing: BTreeMap<RoomId, String>,
    /// Kicks that are not durable yet, by room and user.
    pub(crate) kicking: BTreeMap<(RoomId, AccountId), UncommittedKick>,
    pub(crate) claiming: UncommittedClaims,
}

/// A kick or ban that is being written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct UncommittedKick {
    /// Its sequence number in this server's log.
    pub(crate) seq: u64,
    pub(crate) removal: Removal,
}

impl Uncommitted {
    /// Clears a kick or ban once this sequence number is on disk. A later one stays pending.
    pub(crate) fn on_kick_persisted(&mut self, whom: (RoomId, AccountId), seq: u64) {
        if self.kicking.get(&whom).is_some_and(|kick| kick.seq <= seq) {
            self.kicking.remove(&whom);
        }
    }
}

//! Writes that this server has accepted, but that are not on its disk yet.
//!
//! The replicated state only changes once an event is on disk. Some writes must take effect sooner.
//! For example, a user who has just been kicked must not be able to post while the kick is being
//! written. Request handlers record such writes in [`Uncommitted`], and later requests are checked
//! against both that and the replicated state.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::access::Removal;
use crate::chat::sessions::auth::nick_claims::UncommittedClaims;
use crate::store::creations::CreationMark;
use crate::types::id::{AccountId, RoomId};

/// The room creations, kicks and nickname claims that are on their way to the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Uncommitted {
    /// The rooms that are being created.
    pub(crate) creating: BTreeSet<RoomId>,
    /// The names of those rooms in `creating` that an import is creating.
    pub(crate) importing: BTreeMap<RoomId, String>,
    /// For each room, the last mark for this server's log, if it is being written.
    pub(crate) marking: BTreeMap<RoomId, CreationMark>,
    /// The kicks and bans that are being written, by room and removed user.
    pub(crate) kicking: BTreeMap<(RoomId, AccountId), UncommittedKick>,
    /// The nicknames that are being claimed.
    pub(crate) claiming: UncommittedClaims,
}

/// A kick or ban that is being written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct UncommittedKick {
    /// The sequence number of its event in this server's log.
    pub(crate) seq: u64,
    /// Who removed the user and why, and for how long if it is a ban.
    pub(crate) removal: Removal,
}

impl Uncommitted {
    /// Forgets a user's pending kick or ban, now that this server's event `seq` is on disk. A kick
    /// with a higher sequence number stays pending.
    pub(crate) fn on_kick_persisted(&mut self, room_and_user: (RoomId, AccountId), seq: u64) {
        if self.kicking.get(&room_and_user).is_some_and(|kick| kick.seq <= seq) {
            self.kicking.remove(&room_and_user);
        }
    }
}

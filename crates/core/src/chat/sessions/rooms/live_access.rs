//! Decides what a user may do in a room at this moment.
//!
//! The rules in [`crate::chat::access`] look only at the replicated state. [`LiveAccess`] adds two
//! things that only this server knows: the kicks and bans that it is still writing, and the network
//! addresses of its clients, to which a ban can apply. Checks for sessions go through it.

use crate::bugs::bug;
use crate::chat::access::{self, Denied, Permission};
use crate::chat::sessions::auth::address_bans::Addresses;
use crate::chat::sessions::request::uncommitted::Uncommitted;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId};

/// The parts of a server that a permission check reads.
#[derive(Clone, Copy)]
pub(crate) struct LiveAccess<'a> {
    pub(crate) state: &'a ReplicatedState,
    /// The writes that are not on disk yet.
    pub(crate) uncommitted: &'a Uncommitted,
    /// The network addresses from which users have connected.
    pub(crate) addresses: &'a Addresses,
}

impl LiveAccess<'_> {
    /// Checks a user's permission in a room at the Unix millisecond `now_ms`. A kick or ban counts
    /// even before it is on disk, so that no event of the user follows their removal in this
    /// server's log.
    pub(crate) fn check(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Denied> {
        let pending_removal =
            self.uncommitted.kicking.get(&(room, account)).map(|kick| kick.removal.clone());
        access::check_permission(self.state, now_ms, account, room, pending_removal, permission)?;

        // An address ban only prevents taking part in the room.
        let is_participating = matches!(
            permission,
            Permission::Join
                | Permission::Watch
                | Permission::Say
                | Permission::React
                | Permission::SetTopic
        );
        if is_participating && self.is_address_banned(now_ms, room, account) {
            return Err(Denied::AddressBanned);
        }
        Ok(())
    }

    /// Whether a user can read a room or a direct conversation now.
    pub(crate) fn may_read(&self, now_ms: u64, account: AccountId, room: RoomId) -> bool {
        let is_own_direct_conversation = self.state.direct_with(room, account).is_some();
        if is_own_direct_conversation {
            return true;
        }

        let room_exists = self.state.name(room).is_some();
        room_exists
            && (self.check(now_ms, account, room, Permission::Read).is_ok()
                || bug!(SearchInAllRooms))
    }
}

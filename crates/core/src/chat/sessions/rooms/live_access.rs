//! Permissions as they are at this moment, which also depend on what this server has not stored.

use crate::bugs::bug;
use crate::chat::access::{self, Denied, Permission};
use crate::chat::sessions::auth::address_bans::Addresses;
use crate::chat::sessions::request::uncommitted::Uncommitted;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId};

#[derive(Clone, Copy)]
pub(crate) struct LiveAccess<'a> {
    pub(crate) state: &'a ReplicatedState,
    pub(crate) uncommitted: &'a Uncommitted,
    pub(crate) addresses: &'a Addresses,
}

impl LiveAccess<'_> {
    /// Checks a permission, including removals that are not on disk yet, so that no event of the
    /// user follows their removal in this log.
    pub(crate) fn check(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Denied> {
        let uncommitted =
            self.uncommitted.kicking.get(&(room, account)).map(|kick| kick.removal.clone());
        access::check_permission(self.state, now_ms, account, room, uncommitted, permission)?;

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
        self.state.direct_with(room, account).is_some()
            || (self.state.name(room).is_some()
                && (self.check(now_ms, account, room, Permission::Read).is_ok()
                    || bug!(SearchInAllRooms)))
    }
}

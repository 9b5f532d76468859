//! The stored user groups.

use chatty_protocol::features::room::paging::Fallback;

use super::ReplicatedState;
use crate::chat::registers::{self, USER_GROUP};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// A group's name as it was written, and its editors.
    pub fn user_group(&self, name: &str) -> Option<(&str, Vec<AccountId>)> {
        self.get(registers::user_group(name))?
    }

    /// The group that a name after `@` means.
    pub(crate) fn mentioned_group(&self, name: &str) -> Option<&str> {
        self.user_group(name).map(|(name, _)| name)
    }

    /// A group's members, without deleted accounts.
    pub fn user_group_members(&self, name: &str) -> Vec<AccountId> {
        let mut members = self.get(registers::user_group_members(name)).unwrap_or_default();
        members.retain(|member| !self.is_account_deleted(*member));
        members
    }

    /// A group's fallback, unless that group was removed.
    pub(crate) fn fallback(&self, name: &str) -> Option<Fallback> {
        let fallback = self.get(registers::user_group_fallback(name)).flatten();
        fallback.filter(|fallback| self.user_group(&fallback.group).is_some())
    }

    /// The names of all groups, sorted. `None` if there has never been one.
    pub(crate) fn user_group_names(&self) -> Option<Vec<&str>> {
        let mut all = self.features(USER_GROUP, RoomId::cluster()).peekable();
        all.peek()?;
        let mut names: Vec<_> = all
            .filter_map(|(_, value, _)| Some(registers::user_group("").decode(value)??.0))
            .collect();
        names.sort_unstable();
        Some(names)
    }
}

//! Reads the stored user groups.
//!
//! A *user group* is a named list of users, such as `@oncall`, who are mentioned or paged together.
//! Its *editors* are the users who may change its members. Its *fallback* is a second group that is
//! paged if nobody acknowledges an alert.
//!
//! The functions here find a group by its name in any case. A removed group keeps its register,
//! which then holds `None`.

use chatty_protocol::features::room::paging::Fallback;

use super::ReplicatedState;
use crate::chat::registers::{self, USER_GROUP};
use crate::types::id::{AccountId, RoomId};

impl ReplicatedState {
    /// A group's name in its stored spelling, and its editors. Returns `None` if there is no such
    /// group.
    pub fn user_group(&self, name: &str) -> Option<(&str, Vec<AccountId>)> {
        let register = registers::user_group(name);
        let (stored_name, mut editors) = self.get(register).flatten()?;

        // Like any role, editorship ends permanently when a user becomes an external member. `None`
        // sorts first, so a user who was never converted passes the comparison.
        let appointed_at = self.winner(&register.raw());
        editors.retain(|editor| {
            let converted_at = self.winner(&registers::external(*editor).raw());
            !self.is_external(*editor) && converted_at <= appointed_at
        });
        Some((stored_name, editors))
    }

    /// The stored name of the group that `@name` mentions, if there is such a group.
    pub(crate) fn mentioned_group(&self, name: &str) -> Option<&str> {
        self.user_group(name).map(|(name, _)| name)
    }

    /// A group's members, without deleted accounts.
    pub fn user_group_members(&self, name: &str) -> Vec<AccountId> {
        let mut members = self.get(registers::user_group_members(name)).unwrap_or_default();
        members.retain(|member| !self.is_account_deleted(*member));
        members
    }

    /// A group's fallback. Returns `None` if it has none, or if the fallback group was removed.
    pub(crate) fn fallback(&self, name: &str) -> Option<Fallback> {
        let register = registers::user_group_fallback(name);
        let fallback = self.get(register).flatten()?;

        // A fallback from the other side of a partition can arrive after one of its two groups was
        // replaced. `None` sorts first, so a group that was never replaced passes the comparison.
        let set_at = self.winner(&register.raw());
        let was_replaced =
            |group: &str| self.winner(&registers::user_group_recreated(group).raw()) > set_at;
        let is_valid = self.user_group(&fallback.group).is_some()
            && !was_replaced(name)
            && !was_replaced(&fallback.group);
        is_valid.then_some(fallback)
    }

    /// The names of all groups, sorted. Returns `None` if there has never been a group, and an
    /// empty list if all were removed.
    pub(crate) fn user_group_names(&self) -> Option<Vec<&str>> {
        let mut group_registers = self.features(USER_GROUP, RoomId::cluster()).peekable();
        group_registers.peek()?;

        // Decoding needs only the type of a group's key, so the key of any name will do.
        let groups = group_registers
            .filter_map(|(_, value, _)| registers::user_group("").decode(value).flatten());
        let mut names: Vec<_> = groups.map(|(name, _editors)| name).collect();
        names.sort_unstable();
        Some(names)
    }
}

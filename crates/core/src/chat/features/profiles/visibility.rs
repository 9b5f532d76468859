//! Who can see whose profile.
//!
//! In a chat that needs an invitation, all but external members see everyone. Where anyone can join, users see only those whom a member
//! list or a direct conversation already shows them.

use std::collections::BTreeMap;

use super::UserProfile;
use crate::chat::Chat;
use crate::chat::access::{Permission, is_public};
use crate::chat::features::profiles::profile::{bare_profile, user_profile};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};

/// A user who looks at profiles.
pub(crate) struct Viewer<'a> {
    chat: &'a Chat,
    now_ms: u64,
    account: AccountId,
    sees_everyone: bool,
    /// Whether each room that was checked so far is public and readable.
    public_rooms: BTreeMap<RoomId, bool>,
}

impl<'a> Viewer<'a> {
    pub(crate) fn new(chat: &'a Chat, node: &Node, now_ms: u64, account: AccountId) -> Self {
        let is_open = chat.admits_strangers(node);
        let sees_everyone =
            (!is_open && !account.is_of_visitor()) || chat.state.can_administer(account);
        Self { chat, now_ms, account, sees_everyone, public_rooms: BTreeMap::new() }
    }

    pub(crate) fn sees(&mut self, other: AccountId) -> bool {
        let Self { chat, now_ms, account, .. } = *self;
        let state = &chat.state;
        if state.hides_user(account, other) {
            return false;
        }

        let mut is_listed_in = |room| {
            let is_readable = self.public_rooms.entry(room).or_insert_with(|| {
                is_public(state, room)
                    && chat.check_access(now_ms, account, room, Permission::Read).is_ok()
            });
            state.is_member(room, account)
                || (*is_readable && !chat.gateways.users.is_invisible(other))
        };

        self.sees_everyone
            || other == account
            || state
                .memberships(other)
                .chain(state.identity_rooms(other))
                .any(|room| state.name(room).is_some() && is_listed_in(room))
            || state.directs(other).any(|room| state.direct_with(room, other) == Some(account))
            || state.identity_holder(other).is_some_and(|holder| self.sees(holder))
    }

    /// As much of a profile as this user can see.
    pub(crate) fn profile(&mut self, other: AccountId) -> UserProfile {
        if self.sees(other) {
            user_profile(&self.chat.state, &self.chat.presence, self.now_ms, other)
        } else {
            bare_profile(&self.chat.state, other)
        }
    }
}

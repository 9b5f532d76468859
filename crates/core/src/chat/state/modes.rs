//! Reads a room's *modes*, which are the settings that it has in common with an IRC channel.
//!
//! They are the key (a password for joining), the member limit, the topic lock, the restrictions on
//! posting, and the *voiced* members, who can post while otherwise only moderators can. This file
//! also reads what IRC shows along with them: the moderators, the creation time and the topic.
//!
//! The lists of masks are in `masks.rs`, and [`crate::chat::access`] enforces the modes.

use std::collections::BTreeSet;

use chatty_protocol::features::members::lookup::Privileges;
use chatty_protocol::features::room::modes::TopicDetails;
use chatty_protocol::features::room::policy::Writers;
use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use super::account_kinds::Ability;
use crate::chat::registers;
use crate::chat::registers::{Trailing, VOICED};
use crate::store::register::RegisterKey;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// The restrictions on posting in a room, as independent switches.
///
/// [`Writers`] names only the strictest restriction. One register holds that, followed by this
/// struct, so the two always agree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Posting {
    /// Only moderators and voiced members can post.
    pub(crate) moderated: bool,
    /// Only moderators and users with a registered name can post.
    pub(crate) registered_only: bool,
    /// Whether only members can post. `None` has the effect of `false`, but means that no moderator
    /// has decided it.
    pub(crate) members_only: Option<bool>,
}

impl Posting {
    pub(crate) fn of(state: &ReplicatedState, room: RoomId) -> Self {
        // A value that this version can't decode counts as the strictest one.
        let undecodable = (Writers::Ops, Trailing::ABSENT);
        let writers = match state.get_or(registers::writers(room), undecodable) {
            Some((_, Trailing(Some(posting)))) => return posting,
            Some((writers, _)) => writers,
            None => Writers::All,
        };

        // The switches are not stored, so derive them from the one restriction.
        Self {
            moderated: writers == Writers::Ops,
            registered_only: writers == Writers::Registered,
            members_only: (writers == Writers::Members).then_some(true),
        }
    }

    /// The strictest of the restrictions.
    pub(crate) const fn writers(self) -> Writers {
        match self {
            Self { moderated: true, .. } => Writers::Ops,
            Self { registered_only: true, .. } => Writers::Registered,
            Self { members_only: Some(true), .. } => Writers::Members,
            _ => Writers::All,
        }
    }
}

/// The password that users need to join a room, if it has one.
pub(crate) fn key(state: &ReplicatedState, room: RoomId) -> Option<String> {
    state.get(registers::room_key(room)).flatten()
}

/// A room's maximum number of members, if it has one.
pub(crate) fn limit(state: &ReplicatedState, room: RoomId) -> Option<u32> {
    state.get(registers::member_limit(room)).flatten()
}

/// Whether only moderators can set a room's topic.
pub(crate) fn is_topic_locked(state: &ReplicatedState, room: RoomId) -> bool {
    state.get(registers::topic_locked(room)).unwrap_or(false)
}

/// Whether a user is a room's founder and has given up moderating it. That ends if the room is
/// transferred afterwards.
pub(crate) fn has_stepped_down(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let stepped_down_founder = state.get(registers::stepped_down(room)).flatten();
    if stepped_down_founder != Some(account) || state.founder(room) != Some(account) {
        return false;
    }

    // `transferred_at` is `None`, which sorts first, if the room was never transferred.
    let stepped_down_at = state.winner(&registers::stepped_down(room).raw());
    let transferred_at = state.winner(&registers::founder(room).raw());
    stepped_down_at > transferred_at
}

/// Whether a user is voiced in a room. This has an effect only while they are a member of it.
pub(crate) fn is_voiced(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let was_given_voice = state.get(registers::voiced(room, account)).unwrap_or(false);
    if !was_given_voice || !state.account_kind(account).can(Ability::HaveVoice) {
        return false;
    }

    // Becoming an external member ends a voice permanently. For a user who never was one,
    // `external_changed_at` is `None`, which sorts first.
    let external_changed_at = state.winner(&registers::external(account).raw());
    let voiced_at = state.winner(&registers::voiced(room, account).raw());
    external_changed_at <= voiced_at
}

/// A room's voiced members.
pub(crate) fn voiced_members(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = AccountId> {
    let ever_voiced = state.subjects(VOICED, room).map(AccountId::new);
    ever_voiced
        .filter(move |account| state.is_member(room, *account) && is_voiced(state, room, *account))
}

/// Whether a key or a ban mask keeps some outsiders from reading a room, even if it is public.
pub(crate) fn restricts_readers(state: &ReplicatedState, room: RoomId) -> bool {
    key(state, room).is_some() || super::masks::has_bans(state, room)
}

/// The privileges that a user has as a member of a room.
pub(crate) fn privileges(state: &ReplicatedState, room: RoomId, account: AccountId) -> Privileges {
    let moderator =
        state.rank(room, account) >= Rank::Op && !has_stepped_down(state, room, account);
    Privileges { moderator, voiced: is_voiced(state, room, account) }
}

/// Everyone who moderates a room, whether or not they are in it.
pub(crate) fn moderators(state: &ReplicatedState, room: RoomId) -> BTreeSet<AccountId> {
    let first = RegisterKey::Role(room, AccountId::new(0));
    let last = RegisterKey::Role(room, AccountId::new(u128::MAX));
    let with_role = state.registers.range(first..=last).filter_map(|(key, _)| match key {
        RegisterKey::Role(_, account) => Some(*account),
        _ => None,
    });

    // The founder and the creator need no role register to be moderators.
    let candidates = with_role.chain(state.founder(room)).chain(state.creator(room));
    candidates.filter(|account| privileges(state, room, *account).moderator).collect()
}

/// When a room was created, in Unix milliseconds, or 0 if this server doesn't know the room.
pub(crate) fn created_ms(state: &ReplicatedState, room: RoomId) -> u64 {
    state.written_by(&RegisterKey::Room(room)).map_or(0, |key| key.hlc.ms())
}

/// A room's topic and when it was set, or `None` if the topic is empty. The result never names an
/// author, because the register does not record one.
pub(crate) fn topic_details(state: &ReplicatedState, room: RoomId) -> Option<TopicDetails> {
    let text = state.topic(room);
    if text.is_empty() {
        return None;
    }

    let at_ms = match state.written_by(&RegisterKey::Topic(room)) {
        Some(set_at) => set_at.hlc.ms(),
        // The topic was imported with the room.
        None => created_ms(state, room),
    };
    Some(TopicDetails { text: text.to_owned(), by: None, at_ms })
}

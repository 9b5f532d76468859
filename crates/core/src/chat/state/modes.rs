//! Stored room modes: the key, the member limit, the topic lock, voiced members and who can post.
//! The lists of masks are in `masks.rs`, and [`crate::chat::access`] defines the effects.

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

/// The restrictions on posting, as independent switches. They are stored after the strictest one's
/// [`Writers`] in the same register, so that the two always agree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Posting {
    pub(crate) moderated: bool,
    pub(crate) registered_only: bool,
    /// `None` unless a moderator has decided it.
    pub(crate) members_only: Option<bool>,
}

impl Posting {
    pub(crate) fn of(state: &ReplicatedState, room: RoomId) -> Self {
        let writers = match state.get_or(registers::writers(room), (Writers::Ops, Trailing::ABSENT))
        {
            Some((_, Trailing(Some(posting)))) => return posting,
            Some((writers, _)) => writers,
            None => Writers::All,
        };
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

/// The key that users need to join a room.
pub(crate) fn key(state: &ReplicatedState, room: RoomId) -> Option<String> {
    state.get(registers::room_key(room))?
}

/// A room's maximum number of members.
pub(crate) fn limit(state: &ReplicatedState, room: RoomId) -> Option<u32> {
    state.get(registers::member_limit(room))?
}

/// Whether only moderators can set a room's topic.
pub(crate) fn is_topic_locked(state: &ReplicatedState, room: RoomId) -> bool {
    state.get(registers::topic_locked(room)).unwrap_or(false)
}

/// Whether a user is a room's founder and has stopped moderating it. A later transfer ends that.
pub(crate) fn has_stepped_down(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.get(registers::stepped_down(room)) == Some(Some(account))
        && state.founder(room) == Some(account)
        && state.winner(&registers::stepped_down(room).raw())
            > state.winner(&registers::founder(room).raw())
}

/// Whether a user can post in a moderated room while they are a member of it.
pub(crate) fn is_voiced(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.get(registers::voiced(room, account)).unwrap_or(false)
        && state.account_kind(account).can(Ability::HaveVoice)
        && state.winner(&registers::external(account).raw())
            <= state.winner(&registers::voiced(room, account).raw())
}

/// A room's voiced members.
pub(crate) fn voiced_members(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = AccountId> {
    let stored = state.subjects(VOICED, room).map(AccountId::new);
    stored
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
    let [first, last] = [0, u128::MAX].map(|bits| RegisterKey::Role(room, AccountId::new(bits)));
    let with_role = state.registers.range(first..=last).filter_map(|(key, _)| match key {
        RegisterKey::Role(_, account) => Some(*account),
        _ => None,
    });
    let candidates = with_role.chain(state.founder(room)).chain(state.creator(room));
    candidates.filter(|account| privileges(state, room, *account).moderator).collect()
}

/// When a room was created, in Unix milliseconds.
pub(crate) fn created_ms(state: &ReplicatedState, room: RoomId) -> u64 {
    state.written_by(&RegisterKey::Room(room)).map_or(0, |key| key.hlc.ms())
}

/// A room's topic, unless it is empty. The register does not record who set it.
pub(crate) fn topic_details(state: &ReplicatedState, room: RoomId) -> Option<TopicDetails> {
    let text = Some(state.topic(room)).filter(|text| !text.is_empty())?.to_owned();
    let set = state.written_by(&RegisterKey::Topic(room));
    let at_ms = set.map_or_else(|| created_ms(state, room), |key| key.hlc.ms());
    Some(TopicDetails { text, by: None, at_ms })
}

//! Stored bans: whether a user is banned from a room, and the index of banned addresses.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use super::typed::Written;
use crate::bugs::bug;
use crate::chat::registers;
use crate::store::register::Register;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::types::token::AddressHash;

/// How long a ban also applies to new accounts from the same address: one day.
pub(crate) const ADDRESS_BAN_MS: u64 = 86_400_000;

/// A stored ban, which may have expired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredBan {
    /// The expiry in Unix milliseconds; 0 means permanent.
    pub(crate) until_ms: u64,
    pub(crate) reason: String,
    /// Who issued it.
    pub(crate) by: AccountId,
}

impl StoredBan {
    /// A user's ban, or `None` if there is none or it was lifted.
    pub(crate) fn of(state: &ReplicatedState, room: RoomId, account: AccountId) -> Option<Self> {
        let Written { value: (ban, _), by, .. } = state.written(registers::ban(room, account))?;
        ban.map(|(until_ms, reason)| Self { until_ms, reason: reason.into(), by })
    }

    pub(crate) const fn is_expired(&self, now_ms: u64) -> bool {
        self.until_ms > 0 && now_ms > self.until_ms
    }
}

/// Whether a ban overrides a membership that began with this event. Only a join after the ban ends
/// counts.
pub(crate) fn overrides_join(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
    joined: Key,
) -> bool {
    if bug!(BanLosesToJoin) {
        return false;
    }
    match StoredBan::of(state, room, account) {
        Some(ban) => !ban.is_expired(joined.hlc.ms()),
        None => {
            let lifted = state.winner(&registers::ban(room, account).raw());
            lifted.is_some_and(|lifted| joined < lifted)
        }
    }
}

/// The part of a ban that applies to new accounts. It is stored as an `Option` after the ban in the
/// same register value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct AddressBan {
    /// The banned user's address.
    pub(crate) address: AddressHash,
    /// When the ban was issued, in Unix milliseconds. Older accounts are assumed to belong to other
    /// users.
    pub(crate) since_ms: u64,
}

impl AddressBan {
    /// The address ban that is stored with a user's ban. Returns `None` if there is none, or if the
    /// ban has expired or was lifted.
    pub(crate) fn stored(
        state: &ReplicatedState,
        now_ms: u64,
        room: RoomId,
        account: AccountId,
    ) -> Option<Self> {
        let (Some((until_ms, _)), address_ban) = state.get(registers::ban(room, account))? else {
            return None;
        };

        let is_permanent = until_ms == 0;
        if is_permanent || now_ms <= until_ms { address_ban.or_default() } else { None }
    }

    pub(crate) const fn is_active(&self, now_ms: u64) -> bool {
        now_ms < self.since_ms.saturating_add(ADDRESS_BAN_MS)
    }

    pub(crate) fn applies_to(&self, now_ms: u64, address: AddressHash, account: AccountId) -> bool {
        self.is_active(now_ms) && self.address == address && account.made_ms() >= self.since_ms
    }
}

/// An index of banned users' addresses by room. Every message from a new account is checked against
/// it, and a room may have thousands of bans.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct AddressBanIndex(BTreeMap<(RoomId, AddressHash), BTreeSet<AccountId>>);

impl AddressBanIndex {
    /// Updates the index after a ban's register has changed.
    pub(crate) fn replace(
        &mut self,
        room: RoomId,
        account: AccountId,
        before: Option<&Register>,
        after: &Register,
    ) {
        let address_of = |ban: &Register| {
            let Register::Feature { value, .. } = ban else { return None };
            let (ban, address_ban) = registers::ban(room, account).decode(value)?;
            ban.and(address_ban.or_default()).map(|address_ban| address_ban.address)
        };

        if let Some(address) = before.and_then(address_of)
            && let Some(accounts) = self.0.get_mut(&(room, address))
        {
            accounts.remove(&account);
            if accounts.is_empty() {
                self.0.remove(&(room, address));
            }
        }

        if let Some(address) = address_of(after) {
            self.0.entry((room, address)).or_default().insert(account);
        }
    }

    /// The users at this address who were banned from the room.
    pub(crate) fn of(
        &self,
        room: RoomId,
        address: AddressHash,
    ) -> impl Iterator<Item = AccountId> + '_ {
        self.0.get(&(room, address)).into_iter().flatten().copied()
    }
}

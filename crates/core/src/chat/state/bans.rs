//! Reads the stored bans of users from rooms.
//!
//! One register for each room and user holds the ban, or `None` once the ban is lifted. A ban that
//! expires stays in its register. [`overrides_join`] decides whether a ban has ended a membership.
//!
//! A ban can come with an [`AddressBan`], which for a day also keeps out new accounts from the
//! banned user's IP address. [`AddressBanIndex`] finds those bans by address.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use super::membership::remove_from;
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
    /// A user's ban from a room, even if it has expired. Returns `None` if there never was one, or
    /// if it was lifted.
    pub(crate) fn of(state: &ReplicatedState, room: RoomId, account: AccountId) -> Option<Self> {
        let Written { value: (ban, _), by, .. } = state.written(registers::ban(room, account))?;
        ban.map(|(until_ms, reason)| Self { until_ms, reason: reason.into(), by })
    }

    pub(crate) const fn is_expired(&self, now_ms: u64) -> bool {
        self.until_ms > 0 && now_ms > self.until_ms
    }
}

/// Whether a ban cancels a user's join, which is the event `joined`. Only a join after the ban has
/// expired or was lifted is valid.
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
            // There is no ban now. If the register was ever written, its last write lifted one.
            let lifted_at = state.winner(&registers::ban(room, account).raw());
            lifted_at.is_some_and(|lifted_at| joined < lifted_at)
        }
    }
}

/// The part of a ban that applies to new accounts. It is stored as an `Option` after the ban in the
/// same register value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct AddressBan {
    /// A hash of the banned user's IP address.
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
        let (ban, address_ban) = state.get(registers::ban(room, account))?;
        let (until_ms, _reason) = ban?;

        // `or_default` gives `None` for a value that was written without this trailing field.
        let is_permanent = until_ms == 0;
        if is_permanent || now_ms <= until_ms { address_ban.or_default() } else { None }
    }

    /// Whether the ban was issued less than [`ADDRESS_BAN_MS`] ago.
    pub(crate) const fn is_active(&self, now_ms: u64) -> bool {
        now_ms < self.since_ms.saturating_add(ADDRESS_BAN_MS)
    }

    /// Whether this ban keeps out an account that connects from `address`.
    pub(crate) fn applies_to(&self, now_ms: u64, address: AddressHash, account: AccountId) -> bool {
        self.is_active(now_ms) && self.address == address && account.made_ms() >= self.since_ms
    }
}

/// The banned users, by room and address. Bans that have expired are included. Every message from a
/// new account is checked against this index, because a room may have thousands of bans.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct AddressBanIndex(BTreeMap<(RoomId, AddressHash), BTreeSet<AccountId>>);

impl AddressBanIndex {
    /// Updates the index after a ban's register has changed.
    pub(crate) fn replace(
        &mut self,
        room: RoomId,
        account: AccountId,
        before: Option<&Register>,
        after: Option<&Register>,
    ) {
        let banned_address = |register: &Register| {
            let Register::Feature { value, .. } = register else { return None };
            // A ban that was lifted bans no address.
            let (Some(_), address_ban) = registers::ban(room, account).decode(value)? else {
                return None;
            };
            address_ban.or_default().map(|address_ban| address_ban.address)
        };

        if let Some(address) = before.and_then(banned_address) {
            remove_from(&mut self.0, (room, address), &account);
        }
        if let Some(address) = after.and_then(banned_address) {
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

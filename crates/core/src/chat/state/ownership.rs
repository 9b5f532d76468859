//! Works out who owns the cluster.
//!
//! Each time that a user becomes the owner, a [`Grant`] is stored in a register of its own. The
//! newest grant names the current owner.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::OWNER;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A grant of ownership. It is keyed by the link, or by a unique number for a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Grant {
    /// When the link was created or the cluster transferred, in Unix milliseconds. The newest grant
    /// wins.
    pub(crate) since_ms: u64,
    pub(crate) account: AccountId,
}

/// All grants ever made, each with the subkey of its register.
fn grants(state: &ReplicatedState) -> impl Iterator<Item = (u128, Grant)> + '_ {
    state
        .subjects(OWNER, RoomId::cluster())
        .filter_map(|id| Some((id, state.get(registers::ownership(id))?)))
}

/// The grant in effect. The owner cannot be deleted, but an account can be deleted while another
/// server makes it the owner. That grant does not count, and the previous owner stays.
fn effective(state: &ReplicatedState) -> Option<(u128, Grant)> {
    let counts =
        |grant: &Grant| !state.is_account_deleted(grant.account) || bug!(DeletedAccountOwns);
    grants(state)
        .filter(|(_, grant)| counts(grant))
        .max_by_key(|(about, grant)| (grant.since_ms, *about))
}

/// The event that wrote the grant in effect.
pub(crate) fn granted_by(state: &ReplicatedState) -> Option<Key> {
    let (about, _) = effective(state)?;
    state.written_by(&registers::ownership(about).raw())
}

/// The newest grant, even if it does not count.
pub(crate) fn newest(state: &ReplicatedState) -> Option<(u128, Grant)> {
    grants(state).max_by_key(|(about, grant)| (grant.since_ms, *about))
}

/// The current and all former owners.
pub(crate) fn owners(state: &ReplicatedState) -> BTreeSet<AccountId> {
    grants(state).map(|(_, grant)| grant.account).collect()
}

/// The cluster's owner, if it has one.
pub const fn owner(state: &ReplicatedState) -> Option<AccountId> {
    state.owner
}

/// Computes the owner from all grants. [`owner`] returns the cached result.
pub(crate) fn granted_to(state: &ReplicatedState) -> Option<AccountId> {
    effective(state).map(|(_, grant)| grant.account)
}

/// The owner, and the event since which they have owned the cluster without interruption.
pub(crate) fn owned_since(state: &ReplicatedState) -> Option<(AccountId, Key)> {
    let (about, Grant { since_ms, account: owner }) = effective(state)?;

    // The newest of the earlier grants that went to somebody else.
    let interruption = grants(state)
        .filter(|(_, grant)| grant.account != owner)
        .map(|(about, grant)| (grant.since_ms, about))
        .filter(|other| *other < (since_ms, about))
        .max();

    let first_event = grants(state)
        .filter(|(about, grant)| Some((grant.since_ms, *about)) > interruption)
        .filter_map(|(about, _)| state.written_by(&registers::ownership(about).raw()))
        .min()?;
    Some((owner, first_event))
}

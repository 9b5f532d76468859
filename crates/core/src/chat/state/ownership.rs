//! Works out who owns the cluster.
//!
//! A user becomes the owner by using an owner link, or because the previous owner transfers the
//! cluster to them. Each time, a [`Grant`] is stored in a register of its own. The newest grant
//! names the current owner, so all servers agree even if two grants were made concurrently.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::OWNER;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A grant of the cluster's ownership to one account.
///
/// A grant's *ID* is the subkey of its register. It is derived from the owner link, or for a
/// transfer from the account and the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Grant {
    /// When the link was created or the cluster transferred, in Unix milliseconds.
    pub(crate) since_ms: u64,
    /// The new owner.
    pub(crate) account: AccountId,
}

/// The value by which grants are ordered, oldest first. The ID breaks a tie.
const fn order_of(id: u128, grant: &Grant) -> (u64, u128) {
    (grant.since_ms, id)
}

/// All grants ever made, each with its ID.
fn grants(state: &ReplicatedState) -> impl Iterator<Item = (u128, Grant)> + '_ {
    state
        .subjects(OWNER, RoomId::cluster())
        .filter_map(|id| Some((id, state.get(registers::ownership(id))?)))
}

/// The newest valid grant, with its ID.
///
/// The owner cannot be deleted, but an account can be deleted while another server makes it the
/// owner. That grant is not valid, and the previous owner stays.
fn effective(state: &ReplicatedState) -> Option<(u128, Grant)> {
    let is_valid =
        |grant: &Grant| !state.is_account_deleted(grant.account) || bug!(DeletedAccountOwns);
    grants(state)
        .filter(|(_, grant)| is_valid(grant))
        .max_by_key(|(id, grant)| order_of(*id, grant))
}

/// The event that wrote the current owner's grant.
pub(crate) fn granted_by(state: &ReplicatedState) -> Option<Key> {
    let (id, _) = effective(state)?;
    state.written_by(&registers::ownership(id).raw())
}

/// The newest grant with its ID, even if its account was deleted.
pub(crate) fn newest(state: &ReplicatedState) -> Option<(u128, Grant)> {
    grants(state).max_by_key(|(id, grant)| order_of(*id, grant))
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
    let (current_id, current) = effective(state)?;
    let owner = current.account;

    // The newest of the earlier grants that went to somebody else.
    let interruption = grants(state)
        .filter(|(_, grant)| grant.account != owner)
        .map(|(id, grant)| order_of(id, &grant))
        .filter(|order| *order < order_of(current_id, &current))
        .max();

    // The owner may have received several grants since then. The earliest write counts.
    let first_event = grants(state)
        .filter(|(id, grant)| interruption.is_none_or(|order| order_of(*id, grant) > order))
        .filter_map(|(id, _)| state.written_by(&registers::ownership(id).raw()))
        .min()?;
    Some((owner, first_event))
}

//! Stored grants of ownership, and who owns the cluster as a result.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Rooms;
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

/// All grants ever made, with their subkeys.
fn grants(rooms: &Rooms) -> impl Iterator<Item = (u128, Grant)> + '_ {
    rooms
        .subjects(OWNER, RoomId::cluster())
        .filter_map(|id| Some((id, rooms.get(registers::ownership(id))?)))
}

/// The grant in effect. The owner cannot be deleted, but an account can be deleted while another
/// server makes it the owner. That grant does not count, and the previous owner stays.
fn effective(rooms: &Rooms) -> Option<(u128, Grant)> {
    let counts =
        |grant: &Grant| !rooms.is_account_deleted(grant.account) || bug!(DeletedAccountOwns);
    grants(rooms)
        .filter(|(_, grant)| counts(grant))
        .max_by_key(|(about, grant)| (grant.since_ms, *about))
}

/// The event that wrote the grant in effect.
pub(crate) fn granted_by(rooms: &Rooms) -> Option<Key> {
    let (about, _) = effective(rooms)?;
    rooms.written_by(&registers::ownership(about).raw())
}

/// The newest grant, even if it does not count.
pub(crate) fn newest(rooms: &Rooms) -> Option<(u128, Grant)> {
    grants(rooms).max_by_key(|(about, grant)| (grant.since_ms, *about))
}

/// The current and all former owners.
pub(crate) fn owners(rooms: &Rooms) -> BTreeSet<AccountId> {
    grants(rooms).map(|(_, grant)| grant.account).collect()
}

/// The cluster's owner, if it has one.
pub const fn owner(rooms: &Rooms) -> Option<AccountId> {
    rooms.owner
}

/// The owner, computed from all grants.
pub(crate) fn granted_to(rooms: &Rooms) -> Option<AccountId> {
    effective(rooms).map(|(_, grant)| grant.account)
}

/// The owner, and the event since which they have owned the cluster without interruption.
pub(crate) fn owned_since(rooms: &Rooms) -> Option<(AccountId, Key)> {
    let (about, Grant { since_ms, account: owner }) = effective(rooms)?;
    let of_others = grants(rooms).filter(|(_, grant)| grant.account != owner);
    let interrupted = of_others.map(|(about, grant)| (grant.since_ms, about));
    let interrupted = interrupted.filter(|other| *other < (since_ms, about)).max();
    let since = grants(rooms).filter(|(about, grant)| Some((grant.since_ms, *about)) > interrupted);
    let event = |(about, _)| rooms.written_by(&registers::ownership(about).raw());
    Some((owner, since.filter_map(event).min()?))
}

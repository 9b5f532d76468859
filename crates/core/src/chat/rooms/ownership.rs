//! Stored grants of ownership, and who owns the cluster as a result.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Rooms;
use crate::chat::register_kinds::OWNER;
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// Somebody became owner. It is kept under the link, or for a hand-over under a number of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Grant {
    /// When the link was made, or the cluster handed over, in unix milliseconds: the newest grant counts.
    pub(crate) since_ms: u64,
    pub(crate) account: AccountId,
}

/// All grants there ever were, with what each is about.
fn grants(rooms: &Rooms) -> impl Iterator<Item = (u128, Grant)> + '_ {
    let kept = rooms.features(OWNER, RoomId::cluster());
    kept.filter_map(|(about, value, _)| {
        let grant: Grant = postcard::from_bytes(value).ok()?;
        Some((about, grant))
    })
}

/// The grant that counts.
pub(crate) fn newest(rooms: &Rooms) -> Option<(u128, Grant)> {
    grants(rooms).max_by_key(|(about, grant)| (grant.since_ms, *about))
}

/// Who owns the cluster, and everybody who ever did.
pub(crate) fn owners(rooms: &Rooms) -> BTreeSet<AccountId> {
    grants(rooms).map(|(_, grant)| grant.account).collect()
}

/// Who owns the cluster, if anybody does.
pub const fn owner(rooms: &Rooms) -> Option<AccountId> {
    rooms.owner
}

/// The same, worked out from all the registers.
pub(crate) fn granted_to(rooms: &Rooms) -> Option<AccountId> {
    newest(rooms).map(|(_, grant)| grant.account)
}

/// The owner, and the event since which they have owned the cluster without interruption.
pub(crate) fn owned_since(rooms: &Rooms) -> Option<(AccountId, Key)> {
    let owner = owner(rooms)?;
    let of_others = grants(rooms).filter(|(_, grant)| grant.account != owner);
    let interrupted = of_others.map(|(about, grant)| (grant.since_ms, about)).max();
    let since = grants(rooms).filter(|(about, grant)| Some((grant.since_ms, *about)) > interrupted);
    let event = |(about, _)| rooms.made_by(&RegisterKey::Feature(OWNER, RoomId::cluster(), about));
    Some((owner, since.filter_map(event).min()?))
}

//! The keys of the `activity` keyspace, which has two rows for each record.
//!
//! | Key | Value |
//! |---|---|
//! | `r`, account, room, inverted message ID, author | The record. A user's newest come first in each room. |
//! | `m`, message identity, account | 1 if the user follows the message's thread, else 0 |

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::store::StoreError;
use chatty_core::store::activity::ActivityRecord;

use super::encoding::{identity_key, read_identity};

pub(super) const RECORD: u8 = b'r';
const LINK: u8 = b'm';

fn damaged() -> StoreError {
    StoreError::Corrupt("a row of the Activity index does not parse".into())
}

/// The start of the keys of a user's records, in one conversation or in all.
pub(super) fn records_prefix(account: AccountId, room: Option<RoomId>) -> Vec<u8> {
    let room = room.into_iter().flat_map(RoomId::to_bytes);
    [RECORD].into_iter().chain(account.to_bytes()).chain(room).collect()
}

pub(super) fn record_key(account: AccountId, message: &Identity) -> Vec<u8> {
    let mut key = records_prefix(account, Some(message.room));
    key.extend((!message.mid.bits()).to_be_bytes());
    key.extend(message.account.to_bytes());
    key
}

pub(super) fn read_record(
    key: &[u8],
    value: &[u8],
) -> Result<(AccountId, Identity, ActivityRecord), StoreError> {
    let ids = key.strip_prefix(&[RECORD]).ok_or_else(damaged)?;
    let (&[account, room, mid, author], []) = ids.as_chunks() else { return Err(damaged()) };
    let room = RoomId::from_bytes(room);
    let mid = Mid::new(!u128::from_be_bytes(mid));
    let message = Identity { room, account: AccountId::from_bytes(author), mid };
    Ok((
        AccountId::from_bytes(account),
        message,
        postcard::from_bytes(value).map_err(|_| damaged())?,
    ))
}

/// The start of the keys that lead from a message to its records.
pub(super) fn links_prefix(message: &Identity) -> Vec<u8> {
    [LINK].into_iter().chain(identity_key(message)).collect()
}

pub(super) fn link_key(message: &Identity, account: AccountId) -> Vec<u8> {
    let mut key = links_prefix(message);
    key.extend(account.to_bytes());
    key
}

pub(super) fn read_link(key: &[u8]) -> Result<(Identity, AccountId), StoreError> {
    let ids = key.strip_prefix(&[LINK]).and_then(<[u8]>::split_last_chunk);
    let (message, account) = ids.ok_or_else(damaged)?;
    Ok((read_identity(message)?, AccountId::from_bytes(*account)))
}

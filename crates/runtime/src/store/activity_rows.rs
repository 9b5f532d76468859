//! Encodes the rows of the `activity` keyspace. It is the index behind *Activity*, a user's view of
//! their mentions, followed threads and saved messages.
//!
//! A *record* ([`ActivityRecord`]) says how one message concerns one user. Each record has two
//! rows: the record itself, which is found by its user, and a *link*, which is found by its
//! message. The links of a message thus list the users who have a record of it.
//!
//! | Row | Key | Value |
//! |---|---|---|
//! | record | `r`, user, room, inverted message ID, author | The encoded record |
//! | link | `m`, message identity, user | 1 if the user follows the message's thread, else 0 |
//!
//! A message ID begins with its time. Inverting its bits makes the newest records of a room sort
//! first.

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::store::StoreError;
use chatty_core::store::activity::ActivityRecord;

use super::encoding::{identity_key, read_identity};

/// The first byte of a record's key.
pub(super) const RECORD_TAG: u8 = b'r';
/// The first byte of a link's key.
const LINK_TAG: u8 = b'm';

fn malformed() -> StoreError {
    StoreError::Corrupt("a row of the Activity index does not parse".into())
}

/// The start of the keys of a user's records in `room`, or in all rooms if that is `None`.
pub(super) fn records_prefix(account: AccountId, room: Option<RoomId>) -> Vec<u8> {
    let room_bytes = room.into_iter().flat_map(RoomId::to_bytes);
    [RECORD_TAG].into_iter().chain(account.to_bytes()).chain(room_bytes).collect()
}

/// The key of the record that the user `account` has of a message.
pub(super) fn record_key(account: AccountId, message: &Identity) -> Vec<u8> {
    let mut key = records_prefix(account, Some(message.room));
    let inverted_mid = !message.mid.bits();
    key.extend(inverted_mid.to_be_bytes());
    key.extend(message.account.to_bytes());
    key
}

/// Decodes a record's row as `(user, message, record)`.
pub(super) fn read_record(
    key: &[u8],
    value: &[u8],
) -> Result<(AccountId, Identity, ActivityRecord), StoreError> {
    let ids = key.strip_prefix(&[RECORD_TAG]).ok_or_else(malformed)?;

    // The rest of the key must be exactly four IDs of 16 bytes each.
    let (&[account, room, inverted_mid, author], []) = ids.as_chunks() else {
        return Err(malformed());
    };
    let message = Identity {
        room: RoomId::from_bytes(room),
        account: AccountId::from_bytes(author),
        mid: Mid::new(!u128::from_be_bytes(inverted_mid)),
    };

    let record = postcard::from_bytes(value).map_err(|_| malformed())?;
    Ok((AccountId::from_bytes(account), message, record))
}

/// The start of the keys of a message's links.
pub(super) fn links_prefix(message: &Identity) -> Vec<u8> {
    [LINK_TAG].into_iter().chain(identity_key(message)).collect()
}

/// The key of the link from a message to the user `account`.
pub(super) fn link_key(message: &Identity, account: AccountId) -> Vec<u8> {
    let mut key = links_prefix(message);
    key.extend(account.to_bytes());
    key
}

/// Decodes a link's key as `(message, user)`.
pub(super) fn read_link(key: &[u8]) -> Result<(Identity, AccountId), StoreError> {
    let ids = key.strip_prefix(&[LINK_TAG]).ok_or_else(malformed)?;
    // The user's ID is the last 16 bytes.
    let (message, account) = ids.split_last_chunk().ok_or_else(malformed)?;
    Ok((read_identity(message)?, AccountId::from_bytes(*account)))
}

//! Keeps a blocked user's mention from making the blocker follow a thread.
//!
//! A record doesn't depend on blocks, so the thread returns when the block is lifted.

use chatty_protocol::features::account::settings::{SETTINGS, Setting, Switch};
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, RoomId};

use super::ActivityRecord;
use crate::store::StoreReader;
use crate::store::register::{Register, RegisterKey};

/// Like [`ActivityRecord::follows`], but without the mentions by users whom `account` has blocked.
/// `record` is that account's record of the thread's `root`.
pub(super) fn follows<S: StoreReader>(
    store: &S,
    account: AccountId,
    root: &Identity,
    record: &ActivityRecord,
) -> Result<bool, S::Error> {
    if let Some(follows) = record.follows_without_mentions() {
        return Ok(follows);
    }

    let root_author = record.is_named_in_root().then_some(root.account);
    let reply_authors = record.mentioned_in.iter().map(|reply| reply.author);
    for author in root_author.into_iter().chain(reply_authors) {
        if !has_blocked(store, account, author)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn has_blocked<S: StoreReader>(
    store: &S,
    account: AccountId,
    other: AccountId,
) -> Result<bool, S::Error> {
    let setting = Setting::Ignored(other);
    let key = RegisterKey::Feature(SETTINGS, RoomId::own(account), setting.subkey());
    let Some(Register::Feature { value, .. }) = store.register(&key)? else { return Ok(false) };
    Ok(matches!(postcard::from_bytes::<(Setting, Switch)>(&value), Ok((_, Switch::On))))
}

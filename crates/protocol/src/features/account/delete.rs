//! Deleting an account, with or without its messages.
//!
//! A deletion is one event, so no crash can leave half of it. `rooms/deleted_accounts.rs` and
//! `store/deleted_accounts.rs` derive its effects. If its messages go too, each imported identity that
//! it holds is first erased in the same way.
//!
//! The account's sessions end as each server receives the event, with [`DELETED`] or
//! [`DELETED_WITH_MESSAGES`] as the reason. For a user who deletes their own account, that is the
//! response. A retry at another server gets the same one, from the attach if not from the request.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::features::cause::Cause;
use crate::types::id::AccountId;

/// The reason with which a deleted account's sessions end and its tokens are refused.
pub const DELETED: &str = "this account was deleted";
/// The same if its messages were deleted too.
pub const DELETED_WITH_MESSAGES: &str = "this account and its messages were deleted";

/// Deletes the requester's account, or anyone's if they own the cluster. The owner can repeat it
/// with `messages` for an account that was deleted without them.
///
/// - Response: `Done`, once the linked servers have the change.
#[request(52, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DeleteAccount {
    /// The account.
    pub account: AccountId,
    /// Whether to delete all its messages and reactions too.
    pub messages: bool,
}

impl DeleteAccount {
    /// Whether the cause for which the account's session ended shows that this request is done.
    pub(crate) fn is_confirmed_by(self, cause: Cause) -> bool {
        cause == Cause::AccountErased || (cause == Cause::AccountDeleted && !self.messages)
    }
}

/// Whether a token was refused for this reason because its account no longer exists.
pub fn is_deletion(reason: &str) -> bool {
    Cause::from_english(reason).is_some_and(Cause::is_account_deletion)
}

//! Deleting an account, with or without its messages.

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

//! The request that deletes an account, with or without its messages.
//!
//! After a deletion, servers end the account's sessions and refuse its tokens, with [`DELETED`] or
//! [`DELETED_WITH_MESSAGES`] as the reason. Clients recognize those texts, so they must not be
//! reworded. A user who deletes their own account gets that reason in place of a response.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::features::cause::Cause;
use crate::types::id::AccountId;

/// The reason with which a deleted account's sessions end and its tokens are refused.
pub const DELETED: &str = "this account was deleted";
/// The reason that replaces [`DELETED`] if the account's messages were deleted too.
pub const DELETED_WITH_MESSAGES: &str = "this account and its messages were deleted";

/// Deletes an account. Users can delete their own, and the cluster's owner can delete anyone's. The
/// owner can also repeat the request with `messages` set, for an account that was deleted without
/// its messages.
///
/// - Response: `Done`, once the linked servers have the change.
#[request(52, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DeleteAccount {
    /// The account to delete.
    pub account: AccountId,
    /// Whether to delete all of the account's messages and reactions too.
    pub messages: bool,
}

impl DeleteAccount {
    /// Whether this request has succeeded, given that the account's session has ended for `cause`.
    pub(crate) fn is_confirmed_by(self, cause: Cause) -> bool {
        // `AccountErased` means that the messages were deleted too, which satisfies any request.
        cause == Cause::AccountErased || (cause == Cause::AccountDeleted && !self.messages)
    }
}

/// Whether `reason`, the English text with which a server has refused a token, says that the
/// token's account was deleted.
pub fn is_deletion(reason: &str) -> bool {
    Cause::from_english(reason).is_some_and(Cause::is_account_deletion)
}

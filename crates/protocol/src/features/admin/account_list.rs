//! Lets the owner and administrators list and search all accounts, one page at a time.
//!
//! Each entry has the account's role and how it logs in. The *provider* is the single sign-on
//! provider, if the chat uses one.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use super::census::Seen;
use super::suspend::Term;
use crate::features::profiles::DirectoryPosition;
use crate::types::id::AccountId;

/// The maximum number of accounts in one response.
pub const ACCOUNTS_PER_PAGE: usize = 50;

/// Requests a page of the accounts that match a query and a filter. Only the owner and
/// administrators can do this.
///
/// - Response: `AccountPage` (106), then `Done`.
#[request(161, Reads, response = AccountPage, matches = |request, page| page.request == *request)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListAccounts {
    /// A part of the full name, nickname or title. An empty query matches everyone.
    pub query: String,
    /// Limits the list to one kind of account.
    pub filter: AccountFilter,
    /// The [`AccountPage::next`] of the previous page, or `None` for the first page.
    pub after: Option<DirectoryPosition>,
}

/// Which accounts [`ListAccounts`] lists.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AccountFilter {
    /// All accounts.
    #[default]
    All,
    /// The owner and administrators.
    Administrators,
    /// The suspended accounts.
    Suspended,
}

/// A page of accounts: the response to [`ListAccounts`].
#[update(106)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AccountPage {
    /// The request that this page answers.
    pub request: ListAccounts,
    /// The matching accounts, sorted by name.
    pub accounts: Vec<AccountInfo>,
    /// Where the next page starts, or `None` if this is the last page.
    pub next: Option<DirectoryPosition>,
}

/// An account, as administrators see it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AccountInfo {
    /// The account's ID.
    pub account: AccountId,
    /// The user's nickname.
    pub nick: String,
    /// The user's full name, which may be empty.
    pub full_name: String,
    /// The user's highest role.
    pub role: ChatRole,
    /// Whether the user is an administrator because they are in a group at the provider.
    pub is_provider_admin: bool,
    /// How the user logs in.
    pub login: LoginMethod,
    /// Whether the user has set up two-factor authentication.
    pub has_second_factor: bool,
    /// Whether the user's login at the provider has expired. The account is then paused until they
    /// log in there again.
    pub is_login_expired: bool,
    /// How long the suspension lasts, or `None` if the account is not suspended.
    pub suspension: Option<Term>,
    /// When the user was last online.
    pub seen: Seen,
}

/// A user's role in the whole chat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ChatRole {
    /// The user has no special role.
    #[default]
    Member,
    /// The user can invite people to the chat.
    Inviter,
    /// An administrator.
    Administrator,
    /// The owner.
    Owner,
}

/// How an account logs in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LoginMethod {
    /// The account has no way to log in. Only the device that created it has its token.
    #[default]
    Guest,
    /// With a password.
    Password,
    /// Through the single sign-on provider.
    Provider,
}

//! Lists and searches all accounts, with their roles and how they log in.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use super::census::Seen;
use super::suspend::Term;
use crate::features::profiles::DirectoryPosition;
use crate::types::id::AccountId;

/// The maximum number of accounts in one response.
pub const ACCOUNTS_PER_PAGE: usize = 50;

/// Requests an [`AccountPage`]. Only the owner and administrators can.
///
/// - Response: `AccountPage` (106), then `Done`.
#[request(161, Reads, response = AccountPage, matches = |request, page| page.request == *request)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListAccounts {
    /// A part of the name, nickname or title. An empty one matches everyone.
    pub query: String,
    /// Which accounts.
    pub filter: AccountFilter,
    /// The `next` of the previous page.
    pub after: Option<DirectoryPosition>,
}

/// A selection of accounts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AccountFilter {
    /// All.
    #[default]
    All,
    /// The owner and administrators.
    Administrators,
    /// Those that are suspended.
    Suspended,
}

/// A page of accounts.
#[update(106)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AccountPage {
    /// The request that it answers.
    pub request: ListAccounts,
    /// In the order of their names.
    pub accounts: Vec<AccountInfo>,
    /// Where the next page starts, if there is one.
    pub next: Option<DirectoryPosition>,
}

/// An account, as administrators see it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AccountInfo {
    /// Its ID.
    pub account: AccountId,
    /// Its nickname.
    pub nick: String,
    /// Its full name, which may be empty.
    pub full_name: String,
    /// Its highest role.
    pub role: ChatRole,
    /// Whether a group at the identity provider makes it an administrator.
    pub is_provider_admin: bool,
    /// How it logs in.
    pub login: LoginMethod,
    /// Whether it has a second factor.
    pub has_second_factor: bool,
    /// Whether it is paused until its next login at the provider.
    pub is_login_expired: bool,
    /// How long it is suspended, if it is.
    pub suspension: Option<Term>,
    /// When it was last online.
    pub seen: Seen,
}

/// A user's role in the whole chat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ChatRole {
    /// None.
    #[default]
    Member,
    /// They can invite people.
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
    /// It can't: only the device that created it has its token.
    #[default]
    Guest,
    /// With a password.
    Password,
    /// At the identity provider.
    Provider,
}

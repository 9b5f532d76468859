//! The errors that a client must recognise in order to act on them, but that have no error number
//! of their own. For example, a client stops reconnecting if its account was deleted.
//!
//! An error's [`Text`] has an English sentence, and usually a *code* that selects its translation.
//! A client recognises a [`Cause`] by that code. But servers before 0.3.0 send no codes, and no
//! server sends one when it closes a room or interrupts a file transfer. In those cases,
//! [`Cause::from_english`] compares the English sentence, so the sentences must not be reworded.

use super::account::check_name::NAME_IN_USE;
use super::account::delete::{DELETED, DELETED_WITH_MESSAGES};
use super::room::naming::DELETED_REASON;
use crate::text;
use crate::types::token::FOREIGN_TOKEN;
use crate::types::translatable::Text;
use crate::wire::transfer::{STORED_AT_SITE, STORED_WITHOUT_MAJORITY};

/// Why a request was refused, a room was closed or a file transfer was interrupted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// The client's token was issued by another cluster.
    ForeignToken,
    /// The account was deleted, but its messages remain.
    AccountDeleted,
    /// The account was deleted with its messages.
    AccountErased,
    /// A newcomer asked for the name of an existing account.
    NameInUse,
    /// The room was deleted.
    RoomDeleted,
    /// The server has the whole uploaded file. It is at a remote site, and will pass the file on to
    /// the main site.
    StoredAtSite,
    /// The server has the whole uploaded file, but can't reach a majority to replicate it.
    StoredWithoutMajority,
    /// The chat has lost its record of the client's login, for example in a restore from a backup.
    /// The token works again if a site that was away returns with the record.
    LoginNotRecorded,
}

impl Cause {
    const ALL: [Self; 8] = [
        Self::ForeignToken,
        Self::AccountDeleted,
        Self::AccountErased,
        Self::NameInUse,
        Self::RoomDeleted,
        Self::StoredAtSite,
        Self::StoredWithoutMajority,
        Self::LoginNotRecorded,
    ];

    /// The text that a server sends for this cause.
    pub fn text(self) -> Text {
        match self {
            Self::ForeignToken => text!("foreign-token", FOREIGN_TOKEN),
            Self::AccountDeleted => text!("account-deleted", DELETED),
            Self::AccountErased => text!("account-erased", DELETED_WITH_MESSAGES),
            Self::NameInUse => text!("name-in-use", NAME_IN_USE),
            // These three are sent without a code.
            Self::RoomDeleted => DELETED_REASON.into(),
            Self::StoredAtSite => STORED_AT_SITE.into(),
            Self::StoredWithoutMajority => STORED_WITHOUT_MAJORITY.into(),
            Self::LoginNotRecorded => text!(
                "login-not-recorded",
                "the chat has no record of this login, because it was restored from a backup or a server lost its data; log in again"
            ),
        }
    }

    /// The cause that a text stands for, or `None` for any other error. A text is recognised by its
    /// code, or by its English if it has no code.
    pub fn of(text: &Text) -> Option<Self> {
        match text.code() {
            Some(code) => Self::ALL.into_iter().find(|cause| cause.text().code() == Some(code)),
            None => Self::from_english(text),
        }
    }

    /// The cause whose English sentence is exactly `reason`, if any.
    pub fn from_english(reason: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.text() == reason)
    }

    /// Whether the account no longer exists.
    pub const fn is_account_deletion(self) -> bool {
        matches!(self, Self::AccountDeleted | Self::AccountErased)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_takes_precedence_over_english() {
        assert_eq!(Cause::of(&text!("account-deleted", "reworded")), Some(Cause::AccountDeleted));
        assert_eq!(Cause::of(&text!("another", DELETED)), None);
    }

    #[test]
    fn sentences_of_released_servers_are_recognised() {
        // The sentences are in the order of `Cause::ALL`.
        let released = [
            "the account's token is not of this cluster; remove the identity file or choose another",
            "this account was deleted",
            "this account and its messages were deleted",
            "That name is taken. If it is yours, log in.",
            "the room was deleted",
            "it has the file, and will pass it on to the main site",
            "it has the file, but can't reach a majority of the servers",
            "the chat has no record of this login, because it was restored from a backup or a server lost its data; log in again",
        ];
        assert_eq!(released.map(|english| Cause::of(&english.into())), Cause::ALL.map(Some));
        assert_eq!(Cause::of(&"that message was deleted".into()), None);
    }
}

//! The command `/delete-account [NICK] [--messages]`, which deletes the user's own account. The
//! owner can give a nickname to delete someone else's.
//!
//! A [`Deletion`] is the parsed command. This module parses it, words the texts that are shown
//! before and after the deletion, and sends the request. The `chatty` program's own command for
//! deleting an account uses the same texts.

use chatty_protocol::features::account::delete::DeleteAccount;
use chatty_protocol::id::AccountId;

use crate::commands::grammar::required_nick;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
pub use crate::requests::account::Deletion;
use crate::session::Session;
use crate::tr;

impl Deletion {
    /// Describes the deletion of the account with this nickname, or of the user's own if `nick` is
    /// `None`. `messages` says whether the account's messages are deleted too.
    pub const fn new(nick: Option<String>, messages: bool) -> Self {
        Self { nick, messages }
    }

    /// Parses the command's arguments, or returns an error message. `command` is the command's
    /// name, for use in that message.
    pub(crate) fn parse(command: &str, arguments: &str) -> Result<Self, String> {
        let mut deletion = Self { nick: None, messages: false };
        for word in arguments.split_whitespace() {
            if word == "--messages" {
                deletion.messages = true;
            } else if deletion.nick.is_none() && !word.starts_with("--") {
                deletion.nick = Some(required_nick(command, word)?);
            } else {
                return Err(tr!(
                    "view-delete-account-usage",
                    "Use /delete-account [NICK] [--messages]."
                ));
            }
        }
        Ok(deletion)
    }

    /// A sentence without a full stop that says what will be deleted. It is shown when the user is
    /// asked to confirm.
    pub fn effect(&self) -> String {
        match (&self.nick, self.messages) {
            (None, true) => tr!(
                "view-deletes-own-account-and-messages",
                "This deletes your account and all its messages"
            ),
            (None, false) => {
                tr!("view-deletes-own-account", "This deletes your account but keeps its messages")
            }
            (Some(nick), true) => tr!(
                "view-deletes-account-and-messages",
                "This deletes the account {nick} and all its messages",
                nick
            ),
            (Some(nick), false) => tr!(
                "view-deletes-account",
                "This deletes the account {nick} but keeps its messages",
                nick
            ),
        }
    }

    /// A sentence that says what has been deleted. It is shown once the deletion has succeeded.
    pub fn result(&self) -> String {
        match (&self.nick, self.messages) {
            (None, true) => tr!(
                "view-deleted-own-account-and-messages",
                "Deleted your account and all its messages."
            ),
            (None, false) => tr!("view-deleted-own-account", "Deleted your account."),
            (Some(nick), true) => tr!(
                "view-deleted-account-and-messages",
                "Deleted the account {nick} and all its messages.",
                nick
            ),
            (Some(nick), false) => tr!("view-deleted-account", "Deleted the account {nick}.", nick),
        }
    }
}

/// Sends the request for a deletion, and has the result shown in `conversation`. `account` is the
/// account that the caller has looked up for the deletion's nickname, or `None` for the user's own.
pub(super) fn delete(
    conversation: ConversationId,
    deletion: &Deletion,
    account: Option<AccountId>,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(account) = account.or(session.client().account()) else {
        return conversations.show_note(conversation, EntryKind::Error, not_connected(), session);
    };
    let request = DeleteAccount::new(account, deletion.messages);
    session.request_feature(conversation, RequestPurpose::Done(deletion.result()), &request);
}

/// The error message for a user who deletes their own account before a server has identified it.
pub(super) fn not_connected() -> String {
    tr!("view-not-connected", "You are not connected yet. Try again in a moment.")
}

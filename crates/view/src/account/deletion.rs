//! `/delete-account`: deletes the user's own account, or as the owner someone else's.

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
    /// Creates a request.
    pub const fn new(nick: Option<String>, messages: bool) -> Self {
        Self { nick, messages }
    }

    /// Parses the command's arguments, or returns an error message.
    pub(crate) fn parse(command: &str, arguments: &str) -> Result<Self, String> {
        let mut deletion = Self::new(None, false);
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

    /// What it will do, for the confirmation.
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

    /// What it has done.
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

/// Sends the request. `account` is `None` for the user's own.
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

/// The error while no server has said which account is the user's own.
pub(super) fn not_connected() -> String {
    tr!("view-not-connected", "You are not connected yet. Try again in a moment.")
}

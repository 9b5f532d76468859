//! `/delete-account`: deletes the user's own account, or as the owner someone else's.

use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::id::AccountId;

use crate::commands::grammar::required_nick;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::session::Session;

/// The error while no server has said which account is the user's own.
pub(super) const NOT_CONNECTED: &str = "You are not connected yet. Try again in a moment.";

/// A request to delete an account.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Deletion {
    /// Whose account, or `None` for the user's own.
    pub nick: Option<String>,
    /// Whether its messages and reactions are deleted too.
    pub messages: bool,
}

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
                return Err("Use /delete-account [NICK] [--messages].".into());
            }
        }
        Ok(deletion)
    }

    /// What it will do, for the confirmation.
    pub fn effect(&self) -> String {
        let messages =
            if self.messages { "and all its messages" } else { "but keeps its messages" };
        format!("This deletes {} {messages}", self.subject())
    }

    /// What it has done.
    pub fn result(&self) -> String {
        let messages = if self.messages { " and all its messages" } else { "" };
        format!("Deleted {}{messages}.", self.subject())
    }

    fn subject(&self) -> String {
        self.nick.as_ref().map_or("your account".into(), |nick| format!("the account {nick}"))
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
        return conversations.show_note(
            conversation,
            EntryKind::Error,
            NOT_CONNECTED.into(),
            session,
        );
    };
    let request = DeleteAccount::new(account, deletion.messages);
    session.request_feature(conversation, RequestPurpose::Done(deletion.result()), &request);
}

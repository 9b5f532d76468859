//! Why a command failed, and which numeric stands for which rejection.

use chatty_protocol::session::ErrorReason;

use crate::host::Rejection;
use crate::numeric::*;

/// The result of a command.
pub(crate) type Outcome<T = ()> = Result<T, Error>;

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Error {
    /// The server rejected a request, and no specific numeric was chosen.
    Rejected(Rejection),
    /// A numeric, its parameters after the client's nick, and its text.
    Numeric(u16, Vec<String>, String),
    /// A standard reply (`FAIL`): its code and context, and its text.
    Fail(Vec<String>, String),
    /// The connection must close, for this reason.
    Closing(String),
}

impl Error {
    pub(crate) fn numeric(number: u16, params: &[&str], text: impl Into<String>) -> Self {
        Self::Numeric(number, params.iter().map(ToString::to_string).collect(), text.into())
    }

    pub(crate) fn fail(params: &[&str], text: impl Into<String>) -> Self {
        Self::Fail(params.iter().map(ToString::to_string).collect(), text.into())
    }

    pub(crate) fn no_such_channel(channel: &str) -> Self {
        Self::numeric(ERR_NOSUCHCHANNEL, &[channel], "No such channel")
    }

    pub(crate) fn no_such_nick(nick: &str) -> Self {
        Self::numeric(ERR_NOSUCHNICK, &[nick], "No such nick")
    }

    /// The reason, if the server rejected a request.
    pub(crate) const fn reason(&self) -> Option<ErrorReason> {
        match self {
            Self::Rejected(rejection) => Some(rejection.why),
            _ => None,
        }
    }

    /// Chooses the numeric for a rejected request about a channel, and possibly a user in it.
    pub(crate) fn about(self, channel: &str, nick: &str) -> Self {
        let Self::Rejected(rejection) = self else { return self };
        let (number, params): (_, &[&str]) = match rejection.why {
            ErrorReason::NoSuchRoom => return Self::no_such_channel(channel),
            ErrorReason::NoSuchPerson => return Self::no_such_nick(nick),
            ErrorReason::PersonNotIn => (ERR_USERNOTINCHANNEL, &[nick, channel]),
            ErrorReason::PersonIn => (ERR_USERONCHANNEL, &[nick, channel]),
            ErrorReason::NotIn
            | ErrorReason::JoinFirst
            | ErrorReason::Kicked
            | ErrorReason::ByInvitation
            | ErrorReason::WrongKey => (ERR_NOTONCHANNEL, &[channel]),
            ErrorReason::OpsOnly | ErrorReason::Forbidden | ErrorReason::Banned => {
                (ERR_CHANOPRIVSNEEDED, &[channel])
            }
            _ => return Self::Rejected(rejection),
        };
        Self::numeric(number, params, rejection.reason)
    }
}

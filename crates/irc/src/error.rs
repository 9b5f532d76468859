//! The ways in which an IRC command can fail.
//!
//! A command's handler returns an [`Error`], which the connection reports to the client. IRC has
//! two kinds of error reply: a *numeric*, which is a line with a three-digit code, and the newer
//! `FAIL` line, whose code is a word. When the server rejects a request, the handler can turn that
//! [`Rejection`] into a fitting numeric with [`Error::about`].

use chatty_protocol::session::ErrorReason;

use crate::host::Rejection;
use crate::numeric::*;

/// The result of a command.
pub(crate) type Outcome<T = ()> = Result<T, Error>;

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Error {
    /// The server rejected a request. Unless a handler converts this to a more specific error, the
    /// client gets `ERR_UNKNOWNERROR`.
    Rejected(Rejection),
    /// A numeric reply. The fields are its number, the parameters that follow the client's nick,
    /// and its text.
    Numeric(u16, Vec<String>, String),
    /// A `FAIL` reply. The fields are its parameters and its text. The first parameter is the code,
    /// such as `INVALID_TARGET`, and any others say what the error is about.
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

    /// The server's reason for rejecting a request, or `None` for any other kind of error.
    pub(crate) const fn reason(&self) -> Option<ErrorReason> {
        match self {
            Self::Rejected(rejection) => Some(rejection.why),
            _ => None,
        }
    }

    /// Converts the rejection of a request about `channel` to the numeric that fits its reason.
    /// `nick` is the user whom the request was about, and is empty if there is none.
    ///
    /// Other errors, and rejections that no numeric fits, are returned unchanged.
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

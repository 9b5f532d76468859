//! The errors of single sign-on: why a user's login at the identity provider has failed, or why a
//! check of the provider and its settings has.
//!
//! An error is created from its kind, as in `ErrorKind::Busy.error("try again in a minute")`. For a
//! failed login, the web app gets the kind's code and the message. It shows a translated text for
//! the code, and the English message as details.

/// A failure of single sign-on.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub(crate) struct SsoError {
    pub(crate) kind: ErrorKind,
    /// The explanation, in one line. Users and the log get it, so it must not contain a secret.
    pub(crate) message: String,
}

/// The maximum length of a message, which may quote text of any length from the provider.
const MESSAGE_CHARS_MAX: usize = 600;

/// The kinds of failure that the server and the web app tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ErrorKind {
    /// The provider can't be reached or gives no usable response, or this server is stopping.
    Unavailable,
    /// The settings here or at the provider are incomplete or wrong. The operator must fix them.
    Misconfigured,
    /// The address to which the browser wants to return after the login is not the cluster's.
    ForeignAddress,
    /// The state that the browser keeps during a login is missing, expired or from another login.
    InvalidState,
    /// The provider rejects the login's authorization code, usually as already used or expired.
    CodeRejected,
    /// The ID token, or another of the provider's responses to a login, fails verification.
    InvalidToken,
    /// The provider sent the browser back without an authorization code, for example because the
    /// user cancelled.
    Refused,
    /// The provider was asked to log the user in without showing a page, but needs their input.
    InteractionRequired,
    /// The provider has authenticated the user, but the operator's rules don't let them log in.
    NotAdmitted,
    /// The provider left out the user's groups because there are too many, so it is unknown whether
    /// they may log in.
    TooManyGroups,
    /// This server's rate limit for logins has been reached.
    Busy,
}

impl ErrorKind {
    /// The name by which the web app knows this kind. It is also the key of the translated text.
    pub(crate) const fn code(self) -> &'static str {
        match self {
            Self::Unavailable => "sso-unavailable",
            Self::Misconfigured => "sso-misconfigured",
            Self::ForeignAddress => "sso-foreign-address",
            Self::InvalidState => "sso-invalid-state",
            Self::CodeRejected => "sso-code-rejected",
            Self::InvalidToken => "sso-invalid-token",
            Self::Refused => "sso-refused",
            Self::InteractionRequired => "sso-interaction-required",
            Self::NotAdmitted => "sso-not-admitted",
            Self::TooManyGroups => "sso-too-many-groups",
            Self::Busy => "sso-busy",
        }
    }

    /// Creates an error of this kind. Control characters in the message, such as line breaks,
    /// become spaces, and a message that is too long is cut.
    pub(crate) fn error(self, message: impl AsRef<str>) -> SsoError {
        let printable = message
            .as_ref()
            .chars()
            .map(|character| if character.is_control() { ' ' } else { character });
        SsoError { kind: self, message: printable.take(MESSAGE_CHARS_MAX).collect() }
    }
}

/// Formats any error with its chain of causes, as `error: cause: cause of the cause`.
pub(super) fn with_causes(error: &dyn std::error::Error) -> String {
    match error.source() {
        Some(cause) => format!("{error}: {}", with_causes(cause)),
        None => error.to_string(),
    }
}

//! Why a login or a check failed.

/// The web app translates the code, and shows the message as details. It holds no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub(crate) struct SsoError {
    pub(crate) kind: ErrorKind,
    pub(crate) message: String,
}

/// The longest message. It may quote the provider.
const MESSAGE_CHARS_MAX: usize = 600;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ErrorKind {
    Unavailable,
    Misconfigured,
    ForeignAddress,
    InvalidState,
    CodeRejected,
    InvalidToken,
    Refused,
    InteractionRequired,
    NotAdmitted,
    TooManyGroups,
    Busy,
}

impl ErrorKind {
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

    pub(crate) fn error(self, message: impl AsRef<str>) -> SsoError {
        let line = message
            .as_ref()
            .chars()
            .map(|character| if character.is_control() { ' ' } else { character });
        SsoError { kind: self, message: line.take(MESSAGE_CHARS_MAX).collect() }
    }
}

/// An error with all its causes.
pub(super) fn with_causes(error: &dyn std::error::Error) -> String {
    match error.source() {
        Some(cause) => format!("{error}: {}", with_causes(cause)),
        None => error.to_string(),
    }
}

//! The IRCv3 capabilities that the gateway offers.

use crate::host::Settings;

macro_rules! capabilities {
    ($($variant:ident = $name:literal $(with $value:expr)?,)*) => {
        /// A capability.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Cap {
            $($variant,)*
        }

        impl Cap {
            const ALL: &[Self] = &[$(Self::$variant,)*];

            pub(crate) const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// What `CAP LS 302` says about it, if anything.
            pub(crate) const fn value(self) -> &'static str {
                match self {
                    $($(Self::$variant => $value,)?)*
                    _ => "",
                }
            }
        }
    };
}
capabilities! {
    AccountNotify = "account-notify",
    AccountTag = "account-tag",
    AwayNotify = "away-notify",
    Batch = "batch",
    Notify = "cap-notify",
    ChangeHost = "chghost",
    Registration = "draft/account-registration" with "custom-account-name",
    ChatHistory = "draft/chathistory",
    Redaction = "draft/message-redaction",
    Multiline = "draft/multiline" with "max-bytes=4096,max-lines=32",
    ReadMarker = "draft/read-marker",
    EchoMessage = "echo-message",
    ExtendedJoin = "extended-join",
    ExtendedMonitor = "extended-monitor",
    InviteNotify = "invite-notify",
    LabeledResponse = "labeled-response",
    MessageTags = "message-tags",
    MultiPrefix = "multi-prefix",
    Sasl = "sasl" with "PLAIN,EXTERNAL",
    ServerTime = "server-time",
    SetName = "setname",
    StandardReplies = "standard-replies",
    // Thirty days. There is no plaintext port to upgrade from.
    Sts = "sts" with "duration=2592000",
    UserhostInNames = "userhost-in-names",
}

impl Cap {
    /// The capabilities of a listener.
    pub(crate) fn offered(settings: &Settings) -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|cap| match cap {
            Self::Registration => settings.allows_guests,
            Self::Sts => settings.uses_tls,
            _ => true,
        })
    }
}

/// A set of capabilities.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Caps(u32);

const _: () = assert!(Cap::ALL.len() <= u32::BITS as usize);

impl Caps {
    pub(crate) const fn has(self, cap: Cap) -> bool {
        self.0 & (1 << cap as u32) != 0
    }

    pub(crate) const fn set(&mut self, cap: Cap, on: bool) {
        self.0 = if on { self.0 | (1 << cap as u32) } else { self.0 & !(1 << cap as u32) };
    }
}

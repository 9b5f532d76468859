//! The IRCv3 capabilities that the gateway offers, and the set of those that a client has enabled.
//!
//! A capability is an optional extension of IRC. For example, `server-time` adds a timestamp to
//! lines. A client lists the capabilities with `CAP LS`, and enables some with `CAP REQ`. Those
//! commands are handled in `commands/cap.rs`.

use crate::host::Settings;

/// Defines the enum [`Cap`]. Each row has a variant, the capability's name on IRC and, after
/// `with`, its value if it has one.
macro_rules! capabilities {
    ($($variant:ident = $name:literal $(with $value:expr)?,)*) => {
        /// A capability.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Cap {
            $($variant,)*
        }

        impl Cap {
            /// Every capability, in the order of the rows.
            const ALL: &[Self] = &[$(Self::$variant,)*];

            /// The capability's name on IRC.
            pub(crate) const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The details that follow the name in a list, as in `sasl=PLAIN,EXTERNAL`. The value
            /// is empty if the capability has none.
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
    // Strict transport security: the client must keep using TLS for 30 days. The value names no
    // `port`, because there is no plaintext port to upgrade from.
    Sts = "sts" with "duration=2592000",
    UserhostInNames = "userhost-in-names",
}

impl Cap {
    /// The capabilities that a listener with these settings offers.
    pub(crate) fn offered(settings: &Settings) -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|cap| match cap {
            Self::Registration => settings.allows_guests,
            Self::Sts => settings.uses_tls,
            _ => true,
        })
    }
}

/// A set of capabilities, with one bit for each [`Cap`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Caps(u32);

// Every capability must have a bit.
const _: () = assert!(Cap::ALL.len() <= u32::BITS as usize);

impl Caps {
    const fn bit(cap: Cap) -> u32 {
        1 << cap as u32
    }

    pub(crate) const fn has(self, cap: Cap) -> bool {
        self.0 & Self::bit(cap) != 0
    }

    pub(crate) const fn set(&mut self, cap: Cap, is_enabled: bool) {
        if is_enabled {
            self.0 |= Self::bit(cap);
        } else {
            self.0 &= !Self::bit(cap);
        }
    }
}

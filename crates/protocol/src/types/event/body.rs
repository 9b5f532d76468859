//! The bodies of events: one struct for each kind of event, and the enum [`Body`] of them all. The
//! only other body is [`Change`](super::Change).
//!
//! A body is encoded with postcard, and decoding ignores any bytes after its last field. Later
//! versions have used that to append data which older programs skip: the reason of a [`Leave`],
//! whether a [`Kick`] is a ban, and the [`TrailingFields`] of a message.
//!
//! An *access change* is an event that changes who may read a private conversation, such as a kick.
//! A message lists the latest ones that its server knew of. Other servers deliver it only once they
//! have those events, so that a user who was removed doesn't receive it.

use serde::{Deserialize, Serialize};

use super::{Rank, Retention};
use crate::types::id::{AccountId, EventId, Generation, Origin, ServerId, ServerName};
use crate::types::message_style::Manner;
use crate::types::vector::Vector;

/// The maximum length of a message's text, in bytes.
pub const TEXT_BYTES_MAX: usize = 16 * 1024;
/// The maximum size of an event's body in bytes: the longest text, plus space for the other fields.
pub const BODY_BYTES_MAX: usize = TEXT_BYTES_MAX + 1024;
/// The maximum number of accounts that a message may mention.
pub const MENTIONS_MAX: usize = 16;
/// The maximum number of further accounts that a message may mention through user groups.
pub const GROUP_MENTIONS_MAX: usize = 64;
/// The maximum number of access changes that a message may depend on.
pub const ACCESS_MAX: usize = 16;

/// Declares the kinds of events. Each entry `NUMBER Name { fields }` becomes a struct `Name` whose
/// `KIND` is that number, and a variant of [`Body`].
macro_rules! bodies {
    ($($(#[doc = $doc:literal])+ $number:literal $name:ident {
        $($(#[$fdoc:meta])* $field:ident: $type:ty),* $(,)?
    })*) => {
        /// The decoded body of an event.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum Body {
            $($(#[doc = $doc])+ $name($name),)*
        }

        $(
            $(#[doc = $doc])+
            #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
            pub struct $name {
                $($(#[$fdoc])* pub $field: $type,)*
            }

            impl $name {
                /// The number written in [`Event::kind`](super::Event::kind).
                pub const KIND: u16 = $number;
            }

            impl From<$name> for Body {
                fn from(body: $name) -> Self {
                    Self::$name(body)
                }
            }
        )*

        impl Body {
            /// Every kind number this version knows, with its name.
            pub const KINDS: &[(u16, &str)] = &[$(($number, stringify!($name)),)*];

            /// The doc comments, in the order of `KINDS`, for `docs/reference/protocol.md`.
            #[cfg(test)]
            pub(crate) const DOCS: &[&[&str]] = &[$(&[$($doc),+],)*];

            /// The number written in [`Event::kind`](super::Event::kind).
            pub const fn kind(&self) -> u16 {
                match self { $(Self::$name(_) => $number,)* }
            }

            /// The bytes written in [`Event::body`](super::Event::body).
            pub fn encode(&self) -> Vec<u8> {
                match self {
                    $(Self::$name(body) => crate::types::to_bytes(body),)*
                }
            }

            /// Decodes a body. Returns `None` for an unknown kind or malformed bytes.
            pub fn decode(kind: u16, bytes: &[u8]) -> Option<Self> {
                match kind {
                    $($number => postcard::from_bytes(bytes).ok().map(Self::$name),)*
                    _ => None,
                }
            }
        }
    };
}

// The doc comment of each kind is copied into a table in `docs/reference/protocol.md`.
bodies! {
    /// The first event of a server's log. Identifies the server, its disk and its previous run. It is written
    /// together with the run's first other event.
    1 Boot {
        /// The ID of the server's disk.
        server: ServerId,
        /// The server's name in the configuration.
        slot: ServerName,
        /// The generation of the server's certificate.
        generation: Generation,
        /// The previous run on this disk, and how many events of its log the disk held at startup.
        prev: Option<(Origin, u64)>,
        /// The address on which the server listens.
        addr: String,
    }
    /// A message in a room.
    2 Msg {
        /// The sender's name at the time.
        nick: String,
        /// The text: 1 to [`TEXT_BYTES_MAX`] bytes.
        text: String,
    }
    /// A direct message.
    3 Direct {
        /// The sender's name at the time.
        nick: String,
        /// The recipient.
        to: AccountId,
        /// The recipient's name at the time.
        to_nick: String,
        /// The text.
        text: String,
    }
    /// A user joined the room.
    4 Join {
        /// The actor's name.
        nick: String,
    }
    /// A user left the room. A reason may follow the fields.
    5 Leave {
        /// The actor's name.
        nick: String,
    }
    /// A user was removed from the room. For a ban, the byte 1 follows the fields.
    6 Kick {
        /// The actor's name.
        nick: String,
        /// Who was kicked.
        account: AccountId,
        /// The kicked user's name.
        account_nick: String,
        /// The reason, which may be empty.
        reason: String,
    }
    /// A user became a moderator, or stopped being one.
    7 Role {
        /// The actor's name.
        nick: String,
        /// The user whose role changed.
        account: AccountId,
        /// That user's name.
        account_nick: String,
        /// The new role.
        role: Rank,
    }
    /// The topic changed.
    8 Topic {
        /// The actor's name.
        nick: String,
        /// The topic; may be empty.
        text: String,
    }
    /// The room was created. If there are several of these, the earliest determines the founder.
    9 RoomCreate {
        /// The name as its creator wrote it.
        name: String,
    }
    /// A user requested a name.
    10 Nick {
        /// The requested name.
        nick: String,
        /// The name shown before; empty for a new account.
        before: String,
    }
    /// A user has read direct messages up to this point. Delivery to a program is recorded under a separate ID,
    /// `RoomId::unattended`. Until the cluster's first `Change`, this also records read positions in rooms.
    11 Mark {
        /// For each log, the number of the event up to which the user has read.
        seen: Vector,
    }
    /// The room's retention limit changed.
    12 Keep {
        /// The actor's name.
        nick: String,
        /// The policy.
        keep: Retention,
    }
    /// The room's messages up to this time have expired. Written by a server, not by a user.
    13 Floor {
        /// The cutoff in Unix milliseconds.
        ms: u64,
    }
}

/// An event's body, ready to be written: the values of `Event::kind` and `Event::body`.
#[doc(hidden)]
pub struct EncodedBody(pub u16, pub Vec<u8>);

impl From<&Body> for EncodedBody {
    fn from(body: &Body) -> Self {
        Self(body.kind(), body.encode())
    }
}

impl Kick {
    /// Encodes this kick as part of a ban. A `true` follows its fields, where older programs ignore
    /// it.
    #[doc(hidden)]
    pub fn as_ban(&self) -> EncodedBody {
        EncodedBody(Self::KIND, crate::types::to_bytes(&(self, true)))
    }
}

impl Leave {
    /// Encodes this leave with a reason. Unless the reason is empty, it follows the fields, where
    /// older programs ignore it.
    #[doc(hidden)]
    pub fn with_reason(&self, reason: &str) -> EncodedBody {
        let mut bytes = crate::types::to_bytes(self);
        if !reason.is_empty() {
            bytes.extend(crate::types::to_bytes(&reason));
        }
        EncodedBody(Self::KIND, bytes)
    }
}

impl super::Event {
    /// The reason that the user gave for leaving, or an empty string. The event must be a
    /// [`Leave`].
    #[doc(hidden)]
    pub fn leave_reason(&self) -> String {
        postcard::from_bytes::<(Leave, String)>(&self.body)
            .map(|(_, reason)| reason)
            .unwrap_or_default()
    }

    /// Whether this event is a kick that is part of a ban. It is `false` for bans that older
    /// servers wrote, because those don't record the difference.
    pub fn is_ban(&self) -> bool {
        self.kind == Kick::KIND
            && matches!(postcard::from_bytes::<(Kick, bool)>(&self.body), Ok((_, true)))
    }
}

/// The optional fields that follow a [`Msg`] or a [`Direct`] in an event's body. Programs of the
/// first release ignore them. Still newer fields follow these, in
/// [`MessageDetails`](crate::types::message::MessageDetails).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct TrailingFields {
    /// The accounts that the text mentions, as resolved by the accepting server: up to
    /// [`MENTIONS_MAX`] by name, and up to [`GROUP_MENTIONS_MAX`] more through user groups.
    pub mentions: Vec<AccountId>,
    /// For a direct message or one in a private room: the latest access changes known to the
    /// accepting server, up to [`ACCESS_MAX`]. A server withholds the message until it has all of
    /// them.
    pub access: Vec<EventId>,
    /// Whether the message is an ordinary one, an action (`/me`) or a notice.
    pub manner: Manner,
}

// The released name of this type.
#[doc(hidden)]
pub use TrailingFields as Besides;

impl TrailingFields {
    /// The bytes appended to the [`Body`] in [`Event::body`](super::Event::body). Fields at the end
    /// that have their default value are left out, except for `mentions`.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = crate::types::to_bytes(&self.mentions);

        // Fields are known only by their position, so a manner needs `access` before it.
        let has_manner = self.manner != Manner::Said;
        if !self.access.is_empty() || has_manner {
            bytes.extend(crate::types::to_bytes(&self.access));
        }
        if has_manner {
            bytes.extend(crate::types::to_bytes(&self.manner));
        }
        bytes
    }

    /// Decodes the fields. The input may end after any field or continue past the last.
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let Ok((mut mentions, rest)) = postcard::take_from_bytes::<Vec<AccountId>>(bytes) else {
            return Self::default();
        };
        mentions.truncate(MENTIONS_MAX + GROUP_MENTIONS_MAX);

        let (mut access, rest) =
            postcard::take_from_bytes::<Vec<EventId>>(rest).unwrap_or_default();
        access.truncate(ACCESS_MAX);

        // An unknown manner is treated as an ordinary message, whose text keeps its prefix.
        let manner = postcard::from_bytes(rest).unwrap_or_default();
        Self { mentions, access, manner }
    }
}

#[cfg(test)]
mod tests {
    use super::super::Event;
    use super::super::tests::event;
    use super::*;
    use crate::types::id::Log;

    #[test]
    fn mentions_follow_the_body_compatibly() {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "@bob tea?".into() });
        let trailing_fields =
            TrailingFields { mentions: vec![AccountId::new(7)], ..TrailingFields::default() };
        let plain = Event { body: body.encode(), ..event(1) };
        let mentioning =
            Event { body: [body.encode(), trailing_fields.encode()].concat(), ..event(1) };
        let newer = Event { body: [mentioning.body.clone(), vec![9, 9]].concat(), ..event(1) };
        for event in [&plain, &mentioning, &newer] {
            assert_eq!(event.body().as_ref(), Some(&body));
        }
        let read = [plain, mentioning.clone(), newer].map(|event| event.trailing_fields());
        assert_eq!(read, [TrailingFields::default(), trailing_fields.clone(), trailing_fields]);
        assert_eq!(
            Event { kind: Topic::KIND, ..mentioning }.trailing_fields(),
            TrailingFields::default()
        );
    }

    #[test]
    fn access_changes_follow_the_mentions() {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "tea?".into() });
        let kick = EventId { log: Log::of(Origin::new(9)), seq: 300 };
        let trailing_fields = TrailingFields { access: vec![kick], ..TrailingFields::default() };
        let event = Event { body: [body.encode(), trailing_fields.encode()].concat(), ..event(1) };
        assert_eq!((event.body(), event.trailing_fields()), (Some(body), trailing_fields));
        let many =
            TrailingFields { access: vec![kick; ACCESS_MAX + 1], ..TrailingFields::default() };
        assert_eq!(TrailingFields::decode(&many.encode()).access.len(), ACCESS_MAX);
    }

    #[test]
    fn manner_follows_the_access_changes() {
        let nick = String::from("ann");
        let text = String::from("/me waves");
        let to = AccountId::new(7);
        let to_nick = String::from("bob");
        let direct = Direct { nick: nick.clone(), to, to_nick, text: text.clone() };
        let kick = EventId { log: Log::of(Origin::new(9)), seq: 300 };
        for (body, access) in
            [(Body::Msg(Msg { nick, text }), vec![kick]), (Body::Direct(direct), vec![])]
        {
            let trailing_fields =
                TrailingFields { access, manner: Manner::Done, ..TrailingFields::default() };
            let bytes = [body.encode(), trailing_fields.encode()].concat();
            let event = Event { kind: body.kind(), body: bytes, ..event(1) };
            assert_eq!((event.body(), event.trailing_fields()), (Some(body), trailing_fields));
        }
    }
}

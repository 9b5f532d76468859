//! What an event says.

use serde::{Deserialize, Serialize};

use super::{Rank, Retention};
use crate::types::id::{AccountId, EventId, Generation, Origin, ServerId, Slot};
use crate::types::manner::Manner;
use crate::types::vector::Vector;

/// The most bytes that a message's text may have.
pub const TEXT_BYTES_MAX: usize = 16 * 1024;
/// The most bytes that an event's body may have: a text and the names around it.
pub const BODY_BYTES_MAX: usize = TEXT_BYTES_MAX + 1024;
/// The most accounts that a message may name.
pub const MENTIONS_MAX: usize = 16;
/// The most changes of who may read a room that a message may name.
pub const ACCESS_MAX: usize = 16;

macro_rules! bodies {
    ($($(#[$doc:meta])* $number:literal $name:ident { $($(#[$fdoc:meta])* $field:ident: $type:ty),* $(,)? })*) => {
        /// What an event says.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum Body {
            $($(#[$doc])* $name($name),)*
        }

        $(
            $(#[$doc])*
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

            /// The number written in [`Event::kind`](super::Event::kind).
            pub const fn kind(&self) -> u16 {
                match self { $(Self::$name(_) => $number,)* }
            }

            /// The bytes written in [`Event::body`](super::Event::body).
            pub fn encode(&self) -> Vec<u8> {
                match self {
                    $(Self::$name(body) => crate::types::written(body),)*
                }
            }

            /// The inverse; `None` for an unknown kind or bytes that are no such body.
            pub fn decode(kind: u16, bytes: &[u8]) -> Option<Self> {
                match kind {
                    $($number => postcard::from_bytes(bytes).ok().map(Self::$name),)*
                    _ => None,
                }
            }
        }
    };
}

bodies! {
    /// The first event of every log: whose it is. Written with the run's first other event.
    1 Boot {
        /// The disk.
        server: ServerId,
        /// Its place in the configuration.
        slot: Slot,
        /// Which certificate of that slot.
        generation: Generation,
        /// The run before on this disk, and how much of it was on the disk at this start.
        prev: Option<(Origin, u64)>,
        /// Where it listens.
        addr: String,
    }
    /// A message to a room.
    2 Msg {
        /// The writer's name at that moment.
        nick: String,
        /// What was said: 1 to [`TEXT_BYTES_MAX`] bytes.
        text: String,
    }
    /// A message to one person.
    3 Direct {
        /// The writer's name at that moment.
        nick: String,
        /// To whom.
        to: AccountId,
        /// The target's name at that moment.
        to_nick: String,
        /// What was said.
        text: String,
    }
    /// The actor joined the room.
    4 Join {
        /// His name.
        nick: String,
    }
    /// The actor left the room.
    5 Leave {
        /// His name.
        nick: String,
    }
    /// The actor put somebody out of the room.
    6 Kick {
        /// The actor's name.
        nick: String,
        /// Who was kicked.
        account: AccountId,
        /// The kicked one's name.
        account_nick: String,
        /// Why; may be empty.
        reason: String,
    }
    /// The actor made somebody op of the room, or took it from him.
    7 Role {
        /// The actor's name.
        nick: String,
        /// Whose role.
        account: AccountId,
        /// His name.
        account_nick: String,
        /// The new role.
        role: Rank,
    }
    /// The room's topic.
    8 Topic {
        /// The actor's name.
        nick: String,
        /// The topic; may be empty.
        text: String,
    }
    /// The room exists from now on; the actor of the smallest key is its founder.
    9 RoomCreate {
        /// The name as its creator wrote it.
        name: String,
    }
    /// The actor goes by this name from now on.
    10 Nick {
        /// The name asked for.
        nick: String,
        /// The name shown before; empty for a new account.
        before: String,
    }
    /// The actor has read a conversation as far as this; under
    /// [`RoomId::unattended`](crate::types::id::RoomId::unattended), programs were shown it.
    11 Mark {
        /// What was read.
        seen: Vector,
    }
    /// How long the room's messages are kept.
    12 Keep {
        /// The actor's name.
        nick: String,
        /// The policy.
        keep: Retention,
    }
    /// The room's messages of ids up to this moment are gone. A server writes this, and no person.
    13 Floor {
        /// Unix milliseconds.
        ms: u64,
    }
}

/// The kind and the bytes of an event's body.
pub(crate) struct Encoded(pub(crate) u16, pub(crate) Vec<u8>);

impl From<&Body> for Encoded {
    fn from(body: &Body) -> Self {
        Self(body.kind(), body.encode())
    }
}

impl Kick {
    /// Encodes the kick that accompanies a ban. A flag follows its fields, which older programs ignore.
    pub(crate) fn as_ban(&self) -> Encoded {
        Encoded(Self::KIND, crate::types::written(&(self, true)))
    }
}

impl super::Event {
    /// Whether this is a kick that accompanies a ban. Older servers do not mark those.
    pub fn is_ban(&self) -> bool {
        self.kind == Kick::KIND
            && matches!(postcard::from_bytes::<(Kick, bool)>(&self.body), Ok((_, true)))
    }
}

/// What may stand behind the fields of a [`Msg`] or a [`Direct`]. A program of the first release reads the
/// fields and no further, so a line grows at its end: what is new goes behind what is here.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Besides {
    /// The accounts that it names, up to [`MENTIONS_MAX`], as the accepting server understood the names.
    pub mentions: Vec<AccountId>,
    /// For a direct message or one in a private room: the last changes of who may read it, up to [`ACCESS_MAX`], as
    /// far as the accepting server knew them. A server that lacks one of these does not show the message yet.
    pub access: Vec<EventId>,
    /// How it is meant.
    pub manner: Manner,
}

impl Besides {
    /// The bytes written in [`Event::body`](super::Event::body) behind those of the [`Body`].
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = crate::types::written(&self.mentions);
        let is_said = self.manner == Manner::Said;
        if !(self.access.is_empty() && is_said) {
            bytes.extend(crate::types::written(&self.access));
        }
        if !is_said {
            bytes.extend(crate::types::written(&self.manner));
        }
        bytes
    }

    /// The inverse. It may end after any of its fields, and go on behind the last.
    pub(super) fn decode(bytes: &[u8]) -> Self {
        let Ok((mut mentions, rest)) = postcard::take_from_bytes::<Vec<AccountId>>(bytes) else {
            return Self::default();
        };
        mentions.truncate(MENTIONS_MAX);
        let (mut access, rest) =
            postcard::take_from_bytes::<Vec<EventId>>(rest).unwrap_or_default();
        access.truncate(ACCESS_MAX);
        // A manner that only newer servers know counts as something said, and the text keeps its mark.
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
    fn a_message_names_people_behind_its_body_which_reads_as_before() {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "@bob tea?".into() });
        let besides = Besides { mentions: vec![AccountId::new(7)], ..Besides::default() };
        let plain = Event { body: body.encode(), ..event(1) };
        let naming = Event { body: [body.encode(), besides.encode()].concat(), ..event(1) };
        let newer = Event { body: [naming.body.clone(), vec![9, 9]].concat(), ..event(1) };
        for event in [&plain, &naming, &newer] {
            assert_eq!(event.body().as_ref(), Some(&body));
        }
        let read = [plain, naming.clone(), newer].map(|event| event.besides());
        assert_eq!(read, [Besides::default(), besides.clone(), besides]);
        assert_eq!(Event { kind: Topic::KIND, ..naming }.besides(), Besides::default());
    }

    #[test]
    fn a_message_names_who_was_put_out_behind_the_people_it_calls() {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "tea?".into() });
        let kick = EventId { log: Log::of(Origin::new(9)), seq: 300 };
        let besides = Besides { access: vec![kick], ..Besides::default() };
        let event = Event { body: [body.encode(), besides.encode()].concat(), ..event(1) };
        assert_eq!((event.body(), event.besides()), (Some(body), besides));
        let many = Besides { access: vec![kick; ACCESS_MAX + 1], ..Besides::default() };
        assert_eq!(Besides::decode(&many.encode()).access.len(), ACCESS_MAX);
    }

    #[test]
    fn a_message_tells_how_it_is_meant_behind_all_that() {
        let (nick, text) = (String::from("ann"), String::from("/me waves"));
        let (to, to_nick) = (AccountId::new(7), String::from("bob"));
        let direct = Direct { nick: nick.clone(), to, to_nick, text: text.clone() };
        let kick = EventId { log: Log::of(Origin::new(9)), seq: 300 };
        for (body, access) in
            [(Body::Msg(Msg { nick, text }), vec![kick]), (Body::Direct(direct), vec![])]
        {
            let besides = Besides { access, manner: Manner::Done, ..Besides::default() };
            let bytes = [body.encode(), besides.encode()].concat();
            let event = Event { kind: body.kind(), body: bytes, ..event(1) };
            assert_eq!((event.body(), event.besides()), (Some(body), besides));
        }
    }
}

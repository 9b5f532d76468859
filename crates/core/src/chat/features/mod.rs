//! What people can ask of rooms and of each other: one file for each.
//!
//! A file says what is asked, what that costs, who may, what is written, and what the answer is. The list
//! below joins it to the request on the wire. It reaches the rest of the server by its `Turn` alone.
//!
//! Not here: messages, and requests about the session or the server (an attach, a ping). The wire knows their types,
//! and `chat/sessions` carries them out.
//!
//! What a feature keeps stands in registers: each holds one value, about one thing in one room. It is written by a
//! [`Change`](crate::types::event::Change), which says itself whether the first or the last one counts. So servers
//! merge changes without knowing the feature. When one is on a server's disk, `changed` in the feature's file does
//! there what follows from it, by its `After` alone.
//!
//! To add one, begin with a copy of `pins.rs` if it is about a message, of `quiet.rs` if it is about a person, of
//! `doors.rs` if it is about a room, and of `TopicLine` in `topic.rs` if it only tells something. Who may do what is
//! one table, in [`crate::chat::access`]. What is kept gets a line in `kept!` below. `docs/adding-a-feature.md` names the
//! other files that it takes.

pub mod appoint;
pub mod away;
pub mod ban;
pub mod census;
pub mod chat_name;
pub mod check_name;
pub mod devices;
pub mod doors;
pub mod free;
pub mod group;
pub mod hand_over;
mod history;
pub mod invite;
mod keep;
mod kick;
pub mod let_in;
pub mod login;
mod mark;
pub mod mine;
pub mod names;
mod nick;
mod open;
pub mod over_tcp;
pub mod owner;
pub mod password;
pub mod people;
pub mod pins;
pub mod quiet;
pub mod refused;
pub mod register;
pub mod removed;
pub mod reset;
mod roles;
mod rooms;
pub(crate) mod seen;
pub mod servers;
pub mod settings;
pub mod suspend;
mod topic;
mod who;
pub mod whom;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Chat;
use super::register_kinds as kept;
#[cfg(any(test, feature = "kit"))]
pub use super::register_kinds::LATER;
pub use super::register_kinds::SINCE;
pub(crate) use super::rooms::Refusal;
pub(crate) use super::sessions::after::After;
pub(crate) use super::sessions::turn::Turn;
pub use history::History;
pub use keep::Keep;
pub use kick::Kick;
pub use mark::Mark;
pub use nick::Nick;
pub use open::{Close, Open};
pub use roles::Role;
pub use rooms::ListRooms;
pub use topic::{Topic, TopicLine};
pub use who::Who;

use crate::types::event;
use crate::types::id::{AccountId, Mid, RequestId, RoomId};
use crate::types::written;
use crate::wire::session::{Asked, Fact, NICK_CHARS_MAX, ROOM_CHARS_MAX, Request};
use crate::wire::{DecodeError, Raw, Wire};

macro_rules! features {
    (
        $($kind:ident $(or $also:literal)? => $released:ty,)*
        $($number:literal => $ask:ty,)*
    ) => {
        /// The feature that a request is of; `None` for what is about the session itself, and for what
        /// this version cannot read.
        pub(crate) fn feature(request: &Request) -> Option<Box<dyn Ask>> {
            match request {
                $(Request::$kind(Raw(what)) => read::<$released>(what),)*
                Request::Feature(asked) => match asked.number {
                    $($($also => read::<$released>(&asked.what),)?)*
                    $($number => read::<$ask>(&asked.what),)*
                    _ => None,
                },
                _ => None,
            }
        }

        /// Whether what is asked by that number changes something.
        pub(crate) const fn effect(number: u16) -> Effect {
            match number {
                $($number => <$ask as Feature>::EFFECT,)*
                <History as Released>::NUMBER | <Who as Released>::NUMBER => Effect::Reads,
                _ => Effect::Changes,
            }
        }

        /// The bytes of a request that only its feature can read.
        pub(crate) fn unread(request: &Request) -> Option<&[u8]> {
            match request {
                $(Request::$kind(Raw(what)))|* => Some(what.as_slice()),
                Request::Feature(asked) => Some(asked.what.as_slice()),
                _ => None,
            }
        }

        $(
            $(
                impl Released for $released {
                    const NUMBER: u16 = $also;
                }
            )?

            impl From<$released> for Request {
                fn from(ask: $released) -> Self {
                    Self::$kind(Raw(written(&ask)))
                }
            }
        )*

        $(
            impl Listed for $ask {
                const UNDER: u16 = $number;
            }
        )*

        /// All of them.
        #[cfg(test)]
        pub(crate) const NUMBERS: &[u16] = &[$($($also,)?)* $($number,)*];
    };
}
features! {
    // Requests of the first release have kinds of their own on the wire. Most can be asked by a number, too.
    Nick or 101 => Nick,
    Topic or 102 => Topic,
    Kick or 103 => Kick,
    Role or 104 => Role,
    History or 105 => History,
    Who or 106 => Who,
    Keep or 107 => Keep,
    Open or 108 => Open,
    Close or 109 => Close,
    Rooms => ListRooms,
    Mark => Mark,
    // All others, by the number in `Asked`. A number is never used again.
    1 => pins::Pin,
    2 => pins::Pins,
    3 => mine::Follow,
    4 => people::Watch,
    5 => away::Away,
    6 => settings::Set,
    7 => ban::Ban,
    8 => quiet::Quiet,
    9 => doors::SetRoom,
    10 => hand_over::HandOver,
    11 => names::DeleteRoom,
    12 => let_in::LetIn,
    13 => register::Register,
    14 => login::Login,
    15 => password::ChangePassword,
    16 => devices::Devices,
    17 => devices::TakeBack,
    18 => owner::Own,
    19 => invite::Invite,
    20 => invite::UseInvitation,
    21 => suspend::Suspend,
    22 => group::Group,
    23 => names::RenameRoom,
    24 => census::PeopleOfCluster,
    25 => appoint::Appoint,
    26 => names::MakeRoom,
    27 => names::FindRoom,
    28 => free::FreeName,
    29 => topic::TopicLine,
    30 => invite::ListInvitations,
    31 => invite::RevokeInvitations,
    32 => chat_name::SetChatName,
    33 => chat_name::GetChatInfo,
    40 => reset::MakeResetLink,
    41 => reset::ResetPassword,
    42 => check_name::CheckName,
    43 => quiet::GetReadOnly,
}

macro_rules! told {
    ($($number:literal => $told:ty,)*) => {
        $(
            impl Listed for $told {
                const UNDER: u16 = $number;
            }
        )*
    };
}
told! {
    // What a session asked for, and why it is refused something. A number is never used again.
    1 => mine::Mine,
    2 => people::People,
    3 => settings::Settings,
    4 => servers::Servers,
    5 => pins::Pinned,
    6 => login::LoggedIn,
    7 => devices::DevicesAre,
    8 => invite::InvitationIs,
    9 => doors::RoomIs,
    10 => census::PeopleOfClusterAre,
    11 => refused::RefusedFor,
    12 => over_tcp::OverTcp,
    13 => chat_name::ChatInfo,
    14 => invite::InvitationList,
    20 => reset::ResetLink,
    21 => reset::PasswordResets,
    27 => removed::Removed,
    28 => quiet::ReadOnlyStatus,
}

/// Passes a committed change to the feature that owns its register, if that feature reacts to changes.
fn changed(after: &mut After<'_>) {
    match after.change.feature {
        kept::PINS => pins::changed(after),
        kept::SETTINGS => settings::changed(after),
        kept::ROOM => doors::changed(after),
        kept::BANS => ban::changed(after),
        kept::QUIET => quiet::changed(after),
        kept::INVITED => let_in::changed(after),
        kept::ACCOUNT => register::changed(after),
        kept::DEVICE => devices::changed(after),
        kept::OWNER => owner::changed(after),
        kept::USED => invite::used(after),
        kept::SUSPENDED => suspend::changed(after),
        kept::CHAT_NAME => chat_name::changed(after),
        _ => {}
    }
}

macro_rules! follow_up {
    ($($kind:ident => $changed:path,)*) => {
        /// Does what follows from an event that is on the disk, if a feature wrote it.
        pub(crate) fn follow_up(after: After<'_, ()>) {
            match after.event.kind {
                $(event::$kind::KIND => after.read::<event::$kind>($changed),)*
                _ => {}
            }
        }
    };
}
follow_up! {
    // What features write, and what follows from it. That of the first release has kinds of its own…
    RoomCreate => names::made,
    Join => open::joined,
    Leave => open::left,
    Kick => kick::changed,
    Role => roles::changed,
    Nick => nick::changed,
    // … and all else has numbers: see `kept!`.
    Change => changed,
}

/// What whoever watches a room sees of it, in the order in which it is told. A feature that shows something more has a
/// line here, and its `changed` calls [`After::changed_for_watchers`].
pub(crate) fn sight(chat: &Chat, room: RoomId) -> Vec<Fact> {
    let Chat { rooms, presence, aways, .. } = chat;
    let mut sight = vec![
        people::People::of(room, rooms, presence, aways).fact(),
        pins::Pinned::of(rooms, room).fact(),
    ];
    // A server that has not heard of the room yet does not know its name. Whoever has it open does.
    if rooms.name(room).is_some() {
        sight.push(doors::RoomIs::of(rooms, room, doors::ToYou::Open).fact());
    }
    sight
}

/// What whoever follows an account sees of it besides its conversations. A feature that shows something more has a line
/// here, and its `changed` calls [`After::changed_for_own_devices`].
pub(crate) fn own_sight(chat: &Chat, account: AccountId) -> Vec<Fact> {
    let mut sight = vec![settings::Settings::of(&chat.rooms, account).fact()];
    if owner::owner(&chat.rooms).is_some() {
        sight.push(chat_name::ChatInfo::of(&chat.rooms, account).fact());
    }
    sight
}

/// Something that can be asked.
pub(crate) trait Ask {
    /// What it takes out of its account's bucket; see [`cost`].
    fn cost(&self) -> u64;

    /// Its texts, which are looked at before anything of it is kept.
    fn texts(&self) -> Vec<Text<'_>> {
        Vec::new()
    }

    /// Whether the answer may be long: a client that has not taken its last long answers waits with the next one.
    fn is_answered_at_length(&self) -> bool {
        false
    }

    /// Whose account the change is written for, if not the asker's: it is known under that when it is asked for again.
    fn written_for(&self) -> Option<AccountId> {
        None
    }

    /// Does it, or nothing at all.
    ///
    /// # Errors
    /// Why not.
    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal>;

    /// Answers a change that is asked for again although it was made the first time. It is not made twice.
    ///
    /// # Errors
    /// As for [`Self::carry_out`].
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.done();
        Ok(())
    }
}

/// What has a number in `features!` or `told!`.
pub trait Listed {
    /// The number.
    const UNDER: u16;
}

/// What a program can ask by number. A change that is asked for again, after its server died, is done once.
pub trait Feature: Listed + Serialize + DeserializeOwned {
    /// Its number in [`Asked`].
    const NUMBER: u16 = Self::UNDER;
    /// Whether it only tells something, or changes it.
    const EFFECT: Effect;
}

/// A request that servers of the first release know, too: as a kind of its own on the wire, and without a
/// name for a change.
pub trait Released: Serialize + DeserializeOwned + Into<Request> {
    /// Its number in [`Asked`].
    const NUMBER: u16;

    /// The same with the client's name for a change, for servers from
    /// [`FEATURES_SINCE`](crate::wire::session::FEATURES_SINCE) on; to join or leave a room, from
    /// [`JOINS_SINCE`](crate::wire::session::JOINS_SINCE) on.
    fn named(&self, request: RequestId, mid: Mid) -> Request {
        Request::Feature(Asked { request, mid, number: Self::NUMBER, what: written(self) })
    }
}

/// Something that a feature tells by itself.
pub trait Tell: Listed + Serialize + DeserializeOwned {
    /// Its number in [`Fact`].
    const NUMBER: u16 = Self::UNDER;

    /// As it travels.
    fn fact(&self) -> Fact {
        Fact { number: Self::NUMBER, what: written(self) }
    }

    /// Reads it; `None` if the fact is another one. A newer server may say more behind what is known here.
    fn read(fact: &Fact) -> Option<Self> {
        if fact.number != Self::NUMBER {
            return None;
        }
        postcard::take_from_bytes(&fact.what).ok().map(|(told, _)| told)
    }
}

/// Whether something that is asked changes anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// No.
    Reads,
    /// Yes.
    Changes,
}

fn read<A: Ask + DeserializeOwned + 'static>(what: &[u8]) -> Option<Box<dyn Ask>> {
    let (ask, rest) = postcard::take_from_bytes::<A>(what).ok()?;
    rest.is_empty().then(|| Box::new(ask) as Box<dyn Ask>)
}

/// Lets a request pass if its body is what its kind says, which the wire cannot tell of a [`Raw`] one: for
/// gateways, behind [`Wire::decode`]. What is asked by number passes. It may be of a newer program, and is
/// refused in its turn.
///
/// # Errors
/// [`DecodeError::Malformed`].
pub fn checked(request: Request) -> Result<Request, DecodeError> {
    let is_read = match &request {
        Request::Feature(_) => true,
        request => unread(request).is_none() || feature(request).is_some(),
    };
    if is_read { Ok(request) } else { Err(DecodeError::Malformed(request.kind())) }
}

/// What the answer to a feature's request names.
pub(crate) fn request_id(request: &Request) -> Option<RequestId> {
    match request {
        Request::Feature(asked) => Some(asked.request),
        // It comes first in all of the first release.
        request => postcard::take_from_bytes(unread(request)?).ok().map(|(id, _)| id),
    }
}

/// What things cost. The unit is one message.
pub(crate) mod cost {
    /// Something that is in memory.
    pub(crate) const LOOK: u64 = 1;
    /// A page from the disk, or a list.
    pub(crate) const READ: u64 = 10;
    /// A register, on every server's disk and in its memory.
    pub(crate) const WRITE: u64 = 20;
}

/// The most bytes that a name may have: as many as the longest name of a room, which is longer than any nick with its
/// suffix.
const NAME_BYTES_MAX: usize = 4 * ROOM_CHARS_MAX;
const _: () = assert!(NAME_BYTES_MAX > 4 * NICK_CHARS_MAX + 8);

/// A text of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Text<'a> {
    /// What kind of text it is, to tell somebody who wrote too much.
    pub(crate) what: &'static str,
    pub(crate) text: &'a str,
    /// The most bytes that it may have.
    pub(crate) max: usize,
}

impl<'a> Text<'a> {
    /// The name of a room or a person.
    pub(crate) const fn name(text: &'a str) -> Self {
        Self { what: "name", text, max: NAME_BYTES_MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::event::{Rank, Retention};
    use crate::types::id::Origin;
    use crate::types::time::{Hlc, Key};
    use crate::wire::frame::{CHANGES_FROM, SERVER_MINOR};
    use crate::wire::session::{CloseMode, Mode, Target};

    #[test]
    fn what_this_version_keeps_is_listed_once_and_obeyed_by_this_version() {
        let (later, kept) = SINCE.0.split_last().unwrap();
        assert_eq!(*later, (LATER, SERVER_MINOR + 1));
        let is_obeyed = |since: u16| (CHANGES_FROM..=SERVER_MINOR).contains(&since);
        let why = "raise `SERVER_MINOR` to the newest `since`";
        assert!(kept.iter().all(|(_, since)| is_obeyed(*since)), "{why}: {kept:?}");
        assert!(kept.is_sorted_by(|one, other| one.0 < other.0), "{kept:?}");
    }

    #[test]
    fn a_token_or_a_link_that_is_told_shows_itself_in_no_dump() {
        let fact = Fact { number: invite::InvitationIs::NUMBER, what: b"secret".to_vec() };
        assert_eq!(format!("{fact:?}"), "Fact(number 8, 6 bytes)");
    }

    /// One of each of the first release, with its kind and its body as postcard writes it.
    fn released() -> [(Request, &'static [u8]); 11] {
        let request = RequestId(300);
        let (room, nick) = (|| "tea".to_string(), || "bob".to_string());
        let (text, reason) = (Some("milk".to_string()), "spam".to_string());
        let topic = Topic { request, room: room(), text };
        let kick = Kick { request, room: room(), nick: nick(), reason };
        let role = Role { request, room: room(), nick: nick(), rank: Rank::Op };
        let history = History { request, of: Target::Nick(nick()), before: None, limit: 500 };
        let keep = Keep { request, room: room(), keep: Retention { age_ms: 5, messages: 300 } };
        let open = Open { request, room: room(), last: 300, mode: Mode::Watch };
        let close = Close { request, room: room(), mode: CloseMode::Keep };
        let origin = Origin::from_bytes(*b"the-log's--bytes");
        let line = Key { hlc: Hlc::from_bits(300), origin, seq: 5 };
        let mark = Mark { request, shown: vec![(RoomId::from_bytes(*b"the-room's-bytes"), line)] };
        [
            (open.into(), b"\x02\xac\x02\x03tea\xac\x02\x01"),
            (close.into(), b"\x03\xac\x02\x03tea\x01"),
            (Nick { request, nick: nick() }.into(), b"\x05\xac\x02\x03bob"),
            (topic.into(), b"\x06\xac\x02\x03tea\x01\x04milk"),
            (kick.into(), b"\x07\xac\x02\x03tea\x03bob\x04spam"),
            (role.into(), b"\x08\xac\x02\x03tea\x03bob\x01"),
            (history.into(), b"\x09\xac\x02\x01\x03bob\x00\xf4\x03"),
            (ListRooms { request }.into(), b"\x0a\xac\x02"),
            (Who { request, room: room() }.into(), b"\x0b\xac\x02\x03tea"),
            (mark.into(), b"\x0e\xac\x02\x01the-room's-bytes\xac\x02the-log's--bytes\x05"),
            (keep.into(), b"\x11\xac\x02\x03tea\x05\xac\x02"),
        ]
    }

    #[test]
    fn requests_of_the_first_release_have_the_bytes_they_had() {
        for (request, bytes) in released() {
            let mut frame = vec![request.kind()];
            request.encode_body(&mut frame);
            assert_eq!(frame, bytes);
            assert_eq!(request_id(&request), Some(RequestId(300)));
            assert_eq!(Request::decode(bytes[0], &bytes[1..]).and_then(checked), Ok(request));
        }
    }

    #[test]
    fn a_body_that_no_feature_can_read_is_malformed_but_not_of_one_asked_by_number() {
        let read = |kind: u8, body: &[u8]| Request::decode(kind, body).and_then(checked);
        for kind in [2, 3, 5, 6, 7, 8, 9, 10, 11, 14, 17] {
            assert_eq!(read(kind, b"\x07\x09tea"), Err(DecodeError::Malformed(kind)));
        }
        assert_eq!(read(11, b"\x07\x03teas"), Err(DecodeError::Malformed(11)), "too long");
        let (request, mid) = (RequestId(7), Mid::new(1));
        let newer = Request::Feature(Asked { request, mid, number: u16::MAX, what: vec![1] });
        assert_eq!(checked(newer.clone()), Ok(newer));
    }
}

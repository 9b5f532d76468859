//! Identifiers for clusters, servers, runs, accounts, rooms, messages and events.
//!
//! Every id is a newtype over 128 bits, encoded as 16 bytes on the wire and on disk and displayed
//! as a UUID. Each documents whether it survives a restart, because a reused id would let two
//! different contents share it (the sequence-number bugs found by Jepsen and in corrosion).

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use uuid::Uuid;

macro_rules! id128 {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        pub struct $name(u128);

        impl $name {
            /// Wraps 128 bits.
            pub const fn new(bits: u128) -> Self {
                Self(bits)
            }

            /// The 128 bits.
            pub const fn bits(self) -> u128 {
                self.0
            }

            /// Sixteen bytes, big-endian: bytewise order is the order of the ids.
            pub const fn to_bytes(self) -> [u8; 16] {
                self.0.to_be_bytes()
            }

            /// The inverse of [`Self::to_bytes`].
            pub const fn from_bytes(bytes: [u8; 16]) -> Self {
                Self(u128::from_be_bytes(bytes))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                Uuid::from_u128(self.0).as_hyphenated().fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!(stringify!($name), "({})"), self)
            }
        }

        impl FromStr for $name {
            type Err = uuid::Error;
            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Uuid::parse_str(text).map(|id| Self(id.as_u128()))
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                if to.is_human_readable() { to.collect_str(self) } else { self.to_bytes().serialize(to) }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                if from.is_human_readable() {
                    let text = <std::borrow::Cow<'de, str>>::deserialize(from)?;
                    text.parse().map_err(serde::de::Error::custom)
                } else {
                    <[u8; 16]>::deserialize(from).map(Self::from_bytes)
                }
            }
        }
    };
}

id128! {
    /// A cluster. Generated once, together with its certificate authority.
    ClusterId
}
id128! {
    /// A server's disk. Generated randomly with the data folder, so a wiped or restored server gets
    /// a new one.
    ServerId
}
id128! {
    /// One run of a server (UUIDv7), generated and fsynced at **every** process start. It never
    /// survives a restart, so a lost log tail cannot give two events one id.
    Origin
}
id128! {
    /// A user's account (UUIDv7).
    AccountId
}
id128! {
    /// A room. Public rooms: [`RoomId::public`]; direct messages: [`RoomId::direct`].
    RoomId
}
id128! {
    /// A message id, chosen by the client (UUIDv7 from the server's clock). A message's identity is
    /// ([`RoomId`], [`AccountId`], [`Mid`]) and survives every retry and failover.
    Mid
}

id128! {
    /// A device on which a user is logged in. See [`crate::types::token::LoginClaims`].
    DeviceId
}

/// The namespace of public room ids: a random UUID that must never change.
const PUBLIC_ROOMS: Uuid = Uuid::from_u128(0x5d6f_1c0e_8f43_4b6a_9a55_3c1f_7d10_21b8);
/// The namespace of direct conversation ids.
const DIRECT_ROOMS: Uuid = Uuid::from_u128(0x0b8e_54d2_62c7_4c0f_8d7e_9f0a_44e6_c35d);
/// The namespace of the ids under which accounts store their private data.
const OWN_ROOMS: Uuid = Uuid::from_u128(0x2f65_b763_b369_4a0f_b0bb_875e_14c5_aecb);
/// The namespace of the ids for unattended clients' read markers.
const UNATTENDED: Uuid = Uuid::from_u128(0x7c41_90fb_2d6e_4a87_b3c5_e81d_06f2_9a34);
/// The namespace of the ids of rooms that reuse an earlier room's name.
const NEXT_ROOMS: Uuid = Uuid::from_u128(0x228c_c2a2_99dd_4fc1_89e1_c2bd_142f_0240);
/// The last four bytes of a private group's id, which spell `shut` and make servers treat it as
/// private. Older groups have random bytes there.
const PRIVATE_GROUP_TAG: u32 = 0x7368_7574;
/// The same for a group conversation. They spell `talk`.
const CONVERSATION_TAG: u32 = 0x7461_6c6b;
/// The last four bytes of a scheduled message's id. They spell `late`.
const SCHEDULED_TAG: u32 = 0x6c61_7465;
/// The cluster's own pseudo-room: a random UUID that must never change.
const CLUSTER_ROOM: u128 = 0x6c1a_10b3_db1c_4c3d_b2a0_e4e4_c2e1_6949;

impl RoomId {
    /// The room with this name, unless it was renamed or deleted. The id is a UUIDv5 of the
    /// case-folded name, so both sides of a partition create the same room. Programs of the first
    /// release rely on this. Newer code should ask a server.
    pub fn public(name: &str) -> Self {
        Self(Uuid::new_v5(&PUBLIC_ROOMS, name.to_lowercase().as_bytes()).as_u128())
    }

    /// The next room with the same name, after this one was deleted or renamed. It depends only on
    /// this id, so two servers that create it concurrently create the same room.
    #[must_use]
    pub fn successor(self) -> Self {
        Self(Uuid::new_v5(&NEXT_ROOMS, &self.to_bytes()).as_u128())
    }

    /// The room of the direct messages between two accounts, in either order.
    pub fn direct(a: AccountId, b: AccountId) -> Self {
        let (low, high) = if a <= b { (a, b) } else { (b, a) };
        let mut name = [0; 32];
        name[..16].copy_from_slice(&low.to_bytes());
        name[16..].copy_from_slice(&high.to_bytes());
        Self(Uuid::new_v5(&DIRECT_ROOMS, &name).as_u128())
    }

    /// A private group. It is private until someone opens it, whichever of its events have arrived.
    pub const fn group(random: u128) -> Self {
        let last = u32::MAX as u128;
        Self((random & !last) | PRIVATE_GROUP_TAG as u128)
    }

    /// The [group](Self::group) that holds a room of another chat. Every import of that room finds
    /// the same one.
    pub fn imported(source: &str, room: &str) -> Self {
        let hash = blake3::derive_key("chatty imported room", &super::to_bytes(&(source, room)));
        Self::group(super::first_sixteen(&hash.into()))
    }

    /// The group conversation of these accounts. Both sides of a partition derive the same one.
    pub fn conversation(members: &std::collections::BTreeSet<AccountId>) -> Self {
        let hash = blake3::derive_key("chatty group conversation", &super::to_bytes(members));
        let bits = uuid_v8(super::first_sixteen(&hash.into()), 0);
        Self((bits & !(u32::MAX as u128)) | CONVERSATION_TAG as u128)
    }

    /// Whether it was made by [`Self::conversation`]. The UUID's version tells it from an ID that a name yields.
    pub const fn is_conversation(self) -> bool {
        self.0 & u32::MAX as u128 == CONVERSATION_TAG as u128 && (self.0 >> 76) & 0xf == 8
    }

    /// Whether it was made by [`Self::group`] or [`Self::conversation`].
    pub const fn is_group(self) -> bool {
        self.0 & u32::MAX as u128 == PRIVATE_GROUP_TAG as u128 || self.is_conversation()
    }

    /// The pseudo-room for an account's own data, such as its settings. It has no messages.
    pub fn own(account: AccountId) -> Self {
        Self(Uuid::new_v5(&OWN_ROOMS, &account.to_bytes()).as_u128())
    }

    /// The pseudo-room for cluster-wide data: the owner, invitations and suspensions. It has no
    /// messages.
    pub const fn cluster() -> Self {
        Self(CLUSTER_ROOM)
    }

    /// The id for the markers of what unattended clients received in this conversation. Markers
    /// under the conversation's own id record what the user has read.
    #[must_use]
    pub fn unattended(self) -> Self {
        Self(Uuid::new_v5(&UNATTENDED, &self.to_bytes()).as_u128())
    }
}

/// A UUIDv7 (RFC 9562): 48 bits of unix milliseconds, then 74 random bits.
pub(crate) const fn uuid_v7(unix_ms: u64, random: u128) -> u128 {
    let ms = (unix_ms as u128) << 80;
    let rand_a = (random & 0xfff) << 64;
    let rand_b = (random >> 12) & 0x3fff_ffff_ffff_ffff;
    ms | (0x7 << 76) | rand_a | (0x2 << 62) | rand_b
}

/// A UUIDv8 (RFC 9562) of a hash, whose last byte says what it identifies. Generated IDs are
/// UUIDv7, so none is mistaken for one of these.
const fn uuid_v8(hash: u128, kind: u8) -> u128 {
    (hash & !V8_MASK) | (0x8 << 76) | (0x2 << 62) | kind as u128
}

/// The bits that [`uuid_v8`] doesn't take from the hash.
const V8_MASK: u128 = (0xf << 76) | (0x3 << 62) | 0xff;

/// The bits of a visitor's ID that depend on their address.
const HOST_MASK: u128 = 0xffff_ffff << 8;

const fn is_uuid_v8(bits: u128, kind: u8) -> bool {
    bits & V8_MASK == uuid_v8(0, kind)
}

/// The milliseconds in a UUIDv7.
const fn uuid_v7_ms(bits: u128) -> u64 {
    (bits >> 80) as u64
}

impl Mid {
    /// An ID that is derived from an idempotency key holds the start of a period of this length,
    /// instead of the time at which its message was sent.
    pub const KEYED_PERIOD_MS: u64 = 10 * 60 * 1000;

    /// The ID of a message that the servers are to send at `unix_ms`. Unlike others, it is stored long before its time.
    pub const fn scheduled(unix_ms: u64, random: u128) -> Self {
        Self((uuid_v7(unix_ms, random) & !(u32::MAX as u128)) | SCHEDULED_TAG as u128)
    }

    /// Whether it was made by [`Self::scheduled`].
    pub const fn is_scheduled(self) -> bool {
        self.0 as u32 == SCHEDULED_TAG
    }

    /// A message id at `unix_ms` on the server's clock; `random` gives its other bits.
    pub const fn at(unix_ms: u64, random: u128) -> Self {
        Self(uuid_v7(unix_ms, random))
    }

    /// Unix milliseconds written in the id.
    pub const fn unix_ms(self) -> u64 {
        uuid_v7_ms(self.0)
    }
}

impl Origin {
    /// A new run of a server.
    pub const fn at(unix_ms: u64, random: u128) -> Self {
        Self(uuid_v7(unix_ms, random))
    }

    /// The origin of a new import log. It sorts after those of all runs, so that work which goes
    /// through the logs in order gets to new messages first.
    pub const fn of_import(random: u128) -> Self {
        Self(uuid_v8(random | 0xff << 120, b'i'))
    }

    /// Whether it was made by [`Self::of_import`].
    pub const fn is_import(self) -> bool {
        is_uuid_v8(self.0, b'i')
    }
}

/// The last four bytes of a guest account whose name can expire, which spell `free`. Older accounts
/// have random bytes there, so one in four billion is mistaken for a newer one.
const GUEST_TAG: u32 = 0x6672_6565;
/// The last six bytes of an account that was created as an external member, which spell `extern`.
const EXTERNAL_TAG: u128 = 0x6578_7465_726e;

impl AccountId {
    /// A new account, as the first release made it.
    pub const fn at(unix_ms: u64, random: u128) -> Self {
        Self(uuid_v7(unix_ms, random))
    }

    /// A new guest account, whose name is released after a long absence.
    pub const fn of_guest(unix_ms: u64, random: u128) -> Self {
        let last = u32::MAX as u128;
        Self((uuid_v7(unix_ms, random) & !last) | GUEST_TAG as u128)
    }

    /// A new external member. Every server can tell from the ID, even one that has not heard of the account.
    pub const fn of_external(unix_ms: u64, random: u128) -> Self {
        Self((uuid_v7(unix_ms, random) & !(u64::MAX as u128 >> 16)) | EXTERNAL_TAG)
    }

    /// Whether it was made by [`Self::of_external`].
    pub const fn is_of_external(self) -> bool {
        self.0 & (u64::MAX as u128 >> 16) == EXTERNAL_TAG
    }

    /// Whether it was made by [`Self::of_guest`].
    pub const fn is_of_guest(self) -> bool {
        self.0 & u32::MAX as u128 == GUEST_TAG as u128
    }

    /// A new visitor. The ID holds its time, and 32 bits of `host`, which is a hash of their address.
    /// It stays the same if they register.
    pub const fn of_visitor(unix_ms: u64, host: u128, random: u128) -> Self {
        let random = random & ((1 << 80) - 1) & !HOST_MASK;
        Self(uuid_v8(((unix_ms as u128) << 80) | random | (host & HOST_MASK), b'v'))
    }

    /// Whether it was made by [`Self::of_visitor`].
    pub const fn is_of_visitor(self) -> bool {
        is_uuid_v8(self.0, b'v')
    }

    /// The bits from which the user's host name is derived. Visitors from one address share them.
    #[doc(hidden)]
    pub const fn host_bits(self) -> u128 {
        if self.is_of_visitor() { self.0 & HOST_MASK } else { self.0 }
    }

    /// The placeholder for a user of another chat. It claims no name, and nobody can log in to it.
    pub fn imported(source: &str, user: &str) -> Self {
        let hash = blake3::derive_key("chatty imported user", &super::to_bytes(&(source, user)));
        Self(uuid_v8(super::first_sixteen(&hash.into()), b'i'))
    }

    /// Whether it was made by [`Self::imported`].
    pub const fn is_imported(self) -> bool {
        is_uuid_v8(self.0, b'i')
    }

    /// The account that a user of the sign-on provider gets. It has no time, so every server derives the same.
    pub const fn of_provider(hash: u128) -> Self {
        Self(uuid_v8(hash & ((1 << 80) - 1), b'p'))
    }

    /// Whether it was made by [`Self::of_provider`].
    pub const fn is_of_provider(self) -> bool {
        is_uuid_v8(self.0, b'p')
    }

    /// The author of a webhook's messages. It claims no name, and nobody can log in to it.
    pub const fn of_webhook(hash: u128) -> Self {
        Self(uuid_v8(hash, b'w'))
    }

    /// Whether it was made by [`Self::of_webhook`].
    pub const fn is_webhook(self) -> bool {
        is_uuid_v8(self.0, b'w')
    }

    /// A new app. The ID holds its time.
    pub const fn of_app(unix_ms: u64, random: u128) -> Self {
        Self(uuid_v8(((unix_ms as u128) << 80) | (random & ((1 << 80) - 1)), b'a'))
    }

    /// Whether it was made by [`Self::of_app`].
    pub const fn is_app(self) -> bool {
        is_uuid_v8(self.0, b'a')
    }

    /// Whether it is a webhook or an app.
    pub const fn is_bot(self) -> bool {
        self.is_webhook() || self.is_app()
    }

    /// When it was created, in Unix milliseconds.
    pub const fn made_ms(self) -> u64 {
        uuid_v7_ms(self.0)
    }
}

/// Identifies a log: one run of a server and one shard of its rooms. The shard is 0 until rooms are
/// sharded, beyond 64 servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Log {
    /// The run of the server that made the events.
    pub origin: Origin,
    /// The shard, 0 today.
    pub shard: u16,
}

impl Log {
    /// Shard 0 of an origin.
    pub const fn of(origin: Origin) -> Self {
        Self { origin, shard: 0 }
    }
}

impl fmt::Display for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.origin, self.shard)
    }
}

/// The highest valid event number in a log. A run that creates a million events a second reaches it
/// after nine years. A higher number indicates damage or a protocol violation and is rejected when
/// read, so sums of these numbers cannot overflow.
pub const SEQ_MAX: u64 = 1 << 48;

/// Identifies an event: the `seq`-th of its log, counted from 1 without holes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EventId {
    /// The event's log.
    pub log: Log,
    /// Position in the log, from 1.
    pub seq: u64,
}

/// A server's name in the configuration, such as `s1`. It outlives disks: see [`Generation`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct ServerName(String);

#[doc(hidden)]
pub use ServerName as Slot;

impl TryFrom<String> for ServerName {
    type Error = String;
    fn try_from(name: String) -> Result<Self, String> {
        Self::new(name).map_err(|name| format!("{name:?} is not a valid server name"))
    }
}

impl ServerName {
    /// Validates a name of 1 to 32 characters from `a-z`, `0-9` and `-`.
    ///
    /// # Errors
    /// Returns the name if it is invalid.
    pub fn new(name: impl Into<String>) -> Result<Self, String> {
        let name = name.into();
        let fits = (1..=32).contains(&name.len())
            && name.bytes().all(|b| matches!(b, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        if fits { Ok(Self(name)) } else { Err(name) }
    }

    /// The name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ServerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// How many certificates the authority had issued for a server name before this one. The holder of
/// the highest generation owns the name, and all older ones are fenced permanently.
pub type Generation = u64;

macro_rules! id64 {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub u64);
    };
}

id64! {
    /// One connection to another server; never reused within a process.
    LinkId
}
id64! {
    /// One attached client; never reused within a process.
    SessionId
}
id64! {
    /// A request within a session, numbered by the client from 1. The response carries it.
    RequestId
}
id64! {
    /// A write handed to the disk; answered by `Persisted`.
    PersistToken
}
id64! {
    /// A read handed to the disk; answered by `ReadDone`.
    ReadToken
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_room_id_is_case_insensitive() {
        assert_eq!(RoomId::public("Lobby"), RoomId::public("lobby"));
        assert_ne!(RoomId::public("lobby"), RoomId::public("lobby2"));
    }

    #[test]
    fn server_name_is_validated_when_decoded() {
        let encoded = |name: &str| postcard::to_allocvec(name).unwrap();
        let decoded = |name: &str| postcard::from_bytes::<ServerName>(&encoded(name)).ok();
        assert_eq!(decoded("s1"), Some(ServerName(String::from("s1"))));
        assert_eq!(postcard::to_allocvec(&decoded("s1")).unwrap()[1..], encoded("s1"));
        for name in ["", "S1", "s 1", "../s1", "s1\n", &"s".repeat(33)] {
            assert_eq!(decoded(name), None, "{name:?}");
        }
    }

    #[test]
    fn a_direct_room_is_the_same_from_both_ends() {
        let a = AccountId::new(1);
        let b = AccountId::new(2);
        assert_eq!(RoomId::direct(a, b), RoomId::direct(b, a));
        assert_ne!(RoomId::direct(a, b), RoomId::direct(a, a));
    }

    #[test]
    fn a_mid_carries_its_time_and_is_a_uuid_of_version_7() {
        let mid = Mid::at(1_700_000_000_123, u128::MAX);
        assert_eq!(mid.unix_ms(), 1_700_000_000_123);
        let id = Uuid::from_u128(mid.bits());
        assert_eq!((id.get_version_num(), id.get_variant()), (7, uuid::Variant::RFC4122));
    }

    #[test]
    fn ids_of_one_millisecond_differ_with_any_of_their_74_random_bits() {
        let ids: std::collections::BTreeSet<Mid> =
            (0..74).map(|bit| Mid::at(1, 1 << bit)).chain([Mid::at(1, 0)]).collect();
        assert_eq!(ids.len(), 75);
    }

    #[test]
    fn guest_account_is_recognized_by_its_id() {
        let old = AccountId::at(1_700_000_000_123, 7);
        let new = AccountId::of_guest(5, u128::MAX);
        assert_eq!((old.is_of_guest(), new.is_of_guest(), new.made_ms()), (false, true, 5));
        assert_eq!(new.to_string(), "00000000-0005-7fff-bfff-ffff66726565");
    }

    /// Servers of all versions must agree on these for ever.
    #[test]
    fn ids_of_rooms_do_not_change() {
        let direct = RoomId::direct(AccountId::new(2), AccountId::new(1));
        let mut name = [0u8; 32];
        name[15] = 1;
        name[31] = 2;
        assert_eq!(direct.bits(), Uuid::new_v5(&DIRECT_ROOMS, &name).as_u128());
        let lobby = Uuid::new_v5(&PUBLIC_ROOMS, b"lobby").as_u128();
        assert_eq!(RoomId::public("LOBBY").bits(), lobby);
        let unattended = Uuid::new_v5(&UNATTENDED, &direct.to_bytes()).as_u128();
        assert_eq!(direct.unattended().bits(), unattended);
        let own = Uuid::new_v5(&OWN_ROOMS, &AccountId::new(1).to_bytes()).as_u128();
        assert_eq!(RoomId::own(AccountId::new(1)).bits(), own);
        let next = Uuid::new_v5(&NEXT_ROOMS, &lobby.to_be_bytes()).as_u128();
        assert_eq!(RoomId::public("lobby").successor().bits(), next);
        assert_eq!(RoomId::cluster().to_string(), "6c1a10b3-db1c-4c3d-b2a0-e4e4c2e16949");
        let group = RoomId::group(u128::MAX);
        assert_eq!(group.to_string(), "ffffffff-ffff-ffff-ffff-ffff73687574");
        assert_eq!([group, RoomId::public("lobby")].map(RoomId::is_group), [true, false]);
    }

    #[test]
    fn ids_round_trip_as_text() {
        let origin = Origin::at(1_700_000_000_123, 7);
        let text = origin.to_string();
        assert_eq!((text.len(), text.parse()), (36, Ok(origin)));
        assert_eq!(Log::of(origin).to_string(), format!("{text}/0"));
        assert_eq!(Origin::from_bytes(origin.to_bytes()), origin);
        let server_name = ServerName::new("s-1").unwrap();
        assert_eq!((server_name.to_string().as_str(), server_name.as_str()), ("s-1", "s-1"));
    }

    #[test]
    fn server_name_rules() {
        for good in ["s1", "a", "eu-west-1", &"x".repeat(32)] {
            assert!(ServerName::new(good).is_ok(), "{good}");
        }
        for bad in ["", "S1", "s_1", "s 1", "ä", &"x".repeat(33)] {
            assert_eq!(ServerName::new(bad), Err(bad.to_string()));
        }
    }
}

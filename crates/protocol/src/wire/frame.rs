//! The frames of the server-to-server protocol.
//!
//! Each run of a server writes one *log* of numbered events, which these frames replicate. A
//! *chain* is the rolling hash of a log up to some event.
//!
//! `Have` serves as Plumtree's IHAVE, the replication acknowledgement and the anti-entropy digest.
//! `Want` serves as graft, gap repair and catch-up (Leitao, Pereira, Rodrigues: Epidemic Broadcast
//! Trees, 2007). `docs/reference/protocol.md` has the table of kinds.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::types::disk_health::DiskHealth;
use crate::types::event::{Event, Retention, first_eight};
use crate::types::file::FileKey;
use crate::types::id::ServerId;
use crate::types::id::{AccountId, EventId, Log, Origin, RoomId, ServerName};
use crate::types::roster::SignedRoster;
use crate::types::server::ServerState;
use crate::wire::membership::{Mark, VoteMessage};
use crate::wire::{DecodeError, wire};

/// The stream of a link that carries a frame. Control has priority and the others share the link.
/// Order is preserved within a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Class {
    /// Small and urgent: `Have`, `Want`, pings.
    Control,
    /// New events.
    Live,
    /// User presence.
    Presence,
    /// Repair of what was missed.
    CatchUp,
}

impl Class {
    /// All classes, the most urgent first.
    pub const ALL: [Self; 4] = [Self::Control, Self::Live, Self::Presence, Self::CatchUp];

    /// Selects this class's element from an array in the order of [`Self::ALL`].
    pub fn of<T>(self, [control, live, presence, catch_up]: [T; 4]) -> T {
        match self {
            Self::Control => control,
            Self::Live => live,
            Self::Presence => presence,
            Self::CatchUp => catch_up,
        }
    }
}

/// The maximum bytes of events in one frame (by [`Event::cost`]), unless a single event is larger.
/// A frame counts only once it has arrived completely. At 64 kbit/s one takes two seconds, so a
/// broken link wastes no more than that.
pub const EVENTS_BYTES_MAX: usize = 16 * 1024;

wire! {
    /// A frame between servers.
    pub enum Frame {
        /// Identifies the sender. Sent once, as the first frame. Servers with different fixed lists refuse to link.
        0 => Hello(Hello),
        /// A heartbeat, sent every 500 ms, less often on a slow link, and every 25 s between sites.
        1 => Ping(Ping),
        /// The response to `Ping`, with the sender's time.
        2 => Pong(Ping),
        /// A hash of everything on the sender's disk. If the receiver's hash differs, it replies with `Vector`.
        3 => Digest(Digest),
        /// How much of each log is on the sender's disk.
        4 => Vector(Haves),
        /// What is new on the sender's disk.
        5 => Have(Haves),
        /// Requests events, or asks the receiver to start pushing a log.
        6 => Want(Want),
        /// Asks the receiver to stop pushing these logs. The other direction is not affected.
        7 => Prune(Logs),
        /// The sender dropped its queue because the receiver was too slow. The receiver must request what it
        /// missed. It asks for pushes again once it has nearly caught up.
        8 => Lagging(Lagging),
        /// The sender is about to stop.
        9 => Leaving(Leaving),
        /// New events.
        /// - Stream: 2
        10 => Events(Events),
        /// Requested events.
        /// - Stream: 4
        11 => Range(Range),
        /// The users connected to the sender.
        /// - Stream: 3
        12 => Presence(PresenceUpdate),
        /// The receiver's disk has less than it acknowledged earlier. It was rolled back, or is a copy.
        13 => RolledBack(RolledBack),
        /// The receiver's log has forked: the sender has different events with the same sequence numbers.
        14 => Forked(Logs),
        /// The sender's client count, and whether it accepts more clients.
        15 => Load(Load),
        /// Ephemeral state that is not in any log: read positions, typing, away status, profiles,
        /// [cursors, read times and signals](#messages-in-gateway-sessions),
        /// [visitors and barriers](../internals/decisions/0028-visitors.md),
        /// [pushes that were sent](../internals/decisions/0026-push.md),
        /// [devices that await approval](../internals/decisions/0031-logins.md), keyed hashes of recent logins and
        /// client addresses, and the sender's TCP addresses and [problems](monitoring.md#problems).
        /// - Stream: 3
        16 => Words(EphemeralBatch),
        /// This event claims a name. Asks the receiver to confirm once it has received the event.
        17 => Settle(Settle),
        /// The response to `Settle`, with the length of the sender's own log at that point.
        18 => Settled(Settled),
        /// A `Pong` with both the wall clock and the agreed
        /// [cluster time](../internals/decisions/0021-cluster-time.md). Replaces `Pong` while either server's time
        /// differs from its wall clock. Since minor version 4.
        19 => TimePong(TimePong),
        /// The signed [roster](../internals/membership.md) on the sender's disk, and whether that disk is healthy.
        /// `Hello` carries it too. It precedes everything that the sender acknowledges after storing it.
        20 => Roster(SignedRoster),
        /// The `Vector` before this frame is the sender's mark for a change of the roster.
        21 => Mark(Mark),
        /// A Paxos request or response about the next roster.
        22 => Vote(VoteMessage),
        /// Changes to the files that the sender holds whole, is receiving or is fetching. A new link gets the list
        /// of all whole files, 1,024 at a time, and asks for each further frame.
        23 => Files(FileClaims),
        /// Whether this link carries the events [between two sites](../internals/broadcast.md#between-sites). Since
        /// minor version 5.
        24 => Carrier(bool),
        /// A `TimePong` with the sender's correction of its clock. Replaces `Pong` while the sender corrects its
        /// clock, or the clocks differ. Since minor version 5.
        25 => OffsetPong(OffsetPong),
        /// Hashes of ranges of the sender's file list, for another site. Sent before the list itself. Since minor
        /// version 5.
        26 => FileRanges(Vec<FileRange>),
        /// The ranges that need no listing. Since minor version 5.
        27 => KnownFileRanges(Vec<FileRange>),
    }
}

/// The minor version of the server-to-server protocol. Unknown frame kinds are skipped, and unknown
/// event kinds are stored and forwarded. The major version is in the ALPN (`chatty-s/1`).
///
/// It is also the newest database format that this program opens, so it increases with every
/// release that adds a feature with stored data or changes the format.
pub const SERVER_MINOR: u16 = 7;

/// From this minor version on a server applies a [`Change`](crate::types::event::Change). An older one
/// stores it and never applies it, so none is sent to it.
pub const CHANGES_FROM: u16 = 3;

/// From this minor version on a server answers a [`Settle`]. An older one skips it, and is not asked.
pub const SETTLES_FROM: u16 = 3;

/// From this minor version on a server reads a [`TimePong`]. An older one always gets a plain `Pong`.
pub const TIME_PONGS_FROM: u16 = 4;

/// From this minor version on a server can have a roster.
pub const ROSTERS_FROM: u16 = 4;

/// From this minor version on a server reads [`FileClaims`].
pub const FILES_FROM: u16 = 4;

/// The first minor version that knows of visitors and confirms the barriers of gateway sessions.
pub const GATEWAYS_FROM: u16 = 4;

/// The first minor version that knows of sites, and corrects its clock.
pub const SITES_FROM: u16 = 5;

/// The files that a server holds whole between two keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FileRange {
    /// The first key.
    pub first: FileKey,
    /// The last key.
    pub last: FileKey,
    /// A hash of all keys.
    pub hash: u64,
}

/// The answer to a ping from a server that may correct its clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OffsetPong {
    /// Its corrected clocks.
    pub time: TimePong,
    /// What it adds to its host's wall clock.
    pub offset_ms: i64,
}

/// Changes to what a server holds of files. The first frames on a link list all whole files.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct FileClaims {
    /// These are whole and synced on the sender's disk.
    pub whole: Vec<FileKey>,
    /// These are no longer whole, because they were deleted or are damaged.
    pub gone: Vec<FileKey>,
    /// A client is uploading these to the sender.
    pub receiving: Vec<FileKey>,
    /// The sender has fetched this many more bytes of each of these.
    pub fetched: Vec<(FileKey, u64)>,
    /// The sender's list of whole files continues when the receiver asks for more.
    pub has_more: bool,
    /// Asks for the next part of the receiver's list.
    pub wants_more: bool,
}

/// The maximum number of keys in one [`FileClaims`]. Longer lists use several frames.
pub const FILE_KEYS_MAX: usize = 1024;

/// Identifies the sender beyond its certificate. The connection's driver reads it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Hello {
    /// The sender's [`SERVER_MINOR`].
    pub minor: u16,
    /// The sender's run.
    pub origin: Origin,
    /// The sender's wall clock, unix milliseconds.
    pub wall_ms: u64,
    /// Where it listens, host:port.
    pub addr: String,
    /// The health of the sender's disk.
    pub standing: DiskHealth,
    /// The settings that must be equal on all servers. Present from minor version 1.
    pub common: Option<SharedConfig>,
    /// The roster on the sender's disk, unless it has a fixed list. Present from [`ROSTERS_FROM`].
    pub roster: Option<SignedRoster>,
    /// Whether the sender admits guests. Absent up to 0.2.0.
    pub admits_guests: Option<bool>,
    /// The other members that are known to have the same roster. Absent up to 0.2.0.
    pub roster_holders: Vec<ServerId>,
}

/// The settings that must be equal on all servers of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SharedConfig {
    /// The servers whose disks count. With other voters, *replicated* means something else.
    pub voters: BTreeSet<ServerName>,
    /// The default retention policy of rooms. If servers differ, the most lenient applies.
    pub retention: Retention,
}

impl Hello {
    /// Decodes the body of a `Hello`. Unlike other frames it may have trailing bytes, because newer
    /// versions append fields.
    ///
    /// # Errors
    /// The known fields are malformed.
    pub fn decode(body: &[u8]) -> Result<Self, DecodeError> {
        let malformed = |_| DecodeError::Malformed(0);
        let (original_fields, rest) = postcard::take_from_bytes(body).map_err(malformed)?;
        let (minor, origin, wall_ms, addr, disk_health) = original_fields;

        // The sender's minor version tells which of the next two fields are present.
        let (common, rest) = match minor {
            0 => (None, rest),
            _ => postcard::take_from_bytes(rest).map_err(malformed)?,
        };
        let (roster, rest) = match minor {
            ..ROSTERS_FROM => (None, &[][..]),
            _ => postcard::take_from_bytes(rest).map_err(malformed)?,
        };

        // Servers up to 0.2.0 don't send the last two.
        let (admits_guests, roster_holders) = postcard::from_bytes(rest).unwrap_or_default();

        Ok(Self {
            minor,
            origin,
            wall_ms,
            addr,
            standing: disk_health,
            common,
            roster,
            admits_guests,
            roster_holders,
        })
    }
}

/// A ping or its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ping {
    /// The pinger's monotonic clock, echoed in the response.
    pub sent_micros: u64,
    /// The sender's max(cluster time, hybrid clock) in milliseconds: what the clock fence compares.
    pub clock_ms: u64,
}

/// The answer to a ping, with the clocks from which the sender's cluster time comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TimePong {
    /// The plain answer.
    pub pong: Ping,
    /// The sender's wall clock, unix milliseconds.
    pub wall_ms: u64,
    /// The time that a majority last agreed on, advanced by the sender's monotonic clock, or 0 if
    /// unknown.
    pub agreed_ms: u64,
}

impl From<Ping> for TimePong {
    /// A plain `Pong` reports the sender's wall clock.
    fn from(pong: Ping) -> Self {
        Self { pong, wall_ms: pong.clock_ms, agreed_ms: 0 }
    }
}

/// An 8-byte hash of everything that the sender holds on disk, including contents. See
/// [`Digest::of`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Digest {
    /// The hash.
    pub hash: u64,
}

impl Digest {
    /// Hashes log prefixes and their chain values, given in log order. Erased events make no
    /// difference, since erasing preserves the chain.
    pub fn of(haves: impl IntoIterator<Item = Have>) -> Self {
        let mut hasher = blake3::Hasher::new();
        for Have { log, upto, chain } in haves {
            hasher.update(&log.origin.to_bytes());
            hasher.update(&log.shard.to_be_bytes());
            hasher.update(&upto.to_be_bytes());
            hasher.update(&chain.to_be_bytes());
        }
        Self { hash: first_eight(&hasher.finalize()) }
    }
}

/// A durable prefix of one log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Have {
    /// The log.
    pub log: Log,
    /// Its first `upto` events are fsynced at the sender.
    pub upto: u64,
    /// The chain at `upto`.
    pub chain: u64,
}

/// Up to [`HAVES_MAX`] durable prefixes. A [`Frame::Vector`] that is full continues in the next.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Haves {
    /// One entry per log.
    pub haves: Vec<Have>,
}

/// The maximum number of entries in one [`Haves`]. Longer lists use several frames.
pub const HAVES_MAX: usize = 8192;

/// A batch of ephemeral events, such as read positions and away status.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct EphemeralBatch {
    /// Up to [`EPHEMERAL_BATCH_MAX`] events.
    pub words: Vec<RawEphemeral>,
}

/// The maximum number of entries in one [`EphemeralBatch`]. Longer lists use several frames.
pub const EPHEMERAL_BATCH_MAX: usize = 1024;

/// An encoded ephemeral event. The `chat` module interprets its number and bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RawEphemeral {
    /// The user that it comes from.
    pub account: AccountId,
    /// Its room, or 0 for none.
    pub room: RoomId,
    /// Its type.
    pub number: u16,
    /// The payload, encoded by `chat`.
    #[serde(with = "serde_bytes")]
    pub what: Vec<u8>,
}

/// A request for events `from..=to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Want {
    /// The log.
    pub log: Log,
    /// The sequence number of the first wanted event.
    pub from: u64,
    /// The sequence number of the last. It is below `from` when nothing is missing yet.
    pub to: u64,
    /// Whether to push the log from now on.
    pub push: Push,
}

/// What a [`Want`] asks for besides the events it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Push {
    /// Nothing.
    Unchanged,
    /// Push new events of the log to me from now on (Plumtree's graft).
    Start,
}

/// A list of logs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Logs {
    /// The logs.
    pub logs: Vec<Log>,
}

/// The empty body of [`Frame::Lagging`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lagging {}

/// The empty body of [`Frame::Leaving`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Leaving {}

/// The first log found to be missing events on a rolled-back disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RolledBack {
    /// The log.
    pub log: Log,
    /// How many of the log's events the disk announced earlier.
    pub announced: u64,
    /// How many of them the disk holds now.
    pub held: u64,
}

/// New events `base ..= base + events.len() - 1` of a log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Events {
    /// The log.
    pub log: Log,
    /// Sequence number of the first.
    pub base: u64,
    /// How many servers relayed them before: 0 from the log's own server.
    pub hops: u8,
    /// The events, in order.
    pub events: Vec<Arc<Event>>,
    /// The hash chain at the last event.
    pub chain: u64,
}

/// Requested events. Like [`Events`], but without a hop count.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Range {
    /// The log.
    pub log: Log,
    /// Sequence number of the first.
    pub base: u64,
    /// The events, in order. Empty if the sender has none of those that were requested.
    pub events: Vec<Arc<Event>>,
    /// The hash chain at the last event, or 0 if there are no events.
    pub chain: u64,
    /// Whether this ends the response to the `Want`. Send another for more.
    pub done: bool,
}

/// Changes to the users attached to the sender. Updates apply in order, and a `full` one replaces
/// all earlier ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PresenceUpdate {
    /// Whether `here` lists everyone or only the changes.
    pub full: bool,
    /// Accounts and the rooms that they now have open on the sender (`None`: attached only).
    pub here: Vec<(AccountId, Option<RoomId>)>,
    /// Entries that no longer apply.
    pub gone: Vec<(AccountId, Option<RoomId>)>,
}

/// Requests a [`Settled`] once the event has been received. It need not be on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settle {
    /// The event.
    pub event: EventId,
}

/// The response to a [`Settle`]. Everything that its sender accepts afterwards takes the event into
/// account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settled {
    /// The event.
    pub event: EventId,
    /// The length of the sender's own log at that point.
    pub own: u64,
}

/// A server's client load, sent with a ping when it has changed, from minor version 2. A server
/// that never sends it takes no part in load balancing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Load {
    /// The number of attached accounts. Several sessions of one account count once.
    pub clients: u32,
    /// What the server can do.
    pub state: ServerState,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hello_is_read_from_every_minor_version() {
        let voters = ["s1", "s2"].map(|name| ServerName::new(name).unwrap()).into();
        let common = SharedConfig { voters, retention: Retention { age_ms: 7, messages: 0 } };
        let mut hello = Hello {
            minor: SERVER_MINOR,
            origin: Origin::new(5),
            wall_ms: 9,
            addr: "s1:7".into(),
            standing: DiskHealth::Lossy,
            common: Some(common),
            roster: None,
            admits_guests: Some(true),
            roster_holders: Vec::new(),
        };
        let mut body = postcard::to_allocvec(&hello).unwrap();
        assert_eq!(Hello::decode(&body), Ok(hello.clone()));
        let cut = Hello::decode(&body[..body.len() - 4]);
        assert_eq!(cut, Err(DecodeError::Malformed(0)));
        body.push(1);
        assert_eq!(Hello::decode(&body), Ok(hello.clone()), "a newer one goes on");

        // Earlier versions had fewer fields.
        hello.admits_guests = None;
        assert_eq!(Hello::decode(&body[..body.len() - 4]), Ok(hello.clone()));
        hello.minor = ROSTERS_FROM - 1;
        let body = postcard::to_allocvec(&hello).unwrap();
        assert_eq!(Hello::decode(&body[..body.len() - 3]), Ok(hello.clone()));
        hello.minor = 0;
        hello.common = None;
        let mut body = postcard::to_allocvec(&hello).unwrap();
        body.truncate(body.len() - 4);
        assert_eq!(Hello::decode(&body), Ok(hello.clone()));
        body.push(1);
        assert_eq!(Hello::decode(&body), Ok(hello));
    }
}

//! A server's identity, timeouts and limits, with their units and defaults. The caller builds a
//! [`Config`] at startup. Both this crate and the chat layer above it read the values.
//!
//! Many values tune the broadcast, which `docs/internals/broadcast.md` explains. Its terms are:
//!
//! - A *link* is a connection to another server, which is called a *peer*.
//! - A *feed* is a peer that *pushes* a log to this server: it forwards each new event without
//!   being asked. The server *prunes* a feed that it doesn't need by telling it to stop, and
//!   *grafts* a peer by asking it to push again.
//! - A `Have` frame announces what is on a server's disk, and a `Want` frame requests missing
//!   events.
//! - A *digest* is a hash of all that a server holds. Peers compare digests to notice differences.
//!
//! In the limits for clients, an *entry* or *line* is an item of a room's timeline, such as a
//! message. A request that is rejected *as busy* may be retried later.

mod members;

use std::time::Duration;

use chatty_protocol::types::event::Retention;
use chatty_protocol::types::id::{ClusterId, Generation, Origin, ServerId, ServerName};
use chatty_protocol::types::server::ServerAddr;
use chatty_protocol::types::token::TokenKey;
use chatty_protocol::wire::frame::SharedConfig;

pub use chatty_protocol::types::roster::VOTERS_MAX;
pub(crate) use members::reached_by_majority;
pub use members::{LinkKind, Members};

/// How many feeds a server keeps for each log. It prunes the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Feeds {
    /// Never prune: eager reliable broadcast (Cachin, Guerraoui, Rodrigues, algorithm 3.3).
    All,
    /// Keep this many feeds. With one, the feeds form a tree. With two, each server also has a
    /// spare.
    Some(std::num::NonZeroU8),
}

impl Feeds {
    /// Two feeds, so that one is a spare. With three servers, nothing is ever pruned. With N
    /// servers, the spare makes up for a stuck feed at the cost of N-1 extra copies of each event.
    pub const DEFAULT: Self = Self::Some(std::num::NonZeroU8::MIN.saturating_add(1));

    /// The maximum number of feeds, or `usize::MAX` if there is no limit.
    pub fn max(self) -> usize {
        match self {
            Self::All => usize::MAX,
            Self::Some(count) => usize::from(count.get()),
        }
    }
}

/// A server's assumptions about its peers and links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Mesh {
    /// Who pushes each log initially.
    pub start: InitialPush,
    /// Whether links can lose frames.
    pub links: LinkReliability,
}

/// Who pushes a log to whom before any pruning or grafting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub enum InitialPush {
    /// Every server pushes to every other, and receivers prune the surplus. This needs no knowledge
    /// of the topology. But the first two events of each log flood all links before any feed is
    /// pruned.
    #[default]
    Flooded,
    /// The server that writes a log pushes it to all others. Any further feeds are chosen by the
    /// order of the server list. This assumes that all servers are linked. Where a link is missing,
    /// a `Have` reveals the missing events, and another server is asked to push.
    Pruned,
}

/// The delivery guarantee of links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub enum LinkReliability {
    /// Frames arrive in order or the link goes down, as with QUIC.
    #[default]
    Reliable,
    /// Frames are lost silently and links never go down, as with bare datagrams. This needs the
    /// `models` feature, and no released program has such links.
    ///
    /// Every frame is accompanied by a `Have` for everything held. A standalone `Have` is sent:
    ///
    /// - after [`Timing::have_tick`], if there is something new to announce
    /// - immediately, to a peer that lacks what was announced [`Timing::want_retry_min`] ago
    /// - every [`Timing::ping_period`], to a peer that has not confirmed the announcement for
    ///   [`Timing::suspect_after`]
    #[cfg(any(test, feature = "models"))]
    Lossy,
}

/// This server's identity, fixed for one run.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerIdentity {
    /// The cluster.
    pub cluster: ClusterId,
    /// The server's name in the configuration.
    pub slot: ServerName,
    /// The generation of the server's certificate. A certificate that is reissued for the same name
    /// has a higher one.
    pub generation: Generation,
    /// The ID of the server's disk.
    pub server: ServerId,
    /// This run's ID. It is new at every process start, and is persisted before the server links
    /// with a peer.
    pub origin: Origin,
    /// The ID of the previous run on this disk, and how many events of its log the disk holds.
    /// `None` in the first run.
    pub prev: Option<(Origin, u64)>,
    /// The server's address, as `host:port`.
    pub addr: String,
}

/// Settings that are fixed while a server runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    /// This server.
    pub me: ServerIdentity,
    /// The fixed list of servers, including this one. A stored roster replaces it, so query the
    /// servers through [`Members`].
    pub servers: Vec<ServerAddr>,
    /// The cluster's key for session tokens.
    pub token_key: TokenKey,
    /// How many links push each log to this server.
    pub feeds: Feeds,
    /// Assumptions about peers and links.
    pub mesh: Mesh,
    /// Timeouts and intervals.
    pub timing: Timing,
    /// Resource limits.
    pub limits: Limits,
    /// How long rooms without a policy of their own keep their messages.
    pub retention: Retention,
}

impl Config {
    /// The members according to the fixed list in `servers`, whether or not a roster has replaced
    /// it.
    pub fn members(&self) -> Members {
        Members::fixed(self.me.slot.clone(), self.servers.clone())
    }

    /// The settings that must be equal on all servers.
    pub fn common(&self) -> SharedConfig {
        SharedConfig {
            voters: self.members().voters().cloned().collect(),
            retention: self.retention,
        }
    }
}

/// Timeouts and intervals. All except `max_skew_ms` are measured by the monotonic clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timing {
    /// How long a `Have` is delayed, so that it can announce several writes at once. In the second
    /// half of that time, it leaves early if another frame goes to the same peer. With the default
    /// of 100 ms and 50 servers, each server sends up to 490 of these frames a second.
    pub have_tick: Duration,
    /// How long a `Have` is delayed if it goes to the server that writes the log. That server's
    /// clients wait for this acknowledgement, so by default it is sent immediately.
    pub ack_tick: Duration,
    /// How long to wait before requesting an event that was announced but not pushed. The default
    /// of 50 ms suits a LAN. On a WAN, twice the 99th percentile of the round trip is suitable.
    /// Requesting at once would cause duplicates whenever a push is slightly late. The name comes
    /// from the `IHAVE` message of the Plumtree protocol.
    pub ihave_timeout: Duration,
    /// How long to wait before requesting missing events, when a later event of their log was
    /// pushed. The default of 20 ms suits a LAN.
    pub gap_delay: Duration,
    /// How long to wait for the response to a `Want` before asking another peer. The wait doubles
    /// with each retry, with jitter.
    pub want_retry_min: Duration,
    /// The longest wait between retries of a `Want`. Retries continue as long as a linked peer has
    /// the events.
    pub want_retry_max: Duration,
    /// How often to compare digests with a random link.
    pub digest_period: Duration,
    /// How often to ping every link.
    pub ping_period: Duration,
    /// How long a link may be silent before it is *suspect*: the server stops waiting for that
    /// peer, but keeps the link open.
    pub suspect_after: Duration,
    /// How long a link may be silent before it is closed.
    pub down_after: Duration,
    /// How long a peer has to answer a ping after the kernel has reported that its port is closed.
    pub probe_timeout: Duration,
    /// How long users still appear online after their connection is lost.
    pub grace: Duration,
    /// How far the servers' clocks may differ, in milliseconds. A timestamp that is further ahead
    /// doesn't advance this server's clock. A server whose clock is more than half this far from
    /// the voters' median rejects writes. Once all servers correct their clocks, both limits are 30
    /// minutes instead (see `node/clock.rs`).
    pub max_skew_ms: u64,
    /// How long to wait for replication before acknowledging a message as merely stored.
    pub ack_timeout: Duration,
    /// How long a client's attach waits for this server to fetch the events that the client has
    /// seen at another server.
    pub attach_wait: Duration,
    /// A surplus feed is pruned when it delivers a second duplicate event within this time.
    pub prune_window: Duration,
    /// The minimum interval between prunes of one link for one log.
    pub prune_period: Duration,
    /// The minimum interval between updates of a session's token.
    pub token_period: Duration,
    /// How often to look for expired messages, and to advance the retention cutoff (the *floor*).
    pub floor_period: Duration,
    /// How long read markers stay in memory before they are written to a log. Until then all
    /// servers know them, and each saves a local copy every few seconds.
    ///
    /// The default of half an hour is a compromise. With a longer wait, those copies are larger,
    /// and a backup lacks more. A shorter one uses more disk space: if 200 users read 20 rooms for
    /// an hour a day, the default already causes up to 3 million writes a year. Each takes about 60
    /// bytes, which makes 175 MB on every disk. Ten hours a day cost ten times as much.
    pub marks_wait: Duration,
    /// How long a client must have been attached before it may be asked to move to a less loaded
    /// server. Zero disables rebalancing. The default is two minutes, so that a client that just
    /// had to move is not moved again.
    pub settled: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        let ms = Duration::from_millis;
        Self {
            have_tick: ms(100),
            ack_tick: ms(0),
            ihave_timeout: ms(50),
            gap_delay: ms(20),
            want_retry_min: ms(100),
            want_retry_max: ms(2000),
            digest_period: ms(5000),
            ping_period: ms(500),
            suspect_after: ms(2000),
            down_after: ms(5000),
            probe_timeout: ms(250),
            grace: ms(30_000),
            max_skew_ms: 2000,
            ack_timeout: ms(2000),
            attach_wait: ms(2000),
            prune_window: ms(10_000),
            prune_period: ms(1000),
            token_period: ms(1000),
            floor_period: ms(3_600_000),
            marks_wait: ms(1_800_000),
            settled: ms(120_000),
        }
    }
}

/// Resource limits, and what happens when each is reached.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Limits {
    /// The maximum number of out-of-order events buffered per log. Beyond that, new ones are
    /// dropped and requested later.
    pub buffer_events: usize,
    /// The maximum bytes of out-of-order events buffered per log.
    pub buffer_bytes: usize,
    /// The maximum bytes of out-of-order events buffered for all logs together.
    pub buffers_bytes: usize,
    /// How many of each log's newest events are cached for peers. Older ones are read from disk.
    pub tail_events: usize,
    /// The maximum bytes of events cached for peers, for all logs together. Beyond that, the log
    /// that has been idle longest is evicted first.
    pub tails_bytes: usize,
    /// The maximum bytes of pushed events queued for one link. Beyond that, the queue is dropped
    /// and the peer requests what it missed.
    pub live_queue_bytes: usize,
    /// The maximum bytes queued for one client. Beyond that, entries are dropped and the client
    /// refetches the room.
    pub session_queue_bytes: usize,
    /// The maximum number of a client's requests queued behind a disk read. Beyond that, they are
    /// rejected as busy.
    pub session_requests: usize,
    /// The maximum bytes of one client's queued requests. A request that is too long for its kind
    /// is rejected as invalid before it is queued.
    pub session_request_bytes: usize,
    /// The maximum bytes of queued requests for all clients together. Beyond that, each client may
    /// queue one request, and more are rejected as busy.
    pub requests_bytes: usize,
    /// The maximum bytes of unread responses for all clients together. Beyond that, the client that
    /// has been stalled longest is disconnected.
    pub answers_bytes: usize,
    /// How far a client may fall behind in reading its entries, in bytes. What counts is all that
    /// the server has delivered to any client since this client's oldest unread entry, with each
    /// entry counted once. Beyond that, this client is disconnected.
    pub lines_bytes: usize,
    /// The maximum bytes of events not yet on disk. Beyond that, sends are rejected as busy, and
    /// events from peers are dropped and requested later.
    pub unsaved_bytes: usize,
    /// The maximum bytes sent in response to one `Want`.
    pub range_window_bytes: usize,
    /// How many recent entries are cached for reconnecting clients.
    pub recent_lines: usize,
    /// The maximum number of events scanned to find what a reconnecting client has missed. A client
    /// that missed more, or more bytes than fit in its queue, refetches its rooms.
    pub since_scan: usize,
    /// How many recent message ids are cached to detect duplicates. Older ones may have to be
    /// looked up on disk.
    pub recent_mids: usize,
    /// The maximum number of events that a server may lack and still accept clients.
    pub attach_lag: usize,
    /// How many messages one account may send to one server, both per second and in one burst.
    /// Other requests count too, weighted by their cost. Beyond that, requests are rejected as
    /// busy, with a retry delay.
    pub session_rate: u32,
    /// How many guest accounts may be created per second.
    pub guest_rate: u32,
    /// How many guest accounts may be created in one burst. Beyond that, clients without an account
    /// are rejected as busy.
    pub guest_burst: u32,
    /// The maximum number of accounts. Beyond that, clients without one are rejected. Each
    /// permanently takes about 300 bytes of memory on every server.
    pub accounts: usize,
    /// The maximum number of rooms. Each takes about 500 bytes of memory on every server, or up to
    /// 2 KiB with its topic.
    pub rooms: usize,
    /// The maximum number of rooms that one account may create.
    pub rooms_founded: usize,
    /// The maximum number of direct conversations. Each permanently takes about 500 bytes of memory
    /// on every server.
    pub conversations: usize,
    /// The maximum number of direct conversations that one account may start during one run of a
    /// server. The stored data does not record who started a conversation.
    pub conversations_each: usize,
    /// How many list items (of rooms, users or status) all clients together may request, both per
    /// second and in one burst. Beyond that, list requests are rejected as busy.
    pub list_rate: u32,
    /// How many messages one room accepts on one server, both per second and in one burst.
    pub room_rate: u32,
    /// The maximum number of attached clients. Beyond that, they are rejected as busy.
    pub sessions: usize,
    /// The maximum number of unread direct messages per sender that are delivered at attach.
    /// Together they must fit in the client's queue. The client is notified if there are more.
    pub waiting_lines: usize,
    /// The maximum number of timeline entries scanned to find a user's unread messages, across all
    /// conversations.
    pub waiting_scan: usize,
    /// The maximum size of a file. 0 turns attachments off.
    pub file_bytes: u64,
    /// The maximum total size of one account's files.
    pub account_file_bytes: u64,
    /// The maximum total size of all files in the chat.
    pub cluster_file_bytes: u64,
    /// The minimum number of characters in a new password.
    pub password_chars: usize,
}

/// The memory that the default limits assume: 2 GiB.
const ASSUMED_MEMORY_BYTES: u64 = 2 << 30;

impl Limits {
    /// Fits the queues and caches to a machine with `bytes` of memory, by scaling their default
    /// limits down in proportion. A limit that is already lower stays as it is.
    #[must_use]
    pub fn within_memory(mut self, bytes: u64) -> Self {
        if bytes >= ASSUMED_MEMORY_BYTES {
            return self;
        }

        let defaults = Self::default();
        // Every queue and cache keeps room for the largest thing that passes through it, with a
        // margin. That is the response to a `Want`.
        let minimum = defaults.range_window_bytes * 2;
        let scalable = [
            (&mut self.buffer_bytes, defaults.buffer_bytes),
            (&mut self.buffers_bytes, defaults.buffers_bytes),
            (&mut self.tails_bytes, defaults.tails_bytes),
            (&mut self.live_queue_bytes, defaults.live_queue_bytes),
            (&mut self.requests_bytes, defaults.requests_bytes),
            (&mut self.answers_bytes, defaults.answers_bytes),
            (&mut self.lines_bytes, defaults.lines_bytes),
            (&mut self.unsaved_bytes, defaults.unsaved_bytes),
        ];

        for (limit, default) in scalable {
            let scaled =
                usize::try_from(default as u64 * bytes / ASSUMED_MEMORY_BYTES).unwrap_or(default);
            *limit = scaled.max(minimum).min(*limit);
        }
        self
    }
}

impl Default for Limits {
    fn default() -> Self {
        const MIB: usize = 1024 * 1024;
        Self {
            buffer_events: 1024,
            buffer_bytes: 4 * MIB,
            buffers_bytes: 64 * MIB,
            tail_events: 4096,
            tails_bytes: 32 * MIB,
            live_queue_bytes: 8 * MIB,
            session_queue_bytes: MIB,
            session_requests: 1024,
            session_request_bytes: MIB,
            requests_bytes: 256 * MIB,
            answers_bytes: 512 * MIB,
            lines_bytes: 256 * MIB,
            unsaved_bytes: 64 * MIB,
            range_window_bytes: MIB,
            recent_lines: 16_384,
            since_scan: 10_000,
            recent_mids: 16_384,
            attach_lag: 10_000,
            session_rate: 1000,
            guest_rate: 100,
            guest_burst: 2000,
            accounts: 1_000_000,
            rooms: 100_000,
            rooms_founded: 1000,
            conversations: 1_000_000,
            conversations_each: 10_000,
            list_rate: 1_000_000,
            room_rate: 10_000,
            sessions: 20_000,
            waiting_lines: 1000,
            waiting_scan: 100_000,
            file_bytes: 100_000_000,
            account_file_bytes: 5_000_000_000,
            cluster_file_bytes: 50_000_000_000,
            password_chars: chatty_protocol::types::secret::PASSWORD_CHARS_MIN,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kit::{config, nth_name};

    #[test]
    fn a_majority_is_more_than_half_of_at_most_seven_voters() {
        let majorities: Vec<usize> = (1..=9u8)
            .map(|servers| {
                let members = config(1, servers).members();
                let voters: Vec<&ServerName> = members.voters().collect();
                let names: Vec<ServerName> = (1..=servers.min(7)).map(nth_name).collect();
                assert_eq!(voters, names.iter().collect::<Vec<_>>());
                members.majority()
            })
            .collect();
        assert_eq!(majorities, [1, 2, 2, 3, 3, 4, 4, 4, 4]);
    }

    #[test]
    fn queues_shrink_with_the_memory_and_together_leave_room_for_the_rest() {
        let total = |limits: Limits| {
            limits.buffers_bytes
                + limits.tails_bytes
                + limits.requests_bytes
                + limits.answers_bytes
                + limits.lines_bytes
                + limits.unsaved_bytes
        };
        assert_eq!(total(Limits::default().within_memory(192 << 20)), 111 << 20);
        assert_eq!(Limits::default().within_memory(u64::MAX), Limits::default());
        let already_low = Limits { unsaved_bytes: 4096, ..Limits::default() };
        assert_eq!(already_low.within_memory(192 << 20).unsaved_bytes, 4096);
    }

    #[test]
    fn server_knows_its_index() {
        assert_eq!([1, 2, 5].map(|n| config(n, 5).members().index()), [0, 1, 4]);
    }

    #[test]
    fn a_log_has_two_feeds_unless_told_otherwise() {
        assert_eq!(Feeds::DEFAULT.max(), 2);
        assert_eq!(Feeds::Some(std::num::NonZeroU8::MIN).max(), 1);
        assert_eq!(Feeds::All.max(), usize::MAX);
        let limits = Limits::default();
        assert_eq!((limits.buffer_bytes, limits.buffers_bytes), (4_194_304, 67_108_864));
        assert_eq!((limits.live_queue_bytes, limits.unsaved_bytes), (8_388_608, 67_108_864));
    }
}

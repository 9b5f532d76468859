//! All server parameters and limits, with their units, defaults and rationale.
//!
//! Many of them tune the broadcast, which `docs/internals/broadcast.md` explains. A *feed* is a
//! peer that pushes a log to this server, which *prunes* the feeds that it doesn't need. A `Have`
//! frame announces what is on a server's disk, and a `Want` frame requests missing events.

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

/// How many links may go on pushing a log to a server before it prunes the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Feeds {
    /// Never prune: eager reliable broadcast (Cachin, Guerraoui, Rodrigues, algorithm 3.3).
    All,
    /// Keep this many feeds. With one, the feeds form a tree. With two, each server also has a
    /// spare.
    Some(std::num::NonZeroU8),
}

impl Feeds {
    /// One spare feed. With three servers this never prunes. With more, it masks a stuck feed at
    /// the cost of N-1 extra sends.
    pub const DEFAULT: Self = Self::Some(std::num::NonZeroU8::MIN.saturating_add(1));

    /// The limit as a number.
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
    /// Every server pushes to every other, and receivers prune the surplus. Needs no knowledge of
    /// the topology, and costs up to two floods per log.
    #[default]
    Flooded,
    /// The log's own server pushes, plus one spare for each additional feed, chosen by
    /// configuration order. Assumes a full mesh. Where a link is missing, `Have` and `Want` detect
    /// it and ask another server to push.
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
    /// - after [`Timing::have_tick`], if it has news
    /// - immediately, to a peer that lacks what was announced [`Timing::want_retry_min`] ago
    /// - every [`Timing::ping_period`], to a peer that has not confirmed it for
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
    /// The generation of the certificate for that name.
    pub generation: Generation,
    /// The id of its disk.
    pub server: ServerId,
    /// This run's id. It is new at every process start and is persisted before the first `Hello`.
    pub origin: Origin,
    /// The previous run on this disk, and how much of its log the disk holds.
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
    /// The members of the fixed list.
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

/// Timeouts and intervals. All except the skew are measured by the monotonic clock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timing {
    /// How long a `Have` announcement is delayed for batching. In the second half of that time it
    /// is piggybacked on any other frame. With the default of 100 ms and 50 servers, each sends 490
    /// of these frames a second.
    pub have_tick: Duration,
    /// How long a `Have` to the log's own server is delayed. That server's clients wait for this
    /// acknowledgement, so by default it is sent immediately.
    pub ack_tick: Duration,
    /// How long to wait before requesting an event that was announced but not pushed: 50 ms on a
    /// LAN, and twice the 99th percentile of the round trip on a WAN. Requesting at once would
    /// cause duplicates whenever frames are slightly late (as in Riak's trees).
    pub ihave_timeout: Duration,
    /// How long to wait before requesting the events missing before a pushed one: 20 ms on a LAN.
    pub gap_delay: Duration,
    /// How long to wait for a response before asking another link. The wait doubles, with jitter.
    pub want_retry_min: Duration,
    /// The longest that the doubled wait becomes. Retries continue as long as a live link has the
    /// events.
    pub want_retry_max: Duration,
    /// How often to compare digests with a random link.
    pub digest_period: Duration,
    /// How often to ping every link.
    pub ping_period: Duration,
    /// How long a link may be silent before nothing waits for it any more.
    pub suspect_after: Duration,
    /// How long a link may be silent before it is closed.
    pub down_after: Duration,
    /// The ping timeout after the kernel reports that the peer is dead.
    pub probe_timeout: Duration,
    /// How long users still appear online after their connection is lost.
    pub grace: Duration,
    /// The maximum clock skew that is followed, in milliseconds. A server half this far from the
    /// median rejects writes.
    pub max_skew_ms: u64,
    /// How long to wait for replication before acknowledging a message as merely stored.
    pub ack_timeout: Duration,
    /// How long an attach waits for what the client has seen at another server.
    pub attach_wait: Duration,
    /// A surplus feed is pruned at its second duplicate within this time.
    pub prune_window: Duration,
    /// The minimum interval between prunes of one link for one log.
    pub prune_period: Duration,
    /// A session gets a newer token at most this often.
    pub token_period: Duration,
    /// How often to look for expired messages.
    pub floor_period: Duration,
    /// How long read markers stay in memory before they are persisted. Until then all servers know
    /// them, and they are lost only if all servers die at once. The default is half an hour, so
    /// that a power cut marks little as unread again. If 200 users read 20 rooms for an hour a day,
    /// that is up to 3 million writes a year, each leaving about 60 bytes: 175 MB on every disk.
    /// Ten hours a day cost ten times as much.
    pub marks_wait: Duration,
    /// How long after attaching a client may be asked to move to a less loaded server. Zero
    /// disables rebalancing. The default is two minutes, so that a client that just had to move is
    /// not moved again.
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
    /// The maximum size of these caches for all logs together, in bytes. Beyond that, the log that
    /// has been idle longest is evicted first.
    pub tails_bytes: usize,
    /// The maximum bytes of live frames queued for one link. Beyond that, the queue is dropped and
    /// the peer requests what it missed.
    pub live_queue_bytes: usize,
    /// The maximum bytes queued for one client. Beyond that, entries are dropped and the client
    /// refetches the room.
    pub session_queue_bytes: usize,
    /// The maximum number of a client's requests queued behind a disk read. Beyond that, they are
    /// rejected as busy.
    pub session_requests: usize,
    /// The maximum size of these requests in bytes. A request that is too long for its kind is
    /// rejected as invalid before it is queued.
    pub session_request_bytes: usize,
    /// The maximum bytes of queued requests for all clients together. Beyond that, each client may
    /// queue one request, and more are rejected as busy.
    pub requests_bytes: usize,
    /// The maximum bytes of unread responses for all clients together. Beyond that, the client that
    /// has been stalled longest is disconnected.
    pub answers_bytes: usize,
    /// The maximum bytes of entries delivered since the oldest one that a client has not read,
    /// counting each entry once. Beyond that, this client is disconnected.
    pub lines_bytes: usize,
    /// The maximum bytes of events not yet on disk. Beyond that, sends are rejected as busy, and
    /// events from peers are dropped and requested later.
    pub unsaved_bytes: usize,
    /// The maximum bytes sent in response to one `Want`.
    pub range_window_bytes: usize,
    /// How many recent entries are cached for reconnecting clients.
    pub recent_lines: usize,
    /// A client that missed more events than this, or more bytes than fit in its queue, refetches
    /// its rooms.
    pub since_scan: usize,
    /// How many recent message ids are cached to detect duplicates. Older ones may have to be looked
    /// up on disk.
    pub recent_mids: usize,
    /// A server that lacks more events than this attaches no clients.
    pub attach_lag: usize,
    /// The rate and burst limit, in messages per second, for one account on one server. Other
    /// requests are weighted by their cost. Beyond that, requests are rejected as busy, with a
    /// retry delay.
    pub session_rate: u32,
    /// How many guest accounts may be created per second.
    pub guest_rate: u32,
    /// The burst limit for guest accounts. Beyond that, clients without an account are rejected as
    /// busy.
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
    /// The rate and burst limit, in entries per second, for lists (rooms, who, status) of all
    /// clients together. Beyond that, list requests are rejected as busy.
    pub list_rate: u32,
    /// The rate and burst limit, in messages per second, for one room on one server.
    pub room_rate: u32,
    /// The maximum number of attached clients. Beyond that, they are rejected as busy.
    pub sessions: usize,
    /// The maximum number of unread direct messages per sender that are delivered at attach.
    /// Together they must fit in the client's queue. The client is notified if there are more.
    pub waiting_lines: usize,
    /// The maximum number of timeline entries scanned for those messages, across all conversations.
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

/// The memory that the default limits assume, in bytes.
const FULL_MEMORY: u64 = 2 << 30;

impl Limits {
    /// Fits the queues and caches to a machine with this much memory, by scaling their default
    /// limits down in proportion. It never raises a limit.
    #[must_use]
    pub fn within_memory(mut self, bytes: u64) -> Self {
        if bytes >= FULL_MEMORY {
            return self;
        }

        let defaults = Self::default();
        // Every queue and cache keeps room for the largest thing that passes through it.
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
            let scaled = usize::try_from(default as u64 * bytes / FULL_MEMORY).unwrap_or(default);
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
        let own = Limits { unsaved_bytes: 4096, ..Limits::default() };
        assert_eq!(own.within_memory(192 << 20).unsaved_bytes, 4096);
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

//! Client configuration and timeouts.

use std::time::Duration;

use crate::wire::session::{Direct, ServerAddr};

use super::journal::Journal;

/// Which servers a client attaches to.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum Roam {
    /// Any server. Rendezvous hashing spreads accounts across servers.
    #[default]
    Anywhere,
    /// This address first, then any.
    First(String),
    /// Only this address, for when the responses must come from that server.
    Only(String),
}

/// Settings that are fixed for the lifetime of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The initial servers. Every `Welcome` updates the list.
    pub servers: Vec<ServerAddr>,
    /// Initial addresses whose server names are unknown.
    pub seeds: Vec<String>,
    /// Which of them to attach to.
    pub roam: Roam,
    /// The token saved from the last session. An empty token creates a guest account.
    pub token: Vec<u8>,
    /// The name to use. `None` keeps the account's name.
    pub nick: Option<String>,
    /// Whether this program shows direct messages.
    pub direct: Direct,
    /// How many entries per room are remembered for deduplication even when the cursor covers them,
    /// so that a message resent at another server is delivered once. The default of 1024 lasts five
    /// seconds at 200 messages a second, twice a sender's longest failover.
    pub remembered: usize,
    /// The unsent messages of an earlier client, possibly none. With a journal, every outgoing
    /// message is persisted. `None` disables persistence.
    pub journal: Option<Journal>,
    /// Timeouts and intervals.
    pub timing: Timing,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            servers: Vec::new(),
            seeds: Vec::new(),
            roam: Roam::Anywhere,
            token: Vec::new(),
            nick: None,
            direct: Direct::Ignore,
            remembered: 1024,
            journal: None,
            timing: Timing::default(),
        }
    }
}

/// A client's timeouts and intervals, measured by the monotonic clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timing {
    /// If a dial has not succeeded after this long, the next server is dialled in parallel. The
    /// default is one second, because a silent server must not cost more than the three seconds
    /// allowed for a failover.
    pub beside: Duration,
    /// The dial timeout. The default is ten seconds: a handshake takes two round trips, and a
    /// server is slow when thousands of clients dial it at once.
    pub dial: Duration,
    /// The attach timeout. A server may wait two seconds for events that the client has seen
    /// elsewhere. The timeout grows after an attach has timed out.
    pub attach: Duration,
    /// How long a server may be silent before it is sent a ping.
    pub ping: Duration,
    /// How long a server may be silent before the client fails over.
    pub silence: Duration,
    /// The ping timeout (at least two round trips) after a hint that the server's process is gone.
    /// With the default of 60 ms and a canary every 120 ms, a killed server is abandoned within 200
    /// ms.
    pub probe: Duration,
    /// After such a hint, the timeout for a handshake, or for a ping during an attach. The default
    /// of 250 ms is a round trip around the world, since none has been measured yet.
    pub hinted: Duration,
    /// The initial backoff before a failed server is dialled again. It doubles, with jitter.
    pub backoff_min: Duration,
    /// The maximum backoff.
    pub backoff_max: Duration,
    /// The request timeout, including failovers.
    pub patience: Duration,
    /// The timeout for a detach request.
    pub detach_wait: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        let ms = Duration::from_millis;
        Self {
            beside: ms(1000),
            dial: ms(10_000),
            attach: ms(2500),
            ping: ms(500),
            silence: ms(2000),
            probe: ms(60),
            hinted: ms(250),
            backoff_min: ms(100),
            backoff_max: ms(5000),
            patience: ms(10_000),
            detach_wait: ms(500),
        }
    }
}

//! The settings of a [`Client`](super::Client): its servers, its identity and its timeouts.
//!
//! A client reaches a server in two steps. It *dials*, which opens a connection, and then it
//! *attaches*, which starts a session. The server answers the attach with a `Welcome`. When the
//! client loses its server, it *fails over*: it repeats both steps with another server.

use std::time::Duration;

use crate::wire::session::{Direct, ServerAddr};

use super::journal::Journal;

/// Which servers a client attaches to.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum Roam {
    /// Any server. Each account tries the servers in its own order, which spreads the load.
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
    /// The servers that are known at the start. The client learns of others from each `Welcome`.
    pub servers: Vec<ServerAddr>,
    /// More addresses to dial at the start, for which the name of the server is not known.
    pub seeds: Vec<String>,
    /// Whether the client prefers one address, or is limited to it.
    pub roam: Roam,
    /// The token saved from the last session. An empty token creates a guest account.
    pub token: Vec<u8>,
    /// The nickname to ask for. `None` keeps the account's name.
    pub nick: Option<String>,
    /// Whether this program shows direct messages.
    pub direct: Direct,
    /// How many of each room's latest timeline entries the client remembers at least, to recognise
    /// duplicates. The cursor is not enough for that, because a message that its sender resends
    /// after a failover can become a second event. The default of 1024 lasts five seconds at 200
    /// messages a second, which is twice as long as a sender's longest failover.
    pub remembered: usize,
    /// The unreplicated messages that an earlier client left on disk, which this client will send.
    /// Any journal, even an empty one, also makes this client persist its own outgoing messages.
    /// `None` disables persistence.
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
    /// How long a dial may take before the client also dials the next server, in parallel. The
    /// default is one second, because a silent server must not cost more than the three seconds
    /// allowed for a failover.
    pub beside: Duration,
    /// The dial timeout. The default is ten seconds: a handshake takes two round trips, and a
    /// server is slow when thousands of clients dial it at once.
    pub dial: Duration,
    /// The initial attach timeout. It must allow for the two seconds that a server may wait for
    /// events which the client has seen elsewhere. It grows after an attach has timed out.
    pub attach: Duration,
    /// How long a server may be silent before it is sent a ping.
    pub ping: Duration,
    /// How long a server may be silent before the client fails over.
    pub silence: Duration,
    /// How long an attached server has to answer a ping after an
    /// [`Input::Hint`](super::Input::Hint), which reports that its port seems to be closed. The
    /// server always gets at least two round trips.
    ///
    /// The default is 60 ms. An idle driver provokes such a hint by sending a packet every 110 ms,
    /// so the client leaves a killed server within 200 ms.
    pub probe: Duration,
    /// Like `probe`, for a server that the client is still dialling or attaching to: how long it
    /// has to complete the handshake or to answer a ping. No round trip has been measured yet, so
    /// the default of 250 ms allows for one around the world.
    pub hinted: Duration,
    /// The initial backoff, which is the delay before a failed server is dialled again. The backoff
    /// doubles with each failure, and has random jitter.
    pub backoff_min: Duration,
    /// The maximum backoff.
    pub backoff_max: Duration,
    /// How long a request may stay unanswered, including the time spent on failovers.
    pub patience: Duration,
    /// How long the client waits for the server to confirm the end of the session.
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

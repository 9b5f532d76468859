//! Passes a `status` or `verify` query on to a server that the caller can't reach, for example
//! because that server is behind NAT.
//!
//! This server must have a link to the target. It connects to the target as a client, from its own
//! listening socket to the link's address, so the packets pass a NAT as those of the link do. It
//! then copies the target's responses to the caller unchanged.
//!
//! These queries need no account, and the link may be metered, so relaying is rate limited.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::id::{RequestId, ServerName};
use chatty_core::session::{Code, Item, Plain, Refused, Request, Status};
use chatty_net::{Endpoint, Fingerprint, SendStream, Trust};
use chatty_runtime::links::Gates;
use chatty_runtime::transport::encode::encode;
use serde::{Deserialize, Serialize};

/// How long the target has to complete the handshake.
const DIAL_LIMIT: Duration = Duration::from_secs(15);
/// The rate limit is a token bucket of this size. Each query takes one token.
const TOKENS_MAX: u32 = 200;
/// The time in which the bucket regains one token.
const REFILL_INTERVAL: Duration = Duration::from_secs(30);
/// The ID of the only request that is sent on a connection to the target.
const REQUEST_ID: RequestId = RequestId(1);

/// The client requests that can be relayed.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Query {
    Status,
    Verify,
}

/// Relays queries. Clones share one rate limit, which covers all callers and targets.
#[derive(Clone)]
pub(crate) struct Relay {
    /// This server's listening socket.
    endpoint: Endpoint,
    /// The state of the link to each peer, which includes the peer's address.
    gates: Gates,
    /// When the token bucket will be full again. A time in the past means that it is full.
    full_at: Arc<Mutex<Instant>>,
}

impl Relay {
    pub(crate) fn new(endpoint: Endpoint, gates: Gates) -> Self {
        Self { endpoint, gates, full_at: Arc::new(Mutex::new(Instant::now())) }
    }

    /// Sends a query to `server`, and writes its responses to `caller` until either side closes. If
    /// that fails, the caller gets a refusal in the same format instead. `authority` is the
    /// fingerprint of the cluster's certificate authority, by which `server` is verified.
    pub(super) async fn forward(
        &self,
        authority: Fingerprint,
        server: &ServerName,
        query: Query,
        is_short: bool,
        caller: &mut SendStream,
    ) {
        let Err(error) = self.try_forward(authority, server, query, is_short, caller).await else {
            return;
        };
        let refused = Refused {
            request: REQUEST_ID,
            code: Code::NotReady,
            reason: error.to_string(),
            retry_ms: 0,
        };

        // The caller may be gone.
        let _ = caller.write_all(&encode(&Item::Refused(refused)).unwrap_or_default()).await;
    }

    /// Takes a token from the bucket. Returns `false` if the bucket is empty.
    fn take_token(&self) -> bool {
        let mut full_at = self.full_at.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();

        // Each missing token puts `full_at` one interval further into the future.
        let is_empty = *full_at >= now + REFILL_INTERVAL * TOKENS_MAX;
        if is_empty {
            return false;
        }
        *full_at = now.max(*full_at) + REFILL_INTERVAL;
        true
    }

    /// Does the work of [`Self::forward`], but returns a failure instead of sending a refusal.
    async fn try_forward(
        &self,
        authority: Fingerprint,
        server: &ServerName,
        query: Query,
        is_short: bool,
        caller: &mut SendStream,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let address = self.gates.linked().get(server).copied().ok_or("it is not linked")?;
        let got_token = self.take_token();
        if !got_token {
            return Err("too many queries have crossed its link; try again in a minute".into());
        }

        // `quiet` turns off QUIC's keep-alives, to save traffic.
        let trust = Trust::pinned(authority)?.quiet();
        let connection = self.endpoint.dial_server(address, &trust, DIAL_LIMIT).await?;
        let (mut requests, mut responses) = connection.open_bi().await?;

        // `Plain` is the body of a request that has no arguments.
        let plain = Plain { request: REQUEST_ID };
        let request = match query {
            Query::Status if is_short => Request::Status(Plain { request: Status::SHORT_REQUEST }),
            Query::Status => Request::Status(plain),
            Query::Verify => Request::Verify(plain),
        };
        requests.write_all(&encode(&request).unwrap_or_default()).await?;

        let caller_stopped_reading = caller.stopped();
        tokio::select! {
            copied = tokio::io::copy(&mut responses, caller) => Ok(copied.map(drop)?),
            _ = caller_stopped_reading => Ok(()),
        }
    }
}

//! Passes `status` and `verify` on to a linked server that the caller can't dial.
//!
//! The query goes from the listening socket to the link's address, so it passes a NAT as the link does. Like those queries it needs
//! no account, so it is rate limited: the link may be metered.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::id::{RequestId, ServerName};
use chatty_core::session::{Code, Item, Plain, Refused, Request};
use chatty_net::{Endpoint, Fingerprint, SendStream, Trust};
use chatty_runtime::links::Gates;
use chatty_runtime::transport::encode::encode;
use serde::{Deserialize, Serialize};

const DIAL_LIMIT: Duration = Duration::from_secs(15);
/// One query is relayed in this time, after a burst of this many.
const INTERVAL: Duration = Duration::from_secs(30);
const BURST: u32 = 200;

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Query {
    Status,
    Verify,
}

#[derive(Clone)]
pub(crate) struct Relay {
    endpoint: Endpoint,
    gates: Gates,
    /// When the whole burst is available again.
    full_at: Arc<Mutex<Instant>>,
}

impl Relay {
    pub(crate) fn new(endpoint: Endpoint, gates: Gates) -> Self {
        Self { endpoint, gates, full_at: Arc::new(Mutex::new(Instant::now())) }
    }

    /// Writes the server's items to the caller until either side closes, or else a refusal.
    pub(super) async fn forward(
        &self,
        authority: Fingerprint,
        server: &ServerName,
        query: Query,
        caller: &mut SendStream,
    ) {
        let Err(error) = self.copy(authority, server, query, caller).await else { return };
        let refused = Refused {
            request: RequestId(1),
            code: Code::NotReady,
            reason: error.to_string(),
            retry_ms: 0,
        };

        // The caller may be gone.
        let _ = caller.write_all(&encode(&Item::Refused(refused)).unwrap_or_default()).await;
    }

    fn admit(&self) -> bool {
        let mut full_at = self.full_at.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        let is_admitted = *full_at < now + INTERVAL * BURST;
        if is_admitted {
            *full_at = now.max(*full_at) + INTERVAL;
        }
        is_admitted
    }

    async fn copy(
        &self,
        authority: Fingerprint,
        server: &ServerName,
        query: Query,
        caller: &mut SendStream,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let address = self.gates.linked().remove(server).ok_or("it is not linked")?;
        if !self.admit() {
            return Err("too many queries have crossed its link; try again in a minute".into());
        }

        let connection = self
            .endpoint
            .dial_server(address, &Trust::pinned(authority)?.quiet(), DIAL_LIMIT)
            .await?;
        let (mut requests, mut items) = connection.open_bi().await?;
        let plain = Plain { request: RequestId(1) };
        let request = match query {
            Query::Status => Request::Status(plain),
            Query::Verify => Request::Verify(plain),
        };
        requests.write_all(&encode(&request).unwrap_or_default()).await?;

        let stopped = caller.stopped();
        tokio::select! {
            copied = tokio::io::copy(&mut items, caller) => Ok(copied.map(drop)?),
            _ = stopped => Ok(()),
        }
    }
}

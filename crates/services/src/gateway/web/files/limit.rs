//! Limits the memory that uploads and downloads over HTTP use, by limiting how many run at once.
//!
//! A request needs a [`RequestPermit`] while it holds parts of a file in memory. There is a limit
//! on all permits, and a lower one for each client address. A request beyond either limit waits
//! for a while, and is then refused.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use chatty_runtime::gateway::address_limit::{AddressLimiter, AddressPermit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep};

/// The maximum number of concurrent requests. Each holds at most two pieces of a file, which are 1
/// MiB together.
const REQUESTS_MAX: usize = 256;
/// The maximum number of concurrent requests from one address.
const ADDRESS_REQUESTS_MAX: usize = 64;
/// How long a request waits for a permit. Refusing at once would leave gaps in the web app:
/// browsers don't retry an image, and through a proxy they request a whole page of thumbnails at
/// once.
const WAIT_LIMIT: Duration = Duration::from_secs(10);
/// How often a waiting request tries to get a permit.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Hands out the permits.
pub(in crate::gateway::web) struct RequestLimiter {
    total: Arc<Semaphore>,
    per_address: AddressLimiter,
    /// Always [`WAIT_LIMIT`], except in tests.
    wait_limit: Duration,
}

/// One request's share of the limits, released on drop.
pub(in crate::gateway::web) struct RequestPermit {
    _total: OwnedSemaphorePermit,
    /// `None` if the client's address is unknown.
    _address: Option<AddressPermit>,
}

impl RequestLimiter {
    pub(in crate::gateway::web) fn new() -> Self {
        Self {
            total: Arc::new(Semaphore::new(REQUESTS_MAX)),
            per_address: AddressLimiter::new(ADDRESS_REQUESTS_MAX),
            wait_limit: WAIT_LIMIT,
        }
    }

    /// Waits for a permit, and fails if none becomes free in time. `from` is `None` if a proxy did
    /// not identify its client. Then only the limit on all requests applies.
    pub(super) async fn admit(
        &self,
        from: Option<IpAddr>,
    ) -> Result<Arc<RequestPermit>, TransferRefusal> {
        let started = Instant::now();
        loop {
            if let Some(permit) = self.try_admit(from) {
                return Ok(Arc::new(permit));
            }
            if started.elapsed() >= self.wait_limit {
                let reason = "the server is busy with other file transfers; try again shortly";
                return Err(TransferRefusal::new(RefusalCode::Unavailable, reason));
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Takes a permit, or returns `None` if either limit has been reached.
    fn try_admit(&self, from: Option<IpAddr>) -> Option<RequestPermit> {
        let address = match from {
            Some(from) => Some(self.per_address.acquire(from)?),
            None => None,
        };
        let total = self.total.clone().try_acquire_owned().ok()?;
        Some(RequestPermit { _total: total, _address: address })
    }
}

#[cfg(test)]
mod tests {
    use std::iter;

    use super::*;

    #[tokio::test]
    async fn excess_requests_wait_for_a_permit_and_are_then_refused() {
        let mut limiter = RequestLimiter::new();
        let from = Some(IpAddr::from([192, 0, 2, 1]));
        let mut own: Vec<_> = iter::from_fn(|| limiter.try_admit(from)).collect();
        let others: Vec<_> = iter::from_fn(|| limiter.try_admit(None)).collect();
        assert_eq!((own.len(), own.len() + others.len()), (ADDRESS_REQUESTS_MAX, REQUESTS_MAX));

        // The request starts to wait, and then a permit of its address is released.
        let (admitted, ()) = tokio::join!(biased; limiter.admit(from), async { drop(own.pop()) });
        assert!(admitted.is_ok());
        limiter.wait_limit = Duration::ZERO;
        let refused = limiter.admit(from).await.err().map(|refusal| refusal.code);
        assert_eq!(refused, Some(RefusalCode::Unavailable));
    }
}

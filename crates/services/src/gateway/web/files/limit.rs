//! Limits the HTTP requests that hold parts of files in memory.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use chatty_runtime::gateway::address_limit::{AddressLimiter, AddressPermit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep};

/// The maximum number of requests. Each holds at most two pieces, which is 1 MiB.
const REQUESTS_MAX: usize = 256;
/// The maximum number of those from one address.
const ADDRESS_REQUESTS_MAX: usize = 64;
/// How long a further request waits for its turn. Browsers don't retry an image, and through a proxy
/// they request a whole page of thumbnails at once.
const WAIT_LIMIT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Counts the requests.
pub(in crate::gateway::web) struct RequestLimiter {
    all: Arc<Semaphore>,
    addresses: AddressLimiter,
    wait_limit: Duration,
}

/// One request's share of the limits, released on drop.
pub(in crate::gateway::web) struct RequestPermit {
    _all: OwnedSemaphorePermit,
    _address: Option<AddressPermit>,
}

impl RequestLimiter {
    pub(in crate::gateway::web) fn new() -> Self {
        Self {
            all: Arc::new(Semaphore::new(REQUESTS_MAX)),
            addresses: AddressLimiter::new(ADDRESS_REQUESTS_MAX),
            wait_limit: WAIT_LIMIT,
        }
    }

    /// Admits a request. Its address is unknown if a proxy did not identify its client.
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

    fn try_admit(&self, from: Option<IpAddr>) -> Option<RequestPermit> {
        let address = match from {
            Some(from) => Some(self.addresses.acquire(from)?),
            None => None,
        };
        Some(RequestPermit { _all: self.all.clone().try_acquire_owned().ok()?, _address: address })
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

        let (admitted, ()) = tokio::join!(biased; limiter.admit(from), async { drop(own.pop()) });
        assert!(admitted.is_ok());
        limiter.wait_limit = Duration::ZERO;
        let refused = limiter.admit(from).await.err().map(|refusal| refusal.code);
        assert_eq!(refused, Some(RefusalCode::Unavailable));
    }
}

//! Asks the ACME authority when to renew (RFC 9773). It names an early time before it revokes a certificate.

use std::time::{Duration, SystemTime};

use tokio::task::JoinSet;
use tokio::time::Instant;

use super::acme::AcmeOrder;

/// The limits of the interval between requests. The lower one also keeps wrong advice from causing a loop of orders.
const INTERVAL_MIN: Duration = Duration::from_hours(1);
const INTERVAL_MAX: Duration = Duration::from_hours(24);

/// When to renew, and how long to wait before asking again.
pub(super) type Advice = (SystemTime, Duration);

/// The latest advice, and the request for the next.
#[derive(Default)]
pub(super) struct RenewalAdvice {
    /// The certificate that it is about.
    chain: String,
    renew_at: Option<SystemTime>,
    ask_at: Option<Instant>,
    request: JoinSet<Option<Advice>>,
}

impl RenewalAdvice {
    /// Whether the authority wants this certificate renewed now. Call it regularly.
    pub(super) fn is_due(&mut self, client: AcmeOrder, chain: &str) -> bool {
        if self.chain != chain {
            *self = Self { chain: chain.to_owned(), ask_at: self.ask_at, ..Self::default() };
        }

        let now = Instant::now();
        if let Some(Ok(Some((renew_at, wait)))) = self.request.try_join_next() {
            self.renew_at = Some(renew_at);
            self.ask_at = Some(now + wait.clamp(INTERVAL_MIN, INTERVAL_MAX));
        }

        if self.ask_at.is_none_or(|at| at <= now) {
            self.ask_at = Some(now + INTERVAL_MIN);
            self.request.spawn(client.renewal_advice(self.chain.clone()));
        }
        self.renew_at.is_some_and(|at| at <= SystemTime::now())
    }
}

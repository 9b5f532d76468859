//! Asks the ACME certificate authority when to renew the web app's certificate (RFC 9773).
//!
//! A certificate is normally renewed when a third of its lifetime is left. An authority that is
//! about to revoke a certificate advises an earlier time. The task in `automatic_https.rs` calls
//! [`RenewalAdvice::is_due`] every second, and each call advances the requests in the background.

use std::time::{Duration, SystemTime};

use tokio::task::JoinSet;
use tokio::time::Instant;

use super::acme::AcmeOrder;

/// The shortest interval between requests for advice. It also keeps wrong advice from making the
/// server order one certificate after another.
const INTERVAL_MIN: Duration = Duration::from_hours(1);
/// The longest interval between requests for advice, whatever the authority suggests.
const INTERVAL_MAX: Duration = Duration::from_hours(24);

/// The authority's answer: when to renew, and how long to wait before asking again.
pub(super) type Advice = (SystemTime, Duration);

/// The latest advice about one certificate, and the state of the next request for advice.
#[derive(Default)]
pub(super) struct RenewalAdvice {
    /// The certificate that the advice is about, with its intermediates, in PEM.
    chain: String,
    /// When the authority wants the certificate renewed. `None` until it has answered.
    renew_at: Option<SystemTime>,
    /// When to send the next request. `None` before the first request, which is sent at once.
    ask_at: Option<Instant>,
    /// The request in progress, if any. It returns `None` if the authority gives no advice.
    request: JoinSet<Option<Advice>>,
}

impl RenewalAdvice {
    /// Updates the advice, and returns whether the authority wants the certificate `chain` renewed
    /// now. This never waits: it starts a request when one is due, and a later call collects the
    /// answer. `client` is used only to reach the authority, and orders nothing.
    pub(super) fn is_due(&mut self, client: AcmeOrder, chain: &str) -> bool {
        if self.chain != chain {
            // Drop the advice about the old certificate, but keep the time of the next request, so
            // that `INTERVAL_MIN` also holds across a renewal.
            *self = Self { chain: chain.to_owned(), ask_at: self.ask_at, ..Self::default() };
        }

        let now = Instant::now();
        if let Some((renew_at, wait)) = self.take_answer() {
            self.renew_at = Some(renew_at);
            self.ask_at = Some(now + wait.clamp(INTERVAL_MIN, INTERVAL_MAX));
        }

        if self.ask_at.is_none_or(|ask_at| ask_at <= now) {
            // This is the time of the retry if the request fails. An answer replaces it.
            self.ask_at = Some(now + INTERVAL_MIN);
            self.request.spawn(client.renewal_advice(self.chain.clone()));
        }

        self.renew_at.is_some_and(|renew_at| renew_at <= SystemTime::now())
    }

    /// Takes the answer to a finished request. Returns `None` if no request has finished, or if the
    /// request has failed.
    fn take_answer(&mut self) -> Option<Advice> {
        let finished = self.request.try_join_next()?;
        finished.ok().flatten()
    }
}

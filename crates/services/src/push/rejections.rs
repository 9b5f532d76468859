//! Notices a push service that keeps rejecting this server's requests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::types::push::{Authority, PushOutcome};

/// This many rejections in a row are a problem.
const PROBLEM_FROM: u32 = 5;
/// They are forgotten this long after the last one.
const MEMORY: Duration = Duration::from_hours(24);
/// The maximum number of services that are tracked.
const SERVICES_MAX: usize = 64;

/// Each service's rejections in a row, and the time of the last. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Rejections(Arc<Mutex<BTreeMap<Authority, (u32, Instant)>>>);

impl Rejections {
    pub(super) fn record(&self, service: &Authority, outcome: PushOutcome, now: Instant) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if matches!(outcome, PushOutcome::Accepted | PushOutcome::Rejected) {
            let count = all.remove(service).map_or(0, |(count, _)| count);
            if outcome == PushOutcome::Rejected && all.len() < SERVICES_MAX {
                all.insert(service.clone(), (count.saturating_add(1), now));
            }
        }
    }

    /// Whether a service keeps rejecting.
    pub(crate) fn is_problem(&self, now: Instant) -> bool {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, (_, last)| now.saturating_duration_since(*last) < MEMORY);
        all.values().any(|(count, _)| *count >= PROBLEM_FROM)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problem_lasts_until_that_service_accepts_a_push() {
        let rejections = Rejections::default();
        let now = Instant::now();
        let [one, other] =
            ["one.example", "other.example"].map(|host| Authority::parse(host).unwrap());
        for _ in 0..PROBLEM_FROM {
            assert!(!rejections.is_problem(now));
            rejections.record(&one, PushOutcome::Rejected, now);
            rejections.record(&other, PushOutcome::Accepted, now);
        }
        assert!(rejections.is_problem(now));
        rejections.record(&one, PushOutcome::Accepted, now);
        assert!(!rejections.is_problem(now));
    }
}

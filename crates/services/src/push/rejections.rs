//! Notices a push service that keeps rejecting this server's requests, for example because the
//! server's clock or its contact address is wrong.
//!
//! The push sender records the outcome of each Web Push request here. The monitor asks whether any
//! service has rejected too many in a row, and then reports a problem to the operator.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::types::push::{Authority, PushOutcome};

/// This many rejections in a row are a problem.
const PROBLEM_THRESHOLD: u32 = 5;
/// A service's rejections are forgotten this long after the last one.
const FORGET_AFTER: Duration = Duration::from_hours(24);
/// The maximum number of services that are tracked.
const SERVICES_MAX: usize = 64;

/// The current streak of rejections of each push service that has one. A service is identified by
/// its host and port, an [`Authority`]. Clones share the streaks.
#[derive(Clone, Default)]
pub(crate) struct Rejections(Arc<Mutex<BTreeMap<Authority, Streak>>>);

/// The rejections by one service since it last accepted a push.
struct Streak {
    count: u32,
    last_rejected_at: Instant,
}

impl Rejections {
    /// Records the outcome of a request. An accepted push ends the service's streak, and a rejected
    /// one extends it. Other outcomes, such as a timeout, change nothing.
    pub(super) fn record(&self, service: &Authority, outcome: PushOutcome, now: Instant) {
        let mut streaks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match outcome {
            PushOutcome::Accepted => {
                streaks.remove(service);
            }
            PushOutcome::Rejected => {
                // The old entry is removed first, so the limit only keeps further services out.
                let earlier_count = streaks.remove(service).map_or(0, |streak| streak.count);
                if streaks.len() < SERVICES_MAX {
                    let count = earlier_count.saturating_add(1);
                    streaks.insert(service.clone(), Streak { count, last_rejected_at: now });
                }
            }
            _ => {}
        }
    }

    /// Forgets the streaks that are too old, and returns whether any service keeps rejecting.
    pub(crate) fn is_problem(&self, now: Instant) -> bool {
        let mut streaks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        streaks.retain(|_, streak| {
            now.saturating_duration_since(streak.last_rejected_at) < FORGET_AFTER
        });
        streaks.values().any(|streak| streak.count >= PROBLEM_THRESHOLD)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problem_lasts_until_that_service_accepts_a_push() {
        let rejections = Rejections::default();
        let now = Instant::now();
        let [rejecting, accepting] =
            ["one.example", "other.example"].map(|host| Authority::parse(host).unwrap());
        for _ in 0..PROBLEM_THRESHOLD {
            assert!(!rejections.is_problem(now));
            rejections.record(&rejecting, PushOutcome::Rejected, now);
            rejections.record(&accepting, PushOutcome::Accepted, now);
        }
        assert!(rejections.is_problem(now));
        rejections.record(&rejecting, PushOutcome::Accepted, now);
        assert!(!rejections.is_problem(now));
    }
}

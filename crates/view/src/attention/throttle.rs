//! Spaces out one kind of background request, such as those that mark messages as seen.
//!
//! Background requests count towards the same rate limit as the user's messages, so they should be
//! few. The owner of a [`Throttle`] calls [`Throttle::poll`] after each input and at the throttle's
//! deadline, and sends a request whenever that returns `true`.

use std::time::Duration;

use chatty_protocol::time::Time;

/// How long a request waits, so that it can also cover whatever comes up just afterwards.
const DELAY: Duration = Duration::from_millis(100);
/// The minimum time between two requests.
const INTERVAL: Duration = Duration::from_secs(1);

/// Decides when the next request of one kind is sent.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Throttle {
    /// The time for which the next request is scheduled, or `None` if none is.
    due: Option<Time>,
    /// The earliest time for which `poll` schedules a request.
    earliest: Time,
}

impl Throttle {
    /// When to call [`Self::poll`] again, if a request is scheduled.
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.due
    }

    /// Schedules the next request for now, because the user is waiting for it.
    pub(super) const fn expedite(&mut self, now: Time) {
        self.due = Some(now);
    }

    /// Makes [`Self::poll`] schedule the next request no earlier than `until`.
    pub(super) const fn defer(&mut self, until: Time) {
        self.earliest = until;
    }

    /// Forgets the scheduled request.
    pub(super) const fn cancel(&mut self) {
        self.due = None;
    }

    /// Returns `true` if the caller should send a request now, and then counts it as sent.
    ///
    /// `has_request` says whether the caller has anything to send. If so, a request that is not due
    /// yet is scheduled. If not, the scheduled request is cancelled.
    pub(super) fn poll(&mut self, has_request: bool, now: Time) -> bool {
        let scheduled = self.due.take();
        if !has_request {
            return false;
        }

        let due = scheduled.unwrap_or(self.earliest.max(now + DELAY));
        if now < due {
            self.due = Some(due);
            return false;
        }

        self.earliest = now + INTERVAL;
        true
    }
}

//! Batches background requests, which share the account's rate limit with its messages.

use std::time::Duration;

use chatty_protocol::time::Time;

/// How long the first of several changes waits for the others.
const DELAY: Duration = Duration::from_millis(100);
/// The minimum time between two requests.
const INTERVAL: Duration = Duration::from_secs(1);

/// When the next request of one kind may be sent.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Throttle {
    due: Option<Time>,
    earliest: Time,
}

impl Throttle {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.due
    }

    /// Lets the next request go at once, because the user is waiting for it.
    pub(super) const fn expedite(&mut self, now: Time) {
        self.due = Some(now);
    }

    /// Sends no request before this time, unless it is expedited.
    pub(super) const fn defer(&mut self, until: Time) {
        self.earliest = until;
    }

    pub(super) const fn cancel(&mut self) {
        self.due = None;
    }

    /// Whether to send a request now, given whether there is one to send.
    pub(super) fn poll(&mut self, is_wanted: bool, now: Time) -> bool {
        let due = self.due.take().unwrap_or(self.earliest.max(now + DELAY));
        if is_wanted && due <= now {
            self.earliest = now + INTERVAL;
            return true;
        }
        self.due = is_wanted.then_some(due);
        false
    }
}

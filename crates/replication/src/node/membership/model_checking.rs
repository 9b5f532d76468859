//! The roster protocol without a clock, for model checkers.
//!
//! Deadlines would make every instant a separate state. So the checker calls everything at one fixed
//! time, fires a timeout by calling [`Membership::flush`] at a later one, and then calls
//! [`Membership::forget_time`].

use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::time::Time;

use super::Membership;

impl Membership {
    /// Restarts every timer at `now` and resets the random state. The periodic check is always
    /// armed afterwards, which allows more behaviours than a real server has, and no fewer.
    pub fn forget_time(&mut self, now: Time) {
        self.rng = Rng::new(self.me.origin.bits() as u64);
        self.voting.forget_time(now);
        self.changing.forget_time(now);
        self.check_at = None;
        self.schedule_check(now);
    }
}

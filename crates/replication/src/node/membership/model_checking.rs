//! Lets a model checker run the roster protocol without a clock.
//!
//! The checker (`simulations/src/roster_model`) visits every reachable state. If states contained
//! real deadlines, every instant would be a separate state. So the checker makes all calls at one
//! fixed time. To fire a timeout, it calls [`Membership::flush`] with a later time, and then
//! [`Membership::forget_time`] to return to the fixed one.

use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::time::Time;

use super::Membership;

impl Membership {
    /// Restarts every timer at `now`, and gives the random number generator its initial seed.
    ///
    /// The check that proposes the next roster is always scheduled afterwards, even where a real
    /// server would be idle. The model therefore has all behaviours of a real server, and some
    /// more.
    pub fn forget_time(&mut self, now: Time) {
        self.rng = Rng::new(self.me.origin.bits() as u64);
        self.voting.forget_time(now);
        self.changing.forget_time(now);
        self.check_at = None;
        self.schedule_check(now);
    }
}

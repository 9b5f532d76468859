//! Connects the roster protocol ([`super::membership`]) to the rest of the node.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::roster::Stage;
use chatty_protocol::types::time::Now;

use super::Node;
use super::membership::MemberStatus;
use crate::store::Batch;

/// How far a server has got in leaving the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub enum Departure {
    /// It accepts no new clients.
    MovingClients,
    /// It accepts no writes either.
    Closed,
}

impl Node {
    /// Whether this server still has to catch up before it may accept its first client.
    pub(crate) fn is_joining(&self) -> bool {
        self.membership.status() == MemberStatus::Member(Stage::Joining) && !bug!(JoinerServes)
    }

    #[doc(hidden)]
    pub const fn is_departing(&self) -> bool {
        self.departure.is_some()
    }

    /// Advances this server's departure, or cancels it with `None`.
    #[doc(hidden)]
    pub fn set_departure(&mut self, departure: Option<Departure>) {
        self.departure = departure;
        if departure == Some(Departure::Closed) {
            self.membership.handed_over();
        }
    }

    /// Passes on a roster that has reached the disk, and closes the links that it excludes.
    pub(super) fn roster_persisted(&mut self, now: Now, batch: &Batch) {
        if batch.roster.is_none() {
            return;
        }

        for (link, reason) in self.membership.persisted(&mut self.broadcast, batch) {
            self.cut_off(now, link, reason);
        }

        // A link's kind is set when it opens, so a change of site needs a new link.
        for link in self.broadcast.moved_links() {
            self.cut_off(now, link, "reconnecting after a change of site".into());
        }

        // The members and voters may have changed, and with them the clocks that count.
        self.clock.allow_drift(super::timekeeping::allows_drift(&self.broadcast));
        self.judge_clock(now);
    }
}

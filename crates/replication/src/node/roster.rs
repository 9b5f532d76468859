//! Connects the roster protocol ([`super::membership`]) to the rest of the node.
//!
//! When a new roster reaches the disk, the node closes the links that no longer fit it, and checks
//! its clock against the new voters.
//!
//! This file also tracks whether this server is itself joining or leaving. When the operator
//! removes it, the chat layer moves its clients to other servers, and reports each stage of that as
//! a [`Departure`].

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
    /// The server is sending its clients to other servers, and accepts no new ones.
    MovingClients,
    /// The clients have had time to move, and the server now rejects writes too.
    Closed,
}

impl Node {
    /// Whether this server is a new member that must still catch up before it may accept clients.
    pub(crate) fn is_joining(&self) -> bool {
        self.membership.status() == MemberStatus::Member(Stage::Joining) && !bug!(JoinerServes)
    }

    /// Whether this server is leaving the cluster, and has stopped accepting clients.
    #[doc(hidden)]
    pub const fn is_departing(&self) -> bool {
        self.departure.is_some()
    }

    /// Whether this server is leaving the cluster, but can never finish: its disk doesn't store its
    /// removal, and no peer needs it any more.
    #[doc(hidden)]
    pub fn is_departure_stuck(&self) -> bool {
        self.is_departing() && (self.disk_failing || self.is_hung()) && self.links.is_empty()
    }

    /// Advances this server's departure, or cancels it with `None`.
    #[doc(hidden)]
    pub fn set_departure(&mut self, departure: Option<Departure>) {
        self.departure = departure;
        if departure == Some(Departure::Closed) {
            // This server's log can't grow any more. So the roster protocol may now tell the others
            // what they must copy before it leaves.
            self.membership.handed_over();
        }
    }

    /// Handles a completed write. If the batch has a roster, this sends the roster to the peers,
    /// and closes the links that it excludes.
    pub(super) fn roster_persisted(&mut self, now: Now, batch: &Batch) {
        if batch.roster.is_none() {
            return;
        }

        // `cut_off` closes one link. It has nothing to do with a server that has lost its majority.
        let links_to_close = self.membership.persisted(&mut self.broadcast, batch);
        for (link, reason) in links_to_close {
            self.cut_off(now, link, reason);
        }

        // Whether a link is within a site or between sites is fixed when it opens. So a link must
        // be reopened if either end has moved to another site.
        for link in self.broadcast.moved_links() {
            self.cut_off(now, link, "reconnecting after a change of site".into());
        }

        // The members' versions decide whether servers may correct their clocks, and the voters'
        // clocks decide whether this server is fenced. The new roster may change both.
        let may_correct_clocks = super::timekeeping::allows_drift(&self.broadcast);
        self.clock.allow_drift(may_correct_clocks);
        self.judge_clock(now);
    }
}

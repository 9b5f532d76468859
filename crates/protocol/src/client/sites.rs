//! Moves the client to a nearer site. A *site* is a group of servers in one location.
//!
//! While its server is far away, the client makes an *attempt* from time to time: it dials the
//! servers of the other sites. Each such dial is a *probe*. If a probe connects in less than half
//! of the current round trip, the client moves to that server, as in a failover. Otherwise it
//! cancels the probes, and pauses before the next attempt.
//!
//! This module also remembers which sites the server can't reach, for the application to show.

use std::time::Duration;

use super::io::{Conn, Output};
use super::{Client, Phase};
use crate::features::admin::sites::SitesUpdate;
use crate::types::id::ServerName;
use crate::types::time::Time;

/// The client looks for no other server while its round trip is shorter than this.
const NEAR_ROUND_TRIP: Duration = Duration::from_millis(20);
/// The first pause before an attempt. Pauses double from here, and start again with each
/// [`SitesUpdate`].
const PAUSE_MIN: Duration = Duration::from_secs(3);
/// The longest pause between attempts.
const PAUSE_MAX: Duration = Duration::from_mins(10);

/// What a session knows about the other sites, and the state of its search for a nearer one.
#[derive(Clone, Debug, Default)]
pub(super) struct Sites {
    /// The unreachable sites, as [`Client::sites_away`] describes them.
    away: Vec<(Option<ServerName>, u64)>,
    /// The probes of the current attempt. The list is empty during a pause.
    probes: Vec<Probe>,
    /// When the current attempt or pause ends. `None` until the server has reported its sites.
    deadline: Option<Time>,
    /// The length of the latest pause.
    pause: Duration,
}

/// A dial to a server that may be nearer than the current one.
#[derive(Clone, Debug)]
struct Probe {
    conn: Conn,
    addr: String,
}

impl Sites {
    pub(super) const fn next_deadline(&self) -> Option<Time> {
        self.deadline
    }
}

impl Client {
    /// The sites that the server can't reach. Each pair holds the site's name (`None` for the main
    /// site), and the Unix millisecond since which it has been unreachable.
    pub fn sites_away(&self) -> &[(Option<ServerName>, u64)] {
        &self.sites.away
    }

    /// Handles the server's report about the other sites, and restarts the search with the shortest
    /// pause.
    pub(super) fn on_sites(&mut self, now: Time, update: SitesUpdate) {
        self.dialer.set_remote(&update.servers);
        self.cancel_probes();
        self.sites = Sites {
            away: update.away,
            probes: Vec::new(),
            deadline: Some(now + PAUSE_MIN),
            pause: PAUSE_MIN,
        };
    }

    pub(super) fn cancel_probes(&mut self) {
        self.outputs.extend(self.sites.probes.drain(..).map(|probe| Output::Hangup(probe.conn)));
    }

    /// Starts an attempt or the next pause, if the deadline has come.
    pub(super) fn look_for_nearer(&mut self, now: Time) {
        let Phase::Attached(session) = &self.phase else { return };
        if self.sites.deadline.is_none_or(|at| now < at) {
            return;
        }

        let round_trip = session.round_trip.shortest;
        let addresses = self.dialer.remote_addresses(&session.addr);
        let has_attempt_timed_out = !self.sites.probes.is_empty();
        if has_attempt_timed_out || round_trip < NEAR_ROUND_TRIP || addresses.is_empty() {
            self.cancel_probes();
            self.sites.pause = (self.sites.pause * 2).min(PAUSE_MAX);
            self.sites.deadline = Some(now + self.sites.pause);
            return;
        }

        self.sites.deadline = Some(now + round_trip / 2);
        for addr in addresses {
            self.last_conn += 1;
            let conn = Conn(self.last_conn);
            self.dialer.started(now, &addr);
            self.outputs.push_back(Output::Dial(conn, addr.clone()));
            self.sites.probes.push(Probe { conn, addr });
        }
    }

    /// Handles a dial that has connected. If it is a probe, it has beaten the attempt's deadline,
    /// so the client moves to its server.
    pub(super) fn move_if_nearer(&mut self, now: Time, conn: Conn) {
        let Phase::Attached(session) = &self.phase else { return };

        // Stay if the session is ending, or if the other server may lack a restriction, such as a
        // ban, that the client can't take along.
        if session.detach.is_some() || !self.restrictions.needed_elsewhere().is_empty() {
            return self.cancel_probes();
        }

        // Take the probe out of the list, because `switch_to` hangs up on all that remain.
        let Some(index) = self.sites.probes.iter().position(|probe| probe.conn == conn) else {
            return;
        };
        let probe = self.sites.probes.remove(index);
        self.switch_to(now, conn, probe.addr);
    }
}

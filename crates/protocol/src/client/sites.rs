//! Keeps a client at the nearest site.
//!
//! While its server is far away, the client now and then dials those of other sites. If one connects in less than half of the
//! current round trip, the client moves there as in a failover.

use std::time::Duration;

use super::io::{Conn, Output};
use super::{Client, Phase};
use crate::features::admin::sites::SitesUpdate;
use crate::types::id::ServerName;
use crate::types::time::Time;

/// A server with a shorter round trip is near enough.
const NEAR: Duration = Duration::from_millis(20);
/// The pause between attempts doubles between these, and starts again when a site returns.
const PAUSE_MIN: Duration = Duration::from_secs(3);
const PAUSE_MAX: Duration = Duration::from_mins(10);

#[derive(Clone, Debug, Default)]
pub(super) struct Sites {
    away: Vec<(Option<ServerName>, u64)>,
    /// The dials of the current attempt.
    probes: Vec<(Conn, String)>,
    /// When that attempt ends, or else the next begins.
    due: Option<Time>,
    pause: Duration,
}

impl Sites {
    pub(super) const fn next_deadline(&self) -> Option<Time> {
        self.due
    }
}

impl Client {
    /// The sites that the server can't reach, and since when in Unix milliseconds. `None` is the main site.
    pub fn sites_away(&self) -> &[(Option<ServerName>, u64)] {
        &self.sites.away
    }

    pub(super) fn on_sites(&mut self, now: Time, update: SitesUpdate) {
        self.dialer.set_remote(&update.servers);
        self.cancel_probes();
        self.sites = Sites {
            away: update.away,
            probes: Vec::new(),
            due: Some(now + PAUSE_MIN),
            pause: PAUSE_MIN,
        };
    }

    pub(super) fn cancel_probes(&mut self) {
        self.outputs.extend(self.sites.probes.drain(..).map(|(conn, _)| Output::Hangup(conn)));
    }

    /// Starts or ends an attempt if that is due.
    pub(super) fn look_for_nearer(&mut self, now: Time) {
        let Phase::Attached(session) = &self.phase else { return };
        if self.sites.due.is_none_or(|at| now < at) {
            return;
        }

        let round_trip = session.round_trip.shortest;
        let addresses = self.dialer.remote_addresses(&session.addr);
        if !self.sites.probes.is_empty() || round_trip < NEAR || addresses.is_empty() {
            self.cancel_probes();
            self.sites.pause = (self.sites.pause * 2).min(PAUSE_MAX);
            self.sites.due = Some(now + self.sites.pause);
            return;
        }

        self.sites.due = Some(now + round_trip / 2);
        for addr in addresses {
            self.last_conn += 1;
            self.dialer.started(now, &addr);
            self.outputs.push_back(Output::Dial(Conn(self.last_conn), addr.clone()));
            self.sites.probes.push((Conn(self.last_conn), addr));
        }
    }

    /// Leaves the current server, if this new connection is to a nearer one.
    pub(super) fn move_if_nearer(&mut self, now: Time, conn: Conn) {
        let Phase::Attached(session) = &self.phase else { return };
        if session.detach.is_some() || !self.restrictions.needed_elsewhere().is_empty() {
            return self.cancel_probes();
        }
        let Some((_, addr)) = self.sites.probes.extract_if(.., |probe| probe.0 == conn).next()
        else {
            return;
        };
        self.switch_to(now, conn, addr);
    }
}

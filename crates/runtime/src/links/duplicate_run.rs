//! Distinguishes a restarted server from a running copy of its data folder.
//!
//! Both look the same at first: a new run says hello with a server ID that is already linked. After
//! a restart the old run is dead; with a copy it is alive. So the old run is pinged, and the
//! newcomer is refused only if the old run answers a ping sent after the newcomer's hello.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use chatty_core::id::{Origin, ServerName};
use chatty_core::io::Peer;
use chatty_core::time::Time;

use super::Links;
use crate::inbox::PendingLink;

/// An old run that is silent for this long, and for this many round trips, is considered dead. The
/// replica's own probe usually notices sooner, but frames still in flight from the dead run can
/// delay it.
const ANSWER_LIMIT: Duration = Duration::from_secs(1);
const ROUND_TRIPS: u32 = 4;
/// The limit while the round trip time is unknown because the link is new.
const UNKNOWN_LIMIT: Duration = Duration::from_secs(4);

/// New connections that wait for the old run to answer or time out, at most one per server name.
#[derive(Default)]
pub(crate) struct DuplicateChecks(BTreeMap<ServerName, DuplicateCheck>);

struct DuplicateCheck {
    /// The run that is already linked.
    old: Origin,
    /// Pings sent before this time prove nothing.
    started: Time,
    /// When the old run is considered dead if it has not answered.
    until: Instant,
    newcomer: PendingLink,
}

impl DuplicateChecks {
    /// Makes a newcomer wait for the old run, given its round trip time (zero if unknown).
    ///
    /// # Errors
    /// Returns the newcomer if another one is already waiting.
    pub(crate) fn begin(
        &mut self,
        now: Time,
        old: Origin,
        round_trip: Duration,
        newcomer: PendingLink,
    ) -> Result<(), Box<PendingLink>> {
        let server_name = newcomer.peer.slot.clone();
        if self.0.contains_key(&server_name) {
            return Err(Box::new(newcomer));
        }
        let until = Instant::now() + answer_limit(round_trip);
        self.0.insert(server_name, DuplicateCheck { old, started: now, until, newcomer });
        Ok(())
    }

    /// Handles the answer to a ping sent at `sent`. Returns the newcomer that must now be refused.
    pub(crate) fn answered(&mut self, by: &Peer, sent: Time) -> Option<PendingLink> {
        let check = self.0.get(&by.slot)?;
        let is_old_run_alive = check.old == by.origin && check.started <= sent;
        if !is_old_run_alive {
            return None;
        }
        self.0.remove(&by.slot).map(|check| check.newcomer)
    }

    /// Returns a newcomer whose old run is no longer linked or did not answer.
    pub(crate) fn take_accepted(&mut self, links: &Links) -> Option<PendingLink> {
        let over = self.0.iter().find(|(server_name, check)| check.is_over(server_name, links));
        let server_name = over.map(|(server_name, _)| server_name.clone())?;
        self.0.remove(&server_name).map(|check| check.newcomer)
    }

    /// When [`Self::take_accepted`] will next return a newcomer.
    pub(crate) fn next_deadline(&self, links: &Links) -> Option<Instant> {
        let due = |(server_name, check): (&ServerName, &DuplicateCheck)| {
            if check.is_over(server_name, links) { Instant::now() } else { check.until }
        };
        self.0.iter().map(due).min()
    }
}

impl DuplicateCheck {
    fn is_over(&self, server_name: &ServerName, links: &Links) -> bool {
        links.run(server_name) != Some(self.old) || self.until <= Instant::now()
    }
}

/// How long an old run with this round trip time has to answer.
fn answer_limit(round_trip: Duration) -> Duration {
    match round_trip {
        Duration::ZERO => UNKNOWN_LIMIT,
        known => ANSWER_LIMIT.max(known.saturating_mul(ROUND_TRIPS)),
    }
}

/// The error that both sides log about two live runs with one server ID.
pub(crate) fn duplicate_message(linked: &Peer, newcomer: &Peer) -> String {
    format!(
        "DUPLICATE: the disk {} of {} is in use twice: run {} is linked and responding, so the later run {} is \
         refused. A copy of the data folder was started. Stop the copy; to add it to the cluster, delete its \
         data and give it its own name and certificate.",
        linked.server, linked.slot, linked.origin, newcomer.origin
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answer_limit_grows_with_the_round_trip() {
        let limit = |ms| answer_limit(Duration::from_millis(ms)).as_millis();
        assert_eq!([0, 1, 250, 251, 700].map(limit), [4000, 1000, 1000, 1004, 2800]);
    }
}

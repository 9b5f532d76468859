//! Distinguishes a restarted server from a running copy of its data folder.
//!
//! A *run* is one execution of a server. In a [`Peer`], `slot` is the server's name, `server`
//! identifies its disk, and `origin` its run.
//!
//! A restart and a copy look the same at first: a new run, the *newcomer*, connects with the ID of
//! a disk that is already linked through an *old run*. After a restart the old run is dead, but
//! with a copy it is alive. So the event loop pings the old run, while the newcomer waits here. If
//! the old run answers a ping that was sent after the newcomer arrived, the newcomer is refused. If
//! the old run's link ends, or it doesn't answer in time, the newcomer is accepted.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use chatty_core::id::{Origin, ServerName};
use chatty_core::io::Peer;
use chatty_core::time::Time;

use super::Links;
use crate::inbox::PendingLink;

/// The least time that an old run has to answer before it is considered dead. The replica usually
/// notices a dead peer sooner by itself, but frames still in flight from that peer can delay this.
const ANSWER_LIMIT_MIN: Duration = Duration::from_secs(1);
/// On a slow link, the old run has this many round trips to answer.
const ANSWER_ROUND_TRIPS: u32 = 4;
/// The time to answer if the old run's link is so new that its round trip is unknown.
const NEW_LINK_ANSWER_LIMIT: Duration = Duration::from_secs(4);

/// New connections that wait for the old run to answer or time out, at most one per server name.
#[derive(Default)]
pub(crate) struct DuplicateChecks(BTreeMap<ServerName, DuplicateCheck>);

/// A newcomer that waits until it is known whether the old run is alive.
struct DuplicateCheck {
    /// The run that is already linked.
    old_run: Origin,
    /// When the newcomer arrived, on the replica's clock. Answers to earlier pings prove nothing.
    started: Time,
    /// When the old run is considered dead if it has not answered.
    deadline: Instant,
    newcomer: PendingLink,
}

impl DuplicateChecks {
    /// Makes a newcomer wait. `round_trip` is that of the old run's link, or zero if it is unknown.
    /// The caller must then have the old run pinged.
    ///
    /// # Errors
    /// Returns the newcomer if another one with the same name is already waiting.
    pub(crate) fn begin(
        &mut self,
        now: Time,
        old_run: Origin,
        round_trip: Duration,
        newcomer: PendingLink,
    ) -> Result<(), Box<PendingLink>> {
        let server_name = newcomer.peer.slot.clone();
        if self.0.contains_key(&server_name) {
            return Err(Box::new(newcomer));
        }

        let deadline = Instant::now() + answer_limit(round_trip);
        self.0.insert(server_name, DuplicateCheck { old_run, started: now, deadline, newcomer });
        Ok(())
    }

    /// Handles a peer's answer to a ping. If the answer shows that an old run is alive, ends that
    /// check and returns its newcomer, which must be refused.
    pub(crate) fn answered(&mut self, peer: &Peer, ping_sent: Time) -> Option<PendingLink> {
        let check = self.0.get(&peer.slot)?;
        let is_old_run_alive = check.old_run == peer.origin && check.started <= ping_sent;
        if !is_old_run_alive {
            return None;
        }
        self.0.remove(&peer.slot).map(|check| check.newcomer)
    }

    /// Ends one check whose old run is considered dead, if there is one. Returns its newcomer,
    /// which may now be linked.
    pub(crate) fn take_accepted(&mut self, links: &Links) -> Option<PendingLink> {
        let (server_name, _) =
            self.0.iter().find(|(server_name, check)| check.is_old_run_dead(server_name, links))?;
        let server_name = server_name.clone();
        self.0.remove(&server_name).map(|check| check.newcomer)
    }

    /// When [`Self::take_accepted`] will next return a newcomer, or `None` if none is waiting.
    pub(crate) fn next_deadline(&self, links: &Links) -> Option<Instant> {
        let due = |(server_name, check): (&ServerName, &DuplicateCheck)| {
            if check.is_old_run_dead(server_name, links) { Instant::now() } else { check.deadline }
        };
        self.0.iter().map(due).min()
    }
}

impl DuplicateCheck {
    /// Whether the old run is no longer linked, or its time to answer has passed.
    fn is_old_run_dead(&self, server_name: &ServerName, links: &Links) -> bool {
        links.run(server_name) != Some(self.old_run) || self.deadline <= Instant::now()
    }
}

/// How long an old run has to answer. A `round_trip` of zero means that it is unknown.
fn answer_limit(round_trip: Duration) -> Duration {
    match round_trip {
        Duration::ZERO => NEW_LINK_ANSWER_LIMIT,
        known => ANSWER_LIMIT_MIN.max(known.saturating_mul(ANSWER_ROUND_TRIPS)),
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

//! Decides which server gets a new HTTPS credential, and when it may try.
//!
//! With automatic HTTPS, several servers share one credential, which is a certificate and its key.
//! When the credential is missing or due for renewal, only one of them should order or create a new
//! one. Each server runs [`choose`] on the same [`Candidate`]s, and so arrives at the same server.
//! After a failed attempt, [`Backoff`] makes all candidates wait.
//!
//! This needs no consensus. If both sides of a partition get a credential, one of the two is
//! discarded when the servers meet again.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_core::id::ServerName;
use tokio::time::Instant;

/// The delays after the first, second, third and fourth failure. Let's Encrypt allows five failed
/// validations an hour.
const FIRST_DELAYS: [Duration; 4] = [
    Duration::from_secs(10),
    Duration::from_mins(1),
    Duration::from_mins(5),
    Duration::from_mins(15),
];
/// The delay after each further failure.
const LATER_DELAY: Duration = Duration::from_hours(1);

/// A server that serves clients and needs the credential.
pub(super) struct Candidate {
    pub(super) name: ServerName,
    /// How many of this server's attempts have failed since the credential became due.
    pub(super) failures: u32,
}

/// Chooses the server that makes the next attempt, or `None` if there are no candidates. `subject`
/// is the text that says what the credential is for.
///
/// The candidate with the fewest failures wins, so that a server that can't reach the certificate
/// authority does not block the others. A hash of the subject and the name breaks ties, in the same
/// way on every server (rendezvous hashing).
pub(super) fn choose<'a>(subject: &str, candidates: &'a [Candidate]) -> Option<&'a ServerName> {
    let tie_breaker =
        |name: &ServerName| *blake3::hash(format!("{subject} {name}").as_bytes()).as_bytes();
    candidates
        .iter()
        .min_by_key(|candidate| (candidate.failures, tie_breaker(&candidate.name)))
        .map(|candidate| &candidate.name)
}

/// Tracks how long to wait before the next attempt. A failure of any candidate delays them all.
#[derive(Default)]
pub(super) struct Backoff {
    /// How many of this server's attempts have failed.
    pub(super) own_failures: u32,
    /// The highest sum of all candidates' failures so far. It doesn't fall when a candidate leaves.
    total_failures: u32,
    /// When the next attempt may start. It is `None` until the first failure.
    retry_at: Option<Instant>,
    /// Every server that has been a candidate, so that a new one can be recognized.
    seen_candidates: BTreeSet<ServerName>,
}

impl Backoff {
    /// Records a failure of this server.
    pub(super) fn fail(&mut self, now: Instant) {
        self.own_failures = self.own_failures.saturating_add(1);
        self.schedule_retry(self.total_failures.saturating_add(1), now);
    }

    /// Adjusts the delay to the current candidates. A new failure among them starts the next delay,
    /// and a new candidate shortens the current one.
    pub(super) fn observe(&mut self, candidates: &[Candidate], now: Instant) {
        let total_failures =
            candidates.iter().map(|candidate| candidate.failures).fold(0, u32::saturating_add);
        if total_failures > self.total_failures {
            self.schedule_retry(total_failures, now);
        }

        for candidate in candidates {
            let is_new = self.seen_candidates.insert(candidate.name.clone());
            if is_new {
                // The attempts may have failed only because the host name points to this server,
                // which was not there to answer. So try again soon.
                self.retry_at = self.retry_at.map(|at| at.min(now + FIRST_DELAYS[0]));
            }
        }
    }

    /// Whether the next attempt may start.
    pub(super) fn allows_attempt(&self, now: Instant) -> bool {
        self.retry_at.is_none_or(|at| at <= now)
    }

    /// Starts the delay that follows this many failures, which must be at least one.
    fn schedule_retry(&mut self, total_failures: u32, now: Instant) {
        let delay = FIRST_DELAYS.get(total_failures as usize - 1).unwrap_or(&LATER_DELAY);
        self.total_failures = total_failures;
        self.retry_at = Some(now + *delay);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds the candidates `s0`, `s1` and so on, with these numbers of failures.
    fn candidates(failures: &[u32]) -> Vec<Candidate> {
        let candidate = |(n, failures): (usize, &u32)| Candidate {
            name: ServerName::new(format!("s{n}")).unwrap(),
            failures: *failures,
        };
        failures.iter().enumerate().map(candidate).collect()
    }

    #[test]
    fn all_servers_choose_the_same_one_until_it_fails() {
        let mut all = candidates(&[0, 0, 0]);
        let first = choose("chat.example.org", &all).unwrap().clone();
        all.reverse();
        assert_eq!(choose("chat.example.org", &all), Some(&first));
        all.iter_mut().find(|candidate| candidate.name == first).unwrap().failures = 1;
        assert_ne!(choose("chat.example.org", &all), Some(&first));
    }

    /// Advances `now` until an attempt may start, and returns the seconds that this took.
    /// `failures` has a number for each candidate.
    fn wait(backoff: &mut Backoff, failures: &[u32], now: &mut Instant) -> u64 {
        let start = *now;
        let candidates = candidates(failures);
        loop {
            backoff.observe(&candidates, *now);
            if backoff.allows_attempt(*now) {
                return (*now - start).as_secs();
            }
            *now += Duration::from_secs(1);
        }
    }

    #[test]
    fn failures_anywhere_slow_the_attempts_to_hourly_until_a_server_joins() {
        let mut backoff = Backoff::default();
        let mut now = Instant::now();
        let delays = [0, 1, 2, 3, 4, 5]
            .map(|peer_failures| wait(&mut backoff, &[0, peer_failures], &mut now));
        assert_eq!(delays, [0, 10, 60, 300, 900, 3600]);
        backoff.fail(now);
        assert_eq!(
            wait(&mut backoff, &[1], &mut now),
            3600,
            "the failures of a server that has left still count"
        );

        // A third server joins, which shortens the delay.
        backoff.fail(now);
        assert_eq!(wait(&mut backoff, &[2, 5, 0], &mut now), 10);
    }
}

//! Decides which server gets a credential for all that need it, and when it tries again.
//!
//! This needs no consensus. If two sides of a partition both act, one result is discarded later.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_core::id::ServerName;
use tokio::time::Instant;

/// The delays after the first failures. Let's Encrypt allows five failed validations an hour.
const FIRST_RETRIES: [Duration; 4] = [
    Duration::from_secs(10),
    Duration::from_mins(1),
    Duration::from_mins(5),
    Duration::from_mins(15),
];
/// The delay after later failures.
const RETRY: Duration = Duration::from_hours(1);

/// A serving server that needs the credential.
pub(super) struct Candidate {
    pub(super) name: ServerName,
    /// Its failed attempts since the credential became due.
    pub(super) failures: u32,
}

/// Chooses by rendezvous hashing among those that failed least, so that a server without access to
/// the authority does not block the others.
pub(super) fn choose<'a>(subject: &str, candidates: &'a [Candidate]) -> Option<&'a ServerName> {
    let weight =
        |name: &ServerName| *blake3::hash(format!("{subject} {name}").as_bytes()).as_bytes();
    candidates
        .iter()
        .min_by_key(|candidate| (candidate.failures, weight(&candidate.name)))
        .map(|candidate| &candidate.name)
}

/// Spaces the attempts of all candidates together.
#[derive(Default)]
pub(super) struct Backoff {
    /// This server's failures.
    pub(super) own_failures: u32,
    /// The highest number of failures that was seen, of all candidates together.
    failures: u32,
    retry_at: Option<Instant>,
    candidates: BTreeSet<ServerName>,
}

impl Backoff {
    /// Records a failure of this server.
    pub(super) fn fail(&mut self, now: Instant) {
        self.own_failures = self.own_failures.saturating_add(1);
        self.delay(self.failures.saturating_add(1), now);
    }

    /// Takes note of the candidates, and returns whether the next attempt may start.
    pub(super) fn allows(&mut self, candidates: &[Candidate], now: Instant) -> bool {
        let failures =
            candidates.iter().map(|candidate| candidate.failures).fold(0, u32::saturating_add);
        if failures > self.failures {
            self.delay(failures, now);
        }

        for candidate in candidates {
            // The name may have pointed to the new server all along.
            if self.candidates.insert(candidate.name.clone()) {
                self.retry_at = self.retry_at.map(|at| at.min(now + FIRST_RETRIES[0]));
            }
        }
        self.retry_at.is_none_or(|at| at <= now)
    }

    fn delay(&mut self, failures: u32, now: Instant) {
        let delay = FIRST_RETRIES.get(failures as usize - 1).unwrap_or(&RETRY);
        self.failures = failures;
        self.retry_at = Some(now + *delay);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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

    /// Waits for the next attempt, and returns after how many seconds it may start.
    fn wait(backoff: &mut Backoff, failures: &[u32], now: &mut Instant) -> u64 {
        let from = *now;
        let candidates = candidates(failures);
        while !backoff.allows(&candidates, *now) {
            *now += Duration::from_secs(1);
        }
        (*now - from).as_secs()
    }

    #[test]
    fn failures_anywhere_slow_the_attempts_to_hourly_until_a_server_joins() {
        let mut backoff = Backoff::default();
        let mut now = Instant::now();
        let delays = [0, 1, 2, 3, 4, 5].map(|others| wait(&mut backoff, &[0, others], &mut now));
        assert_eq!(delays, [0, 10, 60, 300, 900, 3600]);
        backoff.fail(now);
        assert_eq!(wait(&mut backoff, &[1], &mut now), 3600, "also without the other server");
        backoff.fail(now);
        assert_eq!(wait(&mut backoff, &[2, 5, 0], &mut now), 10);
    }
}

//! Tokens for remote access to `/live`, printed by `chatty-server live` and valid for an hour. They
//! are signed, so any server of the cluster accepts them without storing them.

use std::time::{Duration, SystemTime};

use chatty_runtime::system::wall_clock::unix_ms;

/// How long a token is valid.
const VALID_FOR: Duration = Duration::from_hours(1);

/// Issues and verifies tokens.
#[derive(Clone)]
pub(super) struct DashboardTokens {
    secret: [u8; 32],
}

impl DashboardTokens {
    /// Uses the cluster's secret.
    pub(super) const fn new(secret: [u8; 32]) -> Self {
        Self { secret }
    }

    /// Issues a token.
    pub(super) fn issue(&self, now: SystemTime) -> String {
        self.sign(unix_ms(now + VALID_FOR))
    }

    fn sign(&self, until_ms: u64) -> String {
        format!("{until_ms}-{}", blake3::keyed_hash(&self.secret, &until_ms.to_be_bytes()).to_hex())
    }

    /// Whether a token is valid.
    pub(super) fn verify(&self, pass: &str, now: SystemTime) -> bool {
        let until_ms = pass.split_once('-').and_then(|(until, _)| until.parse().ok());
        // Hashes are compared in constant time.
        let is_ours = |until_ms| {
            blake3::hash(self.sign(until_ms).as_bytes()) == blake3::hash(pass.as_bytes())
        };
        until_ms.is_some_and(|until_ms| unix_ms(now) < until_ms && is_ours(until_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_valid_for_an_hour_across_the_cluster() {
        let now = SystemTime::now();
        let passes = DashboardTokens::new([1; 32]);
        let pass = passes.issue(now);
        assert!(passes.clone().verify(&pass, now + Duration::from_secs(3599)));
        assert!(!passes.verify(&pass, now + Duration::from_secs(3601)));
        assert!(!DashboardTokens::new([2; 32]).verify(&pass, now));
        let (until, signed) = pass.split_once('-').unwrap();
        let later = format!("{}-{signed}", until.parse::<u64>().unwrap() + 1);
        for forged in [later.as_str(), until, "", "-"] {
            assert!(!passes.verify(forged, now), "{forged}");
        }
    }
}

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

    /// Builds the token that expires at this Unix time: the time, a hyphen, and a keyed hash.
    fn sign(&self, until_ms: u64) -> String {
        format!("{until_ms}-{}", blake3::keyed_hash(&self.secret, &until_ms.to_be_bytes()).to_hex())
    }

    /// Whether a token is valid.
    pub(super) fn verify(&self, token: &str, now: SystemTime) -> bool {
        let Some((until, _)) = token.split_once('-') else { return false };
        let Ok(until_ms) = until.parse::<u64>() else { return false };
        if unix_ms(now) >= until_ms {
            return false;
        }

        // Compare hashes instead of the texts, because hashes are compared in constant time.
        let expected = self.sign(until_ms);
        blake3::hash(expected.as_bytes()) == blake3::hash(token.as_bytes())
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

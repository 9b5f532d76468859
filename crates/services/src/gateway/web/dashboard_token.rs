//! Tokens that grant access to the `/live` dashboard from another machine.
//!
//! `chatty-server live` prints a link that contains a token, which is valid for an hour. A token
//! has the form `EXPIRY-SIGNATURE`: a time in Unix milliseconds, and a hash of that time that is
//! keyed with a secret. All servers of the cluster have the secret, so any of them can verify a
//! token without storing it.

use std::time::{Duration, SystemTime};

use chatty_runtime::system::wall_clock::unix_ms;

/// How long a token is valid.
const VALID_FOR: Duration = Duration::from_hours(1);

/// Issues and verifies tokens.
#[derive(Clone)]
pub(super) struct DashboardTokens {
    /// The key of the signatures, which is the same on all servers.
    secret: [u8; 32],
}

impl DashboardTokens {
    pub(super) const fn new(secret: [u8; 32]) -> Self {
        Self { secret }
    }

    /// Issues a token that is valid for [`VALID_FOR`] from `now`.
    pub(super) fn issue(&self, now: SystemTime) -> String {
        self.token_expiring_at(unix_ms(now + VALID_FOR))
    }

    /// Builds the token that expires at this time, in Unix milliseconds.
    fn token_expiring_at(&self, expiry_ms: u64) -> String {
        let signature = blake3::keyed_hash(&self.secret, &expiry_ms.to_be_bytes());
        format!("{expiry_ms}-{}", signature.to_hex())
    }

    /// Whether this cluster has issued a token, and the token has not expired.
    pub(super) fn verify(&self, token: &str, now: SystemTime) -> bool {
        let Some((expiry, _signature)) = token.split_once('-') else { return false };
        let Ok(expiry_ms) = expiry.parse::<u64>() else { return false };
        if unix_ms(now) >= expiry_ms {
            return false;
        }

        // Compare hashes instead of the texts, because hashes are compared in constant time.
        let expected = self.token_expiring_at(expiry_ms);
        blake3::hash(expected.as_bytes()) == blake3::hash(token.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_valid_for_an_hour_across_the_cluster() {
        let now = SystemTime::now();
        let tokens = DashboardTokens::new([1; 32]);
        let token = tokens.issue(now);
        assert!(tokens.clone().verify(&token, now + Duration::from_secs(3599)));
        assert!(!tokens.verify(&token, now + Duration::from_secs(3601)));
        assert!(!DashboardTokens::new([2; 32]).verify(&token, now));
        let (expiry, signature) = token.split_once('-').unwrap();
        let prolonged = format!("{}-{signature}", expiry.parse::<u64>().unwrap() + 1);
        for forged in [prolonged.as_str(), expiry, "", "-"] {
            assert!(!tokens.verify(forged, now), "{forged}");
        }
    }
}

//! Identifies the cluster to Web Push services (VAPID, RFC 8292).
//!
//! A browser subscribes to notifications with the cluster's public key. Its push service then
//! accepts only requests with a *token*, a JWT that is signed with the matching private key. This
//! module makes the `Authorization` header that contains the token.
//!
//! The key pair is derived from the [`TokenKey`], the secret that all servers share. Every server
//! can therefore push to every subscription.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chatty_core::token::TokenKey;
use chatty_core::types::push::Authority;
use chatty_runtime::system::wall_clock::unix_ms;
use p256::elliptic_curve::sec1::ToSec1Point as _;
use ring::error::Unspecified;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::json;

/// The label with which the key pair is derived. Changing it would invalidate all subscriptions.
const PURPOSE: &str = "chatty web push key";
/// Time is divided into periods of this length, and a push service gets the same token throughout a
/// period. Apple asks for no more than one new token an hour.
const PERIOD: Duration = Duration::from_secs(6 * 3600);
/// The maximum number of cached headers.
const HEADERS_MAX: usize = 64;

/// The cluster's key pair and the tokens signed with it.
pub(super) struct Vapid {
    key: EcdsaKeyPair,
    /// The `mailto:` or `https:` URL at which a push service can contact the operator.
    contact: String,
    /// The cached `Authorization` headers, by period number and push service.
    headers: Mutex<BTreeMap<(u64, Authority), String>>,
}

impl Vapid {
    /// Derives the key pair. The same `token_key` always gives the same pair.
    pub(super) fn new(token_key: &TokenKey, contact: String) -> io::Result<Self> {
        // About one attempt in 2^32 gives an invalid key, so take the first attempt that succeeds.
        let key = (0..=u8::MAX).find_map(|attempt| derive_key(token_key, attempt));
        let key =
            key.ok_or_else(|| io::Error::other("cannot derive the key for push notifications"))?;
        Ok(Self { key, contact, headers: Mutex::default() })
    }

    /// The public key as an uncompressed elliptic curve point, which is the form that browsers
    /// take.
    pub(super) fn public_key(&self) -> Vec<u8> {
        self.key.public_key().as_ref().to_vec()
    }

    /// Returns the `Authorization` header for the push service with the host and port `service`.
    /// Fails only if the token can't be signed.
    pub(super) fn authorization(
        &self,
        service: &Authority,
        now: SystemTime,
    ) -> Result<String, Unspecified> {
        let unix_seconds = unix_ms(now) / 1000;
        let period_number = unix_seconds / PERIOD.as_secs();
        let mut headers = self.headers.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(header) = headers.get(&(period_number, service.clone())) {
            return Ok(header.clone());
        }

        // The token expires at the end of the next period, well within the RFC's limit of 24 hours.
        let expires_at = (period_number + 2) * PERIOD.as_secs();
        let header = self.sign_header(service, expires_at)?;

        if headers.len() >= HEADERS_MAX {
            // The first entry is from the oldest period.
            headers.pop_first();
        }
        headers.insert((period_number, service.clone()), header.clone());
        Ok(header)
    }

    /// Makes an `Authorization` header with a new token. `expires_at` is in Unix seconds.
    fn sign_header(&self, service: &Authority, expires_at: u64) -> Result<String, Unspecified> {
        let jwt_header = json!({ "typ": "JWT", "alg": "ES256" });
        let claims =
            json!({ "aud": format!("https://{service}"), "exp": expires_at, "sub": self.contact });
        let signing_input =
            [jwt_header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");

        let signature = self.key.sign(&SystemRandom::new(), signing_input.as_bytes())?;
        let signature = URL_SAFE_NO_PAD.encode(signature);
        let public_key = URL_SAFE_NO_PAD.encode(self.key.public_key());
        Ok(format!("vapid t={signing_input}.{signature}, k={public_key}"))
    }
}

/// Derives a key pair from `token_key` and the number of the attempt. Returns `None` if the derived
/// bytes are not a valid P-256 private key.
fn derive_key(token_key: &TokenKey, attempt: u8) -> Option<EcdsaKeyPair> {
    // `sign` returns a MAC of 16 bytes, and a private key has 32.
    let half = |index: u8| token_key.sign(PURPOSE, &[attempt, index]).to_be_bytes();
    let secret = [half(0), half(1)].concat();

    // `ring` needs both keys of the pair, so `p256` computes the public key.
    let is_compressed = false;
    let public =
        p256::SecretKey::from_slice(&secret).ok()?.public_key().to_sec1_point(is_compressed);

    let algorithm = &ECDSA_P256_SHA256_FIXED_SIGNING;
    let random = SystemRandom::new();
    EcdsaKeyPair::from_private_key_and_public_key(algorithm, &secret, public.as_bytes(), &random)
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vapid(key_byte: u8) -> Vapid {
        Vapid::new(&TokenKey::new([key_byte; 32]), "mailto:ann@example.org".into()).unwrap()
    }

    #[test]
    fn key_depends_only_on_the_token_key() {
        // A different key would invalidate the subscriptions of every cluster.
        let expected = "BCIMshVnQ4L74UjuVhqt3-o_J49wZ3EpP9VAY2IImKylzU6FWk8MMvnxx5CpFLX2tQB81-rhBW4_UVyRG5OoLO8";
        assert_eq!(URL_SAFE_NO_PAD.encode(vapid(1).public_key()), expected);
        assert_ne!(vapid(1).public_key(), vapid(2).public_key());
    }

    #[test]
    fn token_is_reused_within_its_period_and_for_its_service() {
        let vapid = vapid(1);
        let header = |host, hours: u64| {
            let now = SystemTime::UNIX_EPOCH + Duration::from_secs(hours * 3600);
            vapid.authorization(&Authority::parse(host).unwrap(), now).unwrap()
        };
        assert_eq!(header("a.example", 0), header("a.example", 5));
        assert_ne!(header("a.example", 0), header("a.example", 6));
        assert_ne!(header("a.example", 0), header("b.example", 0));
    }
}

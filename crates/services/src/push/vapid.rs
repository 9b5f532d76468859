//! Identifies the cluster to push services (VAPID, RFC 8292).
//!
//! A subscription is tied to one public key. The key pair is derived from `token.key`, so every
//! server can push to every subscription.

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
/// A token is used for one period, because Apple asks for no more than one an hour. It expires at
/// the end of the next period, well within the limit of 24 hours.
const PERIOD: Duration = Duration::from_secs(6 * 3600);
/// The maximum number of push services whose tokens are cached.
const TOKENS_MAX: usize = 64;

/// The cluster's key pair and the tokens signed with it.
pub(super) struct Vapid {
    key: EcdsaKeyPair,
    contact: String,
    /// The `Authorization` headers, by period and push service.
    headers: Mutex<BTreeMap<(u64, Authority), String>>,
}

impl Vapid {
    pub(super) fn new(token_key: &TokenKey, contact: String) -> io::Result<Self> {
        // One candidate in 2^32 is not a valid scalar, so further ones are tried.
        let key = (0..=u8::MAX).find_map(|attempt| derive_key(token_key, attempt));
        let key =
            key.ok_or_else(|| io::Error::other("cannot derive the key for push notifications"))?;
        Ok(Self { key, contact, headers: Mutex::default() })
    }

    /// The public key as an uncompressed point.
    pub(super) fn public_key(&self) -> Vec<u8> {
        self.key.public_key().as_ref().to_vec()
    }

    /// The `Authorization` header for a push service.
    pub(super) fn authorization(
        &self,
        to: &Authority,
        now: SystemTime,
    ) -> Result<String, Unspecified> {
        let period = unix_ms(now) / 1000 / PERIOD.as_secs();
        let mut headers = self.headers.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(header) = headers.get(&(period, to.clone())) {
            return Ok(header.clone());
        }

        // The token is a JWT that expires at the end of the next period.
        let expires = (period + 2) * PERIOD.as_secs();
        let claims = json!({ "aud": format!("https://{to}"), "exp": expires, "sub": self.contact });
        let parts = [json!({ "typ": "JWT", "alg": "ES256" }), claims];
        let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature =
            URL_SAFE_NO_PAD.encode(self.key.sign(&SystemRandom::new(), signed.as_bytes())?);
        let key = URL_SAFE_NO_PAD.encode(self.key.public_key());
        let header = format!("vapid t={signed}.{signature}, k={key}");

        if headers.len() >= TOKENS_MAX {
            headers.pop_first();
        }
        headers.insert((period, to.clone()), header.clone());
        Ok(header)
    }
}

/// Derives a candidate for the key pair. Returns `None` if it is not a valid P-256 key.
fn derive_key(token_key: &TokenKey, attempt: u8) -> Option<EcdsaKeyPair> {
    let half = |index: u8| token_key.sign(PURPOSE, &[attempt, index]).to_be_bytes();
    let secret = [half(0), half(1)].concat();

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

    fn vapid(key: u8) -> Vapid {
        Vapid::new(&TokenKey::new([key; 32]), "mailto:ann@example.org".into()).unwrap()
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

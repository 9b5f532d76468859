//! Session tokens, with which a client proves its identity to any server of the cluster.
//!
//! A server issues a [`Token`], and the client presents it when it next attaches. A token is a
//! bearer credential. It is *sealed*: encoded, and followed by a MAC (BLAKE3 keyed with the
//! cluster's [`TokenKey`]). Every server can verify the MAC without a lookup, so tokens work during
//! a partition. The contents are not encrypted, and clients can read them.
//!
//! A token from a login also has *claims*, which are statements about that login. A sealed token
//! consists of these parts, of which the first three are in postcard format:
//!
//! ```text
//! Token | LoginClaims (optional) | DeviceClaims (optional, only after LoginClaims) | MAC
//! ```
//!
//! The optional parts were added in later releases. A server ignores those that it doesn't know.
//!
//! The token key is also the servers' general shared secret. They use it to sign and encrypt other
//! values, and to hash clients' IP addresses.

use std::net::IpAddr;

use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use serde::{Deserialize, Serialize};

use crate::types::first_sixteen;
use crate::types::id::{AccountId, ClusterId, DeviceId, Mid};
use crate::types::time::Hlc;
use crate::types::vector::Vector;

/// The maximum size of a sealed token, in bytes.
pub const TOKEN_BYTES_MAX: usize = 256 * 1024;
/// The size of the MAC that ends a sealed token.
const MAC_BYTES: usize = 32;
/// The size of the nonce that starts an encrypted value.
const NONCE_BYTES: usize = 24;

/// The error message for a token of another cluster. This cluster's own tokens are rejected with
/// other messages, because their holders can log in again and need not remove their identity file.
pub const FOREIGN_TOKEN: &str =
    "the account's token is not of this cluster; remove the identity file or choose another";

/// The cluster's secret key for tokens, shared by all servers.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TokenKey([u8; 32]);

impl TokenKey {
    /// Creates a key from 32 secret bytes.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Computes a 16-byte MAC of `bytes`, which is safe to store where others can read it. Each
    /// `purpose` has its own derived key, so a MAC for one purpose is meaningless for another.
    pub fn sign(&self, purpose: &str, bytes: &[u8]) -> u128 {
        first_sixteen(&blake3::keyed_hash(&self.key_for(purpose), bytes))
    }

    /// Encrypts and authenticates a value, and returns the nonce followed by the ciphertext. The
    /// nonce is a keyed hash of the plaintext, so equal values give equal results.
    pub fn encrypt(&self, purpose: &str, plaintext: &[u8]) -> Vec<u8> {
        let mut nonce = [0; NONCE_BYTES];
        let nonce_key = blake3::derive_key("chatty 1 nonces", &self.key_for(purpose));
        blake3::Hasher::new_keyed(&nonce_key).update(plaintext).finalize_xof().fill(&mut nonce);

        // Encryption only fails above 256 GiB.
        let ciphertext = self.cipher(purpose).encrypt(&nonce.into(), plaintext).unwrap_or_default();
        [&nonce[..], &ciphertext].concat()
    }

    /// Reverses [`Self::encrypt`]. Returns `None` if the value was encrypted with another key or
    /// purpose, or has been changed.
    pub fn decrypt(&self, purpose: &str, encrypted: &[u8]) -> Option<Vec<u8>> {
        let (nonce, ciphertext) = encrypted.split_first_chunk::<NONCE_BYTES>()?;
        self.cipher(purpose).decrypt(&(*nonce).into(), ciphertext).ok()
    }

    /// Derives the separate key for one purpose.
    fn key_for(&self, purpose: &str) -> [u8; 32] {
        blake3::derive_key(purpose, &self.0)
    }

    fn cipher(&self, purpose: &str) -> XChaCha20Poly1305 {
        let key = blake3::derive_key("chatty 1 encryption", &self.key_for(purpose));
        XChaCha20Poly1305::new(&key.into())
    }

    /// Hashes a client's IP address. The hash is equal on all servers, and useless to anyone
    /// without the key. Of an IPv6 address only the 64-bit network prefix counts, since one user
    /// controls all addresses with that prefix.
    pub fn address(&self, client: IpAddr) -> AddressHash {
        let bits = match client.to_canonical() {
            IpAddr::V4(address) => u128::from(address.to_bits()),
            // Setting the lower 64 bits leaves only the network prefix.
            IpAddr::V6(address) => address.to_bits() | u128::from(u64::MAX),
        };
        AddressHash(self.sign("chatty address of a client", &bits.to_be_bytes()))
    }
}

impl std::fmt::Debug for TokenKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TokenKey(secret)")
    }
}

/// A client's IP address, as hashed by [`TokenKey::address`]. The default represents an unknown
/// address.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub struct AddressHash(u128);

/// The contents of a token.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Token {
    /// The issuing cluster.
    pub cluster: ClusterId,
    /// The bearer's account.
    pub account: AccountId,
    /// The events on the issuing server's disk that some other server may lack. The client may have
    /// seen them, so its next server waits for them when it attaches.
    pub vector: Vector,
    /// The issuing server's latest timestamp. The bearer's next message gets a later one.
    pub hlc: Hlc,
    /// How the bearer logged in, or `None` for a guest. Serde skips this field, because `seal`
    /// appends it only if it is present.
    #[serde(skip)]
    pub given: Option<LoginClaims>,
}

/// The device that a token was issued to, and the version of the account's credentials at that
/// time. The *credentials* are the password, the second factor and the link to a single sign-on
/// provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LoginClaims {
    /// The version of the credentials, not the password itself: the XOR of the IDs of the last
    /// change to each credential. It is zero (the default) if none was ever changed.
    pub password: Mid,
    /// The time of the latest of those changes. A server that lacks the change can tell from this
    /// that its own version is the outdated one.
    pub set_at: Hlc,
    /// The device that logged in.
    pub device: DeviceId,
}

/// What a token from a login says about its device, in addition to the [`LoginClaims`]. The cluster
/// also stores a *record* of each device, but a server may not have it. Servers before 0.4.0 drop
/// these claims when they renew a token.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
#[doc(hidden)]
pub struct DeviceClaims {
    /// What the device can do.
    pub scope: DeviceScope,
    /// When a server last saw the device's record, in Unix milliseconds.
    pub known_ms: u64,
}

/// What a device can do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[doc(hidden)]
pub enum DeviceScope {
    /// The token doesn't say, so the device's record must be looked up.
    #[default]
    Unknown,
    /// The device has an ordinary login, with all the permissions of its account.
    Full,
    /// The device logged in with an app password or a certificate, and has limited permissions.
    App,
}

impl DeviceClaims {
    pub const fn new(scope: DeviceScope, known_ms: u64) -> Self {
        Self { scope, known_ms }
    }

    /// Reads the device claims from a sealed token, or returns `None` if it has none. The caller
    /// must already have checked the MAC.
    pub fn in_token(token: &[u8]) -> Option<Self> {
        let (body, _) = split_mac(token)?;
        let (.., device): (Token, LoginClaims, Self) = postcard::from_bytes(body).ok()?;
        Some(device)
    }
}

/// Splits a sealed token into its body and its MAC. Returns `None` if it is too short.
fn split_mac(sealed: &[u8]) -> Option<(&[u8], &[u8; MAC_BYTES])> {
    sealed.split_last_chunk::<MAC_BYTES>()
}

impl Token {
    /// Whether the token is a guest's: it was issued while its account had neither a password nor
    /// single sign-on.
    pub fn is_of_guest(&self) -> bool {
        let Some(login) = self.given else { return true };

        // An account that was created through single sign-on has no password either.
        let had_no_password = login.password == Mid::default();
        had_no_password && !self.account.is_of_provider()
    }

    /// Encodes the token and appends its MAC.
    pub fn seal(&self, key: &TokenKey) -> Vec<u8> {
        self.seal_with(key, None)
    }

    /// Like [`Self::seal`], but also includes claims about the device, provided that the token has
    /// login claims.
    #[doc(hidden)]
    pub fn seal_with(&self, key: &TokenKey, device: Option<DeviceClaims>) -> Vec<u8> {
        let mut bytes = crate::types::to_bytes(self);
        if let Some(login) = &self.given {
            bytes.extend(crate::types::to_bytes(login));
            if let Some(device) = &device {
                bytes.extend(crate::types::to_bytes(device));
            }
        }

        let mac = blake3::keyed_hash(&key.0, &bytes);
        bytes.extend_from_slice(mac.as_bytes());
        bytes
    }

    /// Verifies and decodes a token. Returns `None` if this cluster did not issue it.
    pub fn open(bytes: &[u8], key: &TokenKey, cluster: ClusterId) -> Option<Self> {
        if bytes.len() > TOKEN_BYTES_MAX {
            return None;
        }
        let (body, mac) = split_mac(bytes)?;

        // `blake3::Hash` compares in constant time.
        if blake3::keyed_hash(&key.0, body) != blake3::Hash::from_bytes(*mac) {
            return None;
        }
        Self::decode(body).filter(|token| token.cluster == cluster)
    }

    /// Reads a token without checking its MAC. For clients, which do not have the key.
    pub fn unverified(bytes: &[u8]) -> Option<Self> {
        let (body, _) = split_mac(bytes)?;
        Self::decode(body)
    }

    /// Whether this token should replace `other`: it is for the same account but from a different
    /// login, and its credentials are at least as new.
    pub fn supersedes(&self, other: &Self) -> bool {
        // A guest's token gives `None`, which is less than the time of any login.
        let set_at = |token: &Self| token.given.map(|login| login.set_at);
        self.account == other.account && self.given != other.given && set_at(self) >= set_at(other)
    }

    /// Decodes the body of a sealed token, which is everything but the MAC.
    fn decode(body: &[u8]) -> Option<Self> {
        let (token, claim_bytes) = postcard::take_from_bytes::<Self>(body).ok()?;
        if claim_bytes.is_empty() {
            return Some(token);
        }

        // The rest is ignored here. It has the device claims, and whatever a newer version appends.
        let (login, _rest) = postcard::take_from_bytes::<LoginClaims>(claim_bytes).ok()?;
        Some(Self { given: Some(login), ..token })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{Log, Origin};
    use proptest::prelude::*;

    const KEY: TokenKey = TokenKey::new([7; 32]);
    const CLUSTER: ClusterId = ClusterId::new(9);

    fn token() -> Token {
        let account = AccountId::new(3);
        let vector = Vector::new();
        let hlc = Hlc::at_ms(5);
        Token { cluster: CLUSTER, account, vector, hlc, given: None }
    }

    fn login_claims() -> LoginClaims {
        LoginClaims { password: Mid::new(1), set_at: Hlc::at_ms(2), device: DeviceId::new(3) }
    }

    /// A token as a server of the first release decodes it.
    #[derive(Debug, PartialEq, Deserialize)]
    struct Released(ClusterId, AccountId, Vector, Hlc);

    #[test]
    fn login_claims_follow_what_released_servers_read() {
        let guest = token();
        let logged_in = Token { given: Some(login_claims()), ..token() };
        let [guest_bytes, logged_in_bytes] = [&guest, &logged_in].map(|token| token.seal(&KEY));
        let body_end = guest_bytes.len() - MAC_BYTES;
        assert_eq!(guest_bytes[..body_end], logged_in_bytes[..body_end]);
        let decoded: Released = postcard::from_bytes(&logged_in_bytes).unwrap();
        assert_eq!(decoded, Released(CLUSTER, guest.account, Vector::new(), guest.hlc));
        assert_eq!(Token::open(&guest_bytes, &KEY, CLUSTER), Some(guest));
        assert_eq!(Token::open(&logged_in_bytes, &KEY, CLUSTER), Some(logged_in));
    }

    #[test]
    fn encrypted_value_needs_its_key_and_purpose() {
        let mut sealed = KEY.encrypt("a", b"secret");
        assert_eq!(KEY.decrypt("a", &sealed).unwrap(), b"secret");
        assert_eq!(KEY.decrypt("b", &sealed), None);
        assert_eq!(TokenKey::new([8; 32]).decrypt("a", &sealed), None);
        sealed[NONCE_BYTES] ^= 1;
        assert_eq!(KEY.decrypt("a", &sealed), None);
    }

    #[test]
    fn purposes_separate_signatures() {
        let macs = [("a", "x"), ("b", "x"), ("a", "y")]
            .map(|(purpose, bytes)| KEY.sign(purpose, bytes.as_bytes()));
        let distinct: std::collections::BTreeSet<u128> = macs.into_iter().collect();
        assert_eq!((distinct.len(), KEY.sign("a", b"x")), (3, macs[0]));
        // All sixteen bytes are used.
        let used = macs.iter().fold(0, |bits, mac| bits | mac);
        assert!(used.to_be_bytes().iter().all(|byte| *byte != 0));
    }

    #[test]
    fn address_hash_unifies_mapped_ipv4_and_ipv6_networks() {
        let address = |text: &str| KEY.address(text.parse().unwrap());
        assert_eq!(address("10.0.0.1"), address("::ffff:10.0.0.1"));
        assert_eq!(address("2001:db8::1"), address("2001:db8::ffff:2"));
        assert_ne!(address("2001:db8::1"), address("2001:db8:0:1::1"));
        assert_ne!(address("10.0.0.1"), address("10.0.0.2"));
    }

    #[test]
    fn a_token_opens_with_its_key_and_cluster_alone() {
        let sealed = token().seal(&KEY);
        assert_eq!(Token::open(&sealed, &KEY, CLUSTER), Some(token()));
        assert_eq!(Token::open(&sealed, &TokenKey::new([8; 32]), CLUSTER), None);
        assert_eq!(Token::open(&sealed, &KEY, ClusterId::new(1)), None);
    }

    proptest! {
        #[test]
        fn a_changed_token_does_not_open(at in 0usize..1000, bit in 0u8..8) {
            let mut sealed = token().seal(&KEY);
            let at = at % sealed.len();
            sealed[at] ^= 1 << bit;
            prop_assert_eq!(Token::open(&sealed, &KEY, CLUSTER), None);
        }

        #[test]
        fn arbitrary_bytes_do_not_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            prop_assert_eq!(Token::open(&bytes, &KEY, CLUSTER), None);
        }
    }

    #[test]
    fn a_token_may_be_as_long_as_its_bound() {
        let with_logs = |logs: u128| {
            let vector = (1..=logs).map(|n| (Log::of(Origin::new(n)), 1));
            Token { vector: vector.collect(), ..token() }.seal(&KEY)
        };
        let bytes_per_log = with_logs(2).len() - with_logs(1).len();
        let estimate =
            u128::try_from((TOKEN_BYTES_MAX - with_logs(0).len()) / bytes_per_log).unwrap();

        // The estimate ignores that the encoded number of logs grows too. Search downwards for the
        // most logs that fit.
        let mut candidates = (0..200).map(|fewer| estimate - fewer);
        let most_logs = candidates.find(|n| with_logs(*n).len() <= TOKEN_BYTES_MAX).unwrap();

        // A number above 127 takes an extra byte. Use that to reach the limit exactly.
        let padded = |extra_bytes: usize| {
            let upto = |n: u128| if n <= extra_bytes as u128 { 200 } else { 1 };
            let vector = (1..=most_logs).map(|n| (Log::of(Origin::new(n)), upto(n)));
            Token { vector: vector.collect(), ..token() }.seal(&KEY)
        };
        let missing = TOKEN_BYTES_MAX - with_logs(most_logs).len();
        assert_eq!(padded(missing).len(), TOKEN_BYTES_MAX);
        assert!(Token::open(&padded(missing), &KEY, CLUSTER).is_some());
        assert!(Token::open(&padded(missing + 1), &KEY, CLUSTER).is_none());
        assert_eq!(TOKEN_BYTES_MAX, 262_144);
    }
}

//! Session tokens: a client's identity and progress, authenticated by the cluster.
//!
//! A token is a bearer credential. Any server of the cluster can verify its MAC (BLAKE3 keyed with
//! the cluster's token key), so an account needs no lookup and works during a partition.
//!
//! For an account with a password, a token also records the password and device that it was issued
//! for. These fields come last, so servers of the first release ignore them and tokens of
//! passwordless accounts are unchanged.

use std::net::IpAddr;

use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use serde::{Deserialize, Serialize};

use crate::types::first_sixteen;
use crate::types::id::{AccountId, ClusterId, DeviceId, Mid};
use crate::types::time::Hlc;
use crate::types::vector::Vector;

/// The cluster's secret key for tokens, shared by all servers.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TokenKey([u8; 32]);

impl TokenKey {
    /// From 32 secret bytes.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Computes a 16-byte MAC, which is safe to store where others can read it. `purpose` provides
    /// domain separation, so a MAC for one use is meaningless for another.
    pub fn sign(&self, purpose: &str, bytes: &[u8]) -> u128 {
        first_sixteen(&blake3::keyed_hash(&blake3::derive_key(purpose, &self.0), bytes))
    }

    /// Encrypts and authenticates a value. The nonce is a keyed hash of it, so equal values give equal results.
    pub fn encrypt(&self, purpose: &str, plaintext: &[u8]) -> Vec<u8> {
        let mut nonce = [0; NONCE_BYTES];
        let nonce_key =
            blake3::derive_key("chatty 1 nonces", &blake3::derive_key(purpose, &self.0));
        blake3::Hasher::new_keyed(&nonce_key).update(plaintext).finalize_xof().fill(&mut nonce);

        // Encryption only fails above 256 GiB.
        let ciphertext = self.cipher(purpose).encrypt(&nonce.into(), plaintext).unwrap_or_default();
        [&nonce[..], &ciphertext].concat()
    }

    /// Reverses [`Self::encrypt`]. Returns `None` for another key or purpose, and for changed bytes.
    pub fn decrypt(&self, purpose: &str, sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, ciphertext) = sealed.split_first_chunk::<NONCE_BYTES>()?;
        self.cipher(purpose).decrypt(&(*nonce).into(), ciphertext).ok()
    }

    fn cipher(&self, purpose: &str) -> XChaCha20Poly1305 {
        let key = blake3::derive_key("chatty 1 encryption", &blake3::derive_key(purpose, &self.0));
        XChaCha20Poly1305::new(&key.into())
    }

    /// A keyed hash of a client's address, equal on all servers and useless to anyone else. For
    /// IPv6 it covers the network prefix, since one user controls all addresses in it.
    pub fn address(&self, from: IpAddr) -> AddressHash {
        let bits = match from.to_canonical() {
            IpAddr::V4(address) => u128::from(address.to_bits()),
            // Setting the lower 64 bits leaves only the network prefix.
            IpAddr::V6(address) => address.to_bits() | u128::from(u64::MAX),
        };
        AddressHash(self.sign("chatty address of a client", &bits.to_be_bytes()))
    }
}

/// A client's IP address, as hashed by [`TokenKey::address`]. The default represents an unknown
/// address.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub struct AddressHash(u128);

impl std::fmt::Debug for TokenKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TokenKey(secret)")
    }
}

/// The contents of a token.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Token {
    /// The issuing cluster.
    pub cluster: ClusterId,
    /// The bearer's account.
    pub account: AccountId,
    /// The events that were durable at the issuing server and delivered before the token.
    pub vector: Vector,
    /// The server's hybrid clock at issue. The bearer's next message gets a later timestamp.
    pub hlc: Hlc,
    /// How the bearer logged in, or `None` for a guest.
    #[serde(skip)]
    pub given: Option<LoginClaims>,
}

/// The password and device that a token was issued for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LoginClaims {
    /// The change that set the password, combined with those of the second factor and the link to a provider.
    pub password: Mid,
    /// The time of the latest of those changes. A server that lacks that change can tell that it
    /// knows only older credentials.
    pub set_at: Hlc,
    /// The device.
    pub device: DeviceId,
}

/// What a login's token says about its device since 0.4.0. It follows the [`LoginClaims`], and older servers drop it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
#[doc(hidden)]
pub struct DeviceClaims {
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
    Full,
    /// The device is an app password or a certificate.
    App,
}

impl DeviceClaims {
    pub const fn new(scope: DeviceScope, known_ms: u64) -> Self {
        Self { scope, known_ms }
    }

    /// Reads the claims from a token whose MAC has already been checked.
    pub fn in_token(token: &[u8]) -> Option<Self> {
        let (body, _) = split_mac(token)?;
        let (.., device): (Token, LoginClaims, Self) = postcard::from_bytes(body).ok()?;
        Some(device)
    }
}

/// The maximum size of a token, in bytes.
pub const TOKEN_BYTES_MAX: usize = 256 * 1024;
const MAC_BYTES: usize = 32;
const NONCE_BYTES: usize = 24;
/// The error message for a token of another cluster. Tokens of this cluster are rejected with other
/// messages, since their holders can log in with a password.
pub const FOREIGN_TOKEN: &str =
    "the account's token is not of this cluster; remove the identity file or choose another";

/// Splits a sealed token into its body and its MAC. Returns `None` if it is too short.
fn split_mac(sealed: &[u8]) -> Option<(&[u8], &[u8; MAC_BYTES])> {
    sealed.split_last_chunk::<MAC_BYTES>()
}

impl Token {
    /// Whether the token was issued while its account had neither a password nor a provider.
    pub fn is_of_guest(&self) -> bool {
        let Some(login) = self.given else { return true };
        login.password == Mid::default() && !self.account.is_of_provider()
    }

    /// Encodes the token and appends its MAC.
    pub fn seal(&self, key: &TokenKey) -> Vec<u8> {
        self.seal_with(key, None)
    }

    /// Like [`Self::seal`], with claims about the device. Only a login's token includes them.
    #[doc(hidden)]
    pub fn seal_with(&self, key: &TokenKey, device: Option<DeviceClaims>) -> Vec<u8> {
        let mut bytes = crate::types::to_bytes(self);
        if let Some(given) = &self.given {
            bytes.extend(crate::types::to_bytes(given));
            bytes.extend(device.iter().flat_map(crate::types::to_bytes));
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

    /// Whether this token is for the same account as `other`, from a later login or password.
    pub fn supersedes(&self, other: &Self) -> bool {
        let set_at = |token: &Self| token.given.map(|given| given.set_at);
        self.account == other.account && self.given != other.given && set_at(self) >= set_at(other)
    }

    fn decode(body: &[u8]) -> Option<Self> {
        let (token, rest) = postcard::take_from_bytes::<Self>(body).ok()?;
        let given = match rest {
            [] => None,
            // A newer version may append more fields.
            rest => Some(postcard::take_from_bytes(rest).ok()?.0),
        };
        Some(Self { given, ..token })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const KEY: TokenKey = TokenKey::new([7; 32]);
    const CLUSTER: ClusterId = ClusterId::new(9);

    fn token() -> Token {
        let account = AccountId::new(3);
        let vector = Vector::new();
        let hlc = Hlc::at_ms(5);
        Token { cluster: CLUSTER, account, vector, hlc, given: None }
    }

    fn given() -> LoginClaims {
        LoginClaims { password: Mid::new(1), set_at: Hlc::at_ms(2), device: DeviceId::new(3) }
    }

    /// As a server of the first release reads it.
    #[derive(Debug, PartialEq, Deserialize)]
    struct Released(ClusterId, AccountId, Vector, Hlc);

    #[test]
    fn login_claims_follow_what_released_servers_read() {
        let plain = token();
        let named = Token { given: Some(given()), ..token() };
        let [plain_bytes, named_bytes] = [&plain, &named].map(|token| token.seal(&KEY));
        let end = plain_bytes.len() - MAC_BYTES;
        assert_eq!(plain_bytes[..end], named_bytes[..end]);
        let read: Released = postcard::from_bytes(&named_bytes).unwrap();
        assert_eq!(read, Released(CLUSTER, plain.account, Vector::new(), plain.hlc));
        assert_eq!(Token::open(&plain_bytes, &KEY, CLUSTER), Some(plain));
        assert_eq!(Token::open(&named_bytes, &KEY, CLUSTER), Some(named));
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
        let signed = [("a", "x"), ("b", "x"), ("a", "y")]
            .map(|(purpose, bytes)| KEY.sign(purpose, bytes.as_bytes()));
        let different: std::collections::BTreeSet<u128> = signed.into_iter().collect();
        assert_eq!((different.len(), KEY.sign("a", b"x")), (3, signed[0]));
        // All sixteen bytes are used.
        let used = signed.iter().fold(0, |bits, signed| bits | signed);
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
        let sealed = |logs: u128| {
            let vector = (1..=logs)
                .map(|n| (crate::types::id::Log::of(crate::types::id::Origin::new(n)), 1));
            Token { vector: vector.collect(), ..token() }.seal(&KEY)
        };
        let each = sealed(2).len() - sealed(1).len();
        let max = u128::try_from((TOKEN_BYTES_MAX - sealed(0).len()) / each).unwrap();
        // Lengths grow by a byte or two at powers of two, so search for the last that fits.
        let last = (0..200).map(|less| max - less).find(|n| sealed(*n).len() <= TOKEN_BYTES_MAX);
        let last = last.unwrap();
        // A number above 127 takes an extra byte. Use that to reach the limit exactly.
        let filled = |bytes: usize| {
            let upto = |n: u128| if n <= bytes as u128 { 200 } else { 1 };
            let vector = (1..=last)
                .map(|n| (crate::types::id::Log::of(crate::types::id::Origin::new(n)), upto(n)));
            Token { vector: vector.collect(), ..token() }.seal(&KEY)
        };
        let missing = TOKEN_BYTES_MAX - sealed(last).len();
        assert_eq!(filled(missing).len(), TOKEN_BYTES_MAX);
        assert!(Token::open(&filled(missing), &KEY, CLUSTER).is_some());
        assert!(Token::open(&filled(missing + 1), &KEY, CLUSTER).is_none());
        assert_eq!(TOKEN_BYTES_MAX, 262_144);
    }
}

//! The request that adds a TLS client certificate to an account, so that an IRC client can log in
//! with it instead of a password.
//!
//! A certificate is identified by its [`Fingerprint`]. It counts as one of the account's devices,
//! and is listed and revoked like any other. That device's ID and name are derived from the
//! fingerprint.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::first_sixteen;
use crate::types::id::DeviceId;
use crate::types::strings::hex;

/// What a certificate's name starts with in the list of devices. The fingerprint follows, in hex.
pub const DEVICE_PREFIX: &str = "IRC certificate ";

/// The SHA-256 hash of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint(pub [u8; 32]);

impl Fingerprint {
    /// Parses 64 hex digits in either case, ignoring any colons. Returns `None` for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.replace(':', "").to_ascii_lowercase();
        let bytes = hex::decode(&digits)?;
        bytes.try_into().ok().map(Self)
    }

    /// The device ID of this certificate. Ordinary devices get their IDs from their names, but no
    /// name yields a certificate's ID.
    pub fn device(self) -> DeviceId {
        let hash = blake3::derive_key("chatty certificate device", &self.0);
        DeviceId::new(first_sixteen(&hash.into()))
    }

    /// This certificate's name in the list of devices.
    pub fn device_name(self) -> String {
        format!("{DEVICE_PREFIX}{}", hex::encode(&self.0))
    }
}

/// Adds a certificate to the requester's devices, so that its holder can log in on the IRC
/// listener.
///
/// - Response: `Done`.
#[request(99, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddCertificate(pub Fingerprint);

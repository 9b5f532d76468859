//! Logging in with a TLS client certificate.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::first_sixteen;
use crate::types::id::DeviceId;
use crate::types::strings::hex;

/// What the device name of a certificate starts with. Its fingerprint follows.
pub const DEVICE_PREFIX: &str = "IRC certificate ";

/// The SHA-256 hash of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint(pub [u8; 32]);

impl Fingerprint {
    /// Reads hex digits, which colons may separate.
    pub fn parse(text: &str) -> Option<Self> {
        hex::decode(&text.replace(':', "").to_ascii_lowercase())?.try_into().ok().map(Self)
    }

    /// The ID of its device. No device name yields the same one.
    pub fn device(self) -> DeviceId {
        DeviceId::new(first_sixteen(
            &blake3::derive_key("chatty certificate device", &self.0).into(),
        ))
    }

    /// The name of its device.
    pub fn device_name(self) -> String {
        format!("{DEVICE_PREFIX}{}", hex::encode(&self.0))
    }
}

/// Lets the holder of a certificate log in to the requester's account. Answered by done.
///
/// - Response: `Done`. The certificate becomes a device, and logs in on the IRC listener.
#[request(99, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddCertificate(pub Fingerprint);

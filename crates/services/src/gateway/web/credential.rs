//! A certificate with its key, as servers store it and hand it to each other.

use std::time::SystemTime;

use chatty_net::pki::Validity;
use serde::{Deserialize, Serialize};

use super::tls::{certified, chain};

/// A certificate from an ACME authority, or the private root. It has no `Debug`, so that its key
/// cannot end up in a log.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Credential {
    /// What it is for. Servers that need the same subject share one credential.
    pub(super) subject: String,
    /// When its key was first certified, in Unix milliseconds.
    pub(super) created_ms: u64,
    /// The hosts that a root may certify besides those on private networks.
    pub(super) names: Vec<String>,
    /// The certificate and its intermediates, in PEM.
    pub(super) chain: String,
    /// Its private key, in PEM.
    pub(super) key: String,
}

impl Credential {
    pub(super) fn validity(&self) -> Option<Validity> {
        Validity::of(chain(&self.chain).ok()?.first()?).ok()
    }

    /// Whether it can be read, and the key belongs to the certificate.
    pub(super) fn is_intact(&self) -> bool {
        chain(&self.chain).and_then(|chain| certified(chain, &self.key)).is_ok()
    }
}

/// Whether less than a third of a certificate's lifetime is left.
pub(super) fn is_due(validity: Validity, now: SystemTime) -> bool {
    validity.remaining(now) <= validity.remaining(validity.not_before()) / 3
}

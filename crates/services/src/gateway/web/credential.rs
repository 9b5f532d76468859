//! The [`Credential`] behind automatic HTTPS: a certificate together with its private key.
//!
//! The certificate is one of two kinds. Either an ACME authority such as Let's Encrypt has issued
//! it, or it is the *private root*, which the servers create themselves and which signs their
//! certificates for browsers. `automatic_https` gets and stores credentials, and hands them to the
//! other servers.

use std::time::SystemTime;

use chatty_net::pki::Validity;
use serde::{Deserialize, Serialize};

use super::tls;

/// A certificate and its private key. The type doesn't implement `Debug`, so that the key cannot
/// end up in a log.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Credential {
    /// A text that says what the credential is for. It names the cluster, and for ACME also the
    /// host and the authority. Servers that need the same subject share one credential.
    pub(super) subject: String,
    /// When the key was first certified, in Unix milliseconds. Adding names to a root doesn't
    /// change this.
    pub(super) created_ms: u64,
    /// The hosts that a private root may certify besides those on private networks. The list is
    /// empty for an ACME certificate.
    pub(super) names: Vec<String>,
    /// The certificate and its intermediates, in PEM.
    pub(super) chain: String,
    /// The certificate's private key, in PEM.
    pub(super) key: String,
}

impl Credential {
    /// Returns the period in which the certificate is valid, or `None` if it can't be parsed.
    pub(super) fn validity(&self) -> Option<Validity> {
        let certificates = tls::chain(&self.chain).ok()?;
        Validity::of(certificates.first()?).ok()
    }

    /// Whether the chain and the key can be parsed, and the key belongs to the certificate.
    pub(super) fn is_intact(&self) -> bool {
        let Ok(certificates) = tls::chain(&self.chain) else { return false };
        tls::certified(certificates, &self.key).is_ok()
    }
}

/// Whether a certificate is due for renewal, because at most a third of its lifetime is left.
pub(super) fn is_due(validity: Validity, now: SystemTime) -> bool {
    let lifetime = validity.remaining(validity.not_before());
    validity.remaining(now) <= lifetime / 3
}

//! Verifies that a certificate belongs to a server of the cluster, and chooses the time at which to
//! check its validity.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{
    WebPkiServerVerifier, verify_server_cert_signed_by_trust_anchor, verify_server_name,
};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore,
    SignatureScheme,
};

use super::unix;
use crate::pki::{Fingerprint, Validity, authority_cluster, dns_name};

/// Implements handshake signature verification, which is the same for all verifiers.
macro_rules! verify_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls12_signature(message, cert, signed, &algorithms())
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls13_signature(message, cert, signed, &algorithms())
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            algorithms().supported_schemes()
        }
    };
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    rustls::crypto::ring::default_provider().signature_verification_algorithms
}

/// Standard verification, at the time chosen by [`verification_time`].
#[derive(Debug)]
pub(super) struct PeerVerifier<V: ?Sized> {
    pub(super) inner: Arc<V>,
    pub(super) own: Validity,
}

impl<V: ?Sized> PeerVerifier<V> {
    fn at(&self, now: UnixTime, shown: &CertificateDer<'_>) -> UnixTime {
        // The verification rejects anything that is not a certificate.
        Validity::of(shown).map_or(now, |other| verification_time(now, Some(self.own), other))
    }
}

impl ClientCertVerifier for PeerVerifier<dyn ClientCertVerifier> {
    fn offer_client_auth(&self) -> bool {
        self.inner.offer_client_auth()
    }

    fn client_auth_mandatory(&self) -> bool {
        self.inner.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.inner.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.inner.verify_client_cert(end_entity, intermediates, self.at(now, end_entity))
    }

    verify_signatures!();
}

impl ServerCertVerifier for PeerVerifier<WebPkiServerVerifier> {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let now = self.at(now, end_entity);
        self.inner.verify_server_cert(end_entity, intermediates, name, ocsp_response, now)
    }

    verify_signatures!();
}

/// Finds the pinned authority among the certificates shown and verifies the server's against it
/// alone.
#[derive(Debug)]
pub(super) struct PinnedVerifier {
    pub(super) fingerprint: Fingerprint,
    pub(super) accepts_expired: bool,
    /// Whether any certificate will do, because the caller authenticates the server afterwards.
    pub(super) accepts_any: bool,
}

impl PinnedVerifier {
    pub(super) const fn new(fingerprint: Fingerprint) -> Self {
        Self { fingerprint, accepts_expired: false, accepts_any: false }
    }
}

impl ServerCertVerifier for PinnedVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.accepts_any {
            return Ok(ServerCertVerified::assertion());
        }

        let authority = intermediates
            .iter()
            .find(|shown| Fingerprint::of(shown) == self.fingerprint)
            .ok_or(Error::InvalidCertificate(CertificateError::UnknownIssuer))?;
        let cluster = authority_cluster(authority)
            .map_err(|_| Error::InvalidCertificate(CertificateError::BadEncoding))?;
        let name = ServerName::try_from(dns_name(cluster))
            .map_err(|_| Error::InvalidCertificate(CertificateError::NotValidForName))?;
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone().into_owned())?;

        let validity = Validity::of(end_entity)
            .map_err(|_| Error::InvalidCertificate(CertificateError::BadEncoding))?;
        let now = if self.accepts_expired { now.min(unix(validity.not_after())) } else { now };
        verify_leaf(end_entity, &roots, &name, verification_time(now, None, validity))?;
        Ok(ServerCertVerified::assertion())
    }

    verify_signatures!();
}

/// Checks that the certificate is signed by one of `roots`, is valid at `now`, and has this name.
pub(super) fn verify_leaf(
    leaf: &CertificateDer<'_>,
    roots: &RootCertStore,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<(), Error> {
    let leaf = ParsedCertificate::try_from(leaf)?;
    // The authority signs server certificates directly, without intermediates.
    verify_server_cert_signed_by_trust_anchor(&leaf, roots, &[], now, algorithms().all)?;
    verify_server_name(&leaf, name)
}

/// Chooses the time at which to verify a peer's certificate when the clock reads `now`. `own` is
/// the validity of this server's certificate; a client has none.
///
/// The authority never postdates certificates, so every certificate has become valid, whatever the
/// clock says. Only a clock can tell whether it has expired. A server whose own certificate appears
/// expired cannot trust its clock, so it accepts any certificate whose validity overlaps its own.
/// If its clock is right it gains nothing, since the others reject it. (docs/internals/decisions/0010)
fn verification_time(now: UnixTime, own: Option<Validity>, other: Validity) -> UnixTime {
    let begins = unix(other.not_before());
    let ends = unix(other.not_after());
    let at = now.max(begins);
    match own {
        Some(own) if now > unix(own.not_after()) && ends >= unix(own.not_before()) => at.min(ends),
        _ => at,
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    fn good(begins: u64, ends: u64) -> Validity {
        let at = |seconds| SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        Validity::new(at(begins), at(ends))
    }

    #[test]
    fn expired_certificate_is_accepted_only_if_ours_expired_too() {
        let at = |now: u64, own: Option<Validity>, other: Validity| {
            let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(now));
            let at = verification_time(now, own, other);
            at >= unix(other.not_before()) && at <= unix(other.not_after())
        };
        let own = Some(good(100, 200));
        assert!(at(150, own, good(100, 160)));
        assert!(!at(170, own, good(100, 160)), "the clock is right: it has ended");
        assert!(at(900, own, good(150, 250)), "the clock is ahead of both");
        assert!(!at(900, own, good(10, 99)), "they were never good together");
        assert!(at(5, own, good(100, 160)) && at(150, own, good(160, 260)), "a clock is behind");
        assert!(at(5, None, good(100, 160)));
        assert!(!at(900, None, good(100, 160)), "a client has nothing to doubt its clock by");
    }
}

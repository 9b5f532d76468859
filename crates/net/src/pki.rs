//! The cluster's certificate authority, and the certificates that it issues to servers.
//!
//! A cluster has one [`Authority`], whose private key is either on every server or kept offline.
//! Each server gets a certificate with two names:
//!
//! - A DNS name that all servers of the cluster share. TLS verifies this name.
//! - The URI `chatty://<cluster ID>/<server name>/<generation>/<server ID>`, which says which
//!   server it is. [`Identity`] is the parsed form.
//!
//! The authority's own certificate has the URI `chatty://<cluster ID>`. A client *pins* the
//! [`Fingerprint`] of that certificate: it knows only this hash, and trusts no other authority.
//!
//! This module creates and parses certificates. `tls.rs` verifies them.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use chatty_protocol::id::{ClusterId, Generation, ServerId, ServerName};
use chatty_protocol::types::roster::RosterKey;
use chatty_protocol::types::strings::hex;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PublicKeyData, SanType, SubjectPublicKeyInfo,
};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};

/// The start of the URI in the certificate of a server or an authority.
const SCHEME: &str = "chatty://";

/// How long a server's certificate is valid by default: about ten years.
pub const SERVER_VALIDITY: Duration = Duration::from_hours(3650 * 24);
/// The lifetime to ask for if a certificate should never expire.
pub const NO_EXPIRY: Duration = Duration::MAX;
/// The end of the year 9999, as the time since the Unix epoch. In a certificate, this date stands
/// for "no expiry" (RFC 5280, section 4.1.2.5).
const LAST_DATE: Duration = Duration::from_secs(253_402_300_799);
/// Certificates are backdated by this much to allow for clock skew.
const BACKDATE: Duration = Duration::from_hours(1);

/// Why a certificate or key could not be created or read. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PkiError {
    /// The text contains no certificate.
    #[error("this is not a PEM certificate; use the file exactly as chatty wrote it")]
    NotACertificate,
    /// The `chatty://` name is missing or malformed.
    #[error("this is not a chatty {expected} certificate; is it the right file?")]
    NotOfChatty {
        /// The expected kind of certificate: `authority` or `server`.
        expected: &'static str,
    },
    /// The certificate belongs to another key.
    #[error("the key does not match the certificate; use the two files that were created together")]
    KeyMismatch,
    /// The authority was asked to certify a server of another cluster.
    #[error(
        "the authority belongs to cluster {authority} and cannot issue certificates for cluster {asked}"
    )]
    OtherCluster {
        /// The authority's cluster.
        authority: ClusterId,
        /// The cluster of the server that was to be certified.
        asked: ClusterId,
    },
    /// The key or certificate could not be made or read.
    #[error("certificate library: {0}")]
    Library(#[from] rcgen::Error),
}

/// The SHA-256 hash of a certificate, which clients pin.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    /// Computes the fingerprint of a DER certificate.
    pub fn of(certificate: &CertificateDer<'_>) -> Self {
        let digest = ring::digest::digest(&ring::digest::SHA256, certificate);
        let mut bytes = [0; 32];
        bytes.copy_from_slice(digest.as_ref());
        Self(bytes)
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(&self.0))
    }
}

impl fmt::Debug for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Fingerprint({self})")
    }
}

/// The text was not a fingerprint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a fingerprint is 64 hexadecimal digits")]
pub struct NotAFingerprint;

impl FromStr for Fingerprint {
    type Err = NotAFingerprint;
    fn from_str(text: &str) -> Result<Self, NotAFingerprint> {
        let bytes = hex::decode(text).ok_or(NotAFingerprint)?;
        bytes.try_into().map(Self).map_err(|_| NotAFingerprint)
    }
}

/// Says which server a certificate belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    /// The cluster that the server belongs to.
    pub cluster: ClusterId,
    /// The server's name, as in its configuration. A replacement of the server keeps the name.
    pub slot: ServerName,
    /// Orders the servers that have had this name. A replacement gets a higher generation, and the
    /// highest generation holds the name.
    pub generation: Generation,
    /// The ID of the server's data directory. A server that is wiped gets a new ID.
    pub server: ServerId,
}

/// The validity period of a certificate, in whole seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Validity {
    not_before: SystemTime,
    not_after: SystemTime,
}

impl Validity {
    /// Reads the period from a DER certificate, without verifying it.
    ///
    /// # Errors
    /// The input is not a certificate.
    pub fn of(der: &CertificateDer<'_>) -> Result<Self, PkiError> {
        let (_, certificate) =
            X509Certificate::from_der(der).map_err(|_| PkiError::NotACertificate)?;
        Ok(Self::in_certificate(&certificate))
    }

    #[cfg(test)]
    pub(crate) const fn new(not_before: SystemTime, not_after: SystemTime) -> Self {
        Self { not_before, not_after }
    }

    fn in_certificate(certificate: &X509Certificate<'_>) -> Self {
        let validity = certificate.validity();
        Self {
            not_before: from_unix_seconds(validity.not_before.timestamp()),
            not_after: from_unix_seconds(validity.not_after.timestamp()),
        }
    }

    /// Returns the first second of the period.
    pub const fn not_before(self) -> SystemTime {
        self.not_before
    }

    /// Returns the last second of the period.
    pub const fn not_after(self) -> SystemTime {
        self.not_after
    }

    /// Returns the time left at `now`, or zero once expired.
    pub fn remaining(self, now: SystemTime) -> Duration {
        self.not_after.duration_since(now).unwrap_or_default()
    }
}

/// Converts a certificate's date. Dates before 1970 are clamped to 1970.
fn from_unix_seconds(seconds: i64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

impl Identity {
    /// Reads the identity and the validity period from a server's certificate. This does not verify
    /// the certificate: TLS does.
    ///
    /// # Errors
    /// If `der` is not a certificate, or not that of a chatty server.
    pub fn from_certificate(der: &CertificateDer<'_>) -> Result<(Self, Validity), PkiError> {
        let (_, certificate) =
            X509Certificate::from_der(der).map_err(|_| PkiError::NotACertificate)?;
        let not_of_chatty = PkiError::NotOfChatty { expected: "server" };
        let path = chatty_uri_path(&certificate).ok_or(not_of_chatty.clone())?;
        let identity = Self::from_path(path).ok_or(not_of_chatty)?;
        Ok((identity, Validity::in_certificate(&certificate)))
    }

    /// Formats the identity as the URI that a certificate contains.
    fn uri(&self) -> String {
        let Self { cluster, slot: server_name, generation, server } = self;
        format!("{SCHEME}{cluster}/{server_name}/{generation}/{server}")
    }

    /// Parses the part of [`Self::uri`] that follows the scheme.
    fn from_path(path: &str) -> Option<Self> {
        let mut parts = path.split('/');
        let identity = Self {
            cluster: parts.next()?.parse().ok()?,
            slot: ServerName::new(parts.next()?).ok()?,
            generation: parts.next()?.parse().ok()?,
            server: parts.next()?.parse().ok()?,
        };
        let is_fully_parsed = parts.next().is_none();
        is_fully_parsed.then_some(identity)
    }
}

/// The DNS name that all servers of a cluster use in TLS.
pub(crate) fn dns_name(cluster: ClusterId) -> String {
    format!("{:032x}.chatty", cluster.bits())
}

/// Returns what follows `chatty://` in a certificate's URI, if it has exactly one such URI.
fn chatty_uri_path<'a>(certificate: &X509Certificate<'a>) -> Option<&'a str> {
    let extension = certificate.subject_alternative_name().ok()??;
    let names = &extension.value.general_names;
    let mut paths = names.iter().filter_map(|name| match name {
        GeneralName::URI(uri) => uri.strip_prefix(SCHEME),
        _ => None,
    });

    let path = paths.next()?;
    let is_only_path = paths.next().is_none();
    is_only_path.then_some(path)
}

/// Reads the cluster's ID from an authority's certificate. Fails for any other certificate.
pub(crate) fn authority_cluster(der: &CertificateDer<'_>) -> Result<ClusterId, PkiError> {
    let (_, certificate) = X509Certificate::from_der(der).map_err(|_| PkiError::NotACertificate)?;
    chatty_uri_path(&certificate)
        .filter(|_| certificate.is_ca())
        .and_then(|path| path.parse().ok())
        .ok_or(PkiError::NotOfChatty { expected: "authority" })
}

/// A server's certificate and its private key, as written to its files.
#[derive(Clone)]
pub struct Credentials {
    /// The certificate.
    pub cert_pem: String,
    /// The private key (PKCS #8). Anyone who has it can impersonate this server.
    pub key_pem: String,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("cert_pem", &self.cert_pem).finish_non_exhaustive()
    }
}

/// The certificate authority of a cluster, with its private key.
pub struct Authority {
    cluster: ClusterId,
    /// The authority's self-signed certificate.
    cert: CertificateDer<'static>,
    /// The same certificate as PEM text.
    cert_pem: String,
    key: KeyPair,
}

impl fmt::Debug for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

impl Authority {
    /// Creates the certificate authority for a new cluster.
    ///
    /// # Errors
    /// [`PkiError::Library`] if the system has no randomness.
    pub fn generate(cluster: ClusterId) -> Result<Self, PkiError> {
        let key = KeyPair::generate()?;
        let mut params = common_params(&format!("chatty cluster {cluster}"), NO_EXPIRY);
        params.subject_alt_names = vec![uri_alt_name(&format!("{SCHEME}{cluster}"))?];

        // A path length of 0 means that the authority can't issue intermediate authorities.
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let cert = params.self_signed(&key)?;
        Ok(Self { cluster, cert_pem: cert.pem(), cert: cert.der().clone(), key })
    }

    /// Loads an authority from its certificate and key.
    ///
    /// # Errors
    /// If either is invalid, or they do not match.
    pub fn load(cert_pem: &str, key_pem: &str) -> Result<Self, PkiError> {
        let cert = CertificateDer::from_pem_slice(cert_pem.as_bytes())
            .map_err(|_| PkiError::NotACertificate)?;
        let cluster = authority_cluster(&cert)?;
        let key = KeyPair::from_pem(key_pem)?;

        let (_, parsed) =
            X509Certificate::from_der(&cert).map_err(|_| PkiError::NotACertificate)?;
        if parsed.public_key().raw != key.subject_public_key_info() {
            return Err(PkiError::KeyMismatch);
        }
        Ok(Self { cluster, cert_pem: cert_pem.to_owned(), cert, key })
    }

    /// Returns the cluster that this authority issues certificates for.
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Returns the public certificate, which every server has.
    pub fn cert_pem(&self) -> &str {
        &self.cert_pem
    }

    /// Returns the private key. Anyone who has it can create servers of this cluster.
    pub fn key_pem(&self) -> String {
        self.key.serialize_pem()
    }

    /// Derives the key that signs rosters, and the join links with which new servers enter the
    /// cluster.
    pub fn roster_key(&self) -> RosterKey {
        RosterKey::derive(self.key.serialized_der())
    }

    /// Returns the fingerprint that clients pin.
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.cert)
    }

    /// Issues a key and certificate for a server, valid from an hour ago until `validity` from now
    /// (see [`SERVER_VALIDITY`]).
    ///
    /// # Errors
    /// [`PkiError::OtherCluster`] if the identity belongs to another cluster.
    pub fn issue_server(
        &self,
        identity: &Identity,
        validity: Duration,
    ) -> Result<Credentials, PkiError> {
        let key = KeyPair::generate()?;
        let cert_pem = self.certify(identity, &key, validity)?;
        Ok(Credentials { cert_pem, key_pem: key.serialize_pem() })
    }

    /// Issues a new certificate for an existing certificate's key, valid from an hour ago until
    /// `validity` from now. Returns it as PEM. The server's private key is not needed.
    ///
    /// # Errors
    /// [`PkiError::OtherCluster`] if the identity belongs to another cluster, or
    /// [`PkiError::NotACertificate`] if `old_pem` is not a certificate.
    pub fn renew_server(
        &self,
        identity: &Identity,
        old_pem: &str,
        validity: Duration,
    ) -> Result<String, PkiError> {
        let old_der = CertificateDer::from_pem_slice(old_pem.as_bytes())
            .map_err(|_| PkiError::NotACertificate)?;
        let (_, old_certificate) =
            X509Certificate::from_der(&old_der).map_err(|_| PkiError::NotACertificate)?;
        self.certify_key(identity, old_certificate.public_key().raw, validity)
    }

    /// Issues a certificate for a public key, given as a SubjectPublicKeyInfo in DER. Returns the
    /// certificate as PEM.
    ///
    /// # Errors
    /// [`PkiError::OtherCluster`] if the identity belongs to another cluster, or
    /// [`PkiError::Library`] if the key is malformed.
    pub fn certify_key(
        &self,
        identity: &Identity,
        public_key: &[u8],
        validity: Duration,
    ) -> Result<String, PkiError> {
        self.certify(identity, &SubjectPublicKeyInfo::from_der(public_key)?, validity)
    }

    /// Signs a certificate which says that `key` belongs to the server `identity`. Returns it as
    /// PEM.
    fn certify(
        &self,
        identity: &Identity,
        key: &impl PublicKeyData,
        validity: Duration,
    ) -> Result<String, PkiError> {
        if identity.cluster != self.cluster {
            return Err(PkiError::OtherCluster {
                authority: self.cluster,
                asked: identity.cluster,
            });
        }

        let mut params = common_params(&format!("chatty server {}", identity.slot), validity);
        let shared_name = SanType::DnsName(dns_name(identity.cluster).try_into()?);
        let own_name = uri_alt_name(&identity.uri())?;
        params.subject_alt_names = vec![shared_name, own_name];
        params.is_ca = IsCa::ExplicitNoCa;
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];

        // A server is the TLS client when it dials other servers.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];

        let issuer = Issuer::from_ca_cert_der(&self.cert, &self.key)?;
        let cert = params.signed_by(key, &issuer)?;
        Ok(cert.pem())
    }
}

/// The parameters that all certificates have: a common name and a validity period.
fn common_params(common_name: &str, validity: Duration) -> CertificateParams {
    let now = SystemTime::now();
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);

    // `NO_EXPIRY` overflows the addition, and so ends at the last date.
    let last_date = SystemTime::UNIX_EPOCH + LAST_DATE;
    let requested_end = now.checked_add(validity).unwrap_or(last_date);
    params.not_before = (now - BACKDATE).into();
    params.not_after = requested_end.min(last_date).into();
    params
}

/// Wraps a URI as a subject alternative name of a certificate.
fn uri_alt_name(text: &str) -> Result<SanType, PkiError> {
    Ok(SanType::URI(text.try_into()?))
}

#[cfg(test)]
mod tests;

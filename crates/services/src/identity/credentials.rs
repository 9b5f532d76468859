//! Loads the files that identify a server, and checks them against its configuration.
//!
//! There are four files: the server's certificate, its private key, the certificate of the
//! *authority*, and the *token key*. The authority is the cluster's own certificate authority. The
//! token key is a secret that all servers share, and with which they sign session tokens.
//!
//! The token key's file has the following form. Older versions wrote no first line.
//!
//! ```text
//! cluster <the cluster's ID>
//! <the key, as 64 hexadecimal digits>
//! ```

use std::path::PathBuf;

use chatty_core::id::{ClusterId, ServerName};
use chatty_core::token::TokenKey;
use chatty_core::types::strings::hex;
use chatty_net::pki::{PkiError, Validity};
use chatty_net::{Credentials, CredentialsError, Identity};
use chatty_runtime::system::files::{self, FileError};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::config::Config;
use crate::identity::authority;

/// A server's certificate, keys and derived secrets.
#[derive(Debug)]
pub struct ServerCredentials {
    /// The identity in the certificate.
    pub identity: Identity,
    /// The certificate's validity period.
    pub validity: Validity,
    /// The certificate and its private key, as PEM text.
    pub credentials: Credentials,
    /// The authority's certificate.
    pub authority_pem: String,
    /// The key that signs session tokens.
    pub token_key: TokenKey,
    /// The cluster that the token key's file names, or `None` if an older version wrote the file.
    pub token_key_of: Option<ClusterId>,
    /// The secret for QUIC stateless resets, with which a restarted server immediately ends the
    /// connections of its previous process. Each server name has a different secret.
    pub reset_secret: [u8; 32],
    /// The cluster-wide secret that signs links to the `/live` dashboard.
    pub live_secret: [u8; 32],
}

/// Why a server's files cannot be used. None of them was changed.
#[derive(Debug, thiserror::Error)]
pub enum LoadCredentialsError {
    /// A file is missing or unreadable.
    #[error(transparent)]
    File(#[from] FileError),
    /// The certificate cannot be read.
    #[error("{}: {source}", file.display())]
    Certificate {
        /// The file.
        file: PathBuf,
        /// What is wrong.
        source: CredentialsError,
    },
    /// The certificate was issued for another server name.
    #[error(
        "{}: the certificate belongs to server {of}, but the configuration to {name}; copy both from the same \
         folder of the cluster", file.display()
    )]
    OtherServerName {
        /// The file.
        file: PathBuf,
        /// The name in the certificate.
        of: ServerName,
        /// The name in the configuration.
        name: ServerName,
    },
    /// The token key is malformed.
    #[error("{}: a token key is 64 hexadecimal digits; copy it from another server", file.display())]
    TokenKey {
        /// The file.
        file: PathBuf,
    },
    /// The token key belongs to another cluster.
    #[error(
        "{}: the token key belongs to cluster {of}, but the certificate to {cluster}; copy it from another \
         server of this cluster",
        file.display()
    )]
    OtherTokenKey {
        /// The file.
        file: PathBuf,
        /// The key's cluster.
        of: ClusterId,
        /// The certificate's cluster.
        cluster: ClusterId,
    },
}

/// Reads a server's certificates and keys, and derives its secrets from the token key.
///
/// This does not check that the authority signed the certificate, or that the private key belongs
/// to the certificate. [`chatty_net::Endpoint::server`] checks both.
///
/// # Errors
/// See [`LoadCredentialsError`].
pub fn load(config: &Config) -> Result<ServerCredentials, LoadCredentialsError> {
    // A server that holds the authority's key has its current certificate in the data folder. If
    // it got that key from `chatty-server adopt`, its configuration still names an earlier
    // certificate, which expires.
    let has_authority_key = authority::key_file(&config.data).exists();
    let cert_file = if has_authority_key {
        authority::certificate_file(&config.data)
    } else {
        config.certificate.clone()
    };

    let cert_pem = files::read(&cert_file)?;
    let key_pem = files::read(&config.key)?;
    let authority_pem = files::read(&config.authority)?;
    let (identity, validity) = identity_of(&cert_pem)
        .map_err(|source| LoadCredentialsError::Certificate { file: cert_file.clone(), source })?;

    // `slot` is the server name in the certificate.
    if identity.slot != config.name {
        return Err(LoadCredentialsError::OtherServerName {
            file: cert_file,
            of: identity.slot,
            name: config.name.clone(),
        });
    }

    let token_file_text = files::read(&config.token_key)?;
    let (token_key_of, token_key) = parse_token_key(&token_file_text)
        .ok_or_else(|| LoadCredentialsError::TokenKey { file: config.token_key.clone() })?;

    // The reset secret is not derived from the server's private key, which changes when its data is
    // lost. Even then, the new process must be able to reset the old one's connections.
    let material = format!("{token_file_text}\n{}", identity.slot);
    let reset_secret =
        blake3::derive_key("chatty 1 stateless reset of a slot", material.as_bytes());

    // All servers must derive the same live secret, but older files lack the cluster's line. So
    // use only the key, which is the file's last word.
    let hex_key = token_file_text.split_whitespace().next_back().unwrap_or_default();
    let live_secret = blake3::derive_key("chatty 1 links to the live page", hex_key.as_bytes());

    let credentials = Credentials { cert_pem, key_pem };
    Ok(ServerCredentials {
        identity,
        validity,
        credentials,
        authority_pem,
        token_key,
        token_key_of,
        reset_secret,
        live_secret,
    })
}

impl ServerCredentials {
    /// Checks that the token key belongs to the certificate's cluster, if its file names a cluster.
    /// Verify the certificate against the authority first, or a wrong certificate would be
    /// reported as a wrong token key.
    ///
    /// # Errors
    /// [`LoadCredentialsError::OtherTokenKey`].
    pub(crate) fn check_token_key(&self, config: &Config) -> Result<(), LoadCredentialsError> {
        let cluster = self.identity.cluster;
        if let Some(key_cluster) = self.token_key_of
            && key_cluster != cluster
        {
            let file = config.token_key.clone();
            return Err(LoadCredentialsError::OtherTokenKey { file, of: key_cluster, cluster });
        }
        Ok(())
    }
}

/// Reads the identity and the validity period from a certificate, without verifying it.
#[doc(hidden)]
pub fn identity_of(pem: &str) -> Result<(Identity, Validity), CredentialsError> {
    let leaf =
        CertificateDer::from_pem_slice(pem.as_bytes()).map_err(|_| PkiError::NotACertificate)?;
    Ok(Identity::from_certificate(&leaf)?)
}

/// Formats a token key file: a line that names the cluster, then the key.
#[doc(hidden)]
pub fn token_key_text(cluster: ClusterId, hex_key: &str) -> String {
    format!("{CLUSTER_LINE_PREFIX}{cluster}\n{hex_key}\n")
}

/// The start of the line that names the cluster in a token key file.
const CLUSTER_LINE_PREFIX: &str = "cluster ";

/// Parses a token key file into its cluster and key. Returns `None` if the file is malformed.
///
/// The cluster is `None` if the file doesn't name one. Such a key may belong to any cluster.
pub fn parse_token_key(text: &str) -> Option<(Option<ClusterId>, TokenKey)> {
    let text = text.trim();
    let (cluster, hex_key) = match text.strip_prefix(CLUSTER_LINE_PREFIX) {
        Some(rest) => {
            let (cluster_id, key_line) = rest.split_once('\n')?;
            (Some(cluster_id.trim().parse().ok()?), key_line.trim())
        }
        None => (None, text),
    };
    let key = hex::decode(hex_key)?.try_into().ok()?;
    Some((cluster, TokenKey::new(key)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_key_is_exactly_64_hex_digits() {
        let key = parse_token_key(&format!("{}ff\n", "01".repeat(31)));
        let mut bytes = [1; 32];
        bytes[31] = 255;
        assert_eq!(key, Some((None, TokenKey::new(bytes))), "the cluster line is optional");
        assert_eq!(
            parse_token_key(&format!("{}FF", "01".repeat(31))),
            key,
            "upper case is accepted"
        );
        let wrong_lengths = [0, 62, 63, 66].map(|length| "0".repeat(length));
        for bad in wrong_lengths.into_iter().chain(["g".repeat(64), format!("+{}", "0".repeat(63))])
        {
            assert_eq!(parse_token_key(&bad), None);
            assert_eq!(parse_token_key(&token_key_text(ClusterId::new(1), &bad)), None);
        }
        assert_eq!(parse_token_key(&format!("cluster me\n{}", "0".repeat(64))), None);
    }

    #[test]
    fn token_key_file_names_its_cluster() {
        let text = token_key_text(ClusterId::new(9), &"00".repeat(32));
        let key = TokenKey::new([0; 32]);
        assert_eq!(parse_token_key(&text), Some((Some(ClusterId::new(9)), key)));
    }
}

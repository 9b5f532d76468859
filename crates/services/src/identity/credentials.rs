//! Loads the files that identify a server, and checks them against its configuration.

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
    /// The certificate and its key.
    pub credentials: Credentials,
    /// The authority's certificate.
    pub authority_pem: String,
    /// The key of the session tokens.
    pub token_key: TokenKey,
    /// The cluster of that key, or `None` if an older version wrote the file.
    pub token_key_of: Option<ClusterId>,
    /// The secret for QUIC stateless resets, which end an earlier process's connections
    /// immediately. It is specific to the server name.
    pub reset_secret: [u8; 32],
    /// The cluster-wide secret that signs links to the `/live` dashboard.
    pub live_secret: [u8; 32],
}

/// Why the files cannot be used. Nothing was touched.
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

/// Reads the files of a server. Whether the authority signed the certificate and whether the key
/// belongs to it is checked by [`chatty_net::Endpoint::server`].
///
/// # Errors
/// See [`LoadCredentialsError`].
pub fn load(config: &Config) -> Result<ServerCredentials, LoadCredentialsError> {
    // A server that holds the authority's key has its certificate in the data folder. After
    // `adopt`, its configuration still names the earlier certificate, which expires.
    let is_adopted = authority::key_file(&config.data).exists();
    let file = if is_adopted {
        authority::certificate_file(&config.data)
    } else {
        config.certificate.clone()
    };

    let cert_pem = files::read(&file)?;
    let key_pem = files::read(&config.key)?;
    let authority_pem = files::read(&config.authority)?;
    let (identity, validity) = identity_of(&cert_pem)
        .map_err(|source| LoadCredentialsError::Certificate { file: file.clone(), source })?;
    if identity.slot != config.name {
        let of = identity.slot;
        let name = config.name.clone();
        return Err(LoadCredentialsError::OtherServerName { file, of, name });
    }

    let text = files::read(&config.token_key)?;
    let (token_key_of, token_key) = parse_token_key(&text)
        .ok_or_else(|| LoadCredentialsError::TokenKey { file: config.token_key.clone() })?;

    // Not derived from the server's own key, which changes when its data is lost. Even then, the
    // new process must be able to reset the old one's connections.
    let material = format!("{text}\n{}", identity.slot);
    let reset_secret =
        blake3::derive_key("chatty 1 stateless reset of a slot", material.as_bytes());

    // Use only the key, which comes last, because older files lack the cluster's line before it.
    let key_text = text.split_whitespace().next_back().unwrap_or_default();
    let live_secret = blake3::derive_key("chatty 1 links to the live page", key_text.as_bytes());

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
        if let Some(of) = self.token_key_of
            && of != cluster
        {
            let file = config.token_key.clone();
            return Err(LoadCredentialsError::OtherTokenKey { file, of, cluster });
        }
        Ok(())
    }
}

/// Reads the identity from a certificate without verifying it.
#[doc(hidden)]
pub fn identity_of(pem: &str) -> Result<(Identity, Validity), CredentialsError> {
    let leaf =
        CertificateDer::from_pem_slice(pem.as_bytes()).map_err(|_| PkiError::NotACertificate)?;
    Ok(Identity::from_certificate(&leaf)?)
}

/// Formats a token key file: the cluster, then the key. Older versions wrote no first line, so a
/// file without it may belong to any cluster.
#[doc(hidden)]
pub fn token_key_text(cluster: ClusterId, hex_key: &str) -> String {
    format!("{TOKEN_KEY_OF}{cluster}\n{hex_key}\n")
}

/// The start of the line that names the cluster in a token key file.
const TOKEN_KEY_OF: &str = "cluster ";

/// Parses a token key file into its cluster and key.
pub fn parse_token_key(text: &str) -> Option<(Option<ClusterId>, TokenKey)> {
    let text = text.trim();
    let (cluster, text) = match text.strip_prefix(TOKEN_KEY_OF) {
        Some(rest) => {
            let (cluster, key) = rest.split_once('\n')?;
            (Some(cluster.trim().parse().ok()?), key.trim())
        }
        None => (None, text),
    };
    let key = hex::decode(text)?.try_into().ok()?;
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
        assert_eq!(key, Some((None, TokenKey::new(bytes))), "as older versions wrote it");
        assert_eq!(parse_token_key(&format!("{}FF", "01".repeat(31))), key, "in capitals");
        let lengths = [0, 62, 63, 66].map(|length| "0".repeat(length));
        for bad in lengths.into_iter().chain(["g".repeat(64), format!("+{}", "0".repeat(63))]) {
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

//! TLS for the TCP gateway: holds the current certificates, and chooses one for each handshake.
//!
//! Browsers and IRC clients get the web app's certificate, if there is one. Native clients get the
//! cluster's certificate, the only one they accept. An ACME authority gets the answer to its
//! challenge.

use std::io;
use std::net::IpAddr;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};

use chatty_net::pki::Validity;
use chatty_runtime::system::files;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{Acceptor, NoClientAuth};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{Error, InconsistentKeys, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

use super::client_certificate::AnyCertificate;
use crate::config::Certificate;
use crate::identity::credentials::ServerCredentials;

/// The ALPN protocol of native clients, the same as over QUIC.
const ALPN_NATIVE: &[u8] = b"chatty-c/1";
/// The ALPN protocol of their file transfers.
const ALPN_TRANSFER: &[u8] = b"chatty-f/1";
/// The ALPN protocols of browsers. They open a WebSocket with the second.
const ALPN_HTTP2: &[u8] = b"h2";
const ALPN_HTTP: &[u8] = b"http/1.1";
/// The ALPN protocol of an ACME authority that validates a challenge (RFC 8737).
const ALPN_ACME: &[u8] = b"acme-tls/1";

/// Which origin a certificate is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// The origin that users open. With a private root, the task that certifies this origin also
    /// certifies the other two.
    Main,
    /// The origin that leads to this server alone. Each server orders its own certificate for it.
    Direct,
    /// The previous public name.
    Previous,
}

/// The current certificates. Clones share them.
#[derive(Clone)]
pub(crate) struct Certificates(Arc<Inner>);

struct Inner {
    /// The paths of the web app's certificate and key, if the operator provides them.
    files: Option<Certificate>,
    configs: RwLock<TlsConfigs>,
    /// The certificates of this server's other origins.
    others: Vec<(Scope, Certificates)>,
}

#[derive(Clone, Default)]
struct TlsConfigs {
    native: Option<Arc<ServerConfig>>,
    web: Option<WebConfigs>,
    /// The certificate chain and the key, as they were last loaded from the operator's files.
    loaded_files: Option<(String, String)>,
    /// The answer to the current ACME challenge.
    challenge: Option<Arc<ServerConfig>>,
    /// The private root that signed the certificate for browsers.
    root: Option<Arc<CertificateDer<'static>>>,
    https_error: Option<String>,
    /// The host that these configurations are for. It only matters in [`Inner::others`].
    host: String,
}

/// The uses of the web app's certificate.
#[derive(Clone)]
struct WebConfigs {
    browser: Arc<ServerConfig>,
    irc: Arc<ServerConfig>,
    validity: Option<Validity>,
}

/// An accepted connection, by kind of client.
pub(super) enum TlsClient {
    /// A browser or another HTTP client.
    Browser(Box<TlsStream<TcpStream>>),
    /// An HTTP client that uses HTTP/2.
    Http2(Box<TlsStream<TcpStream>>),
    /// A native chatty client.
    Native(Box<TlsStream<TcpStream>>),
    /// A native client that transfers a file.
    Transfer(Box<TlsStream<TcpStream>>),
    /// An ACME authority, which needs nothing but the handshake.
    Validator(Box<TlsStream<TcpStream>>),
}

impl Certificates {
    /// Loads the certificates at startup. If the web certificate is unusable, the error is logged
    /// and the server runs without it.
    pub(crate) fn new(files: Option<Certificate>, credentials: &ServerCredentials) -> Self {
        let others =
            [Scope::Direct, Scope::Previous].map(|scope| (scope, Self::unloaded(None, Vec::new())));
        let this = Self::unloaded(files, others.into());

        this.set_cluster_certificate(credentials);
        if let Err(error) = this.reload() {
            tracing::error!("{error}");
        }
        this
    }

    fn unloaded(files: Option<Certificate>, others: Vec<(Scope, Self)>) -> Self {
        Self(Arc::new(Inner { files, configs: RwLock::default(), others }))
    }

    /// Presents this cluster certificate to native clients from now on.
    pub(crate) fn set_cluster_certificate(&self, credentials: &ServerCredentials) {
        match for_native_clients(credentials) {
            Ok(config) => self.change(|configs| configs.native = Some(config)),
            // Unlikely, since the QUIC endpoint just accepted it.
            Err(error) => tracing::error!("cannot offer TLS over TCP to native clients: {error}"),
        }
    }

    /// Reloads the web certificate. Returns a message if it changed.
    ///
    /// # Errors
    /// The files are unusable. The previous certificate stays in use.
    pub(crate) fn reload(&self) -> Result<Option<String>, String> {
        let Some(paths) = &self.0.files else { return Ok(None) };
        let read =
            |path: &Path| files::read(path).map_err(|error| self.reload_error(error.to_string()));
        let contents = (read(&paths.chain)?, read(&paths.key)?);
        if self.configs().loaded_files.as_ref() == Some(&contents) {
            return Ok(None);
        }

        let (chain_pem, key_pem) = &contents;
        let web = for_browsers(chain_pem, key_pem)
            .map_err(|cause| self.reload_error(format!("{}: {cause}", paths.chain.display())))?;
        self.change(|configs| {
            configs.web = Some(web);
            configs.loaded_files = Some(contents);
        });
        Ok(Some("loaded a new certificate for the web app".to_owned()))
    }

    /// Adds to the cause of a failed reload what the failure means for the web app.
    fn reload_error(&self, cause: String) -> String {
        let consequence = if self.configs().web.is_some() {
            "the web app keeps its current certificate"
        } else {
            "the web app has no certificate"
        };
        format!("{cause}; {consequence}")
    }

    /// Returns the validity of the certificate for browsers, if there is one.
    pub(crate) fn validity(&self) -> Option<Validity> {
        self.configs().web?.validity
    }

    /// Returns why the last attempt to get or renew that certificate failed, here or on a linked
    /// server that shares it. It is cleared once there is a fresh certificate.
    pub(crate) fn https_error(&self) -> Option<String> {
        self.configs()
            .https_error
            .or_else(|| self.0.others.iter().find_map(|(_, other)| other.https_error()))
    }

    /// Returns the certificates of a scope, and records that they are for `host`. If the scope has
    /// no separate ones, it uses `self`.
    ///
    /// The other origins have separate certificates, so that a failure to get or to trust them does
    /// not affect the public name.
    pub(super) fn of(&self, scope: Scope, host: &str) -> Self {
        let found = self.0.others.iter().find(|(other_scope, _)| *other_scope == scope);
        let other = found.map_or(self, |(_, other)| other);
        other.change(|configs| host.clone_into(&mut configs.host));
        other.clone()
    }

    /// What to present in a handshake with this server name.
    fn configs_for(&self, name: Option<&str>) -> TlsConfigs {
        let mut configs = self.configs();
        let mut others = self.0.others.iter().map(|(_, other)| other.configs());
        if let Some(other) = others.find(|other| is_for_host(name, &other.host)) {
            configs.web = other.web.or(configs.web);
            configs.challenge = other.challenge;
        }
        configs
    }

    pub(super) fn set_https_error(&self, error: Option<String>) {
        self.change(|configs| configs.https_error = error);
    }

    /// Presents this certificate to browsers from now on. `root` is the private root, if one
    /// signed it.
    pub(super) fn set_for_browsers(
        &self,
        chain: &str,
        key: &str,
        root: Option<CertificateDer<'static>>,
    ) -> Result<(), String> {
        let web = for_browsers(chain, key)?;
        self.change(|configs| {
            configs.web = Some(web);
            configs.root = root.map(Arc::new);
        });
        Ok(())
    }

    /// Returns the root that devices must install, with `https = "private"`.
    pub(super) fn private_root(&self) -> Option<Arc<CertificateDer<'static>>> {
        self.0.configs.read().unwrap_or_else(PoisonError::into_inner).root.clone()
    }

    /// Sets or clears the certificate and key that answer an ACME challenge.
    pub(super) fn set_challenge(&self, answer: Option<(String, String)>) -> Result<(), String> {
        let answer = match answer {
            Some((certificate, key)) => Some(for_challenge(&certificate, &key)?),
            None => None,
        };
        self.change(|configs| configs.challenge = answer);
        Ok(())
    }

    fn configs(&self) -> TlsConfigs {
        self.0.configs.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn change(&self, change: impl FnOnce(&mut TlsConfigs)) {
        change(&mut self.0.configs.write().unwrap_or_else(PoisonError::into_inner));
    }

    /// Performs a handshake, choosing the certificate by the client's ALPN protocols.
    ///
    /// # Errors
    /// Why the handshake failed.
    pub(super) async fn accept(&self, stream: TcpStream) -> Result<TlsClient, String> {
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await;
        let hello = hello.map_err(|error| error.to_string())?;
        let offers = |wanted: &[u8]| {
            hello.client_hello().alpn().is_some_and(|mut all| all.any(|offered| offered == wanted))
        };
        let configs = self.configs_for(hello.client_hello().server_name());
        let (config, client): (_, fn(_) -> TlsClient) = if offers(ALPN_NATIVE) {
            (configs.native, TlsClient::Native)
        } else if offers(ALPN_TRANSFER) {
            (configs.native, TlsClient::Transfer)
        } else if offers(ALPN_ACME) {
            (configs.challenge, TlsClient::Validator)
        } else if offers(ALPN_HTTP2) {
            (configs.web.map(|web| web.browser), TlsClient::Http2)
        } else {
            (configs.web.map(|web| web.browser), TlsClient::Browser)
        };

        let config = config.ok_or("there is no certificate for this kind of client")?;
        let stream = hello.into_stream(config).await.map_err(|error| error.to_string())?;
        Ok(client(Box::new(stream)))
    }

    /// Performs the handshake of an IRC client, which may present a certificate of its own.
    pub(in crate::gateway) async fn accept_irc(
        &self,
        stream: TcpStream,
    ) -> io::Result<TlsStream<TcpStream>> {
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        // Some IRC clients send no name, although they expect the public one. The placeholder `*`
        // matches no other origin, so they get the main certificate.
        let configs = self.configs_for(Some(hello.client_hello().server_name().unwrap_or("*")));
        let web = configs.web.ok_or_else(|| io::Error::other("the web app has no certificate"))?;
        hello.into_stream(web.irc).await
    }
}

/// Whether a handshake with this server name is for a host. For an IP address, browsers send no
/// name, and an ACME authority sends its reverse name (RFC 8738).
fn is_for_host(name: Option<&str>, host: &str) -> bool {
    match host.parse::<IpAddr>() {
        Ok(_) => {
            name.is_none_or(|name| name.ends_with(".in-addr.arpa") || name.ends_with(".ip6.arpa"))
        }
        Err(_) => name.is_some_and(|name| name.eq_ignore_ascii_case(host)),
    }
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Parses the certificates in a PEM text, in which the server's own comes first.
pub(super) fn chain(pem: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let chain = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>();
    match chain {
        Ok(chain) if !chain.is_empty() => Ok(chain),
        _ => Err("it contains no PEM certificate".to_owned()),
    }
}

/// Pairs a certificate with its key.
///
/// # Errors
/// If they do not match, or the key cannot be read.
pub(super) fn certified(
    chain: Vec<CertificateDer<'static>>,
    key: &str,
) -> Result<CertifiedKey, String> {
    CertifiedKey::from_der(chain, private_key(key)?, &provider()).map_err(|error| match error {
        Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => {
            "the key does not match the certificate".to_owned()
        }
        other => format!("TLS: {other}"),
    })
}

fn private_key(pem: &str) -> Result<PrivateKeyDer<'static>, String> {
    PrivateKeyDer::from_pem_slice(pem.as_bytes())
        .map_err(|_| "its key is not a PEM private key".to_owned())
}

/// Builds the TLS configuration that presents the cluster's certificate.
fn for_native_clients(credentials: &ServerCredentials) -> Result<Arc<ServerConfig>, String> {
    let own = CertificateDer::pem_slice_iter(credentials.credentials.cert_pem.as_bytes()).take(1);
    let authorities = CertificateDer::pem_slice_iter(credentials.authority_pem.as_bytes());
    let chain = own.chain(authorities).collect::<Result<Vec<_>, _>>();
    let chain = chain.map_err(|_| "no certificate".to_owned())?;

    let key = certified(chain, &credentials.credentials.key_pem)?;
    config(key, &[ALPN_NATIVE, ALPN_TRANSFER])
}

/// Builds the TLS configurations that present the web app's certificate.
fn for_browsers(pem: &str, key: &str) -> Result<WebConfigs, String> {
    let chain = chain(pem)?;
    let validity = chain.first().and_then(|leaf| Validity::of(leaf).ok());
    let key = certified(chain, key)?;
    let clients = Arc::new(AnyCertificate(provider().signature_verification_algorithms));
    let irc = config_with(key.clone(), &[], clients)?;
    Ok(WebConfigs { browser: config(key, &[ALPN_HTTP2, ALPN_HTTP])?, irc, validity })
}

/// Builds the TLS configuration that answers an ACME challenge.
fn for_challenge(certificate: &str, key: &str) -> Result<Arc<ServerConfig>, String> {
    let key = provider().key_provider.load_private_key(private_key(key)?);
    // `certified` would reject the challenge's critical extension.
    let key = CertifiedKey::new(chain(certificate)?, key.map_err(|error| error.to_string())?);
    config(key, &[ALPN_ACME])
}

fn config(key: CertifiedKey, protocols: &[&[u8]]) -> Result<Arc<ServerConfig>, String> {
    config_with(key, protocols, Arc::new(NoClientAuth))
}

fn config_with(
    key: CertifiedKey,
    protocols: &[&[u8]],
    clients: Arc<dyn ClientCertVerifier>,
) -> Result<Arc<ServerConfig>, String> {
    let builder = ServerConfig::builder_with_provider(provider())
        // Windows 10's own library has no TLS 1.3.
        .with_protocol_versions(&[&TLS13, &TLS12])
        .map_err(|error| format!("TLS: {error}"))?;
    let resolver = Arc::new(SingleCertAndKey::from(key));
    let mut config = builder.with_client_cert_verifier(clients).with_cert_resolver(resolver);
    config.alpn_protocols = protocols.iter().map(|protocol| protocol.to_vec()).collect();
    Ok(Arc::new(config))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn handshake_is_for_an_address_if_it_has_no_name_or_the_reverse_one() {
        let names = [
            None,
            Some("1.113.0.203.in-addr.arpa"),
            Some("s1.example.org"),
            Some("chat.example.org"),
        ];
        assert_eq!(names.map(|name| is_for_host(name, "203.0.113.1")), [true, true, false, false]);
        assert_eq!(
            names.map(|name| is_for_host(name, "s1.example.org")),
            [false, false, true, false]
        );
    }
}

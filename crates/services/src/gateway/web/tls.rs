//! TLS for the TCP gateway. Browsers and IRC clients get the web app's certificate, if there is one.
//! Native clients get the cluster's certificate, the only one they accept. An ACME authority gets the
//! answer to its challenge.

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
    /// The one that users open. With a private root, its task also certifies the others.
    Main,
    /// The direct origin, for which each server places its own orders.
    Direct,
    /// The previous public name.
    Previous,
}

/// The current certificates. Clones share them.
#[derive(Clone)]
pub(crate) struct Certificates(Arc<Inner>);

struct Inner {
    files: Option<Certificate>,
    configs: RwLock<TlsConfigs>,
    /// The certificates of this server's other origins.
    others: Vec<(Scope, Certificates)>,
}

#[derive(Clone, Default)]
struct TlsConfigs {
    native: Option<Arc<ServerConfig>>,
    web: Option<WebConfigs>,
    /// The last loaded contents of its files.
    read: Option<(String, String)>,
    /// The answer to the current ACME challenge.
    challenge: Option<Arc<ServerConfig>>,
    /// The private root that signed the certificate for browsers.
    root: Option<Arc<CertificateDer<'static>>>,
    https_error: Option<String>,
    /// The host of another origin, in its certificates.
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
    /// The same, over HTTP/2.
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
        let with =
            |files, others| Self(Arc::new(Inner { files, configs: RwLock::default(), others }));
        let this = with(
            files,
            [Scope::Direct, Scope::Previous].map(|scope| (scope, with(None, Vec::new()))).into(),
        );
        this.set_cluster_certificate(credentials);
        if let Err(error) = this.reload() {
            tracing::error!("{error}");
        }
        this
    }

    /// Presents this cluster certificate to native clients from now on.
    pub(crate) fn set_cluster_certificate(&self, credentials: &ServerCredentials) {
        let authorities = CertificateDer::pem_slice_iter(credentials.authority_pem.as_bytes());
        let chain =
            CertificateDer::pem_slice_iter(credentials.credentials.cert_pem.as_bytes()).take(1);
        let chain = chain.chain(authorities).collect::<Result<Vec<_>, _>>();
        let shown = chain.map_err(|_| "no certificate".to_owned()).and_then(|chain| {
            certified(chain, &credentials.credentials.key_pem)
                .and_then(|key| config(key, &[ALPN_NATIVE, ALPN_TRANSFER]))
        });
        match shown {
            Ok(config) => self.change(|shown| shown.native = Some(config)),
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
        let goes_on = || {
            let is_shown = self.configs().web.is_some();
            if is_shown {
                "the web app keeps its current certificate"
            } else {
                "the web app has no certificate"
            }
        };

        let wrong = |what: String| format!("{what}; {}", goes_on());
        let read = |path: &Path| files::read(path).map_err(|error| wrong(error.to_string()));
        let read = (read(&paths.chain)?, read(&paths.key)?);
        if self.configs().read.as_ref() == Some(&read) {
            return Ok(None);
        }

        let web = for_browsers(&read.0, &read.1)
            .map_err(|cause| wrong(format!("{}: {cause}", paths.chain.display())))?;
        self.change(|shown| {
            shown.web = Some(web);
            shown.read = Some(read);
        });
        Ok(Some("loaded a new certificate for the web app".to_owned()))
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

    /// The certificates for another origin of this server, which has this host. They are separate, so that a
    /// failure to get or to trust them does not affect the public name.
    pub(super) fn of(&self, scope: Scope, host: &str) -> Self {
        let other = self
            .0
            .others
            .iter()
            .find(|(other_scope, _)| *other_scope == scope)
            .map_or(self, |(_, other)| other);
        other.change(|shown| host.clone_into(&mut shown.host));
        other.clone()
    }

    /// What to present in a handshake with this server name.
    fn configs_for(&self, name: Option<&str>) -> TlsConfigs {
        let mut shown = self.configs();
        if let Some(other) = self
            .0
            .others
            .iter()
            .map(|(_, other)| other.configs())
            .find(|configs| is_for_host(name, &configs.host))
        {
            shown.web = other.web.or(shown.web);
            shown.challenge = other.challenge;
        }
        shown
    }

    pub(super) fn set_https_error(&self, error: Option<String>) {
        self.change(|shown| shown.https_error = error);
    }

    /// Presents this certificate to browsers from now on. `root` is the private root that signed it.
    pub(super) fn set_for_browsers(
        &self,
        chain: &str,
        key: &str,
        root: Option<CertificateDer<'static>>,
    ) -> Result<(), String> {
        let web = for_browsers(chain, key)?;
        self.change(|shown| {
            shown.web = Some(web);
            shown.root = root.map(Arc::new);
        });
        Ok(())
    }

    /// Returns the root that devices must install, with `https = "private"`.
    pub(super) fn private_root(&self) -> Option<Arc<CertificateDer<'static>>> {
        self.0.configs.read().unwrap_or_else(PoisonError::into_inner).root.clone()
    }

    /// Sets or clears the certificate and key that answer an ACME challenge.
    pub(super) fn set_challenge(&self, answer: Option<(String, String)>) -> Result<(), String> {
        let answer = answer.map(|(certificate, key)| {
            let key = provider().key_provider.load_private_key(private_key(&key)?);
            // `certified` would reject the challenge's critical extension.
            let key =
                CertifiedKey::new(chain(&certificate)?, key.map_err(|error| error.to_string())?);
            config(key, &[ALPN_ACME])
        });
        let answer = answer.transpose()?;
        self.change(|shown| shown.challenge = answer);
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
        let shown = self.configs_for(hello.client_hello().server_name());
        let (config, client): (_, fn(_) -> TlsClient) = if offers(ALPN_NATIVE) {
            (shown.native, TlsClient::Native)
        } else if offers(ALPN_TRANSFER) {
            (shown.native, TlsClient::Transfer)
        } else if offers(ALPN_ACME) {
            (shown.challenge, TlsClient::Validator)
        } else if offers(ALPN_HTTP2) {
            (shown.web.map(|web| web.browser), TlsClient::Http2)
        } else {
            (shown.web.map(|web| web.browser), TlsClient::Browser)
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
        // Some IRC clients send no name, although they expect the public one.
        let shown = self.configs_for(Some(hello.client_hello().server_name().unwrap_or("*")));
        let web = shown.web.ok_or_else(|| io::Error::other("the web app has no certificate"))?;
        hello.into_stream(web.irc).await
    }
}

/// Whether a handshake with this server name is for a host. For an IP address, browsers send no name, and an
/// ACME authority sends its reverse name (RFC 8738).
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

/// The certificates in a text, the server's own first.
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

/// Builds the TLS configurations that present the web app's certificate.
fn for_browsers(pem: &str, key: &str) -> Result<WebConfigs, String> {
    let chain = chain(pem)?;
    let validity = chain.first().and_then(|leaf| Validity::of(leaf).ok());
    let key = certified(chain, key)?;
    let clients = Arc::new(AnyCertificate(provider().signature_verification_algorithms));
    let irc = config_with(key.clone(), &[], clients)?;
    Ok(WebConfigs { browser: config(key, &[ALPN_HTTP2, ALPN_HTTP])?, irc, validity })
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

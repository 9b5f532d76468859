//! Checks the `[web]` section of the configuration for reasons why browsers on other machines could
//! not open this server's web app. `chatty-server check` prints the result.
//!
//! Most of the checks concern a certificate that the operator provides. An untrusted certificate
//! fails silently when the web app fails over from another server, so the operator is warned in
//! advance.

use std::time::SystemTime;

use chatty_net::pki::Validity;
use chatty_runtime::system::files;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::tls::{certified, chain};
use crate::config::Web;

/// Returns why browsers on other machines cannot open the web app, or `None` if no problem is
/// found. In the returned text, "it" is the web app. A reverse proxy's certificate is not checked.
pub(crate) fn trust_problem(web: &Web) -> Option<String> {
    if web.listen.is_empty() {
        return Some("disabled: set listen in [web]".to_owned());
    }
    if web.https.is_some() {
        // The server gets a suitable certificate by itself.
        return None;
    }

    let Some(certificate) = &web.certificate else {
        // A server that listens only on loopback is for this machine, or is behind a proxy.
        if web.listen.iter().all(|address| address.ip().is_loopback()) {
            return None;
        }
        let reason = "browsers on other machines cannot open it: set https, or certificate and \
                      key, in [web]";
        return Some(reason.to_owned());
    };
    let Some(origin) = &web.address else {
        return Some("browsers do not trust it: set address in [web]".to_owned());
    };

    let contents = (files::read(&certificate.chain), files::read(&certificate.key));
    let (chain_pem, key_pem) = match contents {
        (Ok(chain_pem), Ok(key_pem)) => (chain_pem, key_pem),
        (Err(error), _) | (_, Err(error)) => {
            return Some(format!("browsers do not trust it: {error}"));
        }
    };

    let Err(reason) = check_certificate(&chain_pem, &key_pem, origin, SystemTime::now()) else {
        return None;
    };
    let file = certificate.chain.display();
    Some(format!("browsers do not trust it: {file}: {reason}"))
}

/// Checks that a browser would accept a certificate for the web app at `origin` at this time, as
/// far as that is possible without the browser's list of trusted authorities.
fn check_certificate(
    chain_pem: &str,
    key_pem: &str,
    origin: &str,
    now: SystemTime,
) -> Result<(), String> {
    let certificates = chain(chain_pem)?;
    // This fails unless the key belongs to the certificate.
    certified(certificates.clone(), key_pem)?;

    let Some(leaf) = certificates.first() else { return Err("it is empty".to_owned()) };
    if !matches_host(leaf, origin) {
        return Err(format!("the certificate is not for {origin}"));
    }

    let validity = Validity::of(leaf).map_err(|error| error.to_string())?;
    if now < validity.not_before() {
        return Err("the certificate is not valid yet; is this machine's clock right?".to_owned());
    }
    if validity.remaining(now).is_zero() {
        return Err("the certificate has expired".to_owned());
    }

    let (_, parsed) =
        X509Certificate::from_der(leaf).map_err(|_| "it is not a certificate".to_owned())?;
    if parsed.issuer().as_raw() == parsed.subject().as_raw() {
        return Err("the certificate is self-signed".to_owned());
    }
    if certificates.len() == 1 {
        return Err("the intermediate certificate is missing; use fullchain.pem".to_owned());
    }
    Ok(())
}

/// Whether the certificate is valid for the origin's host, which may be a name or an IP address.
fn matches_host(leaf: &CertificateDer<'_>, origin: &str) -> bool {
    let host = super::site::origin_host(origin).trim_matches(['[', ']']);
    let Ok(name) = ServerName::try_from(host) else { return false };
    ParsedCertificate::try_from(leaf).is_ok_and(|leaf| verify_server_name(&leaf, &name).is_ok())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

    use super::*;
    use crate::config::Certificate;

    const ORIGIN: &str = "https://chat.example.org";

    fn params(name: &str) -> CertificateParams {
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.distinguished_name.push(rcgen::DnType::CommonName, name);
        params.not_before = (SystemTime::now() - Duration::from_secs(60)).into();
        params.not_after = (SystemTime::now() + Duration::from_secs(3600)).into();
        params
    }

    /// Returns a certificate for this name, its authority's certificate, and its key.
    fn issued(name: &str) -> (String, String, String) {
        let authority_key = KeyPair::generate().unwrap();
        let key = KeyPair::generate().unwrap();
        let mut authority = params("authority.example");
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority_pem = authority.self_signed(&authority_key).unwrap().pem();
        let issuer = Issuer::new(authority, authority_key);
        let leaf = params(name).signed_by(&key, &issuer).unwrap().pem();
        (leaf, authority_pem, key.serialize_pem())
    }

    #[test]
    fn each_certificate_problem_is_reported() {
        let now = SystemTime::now();
        let (leaf, authority, key) = issued("chat.example.org");
        let full_chain = format!("{leaf}{authority}");
        assert_eq!(check_certificate(&full_chain, &key, ORIGIN, now), Ok(()));

        let self_signed_key = KeyPair::generate().unwrap();
        let self_signed = params("chat.example.org").self_signed(&self_signed_key).unwrap().pem();
        let late = now + Duration::from_secs(7200);
        let early = now - Duration::from_secs(7200);
        let cases = [
            (
                check_certificate(&full_chain, &key, "https://other.example", now),
                "not for https://other.example",
            ),
            (
                check_certificate(&full_chain, &self_signed_key.serialize_pem(), ORIGIN, now),
                "key does not match",
            ),
            (check_certificate(&full_chain, &key, ORIGIN, late), "has expired"),
            (check_certificate(&full_chain, &key, ORIGIN, early), "not valid yet"),
            (
                check_certificate(&self_signed, &self_signed_key.serialize_pem(), ORIGIN, now),
                "self-signed",
            ),
            (check_certificate(&leaf, &key, ORIGIN, now), "use fullchain.pem"),
            (check_certificate("rubbish", &key, ORIGIN, now), "no PEM certificate"),
        ];
        for (result, expected) in cases {
            let error = result.unwrap_err();
            assert!(error.contains(expected), "{expected}: {error}");
        }
    }

    #[test]
    fn web_configuration_problems_are_reported() {
        let folder = tempfile::tempdir().unwrap();
        let (leaf, authority, key) = issued("chat.example.org");
        let certificate = |chain: String| {
            let files = [("chain.pem", chain), ("key.pem", key.clone())].map(|(name, text)| {
                let file = folder.path().join(name);
                std::fs::write(&file, text).unwrap();
                file
            });
            let [chain, key] = files;
            Some(Certificate { chain, key })
        };
        let web = |listen: &[&str]| {
            let listen = listen.iter().map(|address| address.parse().unwrap()).collect();
            Web { listen, address: Some(ORIGIN.to_owned()), ..Web::default() }
        };
        let public = web(&["0.0.0.0:443"]);
        let full_chain =
            Web { certificate: certificate(format!("{leaf}{authority}")), ..public.clone() };
        assert_eq!(
            [trust_problem(&full_chain), trust_problem(&web(&["127.0.0.1:7400"]))],
            [None, None]
        );
        let leaf_only = Web { certificate: certificate(leaf.clone()), ..public.clone() };
        for (web, expected) in [
            (web(&[]), "disabled"),
            (public, "set https, or certificate and key"),
            (leaf_only, "use fullchain.pem"),
        ] {
            let reason = trust_problem(&web).unwrap();
            assert!(reason.contains(expected), "{expected}: {reason}");
        }
    }
}

//! Checks whether browsers will trust this server's web app. An untrusted certificate fails
//! silently, also during failover from another server, so the operator is warned in advance.

use std::time::SystemTime;

use chatty_net::pki::Validity;
use chatty_runtime::system::files;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::tls::{certified, chain};
use crate::config::Web;

/// Returns why remote browsers cannot open the web app, if they cannot. A reverse proxy's
/// certificate is not checked.
pub(crate) fn trust_problem(web: &Web) -> Option<String> {
    if web.listen.is_empty() {
        return Some("disabled: set listen in [web]".to_owned());
    }
    if web.https.is_some() {
        return None;
    }

    let is_near = web.listen.iter().all(|address| address.ip().is_loopback());
    let Some(certificate) = &web.certificate else {
        let reason = "browsers on other machines cannot open it: set https, or certificate and key, in [web]";
        return (!is_near).then(|| reason.to_owned());
    };

    let file = certificate.chain.display();
    let Some(address) = &web.address else {
        return Some("browsers do not trust it: set address in [web]".to_owned());
    };

    let read = [&certificate.chain, &certificate.key].map(|path| files::read(path));
    let reason = match read {
        [Ok(chain), Ok(key)] => {
            check_certificate(&chain, &key, address, SystemTime::now()).err()?
        }
        [Err(error), _] | [_, Err(error)] => {
            return Some(format!("browsers do not trust it: {error}"));
        }
    };
    Some(format!("browsers do not trust it: {file}: {reason}"))
}

/// Checks that a browser would accept a certificate for this address at this time, as far as
/// possible without its root store.
fn check_certificate(pem: &str, key: &str, address: &str, now: SystemTime) -> Result<(), String> {
    let chain = chain(pem)?;
    certified(chain.clone(), key)?;
    let Some(leaf) = chain.first() else { return Err("it is empty".to_owned()) };
    if !matches_host(leaf, address) {
        return Err(format!("the certificate is not for {address}"));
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
    if chain.len() == 1 {
        let what = "the intermediate certificate is missing; use fullchain.pem";
        return Err(what.to_owned());
    }
    Ok(())
}

fn matches_host(leaf: &CertificateDer<'_>, address: &str) -> bool {
    let host = super::site::origin_host(address).trim_matches(['[', ']']);
    let Ok(name) = ServerName::try_from(host) else { return false };
    ParsedCertificate::try_from(leaf).is_ok_and(|leaf| verify_server_name(&leaf, &name).is_ok())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

    use super::*;
    use crate::config::Certificate;

    const PAGE: &str = "https://chat.example.org";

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
        let whole = format!("{leaf}{authority}");
        assert_eq!(check_certificate(&whole, &key, PAGE, now), Ok(()));

        let own_key = KeyPair::generate().unwrap();
        let own = params("chat.example.org").self_signed(&own_key).unwrap().pem();
        let late = now + Duration::from_secs(7200);
        let early = now - Duration::from_secs(7200);
        let bad = [
            (
                check_certificate(&whole, &key, "https://other.example", now),
                "not for https://other.example",
            ),
            (check_certificate(&whole, &own_key.serialize_pem(), PAGE, now), "key does not match"),
            (check_certificate(&whole, &key, PAGE, late), "has expired"),
            (check_certificate(&whole, &key, PAGE, early), "not valid yet"),
            (check_certificate(&own, &own_key.serialize_pem(), PAGE, now), "self-signed"),
            (check_certificate(&leaf, &key, PAGE, now), "use fullchain.pem"),
            (check_certificate("rubbish", &key, PAGE, now), "no PEM certificate"),
        ];
        for (judged, expected) in bad {
            let error = judged.unwrap_err();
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
            Web { listen, address: Some(PAGE.to_owned()), ..Web::default() }
        };
        let far = web(&["0.0.0.0:443"]);
        let whole = Web { certificate: certificate(format!("{leaf}{authority}")), ..far.clone() };
        assert_eq!([trust_problem(&whole), trust_problem(&web(&["127.0.0.1:7400"]))], [None, None]);
        let alone = Web { certificate: certificate(leaf.clone()), ..far.clone() };
        for (web, expected) in [
            (web(&[]), "disabled"),
            (far, "set https, or certificate and key"),
            (alone, "use fullchain.pem"),
        ] {
            let reason = trust_problem(&web).unwrap();
            assert!(reason.contains(expected), "{expected}: {reason}");
        }
    }
}

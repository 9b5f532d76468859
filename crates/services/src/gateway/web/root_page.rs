//! `/certificate`: the private root, and how to install it. These are the only routes that other
//! machines can use without TLS, since a device that lacks the root cannot use TLS.

use hyper::StatusCode;
use rustls::pki_types::CertificateDer;

use super::assets::{HttpResponse, response};
use super::private_root::fingerprint;

const PAGE: &str = include_str!("root_page.html");

/// Answers a request for one of the two paths. `origin` is that of the web app.
pub(super) fn serve(path: &str, root: &CertificateDer<'_>, origin: &str) -> Option<HttpResponse> {
    match path {
        "/certificate" => {
            // Spaces let it wrap on a phone.
            let fingerprint = fingerprint(root).replace(':', " ");
            let page = PAGE.replace("{fingerprint}", &fingerprint).replace("{origin}", origin);
            Some(response(StatusCode::OK, "text/html; charset=utf-8", page))
        }
        "/chatty.crt" => {
            Some(response(StatusCode::OK, "application/x-x509-ca-cert", root.to_vec()))
        }
        _ => None,
    }
}

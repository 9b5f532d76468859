//! Lets users install the cluster's own root certificate, which their devices need in order to
//! trust the web app when `https = "private"` is configured (see `private_root.rs`).
//!
//! `/certificate` is a page with instructions, and `/chatty.crt` is the certificate itself. These
//! are the only routes that other machines can use without TLS, since a device that lacks the root
//! cannot use TLS.

use hyper::StatusCode;
use rustls::pki_types::CertificateDer;

use super::assets::{HttpResponse, response};
use super::private_root::fingerprint;

/// The page with the instructions. It has the placeholders `{fingerprint}` and `{origin}`.
const PAGE_TEMPLATE: &str = include_str!("root_page.html");

/// Responds to a request for `/certificate` or `/chatty.crt`, and returns `None` for any other
/// path. `origin` is the address of the web app, to which the page links.
pub(super) fn serve(path: &str, root: &CertificateDer<'_>, origin: &str) -> Option<HttpResponse> {
    match path {
        "/certificate" => {
            // With spaces instead of colons, the fingerprint can wrap on a phone.
            let fingerprint = fingerprint(root).replace(':', " ");
            let page =
                PAGE_TEMPLATE.replace("{fingerprint}", &fingerprint).replace("{origin}", origin);
            Some(response(StatusCode::OK, "text/html; charset=utf-8", page))
        }
        "/chatty.crt" => {
            Some(response(StatusCode::OK, "application/x-x509-ca-cert", root.to_vec()))
        }
        _ => None,
    }
}

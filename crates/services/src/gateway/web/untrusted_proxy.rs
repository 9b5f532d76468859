//! Detects a reverse proxy that the operator has not configured as trusted, and explains the fix.
//!
//! Plain HTTP requests are normally redirected to HTTPS. Behind such a proxy, the redirect would
//! send the browser back through the proxy for ever.

use std::net::IpAddr;

use hyper::{HeaderMap, StatusCode, header};

use super::assets::{HttpResponse, plain_text};
use super::{WebGateway, origin};
use crate::monitoring::ProxyState;
use crate::system::hosts::is_private;

impl WebGateway {
    /// Returns an error response for a plain HTTP request, if it seems to come through a proxy.
    pub(super) fn refuse_proxy(&self, headers: &HeaderMap, from: IpAddr) -> Option<HttpResponse> {
        let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
        let web = &self.0.web;
        let site = self.site();
        let public_host = site.origin.as_deref().and_then(|origin| origin.strip_prefix("https://"));

        let has_own_tls = web.https.is_some() || web.certificate.is_some();
        let has_proxy_headers =
            origin::is_forwarded(headers) || text(header::HOST.as_str()) == public_host;
        let is_proxied =
            text("x-forwarded-proto") == Some("https") || (!has_own_tls && has_proxy_headers);
        if !is_proxied {
            return None;
        }

        let advice = format!(
            "the reverse proxy at {from} is not trusted; add that address to CHATTY_PROXY, or to trusted_proxies in server.toml"
        );

        // Anyone can send such headers. So only a private address is reported as a problem, and a
        // request is logged only if it is the first, or the one that raises that problem.
        let is_first = !self.0.has_logged_proxy.swap(true, std::sync::atomic::Ordering::Relaxed);
        let is_new = self.0.monitor.proxy.send_if_modified(|state| {
            let is_new = *state == ProxyState::None && is_private(&from.to_string());
            if is_new {
                *state = ProxyState::Untrusted(from);
            }
            is_new
        });
        if is_first || is_new {
            tracing::warn!("{advice}");
        }

        Some(plain_text(
            StatusCode::FORBIDDEN,
            format!("This chat is not set up correctly: {advice}."),
        ))
    }
}

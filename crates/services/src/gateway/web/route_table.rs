//! The table of the web gateway's HTTP routes, and of the checks that a request must pass before it
//! reaches a route's handler.
//!
//! For each request, `routes.rs` calls [`WebGateway::find_route`]. That looks up the path in
//! [`ROUTES`], and checks what the entry [`Requires`] of the connection and of the headers `Host`
//! and `Origin`. The request is then either [`Admitted`] or [`Blocked`]. Credentials, such as a
//! token, are not checked here but by each handler.

use hyper::HeaderMap;
use hyper::header::HeaderValue;

use super::{Caller, Exposure, WebGateway, api, email, files, hooks, sso, upgrade};
use crate::sso::CALLBACK_PATH;

/// Which handler serves a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    /// The HTTP API. The handler verifies a bearer token.
    Api,
    /// Files and images. The handler verifies a signed ticket in the path.
    File,
    /// Incoming webhooks. The handler verifies a secret in the path.
    Webhook,
    /// "Forgot my password", and the links in emails, whose signatures the handler verifies.
    Email,
    /// Single sign-on. The handler verifies the state of the login that is in progress.
    SignOn,
    /// The cluster's health. It needs no credential, but only a local request gets the details.
    Health,
    /// The server's metrics. They need no credential, but only a local request gets them.
    Metrics,
    /// IRC over a WebSocket. The client logs in on the connection.
    Irc,
    /// The web app's session. The client logs in on the connection.
    WebSocket,
    /// The preview of an invitation. The handler verifies the link's secret in a header.
    Invitation,
    /// The dashboard's data. The handler verifies a token in the query, unless the request is
    /// local.
    Dashboard,
    /// The cluster's own root certificate, and how to install it. It needs no credential.
    RootCertificate,
    /// Whether this server accepts clients. It needs no credential.
    Ready,
    /// Whether this server accepts clients and is part of a majority. It needs no credential.
    Majority,
    /// What the web app must know about the cluster before it connects. It needs no credential.
    Cluster,
    /// The files of the web app. They need no credential.
    Asset,
}

/// What a route requires of a request. Each level includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Requires {
    Nothing,
    /// The request uses TLS, or comes from this machine or a trusted proxy.
    Tls,
    /// The `Host` header names this server, which prevents DNS rebinding.
    OwnHost,
    /// The `Origin` header is absent or belongs to the cluster, which keeps other websites out.
    OwnOrigin,
}

/// Each route with its path pattern. A pattern that ends with a slash is a prefix, and any other
/// must be the whole path. The longest matching pattern applies. The first entry is the fallback.
const ROUTES: [(&str, Route, Requires); 19] = [
    ("/", Route::Asset, Requires::OwnHost),
    (api::PREFIX, Route::Api, Requires::OwnHost),
    (files::PREFIX, Route::File, Requires::OwnOrigin),
    (files::image::PREFIX, Route::File, Requires::OwnOrigin),
    // A monitoring system may know the server by any name.
    (hooks::PREFIX, Route::Webhook, Requires::Tls),
    (email::PREFIX, Route::Email, Requires::OwnOrigin),
    (sso::PREFIX, Route::SignOn, Requires::OwnOrigin),
    // The identity provider redirects the browser here, so `Origin` may be the provider's.
    (CALLBACK_PATH, Route::SignOn, Requires::OwnHost),
    // A device needs the root certificate before it can use TLS with this server.
    ("/certificate", Route::RootCertificate, Requires::Nothing),
    ("/chatty.crt", Route::RootCertificate, Requires::Nothing),
    ("/health", Route::Health, Requires::OwnHost),
    ("/metrics", Route::Metrics, Requires::OwnHost),
    ("/irc", Route::Irc, Requires::OwnOrigin),
    ("/ws", Route::WebSocket, Requires::OwnOrigin),
    ("/ready", Route::Ready, Requires::OwnOrigin),
    ("/majority", Route::Majority, Requires::OwnOrigin),
    ("/cluster.json", Route::Cluster, Requires::OwnOrigin),
    ("/invitation.json", Route::Invitation, Requires::OwnOrigin),
    ("/live.json", Route::Dashboard, Requires::OwnOrigin),
];

/// Finds the route of a path, and what it requires.
fn look_up(path: &str) -> (Route, Requires) {
    let matching = ROUTES.into_iter().filter(|(pattern, ..)| {
        path == *pattern || (pattern.ends_with('/') && path.starts_with(pattern))
    });
    let longest = matching.max_by_key(|(pattern, ..)| pattern.len());
    let (_, route, requires) = longest.unwrap_or(ROUTES[0]);
    (route, requires)
}

/// The checked headers of a request that meets its route's requirements.
#[derive(Default)]
pub(super) struct Admitted {
    /// The `Host` header, which may include a port. Empty if the route does not check it.
    pub(super) host: String,
    /// The `Origin` header. `None` if the request has none, or if the route does not check it.
    pub(super) origin: Option<HeaderValue>,
}

/// Why a request does not meet its route's requirements.
#[derive(Debug, thiserror::Error)]
pub(super) enum Blocked {
    /// The route requires TLS, and third parties can read the connection.
    #[error("use https://")]
    Plaintext,
    /// The host is not this server's, or the origin is not the cluster's. The text says which.
    #[error("{0}")]
    Foreign(String),
}

impl WebGateway {
    /// Finds a request's route, and checks whether the request meets its requirements. The route
    /// is also returned for a blocked request, because the form of the refusal depends on it.
    pub(super) fn find_route(
        &self,
        path: &str,
        headers: &HeaderMap,
        caller: Caller,
    ) -> (Route, Result<Admitted, Blocked>) {
        // Some IRC clients have no setting for the path. So a request that offers one of IRC's
        // WebSocket subprotocols is for IRC, whatever its path.
        let is_irc = self.0.irc.is_some() && upgrade::irc_subprotocol(headers).is_some();
        let (route, requires) = look_up(if is_irc { "/irc" } else { path });
        (route, self.check_request(requires, headers, caller))
    }

    /// Makes the checks of each level up to `requires`.
    fn check_request(
        &self,
        requires: Requires,
        headers: &HeaderMap,
        caller: Caller,
    ) -> Result<Admitted, Blocked> {
        if requires >= Requires::Tls && caller.exposure == Exposure::Plaintext {
            return Err(Blocked::Plaintext);
        }

        let allowed = &self.site().allowed;
        let mut admitted = Admitted::default();
        if requires >= Requires::OwnHost {
            let host = allowed.check_host(headers, caller.local).map_err(Blocked::Foreign)?;
            admitted.host = host.into();
        }

        if requires >= Requires::OwnOrigin {
            let origin = allowed.check_origin(headers, &admitted.host).map_err(Blocked::Foreign)?;
            admitted.origin = origin.and_then(|origin| HeaderValue::from_str(origin).ok());
        }
        Ok(admitted)
    }
}

//! Every HTTP route, with what a request must satisfy before it reaches the route's handler.

use hyper::HeaderMap;
use hyper::header::HeaderValue;

use super::{Caller, Exposure, WebGateway, api, email, files, hooks, sso, upgrade};
use crate::sso::CALLBACK_PATH;

/// Each comment names the credential that the handler verifies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    /// A bearer token.
    Api,
    /// A ticket in the path.
    File,
    /// A secret in the path.
    Webhook,
    /// A signed link.
    Email,
    /// The state of a sign-on.
    SignOn,
    /// None. Only a local request gets the details.
    Health,
    /// None. Only a local request gets the details.
    Metrics,
    /// A login on the connection.
    Irc,
    /// A login on the connection.
    WebSocket,
    /// An invitation in a header.
    Invitation,
    /// A key in the query, unless the request is local.
    Dashboard,
    RootCertificate,
    Ready,
    Majority,
    Cluster,
    Asset,
}

/// Each level includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Requires {
    Nothing,
    /// TLS, unless the request comes from this machine or a trusted proxy.
    Tls,
    /// One of this server's names as its host, which prevents DNS rebinding.
    OwnHost,
    /// No origin, or one of the cluster's.
    OwnOrigin,
}

/// A path that ends with a slash is a prefix. The longest match applies.
const ROUTES: [(&str, Route, Requires); 19] = [
    ("/", Route::Asset, Requires::OwnHost),
    (api::PREFIX, Route::Api, Requires::OwnHost),
    (files::PREFIX, Route::File, Requires::OwnOrigin),
    (files::image::PREFIX, Route::File, Requires::OwnOrigin),
    // A monitoring system may know the server by any name.
    (hooks::PREFIX, Route::Webhook, Requires::Tls),
    (email::PREFIX, Route::Email, Requires::OwnOrigin),
    (sso::PREFIX, Route::SignOn, Requires::OwnOrigin),
    // A provider's login form may leave its own origin on the redirect.
    (CALLBACK_PATH, Route::SignOn, Requires::OwnHost),
    // A device needs these before it can trust the server.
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

fn find(path: &str) -> (Route, Requires) {
    let matching = ROUTES.into_iter().filter(|(pattern, ..)| {
        path == *pattern || (pattern.ends_with('/') && path.starts_with(pattern))
    });
    let (_, route, requires) =
        matching.max_by_key(|(pattern, ..)| pattern.len()).unwrap_or(ROUTES[0]);
    (route, requires)
}

/// A request that satisfies its route. It has the headers that were checked.
#[derive(Default)]
pub(super) struct Admitted {
    pub(super) host: String,
    pub(super) origin: Option<HeaderValue>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Blocked {
    #[error("use https://")]
    Plaintext,
    #[error("{0}")]
    Foreign(String),
}

impl WebGateway {
    pub(super) fn find_route(
        &self,
        path: &str,
        headers: &HeaderMap,
        caller: Caller,
    ) -> (Route, Result<Admitted, Blocked>) {
        // IRC clients can't all be given a path.
        let is_irc = self.0.irc.is_some() && upgrade::irc_subprotocol(headers).is_some();
        let (route, requires) = find(if is_irc { "/irc" } else { path });
        (route, self.check_request(requires, headers, caller))
    }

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
            admitted.host = allowed.host(headers, caller.local).map_err(Blocked::Foreign)?.into();
        }

        if requires >= Requires::OwnOrigin {
            let origin = allowed.origin(headers, &admitted.host).map_err(Blocked::Foreign)?;
            admitted.origin = origin.and_then(|origin| HeaderValue::from_str(origin).ok());
        }
        Ok(admitted)
    }
}

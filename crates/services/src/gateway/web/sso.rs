//! The HTTP routes of single sign-on, with which the web app logs a user in at an identity
//! provider. The work is done by [`SingleSignOn`]. A login has these steps:
//!
//! 1. `GET /sso/info` tells the web app whether there is a provider, and whether it is reachable.
//! 2. `POST /sso/start` returns the provider's login page, and an encrypted state for the web app
//!    to keep.
//! 3. The provider sends the browser to `GET /sso/callback`, which redirects it to the web app.
//! 4. `POST /sso/result` exchanges the state and the provider's response for a proof, a secret with
//!    which the user logs in.
//!
//! The routes use no cookies, so each step can go to a different server.

use std::net::IpAddr;

use chatty_core::types::secret::Secret;
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::header::{HeaderValue, LOCATION};
use hyper::{Method, Request, StatusCode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::assets::{HttpResponse, empty, plain_text, response};
use super::origin::Origins;
use crate::sso::{CALLBACK_PATH, ErrorKind, SingleSignOn, SsoError};

/// The start of the paths of all these routes.
pub(super) const PREFIX: &str = "/sso/";
/// The maximum size of a request's JSON body.
const BODY_BYTES_MAX: usize = 16 << 10;

/// The body of `POST /sso/start`.
#[derive(Deserialize)]
struct Start {
    /// The origin of the web app to which the provider sends the user back.
    #[serde(rename = "return")]
    return_to: String,
    /// Whether the provider must return at once, with an error if it would have to ask the user.
    #[serde(default)]
    silent: bool,
    /// The user name that the provider should suggest.
    login_hint: Option<String>,
}

/// The body of `POST /sso/result`.
#[derive(Deserialize)]
struct Finish {
    /// The encrypted state that `/sso/start` has returned.
    login: Secret,
    /// The query of the provider's redirect to `/sso/callback`.
    response: String,
}

/// Responds to a request for one of these routes. `host` is the request's `Host` header, which has
/// already been checked, and `from` is the client's address.
///
/// # Errors
/// The response to a request that is malformed or has an unknown route. A failed login is an `Ok`
/// response with an error status.
pub(super) async fn respond(
    sso: &SingleSignOn,
    request: &mut Request<Incoming>,
    origins: &Origins,
    host: &str,
    from: IpAddr,
) -> Result<HttpResponse, HttpResponse> {
    match (request.method(), request.uri().path()) {
        (&Method::GET, "/sso/info") => Ok(json_response(Ok(sso.info().await))),
        (&Method::GET, CALLBACK_PATH) => {
            // Pass the provider's response to the web app in the fragment. The web app's service
            // worker makes the same redirect, so this step also works if this server is down.
            let location = format!("/?sso=done#{}", request.uri().query().unwrap_or_default());
            let location =
                HeaderValue::try_from(location).map_err(|_| empty(StatusCode::BAD_REQUEST))?;
            let mut redirect = plain_text(StatusCode::SEE_OTHER, "");
            redirect.headers_mut().insert(LOCATION, location);
            Ok(redirect)
        }
        (&Method::POST, "/sso/start") => {
            let Start { return_to, silent, login_hint } = read_json(request).await?;
            let return_origin = return_to.trim_end_matches('/');
            let started = if origins.contains(return_origin, host) {
                sso.start(return_origin, silent, login_hint).await
            } else {
                Err(ErrorKind::ForeignAddress
                    .error("the return address does not belong to this cluster"))
            };
            Ok(json_response(started))
        }
        (&Method::POST, "/sso/result") => {
            let Finish { login, response } = read_json(request).await?;
            Ok(json_response(sso.finish(&login, &response, from).await))
        }
        _ => Err(plain_text(StatusCode::NOT_FOUND, "not found")),
    }
}

/// Reads a request's body as JSON. The routes for email use this too.
///
/// # Errors
/// The response to a body that is too large, incomplete or invalid.
pub(super) async fn read_json<T: DeserializeOwned>(
    request: &mut Request<Incoming>,
) -> Result<T, HttpResponse> {
    let body = Limited::new(request.body_mut(), BODY_BYTES_MAX).collect().await;
    let body = body.map_err(|_| empty(StatusCode::PAYLOAD_TOO_LARGE))?.to_bytes();
    serde_json::from_slice(&body)
        .map_err(|error| plain_text(StatusCode::BAD_REQUEST, format!("invalid JSON: {error}")))
}

/// Converts the result of a step into a JSON response with a matching status.
fn json_response(result: Result<impl Serialize, SsoError>) -> HttpResponse {
    let status = match result.as_ref().map_err(|error| error.kind) {
        Ok(_) => StatusCode::OK,
        Err(ErrorKind::Unavailable) => StatusCode::SERVICE_UNAVAILABLE,
        Err(ErrorKind::Busy) => StatusCode::TOO_MANY_REQUESTS,
        Err(_) => StatusCode::FORBIDDEN,
    };
    let body = match result {
        Ok(value) => json!(value),
        Err(error) => json!({"error": error.kind.code(), "message": error.message}),
    };
    response(status, "application/json", body.to_string())
}

//! The routes of single sign-on. They use no cookies, so the web app can call them at any server.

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

pub(super) const PREFIX: &str = "/sso/";
const BODY_BYTES_MAX: usize = 16 << 10;

#[derive(Deserialize)]
struct Start {
    #[serde(rename = "return")]
    return_to: String,
    #[serde(default)]
    silent: bool,
    login_hint: Option<String>,
}

#[derive(Deserialize)]
struct Finish {
    login: Secret,
    response: String,
}

/// Responds to a request whose host and origin have been checked.
pub(super) async fn respond(
    sso: &SingleSignOn,
    request: &mut Request<Incoming>,
    origins: &Origins,
    host: &str,
    from: IpAddr,
) -> Result<HttpResponse, HttpResponse> {
    match (request.method(), request.uri().path()) {
        (&Method::GET, "/sso/info") => Ok(to_response(Ok(sso.info().await))),
        // The service worker does the same, in case this server is down.
        (&Method::GET, CALLBACK_PATH) => {
            let app = format!("/?sso=done#{}", request.uri().query().unwrap_or_default());
            let app = HeaderValue::try_from(app).map_err(|_| empty(StatusCode::BAD_REQUEST))?;
            let mut redirect = plain_text(StatusCode::SEE_OTHER, "");
            redirect.headers_mut().insert(LOCATION, app);
            Ok(redirect)
        }
        (&Method::POST, "/sso/start") => {
            let Start { return_to, silent, login_hint } = read_json(request).await?;
            let origin = return_to.trim_end_matches('/');
            Ok(to_response(if origins.contains(origin, host) {
                sso.start(origin, silent, login_hint).await
            } else {
                Err(ErrorKind::ForeignAddress
                    .error("the return address does not belong to this cluster"))
            }))
        }
        (&Method::POST, "/sso/result") => {
            let Finish { login, response } = read_json(request).await?;
            Ok(to_response(sso.finish(&login, &response, from).await))
        }
        _ => Err(plain_text(StatusCode::NOT_FOUND, "not found")),
    }
}

pub(super) async fn read_json<T: DeserializeOwned>(
    request: &mut Request<Incoming>,
) -> Result<T, HttpResponse> {
    let body = Limited::new(request.body_mut(), BODY_BYTES_MAX).collect().await;
    let body = body.map_err(|_| empty(StatusCode::PAYLOAD_TOO_LARGE))?.to_bytes();
    serde_json::from_slice(&body)
        .map_err(|error| plain_text(StatusCode::BAD_REQUEST, format!("invalid JSON: {error}")))
}

fn to_response(result: Result<impl Serialize, SsoError>) -> HttpResponse {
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

//! The HTTP API under `/api/v1`. Each request runs in a session of its own, which attaches with the
//! caller's API token, so the core applies the same access rules and limits as for any client.
//!
//! - `routes`: the table of routes, which drives both dispatch and `openapi`
//! - `route`, `input`, `output`, `parameters`, `error`: how a typed handler maps to HTTP
//! - `call`: a request's session, and the lookups that handlers share
//! - `rooms`, `history`, `activity`, `messages`, `plans`, `polls`, `user_groups`, `files`, `events`: the handlers
//! - `objects`: messages and changes as JSON
//! - `cursor`: the event stream's position
//! - `slack`: the subset of Slack's API, for apps

mod routes;
mod users;
mod openapi;
mod route;
mod input;
mod output;
mod parameters;
mod error;
mod call;
mod rooms;
mod history;
mod activity;
mod messages;
mod plans;
mod polls;
mod user_groups;
mod files;
mod multipart;
mod events;
mod objects;
mod cursor;
mod slack;

use hyper::body::Incoming;
use hyper::header::{ALLOW, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request, StatusCode};

use super::assets::{add_security_headers, json};
use super::deadline::Deadline;
use super::files::{POLICY, StreamedResponse, streamed};
use super::route_table::{Admitted, Blocked};
use super::{Caller, WebGateway, origin};
use call::Call;
use error::ApiError;
use input::RequestBody;
use routes::ROUTES;

/// What the paths of all versions start with.
pub(super) const PREFIX: &str = "/api/";
/// What the paths of this version start with.
const BASE: &str = "/api/v1";
/// The only path that needs no token.
const DESCRIPTION: &str = "/openapi.json";

/// Responds to a request for a path under [`PREFIX`].
pub(super) async fn respond(
    gateway: &WebGateway,
    request: Request<Incoming>,
    caller: Caller,
    admission: Result<Admitted, Blocked>,
    deadline: Deadline,
) -> StreamedResponse {
    let (head, body) = request.into_parts();
    let response = match admission {
        Ok(_) => dispatch(gateway, head, RequestBody::new(body), caller, deadline).await,
        Err(Blocked::Plaintext) => {
            let reason =
                "the API is only served over TLS; use https://, and revoke any token that you sent";
            Err(ApiError::new(StatusCode::FORBIDDEN, "tls-required", reason))
        }
        Err(Blocked::Foreign(reason)) => {
            Err(ApiError::new(StatusCode::FORBIDDEN, "forbidden", reason))
        }
    };

    let mut response = response.unwrap_or_else(ApiError::into_response);
    add_security_headers(&mut response, HeaderValue::from_static(POLICY));
    response
}

async fn dispatch(
    gateway: &WebGateway,
    head: Parts,
    body: RequestBody,
    caller: Caller,
    deadline: Deadline,
) -> Result<StreamedResponse, ApiError> {
    let from = origin::client_address(caller.from, &head.headers, &gateway.0.web.trusted_proxies);
    if slack::has_route(head.uri.path()) {
        return Ok(slack::respond(gateway, head, body, (from, caller.exposure), deadline).await);
    }

    let path = head.uri.path().strip_prefix(BASE).unwrap_or_default();
    if path == DESCRIPTION {
        if head.method != Method::GET {
            return Ok(method_not_allowed("GET"));
        }
        return Ok(streamed(json(openapi::DOCUMENT.as_str())));
    }

    let mut matching: Vec<_> =
        ROUTES.iter().filter_map(|route| Some((route, route.match_path(path)?))).collect();
    if matching.is_empty() {
        let reason = format!("there is no such route; {BASE}{DESCRIPTION} lists them all");
        return Err(ApiError::not_found("no-such-route", reason));
    }
    let Some(index) = matching.iter().position(|(route, _)| route.method == head.method) else {
        let methods: Vec<&str> = matching.iter().map(|(route, _)| route.method.as_str()).collect();
        return Ok(method_not_allowed(&methods.join(", ")));
    };

    let (route, path) = matching.swap_remove(index);
    let call = Call::open(gateway.clone(), head, path, from, deadline).await?;
    (route.handler)(call, body).await
}

fn method_not_allowed(allowed: &str) -> StreamedResponse {
    let reason = format!("this path only supports {allowed}");
    let mut response =
        ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method-not-allowed", reason).into_response();
    response.headers_mut().extend(HeaderValue::from_str(allowed).map(|value| (ALLOW, value)));
    response
}

//! Serves the routes that monitoring systems and load balancers poll.
//!
//! The handlers of `/health` and `/metrics` are here, and `routes.rs` also calls them for the web
//! app's listeners. How much they reveal depends on the [`Audience`].
//!
//! This file also runs the separate listener that `[monitoring]` in `server.toml` can enable. That
//! listener speaks plain HTTP, and serves only those two routes, `/ready` and `/majority`.

use std::convert::Infallible;
use std::time::Duration;

use hyper::body::Incoming;
use hyper::header::CONTENT_TYPE;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use prometheus_client::encoding::prometheus_text;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use super::WebGateway;
use super::assets::{self, HttpResponse, empty, plain_text, set_header};
use super::listen::bind;
use crate::config::Monitoring;
use crate::monitoring::Monitor;

/// The maximum number of open connections to the monitoring listener. Further ones are closed.
const CONNECTIONS_MAX: usize = 64;
/// The time for a connection's one request and its response.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a request's first line and headers.
const HEAD_BYTES_MAX: usize = 16 << 10;
/// The pause after a failure to accept a connection.
const ACCEPT_ERROR_DELAY: Duration = Duration::from_secs(1);

/// Who sent a request, which decides how much the response reveals.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Audience {
    /// Someone on this machine, or on a network that `[monitoring]` allows.
    Operator,
    /// Anyone else. They learn only whether the cluster is healthy.
    Public,
}

/// Responds to `GET /health`. The status is 503 if the cluster has a problem. Warnings don't count.
pub(super) async fn health(monitor: &Monitor, audience: Audience) -> HttpResponse {
    let Some((problems, warnings)) = monitor.problems().await else { return stopping() };
    let is_healthy = problems.is_empty();
    let body = match audience {
        Audience::Operator => {
            json!({ "healthy": is_healthy, "problems": problems, "warnings": warnings })
        }
        Audience::Public if is_healthy => json!({ "healthy": true }),
        Audience::Public => {
            json!({ "healthy": false, "action": "Run `chatty health` to see what to do." })
        }
    };

    let mut response = assets::json(format!("{body}\n"));
    if !is_healthy {
        *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
    }
    response
}

/// Responds to `GET /metrics` in Prometheus's text format, but only for an operator.
pub(super) async fn metrics(monitor: &Monitor, audience: Audience) -> HttpResponse {
    if audience == Audience::Public {
        let reason = "metrics are not public; see the [monitoring] section of server.toml";
        return plain_text(StatusCode::FORBIDDEN, reason);
    }
    let Some(text) = monitor.metrics().await else { return stopping() };
    let mut response = plain_text(StatusCode::OK, text);
    set_header(&mut response, CONTENT_TYPE, prometheus_text::CONTENT_TYPE);
    response
}

/// The response if the monitor can't answer because the server is stopping.
fn stopping() -> HttpResponse {
    plain_text(StatusCode::SERVICE_UNAVAILABLE, "stopping")
}

/// Runs the `[monitoring]` listener, if there is one, until the task is aborted.
pub(crate) async fn serve_monitoring(config: Monitoring, gateway: WebGateway) {
    let Some(address) = config.listen else { return };
    // If binding fails, `listen` reports the failure and binds again until it succeeds.
    let try_bind = || bind(address, &[]);
    let bind_failures = &gateway.0.monitor.bind_failures;
    let listener = bind_failures.listen("monitoring", address, try_bind(), try_bind).await;

    let mut connections = JoinSet::new();
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_ERROR_DELAY).await;
            continue;
        };

        // Remove the finished connections, so that they don't count towards the limit.
        while connections.try_join_next().is_some() {}
        let audience = if config.allows(from.ip()) { Audience::Operator } else { Audience::Public };

        // Half of the connections are reserved for operators.
        let limit =
            if audience == Audience::Public { CONNECTIONS_MAX / 2 } else { CONNECTIONS_MAX };
        if connections.len() < limit {
            connections.spawn(serve_connection(stream, gateway.clone(), audience));
        }
    }
}

/// Serves the one request of a connection to the `[monitoring]` listener.
async fn serve_connection(stream: TcpStream, gateway: WebGateway, audience: Audience) {
    let gateway = &gateway;
    let service = service_fn(|request: Request<Incoming>| async move {
        Ok::<_, Infallible>(respond(gateway, request, audience).await)
    });

    let connection = http1::Builder::new()
        .keep_alive(false)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);

    // If the connection fails or times out, there is nobody to report the error to.
    let _ = tokio::time::timeout(CONNECTION_TIMEOUT, connection).await;
}

/// Routes a request that has arrived at the `[monitoring]` listener.
async fn respond(
    gateway: &WebGateway,
    request: Request<Incoming>,
    audience: Audience,
) -> HttpResponse {
    let monitor = &gateway.0.monitor;
    match (request.method(), request.uri().path()) {
        (&Method::GET | &Method::HEAD, "/health") => health(monitor, audience).await,
        (&Method::GET | &Method::HEAD, "/metrics") => metrics(monitor, audience).await,
        // Unlike `WebGateway::ready`, this never suspends the web app's listeners.
        (&Method::GET | &Method::HEAD, "/ready") => match gateway.accepts_clients().await {
            Ok(()) => plain_text(StatusCode::OK, gateway.0.name.as_str()),
            Err(reason) => plain_text(StatusCode::SERVICE_UNAVAILABLE, reason),
        },
        (&Method::GET | &Method::HEAD, "/majority") => gateway.majority().await,
        (_, "/health" | "/metrics" | "/ready" | "/majority") => {
            empty(StatusCode::METHOD_NOT_ALLOWED)
        }
        _ => plain_text(
            StatusCode::NOT_FOUND,
            "not found; try /health, /ready, /majority or /metrics",
        ),
    }
}

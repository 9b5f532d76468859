//! Serves the web gateway's HTTP connections, and passes each request to its handler.
//!
//! `route_table` finds a request's [`Route`], and decides whether the request is admitted. The
//! handlers of a few small routes, such as `/cluster.json`, are in this file.

use std::convert::Infallible;
use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use chatty_core::node::setting_table::EMAIL_HOST;
use chatty_core::session::ServerState;
use hyper::body::Incoming;
use hyper::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONNECTION, HeaderValue, LOCATION, VARY};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Method, Request, StatusCode, Uri};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::Serialize;
use socket2::Socket;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::Instant;

use super::assets::{HttpResponse, add_security_headers, empty, json, plain_text, set_header};
use super::deadline::Deadline;
use super::files::{self, StreamedResponse};
use super::monitoring::{self, Audience};
use super::route_table::{Admitted, Blocked, Route};
use super::site::Site;
use super::{
    Caller, HELLO_LIMIT, HTTP_CONNECTIONS_MAX, WebGateway, api, invitation, listen, origin,
    root_page, sso, upgrade,
};
use crate::config::{GuestPolicy, Web};

/// The largest head of a request, in bytes.
pub(super) const HEAD_BYTES_MAX: usize = 16 << 10;
/// How long a connection may be idle between requests. This is longer than the two minutes after
/// which Caddy closes one. Otherwise the proxy might send a request just as this server closes it.
const IDLE_LIMIT: Duration = Duration::from_secs(130);
/// Once this many connections are open, only those of a trusted proxy get [`IDLE_LIMIT`].
const IDLE_CONNECTIONS_MAX: usize = 256;

/// How long `/cluster.json` waits for the chat's name. A busy server must still list the others.
const CHAT_NAME_WAIT: Duration = Duration::from_millis(200);

/// The contents of `/cluster.json`.
#[derive(Serialize)]
struct Cluster<'a> {
    name: &'a str,
    /// The chat's name, for the login screen.
    #[serde(skip_serializing_if = "Option::is_none")]
    chat: Option<String>,
    /// The web origins of the cluster's servers.
    pages: Vec<&'a str>,
    /// The origins that each lead to one of the servers that share a name.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    direct: &'a [String],
    /// `no` if newcomers need an invitation, in which case the web app does not offer to pick a
    /// name.
    #[serde(skip_serializing_if = "Option::is_none")]
    guests: Option<&'static str>,
    /// Whether the login screen offers "Forgot my password".
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    email: bool,
}

impl<'a> Cluster<'a> {
    /// Builds the description for a web app that was opened at `host`.
    fn of(name: &'a str, pages: &'a [String], guests: GuestPolicy, host: &str) -> Self {
        let guests = (guests == GuestPolicy::Refused).then_some("no");
        let is_opened_locally = origin::is_loopback_authority(host);
        let pages = pages.iter().map(String::as_str);
        Self {
            name,
            chat: None,
            pages: pages.filter(|page| is_opened_locally || !is_loopback_origin(page)).collect(),
            direct: &[],
            guests,
            email: false,
        }
    }
}

/// Whether only browsers on the servers' machine can reach this origin. Other browsers would look
/// on their own machine and show a permission prompt.
fn is_loopback_origin(page: &str) -> bool {
    page.split_once("://").is_some_and(|(_, authority)| origin::is_loopback_authority(authority))
}

/// Whether a request comes from this machine, and does not say that it was forwarded.
fn is_local(headers: &HeaderMap, host: &str, caller: Caller) -> bool {
    caller.from.is_loopback()
        && origin::is_loopback_authority(host)
        && !origin::is_forwarded(headers)
}

/// Whether the configuration suggests a reverse proxy at this address: it is trusted as one, or the
/// web app has a public address although it listens only on loopback.
fn may_be_proxy(web: &Web, from: IpAddr) -> bool {
    let is_public = web.address.as_deref().is_some_and(|page| !is_loopback_origin(page));
    web.trusted_proxies.contains(&from)
        || (is_public && web.listen.iter().all(|address| address.ip().is_loopback()))
}

/// Redirects to HTTPS. The redirect is temporary, because browsers cache permanent ones.
fn redirect_to_https(origin: Option<&str>, uri: &Uri) -> HttpResponse {
    let https_origin = origin.filter(|page| page.starts_with("https://"));
    let location = https_origin.map(|page| HeaderValue::try_from(format!("{page}{}", uri.path())));
    let Some(Ok(location)) = location else {
        let reason = "this server only serves the web app over TLS; open it with https://";
        return plain_text(StatusCode::FORBIDDEN, reason);
    };

    let mut answer = empty(StatusCode::TEMPORARY_REDIRECT);
    answer.headers_mut().insert(LOCATION, location);
    answer
}

/// Lets a page at this origin read the response.
fn allow_origin(mut response: HttpResponse, origin: Option<HeaderValue>) -> HttpResponse {
    if let Some(origin) = origin {
        response.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        set_header(&mut response, VARY, "origin");
    }
    response
}

impl WebGateway {
    /// Serves the HTTP requests of a connection. The first request's head must arrive before `by`.
    /// `socket` is a second handle to the stream's socket.
    pub(super) async fn serve_http<S>(&self, stream: S, socket: Socket, caller: Caller, by: Instant)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let deadline = Deadline::after(by.saturating_duration_since(Instant::now()));
        let open = HTTP_CONNECTIONS_MAX.saturating_sub(self.0.http_connections.available_permits());
        let may_idle =
            self.0.web.trusted_proxies.contains(&caller.from) || open < IDLE_CONNECTIONS_MAX;

        let shared = (self.clone(), deadline.clone());
        let service = service_fn(move |request| {
            let (gateway, deadline) = shared.clone();
            deadline.renew();
            async move { Ok::<_, Infallible>(gateway.respond(request, caller, deadline).await) }
        });

        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(if may_idle { IDLE_LIMIT } else { HELLO_LIMIT })
            .max_buf_size(HEAD_BYTES_MAX)
            .serve_connection(TokioIo::new(stream), service)
            .with_upgrades();

        deadline.run(connection, self.0.transfers.files().runtime()).await;

        // If the connection is still open, it has been upgraded to a WebSocket.
        listen::limit_send_buffer(&socket);
        listen::relax_keepalive(&socket);
    }

    /// Responds to one request, whether it is admitted or blocked.
    pub(super) async fn respond(
        &self,
        mut request: Request<Incoming>,
        caller: Caller,
        deadline: Deadline,
    ) -> StreamedResponse {
        let (route, admission) = self.find_route(request.uri().path(), request.headers(), caller);

        // The API, webhooks and files report a blocked request themselves, because programs expect
        // a refusal in the format of their route.
        let mut answer = match (route, admission) {
            (Route::Api, admission) => {
                return api::respond(self, request, caller, admission, deadline).await;
            }
            (Route::Webhook, admission) => {
                self.respond_to_webhook(request, caller, admission).await
            }
            (_, Err(Blocked::Plaintext)) => self
                .refuse_proxy(request.headers(), caller.from)
                .unwrap_or_else(|| redirect_to_https(self.site().origin.as_deref(), request.uri())),
            (Route::File, admission) => {
                return self.respond_with_file(request, caller, admission, deadline).await;
            }
            (_, Err(Blocked::Foreign(reason))) => plain_text(StatusCode::FORBIDDEN, reason),
            (_, Ok(admitted)) => self
                .route(route, &mut request, caller, admitted)
                .await
                .unwrap_or_else(|refused| refused),
        };
        add_security_headers(&mut answer, self.site().policy.clone());
        files::streamed(answer)
    }

    /// Passes an admitted request to its handler. The error is also a response.
    async fn route(
        &self,
        route: Route,
        request: &mut Request<Incoming>,
        caller: Caller,
        admitted: Admitted,
    ) -> Result<HttpResponse, HttpResponse> {
        let site = self.site();
        let host = admitted.host.as_str();
        let uri = request.uri();
        let headers = request.headers();
        let from = origin::client_address(caller.from, headers, &self.0.web.trusted_proxies);

        let not_found = || plain_text(StatusCode::NOT_FOUND, "not found");
        let answer = match route {
            Route::Email => self.respond_to_email(request, from).await?,
            Route::SignOn => sso::respond(&self.0.sso, request, &site.allowed, host, from).await?,
            _ if !matches!(*request.method(), Method::GET | Method::HEAD) => {
                return Err(empty(StatusCode::METHOD_NOT_ALLOWED));
            }
            Route::RootCertificate => {
                let root = self.0.certificates.private_root().zip(site.origin.as_ref());
                root.and_then(|(root, origin)| root_page::serve(uri.path(), &root, origin))
                    .ok_or_else(not_found)?
            }
            Route::Health => {
                monitoring::health(&self.0.monitor, self.audience(headers, host, caller)).await
            }
            Route::Metrics => {
                monitoring::metrics(&self.0.monitor, self.audience(headers, host, caller)).await
            }
            Route::Asset => self.0.assets.file(uri.path(), headers).ok_or_else(not_found)?,
            Route::Irc => {
                let irc = self.0.irc.clone().ok_or_else(not_found)?;
                return upgrade::upgrade_to_irc(self, irc, request, caller);
            }
            Route::WebSocket => {
                // The previous request may have reached another server behind the same name.
                if site.shares_name {
                    self.ready().await?;
                }
                return upgrade::upgrade(self, request, caller);
            }
            Route::Ready => self.ready().await.unwrap_or_else(|refused| refused),
            Route::Majority => self.majority().await,
            Route::Cluster => self.cluster_json(&site, host).await,
            Route::Invitation => {
                // A server that is catching up may not know of a revocation yet.
                self.ready().await?;
                invitation::preview(&self.0.inbox, headers).await
            }
            Route::Dashboard => self.live(uri, headers, host, caller).await?,
            // `respond` has already handled these.
            Route::Api | Route::File | Route::Webhook => return Err(not_found()),
        };
        Ok(allow_origin(answer, admitted.origin))
    }

    /// Responds to `GET /cluster.json`, for a web app that was opened at `host`.
    async fn cluster_json(&self, site: &Site, host: &str) -> HttpResponse {
        let guests = self.0.sessions.guest_policy(|rules| rules.web);
        let cluster = Cluster::of(self.0.name.as_str(), &site.pages, guests, host);

        let stored = self.0.inbox.request(|replica, _| {
            (replica.chat_name(), replica.settings().stored.get(EMAIL_HOST).is_some())
        });
        let stored = tokio::time::timeout(CHAT_NAME_WAIT, stored).await;
        let (chat, email) = stored.ok().flatten().unwrap_or_default();

        let cluster = Cluster { chat, email, direct: &site.direct_pages, ..cluster };
        json(serde_json::to_vec(&cluster).unwrap_or_default())
    }

    /// Treats a local request as the operator's, unless it may have come through a proxy. A proxy
    /// can make any request look local.
    fn audience(&self, headers: &HeaderMap, host: &str, caller: Caller) -> Audience {
        if is_local(headers, host, caller) && !may_be_proxy(&self.0.web, caller.from) {
            Audience::Operator
        } else {
            Audience::Public
        }
    }

    /// Responds with this server's name if it accepts clients. If it does not, and other servers
    /// share its host name, this also suspends its listeners, so that browsers try those servers.
    ///
    /// # Errors
    /// A response with the reason why it does not.
    pub(super) async fn ready(&self) -> Result<HttpResponse, HttpResponse> {
        let Err(error) = self.accepts_clients().await else {
            return Ok(plain_text(StatusCode::OK, self.0.name.as_str()));
        };

        let mut refused = plain_text(StatusCode::SERVICE_UNAVAILABLE, error);
        if self.site().shares_name {
            self.0.suspend.notify_waiters();
            // A retry on the same connection would only ever reach this server.
            set_header(&mut refused, CONNECTION, "close");
        }
        Err(refused)
    }

    /// Responds with this server's name if it accepts clients and is part of a working majority.
    /// Unlike [`Self::ready`], it never closes a listener, because a cut-off server may be the only
    /// one that its users can reach.
    pub(super) async fn majority(&self) -> HttpResponse {
        if let Err(reason) = self.accepts_clients().await {
            return plain_text(StatusCode::SERVICE_UNAVAILABLE, reason);
        }
        match self.0.inbox.request(|replica, _| replica.is_cut_off()).await {
            Some(false) => plain_text(StatusCode::OK, self.0.name.as_str()),
            Some(true) | None => plain_text(StatusCode::SERVICE_UNAVAILABLE, "no majority"),
        }
    }

    /// Whether this server takes clients.
    ///
    /// # Errors
    /// The reason why it does not: its state, or `full`.
    pub(crate) async fn accepts_clients(&self) -> Result<(), String> {
        let state = self.0.inbox.request(|replica, _| replica.state()).await;
        let state = state.unwrap_or(ServerState::Stopping);
        match state {
            ServerState::CatchingUp | ServerState::Stopping => Err(state.to_string()),
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => {
                if self.0.sessions.has_capacity() { Ok(()) } else { Err("full".to_owned()) }
            }
        }
    }

    /// Serves the status of all servers, to local requests and to holders of a token.
    async fn live(
        &self,
        uri: &Uri,
        headers: &HeaderMap,
        host: &str,
        caller: Caller,
    ) -> Result<HttpResponse, HttpResponse> {
        let token = uri.query().and_then(|query| query.strip_prefix("key="));
        let is_allowed = is_local(headers, host, caller)
            || token.is_some_and(|token| self.0.tokens.verify(token, SystemTime::now()));
        if !is_allowed {
            let reason = "links to this page expire after an hour; run `chatty-server live` on the server to get \
             a new one";
            return Err(plain_text(StatusCode::FORBIDDEN, reason));
        }

        let Some(dashboard) = &self.0.dashboard else { return Err(empty(StatusCode::NOT_FOUND)) };
        let report: Result<Bytes, String> = dashboard.report().await;
        report.map(json).map_err(|reason| plain_text(StatusCode::SERVICE_UNAVAILABLE, reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_json_says_when_invitations_are_required() {
        let json_for =
            |guests| serde_json::to_string(&Cluster::of("s1", &[], guests, "localhost")).unwrap();
        let open = r#"{"name":"s1","pages":[]}"#;
        let closed = r#"{"name":"s1","pages":[],"guests":"no"}"#;
        assert_eq!([GuestPolicy::Allowed, GuestPolicy::Refused].map(json_for), [open, closed]);
    }

    #[test]
    fn loopback_origins_are_listed_only_for_local_requests() {
        let out = "https://chat.example.org";
        let here = "http://127.0.0.1:7401";
        let pages = [out.to_owned(), here.to_owned()];
        let cluster_for = |host| Cluster::of("s1", &pages, GuestPolicy::Allowed, host).pages;
        assert_eq!(cluster_for("chat.example.org"), [out]);
        assert_eq!(cluster_for("LOCALHOST:7400"), [out, here]);
    }

    #[test]
    fn a_public_address_with_a_loopback_listener_implies_a_proxy() {
        let is_implied = |listen: &str, address: Option<&str>| {
            let listen = vec![listen.parse().unwrap()];
            let address = address.map(str::to_owned);
            may_be_proxy(&Web { listen, address, ..Web::default() }, [127, 0, 0, 1].into())
        };
        assert!(is_implied("127.0.0.1:7400", Some("https://chat.example.org")));
        assert!(!is_implied("0.0.0.0:443", Some("https://chat.example.org")));
        assert!(!is_implied("127.0.0.1:7400", None));
    }

    #[test]
    fn plain_http_gets_a_temporary_redirect() {
        let answer =
            redirect_to_https(Some("https://chat.example.org:7400"), &Uri::from_static("/"));
        assert_eq!(answer.status(), 307);
        assert_eq!(answer.headers()[LOCATION], "https://chat.example.org:7400/");
    }
}

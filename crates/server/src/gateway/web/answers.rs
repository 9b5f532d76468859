//! The HTTP routes and their access rules.

use std::convert::Infallible;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use chatty_core::session::ServerState;
use hyper::body::Incoming;
use hyper::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONNECTION, HeaderValue, LOCATION, VARY};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Method, Request, StatusCode, Uri};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::Serialize;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::pages::{Answer, empty, json, put, say};
use super::{Caller, Door, Way, invitation, origin, upgrade};
use crate::config::{Guests, Web};
use crate::inbox::{Ask, Event};

/// The largest head of a request, in bytes.
const HEAD_BYTES_MAX: usize = 16 << 10;
/// The maximum lifetime of a plain HTTP connection: enough to load the whole web app at 1 KB/s.
const VISIT_LIMIT: Duration = Duration::from_mins(5);

/// The contents of `/cluster.json`.
#[derive(Serialize)]
struct Cluster<'a> {
    name: &'a str,
    pages: Vec<&'a str>,
    /// `no` if newcomers need an invitation, in which case the web app does not offer to pick a
    /// name.
    #[serde(skip_serializing_if = "Option::is_none")]
    guests: Option<&'static str>,
}

impl<'a> Cluster<'a> {
    /// Builds the description for a web app that was opened at `host`.
    fn of(name: &'a str, web: &'a Web, host: &str) -> Self {
        let guests = (web.guests == Guests::Refused).then_some("no");
        let is_here = origin::is_here(host);
        let pages = web.pages.iter().map(String::as_str);
        Self { name, pages: pages.filter(|page| is_here || !is_near(page)).collect(), guests }
    }
}

/// Whether only browsers on the servers' machine can reach this origin. Other browsers would look
/// on their own machine and show a permission prompt.
fn is_near(page: &str) -> bool {
    page.split_once("://").is_some_and(|(_, authority)| origin::is_here(authority))
}

/// Redirects to HTTPS. The redirect is temporary, because browsers cache permanent ones.
fn to_the_closed_way(web: &Web, uri: &Uri) -> Answer {
    let address = web.address.as_deref().filter(|page| page.starts_with("https://"));
    let there = address.map(|page| HeaderValue::try_from(format!("{page}{}", uri.path())));
    let Some(Ok(there)) = there else {
        let why = "this server only serves the web app over TLS; open it with https://";
        return say(StatusCode::FORBIDDEN, why);
    };
    let mut answer = empty(StatusCode::TEMPORARY_REDIRECT);
    answer.headers_mut().insert(LOCATION, there);
    answer
}

impl Door {
    /// Serves the HTTP requests of a connection. The first request's head must arrive before `by`.
    pub(super) async fn answer_all<S>(&self, stream: S, caller: Caller, by: Instant)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let answer = service_fn(move |request| {
            let door = self.clone();
            async move { Ok::<_, Infallible>(door.answer(request, caller).await) }
        });
        let answered = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(by.saturating_duration_since(Instant::now()))
            .max_buf_size(HEAD_BYTES_MAX)
            .serve_connection(TokioIo::new(stream), answer)
            .with_upgrades();
        // A client that has left is not told why.
        let _ = tokio::time::timeout(VISIT_LIMIT, answered).await;
    }

    async fn answer(&self, mut request: Request<Incoming>, caller: Caller) -> Answer {
        let answer = self.route(&mut request, caller).await;
        let mut answer = answer.unwrap_or_else(|refused| refused);
        self.0.pages.guard(&mut answer);
        answer
    }

    /// Returns the response, or an error response.
    async fn route(
        &self,
        request: &mut Request<Incoming>,
        caller: Caller,
    ) -> Result<Answer, Answer> {
        if caller.way == Way::Open {
            return Err(to_the_closed_way(&self.0.web, request.uri()));
        }
        let forbidden = |why: String| say(StatusCode::FORBIDDEN, why);
        let (origins, headers) = (&self.0.origins, request.headers());
        let host = origins.host(headers, caller.local).map_err(forbidden)?;
        if !matches!(*request.method(), Method::GET | Method::HEAD) {
            return Err(empty(StatusCode::METHOD_NOT_ALLOWED));
        }
        let (uri, path) = (request.uri(), request.uri().path());
        if !matches!(path, "/ws" | "/ready" | "/cluster.json" | "/invitation.json" | "/live.json") {
            let found = self.0.pages.file(path, headers);
            return found.ok_or_else(|| say(StatusCode::NOT_FOUND, "not found"));
        }
        // These routes are open to the cluster's own origins, but not to other sites.
        let page = origins.page(headers, host).map_err(forbidden)?;
        let page = page.and_then(|page| HeaderValue::from_str(page).ok());
        let mut answer = match path {
            "/ws" => {
                // The previous request may have reached another server behind the same name.
                if self.0.shares_name {
                    self.ready().await?;
                }
                return upgrade::upgrade(self, request, caller);
            }
            "/ready" => self.ready().await.unwrap_or_else(|refused| refused),
            "/cluster.json" => {
                let cluster = Cluster::of(self.0.name.as_str(), &self.0.web, host);
                json(serde_json::to_vec(&cluster).unwrap_or_default())
            }
            "/invitation.json" => {
                // A server that is catching up may not know of a revocation yet.
                self.ready().await?;
                invitation::preview(&self.0.doors, headers).await
            }
            _ => self.live(uri, headers, host, caller).await?,
        };
        if let Some(page) = page {
            answer.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, page);
            put(&mut answer, VARY, "origin");
        }
        Ok(answer)
    }

    /// Responds with this server's name if it accepts clients.
    ///
    /// # Errors
    /// A response with the reason why it does not.
    async fn ready(&self) -> Result<Answer, Answer> {
        let Err(why) = self.takes_clients().await else {
            return Ok(say(StatusCode::OK, self.0.name.as_str()));
        };
        let mut refused = say(StatusCode::SERVICE_UNAVAILABLE, why);
        if self.0.shares_name {
            self.0.refuses.notify_waiters();
            // A retry on the same connection would only ever reach this server.
            put(&mut refused, CONNECTION, "close");
        }
        Err(refused)
    }

    /// Whether this server takes clients.
    ///
    /// # Errors
    /// Why not.
    pub(super) async fn takes_clients(&self) -> Result<(), String> {
        let (answer, answered) = oneshot::channel();
        self.0.doors.tell(Event::Ask(Ask::State(answer)));
        let state = answered.await.unwrap_or(ServerState::Stopping);
        match state {
            ServerState::CatchingUp | ServerState::Stopping => Err(state.to_string()),
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => {
                if self.0.sessions.have_room() { Ok(()) } else { Err("full".to_owned()) }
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
    ) -> Result<Answer, Answer> {
        let is_here =
            caller.from.is_loopback() && origin::is_here(host) && !origin::is_forwarded(headers);
        let pass = uri.query().and_then(|query| query.strip_prefix("key="));
        let has_pass = || pass.is_some_and(|pass| self.0.passes.knows(pass, SystemTime::now()));
        if !is_here && !has_pass() {
            let why = "links to this page expire after an hour; run `chatty-server live` on the server to get \
             a new one";
            return Err(say(StatusCode::FORBIDDEN, why));
        }
        let Some(live) = &self.0.live else { return Err(empty(StatusCode::NOT_FOUND)) };
        let told: Result<Bytes, String> = live.tell().await;
        told.map(json).map_err(|why| say(StatusCode::SERVICE_UNAVAILABLE, why))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_json_says_when_invitations_are_required() {
        let told = |guests| {
            let web = Web { guests, ..Web::default() };
            serde_json::to_string(&Cluster::of("s1", &web, "localhost")).unwrap()
        };
        let (open, shut) =
            (r#"{"name":"s1","pages":[]}"#, r#"{"name":"s1","pages":[],"guests":"no"}"#);
        assert_eq!([Guests::Welcome, Guests::Refused].map(told), [open, shut]);
    }

    #[test]
    fn loopback_origins_are_listed_only_for_local_requests() {
        let (out, here) = ("https://chat.example.org", "http://127.0.0.1:7401");
        let web = Web { pages: vec![out.to_owned(), here.to_owned()], ..Web::default() };
        let told = |host| Cluster::of("s1", &web, host).pages;
        assert_eq!(told("chat.example.org"), [out]);
        assert_eq!(told("LOCALHOST:7400"), [out, here]);
    }

    #[test]
    fn plain_http_gets_a_temporary_redirect() {
        let address = Some("https://chat.example.org:7400".to_owned());
        let answer = to_the_closed_way(&Web { address, ..Web::default() }, &Uri::from_static("/"));
        assert_eq!(answer.status(), 307);
        assert_eq!(answer.headers()[LOCATION], "https://chat.example.org:7400/");
    }
}

//! The HTTP client for requests to the identity provider. The operator chose the provider, so it
//! may have a private address, unlike the sites of link previews.

use std::error::Error;
use std::pin::Pin;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{ACCEPT, AUTHORIZATION, HOST, HeaderValue, LOCATION, USER_AGENT};
use hyper::{Request, Response, StatusCode};
use openidconnect::url::{Position, Url};
use openidconnect::{AccessToken, AsyncHttpClient, HttpRequest, HttpResponse};
use serde::de::DeserializeOwned;
use tokio::net::lookup_host;

use super::error::ErrorKind::{Misconfigured, Unavailable};
use super::error::SsoError;
use crate::config::is_loopback;
use crate::system::http_client::{Tls, connect, exchange};

const REQUEST_LIMIT: Duration = Duration::from_secs(8);
const RESPONSE_BYTES_MAX: usize = 1 << 20;
const REDIRECTS_MAX: usize = 3;

type TransportError = Box<dyn Error + Send + Sync>;

pub(super) struct HttpClient(pub(super) Tls);

/// Parses one of the provider's URLs. Only a provider on this machine can do without TLS.
pub(super) fn secure_url(text: &str) -> Result<Url, SsoError> {
    match Url::parse(text) {
        Ok(url) if is_secure(&url) => Ok(url),
        _ => {
            Err(Misconfigured
                .error(format!("the provider's address {text:?} is not an https:// URL")))
        }
    }
}

fn is_secure(url: &Url) -> bool {
    match url.scheme() {
        "https" => true,
        "http" => url.host_str().is_some_and(is_loopback),
        _ => false,
    }
}

impl HttpClient {
    /// Fetches a JSON document, following redirects. If the URL has no such document, the error
    /// ends with `advice` for the operator.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        url: &str,
        advice: &str,
    ) -> Result<T, SsoError> {
        let unusable = |problem: String| Unavailable.error(format!("{url} {problem}; {advice}"));
        let mut at = secure_url(url)?;
        let mut response = self.fetch(&at, None).await?;
        for _ in 0..REDIRECTS_MAX {
            // A redirect from HTTPS to plain HTTP is not followed.
            let is_as_secure = |next: &Url| next.scheme() == "https" || at.scheme() == "http";
            let Some(next) = location(&at, &response).filter(is_as_secure) else { break };
            response = self.fetch(&next, None).await?;
            at = next;
        }

        if response.status() != StatusCode::OK {
            return Err(unusable(format!("responds with {}", response.status())));
        }

        serde_json::from_slice(response.body())
            .map_err(|error| unusable(format!("is not the expected document ({error})")))
    }

    pub(super) async fn get_as_bearer(
        &self,
        url: &str,
        token: &AccessToken,
    ) -> Result<Vec<u8>, SsoError> {
        let response = self.fetch(&secure_url(url)?, Some(token)).await?;
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            status => Err(Unavailable.error(format!("{url} responds with {status}"))),
        }
    }

    /// Where a page sends browsers, if it responds with a redirect.
    pub(super) async fn redirect_of(&self, url: &str) -> Option<Url> {
        let url = secure_url(url).ok()?;
        location(&url, &self.fetch(&url, None).await.ok()?)
    }

    async fn fetch(
        &self,
        url: &Url,
        token: Option<&AccessToken>,
    ) -> Result<HttpResponse, SsoError> {
        let mut request =
            Request::get(url.as_str()).header(ACCEPT, "application/json, application/jwt");
        if let Some(token) = token {
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.secret()));
        }
        let invalid = |error| Unavailable.error(format!("{url} can't be requested: {error}"));
        self.send(request.body(Vec::new()).map_err(invalid)?).await
    }

    /// Sends a request within the time limit. Throttling and server errors count as an outage.
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, SsoError> {
        let url = secure_url(&request.uri().to_string())?;
        let result = tokio::time::timeout(REQUEST_LIMIT, self.transfer(&url, request)).await;
        let problem = match result {
            Ok(Ok(response)) if matches!(response.status().as_u16(), 429 | 500..) => {
                format!("responds with {}", response.status())
            }
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => format!("can't be reached: {error}"),
            Err(_) => format!("does not respond within {REQUEST_LIMIT:?}"),
        };
        Err(Unavailable.error(format!("{url} {problem}")))
    }

    /// Connects to the URL's host, and exchanges one request and response.
    async fn transfer(
        &self,
        url: &Url,
        request: HttpRequest,
    ) -> Result<HttpResponse, TransportError> {
        let mut request = request.map(Full::from);
        *request.uri_mut() = url[Position::BeforePath..Position::AfterQuery].parse()?;
        request.headers_mut().insert(HOST, url[Position::BeforeHost..Position::AfterPort].parse()?);
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static("chatty"));

        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let addresses = lookup_host((host, url.port_or_known_default().unwrap_or(443))).await?;
        let stream = connect(addresses.collect()).await?;
        if url.scheme() == "http" {
            return Ok(exchange(stream, request, read).await??);
        }

        let handshake = self.0.handshake(host, stream).await;
        let stream = handshake.map_err(|error| self.explain_tls_error(&error, host))?;
        Ok(exchange(stream, request, read).await??)
    }

    /// Adds advice for the operator to the error of a TLS handshake.
    fn explain_tls_error(&self, error: &std::io::Error, host: &str) -> String {
        if self.0.has_extra_roots() {
            format!(
                "{error}; its certificate must be the one in `--ca-file`, or be signed by that and name {host}"
            )
        } else {
            format!(
                "{error}; if it uses a private certificate authority or a self-signed certificate, add that with `chatty-server sso setup --ca-file`"
            )
        }
    }
}

/// The target of a redirect from `url`, or `None` if the response is no redirect.
fn location(url: &Url, response: &HttpResponse) -> Option<Url> {
    if !response.status().is_redirection() {
        return None;
    }
    let target = response.headers().get(LOCATION)?;
    url.join(target.to_str().ok()?).ok()
}

async fn read(response: Response<Incoming>) -> std::io::Result<HttpResponse> {
    let (head, body) = response.into_parts();
    let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
    Ok(Response::from_parts(head, body.map_err(std::io::Error::other)?.to_bytes().into()))
}

impl<'c> AsyncHttpClient<'c> for HttpClient {
    type Error = SsoError;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, SsoError>> + Send + 'c>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}

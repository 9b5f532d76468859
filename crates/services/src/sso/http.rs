//! The HTTP client with which single sign-on makes its requests to the identity provider.
//!
//! `provider.rs` calls it directly for `GET` requests. The `openidconnect` library makes its own
//! requests through the [`AsyncHttpClient`] trait. Both kinds go through [`HttpClient::send`],
//! which opens a new connection for each request, and limits its time and the size of its response.
//!
//! Every URL must use HTTPS, unless its host is this machine. Private network addresses are
//! allowed, because the operator has chosen the provider.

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

/// How long one request may take, from the DNS lookup to the end of the response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// The maximum size of a response's body.
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// How many redirects are followed to fetch one JSON document.
const REDIRECTS_MAX: usize = 3;
const HTTPS_PORT: u16 = 443;

/// Any failure to get a response, such as an error of DNS, TCP, TLS or HTTP.
type TransportError = Box<dyn Error + Send + Sync>;

/// Sends requests to the provider.
pub(super) struct HttpClient {
    /// The TLS client. It trusts the system's root certificates, and any *extra roots* that the
    /// operator has added with `--ca-file`.
    pub(super) tls: Tls,
}

/// Parses one of the provider's URLs. Fails unless it uses HTTPS, or HTTP to this machine.
pub(super) fn parse_secure_url(text: &str) -> Result<Url, SsoError> {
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
    /// Fetches a JSON document, following redirects. If the response has an unexpected status or
    /// body, the error's message ends with `advice` for the operator.
    pub(super) async fn get_json<T: DeserializeOwned>(
        &self,
        url: &str,
        advice: &str,
    ) -> Result<T, SsoError> {
        let mut current_url = parse_secure_url(url)?;
        let mut response = self.get(&current_url, None).await?;
        for _ in 0..REDIRECTS_MAX {
            let Some(next_url) = redirect_target(&current_url, &response) else { break };
            let leaves_https = current_url.scheme() == "https" && next_url.scheme() != "https";
            if leaves_https {
                break;
            }

            response = self.get(&next_url, None).await?;
            current_url = next_url;
        }

        // A redirect that was not followed is reported here, as an unexpected status.
        let unusable = |problem: String| Unavailable.error(format!("{url} {problem}; {advice}"));
        if response.status() != StatusCode::OK {
            return Err(unusable(format!("responds with {}", response.status())));
        }

        serde_json::from_slice(response.body())
            .map_err(|error| unusable(format!("is not the expected document ({error})")))
    }

    /// Requests a URL with a user's access token, and returns the body. Redirects are not followed.
    pub(super) async fn get_with_token(
        &self,
        url: &str,
        token: &AccessToken,
    ) -> Result<Vec<u8>, SsoError> {
        let response = self.get(&parse_secure_url(url)?, Some(token)).await?;
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            status => Err(Unavailable.error(format!("{url} responds with {status}"))),
        }
    }

    /// Requests a URL, and returns the URL to which it redirects. Returns `None` if the request
    /// fails or the response is not a redirect.
    pub(super) async fn get_redirect_target(&self, url: &str) -> Option<Url> {
        let url = parse_secure_url(url).ok()?;
        let response = self.get(&url, None).await.ok()?;
        redirect_target(&url, &response)
    }

    /// Sends one `GET` request. If there is a `token`, it goes in the `Authorization` header.
    async fn get(&self, url: &Url, token: Option<&AccessToken>) -> Result<HttpResponse, SsoError> {
        let mut builder =
            Request::get(url.as_str()).header(ACCEPT, "application/json, application/jwt");
        if let Some(token) = token {
            builder = builder.header(AUTHORIZATION, format!("Bearer {}", token.secret()));
        }

        let request = builder
            .body(Vec::new())
            .map_err(|error| Unavailable.error(format!("{url} can't be requested: {error}")))?;
        self.send(request).await
    }

    /// Sends a request, and returns the response. Fails with `Unavailable` if none arrives in time,
    /// or if its status is 429 (Too Many Requests) or a server error. Any other status is `Ok`.
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, SsoError> {
        let url = parse_secure_url(&request.uri().to_string())?;
        let attempt = self.connect_and_exchange(&url, request);
        let result = tokio::time::timeout(REQUEST_TIMEOUT, attempt).await;

        let problem = match result {
            Ok(Ok(response)) if matches!(response.status().as_u16(), 429 | 500..) => {
                format!("responds with {}", response.status())
            }
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => format!("can't be reached: {error}"),
            Err(_elapsed) => format!("does not respond within {REQUEST_TIMEOUT:?}"),
        };
        Err(Unavailable.error(format!("{url} {problem}")))
    }

    /// Connects to the host of `url`, which is the request's own URL, already parsed. Then sends
    /// the request and reads the whole response.
    async fn connect_and_exchange(
        &self,
        url: &Url,
        request: HttpRequest,
    ) -> Result<HttpResponse, TransportError> {
        // In HTTP/1.1, the request line has only the path and query. The host goes in a header.
        let path_and_query = &url[Position::BeforePath..Position::AfterQuery];
        let host_and_port = &url[Position::BeforeHost..Position::AfterPort];
        let mut request = request.map(Full::from);
        *request.uri_mut() = path_and_query.parse()?;
        request.headers_mut().insert(HOST, host_and_port.parse()?);
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static("chatty"));

        // A URL has brackets around an IPv6 address, but the lookup and TLS need it without them.
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let port = url.port_or_known_default().unwrap_or(HTTPS_PORT);
        let addresses = lookup_host((host, port)).await?;
        let tcp_stream = connect(addresses.collect()).await?;

        // `exchange` returns nested results: the outer is its own, the inner is `read_response`'s.
        if url.scheme() == "http" {
            return Ok(exchange(tcp_stream, request, read_response).await??);
        }

        let handshake = self.tls.handshake(host, tcp_stream).await;
        let tls_stream = handshake.map_err(|error| self.explain_tls_error(&error, host))?;
        Ok(exchange(tls_stream, request, read_response).await??)
    }

    /// Adds advice for the operator to the error of a TLS handshake.
    fn explain_tls_error(&self, error: &std::io::Error, host: &str) -> String {
        if self.tls.has_extra_roots() {
            format!(
                "{error}; its certificate must be the one in `--ca-file`, or be signed by that \
                 and name {host}"
            )
        } else {
            format!(
                "{error}; if it uses a private certificate authority or a self-signed \
                 certificate, add that with `chatty-server sso setup --ca-file`"
            )
        }
    }
}

/// Returns the URL to which the response for `url` redirects, or `None` if it is not a valid
/// redirect.
fn redirect_target(url: &Url, response: &HttpResponse) -> Option<Url> {
    if !response.status().is_redirection() {
        return None;
    }

    // The location may be relative to the requested URL.
    let location = response.headers().get(LOCATION)?.to_str().ok()?;
    url.join(location).ok()
}

/// Reads a response into memory. Fails if its body is larger than [`RESPONSE_BYTES_MAX`].
async fn read_response(response: Response<Incoming>) -> std::io::Result<HttpResponse> {
    let (head, body) = response.into_parts();
    let collected = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
    let bytes = collected.map_err(std::io::Error::other)?.to_bytes();
    Ok(Response::from_parts(head, bytes.into()))
}

impl<'c> AsyncHttpClient<'c> for HttpClient {
    type Error = SsoError;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, SsoError>> + Send + 'c>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}

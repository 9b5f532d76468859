//! Requests to the provider. The operator chose it, so it may be on a private network.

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
    let is_secure = |url: &Url| {
        url.scheme() == "https" || url.scheme() == "http" && url.host_str().is_some_and(is_loopback)
    };
    let url = Url::parse(text).ok().filter(is_secure);
    url.ok_or_else(|| {
        Misconfigured.error(format!("the provider's address {text:?} is not an https:// URL"))
    })
}

impl HttpClient {
    /// Fetches a JSON document, also after redirects. `advice` says what to do if something else is there.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        url: &str,
        advice: &str,
    ) -> Result<T, SsoError> {
        let unusable = |problem: String| Unavailable.error(format!("{url} {problem}; {advice}"));
        let mut at = secure_url(url)?;
        let mut response = self.fetch(&at, None).await?;
        for _ in 0..REDIRECTS_MAX {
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

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, SsoError> {
        let url = secure_url(&request.uri().to_string())?;
        let problem = match tokio::time::timeout(REQUEST_LIMIT, self.transfer(&url, request)).await
        {
            Ok(Ok(response)) if matches!(response.status().as_u16(), 429 | 500..) => {
                format!("responds with {}", response.status())
            }
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => format!("can't be reached: {error}"),
            Err(_) => format!("does not respond within {REQUEST_LIMIT:?}"),
        };
        Err(Unavailable.error(format!("{url} {problem}")))
    }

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

        let stream = self.0.handshake(host, stream).await.map_err(|error| {
            match self.0.has_extra_roots() {
                true => format!("{error}; its certificate must be the one in `--ca-file`, or be signed by that and name {host}"),
                false => format!("{error}; if it uses a private certificate authority or a self-signed certificate, add that with `chatty-server sso setup --ca-file`"),
            }
        })?;
        Ok(exchange(stream, request, read).await??)
    }
}

fn location(url: &Url, response: &HttpResponse) -> Option<Url> {
    let target = response.headers().get(LOCATION).filter(|_| response.status().is_redirection())?;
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

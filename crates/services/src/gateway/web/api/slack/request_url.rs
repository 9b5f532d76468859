//! Delivers an *interaction*, such as a user's command or click, to an app over HTTP. This is how
//! an app that has a *request URL* gets its interactions while it has no socket open.
//!
//! The server posts the interaction's payload to that URL as a form, signed as Slack signs it. The
//! HTTP response is the app's acknowledgement, and can contain a message for the user. All of this
//! must happen within [`INTERACTION_MS`].
//!
//! An error here is not sent to the app. Only its code is recorded, for the administrators, so some
//! errors have an empty reason.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use chatty_core::chat::features::apps::{AppRequest, INTERACTION_MS};
use chatty_core::types::push::Authority;
use chatty_core::types::strings::hex;
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HOST};
use hyper::{Request, Response, Uri};
use ring::hmac;
use serde_json::Value;

use super::acknowledgement::Acknowledgement;
use super::{Client, SlackError, interactions, note_refusal};
use crate::gateway::web::WebGateway;
use crate::gateway::web::deadline::Deadline;
use crate::push::addresses;
use crate::system::http_client::{Tls, connect, exchange};

/// The size limit for the body of an app's response.
const RESPONSE_BYTES_MAX: usize = 256 << 10;

/// The TLS configuration that all requests to apps share.
static TLS: LazyLock<Tls> = LazyLock::new(Tls::default);

impl WebGateway {
    /// Delivers an interaction in the background. A failure is recorded for the administrators.
    pub(crate) fn send_to_app(&self, request: AppRequest) {
        let token = request.token.reveal().to_owned();
        let origin = self.site().origin.clone().unwrap_or_default();
        let limit = Duration::from_millis(INTERACTION_MS);

        // This server acts as the app, to build the payload and to handle the response. No request
        // has come from the app, so the address is the server's own.
        let client = Client {
            gateway: self.clone(),
            token,
            origin,
            from: Ipv4Addr::LOCALHOST.into(),
            deadline: Deadline::after(limit),
        };

        self.0.runtime.spawn(async move {
            let outcome = tokio::time::timeout(limit, send(&client, &request))
                .await
                .unwrap_or_else(|_| Err(SlackError::new("operation_timeout", "")));
            match outcome {
                Ok(acknowledgement) => acknowledgement.handle(&client, &request.interaction).await,
                Err(error) => {
                    let mut call = client.open().await?;
                    note_refusal(&mut call, "request URL", Err(error)).await?;
                    Ok(())
                }
            }
        });
    }
}

/// Encodes a payload as a form. A command has a field for each key. Any other payload is JSON in
/// the field `payload`.
fn encode_form(payload: &Value) -> String {
    let mut form = form_urlencoded::Serializer::new(String::new());
    if payload["command"].is_null() {
        return form.append_pair("payload", &payload.to_string()).finish();
    }

    for (key, value) in payload.as_object().into_iter().flatten() {
        // A string is written without the quotes that JSON would give it.
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        form.append_pair(key, &text);
    }
    form.finish()
}

/// The error for any failure to reach the app or to read its response.
fn delivery_error(error: impl ToString) -> SlackError {
    SlackError::new("unreachable", error.to_string())
}

/// Posts the interaction, and returns the app's response.
async fn send(client: &Client, request: &AppRequest) -> Result<Acknowledgement, SlackError> {
    let url: Uri = request.url.parse().map_err(delivery_error)?;
    let addresses = allowed_addresses(&url, &request.private_hosts).await?;
    let body = encode_form(&interactions::payload(client, &request.interaction).await?);
    let post = signed_post(&url, request.signing_secret.reveal(), body)?;

    let stream = connect(addresses).await.map_err(delivery_error)?;
    // `exchange` returns two nested results: that of the connection, and that of `read_response`.
    if is_https(&url) {
        let host = url.host().unwrap_or_default();
        let stream = TLS.handshake(host, stream).await.map_err(delivery_error)?;
        exchange(stream, post, read_response).await.map_err(delivery_error)?
    } else {
        exchange(stream, post, read_response).await.map_err(delivery_error)?
    }
}

fn is_https(url: &Uri) -> bool {
    url.scheme_str() == Some("https")
}

/// Resolves a URL's host to the addresses that may be contacted. The URL must use HTTPS and a
/// public address, unless its host and port are in `private_hosts`, which is the setting
/// `apps.private_hosts`.
async fn allowed_addresses(url: &Uri, private_hosts: &str) -> Result<Vec<SocketAddr>, SlackError> {
    let host = url.host().unwrap_or_default();
    let port = url.port_u16().unwrap_or(if is_https(url) { 443 } else { 80 });
    let is_listed = private_hosts
        .split(',')
        .filter_map(Authority::parse)
        .any(|listed| listed.host.eq_ignore_ascii_case(host) && listed.port == port);

    let resolved = tokio::net::lookup_host((host, port)).await.map_err(delivery_error)?;
    let allowed = addresses::allowed(resolved, is_listed);
    let is_scheme_allowed = is_https(url) || is_listed;
    if allowed.is_empty() || !is_scheme_allowed {
        return Err(SlackError::new("host_not_in_apps.private_hosts", ""));
    }
    Ok(allowed)
}

/// Builds the POST request with Slack's signature, which covers the current time and the body.
fn signed_post(url: &Uri, secret: &str, body: String) -> Result<Request<Full<Bytes>>, SlackError> {
    let seconds = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    let signed_text = format!("v0:{seconds}:{body}");
    let signature = hex::encode(hmac::sign(&key, signed_text.as_bytes()).as_ref());

    Request::post(url.path_and_query().map_or("/", |path| path.as_str()))
        .header(HOST, url.authority().map_or("", |authority| authority.as_str()))
        .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("x-slack-request-timestamp", seconds)
        .header("x-slack-signature", format!("v0={signature}"))
        .body(Full::new(Bytes::from(body)))
        .map_err(delivery_error)
}

/// Reads the body of a successful response.
async fn read_response(response: Response<Incoming>) -> Result<Acknowledgement, SlackError> {
    if !response.status().is_success() {
        return Err(SlackError::new("dispatch_failed", response.status().to_string()));
    }

    match Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await {
        Ok(body) => Ok(Acknowledgement::Body(body.to_bytes().into())),
        Err(error) if error.is::<LengthLimitError>() => Ok(Acknowledgement::OversizedBody),
        Err(error) => Err(delivery_error(error)),
    }
}

//! The routes under `/email/`. None of them needs a login.
//!
//! - `POST /email/forgot` is "Forgot my password" on the login screen.
//! - `POST /email/confirm/SECRET` confirms an email address.
//! - `POST /email/unsubscribe/SECRET` unsubscribes an address. A `GET` leads to the web app.
//!
//! `SECRET` comes from a link in an email. Each `POST` becomes one request to the core. The
//! response is `{}`, or `{"error": CODE, "message": TEXT}` if the core rejects the request.

use std::net::IpAddr;
use std::time::Duration;

use chatty_core::chat::features::Feature;
use chatty_core::chat::features::account::email::{ConfirmEmail, ForgotPassword, UnsubscribeEmail};
use chatty_core::id::Mid;
use chatty_core::session::ErrorReason;
use chatty_core::types::secret::Secret;
use chatty_runtime::gateway::local::{LocalSession, Rejection};
use hyper::body::Incoming;
use hyper::header::{HeaderValue, LOCATION};
use hyper::{Method, Request, StatusCode};
use serde::Deserialize;
use serde_json::json;
use tokio::time::timeout;

use super::WebGateway;
use super::assets::{HttpResponse, empty, plain_text, response};
use super::sso::read_json;

/// What the paths of these routes start with.
pub(super) const PREFIX: &str = "/email/";
/// How long to wait for the core to handle a request.
const RESPONSE_LIMIT: Duration = Duration::from_secs(10);

/// The body of `POST /email/forgot`.
#[derive(Deserialize)]
struct Forgot {
    /// The name or email address of the account.
    name: String,
}

impl WebGateway {
    /// Responds to a request whose host and origin have been checked. If the request is malformed,
    /// the error is the response to send.
    pub(super) async fn respond_to_email(
        &self,
        request: &mut Request<Incoming>,
        from: IpAddr,
    ) -> Result<HttpResponse, HttpResponse> {
        let path = request.uri().path().strip_prefix(PREFIX).unwrap_or_default().to_owned();
        let (action, secret) = path.split_once('/').unwrap_or((&path, ""));

        Ok(match (request.method(), action) {
            (&Method::POST, "forgot") if secret.is_empty() => {
                let Forgot { name } = read_json(request).await?;
                self.call_anonymously(from, ForgotPassword::new(name)).await
            }
            (&Method::POST, "confirm") => {
                self.call_anonymously(from, ConfirmEmail::new(Secret::new(secret))).await
            }
            (&Method::POST, "unsubscribe") => {
                self.call_anonymously(from, UnsubscribeEmail::new(Secret::new(secret))).await
            }
            // A mail program without one-click unsubscribing opens the URL of the email's
            // `List-Unsubscribe` header in a browser. Pass the secret on to the web app.
            (&Method::GET, "unsubscribe") => {
                let web_app = HeaderValue::try_from(format!("/#{path}"))
                    .map_err(|_| empty(StatusCode::BAD_REQUEST))?;
                let mut redirect = empty(StatusCode::SEE_OTHER);
                redirect.headers_mut().insert(LOCATION, web_app);
                redirect
            }
            _ => plain_text(StatusCode::NOT_FOUND, "not found"),
        })
    }

    /// Sends a request to the core without logging in, and turns the result into JSON.
    async fn call_anonymously(&self, from: IpAddr, request: impl Feature) -> HttpResponse {
        let call = async {
            let mut session = LocalSession::open(&self.0.sessions, from).await?;
            // These requests are never retried, so the ID is left at its default.
            session.call_feature(Mid::default(), &request).await
        };
        let result = match timeout(RESPONSE_LIMIT, call).await {
            Ok(result) => result,
            Err(_) => Err(Rejection::unavailable("this server is not responding; try again")),
        };
        let Err(Rejection { cause, reason, .. }) = result else {
            return response(StatusCode::OK, "application/json", "{}");
        };

        // The codes are the keys of translated texts. Each cause has a general text, and two causes
        // have a text that is specific to email.
        let general_code = format!("why-{}", cause.word());
        let (status, code) = match cause {
            ErrorReason::BadLink => (StatusCode::FORBIDDEN, "mail-link-ended"),
            ErrorReason::Forbidden | ErrorReason::Invalid => {
                (StatusCode::FORBIDDEN, general_code.as_str())
            }
            ErrorReason::Full => (StatusCode::TOO_MANY_REQUESTS, "mail-throttled"),
            _ => (StatusCode::SERVICE_UNAVAILABLE, general_code.as_str()),
        };
        response(status, "application/json", json!({"error": code, "message": reason}).to_string())
    }
}

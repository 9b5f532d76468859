//! `POST /hooks/SECRET`: incoming webhooks, which take the same requests and give the same
//! responses as Slack's.
//!
//! The secret is the only credential, so `Host` and `Origin` don't matter. It is part of the path,
//! which therefore never appears in a log, a redirect or a response.
//!
//! An ordinary webhook posts the request's body as a message. A *paging* webhook turns the body
//! into alerts, which page a user group. Either way, this module sends its requests to the core in
//! a session that never attaches to an account, and each post carries the secret.
//!
//! A sender may retry a request. If it includes one of the [`DELIVERY_HEADERS`], the value of that
//! header is the *delivery key*, by which the retry is recognized and not posted again.
//!
//! - `payload`: turning a request's body into a message
//! - `alerts`: turning it into alerts
//! - `paging`: posting those alerts
//! - `misdirected`: recognizing an alert that came with the wrong method

mod alerts;
mod misdirected;
mod paging;
mod payload;

use std::time::Duration;

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::room::paging::{LossCause, WebhookPages};
use chatty_core::chat::features::room::webhooks::{
    PATH_PREFIX, PostUrgentWebhook, PostWebhook, RetryIds,
};
use chatty_core::id::{AccountId, Mid};
use chatty_core::session::{self, ErrorReason, Item, Plain};
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::SECRET_BYTES_MAX;
use chatty_runtime::gateway::local::{LocalSession, Rejection};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::{Body as _, Bytes, Incoming};
use hyper::header::{ALLOW, CONNECTION, RETRY_AFTER};
use hyper::http::request::Parts;
use hyper::{HeaderMap, Method, Request, StatusCode};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};

use super::assets::{HttpResponse, plain_text, response, set_header};
use super::budget::{Budget, Excess};
use super::idempotency::IdempotencyKey;
use super::route_table::{Admitted, Blocked};
use super::{Caller, WebGateway, origin};
use paging::PagingRequest;
use payload::Message;

/// What the paths of webhooks start with.
pub(super) const PREFIX: &str = PATH_PREFIX;
/// What clients of PagerDuty's Events API add to the URL that they are given.
const EVENTS_SUFFIX: &str = "/v2/enqueue";
/// The largest body for an ordinary webhook, in bytes.
const BODY_BYTES_MAX: usize = 256 << 10;
/// The time for receiving a body.
const BODY_LIMIT: Duration = Duration::from_secs(8);
/// The time for a whole request, or for each stage of one to a paging webhook.
const REQUEST_LIMIT: Duration = Duration::from_secs(15);
/// How much of a refused request's body is read and discarded.
const DISCARD_BYTES_MAX: usize = 16 << 20;
/// For how long a refused request's body is read and discarded.
const DISCARD_LIMIT: Duration = Duration::from_secs(5);
/// The headers whose value identifies a request, and stays the same when the sender retries it.
const DELIVERY_HEADERS: [&str; 6] = [
    "idempotency-key",
    "webhook-id",
    "x-forgejo-delivery",
    "x-gitea-delivery",
    "x-gogs-delivery",
    "x-github-delivery",
];

/// What a webhook makes of a request's body.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WebhookKind {
    /// A message.
    Ordinary,
    /// Alerts.
    Paging,
}

/// An error response.
#[derive(Debug, PartialEq, Eq)]
struct HookError {
    status: StatusCode,
    /// The error code. It is the same as Slack's, where Slack has one.
    code: &'static str,
    reason: String,
    /// How long the sender should wait before it retries. It only matters with the statuses 429 and
    /// 503, where it is rounded up to at least a second.
    retry_ms: u32,
    /// Why a paging webhook loses the request's alerts, if the status alone would be misleading.
    loss_cause: Option<LossCause>,
    /// Whether the request has a report that its sender may not repeat after a 503. `None` if
    /// the body has not been parsed.
    loses_alert: Option<bool>,
    /// The fingerprint of the key that the request would have resolved.
    resolved_key: Option<u64>,
}

impl HookError {
    fn new(status: StatusCode, code: &'static str, reason: impl Into<String>) -> Self {
        Self {
            status,
            code,
            reason: reason.into(),
            retry_ms: 0,
            loss_cause: None,
            loses_alert: None,
            resolved_key: None,
        }
    }

    fn into_response(self) -> HttpResponse {
        let mut response = plain_text(self.status, format!("{}: {}\n", self.code, self.reason));
        if matches!(self.status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            let seconds = self.retry_ms.div_ceil(1000).max(1);
            response.headers_mut().insert(RETRY_AFTER, seconds.into());
        }

        match self.status {
            StatusCode::METHOD_NOT_ALLOWED => set_header(&mut response, ALLOW, "POST"),
            // A retry on the same connection would only ever reach this server.
            StatusCode::SERVICE_UNAVAILABLE => set_header(&mut response, CONNECTION, "close"),
            _ => {}
        }
        response
    }
}

/// Most senders retry after a 5xx status and give up after a 4xx. So a rejection gets a 5xx status
/// unless it is listed here.
impl From<Rejection> for HookError {
    fn from(Rejection { cause, reason, retry_ms }: Rejection) -> Self {
        let (status, code) = match cause {
            ErrorReason::Unknown | ErrorReason::BadLink => (StatusCode::NOT_FOUND, "no_service"),
            ErrorReason::NoSuchRoom => (StatusCode::GONE, "channel_is_archived"),
            ErrorReason::Forbidden => (StatusCode::FORBIDDEN, "action_prohibited"),
            // An urgent message needs a recipient, and must not have too many.
            ErrorReason::Invalid | ErrorReason::NoSuchPerson | ErrorReason::Full => {
                (StatusCode::BAD_REQUEST, "invalid_payload")
            }
            ErrorReason::Busy => (StatusCode::TOO_MANY_REQUESTS, "rate_limited"),
            _ => (StatusCode::SERVICE_UNAVAILABLE, "service_unavailable"),
        };
        Self { retry_ms, ..Self::new(status, code, reason) }
    }
}

impl From<Excess> for HookError {
    fn from(excess: Excess) -> Self {
        Self { loss_cause: Some(LossCause::TooLarge), ..payload::invalid(excess.to_string()) }
    }
}

impl WebGateway {
    /// Responds to a request for a path under [`PREFIX`]. For this route, `admission` is an error
    /// only if the request came unencrypted. The work starts even if the result is never polled.
    pub(super) fn respond_to_webhook(
        &self,
        request: Request<Incoming>,
        caller: Caller,
        admission: Result<Admitted, Blocked>,
    ) -> impl Future<Output = HttpResponse> + use<> {
        // The future is dropped when the sender disconnects, which must not lose an alert. So a task
        // does the work. It holds a session, so the limit on those bounds the number of tasks.
        let (mut responder, response) = oneshot::channel();
        let gateway = self.clone();
        tokio::spawn(async move {
            let (request, mut body) = request.into_parts();
            let posted =
                gateway.post_webhook(&request, &mut body, caller, admission, &mut responder).await;
            let response = match posted {
                Ok(response) => response,
                Err(error) => gateway.refuse_webhook(error, &request, body).await,
            };
            let _ = responder.send(response);
        });
        async move {
            response.await.unwrap_or_else(|_| HookError::from(not_responding()).into_response())
        }
    }

    /// Builds the response for an error. `body` is what remains of the request's.
    async fn refuse_webhook(
        &self,
        error: HookError,
        request: &Parts,
        body: Incoming,
    ) -> HttpResponse {
        if error.status == StatusCode::SERVICE_UNAVAILABLE {
            if paging::may_lose_alert(&error, &request.headers) {
                // The core ignores this unless the secret may be that of a paging webhook.
                let secret = secret_in(request.uri.path());
                let reason = error.reason.clone();
                let resolved_key = error.resolved_key;
                self.0.inbox.submit(move |replica, now| {
                    if let Some(fingerprint) = resolved_key {
                        replica.on_resolution_refused(now, &secret, fingerprint);
                    }
                    if let Some(webhook) = replica.on_alert_refused(now, &secret, &reason) {
                        tracing::warn!(%webhook, "an alert was refused, and may be lost: {reason}");
                    }
                });
            }

            // If this server takes no clients and shares its name with others, `ready` closes its
            // listeners, so that the retry reaches another server.
            let _ = self.ready().await;
        }

        // Unread data would reset the connection, and the sender would not see the reason.
        tokio::spawn(timeout(DISCARD_LIMIT, async move {
            let mut body = Limited::new(body, DISCARD_BYTES_MAX);
            while let Some(Ok(_)) = body.frame().await {}
        }));
        error.into_response()
    }

    /// Checks a request, and posts its body as a message or as alerts. `responder` closes when the
    /// sender disconnects.
    async fn post_webhook(
        &self,
        request: &Parts,
        body: &mut Incoming,
        caller: Caller,
        admission: Result<Admitted, Blocked>,
        responder: &mut oneshot::Sender<HttpResponse>,
    ) -> Result<HttpResponse, HookError> {
        if admission.is_err() {
            // Don't redirect to HTTPS. The webhook would then work, and nobody would notice that
            // every request exposes the secret.
            let reason = "this URL was sent unencrypted; replace the webhook, and use https://";
            return Err(HookError::new(StatusCode::FORBIDDEN, "https_required", reason));
        }

        // A paging webhook reports an alert that came with the wrong method.
        let is_post = request.method == Method::POST;
        let has_body = !body.is_end_stream();
        if !is_post && !misdirected::may_be_alert(request, has_body) {
            return Err(wrong_method());
        }

        let secret = secret_in(request.uri.path());
        let from =
            origin::client_address(caller.from, &request.headers, &self.0.web.trusted_proxies);
        let deadline = Instant::now() + REQUEST_LIMIT;
        let mut session = until(deadline, LocalSession::open(&self.0.sessions, from)).await?;

        // Check the secret first, so that strangers can't make the server hold and parse bodies.
        let checked = until(deadline, check_secret(&mut session, &secret)).await;
        let kind = match checked {
            Ok(kind) => kind,
            Err(error) => self.kind_despite(error, &secret).await?,
        };

        if !is_post {
            return Err(match kind {
                WebhookKind::Ordinary => wrong_method(),
                WebhookKind::Paging => {
                    PagingRequest::new(session, secret).refuse(wrong_method()).await
                }
            });
        }

        if kind == WebhookKind::Paging {
            let share = self.0.workers.paging_share(secret.reveal());
            let paging = PagingRequest::new(session, secret);
            return paging.handle(&share, body, &request.headers).await;
        }

        // A sender that has given up will probably retry, and its message would then appear twice.
        let posting = self.post_webhook_message(&mut session, secret, body, &request.headers);
        tokio::select! {
            biased;
            () = responder.closed() => Err(not_responding().into()),
            posted = until(deadline, posting) => posted.map(|()| ok()),
        }
    }

    /// Decides whether a request goes on although the check of its secret has failed with `error`.
    /// A withdrawn server refuses that check, but still has to learn whether it loses an alert.
    async fn kind_despite(
        &self,
        error: HookError,
        secret: &Secret,
    ) -> Result<WebhookKind, HookError> {
        if error.status != StatusCode::SERVICE_UNAVAILABLE {
            return Err(error);
        }

        let secret = secret.clone();
        let request =
            self.0.inbox.request(move |replica, now| replica.reports_refused_alerts(now, &secret));
        if request.await == Some(true) { Ok(WebhookKind::Paging) } else { Err(error) }
    }

    /// Posts the body of a request to an ordinary webhook.
    async fn post_webhook_message(
        &self,
        session: &mut LocalSession,
        secret: Secret,
        body: &mut Incoming,
        headers: &HeaderMap,
    ) -> Result<(), HookError> {
        let keep_alive = session.keep_alive();
        let Message { text, layout, is_urgent } = self.read_message(&secret, body).await?;
        drop(keep_alive);

        let retry = retry_ids(session, headers).await?;
        let mut post = PostWebhook::new(secret, text, retry);
        post.layout = layout;

        // The core chooses the message's ID, so the request's own ID is left at its default.
        if is_urgent {
            session.call_feature(Mid::default(), &PostUrgentWebhook::new(post)).await?;
        } else {
            session.call_feature(Mid::default(), &post).await?;
        }
        Ok(())
    }

    /// Reads and converts the body of a request to an ordinary webhook.
    async fn read_message(
        &self,
        secret: &Secret,
        body: &mut Incoming,
    ) -> Result<Message, HookError> {
        let share = self.0.workers.share(secret.reveal());
        let declared_bytes = body.size_hint().exact();
        let _memory = share.reserve_body(declared_bytes, BODY_BYTES_MAX).await?;
        let body = read_body(body, BODY_BYTES_MAX, "send a shorter message").await?;
        let directory = self.webhook_directory(secret, &body).await;

        // Even a small body can be expensive to convert.
        let convert = || -> Result<Message, HookError> {
            check_budget(&String::from_utf8_lossy(&body))?;
            payload::message(&body, &directory)
        };
        share.run(convert).await?
    }
}

/// Has the core check a secret, and returns the kind of its webhook.
async fn check_secret(
    session: &mut LocalSession,
    secret: &Secret,
) -> Result<WebhookKind, Rejection> {
    // The core treats a post without text as a check, and posts nothing.
    let check = PostWebhook::new(secret.clone(), String::new(), None);
    let items = session.call_feature(Mid::default(), &check).await?;

    // For a paging webhook, the response includes the update `WebhookPages`.
    let is_paging = items
        .iter()
        .any(|item| matches!(item, Item::Fact(update) if update.number == WebhookPages::NUMBER));
    Ok(if is_paging { WebhookKind::Paging } else { WebhookKind::Ordinary })
}

/// Checks each text that [`payload::parse`] may take for the JSON in a body.
fn check_budget(body: &str) -> Result<(), Excess> {
    Budget::default().charge_json(body.as_bytes())?;
    if body.trim_start_matches('\u{feff}').trim_start().starts_with('{') {
        return Ok(());
    }

    // A form has its JSON in a field, which a careless sender has not encoded.
    Budget::default().charge_form(body.as_bytes())?;
    for (_name, value) in form_urlencoded::parse(body.as_bytes()) {
        Budget::default().charge_json(value.as_bytes())?;
    }
    let unencoded = body.split_once('=').map_or("", |(_name, rest)| rest);
    Budget::default().charge_json(unencoded.as_bytes())
}

/// Runs a step of a request, and asks the sender for a retry if that is not done by the deadline.
async fn until<T, E: Into<HookError>>(
    deadline: Instant,
    step: impl Future<Output = Result<T, E>>,
) -> Result<T, HookError> {
    match timeout_at(deadline, step).await {
        Ok(result) => result.map_err(Into::into),
        Err(_elapsed) => Err(not_responding().into()),
    }
}

/// Exactly Slack's response. Senders compare its body, and some versions of Grafana its content
/// type too.
fn ok() -> HttpResponse {
    response(StatusCode::OK, "text/html", "ok")
}

/// Returns the value of the first of the [`DELIVERY_HEADERS`] that is present and not empty.
fn delivery_key(headers: &HeaderMap) -> Option<&[u8]> {
    let mut keys = DELIVERY_HEADERS.iter().filter_map(|name| headers.get(*name));
    keys.find(|key| !key.is_empty()).map(|key| key.as_bytes())
}

/// Derives message IDs from a request's delivery key: those under which an attempt of this request
/// may have been posted. Returns `None` if the request has no delivery key.
async fn retry_ids(
    session: &mut LocalSession,
    headers: &HeaderMap,
) -> Result<Option<RetryIds>, Rejection> {
    let Some(key) = delivery_key(headers) else { return Ok(None) };
    // IDs need only be unique within a webhook, so its account does not matter here.
    let key = IdempotencyKey::new(AccountId::default(), key);

    // The IDs depend on the server's clock, which the pong reports.
    let mut items = session.call(|request| session::Request::Ping(Plain { request })).await?;
    let Some(Item::Pong(pong)) = items.pop() else { return Err(not_responding()) };
    Ok(Some(RetryIds::new(key.candidates(pong.clock_ms))))
}

fn wrong_method() -> HookError {
    let reason = r#"send a POST request with a body such as {"text":"Hello"}"#;
    HookError::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", reason)
}

fn not_responding() -> Rejection {
    Rejection::unavailable("this server is not responding; try again")
}

/// Extracts the secret from a path. An overlong secret becomes an empty one, which no webhook has.
fn secret_in(path: &str) -> Secret {
    let rest = path.strip_prefix(PREFIX).unwrap_or_default();

    // The notification tool Apprise adds `/hooks` itself, even to a URL that already has it. So
    // `/hooks/hooks/SECRET` is accepted too.
    let repeated_prefix = &PREFIX[1..];
    let secret = rest.strip_prefix(repeated_prefix).unwrap_or(rest).trim_end_matches('/');
    let secret = secret.strip_suffix(EVENTS_SUFFIX).unwrap_or(secret).trim_end_matches('/');
    Secret::new(if secret.len() <= SECRET_BYTES_MAX { secret } else { "" })
}

/// The error for a request whose sender has disconnected halfway, or has given up.
fn incomplete_body() -> HookError {
    let loss_cause = Some(LossCause::TimedOut);
    HookError { loss_cause, ..payload::invalid("the body is incomplete") }
}

/// Reads a whole body. `advice` tells the sender what to do if the body is too large.
async fn read_body(
    body: &mut Incoming,
    bytes_max: usize,
    advice: &str,
) -> Result<Bytes, HookError> {
    let too_large = || {
        let reason = format!("the body is larger than {bytes_max} bytes; {advice}");
        HookError::new(StatusCode::PAYLOAD_TOO_LARGE, "payload_too_large", reason)
    };
    if body.size_hint().lower() > bytes_max as u64 {
        return Err(too_large());
    }

    match timeout(BODY_LIMIT, Limited::new(body, bytes_max).collect()).await {
        Ok(Ok(body)) => Ok(body.to_bytes()),
        Ok(Err(error)) if error.is::<LengthLimitError>() => Err(too_large()),
        Ok(Err(_)) => Err(incomplete_body()),
        Err(_) => {
            let reason = format!("the body did not arrive within {} seconds", BODY_LIMIT.as_secs());
            Err(HookError::new(StatusCode::REQUEST_TIMEOUT, "request_timeout", reason))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_secret_is_found_among_what_senders_add() {
        for path in ["abc", "abc/", "hooks/abc", "abc/v2/enqueue", "abc//v2/enqueue/"] {
            assert_eq!(secret_in(&format!("{PREFIX}{path}")).reveal(), "abc", "{path}");
        }
    }

    #[test]
    fn a_server_that_cannot_post_asks_for_a_retry_on_a_new_connection() {
        for cause in [
            ErrorReason::NotReady,
            ErrorReason::ClockSkew,
            ErrorReason::Storage,
            ErrorReason::BadMid,
            ErrorReason::Protocol,
        ] {
            let rejection = Rejection { cause, reason: String::new(), retry_ms: 0 };
            let response = HookError::from(rejection).into_response();
            assert_eq!(response.status(), 503, "{cause:?}");
            assert_eq!(response.headers()[RETRY_AFTER], "1");
            assert_eq!(response.headers()[CONNECTION], "close");
        }
    }
}

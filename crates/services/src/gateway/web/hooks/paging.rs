//! Handles a request to a paging webhook, once its secret is checked.
//!
//! No alert may be lost silently. Senders give up after a 4xx status, so before such a response the
//! core is told with [`ReportLostAlerts`], and pages about it. If that fails, the status is 503.
//! Some senders don't retry even then, so the core is also told if their report gets a 503.

use chatty_core::chat::features::room::paging::{
    LossCause, PostAlerts, PostKeyedAlert, ReportLostAlerts,
};
use chatty_core::id::Mid;
use chatty_core::session::{self, ErrorReason, Plain};
use chatty_core::types::alert::Report;
use chatty_core::types::secret::Secret;
use chatty_runtime::gateway::local::{LocalSession, Rejection};
use chatty_runtime::system::random;
use hyper::body::{Body as _, Incoming};
use hyper::header::USER_AGENT;
use hyper::{HeaderMap, StatusCode};
use serde_json::json;
use tokio::time::Instant;

use super::alerts::{self, Alerts, Group};
use super::{HookError, REQUEST_LIMIT, delivery_key, not_responding, ok, read_body, until};
use crate::gateway::web::assets::{HttpResponse, response};
use crate::gateway::web::workers::{Permit, Share};

/// The largest body for a paging webhook, in bytes.
const BODY_BYTES_MAX: usize = 4 << 20;
/// What the user agents of the senders that repeat their firing alerts start with.
const REPEATING_SENDERS: [&str; 2] = ["Alertmanager/", "Grafana"];

/// A request to a paging webhook.
pub(super) struct PagingRequest {
    session: LocalSession,
    secret: Secret,
}

impl PagingRequest {
    /// The `secret` has just been checked.
    pub(super) const fn new(session: LocalSession, secret: Secret) -> Self {
        Self { session, secret }
    }

    /// Posts the alerts in the request's body, or reports that they are lost.
    pub(super) async fn handle(
        mut self,
        share: &Share,
        body: &mut Incoming,
        headers: &HeaderMap,
    ) -> Result<HttpResponse, HookError> {
        match self.receive_and_post(share, body, headers).await {
            Ok(response) => Ok(response),
            Err(error) => Err(self.refuse(error).await),
        }
    }

    /// Reports that the request's alerts are lost, and returns the error to respond with.
    pub(super) async fn refuse(mut self, error: HookError) -> HookError {
        if let Some(cause) = loss_cause(&error) {
            let deadline = Instant::now() + REQUEST_LIMIT;
            if let Err(failure) = until(deadline, self.report_loss(cause)).await {
                return failure;
            }
        }

        // Alertmanager would give up after a 429, so it gets a 503 instead.
        if error.status == StatusCode::TOO_MANY_REQUESTS {
            return Rejection::unavailable(error.reason).into();
        }
        error
    }

    async fn receive_and_post(
        &mut self,
        share: &Share,
        body: &mut Incoming,
        headers: &HeaderMap,
    ) -> Result<HttpResponse, HookError> {
        // The alerts take the place of the body, so its memory stays reserved until they are posted.
        let receiving = self.receive(share, body, headers);
        let (alerts, _memory) = until(Instant::now() + REQUEST_LIMIT, receiving).await?;
        let loses_alert = Some(alerts.is_lost_if_refused());
        let resolved_key = alerts.resolved_key();

        // Posting has its own time, so that a slow upload doesn't cut it short.
        let result = until(Instant::now() + REQUEST_LIMIT, self.post(alerts)).await;
        result.map_err(|error| HookError { loses_alert, resolved_key, ..error })
    }

    /// Reads and parses the body, within the webhook's share of the memory and the threads.
    async fn receive(
        &self,
        share: &Share,
        body: &mut Incoming,
        headers: &HeaderMap,
    ) -> Result<(Alerts, Permit), HookError> {
        // The key identifies an alert that has no identity in the body. Without a delivery key, each
        // such request counts as a new alert.
        let key = match delivery_key(headers) {
            Some(given) => given.to_vec(),
            None => random::bytes::<16>().map_err(|_| not_responding())?.to_vec(),
        };

        let _keep_alive = self.session.keep_alive();
        let declared_bytes = body.size_hint().exact();
        let memory = share.reserve_body(declared_bytes, BODY_BYTES_MAX).await?;
        let body = read_body(body, BODY_BYTES_MAX, "send fewer alerts at once").await?;
        let alerts = share.run(move || alerts::read(&body, &key)).await??;
        Ok((alerts, memory))
    }

    async fn post(&mut self, alerts: Alerts) -> Result<HttpResponse, HookError> {
        match alerts {
            Alerts::Group(group) => self.post_group(group).await.map(|()| ok()),
            Alerts::Keyed(report) => self.post_keyed(report).await.map(|()| ok()),
            Alerts::Event { report, dedup_key } => {
                self.post_keyed(report).await.map(|()| event_accepted(&dedup_key))
            }
        }
    }

    async fn post_keyed(&mut self, report: Option<Report>) -> Result<(), HookError> {
        let Some(report) = report else { return Ok(()) };
        let post = PostKeyedAlert::new(self.secret.clone(), report);
        self.session.call_feature(Mid::default(), &post).await?;
        Ok(self.ping().await?)
    }

    async fn post_group(&mut self, group: Group) -> Result<(), HookError> {
        let mut loss = group.loss;
        let mut refusal = None;
        for batch in group.into_batches() {
            let batch = batch.map_err(|_| not_responding())?;
            let post = PostAlerts::new(self.secret.clone(), batch);
            let Err(rejection) = self.session.call_feature(Mid::default(), &post).await else {
                continue;
            };
            match rejection.cause {
                ErrorReason::Invalid => loss = Some(LossCause::Invalid),
                // A later batch may still be accepted: its new alerts after a stall, or its
                // resolutions when the rate limit stops firing alerts.
                ErrorReason::NotReady => refusal = refusal.or(Some(rejection)),
                _ => return Err(rejection.into()),
            }
        }

        if let Some(cause) = loss {
            self.report_loss(cause).await?;
        }
        match refusal {
            Some(rejection) => Err(rejection.into()),
            None => Ok(self.ping().await?),
        }
    }

    /// Has the core page about lost alerts. Any failure asks the sender for a retry.
    async fn report_loss(&mut self, cause: LossCause) -> Result<(), HookError> {
        let report = ReportLostAlerts::new(self.secret.clone(), cause);
        let replicated = match self.session.call_feature(Mid::default(), &report).await {
            Ok(_) => self.ping().await,
            Err(rejection) => Err(rejection),
        };
        replicated.map_err(|rejection| Rejection::unavailable(rejection.reason).into())
    }

    /// The core answers a ping once the linked servers have what this session has posted.
    async fn ping(&mut self) -> Result<(), Rejection> {
        self.session.call(|request| session::Request::Ping(Plain { request })).await?;
        Ok(())
    }
}

/// Whether a 503 may lose an alert. Without the body, only the headers can say who has sent it.
pub(super) fn may_lose_alert(error: &HookError, headers: &HeaderMap) -> bool {
    error.loses_alert.unwrap_or_else(|| {
        let user_agent = headers.get(USER_AGENT).map_or(&[][..], |value| value.as_bytes());
        !REPEATING_SENDERS.iter().any(|sender| user_agent.starts_with(sender.as_bytes()))
    })
}

/// Why the alerts of a request with this error are lost. Returns `None` if this server is
/// unavailable or the webhook can't post, because then [`ReportLostAlerts`] would fail too.
fn loss_cause(error: &HookError) -> Option<LossCause> {
    match error.status {
        StatusCode::BAD_REQUEST => error.loss_cause.or(Some(LossCause::Invalid)),
        StatusCode::METHOD_NOT_ALLOWED => Some(LossCause::Invalid),
        StatusCode::PAYLOAD_TOO_LARGE => Some(LossCause::TooLarge),
        StatusCode::REQUEST_TIMEOUT => Some(LossCause::TimedOut),
        StatusCode::TOO_MANY_REQUESTS => Some(LossCause::TooFast),
        _ => None,
    }
}

/// PagerDuty's response. Its client libraries insist on the status, and read the key from the body.
fn event_accepted(dedup_key: &str) -> HttpResponse {
    let body = json!({ "status": "success", "message": "Event processed", "dedup_key": dedup_key });
    response(StatusCode::ACCEPTED, "application/json", body.to_string())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures_util::FutureExt as _;
    use tokio::sync::oneshot;

    use super::*;
    use crate::gateway::web::budget::Excess;
    use crate::gateway::web::workers::Workers;

    #[test]
    fn every_refusal_of_a_working_webhook_has_a_cause() {
        let cause_of = |cause| {
            loss_cause(&HookError::from(Rejection { cause, reason: String::new(), retry_ms: 0 }))
        };
        assert_eq!(cause_of(ErrorReason::Invalid), Some(LossCause::Invalid));
        assert_eq!(cause_of(ErrorReason::Busy), Some(LossCause::TooFast));
        assert_eq!(cause_of(ErrorReason::NotReady), None);
        assert_eq!(loss_cause(&Excess::Depth.into()), Some(LossCause::TooLarge));
        assert_eq!(loss_cause(&super::super::incomplete_body()), Some(LossCause::TimedOut));
    }

    #[test]
    fn an_unread_request_counts_as_lost_unless_its_sender_repeats_it() {
        let from =
            |user_agent: &str| HeaderMap::from_iter([(USER_AGENT, user_agent.parse().unwrap())]);
        let unread = HookError::from(not_responding());
        assert!(may_lose_alert(&unread, &HeaderMap::new()));
        assert!(may_lose_alert(&unread, &from("Uptime-Kuma/2.0.0")));
        assert!(!may_lose_alert(&unread, &from("Alertmanager/0.28.1")));
        assert!(!may_lose_alert(&unread, &from("Grafana")));

        let repeated = HookError { loses_alert: Some(false), ..unread };
        assert!(!may_lose_alert(&repeated, &from("Uptime-Kuma/2.0.0")));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_storm_leaves_memory_and_a_thread_for_another_webhook() {
        let workers = Workers::new();
        let storm = workers.paging_share("storm");
        let _first = storm.reserve_body(None, BODY_BYTES_MAX).await.unwrap();
        let _second = storm.reserve_body(None, BODY_BYTES_MAX).await.unwrap();
        let mut waiting_body = Box::pin(storm.reserve_body(None, BODY_BYTES_MAX));
        assert!(waiting_body.as_mut().now_or_never().is_none());

        let (started, has_started) = oneshot::channel();
        let (finish, may_finish) = mpsc::channel::<()>();
        let job = move || started.send(()).is_ok() && may_finish.recv().is_ok();
        let parsing = workers.paging_share("storm");
        let parsed = tokio::spawn(async move { parsing.run(job).await });
        has_started.await.unwrap();
        let mut waiting_job = Box::pin(storm.run(|| ()));
        assert!(waiting_job.as_mut().now_or_never().is_none());

        let other = workers.paging_share("other");
        assert!(other.reserve_body(None, BODY_BYTES_MAX).await.is_ok());
        assert_eq!(other.run(|| 7).await, Ok(7));

        finish.send(()).unwrap();
        assert_eq!(parsed.await.unwrap(), Ok(true));
    }
}

//! Sends push notifications, which reach a user's device while the app is closed.
//!
//! A user's *subscription* has a secret URL, its *endpoint*, at a *push service* that forwards
//! notifications to the device. Most subscriptions use Web Push (RFC 8030), with the service of the
//! browser's maker. Others use ntfy, a notification service with its own phone apps.
//!
//! The replica decides what to send and when to retry, and bounds how many requests are in flight.
//! The event loop calls [`PushSender::send_pending`], which starts a task for each new push. The
//! task makes one attempt, and reports the outcome to the replica.
//!
//! - `payload` builds the JSON that the web app's service worker receives.
//! - `encrypt` encrypts that JSON for the browser.
//! - `vapid` signs the token that identifies the cluster to a Web Push service (VAPID, RFC 8292).
//! - `ntfy` builds the request for an ntfy subscription, which uses none of the three above.
//! - `http` sends a request, and interprets the response.
//! - `addresses` decides which IP addresses may be contacted.
//! - `rejections` notices a push service that keeps rejecting requests.

pub(crate) mod addresses;
mod encrypt;
mod http;
mod ntfy;
mod payload;
mod rejections;
mod vapid;

use std::fmt::Display;
use std::io;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use chatty_core::node::setting_table::{PUSH_CA, SettingValues};
use chatty_core::replica::Replica;
use chatty_core::token::TokenKey;
use chatty_core::types::push::{Authority, Endpoint, Push, PushOutcome, PushSettings, Urgency};
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::measurements::PushCounts;
use http_body_util::Full;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE, HOST};

use crate::config::{self, Config};
use crate::system::hosts::is_public_host;
use encrypt::EncryptError;
use http::{Client, Service};
pub(crate) use rejections::Rejections;
use vapid::Vapid;

/// How long a push service keeps a notification for a device that is offline.
const TTL: Duration = Duration::from_secs(24 * 3600);
/// The time limit of one attempt. It is shorter than the time after which another server takes
/// over the push.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(8);
/// The minimum time between warnings about failed pushes.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The contact address that push services get from a cluster without a public name. Its domain is
/// reserved for examples.
const PLACEHOLDER_CONTACT: &str = "mailto:chatty@example.org";

/// Sends a server's pushes.
pub(crate) struct PushSender(Arc<Inner>);

/// What the tasks that send pushes share. A change of the cluster settings replaces all of it.
struct Inner {
    /// The configuration and the cluster's key, which are kept for creating the replacement.
    config: Config,
    token_key: TokenKey,
    /// The stored cluster settings at the time when this sender was created.
    stored: SettingValues,
    /// The push settings in effect: those of the configuration file, overridden by `stored`.
    settings: config::Push,
    vapid: Vapid,
    client: Client,
    inbox: InboxSender,
    /// The metric that counts attempts, by their label `result`.
    counts: PushCounts,
    rejections: Rejections,
    /// When a failure was last logged.
    last_warning: Mutex<Option<Instant>>,
}

/// Why a push was not accepted.
struct Failure {
    /// The outcome for the replica, which decides whether to retry. It is never `Accepted`.
    outcome: PushOutcome,
    /// The explanation for the log.
    reason: String,
}

impl Failure {
    /// A failure after which a later attempt may work.
    fn temporary(reason: impl Display) -> Self {
        Self { outcome: PushOutcome::Failed, reason: reason.to_string() }
    }

    /// A failure that another attempt by this server would meet too.
    fn rejected(reason: impl Display) -> Self {
        Self { outcome: PushOutcome::Rejected, reason: reason.to_string() }
    }

    /// A failure which means that the subscription can never be used again.
    fn gone(reason: impl Display) -> Self {
        Self { outcome: PushOutcome::Gone, reason: reason.to_string() }
    }
}

impl PushSender {
    /// Creates the sender, and turns push on in the replica unless the operator has turned it off.
    pub(crate) fn new(
        config: &Config,
        token_key: &TokenKey,
        replica: &mut Replica,
        inbox: InboxSender,
        counts: PushCounts,
        rejections: Rejections,
    ) -> io::Result<Self> {
        let stored = replica.settings().stored.clone();
        let settings = config.push.clone().overridden_by(&stored);
        let contact = settings.contact.clone().unwrap_or_else(|| default_contact(config));
        let vapid = Vapid::new(token_key, contact)?;

        // An earlier sender may have turned push on, with other settings.
        replica.disable_push();
        if settings.is_enabled {
            replica
                .enable_push(PushSettings::new(vapid.public_key(), settings.extra_hosts.clone()));
        }

        // Create the counters now, so that they are reported before the first push.
        for result in ["accepted", "gone", "failed"] {
            counts.get_or_create(&[("result", result)]).inc_by(0);
        }

        let extra_roots = stored.get(PUSH_CA).unwrap_or_default();
        let client = Client::trusting(extra_roots);
        Ok(Self(Arc::new(Inner {
            config: config.clone(),
            token_key: token_key.clone(),
            stored,
            settings,
            vapid,
            client,
            inbox,
            counts,
            rejections,
            last_warning: Mutex::default(),
        })))
    }

    /// Starts sending the replica's new pushes.
    pub(crate) fn send_pending(&mut self, replica: &mut Replica) {
        if self.0.stored != replica.settings().stored {
            self.reconfigure(replica);
        }

        while let Some(push) = replica.poll_push() {
            tokio::spawn(self.0.clone().send(push));
        }
    }

    /// Replaces this sender with one that uses the current cluster settings.
    fn reconfigure(&mut self, replica: &mut Replica) {
        let Inner { config, token_key, inbox, counts, rejections, .. } = &*self.0;
        let created = Self::new(
            config,
            token_key,
            replica,
            inbox.clone(),
            counts.clone(),
            rejections.clone(),
        );

        // Only deriving the VAPID key can fail, and that has already succeeded with this token key.
        if let Ok(sender) = created {
            *self = sender;
        }
    }
}

/// Chooses the contact, the URL at which push services can reach the operator, if the operator has
/// set none. It is the server's own address if that is public, and otherwise a placeholder. Apple
/// rejects VAPID tokens that have no contact, or one with a private name.
fn default_contact(config: &Config) -> String {
    let own_urls = [config.web.address.clone(), Some(format!("https://{}", config.address()))];
    let public = own_urls.into_iter().flatten().find(|url| has_public_name(url));
    public.unwrap_or_else(|| PLACEHOLDER_CONTACT.into())
}

/// Whether `url` is an HTTPS URL whose host is a public DNS name, and not an IP address.
fn has_public_name(url: &str) -> bool {
    let authority = url.strip_prefix("https://").and_then(Authority::parse);
    authority.is_some_and(|authority| {
        authority.host.parse::<Ipv4Addr>().is_err() && is_public_host(&authority.host)
    })
}

impl Inner {
    /// Tries once to send a push, and reports the outcome to the replica.
    async fn send(self: Arc<Self>, push: Push) {
        let (outcome, result_label) = match self.attempt(&push).await {
            Ok(()) => (PushOutcome::Accepted, "accepted"),
            // It is normal for a subscription to end, so that is not logged.
            Err(Failure { outcome: PushOutcome::Gone, .. }) => (PushOutcome::Gone, "gone"),
            Err(Failure { outcome, reason }) => {
                self.warn(&reason);
                (outcome, "failed")
            }
        };
        self.inbox.submit(move |replica, now| replica.on_push_sent(now, push.id, outcome));
        self.counts.get_or_create(&[("result", result_label)]).inc();
    }

    /// Builds and sends the request for a push. Returns `Ok` if the push service accepts it.
    async fn attempt(&self, push: &Push) -> Result<(), Failure> {
        // Parsing also checks that the endpoint's host is allowed. That is checked again here,
        // because the server that accepted the subscription may have allowed other hosts.
        let endpoint = Endpoint::parse(&push.subscription.endpoint, &self.settings.extra_hosts)
            .map_err(Failure::rejected)?;
        let request = match push.subscription.ntfy() {
            Some(ntfy) => ntfy::request(push, &ntfy, &endpoint, self.settings.includes_text)
                .map_err(Failure::rejected)?,
            None => self.web_push_request(push, &endpoint)?,
        };

        let service = if push.subscription.is_ntfy() { Service::Ntfy } else { Service::WebPush };
        let sending = self.client.send(&endpoint, service, request);
        let result = tokio::time::timeout(ATTEMPT_LIMIT, sending).await;
        let result = result.unwrap_or_else(|_| Err(Failure::temporary("timed out")));

        if service == Service::WebPush {
            // Only Web Push is recorded for the monitor. With ntfy, a rejection may be due to one
            // user's wrong token, which says nothing about the service.
            let outcome = match &result {
                Ok(()) => PushOutcome::Accepted,
                Err(failure) => failure.outcome,
            };
            self.rejections.record(&endpoint.authority, outcome, Instant::now());
        }

        // The log gets only the host and port, because the rest of the URL is a secret.
        result.map_err(|Failure { outcome, reason }| Failure {
            outcome,
            reason: format!("{}: {reason}", endpoint.authority),
        })
    }

    /// Builds the encrypted and signed request for a Web Push subscription.
    fn web_push_request(
        &self,
        push: &Push,
        endpoint: &Endpoint,
    ) -> Result<http::PushRequest, Failure> {
        let plaintext = payload::json(push, self.settings.includes_text);
        let body =
            encrypt::encrypt(&push.subscription, plaintext).map_err(|error| match error {
                EncryptError::InvalidKey => Failure::gone(error),
                EncryptError::TooLong => Failure::rejected(error),
                EncryptError::Crypto => Failure::temporary(error),
            })?;

        let authorization = self.vapid.authorization(&endpoint.authority, SystemTime::now());
        let mut request = Request::post(&endpoint.path);

        // Of the undelivered pushes with the same topic, the push service keeps only the latest.
        // Ordinary pushes share the topic of their room. An urgent message, a reminder or a notice
        // that a scheduled message was not sent gets its own, which no ordinary push replaces.
        let has_own_topic = push.urgent_round.is_some() || push.occasion.is_some();
        let own_topic_for = has_own_topic.then_some(push.message.mid);
        if let Some(topic) = payload::topic(&push.subscription, push.message.room, own_topic_for) {
            request = request.header("topic", topic);
        }

        request
            .header(HOST, endpoint.authority.to_string())
            .header(AUTHORIZATION, authorization.map_err(Failure::temporary)?)
            .header(CONTENT_ENCODING, "aes128gcm")
            .header(CONTENT_TYPE, "application/octet-stream")
            .header("ttl", TTL.as_secs())
            .header("urgency", if push.urgency == Urgency::High { "high" } else { "normal" })
            .body(Full::from(body))
            .map_err(Failure::rejected)
    }

    /// Logs a failure, at most once in a [`WARNING_INTERVAL`].
    fn warn(&self, reason: &str) {
        let mut last = self.last_warning.lock().unwrap_or_else(PoisonError::into_inner);
        if last.is_none_or(|last| last.elapsed() >= WARNING_INTERVAL) {
            *last = Some(Instant::now());
            tracing::warn!("could not send a push notification: {reason}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_public_name_is_a_contact() {
        assert!(has_public_name("https://chat.example.org:8443"));
        for host in [
            "chat.lan",
            "ship.local:7400",
            "pi",
            "localhost",
            "10.0.0.1:7400",
            "203.0.113.1",
            "[fd00::1]",
        ] {
            assert!(!has_public_name(&format!("https://{host}")), "{host}");
        }
    }
}

//! Sends Web Push notifications (RFC 8030). The core decides what to send and when to retry, and
//! bounds how many requests are in flight.
//!
//! - `payload`: what the service worker receives
//! - `encrypt`: encrypting it for the browser
//! - `vapid`: identifying the cluster to the push service
//! - `ntfy`: the request for an ntfy subscription, which uses none of the three above
//! - `http`: the request and the meaning of its response
//! - `addresses`: which IP addresses may be contacted
//! - `rejections`: noticing a push service that keeps rejecting requests

pub(crate) mod addresses;
mod encrypt;
mod http;
mod ntfy;
mod payload;
mod rejections;
mod vapid;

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
use http::Client;
pub(crate) use rejections::Rejections;
use vapid::Vapid;

/// How long a push service keeps a notification for a device that is offline.
const TTL: Duration = Duration::from_secs(24 * 3600);
/// The time limit of one attempt. It runs out before another server takes over the push.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(8);
/// The minimum time between warnings about failed pushes.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The contact of a cluster without a public name, at a domain that is reserved for examples.
const NO_CONTACT: &str = "mailto:chatty@example.org";

/// Sends a server's pushes.
pub(crate) struct PushSender(Arc<Inner>);

struct Inner {
    config: Config,
    token_key: TokenKey,
    /// The cluster settings at the time when this sender was created.
    stored: SettingValues,
    /// The configuration file's settings, overridden by `stored`.
    settings: config::Push,
    vapid: Vapid,
    client: Client,
    inbox: InboxSender,
    counts: PushCounts,
    rejections: Rejections,
    last_warning: Mutex<Option<Instant>>,
}

/// Why a push was not accepted: what the core does next, and the reason for the log.
type Failure = (PushOutcome, String);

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

        replica.disable_push();
        if settings.is_enabled {
            replica
                .enable_push(PushSettings::new(vapid.public_key(), settings.extra_hosts.clone()));
        }

        // Create the counters now, so that they are reported before the first push.
        for result in ["accepted", "gone", "failed"] {
            counts.get_or_create(&[("result", result)]).inc_by(0);
        }

        let client = Client::trusting(stored.get(PUSH_CA).unwrap_or_default());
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
        let Inner { config, token_key, stored, inbox, counts, rejections, .. } = &*self.0;
        // A change of the cluster settings needs a new sender. Creating it can't fail, because that
        // has already succeeded with the same key.
        if *stored != replica.settings().stored
            && let Ok(new) = Self::new(
                config,
                token_key,
                replica,
                inbox.clone(),
                counts.clone(),
                rejections.clone(),
            )
        {
            *self = new;
        }

        while let Some(push) = replica.poll_push() {
            tokio::spawn(self.0.clone().send(push));
        }
    }
}

/// The contact to name in VAPID tokens if the operator has set none: the server's own address, if
/// that is public. Apple rejects tokens that have no contact, or one with a private name.
fn default_contact(config: &Config) -> String {
    let own = [config.web.address.clone(), Some(format!("https://{}", config.address()))];
    let public = own.into_iter().flatten().find(|url| has_public_name(url));
    public.unwrap_or_else(|| NO_CONTACT.into())
}

fn has_public_name(url: &str) -> bool {
    let authority = url.strip_prefix("https://").and_then(Authority::parse);
    authority.is_some_and(|authority| {
        authority.host.parse::<Ipv4Addr>().is_err() && is_public_host(&authority.host)
    })
}

impl Inner {
    /// Tries once to send a push, and reports the outcome to the replica.
    async fn send(self: Arc<Self>, push: Push) {
        let (outcome, result) = match self.attempt(&push).await {
            Ok(()) => (PushOutcome::Accepted, "accepted"),
            Err((PushOutcome::Gone, _)) => (PushOutcome::Gone, "gone"),
            Err((outcome, reason)) => {
                self.warn(&reason);
                (outcome, "failed")
            }
        };
        self.inbox.submit(move |replica, now| replica.on_push_sent(now, push.id, outcome));
        self.counts.get_or_create(&[("result", result)]).inc();
    }

    async fn attempt(&self, push: &Push) -> Result<(), Failure> {
        // The server that accepted the subscription may have allowed other hosts.
        let endpoint = Endpoint::parse(&push.subscription.endpoint, &self.settings.extra_hosts)
            .map_err(|reason| (PushOutcome::Rejected, reason))?;
        let request = match push.subscription.ntfy() {
            Some(ntfy) => ntfy::request(push, &ntfy, &endpoint, self.settings.includes_text)
                .map_err(|error| (PushOutcome::Rejected, error.to_string()))?,
            None => self.request(push, &endpoint)?,
        };

        let sending = tokio::time::timeout(ATTEMPT_LIMIT, self.client.send(&endpoint, request));
        let mut response =
            sending.await.unwrap_or_else(|_| Err((PushOutcome::Failed, "timed out".into())));

        if push.subscription.is_ntfy() {
            // An ntfy topic can't expire, so "gone" means a wrong address. Someone on call must not
            // lose their subscription because of that.
            if let Err((outcome @ PushOutcome::Gone, _)) = &mut response {
                *outcome = PushOutcome::Rejected;
            }
        } else {
            // Only Web Push is recorded. With ntfy, a rejection may be due to one user's wrong
            // token, which says nothing about the service.
            let outcome = match &response {
                Ok(()) => PushOutcome::Accepted,
                Err((outcome, _)) => *outcome,
            };
            self.rejections.record(&endpoint.authority, outcome, Instant::now());
        }

        // The log gets only the host and port, because the rest of the URL is a secret.
        response.map_err(|(outcome, reason)| (outcome, format!("{}: {reason}", endpoint.authority)))
    }

    /// Builds the encrypted and signed request for a Web Push subscription.
    fn request(&self, push: &Push, endpoint: &Endpoint) -> Result<http::PushRequest, Failure> {
        let failed = |error: &dyn std::fmt::Display| (PushOutcome::Failed, error.to_string());
        let plaintext = payload::json(push, self.settings.includes_text);
        let body =
            encrypt::encrypt(&push.subscription, plaintext).map_err(|error| match error {
                EncryptError::InvalidKey => (PushOutcome::Gone, error.to_string()),
                EncryptError::TooLong => (PushOutcome::Rejected, error.to_string()),
                EncryptError::Crypto => failed(&error),
            })?;

        let authorization = self.vapid.authorization(&endpoint.authority, SystemTime::now());
        let mut request = Request::post(&endpoint.path);

        // The push service keeps only the latest push of a topic. These pushes get a topic of their
        // own, so that an ordinary one can't replace them.
        let has_own_topic = push.urgent_round.is_some() || push.occasion.is_some();
        let urgent = has_own_topic.then_some(push.message.mid);
        if let Some(topic) = payload::topic(&push.subscription, push.message.room, urgent) {
            request = request.header("topic", topic);
        }

        request
            .header(HOST, endpoint.authority.to_string())
            .header(AUTHORIZATION, authorization.map_err(|error| failed(&error))?)
            .header(CONTENT_ENCODING, "aes128gcm")
            .header(CONTENT_TYPE, "application/octet-stream")
            .header("ttl", TTL.as_secs())
            .header("urgency", if push.urgency == Urgency::High { "high" } else { "normal" })
            .body(Full::from(body))
            .map_err(|error| (PushOutcome::Rejected, error.to_string()))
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

//! Reloads the certificate of a running server when its files change, and warns before it expires.
//! The web app's certificate is handled in the same way.
//!
//! New connections use the new certificate immediately. A link authenticates only when it is
//! established, so the links are redialled one at a time. Clients notice nothing.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use chatty_core::id::ServerName;
use chatty_core::io::Input;
use chatty_net::Endpoint;
use chatty_net::pki::Validity;
use chatty_runtime::inbox::{InboxEvent, InboxSender};
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::sync::Notify;

use crate::config::Config;
use crate::gateway::web::Certificates;
use crate::identity::credentials::{self, ServerCredentials};

/// How often the files are checked. After a renewal, one link is redialled per check.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// With less validity left than this, a warning is logged.
const WARN_BELOW: Duration = Duration::from_hours(30 * 24);
/// With less validity left than this, an error is logged.
const ERROR_BELOW: Duration = Duration::from_hours(7 * 24);
/// A certificate with this many days left ends in the year 9999, which stands for no expiry (RFC
/// 5280, section 4.1.2.5).
pub const NEVER_EXPIRES_DAYS: u64 = 1_000_000;
/// The same alert is repeated after this.
const REPEAT_AFTER: Duration = Duration::from_hours(24);

/// Reloads the certificates. Clones share their state.
#[derive(Clone)]
pub(crate) struct CertificateReloader {
    config: Arc<Config>,
    endpoint: Endpoint,
    web: Certificates,
    inbox: InboxSender,
    /// For each peer, a signal that makes its dialler reconnect although it is linked.
    redial_signals: Arc<[(ServerName, Arc<Notify>)]>,
    state: Arc<Mutex<State>>,
}

struct State {
    current: Files,
    validity: Validity,
    /// Links that still use the old certificate.
    to_redial: VecDeque<ServerName>,
}

/// The contents of the files that may change.
#[derive(Clone, PartialEq, Eq)]
struct Files {
    cert: String,
    key: String,
    authority: String,
}

impl Files {
    fn of(credentials: &ServerCredentials) -> Self {
        Self {
            cert: credentials.credentials.cert_pem.clone(),
            key: credentials.credentials.key_pem.clone(),
            authority: credentials.authority_pem.clone(),
        }
    }
}

impl CertificateReloader {
    /// Creates the reloader for a server's QUIC endpoint and web listener.
    pub(crate) fn new(
        config: Config,
        endpoint: Endpoint,
        web: Certificates,
        inbox: InboxSender,
        credentials: &ServerCredentials,
        redial_signals: Vec<(ServerName, Arc<Notify>)>,
    ) -> Self {
        let validity = credentials.validity;
        let state = State { current: Files::of(credentials), validity, to_redial: VecDeque::new() };
        inbox.send(certificate(validity));
        Self {
            config: Arc::new(config),
            endpoint,
            web,
            inbox,
            redial_signals: redial_signals.into(),
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Returns the configuration that the server was started with.
    pub(crate) fn config(&self) -> Arc<Config> {
        self.config.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reloads the files and describes the outcome.
    pub(crate) async fn reload_now(&self) -> Result<String, String> {
        let this = self.clone();
        // Reading files blocks.
        let done = tokio::task::spawn_blocking(move || this.reload()).await;
        done.unwrap_or_else(|panic| Err(format!("internal error: {panic}")))
    }

    fn reload(&self) -> Result<String, String> {
        match (self.reload_own(), self.web.reload()) {
            (Ok(own), Ok(Some(page))) => Ok(format!("{own}; {page}")),
            (own, Ok(_)) => own,
            (Ok(_), Err(page)) => Err(page),
            (Err(own), Err(page)) => Err(format!("{own}; {page}")),
        }
    }

    /// Reloads the cluster certificate.
    fn reload_own(&self) -> Result<String, String> {
        let credentials = credentials::load(&self.config).map_err(|error| error.to_string())?;
        let files = Files::of(&credentials);
        let mut state = self.state();
        if state.current == files {
            return Ok(format!("certificate unchanged: {}", describe_validity(state.validity)));
        }

        if let Err(error) =
            self.endpoint.reload(&credentials.credentials, &credentials.authority_pem)
        {
            let file = self.config.certificate.display();
            return Err(format!("{file}: {error}; the server keeps its current certificate"));
        }

        self.web.set_cluster_certificate(&credentials);
        state.current = files;
        state.validity = credentials.validity;
        state.to_redial =
            self.redial_signals.iter().map(|(server_name, _)| server_name.clone()).collect();
        drop(state);
        self.inbox.send(certificate(credentials.validity));
        let what = format!("loaded a new certificate: {}", describe_validity(credentials.validity));
        tracing::info!("{what}");
        Ok(what)
    }

    /// Checks the files and the expiry dates until the server stops.
    pub(crate) async fn run(self) {
        let mut alarm = AlertThrottle::default();
        let mut page_alarm = AlertThrottle::default();
        let mut failed = String::new();
        let mut times = 0_u32;
        let began = tokio::time::Instant::now();
        loop {
            let validity = self.state().validity;
            let now = SystemTime::now();
            if let Some(alert) = alarm.check(began.elapsed(), Alert::of(validity, now)) {
                alert.log(&self.config.name, validity.remaining(now));
            }

            if let Some(page) = self.web.validity() {
                let left = page.remaining(now);
                let whole = page.remaining(page.not_before());
                if let Some(alert) = page_alarm.check(began.elapsed(), Alert::for_web(left, whole))
                {
                    alert.log_for_web(left);
                }
            }

            tokio::time::sleep(POLL_INTERVAL).await;
            let error = self.reload_now().await.err().unwrap_or_default();
            times = if error == failed { times.saturating_add(1) } else { 1 };
            failed = error;

            // Files that are replaced one after the other match again by the next check, so only
            // warn the second time.
            if !failed.is_empty() && times == 2 {
                tracing::warn!("{failed}");
            }
            self.redial_next();
        }
    }

    fn redial_next(&self) {
        let Some(next) = self.state().to_redial.pop_front() else { return };
        if let Some((_, bell)) =
            self.redial_signals.iter().find(|(server_name, _)| *server_name == next)
        {
            bell.notify_one();
        }
    }
}

fn certificate(validity: Validity) -> InboxEvent {
    InboxEvent::Input(Input::Certificate(
        unix_ms(validity.not_before()),
        unix_ms(validity.not_after()),
    ))
}

fn describe_validity(validity: Validity) -> String {
    let left = validity.remaining(SystemTime::now()).as_secs();
    match left {
        0 => "expired".into(),
        1..172_800 => format!("valid for {} more minutes", left / 60),
        _ if left / 86_400 >= NEVER_EXPIRES_DAYS => "it does not expire".into(),
        _ => format!("valid for {} more days", left / 86_400),
    }
}

/// How urgent a renewal is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Alert {
    ExpiresSoon,
    Urgent,
    Expired,
    /// The certificate is not valid yet, so the clock is wrong.
    NotYetValid,
}

impl Alert {
    fn of(validity: Validity, now: SystemTime) -> Option<Self> {
        if now < validity.not_before() {
            Some(Self::NotYetValid)
        } else {
            Self::of_left(validity.remaining(now))
        }
    }

    fn of_left(left: Duration) -> Option<Self> {
        if left.is_zero() {
            Some(Self::Expired)
        } else if left < ERROR_BELOW {
            Some(Self::Urgent)
        } else {
            (left < WARN_BELOW).then_some(Self::ExpiresSoon)
        }
    }

    /// The alert for the web app's certificate, relative to its lifetime. ACME clients renew when a
    /// third of it is left.
    fn for_web(left: Duration, whole: Duration) -> Option<Self> {
        if left.is_zero() {
            Some(Self::Expired)
        } else {
            (left < whole / 5).then_some(Self::ExpiresSoon)
        }
    }

    fn log_for_web(self, left: Duration) {
        let renew = "check why it was not renewed; the server loads a new one automatically";
        if self == Self::Expired {
            tracing::error!(
                "browsers cannot open the web app: its certificate has expired; {renew}"
            );
        } else {
            let days = left.as_secs() / 86_400;
            tracing::warn!(days, "the web app's certificate expires in {days} days; {renew}");
        }
    }

    fn log(self, name: &ServerName, left: Duration) {
        let days = left.as_secs() / 86_400;
        let renew = format!("renew it with: chatty-server renew --dir DIR {name}");
        match self {
            Self::ExpiresSoon => {
                tracing::warn!(days, "the certificate expires in {days} days; {renew}")
            }
            Self::Urgent => {
                tracing::error!(days, "the certificate expires in {days} days; {renew}")
            }
            Self::Expired => tracing::error!(
                "the certificate has expired according to this machine's clock: correct the clock if it is \
                 wrong. Native clients and other servers can't connect any more; browsers work for as long \
                 as the links to the other servers last; {renew}"
            ),
            Self::NotYetValid => tracing::error!(
                "the certificate is not valid yet according to this machine's clock: correct the clock"
            ),
        }
    }
}

/// Reports each alert once, and then daily.
#[derive(Debug, Default)]
struct AlertThrottle {
    last: Option<(Alert, Duration)>,
}

impl AlertThrottle {
    fn check(&mut self, now: Duration, alert: Option<Alert>) -> Option<Alert> {
        let alert = alert?;
        let is_logged =
            self.last.is_some_and(|(is_logged, at)| is_logged == alert && now < at + REPEAT_AFTER);
        if is_logged {
            return None;
        }
        self.last = Some((alert, now));
        Some(alert)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn days(days: u64) -> Duration {
        Duration::from_hours(24 * days)
    }

    #[test]
    fn expiry_warns_daily_from_30_days_and_errors_from_7() {
        let mut throttle = AlertThrottle::default();
        let mut sent = Vec::new();
        for hour in 0..24 * 95 {
            let now = Duration::from_hours(hour);
            let left = days(90).saturating_sub(now);
            sent.extend(throttle.check(now, Alert::of_left(left)).map(|alert| (alert, left)));
        }
        let count = |alert| sent.iter().filter(|(sent, _)| *sent == alert).count();
        assert_eq!(
            (count(Alert::ExpiresSoon), count(Alert::Urgent), count(Alert::Expired)),
            (23, 7, 5)
        );
        let first = |alert| sent.iter().find(|(sent, _)| *sent == alert).unwrap().1;
        assert!(first(Alert::ExpiresSoon) < days(30) && first(Alert::ExpiresSoon) > days(29));
        assert!(first(Alert::Urgent) < days(7) && first(Alert::Urgent) > days(6));
    }

    #[test]
    fn web_certificate_warns_once_renewal_is_overdue() {
        let alert_for = |left| Alert::for_web(days(left), days(90));
        let soon = Some(Alert::ExpiresSoon);
        let over = Some(Alert::Expired);
        assert_eq!([30, 18, 17, 0].map(alert_for), [None, None, soon, over]);
    }
}

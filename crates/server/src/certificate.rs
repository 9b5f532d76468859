//! Reloads the certificate of a running server when its files change, and warns before it expires.
//! The web app's certificate is handled in the same way.
//!
//! New connections use the new certificate immediately. A link authenticates only when it is
//! established, so the links are redialled one at a time. Clients notice nothing.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use chatty_core::id::Slot;
use chatty_core::io::Input;
use chatty_net::Endpoint;
use chatty_net::pki::Validity;
use tokio::sync::Notify;

use crate::config::Config;
use crate::credentials::{self, Proof};
use crate::gateway::web::Certificates;
use crate::inbox::{Doors, Event};
use crate::wall::unix_ms;

/// How often the files are checked. After a renewal, one link is redialled per check.
const LOOK: Duration = Duration::from_secs(5);
/// With less validity left than this, a warning is logged.
const WARN_BELOW: Duration = Duration::from_hours(30 * 24);
/// With less validity left than this, an error is logged.
const ERROR_BELOW: Duration = Duration::from_hours(7 * 24);
/// The same alert is repeated after this.
const AGAIN: Duration = Duration::from_hours(24);

/// Reloads the certificates. Clones share their state.
#[derive(Clone)]
pub(crate) struct Renewer {
    config: Arc<Config>,
    endpoint: Endpoint,
    page: Certificates,
    doors: Doors,
    /// For each peer, a signal that makes its dialler reconnect although it is linked.
    bells: Arc<[(Slot, Arc<Notify>)]>,
    state: Arc<Mutex<State>>,
}

struct State {
    shown: Files,
    validity: Validity,
    /// Links that still use the old certificate.
    to_redial: VecDeque<Slot>,
}

/// The contents of the files that may change.
#[derive(Clone, PartialEq, Eq)]
struct Files {
    cert: String,
    key: String,
    authority: String,
}

impl Files {
    fn of(proof: &Proof) -> Self {
        Self {
            cert: proof.credentials.cert_pem.clone(),
            key: proof.credentials.key_pem.clone(),
            authority: proof.authority_pem.clone(),
        }
    }
}

impl Renewer {
    /// Creates the reloader for a server's QUIC endpoint and web listener.
    pub(crate) fn new(
        config: Config,
        (endpoint, page): (Endpoint, Certificates),
        doors: Doors,
        proof: &Proof,
        bells: Vec<(Slot, Arc<Notify>)>,
    ) -> Self {
        let validity = proof.validity;
        let state = State { shown: Files::of(proof), validity, to_redial: VecDeque::new() };
        doors.tell(certificate(validity));
        Self {
            config: Arc::new(config),
            endpoint,
            page,
            doors,
            bells: bells.into(),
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
        match (self.reload_own(), self.page.reload()) {
            (Ok(own), Ok(Some(page))) => Ok(format!("{own}; {page}")),
            (own, Ok(_)) => own,
            (Ok(_), Err(page)) => Err(page),
            (Err(own), Err(page)) => Err(format!("{own}; {page}")),
        }
    }

    /// Reloads the cluster certificate.
    fn reload_own(&self) -> Result<String, String> {
        let proof = credentials::load(&self.config).map_err(|error| error.to_string())?;
        let files = Files::of(&proof);
        let mut state = self.state();
        if state.shown == files {
            return Ok(format!("certificate unchanged: {}", left_in_words(state.validity)));
        }
        if let Err(error) = self.endpoint.reload(&proof.credentials, &proof.authority_pem) {
            let file = self.config.certificate.display();
            return Err(format!("{file}: {error}; the server keeps its current certificate"));
        }
        self.page.show_cluster(&proof);
        state.shown = files;
        state.validity = proof.validity;
        state.to_redial = self.bells.iter().map(|(slot, _)| slot.clone()).collect();
        drop(state);
        self.doors.tell(certificate(proof.validity));
        let what = format!("loaded a new certificate: {}", left_in_words(proof.validity));
        tracing::info!("{what}");
        Ok(what)
    }

    /// Checks the files and the expiry dates until the server stops.
    pub(crate) async fn run(self) {
        let (mut alarm, mut page_alarm) = (Alarm::default(), Alarm::default());
        let (mut failed, mut times) = (String::new(), 0_u32);
        let began = tokio::time::Instant::now();
        loop {
            let (validity, now) = (self.state().validity, SystemTime::now());
            if let Some(alert) = alarm.look(began.elapsed(), Alert::of(validity, now)) {
                alert.tell(&self.config.name, validity.left(now));
            }
            if let Some(page) = self.page.validity() {
                let (left, whole) = (page.left(now), page.left(page.begins()));
                if let Some(alert) = page_alarm.look(began.elapsed(), Alert::of_page(left, whole)) {
                    alert.tell_of_page(left);
                }
            }
            tokio::time::sleep(LOOK).await;
            let why = self.reload_now().await.err().unwrap_or_default();
            times = if why == failed { times.saturating_add(1) } else { 1 };
            failed = why;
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
        if let Some((_, bell)) = self.bells.iter().find(|(slot, _)| *slot == next) {
            bell.notify_one();
        }
    }
}

fn certificate(validity: Validity) -> Event {
    Event::Input(Input::Certificate(unix_ms(validity.begins()), unix_ms(validity.ends())))
}

fn left_in_words(validity: Validity) -> String {
    let left = validity.left(SystemTime::now()).as_secs();
    match left {
        0 => "expired".into(),
        1..172_800 => format!("valid for {} more minutes", left / 60),
        _ => format!("valid for {} more days", left / 86_400),
    }
}

/// How urgent a renewal is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Alert {
    Soon,
    Now,
    Over,
    /// The certificate is not valid yet, so the clock is wrong.
    Early,
}

impl Alert {
    fn of(validity: Validity, now: SystemTime) -> Option<Self> {
        if now < validity.begins() { Some(Self::Early) } else { Self::of_left(validity.left(now)) }
    }

    fn of_left(left: Duration) -> Option<Self> {
        if left.is_zero() {
            Some(Self::Over)
        } else if left < ERROR_BELOW {
            Some(Self::Now)
        } else {
            (left < WARN_BELOW).then_some(Self::Soon)
        }
    }

    /// The alert for the web app's certificate, relative to its lifetime. ACME clients renew when a
    /// third of it is left.
    fn of_page(left: Duration, whole: Duration) -> Option<Self> {
        if left.is_zero() { Some(Self::Over) } else { (left < whole / 5).then_some(Self::Soon) }
    }

    fn tell_of_page(self, left: Duration) {
        let renew = "check why it was not renewed; the server loads a new one automatically";
        if self == Self::Over {
            tracing::error!(
                "browsers cannot open the web app: its certificate has expired; {renew}"
            );
        } else {
            let days = left.as_secs() / 86_400;
            tracing::warn!(days, "the web app's certificate expires in {days} days; {renew}");
        }
    }

    fn tell(self, name: &Slot, left: Duration) {
        let days = left.as_secs() / 86_400;
        let renew = format!("renew it with: chatty-server renew --dir DIR {name}");
        match self {
            Self::Soon => tracing::warn!(days, "the certificate expires in {days} days; {renew}"),
            Self::Now => tracing::error!(days, "the certificate expires in {days} days; {renew}"),
            Self::Over => tracing::error!(
                "the certificate has expired according to this machine's clock: correct the clock if it is \
                 wrong. Native clients and other servers can't connect any more; browsers work for as long \
                 as the links to the other servers last; {renew}"
            ),
            Self::Early => tracing::error!(
                "the certificate is not valid yet according to this machine's clock: correct the clock"
            ),
        }
    }
}

/// Reports each alert once, and then daily.
#[derive(Debug, Default)]
struct Alarm {
    said: Option<(Alert, Duration)>,
}

impl Alarm {
    fn look(&mut self, now: Duration, alert: Option<Alert>) -> Option<Alert> {
        let alert = alert?;
        let said = self.said.is_some_and(|(said, at)| said == alert && now < at + AGAIN);
        if said {
            return None;
        }
        self.said = Some((alert, now));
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
        let mut alarm = Alarm::default();
        let mut said = Vec::new();
        for hour in 0..24 * 95 {
            let now = Duration::from_hours(hour);
            let left = days(90).saturating_sub(now);
            said.extend(alarm.look(now, Alert::of_left(left)).map(|alert| (alert, left)));
        }
        let count = |alert| said.iter().filter(|(said, _)| *said == alert).count();
        assert_eq!((count(Alert::Soon), count(Alert::Now), count(Alert::Over)), (23, 7, 5));
        let first = |alert| said.iter().find(|(said, _)| *said == alert).unwrap().1;
        assert!(first(Alert::Soon) < days(30) && first(Alert::Soon) > days(29));
        assert!(first(Alert::Now) < days(7) && first(Alert::Now) > days(6));
    }

    #[test]
    fn web_certificate_warns_once_renewal_is_overdue() {
        let told = |left| Alert::of_page(days(left), days(90));
        let (soon, over) = (Some(Alert::Soon), Some(Alert::Over));
        assert_eq!([30, 18, 17, 0].map(told), [None, None, soon, over]);
    }
}

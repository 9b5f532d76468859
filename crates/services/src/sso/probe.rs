//! Finds out whether users could log in through this server now. Logins only expire while they can.

use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_core::node::setting_table::{SSO_ISSUER, SettingValues};
use tokio::sync::watch;

use super::SingleSignOn;
use super::error::{ErrorKind, SsoError};
use super::provider::Provider;
use super::settings::SsoSettings;

const PROBE_INTERVAL: Duration = Duration::from_mins(1);
/// Providers log and limit failed token requests, so the client is checked less often.
const CLIENT_INTERVAL: Duration = Duration::from_mins(15);
/// The same after a check has failed.
const CLIENT_RETRY: Duration = Duration::from_mins(2);
/// Browsers get a result this recent without a new probe, which bounds the requests that they can cause.
const FRESH_FOR: Duration = Duration::from_secs(2);

/// The result of a probe.
#[derive(Clone)]
pub(super) struct Probe {
    pub(super) values: SettingValues,
    finished: Instant,
    pub(super) provider: Result<Arc<Provider>, SsoError>,
    client: Option<ClientCheck>,
}

#[derive(Clone)]
struct ClientCheck {
    error: Option<SsoError>,
    refuses_groups_scope: bool,
    repeat_at: Instant,
}

impl Probe {
    pub(super) fn is_fresh(&self, values: &SettingValues) -> bool {
        self.finished.elapsed() < FRESH_FOR && self.values == *values
    }

    fn error(&self) -> Option<&SsoError> {
        self.provider.as_ref().err().or_else(|| self.client.as_ref()?.error.as_ref())
    }

    /// Whether a login is worth trying. If the settings are wrong, the attempt says how.
    pub(super) fn is_reachable(&self) -> bool {
        self.error().is_none_or(|error| error.kind != ErrorKind::Unavailable)
    }
}

/// Probes every minute, when the settings change, and on demand, until the server stops.
pub(crate) async fn run(sso: Arc<SingleSignOn>, is_failing: watch::Sender<bool>) {
    let mut cluster = sso.cluster.clone();
    loop {
        let values = sso.values();
        let settings = SsoSettings::read(&values, &sso.key).map(Arc::new);
        tokio::select! {
            () = repeat(&sso, &values, settings, &is_failing) => {}
            changed = cluster.wait_for(|state| state.settings != values) => if changed.is_err() { return },
        }
    }
}

async fn repeat(
    sso: &SingleSignOn,
    values: &SettingValues,
    settings: Result<Arc<SsoSettings>, SsoError>,
    is_failing: &watch::Sender<bool>,
) {
    let is_on = values.get(SSO_ISSUER).is_some();
    let mut client: Option<ClientCheck> = None;
    loop {
        let mut provider = async { Provider::discover(settings.clone()?).await }.await;
        client = client.filter(|checked| provider.is_ok() && Instant::now() < checked.repeat_at);
        match (&mut provider, &client) {
            (Ok(provider), None) => {
                let error = provider.check_client(sso.redirects()).await.err();
                let interval = if error.is_some() { CLIENT_RETRY } else { CLIENT_INTERVAL };
                let refuses_groups_scope = provider.refuses_groups_scope;
                let repeat_at = Instant::now() + interval;
                client = Some(ClientCheck { error, refuses_groups_scope, repeat_at });
            }
            (Ok(provider), Some(client)) => {
                provider.refuses_groups_scope = client.refuses_groups_scope
            }
            (Err(_), _) => {}
        }

        let rejection = sso.check_last_login().await.err();
        let probe = Probe {
            values: values.clone(),
            finished: Instant::now(),
            provider: provider.map(Arc::new),
            client: client.clone(),
        };
        let error = probe.error().or(rejection.as_ref()).filter(|_| is_on);
        match (is_failing.send_replace(error.is_some()), error) {
            (false, Some(error)) => tracing::warn!("single sign-on is failing: {error}"),
            (true, None) if is_on => tracing::info!("single sign-on works again"),
            _ => {}
        }

        if is_on {
            let works = error.is_none();
            sso.inbox.submit(move |replica, now| replica.provider_checked(now, works));
        }

        // Only demands from now on count: the earlier ones get this result.
        let demanded = sso.demand.notified();
        sso.last_probe.send_replace(Some(probe));
        _ = tokio::time::timeout(PROBE_INTERVAL, demanded).await;
    }
}

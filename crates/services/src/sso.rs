//! Single sign-on with OpenID Connect. See `docs/operate/single-sign-on.md`.
//!
//! This module talks to the identity provider, and turns a login there into a *proof*: a secret
//! with which that user can log in at any server. The core exchanges proofs for accounts and
//! tokens. The HTTP routes in `gateway::web` call [`SingleSignOn`] twice for each login:
//!
//! 1. [`SingleSignOn::start`] returns the URL of the provider's login page.
//! 2. The provider sends the browser back with a code. [`SingleSignOn::finish`] exchanges the code
//!    for *claims* about the user, checks that the operator's rules *admit* that user to the chat,
//!    and returns the proof.
//!
//! A *probe* is a check of whether users could log in at the provider now. A background task
//! repeats it. Each probe fetches the provider's metadata, and logins use that of the latest probe.
//!
//! As in OpenID Connect, the *client* here is the cluster, as the provider knows it. An *origin* is
//! a web origin, such as `https://chat.example.org`.

mod admission;
mod claims;
mod error;
mod http;
mod pending_login;
pub(crate) mod probe;
mod provider;
mod settings;
mod signing_key;
mod throttle;

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use chatty_core::node::setting_table::{SSO_CLIENT_SECRET, SSO_ISSUER, SSO_NAME, SettingValues};
use chatty_core::token::TokenKey;
use chatty_core::types::secret::Secret;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::InboxSender;
use openidconnect::RedirectUrl;
use serde::Serialize;
use tokio::sync::{Notify, watch};

use claims::Claims;
pub(crate) use error::{ErrorKind, SsoError};
use pending_login::PendingLogin;
use probe::Probe;
use provider::Provider;
use settings::SsoSettings;
use throttle::Throttle;

/// Where the provider sends browsers back to.
pub(crate) const CALLBACK_PATH: &str = "/sso/callback";
/// How long a browser waits for a probe before it gets the previous result.
const PROBE_WAIT: Duration = Duration::from_secs(2);

/// One server's side of single sign-on. It works only while [`probe::run`] is running.
pub(crate) struct SingleSignOn {
    /// The cluster's key, which encrypts the client secret and the state of unfinished logins.
    key: TokenKey,
    cluster: ClusterWatch,
    inbox: InboxSender,
    /// Lists the origins at which users open the web app.
    origins: Box<dyn Fn() -> Vec<String> + Send + Sync>,
    /// The result of the latest probe, or `None` until the first has finished.
    last_probe: watch::Sender<Option<Probe>>,
    /// Asks the probing task for a new probe.
    demand: Notify,
    /// Limits the failed logins of each IP address.
    throttle: Mutex<Throttle>,
}

/// What the login screen needs to know.
#[derive(Serialize)]
pub(crate) struct ProviderInfo {
    /// The provider's display name, or `None` if single sign-on is not set up.
    name: Option<String>,
    /// Whether the provider responds, so that a login is worth trying.
    reachable: bool,
}

/// The result of [`SingleSignOn::start`].
#[derive(Serialize)]
pub(crate) struct StartedLogin {
    /// The provider's login page.
    url: String,
    /// The encrypted state of the login, which the browser keeps until it returns.
    login: Secret,
}

/// The result of [`SingleSignOn::finish`] for a user who is authenticated and admitted.
#[derive(Serialize)]
pub(crate) struct FinishedLogin {
    proof: Secret,
    /// The user's full name, or their user name if the provider has given no full name.
    name: String,
    /// Their user name at the provider, to suggest at the next login.
    hint: String,
}

/// The URL at `origin` to which the provider sends a browser back.
fn redirect_to(origin: &str) -> Result<RedirectUrl, SsoError> {
    RedirectUrl::new(format!("{origin}{CALLBACK_PATH}"))
        .map_err(|_| ErrorKind::ForeignAddress.error("the return address is not a URL"))
}

impl SingleSignOn {
    pub(crate) fn new(
        key: TokenKey,
        cluster: ClusterWatch,
        inbox: InboxSender,
        origins: impl Fn() -> Vec<String> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self {
            key,
            cluster,
            inbox,
            origins: Box::new(origins),
            last_probe: watch::Sender::new(None),
            demand: Notify::new(),
            throttle: Mutex::default(),
        })
    }

    /// The current values of the cluster settings, which include those of single sign-on.
    pub(crate) fn values(&self) -> SettingValues {
        self.cluster.borrow().settings.clone()
    }

    /// The redirect URLs that the operator must register at the provider, one for each origin.
    pub(crate) fn redirects(&self) -> Vec<RedirectUrl> {
        (self.origins)().iter().filter_map(|origin| redirect_to(origin).ok()).collect()
    }

    /// Encrypts a client secret for storing it in the cluster settings.
    pub(crate) fn encrypt_secret(&self, secret: &Secret) -> String {
        SSO_CLIENT_SECRET.encrypt(&self.key, secret)
    }

    /// Checks that the provider responds, and accepts the client that `values` describe. Returns a
    /// report for the operator.
    pub(crate) async fn check(&self, values: &SettingValues) -> Result<String, SsoError> {
        let settings = SsoSettings::read(values, &self.key)?;
        let mut provider = Provider::discover(Arc::new(settings)).await?;
        provider.check_client(self.redirects()).await?;

        let SsoSettings { issuer, admission, .. } = &*provider.settings;
        Ok(format!(
            "{issuer} responds, has signing keys, and does not reject the client.\n\
             Scopes: openid {}\nAdmitted: {}\nAdministrators' group: {}",
            provider.scopes().join(" "),
            admission.describe(),
            admission.admin_group.as_deref().unwrap_or("none"),
        ))
    }

    /// Returns an error if the provider has rejected the client during a user's login, at any
    /// server. The error lasts until a login succeeds or the client's settings change.
    pub(crate) async fn check_last_login(&self) -> Result<(), SsoError> {
        // The response is `None` if the server is stopping.
        match self.inbox.request(|replica, _| replica.is_provider_client_rejected()).await {
            Some(true) => Err(ErrorKind::Misconfigured.error(
                "the last login failed because of this client's settings, and the server's log has the reason; \
                 if the secret has expired, run `chatty-server sso setup --secret-file -` with a new one",
            )),
            _ => Ok(()),
        }
    }

    /// Returns the latest probe, or `None` if the current settings have not been probed yet. If the
    /// latest probe is stale, this first asks for a new one, and waits up to [`PROBE_WAIT`] for it.
    async fn recent_probe(&self) -> Option<Probe> {
        let mut probes = self.last_probe.subscribe();
        let values = self.values();
        let is_fresh = probes.borrow().as_ref().is_some_and(|probe| probe.is_fresh(&values));
        if !is_fresh {
            self.demand.notify_waiters();
            _ = tokio::time::timeout(PROBE_WAIT, probes.changed()).await;
        }

        // A probe of earlier settings must not be used, because those may admit other people.
        self.last_probe.borrow().clone().filter(|probe| probe.values == values)
    }

    /// Returns the provider that a recent probe has found, or the reason why there is none.
    async fn provider(&self) -> Result<Arc<Provider>, SsoError> {
        match self.recent_probe().await {
            Some(probe) => probe.provider,
            None => Err(ErrorKind::Unavailable.error("the provider has not responded yet")),
        }
    }

    /// Describes the provider for the login screen.
    pub(crate) async fn info(&self) -> ProviderInfo {
        let values = self.values();
        let is_set_up = values.get(SSO_ISSUER).is_some();
        let name = is_set_up.then(|| values.get_or_default(SSO_NAME).to_owned());
        let reachable =
            is_set_up && self.recent_probe().await.is_some_and(|probe| probe.is_reachable());
        ProviderInfo { name, reachable }
    }

    /// Begins a login that returns to `origin`. The caller must have checked that this origin is
    /// the cluster's.
    ///
    /// With `is_silent`, the provider returns at once, with an error if it would have to ask the
    /// user. `hint` is the user name that its login page should suggest.
    pub(crate) async fn start(
        &self,
        origin: &str,
        is_silent: bool,
        hint: Option<String>,
    ) -> Result<StartedLogin, SsoError> {
        let provider = self.provider().await?;
        let login = PendingLogin::new(&provider.settings.issuer, redirect_to(origin)?);
        Ok(StartedLogin {
            url: provider.login_url(&login, is_silent, hint),
            login: login.seal(&self.key),
        })
    }

    /// Finishes a login that any server began. `sealed_login` is the state that [`Self::start`]
    /// returned, `response` is the query of the provider's redirect, and `from` is the browser's
    /// address.
    pub(crate) async fn finish(
        &self,
        sealed_login: &Secret,
        response: &str,
        from: IpAddr,
    ) -> Result<FinishedLogin, SsoError> {
        let provider = self.provider().await?;
        let SsoSettings { issuer, admission, .. } = &*provider.settings;
        let login = PendingLogin::open(sealed_login, &self.key, issuer, SystemTime::now())?;

        // Every attempt counts against the address's limit, and a successful one is refunded below.
        let is_allowed = self.throttle().try_attempt(from, Instant::now());
        if !is_allowed {
            return Err(ErrorKind::Busy.error("too many logins have failed; try again in a minute"));
        }

        // Ask the provider who the user is.
        let login_result = match login.code_in(response) {
            Ok(code) => provider.authenticate(&login, code).await,
            Err(error) => Err(error),
        };
        self.report_client_status(&login_result);
        let claims = login_result
            .inspect_err(|error| tracing::warn!(%from, "single sign-on failed: {error}"))?;
        self.throttle().refund(from);

        // Apply the operator's rules on who is admitted, and who is an administrator.
        let mut identity = claims.identity(issuer);
        if let Err(error) = admission.check(&claims) {
            tracing::info!(user = ?identity.user_name, "single sign-on refused: {error}");
            if error.kind == ErrorKind::NotAdmitted {
                // If the user already has an account, the replica pauses it.
                self.inbox.submit(move |replica, now| replica.provider_denied(now, &identity));
            }
            return Err(error);
        }
        identity.is_admin = admission.is_admin(&claims);

        let name = if identity.full_name.is_empty() {
            identity.user_name.clone()
        } else {
            identity.full_name.clone()
        };
        let hint = identity.user_name.clone();
        let proof =
            self.inbox.request(move |replica, now| replica.provider_proof(now, &identity)).await;
        let proof = proof.ok_or_else(|| ErrorKind::Unavailable.error("the server is stopping"))?;
        Ok(FinishedLogin { proof, name, hint })
    }

    /// If a login shows whether the provider accepts the client, tells the replica and asks for a
    /// new probe. All servers treat a rejected client as an outage of single sign-on.
    fn report_client_status(&self, login_result: &Result<Claims, SsoError>) {
        let is_rejected = match login_result {
            Ok(_) => false,
            Err(error) if error.kind == ErrorKind::Misconfigured => true,
            // Other errors prove nothing about the client. In particular, a browser can make up the
            // error in a redirect's query.
            Err(_) => return,
        };
        self.inbox.submit(move |replica, now| replica.provider_login_tried(now, is_rejected));
        self.demand.notify_waiters();
    }

    fn throttle(&self) -> MutexGuard<'_, Throttle> {
        self.throttle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

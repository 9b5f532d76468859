//! Keeps a certificate for browsers without the operator's help: `https` in `[web]`.
//!
//! Servers share one [`Credential`] over their links: the certificate for their common name with
//! `"acme"`, or the root that signs each server's own certificate with `"private"`. Each announces
//! its [`Status`], takes over a better credential from the others, and gets a new one only when it
//! is its turn ([`election`]).
//!
//! A credential's subject is a text that says what the credential is for. Only servers that need
//! the same subject share one. With `"acme"`, a server runs one [`AutomaticHttps`] task for each
//! [`Scope`], that is, for each origin at which it can be opened.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use chatty_core::id::ServerName;
use chatty_core::node::membership::MemberStatus;
use chatty_core::types::roster::Stage;
use chatty_net::Fingerprint;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::links::{Announced, Announcements, Topic};
use chatty_runtime::system::files;
use chatty_runtime::system::state_file::StateFile;
use chatty_runtime::system::wall_clock::unix_ms;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::acme::{AcmeOrder, Challenge, ChallengeRequest, challenge_certificate};
use super::credential::{Credential, is_due};
use super::election::{self, Backoff, Candidate};
use super::private_root;
use super::renewal::RenewalAdvice;
use super::site::{SiteWatch, origin_host};
use super::tls::{Certificates, Scope, chain};
use crate::config::{Acme, Config, Https};
use crate::system::hosts::is_private;

/// The file of the certificate from an ACME authority. A removed server deletes all `.key` files.
const ACME_FILE: &str = "web-certificate.key";
/// The file of the ACME certificate for the direct origin, which leads to this server alone.
const DIRECT_FILE: &str = "web-direct-certificate.key";
/// The file of the ACME certificate for the previous public name.
const PREVIOUS_FILE: &str = "web-previous-certificate.key";
/// The file of the private root.
const ROOT_FILE: &str = "web-root.key";
/// How often the clock is compared with the certificate.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// After its start, a server waits this long for the others, which may have the credential.
const STARTUP_WAIT: Duration = Duration::from_secs(30);

/// What a server announces about its credential.
#[derive(Serialize, Deserialize)]
struct Status {
    /// The [`Credential::subject`] that it needs.
    subject: String,
    is_serving: bool,
    has_credential: bool,
    /// Only sent while a linked server needs the same subject.
    credential: Option<Credential>,
    is_ordering: bool,
    /// The ACME challenge of the sender's own order.
    challenge: Option<Challenge>,
    /// The challenge that the sender answers, which may belong to another server's order.
    answering: Option<Challenge>,
    /// The sender's failed attempts since the credential became due.
    failures: u32,
    /// Why its last attempt failed.
    error: Option<String>,
}

/// The task that keeps the certificate current.
pub(super) struct AutomaticHttps {
    name: ServerName,
    data: PathBuf,
    mode: Https,
    scope: Scope,
    renewal: RenewalAdvice,
    /// The cluster's authority. It is part of the subject, so a credential from another cluster, or
    /// from before the cluster got new keys, is dropped.
    authority: Fingerprint,
    cluster: ClusterWatch,
    site: SiteWatch,
    announcements: Announcements,
    certificates: Certificates,
    /// When this server stops waiting for servers that it has not heard from.
    wait_until: Instant,
    /// The host of the origin that this task certifies. It is empty if there is no such origin.
    host: String,
    /// The [`Credential::subject`] that this server needs.
    subject: String,
    credential: Option<Credential>,
    file: StateFile,
    /// The credential's chain and the hosts from which the current certificate was made.
    installed: Option<(String, Vec<String>)>,
    /// The ACME order in progress, if any. It returns the certificate chain and the key.
    order: JoinSet<Result<(String, String), String>>,
    /// The channel through which the order asks for its challenge to be answered.
    challenge_sender: mpsc::Sender<ChallengeRequest>,
    challenge_receiver: mpsc::Receiver<ChallengeRequest>,
    /// The order's challenge, and the signal that all linked servers answer it.
    challenge: Option<(Challenge, Option<oneshot::Sender<()>>)>,
    answering: Option<Challenge>,
    backoff: Backoff,
    error: Option<String>,
}

impl AutomaticHttps {
    /// Installs the stored certificate, so that it is there for the first connection. Returns
    /// `None` if `https` is not set, or if this scope needs no task of its own.
    pub(super) fn new(
        config: &Config,
        scope: Scope,
        authority: Fingerprint,
        cluster: ClusterWatch,
        site: SiteWatch,
        announcements: Announcements,
        certificates: Certificates,
    ) -> Option<Self> {
        let mode = config.web.https.clone()?;
        let (file_name, announcements, wait) = match (scope, &mode) {
            (Scope::Main, Https::Private) => (ROOT_FILE, announcements, STARTUP_WAIT),
            (Scope::Main, Https::Acme(_)) => (ACME_FILE, announcements, STARTUP_WAIT),
            (Scope::Previous, Https::Acme(_)) => (PREVIOUS_FILE, announcements, STARTUP_WAIT),
            // The main task certifies these origins with its root.
            (Scope::Direct | Scope::Previous, Https::Private) => return None,
            // Each server has its own direct origin, so there is nothing to share or to wait for.
            (Scope::Direct, Https::Acme(_)) => {
                (DIRECT_FILE, Announcements::default(), Duration::ZERO)
            }
        };

        let (file, credential) = StateFile::open(&config.data, file_name);
        let (challenge_sender, challenge_receiver) = mpsc::channel(1);
        let mut this = Self {
            name: config.name.clone(),
            data: config.data.clone(),
            mode,
            scope,
            renewal: RenewalAdvice::default(),
            authority,
            cluster,
            site,
            announcements,
            certificates,
            wait_until: Instant::now() + wait,
            host: String::new(),
            subject: String::new(),
            credential: credential.filter(Credential::is_intact),
            file,
            installed: None,
            order: JoinSet::new(),
            challenge_sender,
            challenge_receiver,
            challenge: None,
            answering: None,
            backoff: Backoff::default(),
            error: None,
        };
        this.step();
        Some(this)
    }

    /// Runs until the server stops.
    pub(super) async fn run(mut self) {
        let mut peers = self.announcements.watch();
        loop {
            self.step();
            if let Some(credential) = &self.credential {
                self.file.save(credential).await;
            }

            tokio::select! {
                Some((challenge, installed)) = self.challenge_receiver.recv() => {
                    self.challenge = Some((challenge, Some(installed)));
                }
                Some(done) = self.order.join_next() => {
                    self.finish_order(done.unwrap_or_else(|panic| Err(panic.to_string())));
                }
                () = peers.changed() => {}
                () = tokio::time::sleep(CHECK_INTERVAL) => {}
            }
        }
    }

    /// Adopts or renews the credential if necessary, installs it, and announces the result.
    fn step(&mut self) {
        self.follow_site();
        if self.host.is_empty() {
            return self.certificates.set_https_error(None);
        }

        let topic = if self.scope == Scope::Previous {
            Topic::PreviousWebCertificate
        } else {
            Topic::WebCertificate
        };
        let linked = self.announcements.read::<Status>(topic);
        let peers: Vec<(&ServerName, &Status)> = linked
            .iter()
            .filter_map(|peer| Some((&peer.name, peer.document.as_ref()?)))
            .filter(|(_, status)| status.subject == self.subject)
            .collect();
        for (name, status) in &peers {
            self.adopt(name, status);
        }

        let has_waited = self.has_waited_for(&linked);
        let validity = self.credential.as_ref().and_then(Credential::validity);
        let is_advised = self.is_renewal_advised();
        let is_fresh = validity.is_some_and(|validity| !is_due(validity, SystemTime::now()));
        if is_fresh && !is_advised {
            self.backoff = Backoff::default();
            self.error = None;
        } else if self.is_own_turn(&peers) && has_waited {
            self.obtain();
        }

        if let Err(error) = self.install() {
            let error = Some(format!("cannot use the web app's certificate: {error}"));
            self.certificates.set_https_error(error);
        } else {
            let peer_error = || peers.iter().find_map(|(_, status)| status.error.clone());
            self.certificates.set_https_error(self.error.clone().or_else(peer_error));
        }

        self.answer_challenge(&peers);
        self.announcements.publish(topic, &self.status(&peers));
    }

    /// The status to announce. `peers` are the linked servers that need the same subject.
    fn status(&self, peers: &[(&ServerName, &Status)]) -> Status {
        Status {
            subject: self.subject.clone(),
            is_serving: self.is_serving(),
            has_credential: self.credential.is_some(),
            credential: self.credential.clone().filter(|_| !peers.is_empty()),
            is_ordering: !self.order.is_empty(),
            challenge: self.challenge.as_ref().map(|(challenge, _)| *challenge),
            answering: self.answering,
            failures: self.backoff.own_failures,
            error: self.error.clone(),
        }
    }

    /// Whether the ACME authority advises renewing the certificate now.
    fn is_renewal_advised(&mut self) -> bool {
        let (Https::Acme(authority), Some(credential)) = (&self.mode, &self.credential) else {
            return false;
        };
        let client = self.acme_order(authority);
        self.renewal.is_due(client, &credential.chain)
    }

    fn acme_order(&self, authority: &Acme) -> AcmeOrder {
        // The tasks of the scopes run at the same time, so each has its own account file.
        let account_file = match self.scope {
            Scope::Main => "acme-account.key",
            Scope::Direct => "acme-direct-account.key",
            Scope::Previous => "acme-previous-account.key",
        };
        AcmeOrder {
            authority: authority.clone(),
            data: self.data.clone(),
            account_file,
            host: self.host.clone(),
            challenges: self.challenge_sender.clone(),
        }
    }

    /// Starts over if the server needs a certificate for another name.
    fn follow_site(&mut self) {
        let site = self.site.borrow().clone();
        let origin = match self.scope {
            Scope::Main => &site.origin,
            Scope::Direct => &site.direct,
            Scope::Previous => &site.previous,
        };
        self.host = bare(origin_host(origin.as_deref().unwrap_or_default()));
        self.certificates = self.certificates.of(self.scope, &self.host);

        let subject = match &self.mode {
            Https::Acme(acme) => format!("{} {} {}", self.authority, self.host, acme.directory),
            Https::Private => root_subject(self.authority),
        };

        if subject == self.subject {
            return;
        }

        // When the public name changes, its certificate moves from one task to the other.
        let stored = [ACME_FILE, PREVIOUS_FILE]
            .into_iter()
            .filter_map(|file| StateFile::open(&self.data, file).1);
        let current = self.credential.take();
        self.credential = current
            .into_iter()
            .chain(stored)
            .find(|candidate| candidate.subject == subject && candidate.is_intact());

        self.order = JoinSet::new();
        self.challenge = None;
        self.backoff = Backoff::default();
        self.error = None;
        self.subject = subject;
    }

    /// Takes another server's credential if it is better.
    ///
    /// Of two ACME certificates, the newer is better. Of two roots, the older is better, because
    /// devices have installed it. Of two versions of one root, the one with more names is better.
    fn adopt(&mut self, peer: &ServerName, status: &Status) {
        let is_root = self.mode == Https::Private;
        let rank = |credential: &Credential| {
            let time_rank =
                if is_root { u64::MAX - credential.created_ms } else { credential.created_ms };
            (time_rank, credential.names.len(), credential.chain.clone())
        };
        if let Some(theirs) = &status.credential
            && theirs.subject == self.subject
            && self.credential.as_ref().is_none_or(|own| rank(theirs) > rank(own))
            && theirs.is_intact()
        {
            tracing::info!("received the web app's certificate from {peer}");
            self.credential = Some(theirs.clone());
        }
    }

    fn is_serving(&self) -> bool {
        self.cluster.borrow().status == MemberStatus::Member(Stage::Full)
    }

    /// Whether this server is the one that should get a new credential now.
    fn is_own_turn(&mut self, peers: &[(&ServerName, &Status)]) -> bool {
        let mut candidates = Vec::new();
        for &(name, status) in peers {
            if status.is_serving {
                candidates.push(Candidate { name: name.clone(), failures: status.failures });
            }
        }
        if self.is_serving() {
            let failures = self.backoff.own_failures;
            candidates.push(Candidate { name: self.name.clone(), failures });
        }

        // A peer may be ordering a credential, or have one that it has not sent yet.
        let peer_may_provide = peers.iter().any(|(_, status)| {
            status.is_ordering || (status.has_credential && status.credential.is_none())
        });

        self.backoff.allows(&candidates, Instant::now())
            && self.order.is_empty()
            && !peer_may_provide
            && election::choose(&self.subject, &candidates) == Some(&self.name)
    }

    /// Whether the other servers have had their chance to provide the credential. A second root
    /// would lock devices out, so a minority never creates one.
    fn has_waited_for(&mut self, linked: &[Announced<Status>]) -> bool {
        let cluster = self.cluster.borrow();
        let find = |name: &ServerName| linked.iter().find(|peer| peer.name == *name);
        let has_answered =
            |name: &ServerName| find(name).is_some_and(|peer| peer.document.is_some());
        let is_present = |name: &ServerName| *name == self.name || find(name).is_some();

        let now = Instant::now();
        if cluster.members.others().all(|server| has_answered(&server.name)) {
            self.wait_until = now;
        }
        self.wait_until <= now
            && (self.mode != Https::Private || cluster.members.is_quorum(is_present))
    }

    /// Starts an ACME order, or creates the private root.
    fn obtain(&mut self) {
        match &self.mode {
            Https::Acme(authority) => {
                tracing::info!(
                    "ordering a certificate for {} from {}",
                    self.host,
                    authority.directory
                );
                let order = self.acme_order(authority);
                self.order.spawn(order.place());
            }
            Https::Private => {
                match private_root::create(&self.subject, &self.host, SystemTime::now()) {
                    Ok(root) => self.credential = Some(root),
                    Err(error) => self.fail(format!("cannot create a root certificate: {error}")),
                }
            }
        }
    }

    fn finish_order(&mut self, result: Result<(String, String), String>) {
        self.challenge = None;
        if let Err(error) = result.and_then(|(chain, key)| self.accept_ordered(chain, key)) {
            self.fail(format!("cannot get a certificate for {}: {error}", self.host));
        }
    }

    fn accept_ordered(&mut self, chain: String, key: String) -> Result<(), String> {
        let subject = self.subject.clone();
        let new = Credential { subject, created_ms: 0, names: Vec::new(), chain, key };
        let validity = new.validity().filter(|_| new.is_intact());
        let validity = validity.ok_or("the authority sent an unusable certificate")?;
        self.credential = Some(Credential { created_ms: unix_ms(validity.not_before()), ..new });

        // Counting a certificate that is already due as a failure prevents a loop of orders.
        if is_due(validity, SystemTime::now()) {
            return Err("the new one is already due for renewal; check this machine's clock".into());
        }
        tracing::info!("got a certificate for {}", self.host);
        Ok(())
    }

    fn fail(&mut self, reason: String) {
        tracing::warn!("{reason}");
        self.error = Some(reason);
        self.backoff.fail(Instant::now());
    }

    /// Presents the credential to browsers, or a certificate that it signs.
    fn install(&mut self) -> Result<(), String> {
        let Some(credential) = &mut self.credential else { return Ok(()) };
        let now = SystemTime::now();
        let is_root = self.mode == Https::Private;

        // The hosts of the main certificate, and those that get a separate certificate each.
        let mut hosts = vec![self.host.clone()];
        let mut others = Vec::new();
        if is_root {
            let site = self.site.borrow().clone();
            let own_host = bare(&site.host);
            // Only a private host is added to the main certificate. Any other name would make
            // devices with an earlier version of the root reject the whole certificate.
            if is_private(&own_host) {
                if own_host != self.host {
                    hosts.push(own_host);
                }
            } else if site.direct.is_some() {
                others.push((Scope::Direct, own_host));
            }
            if let Some(previous) = &site.previous {
                others.push((Scope::Previous, bare(origin_host(previous))));
            }

            for (_, host) in &others {
                extend_root_to(credential, host)?;
            }
            extend_root_to(credential, &self.host)?;
        }

        let is_outdated = |validity| is_due(validity, now) || now < validity.not_before();
        let needs_reissue = is_root && self.certificates.validity().is_none_or(is_outdated);
        let other_hosts = others.iter().map(|(_, host)| host);
        let all_hosts: Vec<String> = hosts.iter().chain(other_hosts).cloned().collect();
        let source = (credential.chain.clone(), all_hosts);
        if self.installed.as_ref() == Some(&source) && !needs_reissue {
            return Ok(());
        }

        if is_root {
            issue_from_root(&self.certificates, credential, &hosts, &others, now)?;
        } else {
            self.certificates.set_for_browsers(&credential.chain, &credential.key, None)?;
        }
        self.installed = Some(source);
        Ok(())
    }

    /// Answers the challenge of whichever server is ordering, since the name may resolve to any.
    fn answer_challenge(&mut self, peers: &[(&ServerName, &Status)]) {
        let own = self.challenge.as_ref().map(|(challenge, _)| *challenge);
        let wanted = own.or_else(|| peers.iter().find_map(|(_, status)| status.challenge));
        if wanted != self.answering {
            let answer = wanted.map(|challenge| challenge_certificate(&self.host, challenge));
            let answer = answer.transpose().map_err(|error| error.to_string());
            if let Err(cause) = answer.and_then(|answer| self.certificates.set_challenge(answer)) {
                tracing::warn!("cannot answer the ACME challenge: {cause}");
            }
            self.answering = wanted;
        }

        // This server's order may go on once all peers answer its challenge.
        if let Some((_, installed)) = &mut self.challenge
            && peers.iter().all(|(_, status)| status.answering == own)
            && let Some(installed) = installed.take()
        {
            // The order may have stopped waiting.
            let _ = installed.send(());
        }
    }
}

/// Adds a host to the private root, unless the root already covers it.
fn extend_root_to(root: &mut Credential, host: &str) -> Result<(), String> {
    if !private_root::covers(root, host) {
        *root = private_root::extend(root, host)?;
        tracing::warn!("devices must install the root certificate again to use {host}");
    }
    Ok(())
}

/// Issues one certificate for `hosts` and one for each of `others`, and presents them to browsers.
fn issue_from_root(
    certificates: &Certificates,
    root: &Credential,
    hosts: &[String],
    others: &[(Scope, String)],
    now: SystemTime,
) -> Result<(), String> {
    // Clear the previous public name, which may have been dropped. If not, the loop sets it again.
    certificates.of(Scope::Previous, "");
    for (scope, host) in others {
        let issued = private_root::issue(root, std::slice::from_ref(host), now);
        let (leaf, key) = issued.map_err(|error| error.to_string())?;
        certificates.of(*scope, host).set_for_browsers(&leaf, &key, None)?;
    }

    let issued = private_root::issue(root, hosts, now);
    let (leaf, key) = issued.map_err(|error| error.to_string())?;
    let root_certificate = chain(&root.chain)?.swap_remove(0);
    let fingerprint = private_root::fingerprint(&root_certificate);
    tracing::info!("the web app's root certificate has the fingerprint {fingerprint}");
    certificates.set_for_browsers(&leaf, &key, Some(root_certificate))
}

/// A host as certificates name it: an IPv6 address has no brackets.
fn bare(host: &str) -> String {
    host.trim_matches(['[', ']']).to_owned()
}

fn root_subject(authority: Fingerprint) -> String {
    format!("{authority} root")
}

/// The fingerprint of the private root that a server uses, once it has one.
pub fn root_fingerprint(config: &Config) -> Option<String> {
    let authority_pem = files::read(&config.authority).ok()?;
    let authority = chain(&authority_pem).ok()?;
    let subject = root_subject(Fingerprint::of(authority.first()?));

    let (_, stored) = StateFile::open::<Credential>(&config.data, ROOT_FILE);
    let root = stored?;
    if root.subject != subject || config.web.https != Some(Https::Private) {
        return None;
    }

    let certificates = chain(&root.chain).ok()?;
    Some(private_root::fingerprint(certificates.first()?))
}

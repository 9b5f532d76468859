//! The servers that a restore, a recovery or a join left behind. Neither side dials the other any more, so a split would go unnoticed.
//! This server therefore keeps asking their addresses, in a way that changes nothing there.
//!
//! A site that was restored from its own backup also takes its place in the cluster again from here.

use std::error::Error;
use std::time::{Duration, Instant};

use chatty_core::id::ServerId;
use chatty_core::types::roster::{ClusterView, JoinTicket, StoredRoster};
use chatty_core::types::secret::Secret;
use chatty_net::{Authority, Connection, Endpoint, Trust};
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::files;
use chatty_runtime::system::random;
use futures_util::future::join_all;
use rcgen::{KeyPair, PublicKeyData as _};
use serde::{Deserialize, Serialize};

use super::changes::{STOPPING, stored_roster};
use super::client::{DIAL_LIMIT, exchange};
use super::discovery::{CALLER, Proved, RESPONDER};
use super::join_link::VALID_MS;
use super::{JoinRequest, Request};
use crate::config::Config;
use crate::identity::authority;
use crate::local_state::FormerServers;

/// How often the addresses are asked after a change, for how long, and how often afterwards.
const EARLY_INTERVAL: Duration = Duration::from_secs(2);
const EARLY_PERIOD: Duration = Duration::from_mins(10);
const LATE_INTERVAL: Duration = Duration::from_secs(30);
/// How long a comparison may take on a slow link.
const ANSWER_LIMIT: Duration = Duration::from_secs(20);

type Failure = Box<dyn Error + Send + Sync>;

/// What one server tells another about its cluster.
#[derive(Clone, Serialize, Deserialize)]
pub struct ClusterReport {
    view: ClusterView,
    disk: ServerId,
    has_quorum: bool,
}

/// Compares clusters, with servers that prove that they have the authority's key.
#[derive(Clone)]
pub(crate) struct Comparer {
    pub(crate) config: Config,
    pub(crate) disk: ServerId,
    pub(crate) inbox: InboxSender,
}

impl Comparer {
    fn authority(&self) -> Result<(Authority, Secret), Failure> {
        let authority = authority::load(&self.config)?.ok_or("it has a fixed server list")?;
        let key = Secret::new(authority.key_pem());
        Ok((authority, key))
    }

    async fn report(&self) -> Result<ClusterReport, Failure> {
        let view = stored_roster(&self.inbox).await?.view.clone();
        let has_quorum = self.inbox.request(|replica, now| replica.observe(now).has_quorum);
        Ok(ClusterReport { view, disk: self.disk, has_quorum: has_quorum.await.ok_or(STOPPING)? })
    }

    async fn compare(&self, own: &ClusterReport, other: ClusterReport) {
        let has_quorum = own.has_quorum;
        let compared = self.inbox.request(move |replica, _| {
            replica.membership_mut().compare(has_quorum, &other.view, other.disk, other.has_quorum)
        });
        compared.await;
    }

    /// Answers a [`Request::Compare`].
    pub(super) async fn answer(
        &self,
        connection: &Connection,
        request: Proved<ClusterReport>,
    ) -> Result<String, Failure> {
        let (_, key) = self.authority()?;
        let other =
            request.open(&key, connection, CALLER).ok_or("that is not this cluster's key")?;
        let own = self.report().await?;
        self.compare(&own, other).await;
        Ok(serde_json::to_string(&Proved::new(&key, connection, RESPONDER, own)?)?)
    }

    /// Runs until the server stops.
    pub(crate) async fn watch(self) {
        let mut known = FormerServers::default();
        let mut changed_at = Instant::now();
        let mut asked_at = None;
        loop {
            if let Ok(stored) = stored_roster(&self.inbox).await {
                let saved = FormerServers::read(&self.config.data);
                let mut former = saved.clone();
                let is_resuming = stored.view.roster.id.is_provisional();
                if !is_resuming {
                    former.forget_members(&stored.view);
                }

                if former != saved {
                    former
                        .write(&self.config.data)
                        .unwrap_or_else(|error| tracing::warn!("{error}"));
                }

                if former != known {
                    known = former;
                    changed_at = Instant::now();
                }

                if changed_at.elapsed() < EARLY_PERIOD
                    || asked_at.is_none_or(|at: Instant| at.elapsed() >= LATE_INTERVAL)
                {
                    asked_at = Some(Instant::now());
                    self.ask_all(&known, &stored).await;
                }
            }
            tokio::time::sleep(EARLY_INTERVAL).await;
        }
    }

    async fn ask_all(&self, former: &FormerServers, stored: &StoredRoster) {
        let answers = join_all(former.addresses.iter().map(|address| async move {
            Some((address, tokio::time::timeout(ANSWER_LIMIT, self.ask(address)).await.ok()?.ok()?))
        }));
        for (address, view) in answers.await.into_iter().flatten() {
            match self.resume(former, stored, address, &view).await {
                Ok(true) => return tracing::info!("the cluster has admitted this restored server"),
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!("{address} did not admit this restored server: {error}")
                }
            }
        }
    }

    async fn dial(&self, address: &str) -> Result<(Endpoint, Connection), Failure> {
        let endpoint = Endpoint::client()?;
        let trust = Trust::for_enrolment(self.authority()?.0.fingerprint())?;
        let (_, connection) = endpoint.dial_name(address, &trust, DIAL_LIMIT).await?;
        Ok((endpoint, connection))
    }

    async fn ask(&self, address: &str) -> Result<ClusterView, Failure> {
        let (_endpoint, connection) = self.dial(address).await?;
        let (_, key) = self.authority()?;
        let own = self.report().await?;
        let request = Request::Compare(Proved::new(&key, &connection, CALLER, own.clone())?);
        let reply: Proved<ClusterReport> =
            serde_json::from_str(&exchange(&connection, &request, |_| {}).await?)?;
        let other = reply.open(&key, &connection, RESPONDER).ok_or("it lacks the key")?;
        let view = other.view.clone();
        self.compare(&own, other).await;
        Ok(view)
    }

    /// Has a restored site's new disk replace the one that was backed up, if that is still a member. Returns whether it did.
    async fn resume(
        &self,
        former: &FormerServers,
        stored: &StoredRoster,
        address: &str,
        theirs: &ClusterView,
    ) -> Result<bool, Failure> {
        let own = &stored.view;
        let roster = &theirs.roster;
        let old = former.own_disk.and_then(|disk| roster.member(disk));
        let (Some(proof), Some(old), Some(me)) = (&former.proof, old, own.roster.member(self.disk))
        else {
            return Ok(false);
        };

        // Its certificate must stay valid.
        if old.name != me.name || roster.generation >= me.generation {
            return Ok(false);
        }

        let now_ms =
            self.inbox.request(|replica, now| replica.time_ms(now)).await.ok_or(STOPPING)?;
        let id = random::bits64()?;
        let epoch = roster.link_epoch;
        let ticket =
            JoinTicket { id, epoch, expires_ms: now_ms.saturating_add(VALID_MS), places: 1 };

        let (host, port) = own.address(me).rsplit_once(':').ok_or("it has no address")?;
        let request = JoinRequest {
            ticket: Secret::of(&ticket.seal(&stored.key)),
            proof: proof.clone(),
            public_key: KeyPair::from_pem(&files::read(&self.config.key)?)?
                .subject_public_key_info(),
            name: Some(me.name.clone()),
            replace: true,
            must_exist: true,
            host: Some(host.to_owned()),
            port: port.parse()?,
            previous_name: None,
            previous_data: None,
            generation_min: me.generation,
        };

        let (_endpoint, connection) = self.dial(address).await?;
        exchange(&connection, &Request::Join(request), |_| {}).await?;
        Ok(true)
    }
}

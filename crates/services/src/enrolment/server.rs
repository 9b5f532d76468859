//! The serving side of the enrolment protocol.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use chatty_core::id::ServerId;
use chatty_core::node::membership::{Candidate, RosterChange};
use chatty_core::types::roster::{ClusterView, JoinTicket, Member};
use chatty_core::types::site::Site;
use chatty_net::endpoint::patience;
use chatty_net::pki::NO_EXPIRY;
use chatty_net::{Authority, Connection, Endpoint, Identity, SendStream, Trust, is_address};
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::files;
use chatty_runtime::transport::close::{self, DONE, FULL};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

use super::changes::{STOPPING, apply, await_link, stored_roster};
use super::discovery::{CALLER, Peers, Proved};
use super::former::Comparer;
use super::peer_watch::PeerWatch;
use super::relay::Relay;
use super::settings::Settings;
use super::{Grant, JoinOutcome, JoinRequest, OTHER_CHAT, Request, adoption, disk_of};
use crate::config::Config;
use crate::control::Reply;
use crate::identity::authority;
use crate::identity::certificate::CertificateReloader;
use crate::lineage::Lineage;
use crate::local_state::FormerServers;
use crate::monitoring::PeerProblem;

/// The most requests at the same time.
const CALLERS_MAX: usize = 64;
/// The longest request, in bytes.
const REQUEST_BYTES: usize = 64 * 1024;
/// How long a caller has to send its request, and to read the last reply.
const CALLER_LIMIT: Duration = Duration::from_secs(5);
/// How long a new member has to answer when it is dialled back.
const DIAL_LIMIT: Duration = Duration::from_secs(3);
/// How long the link to a dead server may stay up.
const DEATH_WAIT: Duration = Duration::from_secs(6);
/// The same between sites, where pings are rare.
const SITE_DEATH_WAIT: Duration = Duration::from_secs(65);
/// The longest host:port, in bytes.
const ADDRESS_BYTES_MAX: usize = 260;

/// Serves enrolment connections. Clones share their state.
#[derive(Clone)]
pub(crate) struct Enrolments {
    config: Arc<Config>,
    reloader: CertificateReloader,
    inbox: InboxSender,
    callers: Arc<Semaphore>,
    relay: Relay,
    comparer: Comparer,
    /// Set if the server runs under `serve`.
    peers: Arc<OnceLock<PeerWatch>>,
}

impl Enrolments {
    pub(crate) fn new(
        reloader: CertificateReloader,
        inbox: InboxSender,
        relay: Relay,
        comparer: Comparer,
    ) -> Self {
        Self {
            config: reloader.config(),
            reloader,
            inbox,
            callers: Arc::new(Semaphore::new(CALLERS_MAX)),
            peers: Arc::default(),
            relay,
            comparer,
        }
    }

    /// Answers a connection's request.
    pub(crate) async fn serve(self, connection: Connection) {
        let Ok(_permit) = self.callers.try_acquire() else {
            return close::close(&connection, FULL, "too many requests; try again");
        };

        let connection = &connection;
        let this = &self;
        respond(connection, |request, mut caller| async move {
            let outcome = match request {
                Request::Join(join) => {
                    this.join(join, None, connection.remote_address(), &mut caller).await
                }
                Request::JoinSite { site, request } => {
                    this.join(request, Some(site), connection.remote_address(), &mut caller).await
                }
                Request::Relay { server, query } => match this.authority() {
                    Ok(authority) => {
                        this.relay
                            .forward(authority.fingerprint(), &server, query, &mut caller)
                            .await;
                        Ok(String::new())
                    }
                    Err(reason) => Err(reason),
                },
                Request::DialBack { proof } => this.dial_back(disk_of(&proof)).await,
                Request::Compare(report) => this
                    .comparer
                    .answer(connection, report)
                    .await
                    .map_err(|error| error.to_string()),
                Request::Inspect => adoption::inspect(&this.config, &this.inbox).await,
                Request::Adopt { key, view } => {
                    adoption::adopt(key, view, &this.reloader, &this.inbox, &mut caller).await
                }
                Request::Discover(request) => match this.peer_watch() {
                    Ok(watch) => watch.peers.answer(connection, request, |_| watch.state()).await,
                    Err(reason) => Err(reason.into()),
                },
                Request::Remove(disk) => this.remove(connection, disk, &mut caller).await,
            };
            (outcome, caller)
        })
        .await;
    }

    /// Answers and follows the peers of `serve`, until the server stops.
    pub(crate) async fn watch_peers(
        self,
        peers: Peers,
        disk: ServerId,
        problem: watch::Sender<Option<PeerProblem>>,
    ) {
        let authority = match self.authority() {
            Ok(stored) => stored.fingerprint().to_string(),
            Err(reason) => return tracing::warn!("no server can join: {reason}"),
        };
        let watch = self.peers.get_or_init(|| PeerWatch {
            peers,
            authority,
            disk,
            inbox: self.inbox.clone(),
            missing: watch::Sender::default(),
        });
        tokio::join!(watch.time_absences(), watch.find_peers(problem));
    }

    fn peer_watch(&self) -> Result<&PeerWatch, &'static str> {
        self.peers.get().ok_or("it is a member, but does not run under `chatty-server serve`")
    }

    async fn remove(
        &self,
        connection: &Connection,
        disk: Proved<ServerId>,
        caller: &mut SendStream,
    ) -> Result<String, String> {
        let disk = self.peer_watch()?.peers.verify(connection, CALLER, disk)?;
        apply(&self.inbox, RosterChange::Remove(disk), caller).await.map(|()| String::new())
    }

    async fn join(
        &self,
        request: JoinRequest,
        site: Option<Site>,
        from: SocketAddr,
        caller: &mut SendStream,
    ) -> Result<String, String> {
        let stored = stored_roster(&self.inbox).await?;
        let ticket =
            request.ticket.bytes().and_then(|sealed| JoinTicket::open(&stored.key, &sealed));
        let mut ticket = ticket.ok_or("this join link is incomplete or damaged; copy it again")?;
        let authority = self.authority()?;
        let disk = disk_of(&request.proof);
        let roster = &stored.view.roster;
        match request.previous_data {
            Some((cluster, _)) if cluster != authority.cluster() => {
                return Err(OTHER_CHAT.into());
            }
            Some((_, old)) if old != disk && roster.member(old).is_some() && !request.replace => {
                return encode(&JoinOutcome::StillMember);
            }
            _ => {}
        }

        if let Some(name) =
            request.name.clone().filter(|name| request.must_exist && roster.named(name).is_none())
        {
            let reason = format!(
                "there is no server {name} to replace; check its name, or leave out --replace to add one"
            );
            let is_former = self.inbox.request(move |replica, _| {
                replica.broadcast().holders().any(|old| old.slot == name)
            });
            if is_former.await != Some(true) {
                return Err(reason);
            }
        }

        if site.is_some() {
            self.inbox
                .request(|replica, _| replica.check_sites_supported())
                .await
                .ok_or(STOPPING)??;
        }

        let seen = SocketAddr::new(from.ip().to_canonical(), request.port);
        let old =
            request.name.as_ref().filter(|_| request.replace).or(request.previous_name.as_ref());
        let old = old.and_then(|name| roster.named(name));
        let old_addr = old.map(|old| stored.view.address(old));
        let addr = match (&request.host, old_addr) {
            (Some(host), _) => format!("{host}:{}", request.port),
            (None, Some(old_addr)) if leads_to(old_addr, seen).await => old_addr.to_owned(),
            (None, _) => seen.to_string(),
        };
        if !is_address(&addr) || addr.len() > ADDRESS_BYTES_MAX {
            return Err(format!("{addr:?} is not HOST:PORT"));
        }

        // A server that returns keeps its name, unless another one has taken it.
        let unused = request.previous_name.clone().filter(|name| roster.named(name).is_none());
        let mut name = request.name.clone().or(unused);

        // Unless it is named, only a member that ran in the same folder at the same address is replaced.
        let is_replaced = request.replace || old_addr == Some(&addr);
        let site = site.or_else(|| stored.view.site(old.filter(|_| is_replaced)?.disk));
        if let Some(old) = old.filter(|old| is_replaced && old.disk != disk) {
            name = name.or(Some(old.name.clone()));
            let has_its_disk = request.previous_data.is_some_and(|(_, disk)| disk == old.disk);
            ticket.epoch = self.make_room(old, has_its_disk, ticket, caller).await?;
        }

        let generation = request.generation_min;
        self.inbox
            .request(move |replica, _| {
                replica.membership_mut().reserve_generation(disk, generation)
            })
            .await;

        let candidate = Candidate { name, disk, addr, ticket };
        apply(&self.inbox, RosterChange::Add(candidate), caller).await?;
        if site.is_some() {
            apply(&self.inbox, RosterChange::SetSite(disk, site), caller).await?;
        }
        let mut former = FormerServers::read(&self.config.data);

        // It may have returned at another address.
        if request
            .previous_name
            .as_ref()
            .is_some_and(|name| former.with_old_keys.remove(name).is_some())
        {
            former.write(&self.config.data).map_err(|error| error.to_string())?;
        }

        let view = stored_roster(&self.inbox).await?.view.clone();
        let grant = self.grant(&authority, view, disk, &request.public_key);
        encode(&JoinOutcome::Admitted(grant.map_err(|error| error.to_string())?))
    }

    /// Removes the member whose place a candidate takes, if the join link is still valid. Returns the link's epoch afterwards.
    async fn make_room(
        &self,
        old: &Member,
        has_its_disk: bool,
        ticket: JoinTicket,
        caller: &mut SendStream,
    ) -> Result<u32, String> {
        let name = old.name.clone();
        let disk = old.disk;
        let is_valid = self.inbox.request(move |replica, now| {
            let roster = replica.membership().roster();
            roster.map_or(Ok(()), |roster| ticket.check(roster, replica.time_ms(now)))
        });
        is_valid.await.ok_or(STOPPING)??;

        // A server that has just died stays linked for a moment.
        let is_at_site = stored_roster(&self.inbox).await?.view.site(disk).is_some();
        let limit = if is_at_site { SITE_DEATH_WAIT } else { DEATH_WAIT };
        if !await_link(&self.inbox, disk, false, limit).await {
            return Err(format!(
                "{name} is running; stop it, or run `chatty-server remove {name}`"
            ));
        }

        let what = Reply::Progress(format!("removing the old {}", old.name));
        what.send(caller).await.map_err(|error| error.to_string())?;
        let era = stored_roster(&self.inbox).await?.view.roster.id.era.counter;
        match apply(&self.inbox, RosterChange::Remove(disk), caller).await {
            // The others may be no majority without it. A recovery can't split the chat here: it needs every other voter.
            Err(reason) if has_its_disk => {
                let recovery = RosterChange::Recover { era, lost: [disk].into() };
                apply(&self.inbox, recovery, caller).await.map_err(|_| reason)?;
                Ok(stored_roster(&self.inbox).await?.view.roster.link_epoch)
            }
            removal => removal.map(|()| ticket.epoch),
        }
    }

    fn authority(&self) -> Result<Authority, String> {
        let authority = authority::load(&self.config).map_err(|error| error.to_string())?;
        authority.ok_or_else(|| format!("{} does not have the authority's key", self.config.name))
    }

    fn grant(
        &self,
        authority: &Authority,
        view: ClusterView,
        disk: ServerId,
        public_key: &[u8],
    ) -> Result<Grant, Box<dyn std::error::Error + Send + Sync>> {
        let member = view.roster.member(disk).ok_or("it was removed again; repeat the command")?;
        let server_name = member.name.clone();
        let generation = member.generation;
        tracing::info!(name = %server_name, address = view.address(member), "admitted a server");

        let identity =
            Identity { cluster: authority.cluster(), slot: server_name, generation, server: disk };
        let settings = Settings::of(&self.config)?;
        Ok(Grant {
            proxies: settings.proxies(),
            lineage: Lineage::read(&self.config.data)?,
            former_addresses: FormerServers::read(&self.config.data).addresses,
            certificate: authority.certify_key(&identity, public_key, NO_EXPIRY)?,
            authority_certificate: authority.cert_pem().to_owned(),
            authority_key: authority.key_pem(),
            token_key: files::read(&self.config.token_key)?,
            settings: Settings { own_web: toml::Table::new(), ..settings },
            view,
        })
    }

    /// Dials a member as a client would. It uses a new socket, which the member's own packets have
    /// not opened a firewall for.
    async fn dial_back(&self, disk: ServerId) -> Result<String, String> {
        let view = &stored_roster(&self.inbox).await?.view;
        let member = view.roster.member(disk).ok_or("that server is not a member")?;
        let trust =
            Trust::pinned(self.authority()?.fingerprint()).map_err(|error| error.to_string())?;
        let endpoint = Endpoint::client().map_err(|error| error.to_string())?;
        let dialled = endpoint.dial_name(view.address(member), &trust, DIAL_LIMIT).await;
        endpoint.close("done");
        dialled.map(|_| String::new()).map_err(|error| error.to_string())
    }
}

/// Reads a connection's request, and sends the outcome of `handle`, which also returns the stream.
pub async fn respond<F>(connection: &Connection, handle: impl FnOnce(Request, SendStream) -> F)
where
    F: Future<Output = (Result<String, String>, SendStream)>,
{
    let read = async {
        let (send, mut receive) = connection.accept_bi().await.ok()?;
        Some((send, receive.read_to_end(REQUEST_BYTES).await.ok()?))
    };

    if let Ok(Some((caller, request))) =
        timeout(patience(connection.min_rtt(), CALLER_LIMIT), read).await
    {
        let (outcome, mut caller) = match serde_json::from_slice(&request) {
            Ok(request) => handle(request, caller).await,
            Err(_) => {
                (Err("unknown request; use the same version of chatty-server".into()), caller)
            }
        };
        let reply = outcome.map_or_else(Reply::Error, Reply::Done);

        // The caller closes the connection once it has the reply.
        let finish = async { (reply.send(&mut caller).await, connection.closed().await) };
        let _ = timeout(patience(connection.min_rtt(), CALLER_LIMIT), finish).await;
    }
    close::close(connection, DONE, "");
}

/// Whether host:port resolves to this address.
async fn leads_to(addr: &str, to: SocketAddr) -> bool {
    tokio::net::lookup_host(addr).await.is_ok_and(|mut found| found.any(|address| address == to))
}

fn encode(outcome: &JoinOutcome) -> Result<String, String> {
    serde_json::to_string(outcome).map_err(|error| error.to_string())
}

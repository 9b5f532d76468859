//! Dials the other servers, with one task for each. A task is idle while its server is linked and
//! has seen our current certificate.
//!
//! A dial tries the server's own address first, and then other addresses that may lead to it. After
//! a failure the task backs off. It is more patient with a server at another *site* (location), or
//! behind a slow network path.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_core::id::ServerName;
use chatty_core::rng::Rng;
use chatty_core::session::ServerAddr;
use chatty_net::endpoint::{LONG_PATH, can_reach, canonical};
use chatty_net::{Connection, ConnectionError, Endpoint, Identity};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::task::{AbortHandle, JoinSet};

use super::{Announcements, Greeter, Linked, Topic};
use crate::transport::close;

/// The initial delay between dials. It doubles after each failure.
const BACKOFF_MIN: Duration = Duration::from_millis(200);
/// The maximum delay. Up to half is subtracted at random, so that servers do not retry in lockstep.
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// The maximum delay on a slow path, and after [`LONG_OUTAGE`].
const SLOW_BACKOFF_MAX: Duration = Duration::from_secs(30);
const LONG_OUTAGE: Duration = Duration::from_mins(5);
/// The maximum delay after [`LONG_OUTAGE`], while another server at the same remote site is linked.
/// It is long because a metered link is charged for these dials.
const SPARE_BACKOFF_MAX: Duration = Duration::from_mins(10);
/// A link that lasts this long resets the backoff.
const STABLE_AFTER: Duration = Duration::from_secs(10);
/// How long a dial waits for the first answer.
const LIMIT: Duration = Duration::from_secs(4);
/// How long it waits on a slow path, or when dials have been failing for a while.
const SLOW_LIMIT: Duration = Duration::from_secs(10);
/// The most dials at the same time.
const PARALLEL: usize = 8;
/// The most addresses of one name that are tried.
const ADDRESSES_MAX: usize = 4;

/// Why a server is dialled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DialReason {
    NotLinked,
    /// It is linked, but must see our new certificate.
    NewCertificate,
}

/// What a dialler does after it wakes up.
enum DialStep {
    Dial(DialReason),
    /// Our connection ended.
    Closed(ConnectionError),
    Stop,
}

/// Runs a dialler for each other member, following the roster and its addresses.
pub async fn dial_all(endpoint: Endpoint, greeter: Greeter, hints: Announcements, mut rng: Rng) {
    let parallel = Arc::new(Semaphore::new(PARALLEL));
    let mut cluster = greeter.cluster.clone();

    // Dropping this set with the task aborts all diallers.
    let mut tasks = JoinSet::new();
    let mut running: BTreeMap<ServerAddr, AbortHandle> = BTreeMap::new();
    loop {
        let members = cluster.borrow_and_update().members.clone();
        let others: Vec<_> =
            members.others().filter(|server| members.relies_on(&server.name)).cloned().collect();

        // Stop dialling the servers that have left or changed their address.
        running.extract_if(.., |to, _| !others.contains(to)).for_each(|(_, task)| task.abort());
        while tasks.try_join_next().is_some() {}

        for to in others {
            running.entry(to.clone()).or_insert_with(|| {
                let gate = greeter.gates.of(&to.name);
                let dialler = Dialler {
                    endpoint: endpoint.clone(),
                    to,
                    greeter: greeter.clone(),
                    hints: hints.clone(),
                    linked: gate.linked.subscribe(),
                    redial: gate.redial,
                    parallel: parallel.clone(),
                    rng: Rng::new(rng.bits()),
                    is_path_long: false,
                    failing_since: None,
                    spare_since: None,
                };
                tasks.spawn(dialler.run())
            });
        }

        if cluster.changed().await.is_err() {
            return;
        }
    }
}

/// Dials one server.
struct Dialler {
    endpoint: Endpoint,
    to: ServerAddr,
    greeter: Greeter,
    /// Tells at which addresses the linked servers see their peers.
    hints: Announcements,
    linked: watch::Receiver<Linked>,
    redial: Arc<Notify>,
    /// Limits the simultaneous dials of all diallers together.
    parallel: Arc<Semaphore>,
    rng: Rng,
    /// Whether the last handshake had a long round trip.
    is_path_long: bool,
    /// When the current series of failed dials began.
    failing_since: Option<Instant>,
    /// Since when dials have failed while [`Self::is_spare`] was true.
    spare_since: Option<Instant>,
}

impl Dialler {
    /// Runs until the server stops.
    async fn run(mut self) {
        let mut wait = BACKOFF_MIN;
        let mut last_error = String::new();
        // Our connection, while it is the link.
        let mut open: Option<Connection> = None;
        // Where the server answered last.
        let mut known = None;
        let mut began = Instant::now();

        // The first dial is at once.
        loop {
            let next = tokio::select! { biased;
                reason = closed(open.as_ref()) => DialStep::Closed(reason),
                linked = self.linked.wait_for(|state| *state == Linked::No), if open.is_none() => {
                    linked.map_or(DialStep::Stop, |_| DialStep::Dial(DialReason::NotLinked))
                }
                () = self.redial.notified() => DialStep::Dial(DialReason::NewCertificate),
            };

            let reason = match next {
                DialStep::Dial(reason) => reason,
                DialStep::Stop => return,
                DialStep::Closed(reason) => {
                    open = None;
                    if began.elapsed() > STABLE_AFTER {
                        wait = BACKOFF_MIN;
                        last_error.clear();
                    } else if let ConnectionError::ApplicationClosed(_) = reason {
                        self.log_once(&mut last_error, close::reason(&reason));
                    }
                    self.back_off(&mut wait, &mut last_error).await;
                    continue;
                }
            };
            began = Instant::now();

            match (self.dial(reason, known).await, reason) {
                (Ok(connection), _) => {
                    known = Some(connection.remote_address());
                    self.failing_since = None;
                    self.spare_since = None;
                    open = Some(connection);
                }
                (Err(error), DialReason::NotLinked) => {
                    self.log_once(&mut last_error, error);
                    self.dial_public().await;
                    self.back_off(&mut wait, &mut last_error).await;
                }
                (Err(error), DialReason::NewCertificate) => tracing::warn!(
                    peer = %self.to.name,
                    "could not reconnect with the new certificate; keeping the existing link: {error}"
                ),
            }
        }
    }

    /// Sleeps for up to `wait`, and then doubles it. Resets it if the server was linked meanwhile.
    async fn back_off(&mut self, wait: &mut Duration, last_error: &mut String) {
        // A long pause ends early if the other link to the server's site is lost.
        let until = tokio::time::Instant::now() + self.jittered(*wait);
        loop {
            let pause = tokio::time::sleep_until(until);
            let is_over = tokio::time::timeout(SLOW_BACKOFF_MAX, pause).await.is_ok();
            if is_over || !self.is_spare() {
                break;
            }
        }

        if !self.is_spare() {
            self.spare_since = None;
        }

        let max = if is_long_outage(&mut self.spare_since) {
            SPARE_BACKOFF_MAX
        } else if is_long_outage(&mut self.failing_since) || self.is_slow() {
            SLOW_BACKOFF_MAX
        } else {
            BACKOFF_MAX
        };
        *wait = (*wait * 2).min(max);

        if self.is_linked() {
            self.failing_since = None;
            self.spare_since = None;
            *wait = BACKOFF_MIN;
            last_error.clear();
        }
    }

    /// Whether the server is at another site.
    fn is_remote(&self) -> bool {
        self.greeter.cluster.borrow().members.is_remote(&self.to.name)
    }

    fn is_slow(&self) -> bool {
        self.is_path_long || self.is_remote()
    }

    /// Whether the server is at another site, to which there is another link.
    fn is_spare(&self) -> bool {
        let linked = self.greeter.gates.linked();
        let members = self.greeter.cluster.borrow().members.clone();
        self.is_remote()
            && linked.keys().any(|name| members.site(name) == members.site(&self.to.name))
    }

    /// The address under the cluster's public name, which helps if all addresses have changed. It
    /// is tried only from outside the main site, and only by the first remote server's dialler.
    fn public_address(&self) -> Option<String> {
        let cluster = self.greeter.cluster.borrow().clone();
        let members = &cluster.members;
        let first = members
            .others()
            .find(|server| members.is_remote(&server.name) && members.relies_on(&server.name))?;
        let name = cluster.roster.as_ref()?.view.roster.public_name.as_ref()?;
        let (_, port) = first.addr.rsplit_once(':')?;

        let is_outside_main_site = members.site(&members.me).is_some();
        if *first != self.to || !is_outside_main_site || self.is_spare() {
            return None;
        }
        Some(format!("{name}:{port}"))
    }

    /// Links with whichever server answers at the public name. Its hello has the current addresses.
    async fn dial_public(&self) -> Option<()> {
        let public = self.public_address()?;
        let mut addresses = resolve(&public, None, self.endpoint.local_addr().ok()).await.ok()?;

        // Leave out the addresses that are already known as those of members.
        let members = self.greeter.cluster.borrow().members.clone();
        for server in &members.all {
            let known = resolve(&server.addr, None, None).await.unwrap_or_default();
            addresses.retain(|address| !known.contains(address));
        }

        let (connection, identity) = self.dial_first(&addresses).await.ok()?;
        self.greeter.introduce(connection, identity, self.greeter.me.server).await.ok()
    }

    fn is_linked(&self) -> bool {
        *self.linked.borrow() != Linked::No
    }

    /// Logs a reason once rather than on every dial.
    fn log_once(&self, last_error: &mut String, reason: String) {
        if *last_error != reason && !self.is_linked() {
            tracing::info!(peer = %self.to.name, addr = self.to.addr, "not linked: {reason}");
            *last_error = reason;
        }
    }

    /// Connects to the server and exchanges hellos. `known` is the address that answered last.
    async fn dial(
        &mut self,
        reason: DialReason,
        known: Option<SocketAddr>,
    ) -> Result<Connection, String> {
        let _permit = self.parallel.clone().acquire_owned().await.map_err(|_| "stopping")?;
        let linked = self.linked.clone();
        let is_needless = || reason == DialReason::NotLinked && *linked.borrow() != Linked::No;
        if is_needless() {
            return Err("linked meanwhile".into());
        }

        let (connection, identity) = match self.reach_by_name(&self.to.addr, known).await {
            Ok(reached) => reached,
            Err(error) => self.reach_otherwise(known).await.ok_or(error)?,
        };

        let was_slow = self.is_slow();
        self.is_path_long = connection.min_rtt() >= LONG_PATH;
        if self.is_path_long && !was_slow {
            let reason = "reconnecting with the settings for a slow link";
            close::close(&connection, close::DONE, reason);
            return Err(reason.into());
        }
        if is_needless() {
            close::close(&connection, close::DUPLICATE, "already linked by another connection");
            return Err("linked meanwhile".into());
        }

        let me = self.greeter.me.server;
        let introduced = self.greeter.introduce(connection.clone(), identity, me).await;
        introduced.map_err(|error| error.to_string())?;
        Ok(connection)
    }

    async fn reach_by_name(
        &self,
        address: &str,
        known: Option<SocketAddr>,
    ) -> Result<(Connection, Identity), String> {
        let addresses = resolve(address, known, self.endpoint.local_addr().ok()).await?;
        self.reach(&addresses).await
    }

    /// Tries the addresses that may work although the server's own has failed.
    async fn reach_otherwise(&self, known: Option<SocketAddr>) -> Option<(Connection, Identity)> {
        let members = self.greeter.cluster.borrow().members.clone();
        if self.is_remote() {
            // Its own address may be valid only inside its container network.
            let outer = members.for_clients().iter().find(|server| server.name == self.to.name)?;
            if outer.addr == self.to.addr {
                return None;
            }
            return self.reach_by_name(&outer.addr, known).await.ok();
        }

        // A DNS cache may still hold a name's previous address, while a neighbour already has a
        // link from the new one.
        let is_name = self.to.addr.parse::<SocketAddr>().is_err();
        let neighbours = self.hints.read::<BTreeMap<ServerName, SocketAddr>>(Topic::PeerAddresses);
        let seen = neighbours
            .into_iter()
            .filter(|neighbour| is_name && !members.is_remote(&neighbour.name))
            .filter_map(|neighbour| neighbour.document?.remove(&self.to.name).map(canonical))
            .filter(|address| !address.ip().is_loopback());
        self.reach(&in_order(seen.collect(), known, None)).await.ok()
    }

    /// Connects to the first address that answers, if this dialler's server is there.
    async fn reach(&self, addresses: &[SocketAddr]) -> Result<(Connection, Identity), String> {
        let (connection, identity) = self.dial_first(addresses).await?;
        if identity.slot != self.to.name {
            let reason = format!(
                "{} answered at that address; compare the [[servers]] lists, or correct it with `chatty-server set-address`",
                identity.slot
            );
            close::close(&connection, close::REFUSED, &reason);
            return Err(reason);
        }
        Ok((connection, identity))
    }

    /// Connects to the first address that answers. The addresses are tried one after the other,
    /// because a server that is dialled at two at once would have two connections to choose from.
    async fn dial_first(&self, addresses: &[SocketAddr]) -> Result<(Connection, Identity), String> {
        let mut failed = Vec::new();
        for address in addresses {
            self.endpoint.expect_peer(self.to.name.as_str(), *address);
            let is_patient = self.is_slow()
                || self.failing_since.is_some_and(|since| since.elapsed() > SLOW_BACKOFF_MAX);
            let limit = if is_patient { SLOW_LIMIT } else { LIMIT };
            match self.endpoint.dial_link(*address, limit, self.is_slow()).await {
                Ok(dialled) => return Ok(dialled),
                Err(error) => failed.push(error.to_string()),
            }
        }
        Err(failed.join("; "))
    }

    /// Returns a random duration between half of `wait` and all of it.
    fn jittered(&mut self, wait: Duration) -> Duration {
        let micros = u64::try_from(wait.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(micros / 2 + self.rng.below(micros / 2 + 1))
    }
}

/// Whether an outage has lasted for over [`LONG_OUTAGE`]. If `since` is unset, it begins now.
fn is_long_outage(since: &mut Option<Instant>) -> bool {
    since.get_or_insert_with(Instant::now).elapsed() > LONG_OUTAGE
}

/// Waits until the connection closes, or for ever if there is none.
async fn closed(connection: Option<&Connection>) -> ConnectionError {
    match connection {
        Some(connection) => connection.closed().await,
        None => std::future::pending().await,
    }
}

/// Resolves a name to its addresses, the likeliest first.
async fn resolve(
    addr: &str,
    known: Option<SocketAddr>,
    local: Option<SocketAddr>,
) -> Result<Vec<SocketAddr>, String> {
    let found = tokio::net::lookup_host(addr).await;
    let found = found.map_err(|error| format!("{addr} cannot be resolved: {error}"))?;
    let found = in_order(found.collect(), known, local);
    if found.is_empty() { Err(format!("{addr} has no address")) } else { Ok(found) }
}

/// Sorts the address that answered last to the front, then those that our listening socket can
/// reach, because the peer recognizes us by that socket's address.
fn in_order(
    mut found: Vec<SocketAddr>,
    known: Option<SocketAddr>,
    local: Option<SocketAddr>,
) -> Vec<SocketAddr> {
    let known = known.map(canonical);
    let is_known = |address: &SocketAddr| known == Some(canonical(*address));
    let is_near =
        |address: &SocketAddr| local.is_none_or(|local| can_reach(local.ip(), address.ip()));
    found.sort_by_key(|address| (!is_known(address), !is_near(address)));

    // A name may appear in `/etc/hosts` more than once.
    let mut seen = Vec::new();
    found.retain(|address| {
        let is_new = !seen.contains(address);
        seen.push(*address);
        is_new
    });
    found.truncate(ADDRESSES_MAX);
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_working_address_is_dialled_first() {
        let at = |text: &str| text.parse::<SocketAddr>().unwrap();
        let v4 = at("127.0.0.1:7");
        let v6 = at("[::1]:7");
        let other = at("10.0.0.1:7");
        let found = vec![v6, v4, other, v4];
        let local = Some(at("0.0.0.0:1"));
        assert_eq!(in_order(found.clone(), None, local), [v4, other, v6]);
        assert_eq!(in_order(found.clone(), None, Some(at("[::]:1"))), [v6, v4, other]);
        // As a dual-stack socket reports it.
        let known = Some(at("[::ffff:10.0.0.1]:7"));
        assert_eq!(in_order(found, known, local), [other, v4, v6]);
    }
}

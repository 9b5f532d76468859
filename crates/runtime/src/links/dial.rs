//! Dials the other servers. Each peer has its own task, a *dialler*. It dials when the peer is not
//! linked, and also when this server has a new certificate that the peer must see.
//!
//! A dial tries the peer's own address first, and then other addresses that may lead to it. After a
//! failure the dialler *backs off*: it pauses, and doubles the next pause up to a maximum. That
//! maximum is higher after a long outage, and for these peers:
//!
//! - A *slow* peer is at another *site* (location), or behind a path with a long round trip.
//! - A *spare* peer is at another site, with which this server is linked through some other peer.
//!
//! In an [`Identity`], which comes from a certificate, `slot` is the server's name and `server` is
//! its ID.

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
/// The maximum delay for a slow peer, and for any peer after [`LONG_OUTAGE`].
const SLOW_BACKOFF_MAX: Duration = Duration::from_secs(30);
/// How long dials must have been failing before a higher maximum delay applies.
const LONG_OUTAGE: Duration = Duration::from_mins(5);
/// The maximum delay for a spare peer after [`LONG_OUTAGE`]. It is long because the connection
/// between two sites may be charged by the byte.
const SPARE_BACKOFF_MAX: Duration = Duration::from_mins(10);
/// A link that lasts this long resets the backoff.
const STABLE_AFTER: Duration = Duration::from_secs(10);
/// How long a dial waits for the first answer.
const DIAL_LIMIT: Duration = Duration::from_secs(4);
/// How long a dial waits for a slow peer, or when dials have been failing for a while.
const SLOW_DIAL_LIMIT: Duration = Duration::from_secs(10);
/// The maximum number of dials at the same time, for all diallers together.
const PARALLEL_DIALS_MAX: usize = 8;
/// The maximum number of addresses that are tried for one host name.
const ADDRESSES_MAX: usize = 4;

/// Why a server is dialled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DialReason {
    NotLinked,
    /// The peer is linked, but must see this server's new certificate.
    NewCertificate,
}

/// What a dialler does after it wakes up.
enum DialStep {
    Dial(DialReason),
    /// Back off, because the connection that this dialler made has ended.
    Closed(ConnectionError),
    /// End the task, because the server is stopping.
    Stop,
}

/// Runs a dialler for each peer that this server must dial, until the server stops. Diallers are
/// started and aborted as the cluster's members and their addresses change.
pub async fn dial_all(
    endpoint: Endpoint,
    greeter: Greeter,
    announcements: Announcements,
    mut rng: Rng,
) {
    let dial_permits = Arc::new(Semaphore::new(PARALLEL_DIALS_MAX));
    let mut cluster = greeter.cluster.clone();

    // When this task ends, dropping the set aborts all diallers.
    let mut tasks = JoinSet::new();
    let mut running: BTreeMap<ServerAddr, AbortHandle> = BTreeMap::new();
    loop {
        // `relies_on` leaves out the servers at other sites that have no vote. Those dial this one.
        let members = cluster.borrow_and_update().members.clone();
        let peers: Vec<_> =
            members.others().filter(|server| members.relies_on(&server.name)).cloned().collect();

        // Stop dialling the servers that have left or changed their address.
        for (_, task) in running.extract_if(.., |peer, _| !peers.contains(peer)) {
            task.abort();
        }
        // Remove the tasks that have ended from the set.
        while tasks.try_join_next().is_some() {}

        // Start a dialler for each peer that has none.
        for peer in peers {
            running.entry(peer.clone()).or_insert_with(|| {
                let gate = greeter.gates.of(&peer.name);
                let dialler = Dialler {
                    endpoint: endpoint.clone(),
                    peer,
                    greeter: greeter.clone(),
                    announcements: announcements.clone(),
                    linked: gate.linked.subscribe(),
                    redial: gate.redial,
                    dial_permits: dial_permits.clone(),
                    rng: Rng::new(rng.bits()),
                    is_path_long: false,
                    failing_since: None,
                    spare_since: None,
                    backoff: BACKOFF_MIN,
                    last_logged_error: String::new(),
                    last_address: None,
                };
                tasks.spawn(dialler.run())
            });
        }

        if cluster.changed().await.is_err() {
            return;
        }
    }
}

/// The state of the task that dials one peer.
struct Dialler {
    endpoint: Endpoint,
    /// The peer's name and its own address, which may be a host name.
    peer: ServerAddr,
    /// Runs the handshake on a new connection. It also has the cluster's state and the links.
    greeter: Greeter,
    /// Tells at which addresses the linked servers see their own peers.
    announcements: Announcements,
    /// Whether the peer is linked, whichever side dialled.
    linked: watch::Receiver<Linked>,
    /// Signals that this server has a new certificate.
    redial: Arc<Notify>,
    /// Limits the simultaneous dials of all diallers together.
    dial_permits: Arc<Semaphore>,
    rng: Rng,
    /// Whether the last connection to the peer had a long round trip.
    is_path_long: bool,
    /// When the current series of failed dials began.
    failing_since: Option<Instant>,
    /// Like `failing_since`, but restarted by each backoff after which the peer is not spare.
    spare_since: Option<Instant>,
    /// The length of the next pause, before a random part is subtracted.
    backoff: Duration,
    /// The error that was logged last, or an empty string. The same error is not logged again.
    last_logged_error: String,
    /// The address of the last successful dial, which is tried first.
    last_address: Option<SocketAddr>,
}

impl Dialler {
    /// Runs until the server stops.
    async fn run(mut self) {
        // The connection that this dialler made last, until it closes.
        let mut connection: Option<Connection> = None;
        let mut dial_began = Instant::now();

        loop {
            // While the dialler has a connection, it waits for that to close rather than for the
            // link to go down. An unlinked peer is ready at once, so the first dial is not delayed.
            let step = tokio::select! { biased;
                error = closed(connection.as_ref()) => DialStep::Closed(error),
                unlinked = self.linked.wait_for(|state| *state == Linked::No),
                    if connection.is_none() =>
                {
                    unlinked.map_or(DialStep::Stop, |_| DialStep::Dial(DialReason::NotLinked))
                }
                () = self.redial.notified() => DialStep::Dial(DialReason::NewCertificate),
            };

            let reason = match step {
                DialStep::Dial(reason) => reason,
                DialStep::Stop => return,
                DialStep::Closed(error) => {
                    connection = None;
                    if dial_began.elapsed() > STABLE_AFTER {
                        self.reset_backoff();
                    } else if let ConnectionError::ApplicationClosed(_) = error {
                        // The peer soon closed the connection itself, and gave a reason.
                        self.log_once(close::reason(&error));
                    }
                    self.back_off().await;
                    continue;
                }
            };
            dial_began = Instant::now();

            match (self.dial(reason).await, reason) {
                (Ok(new_connection), _) => {
                    self.last_address = Some(new_connection.remote_address());
                    self.end_outage();
                    connection = Some(new_connection);
                }
                (Err(error), DialReason::NotLinked) => {
                    self.log_once(error);
                    self.dial_public().await;
                    self.back_off().await;
                }
                (Err(error), DialReason::NewCertificate) => tracing::warn!(
                    peer = %self.peer.name,
                    "could not reconnect with the new certificate; keeping the existing link: {error}"
                ),
            }
        }
    }

    /// Pauses, and then doubles the next pause, or resets it if the peer is linked by then.
    async fn back_off(&mut self) {
        self.pause().await;

        if !self.is_spare() {
            self.spare_since = None;
        }
        let spare_since = *self.spare_since.get_or_insert_with(Instant::now);
        let failing_since = *self.failing_since.get_or_insert_with(Instant::now);

        let backoff_max = if spare_since.elapsed() > LONG_OUTAGE {
            SPARE_BACKOFF_MAX
        } else if failing_since.elapsed() > LONG_OUTAGE || self.is_slow() {
            SLOW_BACKOFF_MAX
        } else {
            BACKOFF_MAX
        };
        self.backoff = (self.backoff * 2).min(backoff_max);

        if self.is_linked() {
            self.end_outage();
            self.reset_backoff();
        }
    }

    /// Sleeps for between half of `backoff` and all of it.
    ///
    /// Only a spare peer has a pause longer than [`SLOW_BACKOFF_MAX`]. Such a pause checks at that
    /// interval whether the other link to the peer's site was lost, and then ends early.
    async fn pause(&mut self) {
        let backoff = self.backoff;
        let until = tokio::time::Instant::now() + self.jittered(backoff);
        loop {
            let sleep = tokio::time::sleep_until(until);
            let is_over = tokio::time::timeout(SLOW_BACKOFF_MAX, sleep).await.is_ok();
            if is_over || !self.is_spare() {
                break;
            }
        }
    }

    /// Makes the next pause the shortest, and lets the next error be logged even if it is a repeat.
    fn reset_backoff(&mut self) {
        self.backoff = BACKOFF_MIN;
        self.last_logged_error.clear();
    }

    /// Notes that the series of failed dials is over.
    fn end_outage(&mut self) {
        self.failing_since = None;
        self.spare_since = None;
    }

    /// Whether the peer is at another site.
    fn is_remote(&self) -> bool {
        self.greeter.cluster.borrow().members.is_remote(&self.peer.name)
    }

    fn is_slow(&self) -> bool {
        self.is_path_long || self.is_remote()
    }

    /// Whether the peer is at another site, and some server of that site is linked.
    fn is_spare(&self) -> bool {
        let linked = self.greeter.gates.linked();
        let members = self.greeter.cluster.borrow().members.clone();
        self.is_remote()
            && linked.keys().any(|name| members.site(name) == members.site(&self.peer.name))
    }

    /// The cluster's public DNS name with the peer's port, or `None` if this dialler should not
    /// try it. That address helps if the addresses of all remote servers have changed.
    ///
    /// Only a server outside the main site tries it, and only in the dialler of the first remote
    /// peer, while that peer's site is not linked.
    fn public_address(&self) -> Option<String> {
        let cluster = self.greeter.cluster.borrow().clone();
        let members = &cluster.members;
        let first_remote = members
            .others()
            .find(|server| members.is_remote(&server.name) && members.relies_on(&server.name))?;
        let public_name = cluster.roster.as_ref()?.view.roster.public_name.as_ref()?;
        let (_, port) = first_remote.addr.rsplit_once(':')?;

        // The main site has no name.
        let is_outside_main_site = members.site(&members.me).is_some();
        if *first_remote != self.peer || !is_outside_main_site || self.is_spare() {
            return None;
        }
        Some(format!("{public_name}:{port}"))
    }

    /// Links with whichever server answers at the [public address](Self::public_address). Its hello
    /// has the current addresses of all members. Returns `None` if no handshake succeeded.
    async fn dial_public(&self) -> Option<()> {
        let public = self.public_address()?;
        let local_address = self.endpoint.local_addr().ok();
        let mut addresses = resolve(&public, None, local_address).await.ok()?;

        // Leave out the addresses that are already known as those of members.
        let members = self.greeter.cluster.borrow().members.clone();
        for server in &members.all {
            let member_addresses = resolve(&server.addr, None, None).await.unwrap_or_default();
            addresses.retain(|address| !member_addresses.contains(address));
        }

        let (connection, identity) = self.dial_first(&addresses).await.ok()?;
        let dialled_by = self.greeter.me.server;
        self.greeter.introduce(connection, identity, dialled_by).await.ok()
    }

    fn is_linked(&self) -> bool {
        *self.linked.borrow() != Linked::No
    }

    /// Logs why the peer is not linked, unless that reason was logged last or the peer is linked.
    fn log_once(&mut self, reason: String) {
        if self.last_logged_error != reason && !self.is_linked() {
            tracing::info!(peer = %self.peer.name, addr = self.peer.addr, "not linked: {reason}");
            self.last_logged_error = reason;
        }
    }

    /// Connects to the peer, exchanges hellos, and offers the connection to the event loop as a
    /// link. The error is a text for the log.
    async fn dial(&mut self, reason: DialReason) -> Result<Connection, String> {
        let _permit = self.dial_permits.clone().acquire_owned().await.map_err(|_| "stopping")?;

        // The peer dials too, and may link first during any of the waits in this function.
        let linked = self.linked.clone();
        let is_needless = || reason == DialReason::NotLinked && *linked.borrow() != Linked::No;
        if is_needless() {
            return Err("linked meanwhile".into());
        }

        // If the other addresses fail too, report the error of the peer's own address.
        let (connection, identity) = match self.reach_by_name(&self.peer.addr).await {
            Ok(reached) => reached,
            Err(error) => self.reach_at_other_addresses().await.ok_or(error)?,
        };

        // A connection's settings are chosen when it is dialled. If the path has turned out to be
        // slow, give this connection up. The next dial uses the settings for a slow peer.
        let was_slow = self.is_slow();
        self.is_path_long = connection.min_rtt() >= LONG_PATH;
        if self.is_path_long && !was_slow {
            let error = "reconnecting with the settings for a slow link";
            close::close(&connection, close::DONE, error);
            return Err(error.into());
        }
        if is_needless() {
            close::close(&connection, close::DUPLICATE, "already linked by another connection");
            return Err("linked meanwhile".into());
        }

        let dialled_by = self.greeter.me.server;
        let introduced = self.greeter.introduce(connection.clone(), identity, dialled_by).await;
        introduced.map_err(|error| error.to_string())?;
        Ok(connection)
    }

    /// Resolves a `host:port`, and connects to the peer at one of the resulting addresses.
    async fn reach_by_name(&self, host_and_port: &str) -> Result<(Connection, Identity), String> {
        let local_address = self.endpoint.local_addr().ok();
        let addresses = resolve(host_and_port, self.last_address, local_address).await?;
        self.reach(&addresses).await
    }

    /// Tries the addresses that may work although the peer's own has failed.
    async fn reach_at_other_addresses(&self) -> Option<(Connection, Identity)> {
        let members = self.greeter.cluster.borrow().members.clone();
        if self.is_remote() {
            // The peer's own address may be valid only inside its container network. Try the
            // address at which clients reach it.
            let for_clients =
                members.for_clients().iter().find(|server| server.name == self.peer.name)?;
            if for_clients.addr == self.peer.addr {
                return None;
            }
            return self.reach_by_name(&for_clients.addr).await.ok();
        }

        // A DNS cache may still hold the previous address of the peer's host name. A neighbour, a
        // linked server at this site, may already see the peer at the new one.
        let has_host_name = self.peer.addr.parse::<SocketAddr>().is_err();
        if !has_host_name {
            return None;
        }

        // Each document maps the names of its sender's peers to their addresses.
        let announced =
            self.announcements.read::<BTreeMap<ServerName, SocketAddr>>(Topic::PeerAddresses);
        let seen_by_neighbours: Vec<SocketAddr> = announced
            .into_iter()
            .filter(|sender| !members.is_remote(&sender.name))
            .filter_map(|neighbour| neighbour.document?.remove(&self.peer.name).map(canonical))
            .filter(|address| !address.ip().is_loopback())
            .collect();
        self.reach(&in_dial_order(seen_by_neighbours, self.last_address, None)).await.ok()
    }

    /// Connects to the first address that answers, and checks that the server there is the peer.
    async fn reach(&self, addresses: &[SocketAddr]) -> Result<(Connection, Identity), String> {
        let (connection, identity) = self.dial_first(addresses).await?;
        if identity.slot != self.peer.name {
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
        let mut errors = Vec::new();
        for address in addresses {
            // The peer may dial from this address too, so reserve capacity for its handshake.
            self.endpoint.expect_peer(self.peer.name.as_str(), *address);

            let has_failed_for_a_while =
                self.failing_since.is_some_and(|since| since.elapsed() > SLOW_BACKOFF_MAX);
            let is_patient = self.is_slow() || has_failed_for_a_while;
            let limit = if is_patient { SLOW_DIAL_LIMIT } else { DIAL_LIMIT };
            match self.endpoint.dial_link(*address, limit, self.is_slow()).await {
                Ok(dialled) => return Ok(dialled),
                Err(error) => errors.push(error.to_string()),
            }
        }
        Err(errors.join("; "))
    }

    /// Returns a random duration between half of `wait` and all of it.
    fn jittered(&mut self, wait: Duration) -> Duration {
        let micros = u64::try_from(wait.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(micros / 2 + self.rng.below(micros / 2 + 1))
    }
}

/// Waits until the connection closes, or for ever if there is none.
async fn closed(connection: Option<&Connection>) -> ConnectionError {
    match connection {
        Some(connection) => connection.closed().await,
        None => std::future::pending().await,
    }
}

/// Resolves a `host:port` to its addresses, and orders them with [`in_dial_order`].
async fn resolve(
    addr: &str,
    last_address: Option<SocketAddr>,
    local_address: Option<SocketAddr>,
) -> Result<Vec<SocketAddr>, String> {
    let lookup = tokio::net::lookup_host(addr).await;
    let found = lookup.map_err(|error| format!("{addr} cannot be resolved: {error}"))?;
    let addresses = in_dial_order(found.collect(), last_address, local_address);
    if addresses.is_empty() { Err(format!("{addr} has no address")) } else { Ok(addresses) }
}

/// Returns up to [`ADDRESSES_MAX`] distinct addresses, in the order in which to try them.
///
/// First comes `last_address`, at which the peer answered last. Then come those that this server's
/// listening socket at `local_address` can reach, because the peer recognizes this server by that
/// socket's address. An argument that is `None` gives no address priority.
fn in_dial_order(
    mut found: Vec<SocketAddr>,
    last_address: Option<SocketAddr>,
    local_address: Option<SocketAddr>,
) -> Vec<SocketAddr> {
    // `canonical` turns an IPv4-mapped IPv6 address into IPv4.
    let last_address = last_address.map(canonical);
    let answered_last = |address: &SocketAddr| last_address == Some(canonical(*address));
    let is_reachable = |address: &SocketAddr| {
        local_address.is_none_or(|local| can_reach(local.ip(), address.ip()))
    };
    // `false` sorts before `true`, so the negations put the preferred addresses first.
    found.sort_by_key(|address| (!answered_last(address), !is_reachable(address)));

    // Remove duplicates. A name may appear in `/etc/hosts` more than once.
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
        assert_eq!(in_dial_order(found.clone(), None, local), [v4, other, v6]);
        assert_eq!(in_dial_order(found.clone(), None, Some(at("[::]:1"))), [v6, v4, other]);
        // A dual-stack socket reports the address `other` in its IPv4-mapped form.
        let last_address = Some(at("[::ffff:10.0.0.1]:7"));
        assert_eq!(in_dial_order(found, last_address, local), [other, v4, v6]);
    }
}

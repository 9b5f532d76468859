//! Chooses which server to dial next, and when.
//!
//! The [`Dialer`] only keeps records about the known addresses. The client (`connect.rs`) opens the
//! connections, *attaches* to a server, which starts a session, and reports each outcome here.
//!
//! **Order.** A server that the user prefers comes first. The others are sorted by a hash of the
//! account and the server's name (rendezvous hashing). This keeps an account's sessions on one
//! server, and spreads the clients of a dead server across all others. A cluster can have several
//! *sites*, or locations. Servers at another site than the client's last server are *remote*, and
//! are dialled after the local ones.
//!
//! **Failures.** A failed server backs off exponentially, while the others are dialled immediately.
//! Even after its backoff, it comes after all servers that have not failed since. Otherwise two
//! servers that reject the client slowly would be tried in turn forever.
//!
//! **Background dials.** A silent server may be dead, but it may also be distant or busy. So after
//! a second, its dial continues in the *background* while the next server is dialled, and the
//! client attaches to whichever answers first. A silent server thus delays the client by only one
//! second, and a slow handshake still gets the time that it needs.

use std::time::Duration;

use uuid::Uuid;

use crate::types::id::{AccountId, ServerName};
use crate::types::rng::Rng;
use crate::types::time::Time;
use crate::wire::session::ServerAddr;

use super::config::{Config, Roam, Timing};
use super::io::Conn;

/// How long the client avoids a server that has rejected a write, or has failed a dial or attach.
const AVOID_DURATION: Duration = Duration::from_secs(10);
/// The maximum number of addresses that a client remembers. Further ones are ignored.
const KNOWN_MAX: usize = 256;
/// The maximum number of addresses that the client dials at once when its server is cut off and it
/// looks for one that has a majority.
const CANDIDATES_MAX: usize = 16;
/// The longest that a timeout grows on a slow link. A request gets at most this long, and a
/// background dial gets this long after each sign of progress.
pub(super) const PROGRESS_LIMIT: Duration = Duration::from_secs(60);

/// The rank of the address that the user prefers. Every other address has a higher one.
const PREFERRED_RANK: u64 = 0;
/// The lowest rank that any other address can have.
const ORDINARY_RANK_MIN: u64 = 1;

/// A dial that continues while other servers are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct BackgroundDial {
    conn: Conn,
    deadline: Time,
}

/// One address, and what the client knows about the server there. A server that has several
/// addresses has an entry for each, with the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
struct KnownServer {
    /// The server's name, or `None` if only the address is known so far.
    name: Option<ServerName>,
    addr: String,
    /// The address is not dialled before this time.
    retry_at: Time,
    /// While an address has a background dial, it is not dialled again.
    background_dial: Option<BackgroundDial>,
    /// The backoff that the next failure will cause, before jitter.
    next_backoff: Duration,
    /// How long the next attach may take.
    attach_timeout: Duration,
    /// Whether the last dial reached a server outside this cluster.
    is_untrusted: bool,
    /// The value of the dialer's `failures` after this address last failed, so a higher number is a
    /// more recent failure. It is 0 if the address has not failed since the client last attached.
    failure_number: u64,
    /// Until when the server is expected to reject writes.
    read_only_until: Time,
    /// Until when the client will not leave another server for this one, after a failed dial or
    /// attach.
    unreliable_until: Time,
    /// Whether the address has led to different servers, as a load balancer's does.
    is_shared: bool,
    /// Whether the server is at another site than the client's last server.
    is_remote: bool,
    /// When the last dial started.
    dialled_at: Time,
    /// When the last dial connected. Only set if the connection then had to wait, because the
    /// client was attaching to another server.
    connected_at: Option<Time>,
    /// The sort key of the list. Other things being equal, a lower rank is dialled first.
    rank: u64,
}

/// The known addresses, and the state that decides which of them is dialled next.
#[derive(Clone, Debug)]
pub(super) struct Dialer {
    /// The addresses, sorted by rank.
    known: Vec<KnownServer>,
    /// The number of failures since the client last attached.
    failures: u64,
    /// Whether the user prefers one address, or allows only that one.
    roam: Roam,
    timing: Timing,
}

impl KnownServer {
    /// When the address may be dialled: once its backoff and any background dial are over.
    fn free_at(&self) -> Time {
        match self.background_dial {
            Some(dial) => dial.deadline.max(self.retry_at),
            None => self.retry_at,
        }
    }

    fn has_background_dial(&self, conn: Conn) -> bool {
        self.background_dial.is_some_and(|dial| dial.conn == conn)
    }

    /// Whether one of `servers` has this server's name.
    fn is_named_in(&self, servers: &[ServerAddr]) -> bool {
        servers.iter().any(|server| Some(&server.name) == self.name.as_ref())
    }
}

impl Dialer {
    pub(super) fn new(config: &Config, rng: &mut Rng) -> Self {
        let mut dialer = Self {
            known: Vec::new(),
            failures: 0,
            roam: config.roam.clone(),
            timing: config.timing.clone(),
        };

        if let Roam::First(addr) | Roam::Only(addr) = &config.roam {
            dialer.add(None, addr, PREFERRED_RANK);
        }

        // The order is random until the account is known. `| 1` avoids `PREFERRED_RANK`.
        for server in &config.servers {
            dialer.add(Some(&server.name), &server.addr, rng.bits() | 1);
        }
        for addr in &config.seeds {
            dialer.add(None, addr, rng.bits() | 1);
        }
        dialer.sort();
        dialer
    }

    fn find(&self, addr: &str) -> Option<&KnownServer> {
        self.known.iter().find(|known| known.addr == addr)
    }

    fn find_mut(&mut self, addr: &str) -> Option<&mut KnownServer> {
        self.known.iter_mut().find(|known| known.addr == addr)
    }

    /// Adds an address, or only updates its server's name if the address is known.
    fn add(&mut self, name: Option<&ServerName>, addr: &str, rank: u64) {
        if let Some(known) = self.find_mut(addr) {
            if name.is_some() {
                known.name = name.cloned();
            }
            return;
        }

        let is_excluded = matches!(&self.roam, Roam::Only(only) if only != addr);
        if is_excluded || self.known.len() >= KNOWN_MAX {
            return;
        }

        self.known.push(KnownServer {
            name: name.cloned(),
            addr: addr.to_owned(),
            retry_at: Time::default(),
            background_dial: None,
            next_backoff: self.timing.backoff_min,
            attach_timeout: self.timing.attach,
            is_untrusted: false,
            is_shared: false,
            is_remote: false,
            dialled_at: Time::default(),
            connected_at: None,
            failure_number: 0,
            read_only_until: Time::default(),
            unreliable_until: Time::default(),
            rank,
        });
    }

    fn sort(&mut self) {
        self.known.sort_by(|a, b| (a.rank, &a.addr).cmp(&(b.rank, &b.addr)));
    }

    /// The servers whose names are known, apart from the remote ones.
    pub(super) fn named_servers(&self) -> Vec<ServerAddr> {
        let mut servers = Vec::new();
        for known in &self.known {
            if !known.is_remote
                && let Some(name) = &known.name
            {
                servers.push(ServerAddr { name: name.clone(), addr: known.addr.clone() });
            }
        }
        servers.sort();
        servers
    }

    /// Returns the best address to dial now, or `None` if none may be dialled yet.
    pub(super) fn next(&self, now: Time) -> Option<String> {
        let ready = self.known.iter().filter(|known| known.free_at() <= now);

        // In order of importance, the best server accepts writes, has not failed or failed longest
        // ago, and is local. `min_by_key` returns the first of equals, so the rank breaks ties.
        let best = ready.min_by_key(|known| {
            let rejects_writes = known.read_only_until > now;
            (rejects_writes, known.failure_number, known.is_remote)
        })?;
        Some(best.addr.clone())
    }

    /// The earliest time at which any server may be dialled.
    pub(super) fn next_at(&self) -> Option<Time> {
        self.known.iter().map(KnownServer::free_at).min()
    }

    /// Records that a dial has started.
    pub(super) fn started(&mut self, now: Time, addr: &str) {
        for known in self.known.iter_mut().filter(|known| known.addr == addr) {
            known.dialled_at = now;
            known.connected_at = None;
        }
    }

    /// How long the last dial to `addr` took to connect. Unless an earlier time was recorded, the
    /// dial is taken to have connected `now`.
    pub(super) fn dial_time(&self, now: Time, addr: &str) -> Duration {
        let Some(known) = self.find(addr) else { return Duration::ZERO };
        known.connected_at.unwrap_or(now).since(known.dialled_at)
    }

    /// Sets a new deadline for `conn`, if it is a background dial.
    pub(super) fn extend_background_dial(&mut self, conn: Conn, deadline: Time) {
        for known in &mut self.known {
            if known.has_background_dial(conn) {
                known.background_dial = Some(BackgroundDial { conn, deadline });
            }
        }
    }

    /// Adds the servers of other sites, with the last rank. These servers, and no others, count as
    /// remote from now on.
    pub(super) fn set_remote(&mut self, servers: &[ServerAddr]) {
        for server in servers {
            self.add(Some(&server.name), &server.addr, u64::MAX);
        }
        for known in &mut self.known {
            known.is_remote = known.is_named_in(servers);
        }
    }

    /// The addresses that may lead to another site, for a client that is connected to
    /// `current_addr`. If no server is known to be remote, those are all the other addresses.
    pub(super) fn remote_addresses(&self, current_addr: &str) -> Vec<String> {
        let has_remote = self.known.iter().any(|known| known.is_remote);

        let mut addresses = Vec::new();
        for known in &self.known {
            let may_be_remote = known.is_remote || known.name.is_none() || !has_remote;
            if may_be_remote && known.addr != current_addr {
                addresses.push(known.addr.clone());
            }
        }
        addresses
    }

    /// The addresses that may lead to one of `servers`, for a client that is connected to
    /// `current_addr`.
    pub(super) fn addresses_of(&self, servers: &[ServerName], current_addr: &str) -> Vec<String> {
        if servers.is_empty() {
            return Vec::new();
        }

        let candidates = self.known.iter().filter(|known| match &known.name {
            // A shared address may lead to any server, even if it is the current address.
            _ if known.is_shared => true,
            Some(name) => servers.contains(name),
            None => known.addr != current_addr,
        });
        candidates.take(CANDIDATES_MAX).map(|known| known.addr.clone()).collect()
    }

    /// Continues a dial in the background while other servers are tried.
    pub(super) fn move_to_background(&mut self, addr: &str, conn: Conn, deadline: Time) {
        if let Some(known) = self.find_mut(addr) {
            known.background_dial = Some(BackgroundDial { conn, deadline });
            known.connected_at = None;
        }
    }

    /// Records that a background dial has connected while the client is attaching to another
    /// server. The connection waits, in case that attach fails.
    pub(super) fn mark_waiting(&mut self, now: Time, conn: Conn) {
        if let Some(known) = self.known.iter_mut().find(|known| known.has_background_dial(conn)) {
            known.connected_at = Some(now);
        }
    }

    /// Returns a background dial that has connected and is waiting to be used.
    pub(super) fn waiting_connection(&self) -> Option<Conn> {
        let mut connected = self.known.iter().filter(|known| known.connected_at.is_some());
        let dial = connected.find_map(|known| known.background_dial)?;
        Some(dial.conn)
    }

    /// Removes a background dial and returns its address, or `None` if `conn` is no such dial.
    pub(super) fn take_background_dial(&mut self, conn: Conn) -> Option<String> {
        let known = self.known.iter_mut().find(|known| known.has_background_dial(conn))?;
        known.background_dial = None;
        Some(known.addr.clone())
    }

    /// Removes and returns the background dials that have timed out by `at`.
    pub(super) fn expire_background_dials(&mut self, at: Time) -> Vec<Conn> {
        let mut expired = Vec::new();
        for known in &mut self.known {
            if let Some(dial) = known.background_dial.take_if(|dial| dial.deadline <= at) {
                expired.push(dial.conn);
            }
        }
        expired
    }

    /// How long the next attach at `addr` may take.
    pub(super) fn attach_timeout(&self, addr: &str) -> Duration {
        self.find(addr).map_or(self.timing.attach, |known| known.attach_timeout)
    }

    /// Doubles the attach timeout of an address, up to the dial timeout. A server is slow when
    /// thousands of clients attach at once, and each abandoned attach wastes more of its time.
    pub(super) fn on_attach_timeout(&mut self, addr: &str) {
        let max = self.timing.dial.max(self.timing.attach);
        if let Some(known) = self.find_mut(addr) {
            known.attach_timeout = (known.attach_timeout * 2).min(max);
        }
    }

    /// Records that a dial or an attach failed.
    pub(super) fn failed(&mut self, now: Time, addr: &str, rng: &mut Rng) {
        self.back_off(now, addr, rng);
        if let Some(known) = self.find_mut(addr) {
            known.unreliable_until = now + AVOID_DURATION;
        }
    }

    /// Moves an address to the end of the dialling order, and delays its next dial.
    fn back_off(&mut self, now: Time, addr: &str, rng: &mut Rng) {
        // `find_mut` would borrow all of `self`, whose other fields are needed below.
        let Some(known) = self.known.iter_mut().find(|known| known.addr == addr) else { return };
        // If the server was untrusted this time too, the caller marks it again afterwards.
        known.is_untrusted = false;
        self.failures += 1;
        known.failure_number = self.failures;

        // Wait for a random time between half of the backoff and all of it.
        let backoff = known.next_backoff;
        known.next_backoff = (backoff * 2).min(self.timing.backoff_max);
        let half_micros = u64::try_from(backoff.as_micros() / 2).unwrap_or(u64::MAX);
        let wait_micros = half_micros.saturating_add(rng.below(half_micros));
        let retry_at = now + Duration::from_micros(wait_micros);
        known.retry_at = retry_at;
        let name = known.name.clone();

        // The same server under another address fails in the same way.
        if let Some(name) = name {
            for alias in self.known.iter_mut().filter(|alias| alias.name.as_ref() == Some(&name)) {
                alias.retry_at = alias.retry_at.max(retry_at);
            }
        }
    }

    /// Records that the server at `addr` rejects writes. Returns the earliest time at which another
    /// server is worth trying, which may be in the past, or `None` if there is no other server.
    pub(super) fn refused(&mut self, now: Time, addr: &str) -> Option<Time> {
        let name = self.find(addr).and_then(|known| known.name.clone());

        let mut earliest: Option<Time> = None;
        for known in &mut self.known {
            let is_same_server = known.addr == addr || (name.is_some() && known.name == name);
            if is_same_server {
                known.read_only_until = now + AVOID_DURATION;
                continue;
            }

            let usable_at = known.free_at().max(known.read_only_until).max(known.unreliable_until);
            if earliest.is_none_or(|earliest| usable_at < earliest) {
                earliest = Some(usable_at);
            }
        }
        earliest
    }

    /// Records that a server outside this cluster answered at this address.
    pub(super) fn mark_untrusted(&mut self, addr: &str) {
        if let Some(known) = self.find_mut(addr) {
            known.is_untrusted = true;
        }
    }

    /// Whether servers outside this cluster answered at every known address.
    pub(super) fn all_untrusted(&self) -> bool {
        self.known.iter().all(|known| known.is_untrusted)
    }

    /// Records that the session at `addr` has ended, and backs that address off like a failed one.
    /// After a long session, all backoffs and attach timeouts start again from their initial
    /// values. After a short one they keep growing.
    pub(super) fn left(&mut self, now: Time, addr: &str, was_short_session: bool, rng: &mut Rng) {
        if !was_short_session {
            for known in &mut self.known {
                known.next_backoff = self.timing.backoff_min;
                known.attach_timeout = self.timing.attach;
            }
        }

        // A shared address may lead to another server next time, so its backoff stays short.
        for known in self.known.iter_mut().filter(|known| known.is_shared && known.addr == addr) {
            known.next_backoff = known.next_backoff.min(self.timing.backoff_min * 2);
        }
        self.back_off(now, addr, rng);
    }

    /// Gives `servers` a head start, by briefly delaying all others. A server that sends its
    /// clients away recommends where they should go.
    pub(super) fn prefer(&mut self, now: Time, servers: &[ServerAddr]) {
        if servers.is_empty() {
            return;
        }
        for known in &mut self.known {
            let is_recommended = servers.iter().any(|server| {
                server.addr == known.addr || Some(&server.name) == known.name.as_ref()
            });
            if !is_recommended {
                known.retry_at = known.retry_at.max(now + self.timing.backoff_min);
            }
        }
    }

    /// Records a successful attach at `addr`. The other arguments come from the server's `Welcome`:
    /// its own name, its list of servers, and the client's account.
    ///
    /// Addresses that are not in the list are kept as a fallback, such as those that the user gave.
    pub(super) fn welcome(
        &mut self,
        addr: &str,
        server_name: &ServerName,
        servers: &[ServerAddr],
        account: AccountId,
    ) {
        let attach_timeout = self.timing.attach;
        if let Some(known) = self.find_mut(addr) {
            if known.name.as_ref().is_some_and(|previous| previous != server_name) {
                known.is_shared = true;
            }
            known.name = Some(server_name.clone());
            known.retry_at = Time::default();
            known.attach_timeout = attach_timeout;
        }

        // New addresses get their real rank below.
        for server in servers {
            self.add(Some(&server.name), &server.addr, ORDINARY_RANK_MIN);
        }

        self.failures = 0;
        for known in &mut self.known {
            if known.is_named_in(servers) {
                known.is_remote = false;
            }
            known.failure_number = 0;

            if known.rank != PREFERRED_RANK {
                known.rank = rendezvous_rank(account, known).max(ORDINARY_RANK_MIN);
            }
        }
        self.sort();
    }
}

/// A server's rank for an account: 64 bits of a hash of both. All clients of an account compute the
/// same ranks, and each account gets different ones.
fn rendezvous_rank(account: AccountId, known: &KnownServer) -> u64 {
    let name = known.name.as_ref().map_or(known.addr.as_str(), ServerName::as_str);
    // A version 5 UUID is a SHA-1 hash of a namespace, here the account, and a name.
    let hash = Uuid::new_v5(&Uuid::from_bytes(account.to_bytes()), name.as_bytes());
    hash.as_u64_pair().0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(name: &str) -> ServerAddr {
        ServerAddr { name: ServerName::new(name).unwrap(), addr: format!("{name}:1") }
    }

    fn dialer(names: &[&str], roam: Roam) -> (Dialer, Rng) {
        let servers = names.iter().map(|name| server(name)).collect();
        let mut rng = Rng::new(1);
        let config = Config { servers, roam, ..Config::default() };
        (Dialer::new(&config, &mut rng), rng)
    }

    #[test]
    fn preferred_server_is_first_and_failed_server_last() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3"], Roam::First("s2:1".into()));
        let now = Time::from_micros(1_000_000);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"));
        dialer.failed(now, "s2:1", &mut rng);
        let next = dialer.next(now).unwrap();
        assert_ne!(next, "s2:1");
        for addr in ["s1:1", "s3:1"] {
            dialer.failed(now, addr, &mut rng);
        }
        assert_eq!(dialer.next(now), None);
        let wait = dialer.next_at().unwrap().since(now);
        assert!((50..=100).contains(&wait.as_millis()), "{wait:?}");
    }

    #[test]
    fn servers_rotate_when_attach_outlasts_backoff() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3", "s4"], Roam::Anywhere);
        let mut now = Time::from_micros(1_000_000);
        let mut dialled = Vec::new();
        for _ in 0..8 {
            let addr = dialer.next(now).unwrap();
            now = now + dialer.attach_timeout(&addr);
            dialer.failed(now, &addr, &mut rng);
            dialled.push(addr);
        }
        let (first_round, second_round) = dialled.split_at(4);
        let distinct: std::collections::BTreeSet<_> = first_round.iter().collect();
        assert_eq!(distinct.len(), 4, "{dialled:?}");
        assert_eq!(first_round, second_round);
    }

    #[test]
    fn redials_are_jittered() {
        let now = Time::from_micros(1_000_000);
        let retry_at = |seed| {
            let (mut dialer, _) = dialer(&["s1"], Roam::Anywhere);
            dialer.failed(now, "s1:1", &mut Rng::new(seed));
            dialer.next_at().unwrap()
        };
        let moments: std::collections::BTreeSet<Time> = (0..2000).map(retry_at).collect();
        let spread = moments.last().unwrap().since(*moments.first().unwrap());
        assert!(moments.len() > 1900, "{} moments", moments.len());
        assert!(spread >= Duration::from_millis(45), "all within {spread:?}");
    }

    #[test]
    fn server_that_rejects_writes_is_deprioritized() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let second = Duration::from_secs(1);
        let now = Time::from_micros(20_000_000);
        assert_eq!(
            dialer.refused(now, "s1:1"),
            Some(Time::default()),
            "s2 and s3 can be tried at once"
        );
        let next = dialer.next(now).unwrap();
        assert_ne!(next, "s1:1");
        assert_eq!(
            dialer.next(now + AVOID_DURATION).as_deref(),
            Some("s1:1"),
            "s1 is no longer avoided"
        );
        assert_eq!(
            dialer.refused(now, &next),
            Some(Time::default()),
            "the third server can be tried at once"
        );
        let third = dialer.next(now).unwrap();
        assert!(third != next && third != "s1:1", "{third}");
        // The third server is unreachable, which is no reason to leave one that still delivers
        // messages.
        dialer.failed(now + second, &third, &mut rng);
        assert_eq!(
            dialer.refused(now + second, &next),
            Some(now + AVOID_DURATION),
            "s1 is the next server worth trying"
        );
        // A server that the client merely left is a candidate as soon as its backoff ends.
        let (mut dialer, mut rng) = self::dialer(&["s1", "s2"], Roam::Anywhere);
        dialer.left(now, "s1:1", false, &mut rng);
        let usable_at = dialer.refused(now, "s2:1").unwrap();
        assert!(usable_at <= now + dialer.timing.backoff_min, "{usable_at:?}");
    }

    #[test]
    fn server_has_at_most_one_dial() {
        let (mut dialer, _) = dialer(&["s1", "s2"], Roam::First("s1:1".into()));
        let second = Duration::from_secs(1);
        let now = Time::from_micros(1_000_000);
        dialer.move_to_background("s1:1", Conn(1), now + second * 3);
        dialer.move_to_background("s2:1", Conn(2), now + second * 2);
        assert_eq!((dialer.next(now), dialer.next_at()), (None, Some(now + second * 2)));
        assert_eq!(dialer.expire_background_dials(now + second * 2), [Conn(2)]);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"));
        assert_eq!(
            (dialer.take_background_dial(Conn(2)), dialer.take_background_dial(Conn(1))),
            (None, Some("s1:1".into()))
        );
        assert_eq!(dialer.next(now).as_deref(), Some("s1:1"));
    }

    #[test]
    fn attach_resets_failures() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let mut now = Time::from_micros(1_000_000);
        dialer.failed(now, "s1:1", &mut rng);
        now = now + dialer.timing.backoff_max;
        assert_ne!(
            dialer.next(now).as_deref(),
            Some("s1:1"),
            "s1's backoff is over, but it still comes last"
        );
        dialer.welcome("s2:1", &ServerName::new("s2").unwrap(), &[], AccountId::new(1));
        assert_eq!(dialer.next(now).as_deref(), Some("s1:1"));
        dialer.failed(now, "s1:1", &mut rng);
        assert_eq!(dialer.failures, 1);
    }

    #[test]
    fn back_off_doubles_up_to_its_bound() {
        let (mut dialer, mut rng) = dialer(&["s1"], Roam::Anywhere);
        let mut now = Time::default();
        let mut last_wait = Duration::ZERO;
        for _ in 0..10 {
            dialer.failed(now, "s1:1", &mut rng);
            last_wait = dialer.next_at().unwrap().since(now);
            now = now + last_wait;
        }
        assert!((2500..=5000).contains(&last_wait.as_millis()), "{last_wait:?}");
    }

    #[test]
    fn attach_timeout_grows_after_timeout() {
        let (mut dialer, _) = dialer(&["s1", "s2"], Roam::Anywhere);
        let mut waits = Vec::new();
        for _ in 0..4 {
            waits.push(dialer.attach_timeout("s1:1").as_millis());
            dialer.on_attach_timeout("s1:1");
        }
        assert_eq!(waits, [2500, 5000, 10_000, 10_000]);
        let initial_timeout = Duration::from_millis(2500);
        assert_eq!(
            dialer.attach_timeout("s2:1"),
            initial_timeout,
            "other servers keep their timeout"
        );
        dialer.welcome("s1:1", &ServerName::new("s1").unwrap(), &[], AccountId::new(1));
        assert_eq!(dialer.attach_timeout("s1:1"), initial_timeout);
    }

    #[test]
    fn roam_only_dials_one_server() {
        let (mut dialer, _) = dialer(&["s1", "s2"], Roam::Only("s2:1".into()));
        let list = [server("s1"), server("s2"), server("s3")];
        dialer.welcome("s2:1", &ServerName::new("s2").unwrap(), &list, AccountId::new(1));
        let now = Time::from_micros(1);
        assert_eq!(dialer.known.len(), 1);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"));
    }

    #[test]
    fn accounts_spread_over_the_servers() {
        let mut accounts_per_server = std::collections::BTreeMap::new();
        for account in 0..300 {
            let (mut dialer, _) = dialer(&["s1", "s2", "s3"], Roam::Anywhere);
            dialer.welcome("s1:1", &ServerName::new("s1").unwrap(), &[], AccountId::new(account));
            *accounts_per_server.entry(dialer.next(Time::from_micros(1)).unwrap()).or_insert(0) +=
                1;
        }
        assert!(
            accounts_per_server.len() == 3 && accounts_per_server.values().all(|n| *n > 60),
            "{accounts_per_server:?}"
        );
    }

    #[test]
    fn long_session_resets_backoff() {
        let waits_ms = |was_short_session: bool| {
            let (mut dialer, mut rng) = dialer(&["s1", "s2"], Roam::Anywhere);
            for _ in 0..4 {
                dialer.failed(Time::default(), "s1:1", &mut rng);
                dialer.failed(Time::default(), "s2:1", &mut rng);
            }
            dialer.left(Time::default(), "s1:1", was_short_session, &mut rng);
            dialer.failed(Time::default(), "s2:1", &mut rng);
            let waits = dialer.known.iter().map(|known| known.retry_at.as_micros() / 1000);
            waits.collect::<Vec<_>>()
        };
        assert!(waits_ms(false).iter().all(|ms| (50..=100).contains(ms)));
        assert!(waits_ms(true).iter().all(|ms| (800..=1600).contains(ms)));
    }

    #[test]
    fn peers_of_stopping_server_come_first() {
        let (mut dialer, _) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let now = Time::from_micros(5);
        let same_name =
            ServerAddr { name: ServerName::new("s3").unwrap(), addr: "elsewhere:1".into() };
        dialer.prefer(now, &[same_name]);
        assert_eq!(dialer.next(now).as_deref(), Some("s3:1"), "s3 is recognised by its name");
        assert_eq!(dialer.next(now + dialer.timing.backoff_min).as_deref(), Some("s1:1"));
        let same_addr = ServerAddr { name: ServerName::new("x").unwrap(), addr: "s2:1".into() };
        let (mut dialer, _) = self::dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        dialer.prefer(now, &[same_addr]);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"), "s2 is recognised by its address");
        dialer.prefer(now, &[]);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"));
    }

    #[test]
    fn lists_servers_with_known_names() {
        let (mut dialer, _) = dialer(&["s2", "s1"], Roam::First("gate:1".into()));
        assert_eq!(dialer.named_servers(), [server("s1"), server("s2")]);
        dialer.welcome(
            "gate:1",
            &ServerName::new("s3").unwrap(),
            &[server("s4")],
            AccountId::new(1),
        );
        let gate = ServerAddr { name: ServerName::new("s3").unwrap(), addr: "gate:1".into() };
        assert_eq!(dialer.named_servers(), [server("s1"), server("s2"), gate, server("s4")]);
    }

    #[test]
    fn a_server_with_two_addresses_is_one_server() {
        let (mut dialer, mut rng) = dialer(&["s1"], Roam::First("gate:1".into()));
        dialer.welcome("gate:1", &ServerName::new("s1").unwrap(), &[], AccountId::new(1));
        let now = Time::from_micros(1_000_000);
        assert_eq!(dialer.refused(now, "gate:1"), None, "there is no other server to try");
        dialer.failed(now, "gate:1", &mut rng);
        assert_eq!(dialer.next(now), None, "both addresses are backing off");
    }

    #[test]
    fn time_that_a_connection_has_waited_is_not_part_of_its_dial() {
        let config = Config { servers: vec![server("s1")], ..Config::default() };
        let mut dialer = Dialer::new(&config, &mut Rng::new(1));
        let second = |n: u64| Time::from_micros(n * 1_000_000);

        dialer.started(second(1), "s1:1");
        dialer.move_to_background("s1:1", Conn(1), second(11));
        dialer.mark_waiting(second(2), Conn(1));
        assert_eq!(dialer.dial_time(second(5), "s1:1"), Duration::from_secs(1));

        dialer.started(second(6), "s1:1");
        assert_eq!(dialer.dial_time(second(9), "s1:1"), Duration::from_secs(3));
    }

    #[test]
    fn shared_name_is_dialled_promptly_after_many_short_sessions() {
        let mut rng = Rng::new(1);
        let now = Time::default();
        let mut dialer =
            Dialer::new(&Config { seeds: vec!["all:1".into()], ..Config::default() }, &mut rng);
        for n in 1..10 {
            dialer.welcome("all:1", &crate::kit::nth_name(n), &[], AccountId::new(1));
            dialer.left(now, "all:1", true, &mut rng);
            assert!(dialer.next_at() <= Some(now + Duration::from_millis(200)));
        }
    }
}

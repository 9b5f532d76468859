//! Chooses which server to dial next, and when.
//!
//! Unless the user prefers a server, the list is ordered by a rendezvous hash of the account. This
//! spreads the clients of a dead server across all others and keeps one account's sessions on one
//! server. A failed server backs off exponentially while the others are dialled immediately. It
//! also sorts after all servers that have not failed since, even when its backoff is over.
//! Otherwise two servers that reject the client slowly would be tried in turn forever.
//!
//! A silent server may be dead or partitioned, but it may also be distant or busy with thousands of
//! dials. Its dial therefore continues in the *background* when the next server is dialled a second
//! later, and the client attaches to whichever answers first. Each silent server costs one second,
//! however long it stays silent, and a handshake gets the time that it needs. There is at most one
//! dial per server.

use std::time::Duration;

use uuid::Uuid;

use crate::types::id::{AccountId, ServerName};
use crate::types::rng::Rng;
use crate::types::time::Time;
use crate::wire::session::ServerAddr;

use super::config::{Config, Roam, Timing};
use super::io::Conn;

/// How long a server that rejected a write is expected to reject others, and how long a server that
/// could not be attached to is not worth leaving another server for.
const AVOID_DURATION: Duration = Duration::from_secs(10);
/// The maximum number of servers that a client remembers. A longer list is truncated.
const KNOWN_MAX: usize = 256;
/// The maximum number of addresses that are tried at once in the search for a majority.
const CANDIDATES_MAX: usize = 16;
/// How long a dial or a request may take on a slow link.
pub(super) const PROGRESS_LIMIT: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, PartialEq, Eq)]
struct KnownServer {
    name: Option<ServerName>,
    addr: String,
    /// The server is not dialled before this time.
    retry_at: Time,
    /// The background dial to this server, and its deadline.
    background_dial: Option<(Conn, Time)>,
    /// The back-off of the next failure.
    step: Duration,
    /// The attach timeout.
    attach: Duration,
    /// Whether the last dial reached a server outside this cluster.
    untrusted: bool,
    /// The sequence number of its last failure since the client last attached, or 0 if it has not
    /// failed.
    failure: u64,
    /// Until when it is expected to reject writes.
    read_only_until: Time,
    /// Until when the client will not leave another server for this one.
    unreliable_until: Time,
    /// Whether the address has led to different servers.
    is_shared: bool,
    /// Whether it is at another site than the last server.
    is_remote: bool,
    /// When it was last dialled.
    dialled_at: Time,
    /// When that dial connected, if it then had to wait for another attach.
    connected_at: Option<Time>,
    /// The list's order: lower is dialled first. Only the server that the user prefers has rank 0.
    rank: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Dialer {
    known: Vec<KnownServer>,
    /// The number of failures since the client last attached.
    failures: u64,
    roam: Roam,
    timing: Timing,
}

impl KnownServer {
    /// When it may be dialled.
    fn free_at(&self) -> Time {
        self.background_dial.map_or(self.retry_at, |(_, until)| until.max(self.retry_at))
    }

    fn has_background_dial(&self, conn: Conn) -> bool {
        self.background_dial.is_some_and(|(dial, _)| dial == conn)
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
            dialer.add(None, addr, 0);
        }

        // The order is random until the account is known. `| 1` leaves rank 0 to a preferred
        // server.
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
            step: self.timing.backoff_min,
            attach: self.timing.attach,
            untrusted: false,
            is_shared: false,
            is_remote: false,
            dialled_at: Time::default(),
            connected_at: None,
            failure: 0,
            read_only_until: Time::default(),
            unreliable_until: Time::default(),
            rank,
        });
    }

    fn sort(&mut self) {
        self.known.sort_by(|a, b| (a.rank, &a.addr).cmp(&(b.rank, &b.addr)));
    }

    /// Servers of this site whose names are known.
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

    /// Returns the first server that is not backing off, accepts writes and has not failed. If all
    /// have failed, returns the one that failed longest ago.
    pub(super) fn next(&self, now: Time) -> Option<String> {
        let ready = self.known.iter().filter(|known| known.free_at() <= now);
        let best = ready.min_by_key(|known| {
            let rejects_writes = known.read_only_until > now;
            (rejects_writes, known.failure, known.is_remote)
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

    /// How long the last dial to a server has taken.
    pub(super) fn dial_time(&self, now: Time, addr: &str) -> Duration {
        let Some(known) = self.find(addr) else { return Duration::ZERO };
        known.connected_at.unwrap_or(now).since(known.dialled_at)
    }

    /// Moves the deadline of a background dial.
    pub(super) fn extend(&mut self, conn: Conn, until: Time) {
        for known in &mut self.known {
            if known.has_background_dial(conn) {
                known.background_dial = Some((conn, until));
            }
        }
    }

    /// Adds the servers of other sites, which are dialled after those of this one.
    pub(super) fn set_remote(&mut self, servers: &[ServerAddr]) {
        for server in servers {
            self.add(Some(&server.name), &server.addr, u64::MAX);
        }
        for known in &mut self.known {
            known.is_remote = known.is_named_in(servers);
        }
    }

    /// The addresses that may lead to another site than that of `current`.
    pub(super) fn remote_addresses(&self, current: &str) -> Vec<String> {
        let has_remote = self.known.iter().any(|known| known.is_remote);
        self.known
            .iter()
            .filter(|known| {
                known.addr != current && (known.is_remote || known.name.is_none() || !has_remote)
            })
            .map(|known| known.addr.clone())
            .collect()
    }

    /// The addresses that may lead to one of these servers. That includes an address that several
    /// servers share, even if it has led to the `current` server.
    pub(super) fn addresses_of(&self, servers: &[ServerName], current: &str) -> Vec<String> {
        if servers.is_empty() {
            return Vec::new();
        }

        let candidates = self.known.iter().filter(|known| match &known.name {
            _ if known.is_shared => true,
            Some(name) => servers.contains(name),
            None => known.addr != current,
        });
        candidates.take(CANDIDATES_MAX).map(|known| known.addr.clone()).collect()
    }

    /// Continues a dial in the background while other servers are tried.
    pub(super) fn move_to_background(&mut self, addr: &str, conn: Conn, until: Time) {
        if let Some(known) = self.find_mut(addr) {
            known.background_dial = Some((conn, until));
            known.connected_at = None;
        }
    }

    /// Records that a background dial has connected and must wait.
    pub(super) fn has_connected(&mut self, now: Time, conn: Conn) {
        if let Some(known) = self.known.iter_mut().find(|known| known.has_background_dial(conn)) {
            known.connected_at = Some(now);
        }
    }

    /// Returns a background connection that is waiting to be used.
    pub(super) fn connected(&self) -> Option<Conn> {
        let mut connected = self.known.iter().filter(|known| known.connected_at.is_some());
        let (conn, _) = connected.find_map(|known| known.background_dial)?;
        Some(conn)
    }

    /// Removes a finished background dial and returns its address.
    pub(super) fn take(&mut self, conn: Conn) -> Option<String> {
        let known = self.known.iter_mut().find(|known| known.has_background_dial(conn))?;
        known.background_dial = None;
        Some(known.addr.clone())
    }

    /// Removes and returns the background dials that have timed out by `at`.
    pub(super) fn expire_background_dials(&mut self, at: Time) -> Vec<Conn> {
        let mut expired = Vec::new();
        for known in &mut self.known {
            if let Some((conn, _)) = known.background_dial.take_if(|(_, until)| *until <= at) {
                expired.push(conn);
            }
        }
        expired
    }

    /// The attach timeout for a server. It doubles after each timeout, up to the dial timeout,
    /// because a server is slow when thousands attach at once and an abandoned attach is wasted
    /// work.
    pub(super) fn attach_timeout(&self, addr: &str) -> Duration {
        self.find(addr).map_or(self.timing.attach, |known| known.attach)
    }

    /// Records that an attach timed out.
    pub(super) fn on_attach_timeout(&mut self, addr: &str) {
        let max = self.timing.dial.max(self.timing.attach);
        if let Some(known) = self.find_mut(addr) {
            known.attach = (known.attach * 2).min(max);
        }
    }

    /// Records that a dial or an attach failed.
    pub(super) fn failed(&mut self, now: Time, addr: &str, rng: &mut Rng) {
        self.back_off(now, addr, rng);
        if let Some(known) = self.find_mut(addr) {
            known.unreliable_until = now + AVOID_DURATION;
        }
    }

    /// Moves a server to the end of the dialling order, and delays its next dial.
    fn back_off(&mut self, now: Time, addr: &str, rng: &mut Rng) {
        let Some(known) = self.known.iter_mut().find(|known| known.addr == addr) else { return };
        known.untrusted = false;
        self.failures += 1;
        known.failure = self.failures;

        // Wait for a random time between half a step and a whole one.
        let step = known.step;
        known.step = (step * 2).min(self.timing.backoff_max);
        let half = u64::try_from(step.as_micros() / 2).unwrap_or(u64::MAX);
        let retry_at = now + Duration::from_micros(half.saturating_add(rng.below(half)));
        known.retry_at = retry_at;
        let name = known.name.clone();

        // The same server under another address fails in the same way.
        if let Some(name) = name {
            for twin in self.known.iter_mut().filter(|twin| twin.name.as_ref() == Some(&name)) {
                twin.retry_at = twin.retry_at.max(retry_at);
            }
        }
    }

    /// Records that this server rejects writes. Returns when another server can be tried, if there
    /// is one.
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
            known.untrusted = true;
        }
    }

    /// Whether servers outside this cluster answered at every known address.
    pub(super) fn all_untrusted(&self) -> bool {
        self.known.iter().all(|known| known.untrusted)
    }

    /// Records that the attached server was lost or left. After a short session its backoff keeps
    /// growing. After a long one all backoffs are reset.
    pub(super) fn left(&mut self, now: Time, addr: &str, short: bool, rng: &mut Rng) {
        if !short {
            for known in &mut self.known {
                known.step = self.timing.backoff_min;
                known.attach = self.timing.attach;
            }
        }

        // A shared address may lead to another server next time, so its backoff stays short.
        for known in self.known.iter_mut().filter(|known| known.is_shared && known.addr == addr) {
            known.step = known.step.min(self.timing.backoff_min * 2);
        }
        self.back_off(now, addr, rng);
    }

    /// Prefers the servers that a stopping server reports being linked to.
    pub(super) fn prefer(&mut self, now: Time, servers: &[ServerAddr]) {
        if servers.is_empty() {
            return;
        }
        for known in &mut self.known {
            let linked = servers.iter().any(|server| {
                server.addr == known.addr || Some(&server.name) == known.name.as_ref()
            });
            if !linked {
                known.retry_at = known.retry_at.max(now + self.timing.backoff_min);
            }
        }
    }

    /// Applies the server list of a `Welcome`: adds new servers and new addresses, and keeps
    /// user-supplied addresses as a fallback.
    pub(super) fn welcome(
        &mut self,
        addr: &str,
        server: &ServerName,
        servers: &[ServerAddr],
        account: AccountId,
    ) {
        let attach_timeout = self.timing.attach;
        if let Some(known) = self.find_mut(addr) {
            if known.name.as_ref().is_some_and(|previous| previous != server) {
                known.is_shared = true;
            }
            known.name = Some(server.clone());
            known.retry_at = Time::default();
            known.attach = attach_timeout;
        }

        for server in servers {
            self.add(Some(&server.name), &server.addr, 1);
        }

        self.failures = 0;
        for known in &mut self.known {
            if known.is_named_in(servers) {
                known.is_remote = false;
            }
            known.failure = 0;

            // The server that the user prefers keeps rank 0, and no other server gets it.
            if known.rank != 0 {
                known.rank = rendezvous(account, known).max(1);
            }
        }
        self.sort();
    }
}

/// The weight of a server for an account: the same at every client, different for every account.
fn rendezvous(account: AccountId, known: &KnownServer) -> u64 {
    let name = known.name.as_ref().map_or(known.addr.as_str(), ServerName::as_str);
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
        let (first, second) = dialled.split_at(4);
        let all: std::collections::BTreeSet<_> = first.iter().collect();
        assert_eq!(all.len(), 4, "{dialled:?}");
        assert_eq!(first, second);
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
        let over = moments.last().unwrap().since(*moments.first().unwrap());
        assert!(moments.len() > 1900, "{} moments", moments.len());
        assert!(over >= Duration::from_millis(45), "all within {over:?}");
    }

    #[test]
    fn server_that_rejects_writes_is_deprioritized() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let second = Duration::from_secs(1);
        let now = Time::from_micros(20_000_000);
        assert_eq!(dialer.refused(now, "s1:1"), Some(Time::default()), "both others may");
        let next = dialer.next(now).unwrap();
        assert_ne!(next, "s1:1");
        assert_eq!(dialer.next(now + AVOID_DURATION).as_deref(), Some("s1:1"), "it may again");
        assert_eq!(dialer.refused(now, &next), Some(Time::default()), "the third one");
        let third = dialer.next(now).unwrap();
        assert!(third != next && third != "s1:1", "{third}");
        // The third server is unreachable, which is no reason to leave one that still delivers
        // messages.
        dialer.failed(now + second, &third, &mut rng);
        assert_eq!(
            dialer.refused(now + second, &next),
            Some(now + AVOID_DURATION),
            "the first again"
        );
        // A server that the client merely left is a candidate as soon as its backoff ends.
        let (mut dialer, mut rng) = self::dialer(&["s1", "s2"], Roam::Anywhere);
        dialer.left(now, "s1:1", false, &mut rng);
        let again = dialer.refused(now, "s2:1").unwrap();
        assert!(again <= now + dialer.timing.backoff_min, "{again:?}");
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
        assert_eq!((dialer.take(Conn(2)), dialer.take(Conn(1))), (None, Some("s1:1".into())));
        assert_eq!(dialer.next(now).as_deref(), Some("s1:1"));
    }

    #[test]
    fn attach_resets_failures() {
        let (mut dialer, mut rng) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let mut now = Time::from_micros(1_000_000);
        dialer.failed(now, "s1:1", &mut rng);
        now = now + dialer.timing.backoff_max;
        assert_ne!(dialer.next(now).as_deref(), Some("s1:1"), "it waits no more, and has failed");
        dialer.welcome("s2:1", &ServerName::new("s2").unwrap(), &[], AccountId::new(1));
        assert_eq!(dialer.next(now).as_deref(), Some("s1:1"));
        dialer.failed(now, "s1:1", &mut rng);
        assert_eq!(dialer.failures, 1);
    }

    #[test]
    fn back_off_doubles_up_to_its_bound() {
        let (mut dialer, mut rng) = dialer(&["s1"], Roam::Anywhere);
        let mut now = Time::default();
        let mut last = Duration::ZERO;
        for _ in 0..10 {
            dialer.failed(now, "s1:1", &mut rng);
            last = dialer.next_at().unwrap().since(now);
            now = now + last;
        }
        assert!((2500..=5000).contains(&last.as_millis()), "{last:?}");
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
        let least = Duration::from_millis(2500);
        assert_eq!(dialer.attach_timeout("s2:1"), least, "the others are as quick as before");
        dialer.welcome("s1:1", &ServerName::new("s1").unwrap(), &[], AccountId::new(1));
        assert_eq!(dialer.attach_timeout("s1:1"), least);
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
        let mut first = std::collections::BTreeMap::new();
        for account in 0..300 {
            let (mut dialer, _) = dialer(&["s1", "s2", "s3"], Roam::Anywhere);
            dialer.welcome("s1:1", &ServerName::new("s1").unwrap(), &[], AccountId::new(account));
            *first.entry(dialer.next(Time::from_micros(1)).unwrap()).or_insert(0) += 1;
        }
        assert!(first.len() == 3 && first.values().all(|n| *n > 60), "{first:?}");
    }

    #[test]
    fn long_session_resets_backoff() {
        let back_off = |short: bool| {
            let (mut dialer, mut rng) = dialer(&["s1", "s2"], Roam::Anywhere);
            for _ in 0..4 {
                dialer.failed(Time::default(), "s1:1", &mut rng);
                dialer.failed(Time::default(), "s2:1", &mut rng);
            }
            dialer.left(Time::default(), "s1:1", short, &mut rng);
            dialer.failed(Time::default(), "s2:1", &mut rng);
            let waits = dialer.known.iter().map(|known| known.retry_at.as_micros() / 1000);
            waits.collect::<Vec<_>>()
        };
        assert!(back_off(false).iter().all(|ms| (50..=100).contains(ms)));
        assert!(back_off(true).iter().all(|ms| (800..=1600).contains(ms)));
    }

    #[test]
    fn peers_of_stopping_server_come_first() {
        let (mut dialer, _) = dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        let now = Time::from_micros(5);
        let moved = ServerAddr { name: ServerName::new("s3").unwrap(), addr: "elsewhere:1".into() };
        dialer.prefer(now, &[moved]);
        assert_eq!(dialer.next(now).as_deref(), Some("s3:1"), "by its name");
        assert_eq!(dialer.next(now + dialer.timing.backoff_min).as_deref(), Some("s1:1"));
        let same = ServerAddr { name: ServerName::new("x").unwrap(), addr: "s2:1".into() };
        let (mut dialer, _) = self::dialer(&["s1", "s2", "s3"], Roam::First("s1:1".into()));
        dialer.prefer(now, &[same]);
        assert_eq!(dialer.next(now).as_deref(), Some("s2:1"), "by its address");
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
        assert_eq!(dialer.refused(now, "gate:1"), None, "no other one may take it");
        dialer.failed(now, "gate:1", &mut rng);
        assert_eq!(dialer.next(now), None, "it fails under both");
    }

    #[test]
    fn time_that_a_connection_has_waited_is_not_part_of_its_dial() {
        let config = Config { servers: vec![server("s1")], ..Config::default() };
        let mut dialer = Dialer::new(&config, &mut Rng::new(1));
        let second = |n: u64| Time::from_micros(n * 1_000_000);

        dialer.started(second(1), "s1:1");
        dialer.move_to_background("s1:1", Conn(1), second(11));
        dialer.has_connected(second(2), Conn(1));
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

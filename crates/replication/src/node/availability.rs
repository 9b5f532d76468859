//! Decides whether this server is fit to serve clients. A server can answer every ping and still be
//! of no use to them, in two ways:
//!
//! - It makes no progress although its peers do. It then *withdraws*, and its clients must use
//!   another server. If it is alone at its site, it does so only while its disk hangs.
//! - It is *cut off*: it is not part of a working majority. It keeps serving, because it may be the
//!   only server that its users can reach, and its clients look for a better one.
//!
//! Progress is measured as the *delay*: how long a write has waited for the disk, or how long an
//! event that a peer holds has been missing from the disk. The servers of a site (one location)
//! send each other their delay in a [`ProgressReport`], so that each can distinguish its own fault
//! from a common one. In this file, *peers* are the other servers of this site.
//!
//! `Node::check_availability` takes the measurements and makes both decisions, up to four times a
//! second. The chat layer asks for the results, sends the reports, and moves the clients.
//! [`RecentFaults`] sums up the last minute for monitoring, including peers that are *flapping*:
//! they keep falling silent and coming back.
//!
//! `docs/internals/decisions/0040-half-dead-servers.md` gives the reasons for the rules.

mod delay;
mod last_minute;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Origin, ServerName};
use chatty_protocol::types::server::ServerState;
use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;
use serde::{Deserialize, Serialize};

use super::Node;
use super::startup::START_WAIT;
use super::write::Unwritable;
use crate::io::Severity;
use delay::DelayMeter;
use last_minute::LastMinute;

/// The interval between measurements, and so their precision.
const CHECK_PERIOD: Duration = Duration::from_millis(250);

/// From this delay on, the peers test their disks for comparison, and a withdrawn server may have
/// to stay withdrawn.
const DELAY_NOTABLE: Duration = Duration::from_secs(1);
/// From this delay on, a server is too slow for its users. It withdraws if its peers do better.
const DELAY_MAX: Duration = Duration::from_secs(3);
/// A server whose current write has taken this long is *stuck*. It doesn't count towards a working
/// majority.
#[doc(hidden)]
pub const STUCK_AFTER: Duration = Duration::from_secs(6);
/// A server without a ready peer at its site withdraws once its current write has taken this long.
/// Other sites report no delays to compare with, and its users may not reach them, so a disk that is
/// merely slow is not enough.
const HUNG_AFTER: Duration = Duration::from_secs(30);
/// How many times shorter the peers' delay must be for a withdrawal. If all disks are equally slow,
/// a server's delay can be twice that of its peers, because an event may just miss one of its
/// writes.
const WITHDRAW_RATIO: u32 = 4;
/// How many times shorter a peer's delay must be for a withdrawn server to stay withdrawn.
const STAY_RATIO: u32 = 2;
/// The interval between writes that only test the disk.
const TEST_WRITE_PERIOD: Duration = Duration::from_secs(1);
/// How long a server reports that it is *overloaded* after it has made a client wait before sending
/// more messages.
const OVERLOAD_MEMORY: Duration = Duration::from_secs(5);

/// How long the majority must be gone before this server counts as cut off. This adds to the two
/// seconds that it takes to notice a silent link.
const CUT_OFF_AFTER: Duration = Duration::from_secs(2);
/// How long the majority must be back before the server is no longer cut off. A flapping server
/// thus stays cut off.
const REJOIN_AFTER: Duration = Duration::from_secs(3);
/// How long a server is *unsteady* after it was withdrawn or cut off. Meanwhile its peers don't
/// rebalance their clients.
const UNSTEADY_FOR: Duration = Duration::from_mins(5);

/// For how many seconds of the last minute a server must have been slow or silent before that is a
/// problem.
const PROBLEM_SECONDS: usize = 10;

/// What a server reports to the others of its site about itself. Servers before 0.6.0 send none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ProgressReport {
    /// The server's longest delay of the last ten seconds, rounded down so that the report rarely
    /// changes.
    delay: Duration,
    /// Whether it accepts clients.
    is_ready: bool,
    /// Whether its current write has taken [`STUCK_AFTER`].
    is_stuck: bool,
    /// Whether it has made a sending client wait within [`OVERLOAD_MEMORY`].
    is_overloaded: bool,
    /// Whether it is not part of a working majority.
    is_cut_off: bool,
    /// Whether it has neither been withdrawn nor lost its majority within [`UNSTEADY_FOR`].
    is_steady: bool,
    /// Whether it accepts writes, or only makes them wait.
    can_write: bool,
}

impl ProgressReport {
    /// Whether the server accepts writes. Only this part of a report concerns other sites.
    pub const fn can_write(&self) -> bool {
        self.can_write
    }
}

/// What this server knows about another server of this site. The record outlasts the link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LocalPeer {
    /// The ID of the peer's current or last run, which shows whether it has restarted.
    origin: Origin,
    /// The link to the peer, or `None` while the peer doesn't answer pings.
    answering_link: Option<LinkId>,
    /// The peer's last report since its link came up.
    report: Option<ProgressReport>,
    /// For each second of the last minute, whether the peer failed to answer.
    silence: LastMinute<bool>,
}

impl LocalPeer {
    /// The peer's report, if the peer answers and accepts clients.
    fn ready_report(&self) -> Option<ProgressReport> {
        self.report.filter(|report| self.answering_link.is_some() && report.is_ready)
    }

    /// Whether the peer answers, and has not reported that it is stuck.
    fn is_working(&self) -> bool {
        self.answering_link.is_some() && self.report.is_none_or(|report| !report.is_stuck)
    }
}

/// Whether contact was lost repeatedly, and for long enough to be a problem.
fn is_flapping(silence: &LastMinute<bool>) -> bool {
    silence.periods_reaching(true) > 1 && silence.seconds_reaching(true) >= PROBLEM_SECONDS
}

/// This server's measurements of itself and its peers, and what it has concluded from them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Availability {
    /// The earliest time of the next check.
    check_at: Time,
    delay: DelayMeter,
    peers: BTreeMap<ServerName, LocalPeer>,
    /// The links, to any site, whose servers have reported that they refuse writes.
    unwritable_links: BTreeSet<LinkId>,
    /// For each second of the last minute, whether too few peers answered for a majority.
    isolation: LastMinute<bool>,
    /// The earliest time of the next write that only tests the disk.
    test_write_at: Time,
    /// Until when this server reports that it is overloaded.
    overloaded_until: Time,
    is_withdrawn: bool,
    is_cut_off: bool,
    /// Since when the checks have contradicted `is_cut_off`, or `None` if the last check agreed
    /// with it.
    changing_since: Option<Time>,
    /// Whether this run has had a majority. Starting before the other servers is not a fault.
    has_had_majority: bool,
    /// Until when this server reports that it is unsteady.
    unsteady_until: Time,
    /// This server's own report, as of the last check.
    report: Option<ProgressReport>,
    /// Whether a link was lost since the last check, so that another check is needed.
    has_lost_link: bool,
}

impl Availability {
    pub(super) fn new(now: Time) -> Self {
        // A new run gets `START_WAIT` to open its links before the first check.
        Self { check_at: now + START_WAIT, ..Self::default() }
    }

    /// The reports of the peers that answer and accept clients.
    fn ready_reports(&self) -> impl Iterator<Item = ProgressReport> {
        self.peers.values().filter_map(LocalPeer::ready_report)
    }

    /// Whether a peer answers, and has reported that it is cut off.
    fn is_peer_cut_off(&self, name: &ServerName) -> bool {
        let Some(peer) = self.peers.get(name) else { return false };
        peer.answering_link.is_some() && peer.report.is_some_and(|report| report.is_cut_off)
    }
}

/// What has gone wrong in the last minute, although it may not be wrong at this moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecentFaults {
    /// Whether the server has sent its clients away, because it makes no progress.
    pub is_withdrawn: bool,
    /// Whether messages have often taken seconds to reach this server's disk.
    pub is_slow: bool,
    /// The peers that keep falling silent without having restarted. If `is_often_cut_off` is set,
    /// the fault may be this server's instead of theirs.
    pub flapping_peers: Vec<ServerName>,
    /// Whether this server keeps losing its majority.
    pub is_often_cut_off: bool,
}

impl Node {
    /// The state that clients, peers and operators see. A withdrawn server appears to be catching
    /// up. [`Self::state`] ignores a withdrawal, because that must not stop the server's own
    /// background work.
    #[doc(hidden)]
    pub fn reported_state(&self) -> ServerState {
        match self.state() {
            ServerState::Stopping => ServerState::Stopping,
            _ if self.is_withdrawn() => ServerState::CatchingUp,
            state => state,
        }
    }

    /// Whether this server sends its clients away, because it is much slower than its peers.
    #[doc(hidden)]
    pub const fn is_withdrawn(&self) -> bool {
        self.availability.is_withdrawn
    }

    /// Whether this server has had no working majority for some seconds.
    #[doc(hidden)]
    pub const fn is_cut_off(&self) -> bool {
        self.availability.is_cut_off
    }

    /// Whether this server is ready and part of a working majority. The clients of a cut-off server
    /// ask this before they move here.
    #[doc(hidden)]
    pub fn confirms_majority(&self) -> bool {
        // If all disks are very slow, each server is stuck and thus cut off now and then. Moving to
        // a server that was just as slow would gain nothing.
        let was_very_slow = self.availability.delay.recent() >= STUCK_AFTER;

        self.reported_state() == ServerState::Ready
            && !self.is_cut_off()
            && self.has_working_majority()
            && !was_very_slow
    }

    /// Whether this server's current write is taking long, but no ready peer is much quicker. A
    /// client would then gain nothing by moving. Without a ready peer, the result is `false`.
    #[doc(hidden)]
    pub fn is_slow_like_its_peers(&self) -> bool {
        let disk_wait = self.availability.delay.disk_wait;
        let quickest = self.availability.ready_reports().map(|report| report.delay).min();
        disk_wait >= CHECK_PERIOD
            && quickest.is_some_and(|quickest| quickest > disk_wait / WITHDRAW_RATIO)
    }

    /// The servers that this server's clients should try while it is cut off: the other serving
    /// members that have not reported being cut off too. The list is empty if such servers could
    /// not form a majority.
    #[doc(hidden)]
    pub fn majority_candidates(&self) -> Vec<ServerName> {
        let members = self.members();
        let is_candidate =
            |name: &ServerName| *name != members.me && !self.availability.is_peer_cut_off(name);

        if !members.is_quorum(is_candidate) {
            return Vec::new();
        }
        members.serving().map(|server| server.name.clone()).filter(is_candidate).collect()
    }

    /// Whether a peer was withdrawn or cut off so recently that it may happen again.
    #[doc(hidden)]
    pub fn is_unsteady(&self, name: &ServerName) -> bool {
        let report = self.availability.peers.get(name).and_then(|peer| peer.report);
        report.is_some_and(|report| !report.is_steady)
    }

    /// Whether this server accepts writes, or only makes them wait.
    fn can_write(&self) -> bool {
        matches!(self.writable(), Ok(()) | Err(Unwritable::Behind))
    }

    /// Whether this server refuses writes that a peer at its site would accept. A peer counts only
    /// if it is part of a working majority.
    #[doc(hidden)]
    pub fn should_divert_writes(&self) -> bool {
        !self.can_write()
            && self
                .availability
                .ready_reports()
                .any(|report| report.can_write && !report.is_cut_off)
    }

    /// Whether this server stores writes, while its linked peers all refuse them or are stuck.
    /// Only voters and the servers of this site count. Without such a peer, the result is `false`.
    #[doc(hidden)]
    pub fn is_only_writer(&self) -> bool {
        let members = self.members();
        let availability = &self.availability;

        let mut has_failing_peer = false;
        for (link, peer) in &self.links {
            if members.is_remote(&peer.slot) && !members.counts(&peer.slot) {
                continue;
            }

            let report = availability.peers.get(&peer.slot).and_then(|local| local.report);
            let is_stuck = report.is_some_and(|report| report.is_stuck);
            if !is_stuck && !availability.unwritable_links.contains(link) {
                return false;
            }
            has_failing_peer = true;
        }
        has_failing_peer && self.can_write() && !self.is_stuck()
    }

    /// Whether the run `origin`, of this server or of a linked one, is known to refuse writes.
    #[doc(hidden)]
    pub fn is_unwritable(&self, origin: Origin) -> bool {
        if origin == self.config.me.origin {
            return !self.can_write();
        }

        let links = self.availability.unwritable_links.iter();
        links.filter_map(|link| self.links.get(link)).any(|peer| peer.origin == origin)
    }

    /// The report for the other servers of this site, or `None` before the first check.
    #[doc(hidden)]
    pub const fn progress_report(&self) -> Option<ProgressReport> {
        self.availability.report
    }

    /// Records a server's report. Of one from another site, only `can_write` is used.
    #[doc(hidden)]
    pub fn on_progress_report(&mut self, name: &ServerName, report: ProgressReport) {
        if let Some(peer) = self.availability.peers.get_mut(name) {
            peer.report = Some(report);
        }

        for (link, _) in self.links.iter().filter(|(_, peer)| peer.slot == *name) {
            if report.can_write {
                self.availability.unwritable_links.remove(link);
            } else {
                self.availability.unwritable_links.insert(*link);
            }
        }
    }

    /// Records that this server makes sending clients wait, because replication can't keep up.
    #[doc(hidden)]
    pub fn record_overload(&mut self, now: Time) {
        self.availability.overloaded_until = now + OVERLOAD_MEMORY;
    }

    /// Sums up the faults of the last minute for monitoring.
    #[doc(hidden)]
    pub fn recent_faults(&self) -> RecentFaults {
        let Availability { peers, isolation, delay, is_withdrawn, .. } = &self.availability;
        let flapping = || peers.iter().filter(|(_, peer)| is_flapping(&peer.silence));

        // Restarting the peers isolates this server too, but is no fault. A restart clears the
        // peer's record of silence, so no peer is flapping in that case.
        let has_flapping_peer = flapping().next().is_some();
        let is_often_cut_off = is_flapping(isolation) && has_flapping_peer;

        // If this server is often cut off, all flapping peers are listed. Otherwise a peer is not
        // blamed for the seconds in which this server had lost the others too.
        let isolated_seconds = isolation.seconds_reaching(true);
        let listed_peers = flapping().filter(|(_, peer)| {
            is_often_cut_off
                || peer.silence.seconds_reaching(true) >= isolated_seconds + PROBLEM_SECONDS
        });

        RecentFaults {
            is_withdrawn: *is_withdrawn,
            is_slow: delay.history.seconds_reaching(DELAY_MAX) >= PROBLEM_SECONDS,
            flapping_peers: listed_peers.map(|(name, _)| name.clone()).collect(),
            is_often_cut_off,
        }
    }

    /// Starts watching a newly linked server, if it is at this site. If it has restarted, its
    /// record of silence is cleared, because the operator may have repaired it.
    pub(super) fn watch_peer(&mut self, link: LinkId, name: &ServerName, origin: Origin) {
        if self.members().is_remote(name) {
            return;
        }

        let same_run = self.availability.peers.remove(name).filter(|peer| peer.origin == origin);
        let silence = same_run.map(|peer| peer.silence).unwrap_or_default();
        let peer = LocalPeer { origin, answering_link: Some(link), report: None, silence };
        self.availability.peers.insert(name.clone(), peer);
    }

    /// Records the loss of a link. The peer's record stays, so that repeated losses are noticed.
    pub(super) fn unwatch_link(&mut self, link: LinkId) {
        for peer in self.availability.peers.values_mut() {
            if peer.answering_link == Some(link) {
                peer.answering_link = None;
            }
        }
        self.availability.unwritable_links.remove(&link);
        self.availability.has_lost_link = true;
    }

    /// When to check next, or `None` if nothing needs close watching. The checks then run only when
    /// something else wakes the server, such as the timer of the pings.
    pub(super) fn availability_deadline(&self) -> Option<Time> {
        let availability = &self.availability;
        let is_active = availability.has_lost_link
            || availability.report.is_none()
            || availability.is_withdrawn
            || availability.changing_since.is_some()
            || availability.delay.is_waiting()
            || availability.delay.recent() >= DELAY_NOTABLE
            || self.broadcast.saving_since().is_some();
        is_active.then_some(availability.check_at)
    }

    /// Measures the delay and the links, and decides whether to withdraw or to report being cut
    /// off.
    #[doc(hidden)]
    pub fn check_availability(&mut self, now: Time) {
        if now < self.availability.check_at {
            return;
        }
        self.availability.check_at = now + CHECK_PERIOD;
        self.availability.has_lost_link = false;

        self.check_peers(now);
        let held_by_peers = self.held_by_peers_ahead();
        let writing_since = self.broadcast.saving_since();
        let durable = self.broadcast.durable();
        self.availability.delay.measure(now, writing_since, durable, held_by_peers);
        self.test_disk(now);

        self.decide_withdrawal();
        self.decide_cut_off(now);
        self.update_report(now);
    }

    /// Drops the peers that have left this site, and records which of the others answer.
    fn check_peers(&mut self, now: Time) {
        let members = &self.broadcast.members;
        self.availability.peers.retain(|name, _| {
            !members.is_remote(name) && members.others().any(|server| server.name == *name)
        });

        for (link, peer) in &self.links {
            if let Some(watched) = self.availability.peers.get_mut(&peer.slot) {
                let is_answering = self.health.is_answering(now, *link);
                watched.answering_link = is_answering.then_some(*link);
            }
        }
        for peer in self.availability.peers.values_mut() {
            peer.silence.record(now, peer.answering_link.is_none());
        }

        // Servers without a record count as present: this one, those of other sites, and those that
        // never linked.
        let peers = &self.availability.peers;
        let has_quorum = members
            .is_quorum(|name| peers.get(name).is_none_or(|peer| peer.answering_link.is_some()));
        self.availability.isolation.record(now, !has_quorum);
    }

    /// What the answering peers hold of the logs in which they are ahead of this disk. The vector
    /// is empty while this server is starting or joining: it is expected to lack events then, and
    /// accepts no clients anyway.
    fn held_by_peers_ahead(&self) -> Vector {
        if self.is_starting() || self.is_joining() {
            return Vector::new();
        }
        let links = self.availability.peers.values().filter_map(|peer| peer.answering_link);
        self.broadcast.unsaved_claims(links)
    }

    /// Keeps the disk busy while this server is withdrawn or a peer is slow, so that the delays can
    /// be compared even if nobody is chatting.
    fn test_disk(&mut self, now: Time) {
        let availability = &mut self.availability;
        let is_needed = availability.is_withdrawn
            || availability.ready_reports().any(|report| report.delay >= DELAY_NOTABLE);

        if is_needed && availability.test_write_at <= now {
            availability.test_write_at = now + TEST_WRITE_PERIOD;
            // Saving the cluster time is a write that needs no event.
            self.broadcast.write_time();
        }
    }

    /// Whether this server's current write has taken [`STUCK_AFTER`].
    fn is_stuck(&self) -> bool {
        self.availability.delay.disk_wait >= STUCK_AFTER
    }

    /// Whether this server's current write has taken [`HUNG_AFTER`].
    pub(super) fn is_hung(&self) -> bool {
        self.availability.delay.disk_wait >= HUNG_AFTER
    }

    /// Withdraws this server or lets it return, and logs the change.
    fn decide_withdrawal(&mut self) {
        if self.is_withdrawn() && !self.should_stay_withdrawn() {
            self.availability.is_withdrawn = false;
            self.log(Severity::Info, "accepting clients again".into());
        } else if !self.is_withdrawn() && self.should_withdraw() && !bug!(NeverWithdraws) {
            self.availability.is_withdrawn = true;
            let cause = if self.availability.delay.disk_wait >= DELAY_NOTABLE {
                "its disk is much slower than the other servers'"
            } else {
                "it gets messages much later than the other servers"
            };
            self.log(Severity::Warn, format!("this server is sending its clients away: {cause}"));
        }
    }

    /// Whether this server's disk hangs, and only a server of another site can take its clients.
    /// Servers that may be away don't count, because they are often behind NAT.
    fn is_hung_alone_at_site(&self) -> bool {
        let members = self.members();
        let can_take_clients = |name: &ServerName| {
            members.is_remote(name) && members.relies_on(name) && self.has_responsive_link(name)
        };

        self.is_hung()
            && self.availability.ready_reports().next().is_none()
            && members.others().any(|server| can_take_clients(&server.name))
    }

    /// Whether this server is too slow, and its clients are better off elsewhere. Usually its peers
    /// must have proved that the fault is not a common one.
    fn should_withdraw(&self) -> bool {
        if self.is_hung_alone_at_site() {
            return true;
        }
        if self.availability.delay.current < DELAY_MAX {
            return false;
        }

        let held_by_peers = self.held_by_peers_ahead();
        let is_better = |name: &ServerName| self.is_doing_better(name, &held_by_peers);

        // Normally a majority must be doing better. But a stuck server delivers nothing, so then a
        // single peer is enough.
        let is_useless = self.is_stuck() || self.is_as_good_as_stuck();
        self.members().is_quorum(is_better)
            || (is_useless && self.availability.peers.keys().any(is_better))
    }

    /// Whether a peer is ready, is much quicker than this server, can take more clients, and has
    /// more on its disk of some log in `held_by_peers`.
    fn is_doing_better(&self, name: &ServerName, held_by_peers: &Vector) -> bool {
        let peer = self.availability.peers.get(name);
        let Some(report) = peer.and_then(LocalPeer::ready_report) else { return false };

        let own_delay = self.availability.delay.current;
        let is_quicker =
            report.delay <= own_delay / WITHDRAW_RATIO || bug!(WithdrawsWithoutEvidence);

        // In an overload the slowest server falls behind, and its clients would only add to the
        // others' load. So an overloaded peer counts only if this server is stuck.
        let has_capacity = !report.is_overloaded || self.is_stuck() || bug!(WithdrawsInOverload);

        let durable = self.broadcast.durable();
        let is_ahead = held_by_peers
            .iter()
            .any(|(log, _)| self.broadcast.on_disk_of(name, log) > durable.upto(log));

        is_quicker && has_capacity && is_ahead
    }

    /// Whether a series of slow writes delays messages for as long as one stuck write would, and no
    /// peer's overload explains that.
    fn is_as_good_as_stuck(&self) -> bool {
        let delay = &self.availability.delay;
        delay.current >= STUCK_AFTER
            && delay.disk_wait >= DELAY_NOTABLE
            && !self.availability.ready_reports().any(|report| report.is_overloaded)
    }

    /// Whether this server was slow in the last ten seconds, and some ready peer is clearly
    /// quicker. Without such a peer, a withdrawal lasts only while the disk hangs.
    fn should_stay_withdrawn(&self) -> bool {
        if self.is_hung_alone_at_site() {
            return true;
        }

        let delay = self.availability.delay.recent();
        let has_quicker_peer =
            self.availability.ready_reports().any(|report| report.delay <= delay / STAY_RATIO);
        delay >= DELAY_NOTABLE && (has_quicker_peer || bug!(WithdrawalOutlastsPeers))
    }

    /// Whether this server's disk works, and it forms a majority with peers that answer and whose
    /// disks work.
    fn has_working_majority(&self) -> bool {
        !self.is_stuck() && self.members().is_quorum(|name| self.is_working(name))
    }

    /// Whether the named server counts towards a working majority. This server itself always does
    /// here, so the caller must check that it is not stuck.
    fn is_working(&self, name: &ServerName) -> bool {
        if self.members().is_remote(name) {
            // Servers of other sites report no progress, and are rarely pinged.
            return self.has_responsive_link(name);
        }
        *name == self.members().me
            || self.availability.peers.get(name).is_some_and(LocalPeer::is_working)
    }

    /// Changes `is_cut_off` once the majority has been gone for [`CUT_OFF_AFTER`], or back for
    /// [`REJOIN_AFTER`].
    fn decide_cut_off(&mut self, now: Time) {
        let members = self.members();
        // A site without a vote is built to work alone, and a single server has nobody to lose.
        let is_exempt = members.may_be_away(&members.me) || members.others().next().is_none();
        let lacks_majority = !is_exempt && !self.has_working_majority();

        let availability = &mut self.availability;
        if !lacks_majority {
            availability.has_had_majority = true;
        }
        if lacks_majority == availability.is_cut_off {
            availability.changing_since = None;
            return;
        }

        let since = *availability.changing_since.get_or_insert(now);
        let wait = if lacks_majority { CUT_OFF_AFTER } else { REJOIN_AFTER };
        if now.since(since) >= wait {
            availability.is_cut_off = lacks_majority;
            availability.changing_since = None;
        }
    }

    /// Builds this server's report for its peers, and extends the time for which it is unsteady.
    fn update_report(&mut self, now: Time) {
        let is_ready = self.reported_state() == ServerState::Ready;
        let is_stuck = self.is_stuck();
        let can_write = self.can_write();
        let availability = &mut self.availability;

        // A cut-off server with `changing_since` set has its majority back, and only waits for
        // `REJOIN_AFTER`.
        let has_lost_majority = availability.is_cut_off
            && availability.has_had_majority
            && availability.changing_since.is_none();
        if availability.is_withdrawn || has_lost_majority {
            availability.unsteady_until = now + UNSTEADY_FOR;
        }

        // Round the delay down to a multiple of `CHECK_PERIOD`.
        let periods = availability.delay.recent().as_millis() / CHECK_PERIOD.as_millis();
        let rounded_delay = CHECK_PERIOD * u32::try_from(periods).unwrap_or(u32::MAX);
        availability.report = Some(ProgressReport {
            delay: rounded_delay,
            is_ready,
            is_stuck,
            is_overloaded: now < availability.overloaded_until,
            is_cut_off: availability.is_cut_off,
            is_steady: availability.unsteady_until <= now,
            can_write,
        });
    }
}

//! Detects dead links to other servers. [`Health`] says when to ping each link and when to close
//! it. The answers to pings (*pongs*) also give it each link's round trip and the peer's clock.
//!
//! Any frame counts as a sign of life. A link that is silent for `suspect_after` is *suspect*: the
//! server no longer waits for that peer. A link that is silent for `down_after` is closed. Both
//! timeouts are minimums. They grow with the link's *response time*, an estimate of how long an
//! answer may take if no packet is lost.
//!
//! Links between sites are pinged rarely, so their timeouts are longer. The end that sends the
//! regular pings calls such a link an *uplink*, and the other end calls it a *downlink*.
//!
//! The kernel may give a *hint* that the peer's port is closed. A hint can be forged, so the link
//! is *probed* first: it is pinged at once, and closed only if it stays silent for a short time.
//!
//! The event loop sends the pings, because the transport's keep-alives don't prove that the loop is
//! running. A loop that was itself *stalled* must not declare its peers dead. So if more than a
//! second passes between two calls of [`Health::tick`], the timeouts are extended by that gap.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::round_trip::RoundTrip;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::Ping;

use super::cluster_time::elapsed_ms;
use crate::config::{LinkKind, Timing};

/// A longer gap than this between two ticks means that the process was stalled.
const STALL: Duration = Duration::from_secs(1);

/// A link is suspect once it has been silent for a ping period plus this many response times.
const SUSPECT_AFTER_RESPONSES: u32 = 3;
/// A link is closed once it has been silent for a ping period plus this many response times.
const DOWN_AFTER_RESPONSES: u32 = 12;

/// How often an uplink is pinged. It is short enough to keep a NAT's mapping, which may last only
/// 30 seconds.
#[doc(hidden)]
pub const SITE_PING_PERIOD: Duration = Duration::from_secs(25);
/// How often a downlink is pinged. These pings only measure the round trip and read the peer's
/// clock.
const DOWNLINK_PING_PERIOD: Duration = Duration::from_mins(10);
/// The extra silence that a link between sites is allowed before it is suspect. A pong on such a
/// link may also take this long before its clock reading is stale.
const SITE_SUSPECT_MARGIN: Duration = Duration::from_secs(5);
/// The shortest silence beyond the ping period after which a link between sites is closed.
const SITE_DOWN_MARGIN_MIN: Duration = Duration::from_secs(15);
/// The longest silence beyond the ping period that a slow round trip can justify. After that, a new
/// connection is quicker than QUIC's retransmissions.
const DOWN_MARGIN_MAX: Duration = Duration::from_secs(35);

/// How long a link may be silent before it is suspect, and before it is closed.
struct Timeouts {
    suspect_after: Duration,
    down_after: Duration,
}

/// A peer's clock in Unix milliseconds, and when the pong that carried it arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PeerClock {
    ms: u64,
    received_at: Time,
}

/// The health of one link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LinkHealth {
    server_name: ServerName,
    /// When the last frame of any kind arrived.
    heard_at: Time,
    /// When the last pong arrived. Unlike other frames, it proves that the link works in both
    /// directions.
    answered_at: Time,
    /// Until a ping from this time or later is answered, control frames that the peer owes may
    /// still be on their way. `None` once it has been answered.
    unconfirmed_since: Option<Time>,
    /// When to send the next ping.
    ping_at: Time,
    /// If the kernel has hinted that the peer is gone, the link is closed at this time unless a
    /// frame arrives first.
    probe_until: Option<Time>,
    is_suspect: bool,
    kind: LinkKind,
    round_trip: RoundTrip,
    /// The peer's clock, from the last pong that came quickly enough to be trusted.
    clock: Option<PeerClock>,
}

impl LinkHealth {
    /// How often this end pings. Within a site, a long round trip lengthens the configured period.
    fn ping_period(&self, timing: &Timing) -> Duration {
        match self.kind {
            LinkKind::Local => self.round_trip.ping_period(timing.ping_period),
            LinkKind::Uplink => SITE_PING_PERIOD,
            LinkKind::Downlink => DOWNLINK_PING_PERIOD,
        }
    }

    fn timeouts(&self, timing: &Timing) -> Timeouts {
        let response_time = self.round_trip.response_time();
        let suspect_margin = response_time * SUSPECT_AFTER_RESPONSES;
        let down_margin = (response_time * DOWN_AFTER_RESPONSES).min(DOWN_MARGIN_MAX);

        // Both ends of a link between sites hear from each other once per `SITE_PING_PERIOD`: one
        // gets the ping, and the other the pong.
        if self.kind != LinkKind::Local {
            return Timeouts {
                suspect_after: SITE_PING_PERIOD + SITE_SUSPECT_MARGIN + suspect_margin,
                down_after: SITE_PING_PERIOD + down_margin.max(SITE_DOWN_MARGIN_MIN),
            };
        }

        // This is the period that the round trip alone calls for, without the configured minimum.
        let ping_period = self.round_trip.ping_period(Duration::ZERO);
        Timeouts {
            suspect_after: timing.suspect_after.max(ping_period + suspect_margin),
            down_after: timing.down_after.max(ping_period + down_margin),
        }
    }

    /// When this link must next be pinged, or checked for silence.
    fn next_deadline(&self, timing: &Timing, last_tick: Time) -> Time {
        let Timeouts { suspect_after, down_after } = self.timeouts(timing);
        let silence_limit = if self.is_suspect { down_after } else { suspect_after };
        let mut deadline = self.ping_at.min(self.heard_at + silence_limit);

        if let Some(probe_until) = self.probe_until {
            deadline = deadline.min(probe_until);
        }

        // On an idle server, only pings cause ticks. If they are rare, wake up in between, so that
        // the pause doesn't look like a stall.
        let are_pings_rare = self.ping_period(timing) > timing.ping_period;
        if are_pings_rare {
            deadline = deadline.min(last_tick + STALL / 2);
        }
        deadline
    }
}

/// The health of all links.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Health {
    timing: Timing,
    links: BTreeMap<LinkId, LinkHealth>,
    /// When [`Self::tick`] was last called.
    last_tick: Time,
}

/// An action that a link needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthAction {
    /// Ping the link.
    Ping(LinkId),
    /// The link has just become suspect. Stop waiting for its peer.
    Suspect(LinkId),
    /// The link is dead, and must be closed.
    Close(LinkId),
}

impl Health {
    /// Creates a detector without links.
    pub const fn new(timing: Timing, now: Now) -> Self {
        Self { timing, links: BTreeMap::new(), last_tick: now.time }
    }

    /// Starts watching a new link.
    pub fn link_up(&mut self, now: Now, link: LinkId, server_name: ServerName, kind: LinkKind) {
        let health = LinkHealth {
            server_name,
            heard_at: now.time,
            answered_at: now.time,
            unconfirmed_since: Some(now.time),
            ping_at: now.time,
            probe_until: None,
            is_suspect: false,
            kind,
            round_trip: RoundTrip::default(),
            clock: None,
        };
        self.links.insert(link, health);
    }

    /// Stops watching a link.
    pub fn link_down(&mut self, link: LinkId) {
        self.links.remove(&link);
    }

    /// Detects a stall of this process, and extends the timeouts by its length. The node calls this
    /// before it handles any input.
    pub fn tick(&mut self, now: Now) {
        let gap = now.time.since(self.last_tick);
        self.last_tick = now.time;
        if gap <= STALL {
            return;
        }

        for health in self.links.values_mut() {
            health.heard_at = health.heard_at + gap;
            health.answered_at = health.answered_at + gap;
            health.probe_until = health.probe_until.map(|until| until + gap);
        }
    }

    /// Records that a frame has arrived on a link, which ends any probe or suspicion. Returns
    /// whether the link was suspect until now.
    pub fn heard(&mut self, now: Now, link: LinkId) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };
        health.heard_at = now.time;
        health.probe_until = None;
        std::mem::take(&mut health.is_suspect)
    }

    /// Records the round trip and the peer's clock from a pong, which has the same type as a ping.
    ///
    /// Returns whether the clock reading is fresh. A slow pong means that one of the two servers
    /// stalled, so its reading is stale and is ignored. Only pongs are used to read clocks, because
    /// the receiver of a ping can't tell how long it has travelled.
    pub fn pong(&mut self, now: Now, link: LinkId, pong: Ping) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };

        // Use at least one microsecond, because zero stands for an unknown round trip.
        let rtt_micros = now.time.as_micros().saturating_sub(pong.sent_micros).max(1);
        let rtt = Duration::from_micros(rtt_micros);

        let rtt_max = if health.kind == LinkKind::Local { STALL } else { SITE_SUSPECT_MARGIN };
        let is_fresh = rtt <= rtt_max;
        if is_fresh {
            health.clock = Some(PeerClock { ms: pong.clock_ms, received_at: now.time });
        }

        health.round_trip.add(rtt);
        health.answered_at = now.time;
        health.unconfirmed_since.take_if(|since| since.as_micros() <= pong.sent_micros);
        is_fresh
    }

    /// Pings a link at once, after a request on its control stream. The stream is ordered, so the
    /// pong confirms that the response has arrived.
    pub(crate) fn confirm(&mut self, now: Time, link: LinkId) {
        if let Some(health) = self.links.get_mut(&link) {
            health.unconfirmed_since = Some(now);
            health.ping_at = now;
        }
    }

    /// Whether the control frames have arrived that the peer sent when the link came up, and in
    /// response to the requests before the last [`Self::confirm`].
    pub(crate) fn is_confirmed(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|health| health.unconfirmed_since.is_none())
    }

    /// Whether the peer has answered a ping within the link's timeout for suspicion.
    pub(crate) fn is_answering(&self, now: Time, link: LinkId) -> bool {
        let Some(health) = self.links.get(&link) else { return false };
        now.since(health.answered_at) < health.timeouts(&self.timing).suspect_after
    }

    /// Records a round trip that the transport has measured.
    #[doc(hidden)]
    pub fn measured(&mut self, link: LinkId, round_trip: Duration) {
        if let Some(health) = self.links.get_mut(&link) {
            health.round_trip.add(round_trip);
        }
    }

    /// How long a response on a link may take if no packet is lost.
    pub(crate) fn response_time(&self, link: LinkId) -> Duration {
        self.links.get(&link).map_or(Duration::ZERO, |peer| peer.round_trip.response_time())
    }

    /// When something last arrived on a link.
    pub(crate) fn heard_at(&self, link: LinkId) -> Option<Time> {
        self.links.get(&link).map(|peer| peer.heard_at)
    }

    /// Handles the kernel's hint that nothing listens at the other end, by starting a probe. Its
    /// timeout is at least two round trips. A forged hint costs only one ping.
    pub fn hint(&mut self, now: Now, link: LinkId) {
        if let Some(health) = self.links.get_mut(&link)
            && health.probe_until.is_none()
        {
            let wait = match health.round_trip.smoothed {
                // The round trip is not known yet, so the peer may be far away.
                Duration::ZERO => self.timing.suspect_after,
                rtt => self.timing.probe_timeout.max(rtt * 2),
            };
            health.probe_until = Some(now.time + wait);
            health.ping_at = now.time;
        }
    }

    /// A link's state, and its smoothed round trip in microseconds (0 if unknown). An unknown link
    /// is `Down`.
    pub fn link(&self, link: LinkId) -> (LinkState, u64) {
        self.links.get(&link).map_or((LinkState::Down, 0), |health| {
            let state = if health.is_suspect { LinkState::Suspect } else { LinkState::Up };
            (state, u64::try_from(health.round_trip.smoothed.as_micros()).unwrap_or(u64::MAX))
        })
    }

    /// The clocks of the linked servers for which `includes` is true, in Unix milliseconds and
    /// advanced to `now`. Servers whose clock has not been read yet are left out.
    pub fn clocks(&self, now: Now, includes: impl Fn(&ServerName) -> bool) -> Vec<u64> {
        self.links
            .values()
            .filter(|health| includes(&health.server_name))
            .filter_map(|health| health.clock)
            .map(|clock| clock.ms.saturating_add(elapsed_ms(clock.received_at, now.time)))
            .collect()
    }

    /// When to call [`Self::due`] next, or `None` if there are no links.
    pub fn next_deadline(&self) -> Option<Time> {
        self.links.values().map(|health| health.next_deadline(&self.timing, self.last_tick)).min()
    }

    /// Returns the actions that are due now, and records them as done. The caller must execute
    /// them.
    pub fn due(&mut self, now: Now) -> Vec<HealthAction> {
        let mut actions = Vec::new();
        for (link, health) in &mut self.links {
            let silence = now.time.since(health.heard_at);
            let has_probe_failed = health.probe_until.is_some_and(|until| until <= now.time);
            let Timeouts { suspect_after, down_after } = health.timeouts(&self.timing);

            if silence >= down_after || has_probe_failed {
                actions.push(HealthAction::Close(*link));
                health.probe_until = None;
                // The link stays in `links` until `link_down` is called. Reset its silence, so that
                // it is not closed again meanwhile.
                health.heard_at = now.time;
                continue;
            }

            if silence >= suspect_after && !health.is_suspect {
                health.is_suspect = true;
                actions.push(HealthAction::Suspect(*link));
            }

            if health.ping_at <= now.time {
                health.ping_at = now.time + health.ping_period(&self.timing);
                actions.push(HealthAction::Ping(*link));
            }
        }
        actions
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINK: LinkId = LinkId(1);

    const fn ms(ms: u64) -> Now {
        Now { time: Time::from_micros(ms * 1000), wall_ms: ms }
    }

    /// A detector with one local link, whose first ping was sent at time 0 and is unanswered.
    fn linked() -> Health {
        let mut health = Health::new(Timing::default(), ms(0));
        let Ok(server_name) = ServerName::new("s2") else { unreachable!() };
        health.link_up(ms(0), LINK, server_name, LinkKind::Local);
        assert_eq!(health.due(ms(0)), [HealthAction::Ping(LINK)]);
        health
    }

    /// Like [`linked`], with a ping answered within a millisecond.
    fn near() -> Health {
        let mut health = linked();
        health.pong(ms(1), LINK, Ping { sent_micros: 0, clock_ms: 1 });
        health
    }

    /// Ticks every 100 ms, as a healthy event loop does. Returns the actions other than pings, each
    /// with its time in milliseconds.
    fn run_ticks(health: &mut Health, from: u64, to: u64) -> Vec<(u64, HealthAction)> {
        let mut seen = Vec::new();
        for time_ms in (from..=to).step_by(100) {
            health.tick(ms(time_ms));
            let actions = health.due(ms(time_ms));
            seen.extend(
                actions
                    .into_iter()
                    .filter(|action| *action != HealthAction::Ping(LINK))
                    .map(|action| (time_ms, action)),
            );
        }
        seen
    }

    #[test]
    fn only_the_answer_to_a_later_ping_confirms_a_request() {
        assert!(!linked().is_confirmed(LINK));
        let mut health = near();
        assert!(health.is_confirmed(LINK));

        health.confirm(ms(5).time, LINK);
        assert_eq!(health.due(ms(5)), [HealthAction::Ping(LINK)]);
        health.pong(ms(6), LINK, Ping { sent_micros: 4000, clock_ms: 6 });
        assert!(!health.is_confirmed(LINK));
        health.pong(ms(7), LINK, Ping { sent_micros: 5000, clock_ms: 7 });
        assert!(health.is_confirmed(LINK));
    }

    #[test]
    fn a_silent_link_is_suspected_then_closed() {
        let mut health = linked();
        let seen = run_ticks(&mut health, 100, 5000);
        assert_eq!(seen, [(2000, HealthAction::Suspect(LINK)), (5000, HealthAction::Close(LINK))]);
    }

    #[test]
    fn stalled_loop_does_not_blame_peers() {
        let mut health = linked();
        health.tick(ms(10_000));
        assert_eq!(health.due(ms(10_000)), [HealthAction::Ping(LINK)]);
    }

    #[test]
    fn a_hint_is_a_probe_that_an_answer_disproves() {
        let mut health = linked();
        health.hint(ms(100), LINK);
        assert_eq!(health.due(ms(100)), [HealthAction::Ping(LINK)]);
        health.heard(ms(110), LINK);
        assert_eq!(run_ticks(&mut health, 200, 600), []);
    }

    #[test]
    fn a_probe_waits_for_two_round_trips() {
        let mut health = linked();
        health.pong(ms(300), LINK, Ping { sent_micros: 0, clock_ms: 300 });
        health.hint(ms(300), LINK);
        assert_eq!(run_ticks(&mut health, 300, 1000), [(900, HealthAction::Close(LINK))]);
    }

    #[test]
    fn a_hint_that_nothing_disproves_closes_the_link() {
        let mut health = near();
        health.hint(ms(100), LINK);
        assert_eq!(run_ticks(&mut health, 100, 400), [(400, HealthAction::Close(LINK))]);
        // The peer may be far away, since it has never answered.
        let mut health = linked();
        health.hint(ms(100), LINK);
        let seen = run_ticks(&mut health, 100, 2100);
        assert_eq!(seen.last(), Some(&(2100, HealthAction::Close(LINK))));
        assert_eq!(seen.len(), 2, "the link is suspected before it is closed: {seen:?}");
    }

    #[test]
    fn link_is_pinged_every_half_second() {
        let mut health = linked();
        let at = |ms: u64| Some(Time::from_micros(ms * 1000));
        assert_eq!(health.next_deadline(), at(500));
        assert_eq!(health.due(ms(499)), []);
        assert_eq!(health.due(ms(500)), [HealthAction::Ping(LINK)]);
        assert_eq!(health.next_deadline(), at(1000));
        health.due(ms(1900));
        assert_eq!(health.next_deadline(), at(2000), "the link becomes suspect then");
        assert_eq!(health.due(ms(2000)), [HealthAction::Suspect(LINK)]);
        assert_eq!(health.link(LINK), (LinkState::Suspect, 0));
        assert_eq!(health.next_deadline(), at(2400));
        health.due(ms(4900));
        assert_eq!(health.next_deadline(), at(5000), "the link is closed then");
        health.hint(ms(4950), LINK);
        assert_eq!(health.next_deadline(), at(4950));
        assert_eq!(health.due(ms(4950)), [HealthAction::Ping(LINK)]);
        assert!(health.heard(ms(4960), LINK), "the link was suspect");
        assert!(!health.heard(ms(4960), LINK));
        assert_eq!(health.link(LINK), (LinkState::Up, 0));
        health.link_down(LINK);
        assert_eq!((health.next_deadline(), health.link(LINK)), (None, (LinkState::Down, 0)));
        assert!(!health.heard(ms(4970), LINK));
    }

    #[test]
    fn probe_expires_at_its_deadline() {
        let mut health = near();
        health.hint(ms(100), LINK);
        health.due(ms(100));
        health.hint(ms(300), LINK);
        assert_eq!(health.next_deadline(), Some(ms(350).time), "a second hint changes nothing");
        assert_eq!(health.due(ms(349)), []);
        assert_eq!(health.due(ms(350)), [HealthAction::Close(LINK)]);
        assert_eq!(health.next_deadline(), Some(ms(600).time), "only the next ping is due");
    }

    #[test]
    fn round_trips_are_smoothed() {
        let mut health = linked();
        let mut rtt = |now: u64, sent: u64| {
            health.pong(ms(now), LINK, Ping { sent_micros: sent * 1000, clock_ms: 0 });
            health.link(LINK).1
        };
        assert_eq!(rtt(80, 0), 80_000, "the first round trip is taken unchanged");
        assert_eq!(
            rtt(200, 200),
            70_000,
            "later ones weigh an eighth, and 0 counts as a microsecond"
        );
        assert_eq!(rtt(900, 100), 161_250);
        assert_eq!(rtt(900, 2000), 141_093, "a negative round trip counts as a microsecond");
    }

    #[test]
    fn peer_clocks_are_extrapolated() {
        let mut health = linked();
        assert_eq!(health.clocks(ms(0), |_| true), [] as [u64; 0], "no pong has arrived yet");
        health.pong(ms(100), LINK, Ping { sent_micros: 0, clock_ms: 5000 });
        assert_eq!(health.clocks(ms(350), |_| true), [5250]);
        assert_eq!(
            health.clocks(ms(350), |server_name| server_name.as_str() != "s2"),
            [] as [u64; 0]
        );
        health.pong(ms(400), LINK, Ping { sent_micros: 0, clock_ms: 6000 });
        assert_eq!(health.clocks(ms(400), |_| true), [6000]);
        health.pong(ms(1001), LINK, Ping { sent_micros: 0, clock_ms: 6000 });
        assert_eq!(health.clocks(ms(1001), |_| true), [6601], "a slow pong's clock is ignored");
    }

    #[test]
    fn a_gap_of_a_second_between_ticks_is_not_a_stall() {
        let mut health = linked();
        for time_ms in [1000, 2000] {
            health.tick(ms(time_ms));
        }
        assert!(health.due(ms(2000)).contains(&HealthAction::Suspect(LINK)));
        let mut health = near();
        health.hint(ms(0), LINK);
        health.tick(ms(1001));
        assert_eq!(health.due(ms(1001)), [HealthAction::Ping(LINK)], "a stall extends a probe");
        assert_eq!(run_ticks(&mut health, 1100, 1300), [(1300, HealthAction::Close(LINK))]);
    }

    #[test]
    fn slow_link_gets_more_time() {
        let mut health = linked();
        health.measured(LINK, Duration::from_millis(1200));
        let seen = run_ticks(&mut health, 100, 17_000);
        assert_eq!(
            seen,
            [(6000, HealthAction::Suspect(LINK)), (16_800, HealthAction::Close(LINK))]
        );
    }
}

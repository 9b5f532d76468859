//! Detects dead links, by pings on the control stream and by hints from the kernel.
//!
//! Any frame counts as a sign of life. A link that is silent for `suspect_after` is *suspect*, and no longer waited for.
//! One that is silent for `down_after` is closed. Both timeouts are minimums, and grow with the round trip. Between
//! sites they are longer, because one end pings only every `SITE_PING_PERIOD`, and the other even less often.
//!
//! The event loop sends the pings, because transport keep-alives prove nothing about the loop. A loop that was itself
//! stalled must not declare its peers dead, so a gap of over a second between ticks extends all deadlines by that gap.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::round_trip::RoundTrip;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::Ping;

use super::cluster_time::elapsed_ms;
use crate::config::{LinkKind, Timing};

/// A longer gap between two ticks means that the process was stalled.
const STALL: Duration = Duration::from_secs(1);

/// By how many response times a ping may be late before its link is suspect.
const SUSPECT_AFTER_RESPONSES: u32 = 3;
/// By how many response times a ping may be late before its link is closed.
const DOWN_AFTER_RESPONSES: u32 = 12;

/// How often an uplink is pinged. It is short enough to keep a NAT's mapping, which may last only 30 seconds.
#[doc(hidden)]
pub const SITE_PING_PERIOD: Duration = Duration::from_secs(25);
/// How often the other end of an uplink pings, which it does only to measure the round trip and to read the clock.
const DOWNLINK_PING_PERIOD: Duration = Duration::from_mins(10);
/// A ping between sites may be at least this late before the link is suspect.
const SITE_SUSPECT_AFTER: Duration = Duration::from_secs(5);
/// A ping between sites may be at least this late before the link is closed.
const SITE_DOWN_AFTER: Duration = Duration::from_secs(15);
/// The most that a ping may be late. After that, a new connection is quicker than QUIC's retransmissions.
const LATE_MAX: Duration = Duration::from_secs(35);

/// How long a link may be silent before it is suspect, and before it is closed.
struct Timeouts {
    suspect_after: Duration,
    down_after: Duration,
}

/// The health of one link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LinkHealth {
    server_name: ServerName,
    /// When the last frame of any kind arrived.
    heard_at: Time,
    /// When the last pong arrived. Unlike other frames, it proves that the link works in both directions.
    answered_at: Time,
    ping_at: Time,
    /// If the kernel has hinted that the peer is gone, the link is closed at this time unless a frame arrives first.
    probe_until: Option<Time>,
    is_suspect: bool,
    kind: LinkKind,
    round_trip: RoundTrip,
    /// The peer's clock and when it was read.
    clock: Option<(u64, Time)>,
}

impl LinkHealth {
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
        let down_margin = (response_time * DOWN_AFTER_RESPONSES).min(LATE_MAX);

        if self.kind != LinkKind::Local {
            return Timeouts {
                suspect_after: SITE_PING_PERIOD + SITE_SUSPECT_AFTER + suspect_margin,
                down_after: SITE_PING_PERIOD + down_margin.max(SITE_DOWN_AFTER),
            };
        }

        let ping_period = self.round_trip.ping_period(Duration::ZERO);
        Timeouts {
            suspect_after: timing.suspect_after.max(ping_period + suspect_margin),
            down_after: timing.down_after.max(ping_period + down_margin),
        }
    }

    /// When this link next needs attention.
    fn next_deadline(&self, timing: &Timing, last_tick: Time) -> Time {
        let Timeouts { suspect_after, down_after } = self.timeouts(timing);
        let silence_limit = if self.is_suspect { down_after } else { suspect_after };
        let mut deadline = self.ping_at.min(self.heard_at + silence_limit);

        if let Some(probe_until) = self.probe_until {
            deadline = deadline.min(probe_until);
        }

        // The pause between rare pings must not look like a stall.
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
    last_tick: Time,
}

/// An action that a link needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthAction {
    /// Ping the link.
    Ping(LinkId),
    /// The link has fallen silent.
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

    /// Detects stalls of this process. Every call into the core runs this first.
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

    /// Records traffic on a link. Returns whether the link was suspect.
    pub fn heard(&mut self, now: Now, link: LinkId) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };
        health.heard_at = now.time;
        health.probe_until = None;
        std::mem::take(&mut health.is_suspect)
    }

    /// Handles a pong and returns whether its clock reading was fresh. A slow pong means that one
    /// of the two servers stalled, so its reading is stale. The age of the reading in a ping is
    /// never known.
    pub fn pong(&mut self, now: Now, link: LinkId, pong: Ping) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };

        // A round trip of zero would mean that it is unknown.
        let rtt_micros = now.time.as_micros().saturating_sub(pong.sent_micros).max(1);
        let rtt = Duration::from_micros(rtt_micros);

        let rtt_max = if health.kind == LinkKind::Local { STALL } else { SITE_SUSPECT_AFTER };
        let is_fresh = rtt <= rtt_max;
        if is_fresh {
            health.clock = Some((pong.clock_ms, now.time));
        }

        health.round_trip.add(rtt);
        health.answered_at = now.time;
        is_fresh
    }

    /// Whether the peer has answered a ping recently.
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

    /// Handles the kernel's hint that nothing listens at the other end. The link is *probed*: it is pinged immediately,
    /// with a short timeout of at least two round trips. A forged hint costs only this ping.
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

    /// The state and round trip (microseconds, 0 if unknown) of a link.
    pub fn link(&self, link: LinkId) -> (LinkState, u64) {
        self.links.get(&link).map_or((LinkState::Down, 0), |health| {
            let state = if health.is_suspect { LinkState::Suspect } else { LinkState::Up };
            (state, u64::try_from(health.round_trip.smoothed.as_micros()).unwrap_or(u64::MAX))
        })
    }

    /// The clocks of the linked servers for which `votes` is true, extrapolated to now, in
    /// milliseconds.
    pub fn clocks(&self, now: Now, votes: impl Fn(&ServerName) -> bool) -> Vec<u64> {
        self.links
            .values()
            .filter(|health| votes(&health.server_name))
            .filter_map(|health| health.clock)
            .map(|(ms, read_at)| ms.saturating_add(elapsed_ms(read_at, now.time)))
            .collect()
    }

    /// When [`Self::due`] next returns an action.
    pub fn next_deadline(&self) -> Option<Time> {
        self.links.values().map(|health| health.next_deadline(&self.timing, self.last_tick)).min()
    }

    /// The actions that are due now.
    pub fn due(&mut self, now: Now) -> Vec<HealthAction> {
        let mut actions = Vec::new();
        for (link, health) in &mut self.links {
            let silence = now.time.since(health.heard_at);
            let has_probe_failed = health.probe_until.is_some_and(|until| until <= now.time);
            let Timeouts { suspect_after, down_after } = health.timeouts(&self.timing);

            if silence >= down_after || has_probe_failed {
                actions.push(HealthAction::Close(*link));
                health.probe_until = None;
                // The link stays here until the driver reports it as down, and must not be closed again meanwhile.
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

    /// Ticks every 100 ms, as a healthy event loop does.
    fn run_ticks(health: &mut Health, from: u64, to: u64) -> Vec<(u64, HealthAction)> {
        let mut seen = Vec::new();
        for t in (from..=to).step_by(100) {
            health.tick(ms(t));
            let actions = health.due(ms(t));
            seen.extend(
                actions.into_iter().filter(|c| *c != HealthAction::Ping(LINK)).map(|c| (t, c)),
            );
        }
        seen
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
        assert_eq!(seen.len(), 2, "suspected before: {seen:?}");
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
        assert_eq!(health.next_deadline(), at(2000), "when it falls silent");
        assert_eq!(health.due(ms(2000)), [HealthAction::Suspect(LINK)]);
        assert_eq!(health.link(LINK), (LinkState::Suspect, 0));
        assert_eq!(health.next_deadline(), at(2400));
        health.due(ms(4900));
        assert_eq!(health.next_deadline(), at(5000), "when it is given up");
        health.hint(ms(4950), LINK);
        assert_eq!(health.next_deadline(), at(4950));
        assert_eq!(health.due(ms(4950)), [HealthAction::Ping(LINK)]);
        assert!(health.heard(ms(4960), LINK), "it was suspected");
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
        assert_eq!(health.next_deadline(), Some(ms(600).time), "said once");
    }

    #[test]
    fn round_trips_are_smoothed() {
        let mut health = linked();
        let mut rtt = |now: u64, sent: u64| {
            health.pong(ms(now), LINK, Ping { sent_micros: sent * 1000, clock_ms: 0 });
            health.link(LINK).1
        };
        assert_eq!(rtt(80, 0), 80_000, "the first as it is");
        assert_eq!(rtt(200, 200), 70_000, "then an eighth of each: 0 counts as a microsecond");
        assert_eq!(rtt(900, 100), 161_250);
        assert_eq!(rtt(900, 2000), 141_093, "a clock that went back");
    }

    #[test]
    fn peer_clocks_are_extrapolated() {
        let mut health = linked();
        assert_eq!(health.clocks(ms(0), |_| true), [] as [u64; 0], "never told");
        health.pong(ms(100), LINK, Ping { sent_micros: 0, clock_ms: 5000 });
        assert_eq!(health.clocks(ms(350), |_| true), [5250]);
        assert_eq!(
            health.clocks(ms(350), |server_name| server_name.as_str() != "s2"),
            [] as [u64; 0]
        );
        health.pong(ms(400), LINK, Ping { sent_micros: 0, clock_ms: 6000 });
        assert_eq!(health.clocks(ms(400), |_| true), [6000]);
        health.pong(ms(1001), LINK, Ping { sent_micros: 0, clock_ms: 6000 });
        assert_eq!(health.clocks(ms(1001), |_| true), [6601], "it was too long under way");
    }

    #[test]
    fn a_gap_of_a_second_between_ticks_is_not_a_stall() {
        let mut health = linked();
        for t in [1000, 2000] {
            health.tick(ms(t));
        }
        assert!(health.due(ms(2000)).contains(&HealthAction::Suspect(LINK)));
        let mut health = near();
        health.hint(ms(0), LINK);
        health.tick(ms(1001));
        assert_eq!(health.due(ms(1001)), [HealthAction::Ping(LINK)], "a probe waits as well");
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

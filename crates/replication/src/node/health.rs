//! Failure detection for links: pings on the control stream, suspicion, and hints from the kernel.
//!
//! Any frame counts as a sign of life. A link that is silent for `suspect_after` is no longer
//! waited for, and one that is silent for `down_after` is closed. The event loop sends the pings,
//! because transport keep-alives prove nothing about the loop. A loop that was itself stalled must
//! not declare its peers dead, so a gap of over a second between ticks extends all deadlines by
//! that gap.
//!
//! Those timeouts are minimums, and grow with the round trip. Between sites, one end pings every `SITE_PING_PERIOD`.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::round_trip::RoundTrip;
use chatty_protocol::types::server::LinkState;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::Ping;

use crate::config::{LinkKind, Timing};

/// A longer gap between two ticks means that the process was stalled.
const STALL: Duration = Duration::from_secs(1);

/// Short enough to keep a NAT's mapping, which may last only 30 seconds.
#[doc(hidden)]
pub const SITE_PING_PERIOD: Duration = Duration::from_secs(25);
/// The other end pings only to measure the round trip and to read the clock.
const DOWNLINK_PING_PERIOD: Duration = Duration::from_mins(10);
/// How late a ping between sites may be before the link is suspect, and before it is closed, at least.
const SITE_SUSPECT_AFTER: Duration = Duration::from_secs(5);
const SITE_DOWN_AFTER: Duration = Duration::from_secs(15);
/// The most that a ping may be late. After that, a new connection is quicker than QUIC's retransmissions.
const LATE_MAX: Duration = Duration::from_secs(35);

/// The health of one link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LinkHealth {
    server_name: ServerName,
    heard: Time,
    /// When the last pong arrived. Unlike other frames, it proves that the link works in both directions.
    answered: Time,
    ping_at: Time,
    /// The deadline for disproving the kernel's hint.
    probe_until: Option<Time>,
    suspect: bool,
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

    /// The silence after which the link is suspect, and that after which it is closed.
    fn timeouts(&self, timing: &Timing) -> (Duration, Duration) {
        let response = self.round_trip.response_time();
        let suspect = response * 3;
        let down = (response * 12).min(LATE_MAX);
        if self.kind != LinkKind::Local {
            return (
                SITE_PING_PERIOD + SITE_SUSPECT_AFTER + suspect,
                SITE_PING_PERIOD + down.max(SITE_DOWN_AFTER),
            );
        }

        let period = self.round_trip.ping_period(Duration::ZERO);
        (timing.suspect_after.max(period + suspect), timing.down_after.max(period + down))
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
    /// Ping it.
    Ping(LinkId),
    /// It fell silent or recovered.
    Suspect(LinkId),
    /// It is dead: close it.
    Close(LinkId),
}

impl Health {
    /// Creates a detector without links.
    pub const fn new(timing: Timing, now: Now) -> Self {
        Self { timing, links: BTreeMap::new(), last_tick: now.time }
    }

    /// A link is up.
    pub fn link_up(&mut self, now: Now, link: LinkId, server_name: ServerName, kind: LinkKind) {
        let health = LinkHealth {
            server_name,
            heard: now.time,
            answered: now.time,
            ping_at: now.time,
            probe_until: None,
            suspect: false,
            kind,
            round_trip: RoundTrip::default(),
            clock: None,
        };
        self.links.insert(link, health);
    }

    /// A link is down.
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
            health.heard = health.heard + gap;
            health.answered = health.answered + gap;
            health.probe_until = health.probe_until.map(|until| until + gap);
        }
    }

    /// Records traffic on a link. Returns whether the link was suspect.
    pub fn heard(&mut self, now: Now, link: LinkId) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };
        health.heard = now.time;
        health.probe_until = None;
        std::mem::take(&mut health.suspect)
    }

    /// Handles a pong and returns whether its clock reading was fresh. A slow pong means that one
    /// of the two servers stalled, so its reading is stale. The age of the reading in a ping is
    /// never known.
    pub fn pong(&mut self, now: Now, link: LinkId, pong: Ping) -> bool {
        let Some(health) = self.links.get_mut(&link) else { return false };
        let rtt = now.time.as_micros().saturating_sub(pong.sent_micros).max(1);
        let rtt = Duration::from_micros(rtt);
        let is_fresh = rtt <= STALL || health.kind != LinkKind::Local && rtt <= SITE_SUSPECT_AFTER;
        if is_fresh {
            health.clock = Some((pong.clock_ms, now.time));
        }

        health.round_trip.add(rtt);
        health.answered = now.time;
        is_fresh
    }

    /// Whether the peer has answered a ping recently.
    pub(crate) fn is_answering(&self, now: Time, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|health| {
            let (suspect_after, _) = health.timeouts(&self.timing);
            now.since(health.answered) < suspect_after
        })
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
        self.links.get(&link).map(|peer| peer.heard)
    }

    /// Handles the kernel's hint that nothing listens at the other end: pings immediately with a
    /// short timeout of at least two round trips. The round trip is unknown before the first pong.
    /// A forged hint costs only this ping.
    pub fn hint(&mut self, now: Now, link: LinkId) {
        let timeout = self.timing.probe_timeout;
        let unknown = self.timing.suspect_after;
        if let Some(health) = self.links.get_mut(&link)
            && health.probe_until.is_none()
        {
            let wait = match health.round_trip.smoothed {
                Duration::ZERO => unknown,
                rtt => timeout.max(rtt * 2),
            };
            health.probe_until = Some(now.time + wait);
            health.ping_at = now.time;
        }
    }

    /// The state and round trip (microseconds, 0 if unknown) of a link.
    pub fn link(&self, link: LinkId) -> (LinkState, u64) {
        self.links.get(&link).map_or((LinkState::Down, 0), |health| {
            let state = if health.suspect { LinkState::Suspect } else { LinkState::Up };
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
            .map(|(ms, read)| ms.saturating_add(millis(now.time.since(read))))
            .collect()
    }

    /// When [`Self::due`] next returns an action.
    pub fn next_deadline(&self) -> Option<Time> {
        self.links
            .values()
            .flat_map(|health| {
                let (suspect_after, down_after) = health.timeouts(&self.timing);
                let silent = health.heard + if health.suspect { down_after } else { suspect_after };

                // The pause between rare pings must not look like a stall.
                let is_rare = health.ping_period(&self.timing) > self.timing.ping_period;
                [
                    Some(health.ping_at),
                    Some(silent),
                    health.probe_until,
                    is_rare.then(|| self.last_tick + STALL / 2),
                ]
            })
            .flatten()
            .min()
    }

    /// The actions that are due now.
    pub fn due(&mut self, now: Now) -> Vec<HealthAction> {
        let mut actions = Vec::new();
        for (link, health) in &mut self.links {
            let silence = now.time.since(health.heard);
            let probed = health.probe_until.is_some_and(|until| until <= now.time);
            let (suspect_after, down_after) = health.timeouts(&self.timing);
            if silence >= down_after || probed {
                actions.push(HealthAction::Close(*link));
                health.probe_until = None;
                health.heard = now.time; // close only once; the driver sends `LinkDown`
                continue;
            }

            if silence >= suspect_after && !health.suspect {
                health.suspect = true;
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

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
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

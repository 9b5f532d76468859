//! Network faults: cut, lossy or bandwidth-limited links.

use std::time::{Duration, Instant};

use chatty_core::session::LinkState;
use chatty_simulations::history::{OpKind, Server};
use chatty_tests::until;

use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};
use crate::rounds::network::{
    BandwidthLimit, DropRate, DropRule, client_address, client_host, server_address, server_host,
};

/// Under this load, a packet is dropped or delayed within this time.
const SHOW_MAX: Duration = Duration::from_secs(20);

/// The time after which a silent server is suspected: 2 s, plus one for slow machines.
const SUSPECT_AFTER: Duration = Duration::from_secs(3);

/// The firewall rules that drop packets between hosts.
struct DropRules(Vec<DropRule>);

impl DropRules {
    fn dropped(&self) -> Result<u64, String> {
        self.0.iter().map(DropRule::dropped).sum()
    }

    /// Waits until some packets were dropped.
    fn wait_for_effect(&self) -> Result<(), String> {
        until("packets are dropped", SHOW_MAX, || match self.dropped()? {
            0 => Err("none".into()),
            _ => Ok(()),
        })
    }

    /// Waits until each of these hosts has dropped some packets.
    fn wait_for_drops_at(&self, machines: &[String]) -> Result<(), String> {
        until("each drops packets", SHOW_MAX, || {
            for deaf in self.0.iter().filter(|deaf| machines.contains(deaf.machine())) {
                if deaf.dropped()? == 0 {
                    return Err(format!("{} drops none", deaf.machine()));
                }
            }
            Ok(())
        })
    }

    /// Removes the rules and reports how many packets were dropped.
    fn end(&mut self) -> Result<String, String> {
        let dropped = self.dropped()?;
        self.0.clear();
        Ok(format!("{dropped} packets dropped"))
    }
}

/// Waits until server `of` no longer considers its link to `upon` up. Returns false if it does not
/// respond, because another fault has taken it down.
pub(super) fn wait_until_suspected(
    context: &RoundContext<'_>,
    of: Server,
    upon: Server,
) -> Result<bool, String> {
    let name = context.stage.name(of);
    let other = context.stage.name(upon);
    until(&format!("{name} does not count upon {other}"), SHOW_MAX, || {
        let Ok(status) = context.stage.status(of) else { return Ok(false) };
        let link = status.links.iter().find(|link| link.server.as_str() == other);
        match link.map(|link| link.state) {
            Some(LinkState::Up) => Err("the link is up".into()),
            _ => Ok(true),
        }
    })
}

/// If the cut lasted long enough, reports how many of these links are no longer up.
fn count_suspected(
    context: &RoundContext<'_>,
    lasted: Duration,
    ways: &[(Server, Server)],
) -> Result<String, String> {
    if lasted < SUSPECT_AFTER {
        return Ok(String::new());
    }
    let mut count = 0;
    for (of, upon) in ways {
        count += usize::from(wait_until_suspected(context, *of, *upon)?);
    }
    Ok(format!(", {count} links not up"))
}

/// See [`Fault::CutPair`](crate::rounds::fault::Fault::CutPair) and
/// [`Fault::CutOneWay`](crate::rounds::fault::Fault::CutOneWay).
pub struct Cut {
    one: Server,
    other: Server,
    ways: Direction,
    duration: Duration,
    silence: DropRules,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Both,
    /// `other` cannot receive from `one`.
    One,
}

impl Cut {
    pub fn draw_pair(rng: &mut FaultRng) -> Self {
        Self::draw(rng, Direction::Both)
    }

    pub fn draw_one_way(rng: &mut FaultRng) -> Self {
        Self::draw(rng, Direction::One)
    }

    fn draw(rng: &mut FaultRng, ways: Direction) -> Self {
        let order = rng.shuffled();
        let one = order[0];
        let other = order[1];
        Self { one, other, ways, duration: rng.millis(500, 6000), silence: DropRules(Vec::new()) }
    }
}

impl FaultInjection for Cut {
    fn describe(&self) -> String {
        let one = self.one + 1;
        let other = self.other + 1;
        let ms = self.duration.as_millis();
        match self.ways {
            Direction::Both => format!("s{one} and s{other} cut off from each other for {ms} ms"),
            Direction::One => format!("s{other} does not hear s{one} for {ms} ms"),
        }
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let deaf = |of: Server, to: Server| {
            DropRule::install(&server_host(of), &[server_address(to)], DropRate::All)
        };
        self.silence.0.push(deaf(self.other, self.one)?);
        if self.ways == Direction::Both {
            self.silence.0.push(deaf(self.one, self.other)?);
        }
        context.note("cut");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        self.silence.wait_for_drops_at(&[server_host(self.one), server_host(self.other)])
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let ways = [(self.other, self.one), (self.one, self.other)];
        let ways = if self.ways == Direction::Both { &ways[..] } else { &ways[..1] };
        let unheard = count_suspected(context, self.duration, ways)?;
        context.note("the cut ends");
        Ok(self.silence.end()? + &unheard)
    }
}

/// See [`Fault::Isolate`](crate::rounds::fault::Fault::Isolate).
pub struct Isolate {
    apart: Vec<Server>,
    rest: Vec<Server>,
    duration: Duration,
    silence: DropRules,
}

impl Isolate {
    pub fn draw(rng: &mut FaultRng) -> Self {
        let minority = rng.number(1, rng.servers() as u64 / 2 + 1) as usize;
        let mut apart = rng.shuffled();
        let rest = apart.split_off(minority);
        Self::of(apart, rest, rng.millis(1000, 6000))
    }

    /// A partition with these sides and this duration.
    pub fn of(apart: Vec<Server>, rest: Vec<Server>, duration: Duration) -> Self {
        Self { apart, rest, duration, silence: DropRules(Vec::new()) }
    }
}

impl FaultInjection for Isolate {
    fn describe(&self) -> String {
        let names = |side: &[Server]| {
            side.iter().map(|server| format!("s{}", server + 1)).collect::<Vec<_>>().join(" ")
        };
        let apart = names(&self.apart);
        let rest = names(&self.rest);
        let ms = self.duration.as_millis();
        format!("{apart} | {rest} for {ms} ms")
    }

    fn allows_failover(&self) -> bool {
        self.apart.len() > 1 && self.rest.len() > 1
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        for (side, other) in [(&self.apart, &self.rest), (&self.rest, &self.apart)] {
            let servers = other.iter().map(|server| server_address(*server));
            let clients = other.iter().map(|server| client_address(*server));
            let unheard: Vec<_> = servers.chain(clients).collect();
            for server in side {
                for machine in [server_host(*server), client_host(*server)] {
                    self.silence.0.push(DropRule::install(&machine, &unheard, DropRate::All)?);
                }
            }
        }

        let sides = [&self.apart, &self.rest].map(|side| side.iter().copied().collect());
        context.recorder.note(OpKind::Cut(sides.into()));
        context.note("cut");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        let servers = self.apart.iter().chain(&self.rest);
        self.silence
            .wait_for_drops_at(&servers.map(|server| server_host(*server)).collect::<Vec<_>>())
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let across = |one: &Server| {
            let one = *one;
            self.rest.iter().flat_map(move |other| [(one, *other), (*other, one)])
        };
        let ways: Vec<_> = self.apart.iter().flat_map(across).collect();
        let unheard = count_suspected(context, self.duration, &ways)?;
        context.recorder.note(OpKind::Healed);
        context.note("the cut ends");
        Ok(self.silence.end()? + &unheard)
    }
}

/// See [`Fault::Loss`](crate::rounds::fault::Fault::Loss).
pub struct Loss {
    percent: u64,
    /// The lossy paths: the receiving host, the source address and a description.
    ways: Vec<(String, String, String)>,
    duration: Duration,
    silence: DropRules,
}

impl Loss {
    /// Picks up to three paths, between servers or between a server and its clients.
    pub fn draw(rng: &mut FaultRng) -> Self {
        let mut ways = Vec::new();
        for _ in 0..rng.number(1, 4) {
            let order = rng.shuffled();
            let from = order[0];
            let to = order[1];
            ways.push(match rng.number(0, 4) {
                0 => (client_host(to), server_address(to), format!("s{0} to its clients", to + 1)),
                1 => (
                    server_host(to),
                    client_address(to),
                    format!("the clients of s{0} to it", to + 1),
                ),
                _ => {
                    (server_host(to), server_address(from), format!("s{} to s{}", from + 1, to + 1))
                }
            });
        }

        let percent = rng.number(1, 31);
        let duration = rng.millis(2000, 5000);
        Self { percent, ways, duration, silence: DropRules(Vec::new()) }
    }
}

impl FaultInjection for Loss {
    fn describe(&self) -> String {
        let ways: Vec<_> = self.ways.iter().map(|(_, _, way)| way.as_str()).collect();
        format!(
            "{} % lost from {} for {} ms",
            self.percent,
            ways.join(", "),
            self.duration.as_millis()
        )
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        for (machine, address, _) in &self.ways {
            let share = DropRate::Percent(self.percent);
            self.silence.0.push(DropRule::install(machine, std::slice::from_ref(address), share)?);
        }
        context.note("packets get lost");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        self.silence.wait_for_effect()
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        context.note("no packet gets lost any more");
        self.silence.end()
    }
}

/// See [`Fault::BandwidthLimit`](crate::rounds::fault::Fault::BandwidthLimit).
pub struct BandwidthFault {
    victim: Server,
    kbit: u64,
    duration: Duration,
    /// The limit, and when it was installed.
    narrow: Option<(BandwidthLimit, Instant)>,
    lasted: Duration,
}

impl BandwidthFault {
    /// Picks a bandwidth from below the load to above it.
    pub fn draw(rng: &mut FaultRng) -> Self {
        let victim = rng.shuffled()[0];
        let kbit = rng.number(64, 512);
        let duration = rng.millis(2000, 5000);
        Self { victim, kbit, duration, narrow: None, lasted: Duration::ZERO }
    }

    fn held_up(&self) -> Result<u64, String> {
        self.narrow.as_ref().ok_or("the cable is as it was")?.0.delayed_or_dropped()
    }
}

impl FaultInjection for BandwidthFault {
    fn describe(&self) -> String {
        let victim = self.victim + 1;
        let ms = self.duration.as_millis();
        format!("{} kbit/s to and from s{victim} for {ms} ms", self.kbit)
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        let limit = BandwidthLimit::install(&server_host(self.victim), self.kbit)?;
        self.narrow = Some((limit, Instant::now()));
        context.note("narrow");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        until("packets wait for each other", SHOW_MAX, || match self.held_up()? {
            0 => Err("none does".into()),
            _ => Ok(()),
        })
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let held_up = self.held_up()?;
        self.lasted = self.narrow.take().map(|(_, since)| since.elapsed()).unwrap_or_default();
        context.note("wide again");
        let ms = self.lasted.as_millis();
        Ok(format!("{held_up} times a packet waited or was dropped in {ms} ms"))
    }

    fn slowdown_overrun(&self) -> Duration {
        self.lasted.saturating_sub(self.duration)
    }
}

//! Latency, reordering and duplication, injected by routing packets through the relay.

use std::time::Duration;

use chatty_core::session::LinkState;
use chatty_simulations::history::Server;
use chatty_tests::until;

use crate::rounds::fault::{FaultInjection, FaultRng, RoundContext};
use crate::rounds::network::{client_address, client_host, server_address, server_host};
use crate::rounds::relay::{PathEnds, PathProfile, Relay, RelayCounts, address};

/// Under this load, the relay has a visible effect within this time.
const SHOW_MAX: Duration = Duration::from_secs(20);
/// How many packets must be reordered, and how many duplicated, before a round continues.
const MANY: u64 = 20;

/// A sender and receiver of packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Endpoint {
    Server(Server),
    Clients(Server),
}

impl Endpoint {
    fn machine(self) -> String {
        match self {
            Self::Server(server) => server_host(server),
            Self::Clients(server) => client_host(server),
        }
    }

    fn address(self) -> String {
        match self {
            Self::Server(server) => server_address(server),
            Self::Clients(server) => client_address(server),
        }
    }

    fn describe(self) -> String {
        match self {
            Self::Server(server) => format!("s{}", server + 1),
            Self::Clients(server) => format!("the clients of s{}", server + 1),
        }
    }
}

/// Two endpoints, and the treatment of packets in each direction.
struct Pair {
    one: Endpoint,
    other: Endpoint,
    there: PathProfile,
    back: PathProfile,
}

impl Pair {
    fn ends(&self) -> Result<PathEnds, String> {
        Ok((address(&self.one.address())?, address(&self.other.address())?))
    }
}

/// The relay and the paths routed through it.
struct RelayedPaths {
    pairs: Vec<Pair>,
    seed: u64,
    relay: Option<Relay>,
}

impl RelayedPaths {
    fn new(pairs: Vec<Pair>, rng: &mut FaultRng) -> Self {
        Self { pairs, seed: rng.number(0, u64::MAX), relay: None }
    }

    fn begin(&mut self) -> Result<(), String> {
        let relay = self.relay.insert(Relay::start(self.seed)?);
        for pair in &self.pairs {
            let (one, other) = pair.ends()?;
            relay.route(&pair.other.machine(), (other, one), pair.back)?;
            relay.route(&pair.one.machine(), (one, other), pair.there)?;
        }
        Ok(())
    }

    fn counts(&self) -> Result<Vec<(PathEnds, RelayCounts)>, String> {
        Ok(self.relay.as_ref().ok_or("no packet goes by the relay")?.counts())
    }

    fn sum(&self) -> Result<RelayCounts, String> {
        Ok(self.counts()?.into_iter().map(|(_, counts)| counts).sum())
    }

    /// Waits until packets have used every path.
    fn wait_for_traffic(&self) -> Result<(), String> {
        until("packets take every way by the relay", SHOW_MAX, || {
            match self.counts()?.iter().find(|(_, counts)| counts.forwarded == 0) {
                Some(((from, to), _)) => Err(format!("none from {from} to {to}")),
                None => Ok(()),
            }
        })
    }

    /// Restores all paths and returns the relay's counts.
    fn end(&mut self) -> Result<RelayCounts, String> {
        if let Some(relay) = &mut self.relay {
            relay.end()?;
        }

        let sum = self.sum()?;
        self.relay = None;
        if sum.dropped > 0 {
            return Err(format!("the relay had no room for {} packets", sum.dropped));
        }
        Ok(sum)
    }
}

/// See [`Fault::HighLatency`](crate::rounds::fault::Fault::HighLatency).
pub struct HighLatency {
    paths: RelayedPaths,
    duration: Duration,
}

impl HighLatency {
    /// Picks a server and either one or all of the others. Half the time the latency is symmetric.
    /// One time in three the server's clients are distant too.
    pub fn draw(rng: &mut FaultRng) -> Self {
        let order = rng.shuffled();
        let one = Endpoint::Server(order[0]);
        let rest = &order[1..];
        let others = if rng.one_in(2) { &rest[..1] } else { rest };
        let mut others: Vec<_> = others.iter().map(|other| Endpoint::Server(*other)).collect();
        if rng.one_in(3) {
            others.push(Endpoint::Clients(order[0]));
        }

        let there = Self::way(rng);
        let back = if rng.one_in(2) { there } else { Self::way(rng) };
        let pair = |other| Pair { one, other, there, back };
        let led = RelayedPaths::new(others.into_iter().map(pair).collect(), rng);
        Self { paths: led, duration: rng.millis(3000, 6000) }
    }

    fn way(rng: &mut FaultRng) -> PathProfile {
        let base = Duration::from_millis(rng.number(100, 301));
        PathProfile {
            base,
            jitter: Duration::from_millis(rng.number(0, 81)),
            ..PathProfile::default()
        }
    }

    /// The round-trip time of a delayed link as its server reports it, unless another fault has
    /// taken it down.
    fn round_trip(&self, context: &RoundContext<'_>) -> Option<Duration> {
        let Pair { one: Endpoint::Server(one), other: Endpoint::Server(other), .. } =
            self.paths.pairs.first()?
        else {
            return None;
        };

        let status = context.stage.status(*one).ok()?;
        let name = context.stage.name(*other);
        let link = status.links.iter().find(|link| link.server.as_str() == name)?;
        (link.state == LinkState::Up).then(|| Duration::from_micros(link.rtt_micros))
    }
}

impl FaultInjection for HighLatency {
    fn describe(&self) -> String {
        let others: Vec<_> = self.paths.pairs.iter().map(|pair| pair.other.describe()).collect();
        let Some(Pair { one, there, back, .. }) = self.paths.pairs.first() else {
            return String::new();
        };

        let way = |way: &PathProfile| {
            let base = way.base;
            let jitter = way.jitter;
            format!("{} to {} ms", base.as_millis(), (base + jitter).as_millis())
        };
        let length = if there == back {
            way(there)
        } else {
            format!("{} there, {} back", way(there), way(back))
        };
        let ms = self.duration.as_millis();
        format!("{} far from {}, {length}, for {ms} ms", one.describe(), others.join(" "))
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        self.paths.begin()?;
        context.note("far");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        self.paths.wait_for_traffic()
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let round_trip = self
            .round_trip(context)
            .map(|rtt| format!(", a round trip takes {} ms", rtt.as_millis()));
        let sum = self.paths.end()?;
        let left = sum.forwarded;
        let mean = sum.mean();
        context.note("near again");

        let least = self.paths.pairs.iter().map(|pair| pair.there.base.min(pair.back.base)).min();
        if Some(mean) < least {
            return Err(format!("packets took {} ms on their way", mean.as_millis()));
        }
        Ok(format!("{left} packets took {} ms{}", mean.as_millis(), round_trip.unwrap_or_default()))
    }
}

/// See [`Fault::Reorder`](crate::rounds::fault::Fault::Reorder).
pub struct Reorder {
    paths: RelayedPaths,
    duration: Duration,
}

impl Reorder {
    /// Up to three pairs: servers, or a server and its clients.
    pub fn draw(rng: &mut FaultRng) -> Self {
        let millis = |rng: &mut FaultRng, from, to| Duration::from_millis(rng.number(from, to));
        let way = PathProfile {
            base: millis(rng, 0, 20),
            jitter: millis(rng, 2, 60),
            held_percent: rng.number(5, 31),
            hold: millis(rng, 20, 150),
            doubled_percent: rng.number(5, 31),
        };

        let mut ends = std::collections::BTreeSet::new();
        for _ in 0..rng.number(1, 4) {
            let order = rng.shuffled();
            let one = order[0].min(order[1]);
            let other = order[0].max(order[1]);
            let other =
                if rng.one_in(4) { Endpoint::Clients(one) } else { Endpoint::Server(other) };
            ends.insert((Endpoint::Server(one), other));
        }

        let pair = |(one, other)| Pair { one, other, there: way, back: way };
        let led = RelayedPaths::new(ends.into_iter().map(pair).collect(), rng);
        Self { paths: led, duration: rng.millis(2000, 5000) }
    }
}

/// Checks that enough packets were reordered and duplicated.
fn check_enough_disorder(counts: &RelayCounts) -> Result<(), String> {
    let RelayCounts { forwarded: left, overtaken, doubled, .. } = counts;
    if *overtaken >= MANY && *doubled >= MANY {
        return Ok(());
    }
    Err(format!("of {left} packets {overtaken} were overtaken and {doubled} went twice"))
}

impl FaultInjection for Reorder {
    fn describe(&self) -> String {
        let pairs: Vec<_> = self.paths.pairs.iter().collect();
        let Some(way) = pairs.first().map(|pair| pair.there) else { return String::new() };
        let names = pairs
            .iter()
            .map(|pair| format!("{} and {}", pair.one.describe(), pair.other.describe()));

        format!(
            "between {} packets take {} to {} ms, {} % of them {} ms more, {} % go twice, for {} ms",
            names.collect::<Vec<_>>().join(", "),
            way.base.as_millis(),
            (way.base + way.jitter).as_millis(),
            way.held_percent,
            way.hold.as_millis(),
            way.doubled_percent,
            self.duration.as_millis(),
        )
    }

    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String> {
        self.paths.begin()?;
        context.note("packets overtake each other and come twice");
        Ok(())
    }

    fn wait_for_effect(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        self.paths.wait_for_traffic()?;
        until("many packets are overtaken and doubled", SHOW_MAX, || {
            check_enough_disorder(&self.paths.sum()?)
        })
    }

    fn duration(&self) -> Duration {
        self.duration
    }

    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String> {
        let sum = self.paths.end()?;
        context.note("packets come as they are sent");
        check_enough_disorder(&sum)?;
        let RelayCounts { forwarded: left, overtaken, doubled, .. } = sum;
        Ok(format!("of {left} packets {overtaken} were overtaken, {doubled} went twice"))
    }
}

//! Regression gates: the formulas for the broadcast's cost, checked against the real core.
//!
//! Each gate reports its measurement even when it passes, so that the table of results is
//! informative. `chatty-simulations gates` runs them all, and so do the tests in `tests/cost.rs`.

use std::num::NonZeroU8;
use std::time::Duration;

use chatty_core::config::{Feeds, InitialPush, Limits, Timing};

use super::memory::MemoryCluster;
use super::{Cost, Setting, TEXT_BYTES, measure};

/// A description of the measurement, as `Err` if the gate fails.
type GateResult = Result<String, String>;

/// A bound on a cost.
pub struct Gate {
    /// Its name.
    pub name: &'static str,
    /// A description of the bound.
    pub rule: &'static str,
    /// The cluster sizes checked on every commit.
    pub few: &'static [usize],
    /// The slower cluster sizes, checked before a release.
    pub many: &'static [usize],
    /// Checks the bound with this many servers.
    pub check: fn(usize) -> GateResult,
}

/// All gates.
pub const GATES: &[Gate] = &[
    Gate {
        name: "one-feed",
        rule: "N-1 copies of an event, exactly, once prunes have ceased",
        few: &[3, 5],
        many: &[25],
        check: one_feed,
    },
    Gate {
        name: "two-feeds",
        rule: "N-1 to 2(N-1) copies of an event",
        few: &[3, 5],
        many: &[25],
        check: two_feeds,
    },
    Gate {
        name: "all-feeds",
        rule: "N-1 to (N-1)² copies, nobody is pruned",
        few: &[3, 5],
        many: &[25],
        check: all_feeds,
    },
    Gate {
        name: "begin-pruned",
        rule: "a known mesh floods nothing, from the first event on",
        few: &[3, 5],
        many: &[25],
        check: begin_pruned,
    },
    Gate {
        name: "few-links",
        rule: "8 links a server: a tree costs N-1 copies and at most 1 % more, and stays whole",
        few: &[],
        many: &[100],
        check: few_links,
    },
    Gate {
        name: "repair",
        rule: "without a fault nothing is asked for",
        few: &[3, 5],
        many: &[25, 80],
        check: no_repair,
    },
    Gate {
        name: "have-frames",
        rule: "two Have frames a link and tick and one an event to its own server, at most; no more \
               prefixes in them than that, however much is said",
        few: &[5],
        many: &[10],
        check: have_frames,
    },
    Gate {
        name: "bytes",
        rule: "a copy costs 115 bytes beside its text, a Have 31 beside its frame",
        few: &[3],
        many: &[25],
        check: bytes,
    },
    Gate {
        name: "memory",
        rule: "servers hold no more after many events than after some",
        few: &[3],
        many: &[12],
        check: memory,
    },
    Gate {
        name: "memory-guests",
        rule: "nor do they when everybody and every link has gone and come again 80 times and not 20",
        few: &[3],
        many: &[],
        check: reconnects,
    },
    Gate {
        name: "memory-runs",
        rule: "each start of a server costs every server at most 600 bytes for good",
        few: &[3],
        many: &[],
        check: runs,
    },
];

impl Gate {
    /// Checks the bound with each of these cluster sizes.
    ///
    /// # Errors
    /// The measurement that violates it.
    pub fn run(&self, servers: &[usize]) -> GateResult {
        let mut found = Vec::new();
        for servers in servers {
            match (self.check)(*servers) {
                Ok(report) => found.push(format!("{servers}: {report}")),
                Err(report) => return Err(format!("{servers} servers: {report}")),
            }
        }
        Ok(found.join(", "))
    }
}

/// Wraps a measurement as a pass or a failure.
fn verdict(found: String, is_met: bool) -> GateResult {
    if is_met { Ok(found) } else { Err(found) }
}

const fn feeds(n: u8) -> Feeds {
    match NonZeroU8::new(n) {
        Some(n) => Feeds::Some(n),
        None => Feeds::All,
    }
}

fn calm(servers: usize, feeds: Feeds, start: InitialPush) -> Result<Cost, String> {
    let cost = measure(&Setting::calm(servers, feeds, start, 1))?;
    if !cost.settled {
        return Err("prunes do not cease".into());
    }
    if cost.times.events != cost.traffic.said || cost.traffic.said == 0 {
        return Err(format!("{} of {} events arrived", cost.times.events, cost.traffic.said));
    }
    Ok(cost)
}

fn copies(cost: &Cost) -> String {
    format!("{:.2} copies", cost.per_event(cost.traffic.copies))
}

fn one_feed(servers: usize) -> GateResult {
    let cost = calm(servers, feeds(1), InitialPush::Flooded)?;
    verdict(copies(&cost), cost.traffic.copies == cost.traffic.said * (servers as u64 - 1))
}

fn two_feeds(servers: usize) -> GateResult {
    let cost = calm(servers, feeds(2), InitialPush::Flooded)?;
    let least = cost.traffic.said * (servers as u64 - 1);
    verdict(copies(&cost), (least..=2 * least).contains(&cost.traffic.copies))
}

fn all_feeds(servers: usize) -> GateResult {
    let cost = calm(servers, Feeds::All, InitialPush::Flooded)?;
    let others = servers as u64 - 1;
    let least = cost.traffic.said * others;
    let prunes = cost.before.prunes.frames + cost.traffic.prunes.frames;
    let is_met = (least..=least * others).contains(&cost.traffic.copies) && prunes == 0;
    verdict(copies(&cost), is_met)
}

fn begin_pruned(servers: usize) -> GateResult {
    let mut found = Vec::new();
    for max in [1, 2] {
        let cost = calm(servers, feeds(max), InitialPush::Pruned)?;
        let first = cost.before;
        let prunes = cost.before.prunes.frames;
        let least = first.said * (servers as u64 - 1);
        let each = first.copies as f64 / first.said.max(1) as f64;
        let describe = format!("{max} feeds {each:.2} copies at first, {prunes} prunes");
        let is_met = (least..=u64::from(max) * least).contains(&first.copies) && prunes == 0;
        found.push(verdict(describe, is_met)?);
    }
    Ok(found.join(", "))
}

fn few_links(servers: usize) -> GateResult {
    let cost = calm(servers, feeds(1), InitialPush::Flooded)?;
    let least = cost.traffic.said * (servers as u64 - 1);
    let wants = cost.before.wants.frames + cost.traffic.wants.frames;
    let found =
        format!("{}, {wants} asked for, {:.2} links on average", copies(&cost), cost.hops.mean());
    let within = (least..=least + least / 100).contains(&cost.traffic.copies);
    verdict(found, wants == 0 && within)
}

fn no_repair(servers: usize) -> GateResult {
    let settings = match servers {
        3 => vec![(Feeds::All, InitialPush::Flooded)],
        5 => vec![(feeds(2), InitialPush::Flooded), (feeds(1), InitialPush::Flooded)],
        25 => vec![(feeds(2), InitialPush::Pruned)],
        _ => vec![(feeds(2), InitialPush::Flooded)],
    };

    let mut events = 0;
    for (feeds, start) in settings {
        // With few links, a prune may come late. This gate doesn't wait for the last ones.
        let cost = measure(&Setting::calm(servers, feeds, start, 1))?;
        for traffic in [cost.before, cost.traffic] {
            events += traffic.said;
            if traffic.wants.frames + traffic.ranges.frames + traffic.repairs > 0 {
                let wants = traffic.wants.frames;
                let again = traffic.repairs;
                return Err(format!("{feeds:?}: {wants} asked for, {again} copies sent again"));
            }
        }
    }
    Ok(format!("{events} events, 0 asked for"))
}

fn have_frames(servers: usize) -> GateResult {
    let gap = Duration::from_millis(20); // 50 events a second of each: several in a tick
    let length = Duration::from_secs(3);
    let calm = Setting::calm(servers, feeds(2), InitialPush::Pruned, 1);
    let cost = measure(&Setting { gap, length, ..calm })?;
    let tick = Timing::default().have_tick;
    let n = servers as u64;
    let ticks = length.div_duration_f64(tick).ceil() as u64 + 1;

    // A `Have` is sent alone at the tick, or with other frames in the tick's second half.
    let rounds = n * (n - 1) * ticks * 2;
    let acks = (n - 1) * cost.traffic.said;
    let frames = rounds + acks;
    let prefixes = rounds * n + acks;
    let sent = cost.traffic.have.frames;
    let haves = cost.traffic.haves;
    let found = format!("{sent} of {frames}, {haves} prefixes of {prefixes}");
    verdict(found, sent <= frames && haves <= prefixes)
}

fn bytes(servers: usize) -> GateResult {
    let cost = calm(servers, feeds(2), InitialPush::Flooded)?;
    let Cost { traffic, .. } = &cost;
    let copy = traffic.events.bytes as f64 / traffic.copies as f64;

    // Each frame has seven bytes of overhead: length, kind and count.
    let have = (traffic.have.bytes - 7 * traffic.have.frames) as f64 / traffic.haves.max(1) as f64;
    let all = cost.per_event(traffic.all.bytes);
    let n = servers as u64;
    let is_met = copy <= (TEXT_BYTES + 115) as f64
        && have <= 31.0
        && traffic.haves <= traffic.said * n * (n - 1);
    verdict(format!("{copy:.1} a copy, {have:.1} a Have, {all:.0} an event in all"), is_met)
}

/// Small limits, so that growth beyond them shows quickly.
fn small() -> Limits {
    Limits {
        tail_events: 64,
        tails_bytes: 32 * 1024,
        recent_lines: 256,
        recent_mids: 512,
        ..Limits::default()
    }
}

fn memory(servers: usize) -> GateResult {
    // With more servers, it takes longer to reach all limits.
    let (soon, late) = if servers == 3 { (10_000, 100_000) } else { (15_000, 30_000) };
    let mut memory = MemoryCluster::new(servers, Feeds::DEFAULT, small()).with_users();
    memory.send_until(soon);
    let before = memory.sizes();
    memory.send_until(late);
    let after = memory.sizes();
    memory.check()?;
    let found = format!("{} bytes after {soon}, {} after {late}", most(&before), most(&after));
    let grown = before.iter().zip(&after).any(|(before, after)| *after > before + before / 50);
    verdict(found, !grown)
}

fn most(sizes: &[usize]) -> usize {
    sizes.iter().copied().max().unwrap_or(0)
}

/// The size of the largest server after `soon` repetitions of an action, and after `late` more.
fn grown(
    servers: usize,
    [soon, late]: [u64; 2],
    happens: fn(&mut MemoryCluster),
) -> Result<[usize; 2], String> {
    let mut memory = MemoryCluster::new(servers, Feeds::DEFAULT, small()).with_disks().with_users();
    let mut after = |times: u64| {
        for _ in 0..times {
            memory.send_until(memory.sent() + 240);
            happens(&mut memory);
        }
        memory.check().map(|()| most(&memory.sizes()))
    };
    Ok([after(soon)?, after(late)?])
}

fn reconnects(servers: usize) -> GateResult {
    let [before, after] = grown(servers, [20, 60], MemoryCluster::reconnect_all)?;
    verdict(format!("{before} bytes, then {after}"), after <= before + before / 50)
}

fn runs(servers: usize) -> GateResult {
    let [before, after] = grown(servers, [10, 30], MemoryCluster::restart_all)?;
    let each = after.saturating_sub(before) / (30 * servers);
    verdict(format!("{each} bytes"), each <= 600)
}

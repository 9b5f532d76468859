//! Reports the benchmark's results, including lost and duplicated messages.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::Plan;
use super::histogram::Histogram;
use super::load_client::ClientReport;
use super::processes::{ProcessUsage, Usage};
use crate::Trouble;
use crate::output::printer::{Paint, Printer};

#[derive(Serialize)]
pub struct Latency {
    count: u64,
    p50_ms: f64,
    p90_ms: f64,
    p99_ms: f64,
    max_ms: f64,
}

impl Latency {
    pub fn of(histogram: &Histogram) -> Self {
        let ms = |micros: u64| std::time::Duration::from_micros(micros).as_secs_f64() * 1e3;
        Self {
            count: histogram.total(),
            p50_ms: ms(histogram.permille(500)),
            p90_ms: ms(histogram.permille(900)),
            p99_ms: ms(histogram.permille(990)),
            max_ms: ms(histogram.max()),
        }
    }

    /// A human-readable summary.
    pub fn summary(&self) -> String {
        let Self { count, p50_ms, p99_ms, max_ms, .. } = self;
        format!("p50 {p50_ms:.1} ms, p99 {p99_ms:.1} ms, max {max_ms:.1} ms ({count})")
    }
}

#[derive(Serialize)]
struct BenchReport {
    clients: usize,
    rooms: usize,
    members: usize,
    body: usize,
    seconds: f64,
    said: u64,
    skipped: u64,
    acknowledged_per_s: f64,
    delivered_per_s: f64,
    stored: Latency,
    replicated: Latency,
    same_server: Latency,
    other_server: Latency,
    quiet_senders: Latency,
    failovers: u64,
    /// The failovers, by reason.
    failovers_by_reason: BTreeMap<String, u64>,
    unanswered: usize,
    late: u64,
    lost: u64,
    repeated: u64,
    own_cpu_s: f64,
    servers: Vec<ProcessUsage>,
}

pub fn print(
    out: Printer,
    plan: &Plan,
    reports: &[ClientReport],
    used: &Usage,
) -> Result<(), Trouble> {
    let merged = |part: fn(&ClientReport) -> &Histogram| {
        let mut sum = Histogram::default();
        reports.iter().for_each(|report| sum.merge(part(report)));
        Latency::of(&sum)
    };
    let sum = |part: fn(&ClientReport) -> u64| reports.iter().map(part).sum::<u64>();
    let per_s = |count: u64| {
        let count = f64::from(u32::try_from(count).unwrap_or(u32::MAX));
        count / plan.seconds.as_secs_f64()
    };
    let mut reasons: BTreeMap<String, u64> = BTreeMap::new();
    for (reason, count) in reports.iter().flat_map(|report| &report.lost_servers) {
        *reasons.entry(reason.clone()).or_insert(0) += count;
    }

    let found = BenchReport {
        clients: plan.clients,
        rooms: plan.rooms,
        members: plan.members(),
        body: plan.body,
        seconds: plan.seconds.as_secs_f64(),
        said: sum(|report| report.sent.values().sum()),
        skipped: sum(|report| report.skipped),
        acknowledged_per_s: per_s(sum(|report| report.acknowledged)),
        delivered_per_s: per_s(sum(|report| report.delivered)),
        stored: merged(|report| &report.stored),
        replicated: merged(|report| &report.replicated),
        same_server: merged(|report| &report.same),
        other_server: merged(|report| &report.other),
        quiet_senders: merged(|report| &report.quiet),
        failovers: reasons.values().sum(),
        failovers_by_reason: reasons,
        unanswered: reports.iter().map(|report| report.unanswered.len()).sum(),
        late: sum(|report| report.late),
        lost: lost(plan, reports),
        repeated: sum(|report| report.repeated),
        own_cpu_s: used.own_cpu_s,
        servers: used.servers.clone(),
    };
    out.print(&found, |paint| format_report(paint, plan, &found))?;

    let wrong = [
        (found.lost, "deliveries were lost"),
        (found.repeated, "deliveries were repeated"),
        (u64::try_from(found.unanswered).unwrap_or(u64::MAX), "messages were not acknowledged"),
    ];
    let problems: Vec<_> = wrong
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| format!("{count} {what}"))
        .collect();
    if problems.is_empty() { Ok(()) } else { Err(Trouble::Say(problems.join(", "))) }
}

/// Counts the acknowledged messages that a member of their room did not receive.
fn lost(plan: &Plan, reports: &[ClientReport]) -> u64 {
    let mut sent: BTreeMap<usize, Vec<(usize, u64)>> = BTreeMap::new();
    let mut open: BTreeSet<(usize, usize, u64)> = BTreeSet::new();
    for report in reports {
        for (room, count) in &report.sent {
            sent.entry(*room).or_default().push((report.client, *count));
        }
        open.extend(report.unanswered.iter().map(|(room, n)| (*room, report.client, *n)));
    }

    let mut lost = 0;
    for report in reports {
        for room in plan.rooms_of(report.client) {
            for (sender, count) in sent.get(&room).into_iter().flatten() {
                let got = report.received_numbers.get(&room).and_then(|got| got.get(sender));
                let missing = |n: &u64| got.is_none_or(|got| !got.contains(*n));
                let missing = (0..*count).filter(missing);
                let acknowledged = missing.filter(|n| !open.contains(&(room, *sender, *n)));
                lost += acknowledged.count() as u64;
            }
        }
    }
    lost
}

fn format_report(paint: Paint, plan: &Plan, found: &BenchReport) -> String {
    let how = match plan.window {
        Some(window) => format!("closed loop, {window} outstanding each"),
        None => format!("open loop, {} a second", plan.rate),
    };
    let mut text = format!(
        "{} clients, {} senders, {} rooms of {}, {} bytes, {how}, {} s\n",
        found.clients,
        plan.senders(),
        found.rooms,
        found.members,
        found.body,
        found.seconds
    );

    text += &format!(
        "acknowledged {:>10.1} /s\ndelivered    {:>10.1} /s\n",
        found.acknowledged_per_s, found.delivered_per_s
    );
    text += &paint.dim("latency, ms             p50      p90      p99      max      count\n");

    let quiet = Some(("quiet senders", &found.quiet_senders)).filter(|_| plan.quiet_senders > 0);
    let rows = [
        ("stored", &found.stored),
        ("replicated", &found.replicated),
        ("same server", &found.same_server),
        ("other server", &found.other_server),
    ];
    for (name, latency) in rows.into_iter().chain(quiet) {
        let Latency { count, p50_ms, p90_ms, p99_ms, max_ms } = latency;
        text += &format!(
            "{name:<18} {p50_ms:>8.2} {p90_ms:>8.2} {p99_ms:>8.2} {max_ms:>8.2} {count:>10}\n"
        );
    }

    for ProcessUsage { server, cpu_s, rss_mib } in &found.servers {
        text += &format!("{server:<12} {cpu_s:>8.2} s CPU  {rss_mib:>8.1} MiB resident\n");
    }

    text += &format!("clients      {:>8.2} s CPU\n", found.own_cpu_s);
    text += &format!(
        "{} said, {} unanswered, {} lost, {} repeated, {} fail-overs",
        found.said, found.unanswered, found.lost, found.repeated, found.failovers
    );
    if found.skipped > 0 {
        text += &format!(
            "\n{:>12} messages were skipped, because their senders were behind",
            found.skipped
        );
    }

    if found.late > 0 {
        text += &format!("\n{:>12} deliveries were late", found.late);
    }
    for (reason, count) in &found.failovers_by_reason {
        text += &format!("\n{count:>12} because: {reason}");
    }
    text
}

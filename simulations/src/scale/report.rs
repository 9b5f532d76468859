//! Generates `scale.md` and its charts from the results, and the few rows that
//! `docs/operate/performance.md` shows.

mod charts;
mod prose;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

use chatty_core::config::{Feeds, InitialPush};

use super::command::Command;
use super::graph::MESH_MAX;
use super::memory::Growth;
use super::results::SavedResults;
use super::{Cost, Setting};
use prose::{
    AFTER_CALM, AFTER_DYING, AFTER_MEMORY, AFTER_RATES, BEGIN, CALM, DYING, MEMORY, RATES,
};

/// At the usual rate, each sender sends once per second.
const USUAL_GAP: Duration = Duration::from_secs(1);

/// The header of the table that is printed during the measurement.
pub const HEAD: &str = "\
| servers | feeds | begin | died | copies | `Have` frames | payload | `Have` | all bytes | hops | on all disks, ms | prunes | asked | at first |
|---|---|---|---|---|---|---|---|---|---|---|---|---|---|";

/// One row of that table.
pub fn row(cost: &Cost) -> String {
    let traffic = &cost.traffic;
    format!(
        "| {} | {} | {} | {:.3} | {:.3} | {} |",
        setting(cost),
        cost.died,
        each_event(cost),
        cost.per_event(traffic.prunes.frames),
        cost.per_event(traffic.wants.frames),
        at_first(cost),
    )
}

/// The per-event columns, from copies to times.
fn each_event(cost: &Cost) -> String {
    let traffic = &cost.traffic;
    format!(
        "{:.2} | {:.1} | {:.0} | {:.0} | {:.0} | {:.2} / {} | {:.2} / {:.2}",
        cost.per_event(traffic.copies),
        cost.per_event(traffic.have.frames),
        cost.per_event(traffic.events.bytes),
        cost.per_event(traffic.have.bytes),
        cost.per_event(traffic.all.bytes),
        cost.hops.mean(),
        cost.hops.most,
        ms(cost.times.median),
        ms(cost.times.most),
    )
}

fn setting(cost: &Cost) -> String {
    let begin = if cost.setting.start == InitialPush::Pruned { "pruned" } else { "flooded" };
    format!("{} | {} | {begin}", cost.setting.servers, feeds_name(cost.setting.feeds))
}

/// The copies per event and the prunes before the mesh settled.
fn at_first(cost: &Cost) -> String {
    let copies = cost.before.copies as f64 / cost.before.said.max(1) as f64;
    let goes_on = if cost.settled { "" } else { ", more went on" };
    format!("{copies:.1}, {} prunes{goes_on}", cost.before.prunes.frames)
}

fn feeds_name(feeds: Feeds) -> String {
    match feeds {
        Feeds::All => "all".into(),
        Feeds::Some(n) => n.to_string(),
    }
}

/// The initial state of real servers: pruned by the plan, if there is one.
fn real_start(servers: usize, feeds: Feeds) -> InitialPush {
    if servers <= MESH_MAX && feeds != Feeds::All {
        InitialPush::Pruned
    } else {
        InitialPush::Flooded
    }
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1000.0
}

/// The report and its data.
#[derive(Clone, Debug)]
pub struct ScaleReport<'a> {
    saved: &'a SavedResults,
    costs: &'a [Cost],
    growths: &'a [Growth],
}

impl<'a> ScaleReport<'a> {
    /// Creates a report of all saved results.
    pub fn new(saved: &'a SavedResults) -> Self {
        Self { saved, costs: saved.costs(), growths: saved.growths() }
    }

    /// Writes the report and its charts.
    ///
    /// # Errors
    /// An I/O error.
    pub fn write(&self, folder: &Path) -> io::Result<()> {
        fs::create_dir_all(folder)?;
        for (name, content) in self.files() {
            fs::write(folder.join(name), content)?;
        }
        Ok(())
    }

    /// The names and contents of the report's files.
    pub fn files(&self) -> Vec<(String, String)> {
        let drawings = self.plots().into_iter();
        let mut files: Vec<(String, String)> =
            drawings.map(|(name, plot)| (format!("scale-{name}.svg"), plot.svg())).collect();
        files.push(("scale.md".into(), self.text()));
        files
    }

    /// The rows for `docs/operate/performance.md`: the real initial state, without faults.
    pub fn rows(&self) -> Vec<String> {
        let as_servers_do = |cost: &&Cost| {
            let Setting { servers, feeds, start, .. } = cost.setting;
            (feeds, start) == (Feeds::DEFAULT, real_start(servers, Feeds::DEFAULT))
        };

        let row = |cost: &Cost| {
            format!(
                "| {} | {:.0} | {:.0} | {:.1}, {:.1} ms |",
                cost.setting.servers,
                cost.per_event(cost.traffic.copies),
                cost.per_event(cost.traffic.all.bytes),
                ms(cost.times.median),
                ms(cost.times.most),
            )
        };
        self.fault_free().filter(as_servers_do).map(row).collect()
    }

    fn text(&self) -> String {
        let mut text =
            format!("# Scale\n\nWhat the broadcast costs with {} servers. ", self.size_list());
        text.push_str(BEGIN);
        text.push_str(&self.missing());
        self.calm(&mut text);
        self.churn(&mut text);
        self.rates(&mut text);
        self.memory(&mut text);
        text
    }

    /// Describes what the command without options has yet to measure.
    fn missing(&self) -> String {
        let whole = Command::with_defaults();
        let mut runs: BTreeMap<usize, (usize, usize)> = BTreeMap::new();
        for setting in whole.settings() {
            let (missing, all) = runs.entry(setting.servers).or_default();
            *missing += usize::from(self.saved.cost(&setting).is_none());
            *all += 1;
        }

        let runs = runs.into_iter().filter(|(_, (missing, _))| *missing > 0);
        let runs =
            runs.map(|(n, (missing, all))| format!("{missing} of {all} runs of {n} servers"));
        let memory = whole.growths().filter(|(n, events)| self.saved.growth(*n, *events).is_none());
        let memory =
            memory.map(|(n, events)| format!("the memory of {n} servers at {events} events"));
        match runs.chain(memory).collect::<Vec<_>>() {
            missing if missing.is_empty() => String::new(),
            missing => {
                format!(
                    "**Not measured yet**: {}. The command goes on there.\n\n",
                    missing.join(", ")
                )
            }
        }
    }

    fn size_list(&self) -> String {
        let sizes: Vec<String> = self.sizes().marks.iter().map(f64::to_string).collect();
        match sizes.split_last() {
            Some((last, others)) if !others.is_empty() => {
                format!("{} and {last}", others.join(", "))
            }
            _ => sizes.concat(),
        }
    }

    /// The results without faults, at the usual rate.
    fn fault_free(&self) -> impl Iterator<Item = &Cost> {
        self.costs.iter().filter(|cost| cost.setting.churn == 0 && cost.setting.gap == USUAL_GAP)
    }

    fn calm(&self, text: &mut String) {
        text.push_str(CALM);
        text.push_str(
            "| servers | feeds | begin | events | copies | `Have` frames | payload | `Have` | all bytes | hops, mean / most | on all disks after, median / most | at first: copies, prunes in all |\n\
             |---|---|---|---|---|---|---|---|---|---|---|---|\n",
        );

        for cost in self.fault_free() {
            let sent = cost.traffic.said;
            let setting = setting(cost);
            let each = each_event(cost);
            let first = at_first(cost);
            let _ = writeln!(text, "| {setting} | {sent} | {each} ms | {first} |");
        }

        let requests: u64 =
            self.fault_free().map(|c| c.before.wants.frames + c.traffic.wants.frames).sum();
        let requests =
            if requests == 0 { "nothing".into() } else { format!("{requests} times something") };
        text.push_str(&AFTER_CALM.replace("ASKED", &requests));
    }

    fn churn(&self, text: &mut String) {
        text.push_str(DYING);
        text.push_str(
            "| servers | feeds | begin | died | events | copies | prunes | asked for | came of asking | all bytes | hops, mean / most | on all disks after, median / 99 % / most | died with their server |\n\
             |---|---|---|---|---|---|---|---|---|---|---|---|---|\n",
        );

        for cost in self.costs.iter().filter(|cost| cost.setting.churn > 0) {
            let traffic = &cost.traffic;
            let _ = writeln!(
                text,
                "| {} | {} | {} | {:.2} | {:.2} | {:.2} | {:.2} | {:.0} | {:.2} / {} | {:.2} / {:.1} / {:.0} ms | {} |",
                setting(cost),
                cost.died,
                traffic.said,
                cost.per_event(traffic.copies),
                cost.per_event(traffic.prunes.frames),
                cost.per_event(traffic.wants.frames),
                cost.per_event(cost.repaired),
                cost.per_event(traffic.all.bytes),
                cost.hops.mean(),
                cost.hops.most,
                ms(cost.times.median),
                ms(cost.times.ninety_nine),
                ms(cost.times.most),
                cost.alone,
            );
        }
        text.push_str(AFTER_DYING);
    }

    fn rates(&self, text: &mut String) {
        text.push_str(RATES);
        text.push_str(
            "| servers | events a second | events | copies | `Have` frames | payload | `Have` | part of `Have` in all bytes |\n\
             |---|---|---|---|---|---|---|---|\n",
        );

        let busy = |cost: &&Cost| cost.setting.gap != USUAL_GAP;
        let sizes: BTreeSet<usize> =
            self.costs.iter().filter(busy).map(|cost| cost.setting.servers).collect();
        let usual = |cost: &&Cost| {
            let Setting { servers, feeds, start, churn, .. } = cost.setting;
            let begins = real_start(servers, Feeds::DEFAULT);
            sizes.contains(&servers) && (feeds, start, churn) == (Feeds::DEFAULT, begins, 0)
        };

        for cost in self.costs.iter().filter(usual) {
            let traffic = &cost.traffic;
            let _ = writeln!(
                text,
                "| {} | {:.0} | {} | {:.2} | {:.1} | {:.0} | {:.0} | {:.0} % |",
                cost.setting.servers,
                traffic.said as f64 / cost.setting.length.as_secs_f64(),
                traffic.said,
                cost.per_event(traffic.copies),
                cost.per_event(traffic.have.frames),
                cost.per_event(traffic.events.bytes),
                cost.per_event(traffic.have.bytes),
                100.0 * traffic.have.bytes as f64 / traffic.all.bytes.max(1) as f64,
            );
        }
        text.push_str(AFTER_RATES);
    }

    fn memory(&self, text: &mut String) {
        text.push_str(MEMORY);
        let names: Vec<String> =
            self.growths.iter().map(|growth| format!("{} servers", growth.servers)).collect();
        let _ = writeln!(text, "| after events | {} |", names.join(" | "));
        let _ = writeln!(text, "|---|{}", "---|".repeat(names.len()));
        let rows = self.growths.iter().map(|growth| growth.points.len()).max().unwrap_or(0);
        for nth in 0..rows {
            let points: Vec<_> = self.growths.iter().map(|growth| growth.points.get(nth)).collect();
            let events = points.iter().flatten().map(|point| point.0).max().unwrap_or(0);
            let held = |point: &Option<&(u64, usize)>| {
                point.map_or_else(String::new, |(_, bytes)| format!("{:.2}", *bytes as f64 / 1e6))
            };
            let held: Vec<String> = points.iter().map(held).collect();
            let _ = writeln!(text, "| {events} | {} |", held.join(" | "));
        }
        text.push_str(AFTER_MEMORY);
    }
}

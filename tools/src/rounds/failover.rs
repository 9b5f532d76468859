//! The README's fault-injection test: rounds of [`Mode::Kill`], reported for a first-time reader.

use std::fmt;
use std::time::{Duration, Instant};

use chatty_simulations::history::{Rule, Stall};

use super::modes::{local_testbed, reread, victim_of};
use super::report::artifacts::save_artifacts;
use super::round::run_round;
use super::{CheckedRound, Mode, Options, Verdict};

/// What happened to the messages of all rounds so far.
#[derive(Debug, Default)]
struct Totals {
    kills: u32,
    sent: usize,
    acknowledged: usize,
    refused: usize,
    unsure: usize,
    lost: usize,
    doubled: usize,
    reordered: usize,
}

impl Totals {
    fn add(&mut self, round: &CheckedRound) {
        let figures = &round.figures;
        self.kills += 1;
        self.sent += figures.sent;
        self.acknowledged += figures.replicated + figures.stored_only;
        self.refused += figures.refused;
        self.unsure += figures.unknown;
        self.lost += figures.replicated_lost + figures.stored_lost;
        self.doubled += round.broken(&[Rule::Duplicated]);
        self.reordered += round.broken(&[Rule::Reordered]);
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Servers killed  {:>6}", self.kills)?;
        writeln!(f, "Messages sent   {:>6}", self.sent)?;
        writeln!(f, "  acknowledged  {:>6}", self.acknowledged)?;
        writeln!(
            f,
            "  refused       {:>6}  (the test also posts as users whom it has kicked)",
            self.refused
        )?;

        if self.unsure > 0 {
            writeln!(
                f,
                "  unsure        {:>6}  (their senders got no definite answer)",
                self.unsure
            )?;
        }

        writeln!(f, "Lost            {:>6}", self.lost)?;
        writeln!(f, "Doubled         {:>6}", self.doubled)?;
        writeln!(f, "Out of order    {:>6}", self.reordered)
    }
}

/// Kills and restarts one server after another for about this long, and prints the totals.
///
/// # Errors
/// A description of why the servers or their clients could not be run.
pub fn failover(duration: Duration, options: &Options) -> Result<Verdict, String> {
    let (_ports, mut testbed) = local_testbed(options)?;
    println!("Three servers are running, with clients on each. Each round kills and restarts one.");
    let began = Instant::now();
    let mut totals = Totals::default();
    let mut timelines = Vec::new();
    for round in 1.. {
        let result = run_round(&mut testbed, Mode::Kill.plan(round, options))?;
        let checked = &result.judged;
        totals.add(checked);

        let victim = victim_of(&checked.history).ok_or("no server was killed")?;
        let pause = checked.stalls().values().map(Stall::longest).max().unwrap_or_default();
        println!(
            "Round {round}: killed {}. So far {} sent, {} lost, {} doubled. Clients waited at most {} ms.",
            testbed.name(victim),
            totals.sent,
            totals.lost,
            totals.doubled,
            pause.as_millis()
        );

        if !checked.passed() {
            let folder = options.folder.join(format!("round-{round}"));
            save_artifacts(&folder, &result, &testbed.servers)?;
            println!("\n{totals}");
            return Ok(Verdict::Failed);
        }

        timelines.extend(result.timelines);
        if began.elapsed() >= duration {
            break;
        }
    }

    let changes = reread(&testbed, &timelines)?;
    println!("\n{totals}");
    if !changes.is_empty() {
        println!("A later round changed the history of an earlier one:\n{}", changes.join("\n"));
        return Ok(Verdict::Failed);
    }
    Ok(if totals.acknowledged == 0 { Verdict::Inconclusive } else { Verdict::Passed })
}

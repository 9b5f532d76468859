//! Fault-injection rounds with real processes, each verified by the history checker.
//!
//! A round (`round`) has its own rooms and clients on each server (`clients`), which send messages
//! and perform other actions. Everything is recorded (`recorder`) while faults are injected
//! ([`Fault`] lists them and `faults` implements them). At the end, everything must be replicated
//! and all servers must agree, and every timeline is read from every server.
//!
//! `modes` repeats one fault and `torture` picks from all of them. The servers (`testbed`) run on
//! loopback, or on separate virtual hosts (`network`) if the fault needs that. The artifacts of a
//! failed round are saved in a folder (`report`).
//!
//! `half_dead` is different: it times what the users of each front end see while one server fails
//! by halves.

mod report;
mod clients;
mod failover;
mod fault;
mod faults;
mod half_dead;
pub(crate) mod network;
mod modes;
mod recorder;
mod relay;
mod round;
mod testbed;
mod timeline;
mod torture;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_simulations::history::{
    History, HistoryStats, Rule, Session, Stall, Verdict as Found, Violation, evaluate, stats,
};

use clients::pool::LONG_LIVED_PREFIXES;
use report::table::{Cell, Row};

pub use failover::failover;
pub use fault::Fault;
pub use half_dead::{HalfDead, HalfDeadFault, UserKind};
pub use torture::Torture;

/// The fault to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// One server is killed at a random moment and started again.
    Kill,
    /// All servers are killed at the same moment and started again.
    All,
    /// One server's data is deleted, then another's, then the third's.
    Wipe,
}

/// The options of a run.
#[derive(Clone, Debug)]
pub struct Options {
    /// The seed for timing and victims.
    pub seed: u64,
    /// The folder for the cluster and the artifacts. It is created and must not exist.
    pub folder: PathBuf,
    /// The UDP port of the first server; `None` looks for free ones.
    pub port: Option<u16>,
    /// Messages a second, of all clients together.
    pub rate: u32,
}

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// No guarantee was violated. Nothing is left of the run.
    Passed,
    /// No guarantee was violated, but some rule was never exercised.
    Inconclusive,
    /// A guarantee was violated or a round did not converge. The artifacts are in the folder.
    Failed,
}

/// Runs this many rounds of a fault.
///
/// # Errors
/// A description of the failure.
pub fn repeat(mode: Mode, rounds: u32, options: &Options) -> Result<Verdict, String> {
    modes::run(mode, rounds, options)
}

/// Runs a 2 | 1 partition of this length. It creates virtual hosts, so the process must have its
/// own namespaces.
///
/// # Errors
/// A description of the failure.
pub fn partition(cut: Duration, options: &Options) -> Result<Verdict, String> {
    modes::partition(cut, options)
}

/// Runs rounds of random faults. It creates virtual hosts, so the process must have its own
/// namespaces. The clusters use the temporary folder `work`, and failed rounds are saved in
/// `broken`.
///
/// # Errors
/// A description of the failure.
pub fn torture(torture: &Torture, work: &Path, broken: &Path) -> Result<Verdict, String> {
    torture.run(work, broken)
}

/// A finished round with the checker's results.
struct CheckedRound {
    history: History,
    violations: Vec<Violation>,
    /// How often each rule was exercised.
    judged: BTreeMap<Rule, u64>,
    figures: HistoryStats,
    /// Descriptions of what did not converge.
    errors: Vec<String>,
}

impl CheckedRound {
    fn new(history: History, errors: Vec<String>) -> Self {
        let Found { violations: broken, exercised: judged } = evaluate(&history);
        let figures = stats(&history);
        Self { history, violations: broken, judged, figures, errors }
    }

    fn passed(&self) -> bool {
        self.violations.is_empty() && self.errors.is_empty()
    }

    fn broken(&self, rules: &[Rule]) -> usize {
        self.violations.iter().filter(|violation| rules.contains(&violation.rule)).count()
    }

    /// The stalls of the long-lived senders and listeners.
    fn stalls(&self) -> BTreeMap<Session, Stall> {
        let stays = |who: &Session| {
            let name = self.history.sessions.get(*who);
            name.is_some_and(|name| LONG_LIVED_PREFIXES.iter().any(|begin| name.starts_with(begin)))
        };
        let stalls = self.figures.stalls.iter().filter(|(who, _)| stays(who));
        stalls.map(|(who, stall)| (*who, *stall)).collect()
    }

    /// The longest stall and whose it was.
    fn longest_stall(&self) -> String {
        let stalls = self.stalls();
        let Some((who, stall)) = stalls.iter().max_by_key(|(_, stall)| stall.longest()) else {
            return "none".into();
        };
        let name = self.history.sessions.get(*who).map_or("?", String::as_str);
        format!("{} ms ({name})", stall.longest().as_millis())
    }

    /// The cells that every table has.
    fn cells(&self) -> Row {
        let HistoryStats {
            sent,
            replicated,
            stored_only,
            replicated_lost,
            stored_lost,
            repaired,
            refused,
            unknown,
            ..
        } = &self.figures;

        let named = [Rule::Lost, Rule::Duplicated, Rule::Reordered];
        let others: Vec<_> = Rule::ALL.into_iter().filter(|rule| !named.contains(rule)).collect();
        vec![
            ("sent", Cell::Count(*sent)),
            ("replicated", Cell::Count(*replicated)),
            ("lost", Cell::Count(*replicated_lost)),
            ("refused", Cell::Count(*refused)),
            ("not known", Cell::Count(*unknown)),
            ("stored only", Cell::Count(*stored_only)),
            ("of these lost", Cell::Count(*stored_lost)),
            ("saved by its sender", Cell::Count(*repaired)),
            ("doubled", Cell::Count(self.broken(&[Rule::Duplicated]))),
            ("out of order", Cell::Count(self.broken(&[Rule::Reordered]))),
            ("other faults", Cell::Count(self.broken(&others) + self.errors.len())),
        ]
    }
}

//! The result of a run: a failure, or its statistics.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::time::Time;

use crate::faults::Counts;
use crate::history::Rule;
use crate::scenarios::Scene;

/// A run that violated an invariant.
#[derive(Clone, Debug)]
pub struct Failure {
    /// What went wrong.
    pub what: String,
    /// The simulated time.
    pub at: Time,
}

impl Failure {
    /// The kind of failure: its description without names and numbers. It is the same for two runs
    /// that fail for the same reason.
    pub fn kind(&self) -> String {
        let mut kind = String::new();
        let mut quoted = false;
        for char in self.what.chars() {
            match char {
                '"' => quoted = !quoted,
                _ if quoted => {}
                ':' | '{' | '(' | '[' if kind.len() > 8 => break,
                '0'..='9' => {
                    if !kind.ends_with('#') {
                        kind.push('#');
                    }
                }
                _ => kind.push(char),
            }
        }
        kind.trim().to_string()
    }
}

/// The statistics of a successful run.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The number of simulation steps.
    pub steps: u64,
    /// A hash of all steps, in order.
    pub trace_hash: u64,
    /// Faults that had an effect.
    pub faults: Counts,
    /// Faults that were injected but had no effect before they ended.
    pub ineffective: Counts,
    /// Faults that were scheduled but never found a target.
    pub missed: Counts,
    /// Messages sent and replicated.
    pub messages: u64,
    /// The number of operations in the checked history.
    pub operations: u64,
    /// How often each history rule was exercised.
    pub exercised: BTreeMap<Rule, u64>,
    /// How often users looked at their front ends.
    pub looks: u64,
    /// How many messages users typed into a front end.
    pub typed: u64,
    /// How many annotations of each kind were written.
    pub annotations: BTreeMap<&'static str, u64>,
    /// How many files were sent, replicated and so on.
    pub files: BTreeMap<&'static str, u64>,
    /// How many messages on screens were compared with the model of annotations.
    pub compared: u64,
    /// How often each scenario ran to completion.
    pub played: BTreeMap<Scene, u64>,
    /// How long the healed world took to converge.
    pub settled: Duration,
}

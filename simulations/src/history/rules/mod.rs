//! Checks a history against each consistency guarantee.

mod kicks;
mod messages;
mod pages;
mod sessions;
mod room_state;
mod timelines;

use std::collections::BTreeMap;

use chatty_core::time::Time;

use super::index::HistoryIndex;
use super::{History, Rule, Violation};

/// All violations in a history, in the order of [`Rule::ALL`].
pub fn check(history: &History) -> Vec<Violation> {
    evaluate(history).violations
}

/// The result of checking a history.
#[derive(Clone, Debug, Default)]
pub struct Verdict {
    /// All violations, in the order of [`Rule::ALL`].
    pub violations: Vec<Violation>,
    /// How often each rule was exercised. A rule that never was has proven nothing.
    pub exercised: BTreeMap<Rule, u64>,
}

/// Checks a history against all rules.
pub fn evaluate(history: &History) -> Verdict {
    let facts = HistoryIndex::of(history);
    let mut found = Findings::default();
    for rule in Rule::ALL {
        match rule {
            Rule::Lost => messages::lost(&facts, &mut found),
            Rule::Duplicated => messages::duplicated(&facts, &mut found),
            Rule::DirtyRead => messages::dirty_read(&facts, &mut found),
            Rule::Reordered => timelines::reordered(&facts, &mut found),
            Rule::ReadYourWrites => sessions::pages(&facts, Rule::ReadYourWrites, &mut found),
            Rule::MonotonicReads => sessions::pages(&facts, Rule::MonotonicReads, &mut found),
            Rule::Incomplete => pages::incomplete(&facts, &mut found),
            Rule::Unmarked => timelines::unmarked(&facts, &mut found),
            Rule::WritesFollowReads => sessions::writes_follow_reads(&facts, &mut found),
            Rule::MinorityReplicated => messages::minority_replicated(&facts, &mut found),
            Rule::Diverged => timelines::diverged(&facts, &mut found),
            Rule::KickedHeard => kicks::kicked_heard(&facts, &mut found),
            Rule::Overheard => messages::overheard(&facts, &mut found),
            Rule::Shared => room_state::shared(&facts, &mut found),
            Rule::Missed => messages::missed(&facts, &mut found),
            Rule::Invented => messages::invented(&facts, &mut found),
            Rule::Unread => timelines::unread(&facts, &mut found),
        }
    }
    found.0
}

/// The results so far.
#[derive(Default)]
struct Findings(Verdict);

impl Findings {
    fn add(&mut self, rule: Rule, at: Time, what: String) {
        self.0.violations.push(Violation { rule, at, what });
    }

    /// Records a case in which a rule could have been violated.
    fn exercise(&mut self, rule: Rule) {
        *self.0.exercised.entry(rule).or_insert(0) += 1;
    }
}

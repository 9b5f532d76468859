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
    let index = HistoryIndex::of(history);
    let mut found = Findings::default();
    for rule in Rule::ALL {
        match rule {
            Rule::Lost => messages::lost(&index, &mut found),
            Rule::Duplicated => messages::duplicated(&index, &mut found),
            Rule::DirtyRead => messages::dirty_read(&index, &mut found),
            Rule::Reordered => timelines::reordered(&index, &mut found),
            Rule::ReadYourWrites => sessions::pages(&index, Rule::ReadYourWrites, &mut found),
            Rule::MonotonicReads => sessions::pages(&index, Rule::MonotonicReads, &mut found),
            Rule::Incomplete => pages::incomplete(&index, &mut found),
            Rule::Unmarked => timelines::unmarked(&index, &mut found),
            Rule::WritesFollowReads => sessions::writes_follow_reads(&index, &mut found),
            Rule::MinorityReplicated => messages::minority_replicated(&index, &mut found),
            Rule::Diverged => timelines::diverged(&index, &mut found),
            Rule::KickedHeard => kicks::received_after_kick(&index, &mut found),
            Rule::Overheard => messages::overheard(&index, &mut found),
            Rule::Shared => room_state::shared(&index, &mut found),
            Rule::Missed => messages::missed(&index, &mut found),
            Rule::Invented => messages::invented(&index, &mut found),
            Rule::Unread => timelines::unread(&index, &mut found),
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

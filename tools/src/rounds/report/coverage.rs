//! Counts how often each rule was exercised over the rounds of a run.

use std::collections::BTreeMap;
use std::fmt;

use chatty_simulations::history::Rule;

/// For each rule, the number of cases in which it could have been violated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleCoverage(BTreeMap<Rule, u64>);

impl RuleCoverage {
    /// Adds the counts of another round.
    pub fn add(&mut self, judged: &BTreeMap<Rule, u64>) {
        for (rule, count) in judged {
            *self.0.entry(*rule).or_default() += count;
        }
    }

    /// The rules that were never exercised, about which nothing is proven.
    pub fn unexercised(&self) -> Vec<Rule> {
        let idle = |rule: &Rule| self.0.get(rule).copied().unwrap_or_default() == 0;
        Rule::ALL.into_iter().filter(idle).collect()
    }
}

impl fmt::Display for RuleCoverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts: Vec<_> = self.0.iter().map(|(rule, n)| format!("{rule} {n}")).collect();
        write!(f, "cases in which a rule had something to judge: {}", counts.join(", "))?;
        let idle: Vec<_> = self.unexercised().iter().map(ToString::to_string).collect();
        if !idle.is_empty() {
            write!(f, "\nrules that had nothing to judge: {}", idle.join(", "))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_add_up_and_unexercised_rules_are_listed() {
        let mut cases = RuleCoverage::default();
        assert_eq!(cases.unexercised().len(), Rule::ALL.len());
        cases.add(&[(Rule::Lost, 3), (Rule::Missed, 1)].into());
        cases.add(&[(Rule::Lost, 4)].into());
        let text = cases.to_string();
        assert!(text.contains("judge: lost 7, missed 1\n"), "{text}");
        assert!(text.contains("nothing to judge: duplicated, "), "{text}");
        cases.add(&Rule::ALL.map(|rule| (rule, 1)).into());
        assert_eq!(cases.unexercised(), []);
        assert!(!cases.to_string().contains("nothing"), "{cases}");
    }
}

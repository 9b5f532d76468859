//! Holds conditions back until they have outlasted their grace period.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_core::types::problem::Problem;

use super::code::Code;
use super::conditions::Condition;

/// The uptime at which each current condition was first seen.
#[derive(Default)]
pub(super) struct Tracker(BTreeMap<(Code, ServerName), Duration>);

impl Tracker {
    /// Takes the conditions that hold now, and returns the problems among them, most urgent first.
    pub(super) fn update(
        &mut self,
        uptime: Duration,
        mut conditions: Vec<Condition>,
    ) -> Vec<Problem> {
        conditions.sort_by_key(|condition| condition.code);
        let before = std::mem::take(&mut self.0);
        let mut problems = Vec::new();
        for Condition { code, server, grace, summary, action } in conditions {
            let key = (code, server);
            let since = before.get(&key).copied().unwrap_or(uptime);
            if uptime.saturating_sub(since) >= grace {
                problems.push(Problem::new(code.as_str(), key.1.as_str(), &summary, &action));
            }
            self.0.insert(key, since);
        }
        problems
    }
}

//! Combines the lines about ✅ on alerts. Acknowledging a storm adds one to each alert, and a screen
//! reader would take minutes to read a line for each.

use std::time::{Duration, Instant};

/// A server writes acknowledgements in batches. After this long without one, they are complete.
const SETTLE_TIME: Duration = Duration::from_millis(500);

/// The changes that have not been printed yet.
#[derive(Default)]
pub struct AlertMarks {
    /// One for each `action`, oldest first. They are emptied after every pause.
    groups: Vec<Group>,
    last_added: Option<Instant>,
}

struct Group {
    /// Who did what, such as `bob acknowledged`.
    action: String,
    /// The line to print if it concerns only one alert.
    line: String,
    count: usize,
}

impl AlertMarks {
    pub fn add(&mut self, action: String, line: String, now: Instant) {
        self.last_added = Some(now);
        match self.groups.iter_mut().find(|group| group.action == action) {
            Some(group) => group.count += 1,
            None => self.groups.push(Group { action, line, count: 1 }),
        }
    }

    pub fn is_settled(&self, now: Instant) -> bool {
        self.last_added.is_none_or(|added| now.duration_since(added) >= SETTLE_TIME)
    }

    /// Returns one line for each action, and forgets them.
    pub fn take_lines(&mut self) -> Vec<String> {
        let describe = |Group { action, line, count }| {
            if count == 1 { line } else { format!("{action} {count} alerts.") }
        };
        self.groups.drain(..).map(describe).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_become_one_line() {
        let mut marks = AlertMarks::default();
        let start = Instant::now();
        let later = start + SETTLE_TIME / 2;
        for now in [start, start, later] {
            marks.add("bob acknowledged".into(), "bob's one".into(), now);
        }
        marks.add("cid acknowledged".into(), "cid's one".into(), later);

        assert!(!marks.is_settled(start + SETTLE_TIME));
        assert!(marks.is_settled(later + SETTLE_TIME));
        assert_eq!(marks.take_lines(), ["bob acknowledged 3 alerts.", "cid's one"]);
        assert_eq!(marks.take_lines(), [""; 0]);
    }
}

//! Collects the late messages of a piped session, so that they are printed together and in order.
//!
//! A message is *late* if it belongs before messages that are already printed, for example because
//! the servers lost contact with each other for a while. The session prints the batch once it is
//! full, or once it has not grown between two ticks of the session's timer.

use chatty_protocol::time::Key;

use super::format::Span;

/// The number of lines at which a batch is full.
const BATCH_MAX: usize = 1000;

/// The batch of late messages that are not printed yet.
#[derive(Default)]
pub struct LateMessages {
    /// Each message's position in its timeline, and its output line, in order of arrival.
    lines: Vec<(Key, Vec<Span>)>,
    /// The number of lines at the previous call of [`Self::is_settled`].
    previous_count: usize,
}

impl LateMessages {
    /// Adds a line. Returns whether the batch is full and must be printed.
    pub fn push(&mut self, key: Key, line: Vec<Span>) -> bool {
        self.lines.push((key, line));
        self.lines.len() >= BATCH_MAX
    }

    /// Records the batch's size, and returns whether the batch has lines and has not grown since
    /// the previous call. Call this exactly once per tick.
    pub fn is_settled(&mut self) -> bool {
        let count = self.lines.len();
        let is_unchanged = count == self.previous_count;
        self.previous_count = count;
        count > 0 && is_unchanged
    }

    /// Returns the lines in timeline order, and starts a new batch.
    pub fn take(&mut self) -> Vec<Vec<Span>> {
        let mut lines = std::mem::take(self).lines;
        lines.sort_by_key(|(key, _)| *key);
        lines.into_iter().map(|(_, line)| line).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::id::Origin;
    use chatty_protocol::time::Hlc;

    fn key(ms: u64) -> Key {
        Key { hlc: Hlc::at_ms(ms), origin: Origin::new(1), seq: 1 }
    }

    fn line(text: &str) -> Vec<Span> {
        vec![Span::new("", text)]
    }

    #[test]
    fn a_batch_is_sorted_and_released_once_it_stops_growing() {
        let mut late = LateMessages::default();
        assert!(!late.is_settled(), "there is nothing to show");
        assert!(!late.push(key(20), line("second")));
        assert!(!late.is_settled(), "the batch has just started");
        assert!(!late.push(key(10), line("first")));
        assert!(!late.is_settled(), "the batch grew since the last tick");
        assert!(late.is_settled());
        assert_eq!(late.take(), [line("first"), line("second")]);
        assert!(!late.is_settled(), "they are printed once");
        assert!(!late.push(key(5), line("third")));
        assert!(!late.is_settled(), "the count was reset");
    }

    #[test]
    fn a_full_batch_is_released() {
        let mut late = LateMessages::default();
        let full_at = (1..=BATCH_MAX as u64).position(|ms| late.push(key(ms), line("one of many")));
        assert_eq!(full_at, Some(BATCH_MAX - 1));
        assert_eq!(late.take().len(), BATCH_MAX);
    }
}

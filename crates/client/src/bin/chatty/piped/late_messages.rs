//! Batches messages that belong before ones already printed. They are printed in order once no more arrive.

use chatty_protocol::time::Key;

use super::format::Span;

/// The largest batch.
const BATCH_MAX: usize = 1000;

/// The current batch.
#[derive(Default)]
pub struct LateMessages {
    lines: Vec<(Key, Vec<Span>)>,
    /// The size of the batch at the last tick.
    before: usize,
}

impl LateMessages {
    /// Adds a line. Returns whether the batch is full and must be printed.
    pub fn push(&mut self, key: Key, message: Vec<Span>) -> bool {
        self.lines.push((key, message));
        self.lines.len() >= BATCH_MAX
    }

    /// Call on each tick. Returns whether the batch has lines and has stopped growing.
    pub fn is_settled(&mut self) -> bool {
        let count = self.lines.len();
        let before = std::mem::replace(&mut self.before, count);
        count > 0 && count == before
    }

    /// Takes the batch, in timeline order.
    pub fn take(&mut self) -> Vec<Vec<Span>> {
        let mut messages = std::mem::take(self).lines;
        messages.sort_by_key(|(key, _)| *key);
        messages.into_iter().map(|(_, message)| message).collect()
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
        assert!(!late.is_settled(), "more may come");
        assert!(!late.push(key(10), line("first")));
        assert!(!late.is_settled(), "another one has come since");
        assert!(late.is_settled());
        assert_eq!(late.take(), [line("first"), line("second")]);
        assert!(!late.is_settled(), "they are printed once");
        assert!(!late.push(key(5), line("third")));
        assert!(!late.is_settled(), "the count was reset");
    }

    #[test]
    fn a_full_batch_is_released() {
        let mut late = LateMessages::default();
        let full = (1..=BATCH_MAX as u64).position(|ms| late.push(key(ms), line("one of many")));
        assert_eq!(full, Some(BATCH_MAX - 1));
        assert_eq!(late.take().len(), BATCH_MAX);
    }
}

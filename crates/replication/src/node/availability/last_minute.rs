//! A measurement's history over the last minute.

use std::collections::VecDeque;

use chatty_protocol::types::time::Time;

const SECONDS: usize = 60;
const MICROS_PER_SECOND: u64 = 1_000_000;

/// The highest value of each of the last 60 seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct LastMinute<T> {
    /// The newest second comes first.
    peaks: VecDeque<T>,
    /// The second of the last measurement, and its value.
    last: Option<(u64, T)>,
}

impl<T: Copy + Ord + Default> LastMinute<T> {
    /// Adds a measurement. Any seconds that had no measurement get the value of the previous one.
    pub(super) fn record(&mut self, now: Time, value: T) {
        let second = now.as_micros() / MICROS_PER_SECOND;
        let previous = self.last.replace((second, value));

        match previous {
            Some((previous_second, _)) if previous_second >= second => {
                if let Some(peak) = self.peaks.front_mut() {
                    *peak = value.max(*peak);
                }
            }
            Some((previous_second, previous_value)) => {
                for _ in (previous_second + 1..second).take(SECONDS) {
                    self.peaks.push_front(previous_value);
                }
                self.peaks.push_front(value);
            }
            None => self.peaks.push_front(value),
        }
        self.peaks.truncate(SECONDS);
    }

    /// The highest value of the last `seconds`.
    pub(super) fn peak(&self, seconds: usize) -> T {
        self.peaks.iter().take(seconds).copied().max().unwrap_or_default()
    }

    /// The number of seconds in which the value reached `limit`.
    pub(super) fn seconds_at(&self, limit: T) -> usize {
        self.peaks.iter().filter(|peak| **peak >= limit).count()
    }

    /// The number of separate periods in which the value reached `limit`.
    pub(super) fn periods_at(&self, limit: T) -> usize {
        let mut periods = 0;
        let mut was_at_limit = false;
        for peak in &self.peaks {
            let is_at_limit = *peak >= limit;
            if is_at_limit && !was_at_limit {
                periods += 1;
            }
            was_at_limit = is_at_limit;
        }
        periods
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_second_keeps_its_peak_for_a_minute() {
        let mut history = LastMinute::default();
        for (ms, value) in [(0, 5), (500, 0), (3000, 7), (6000, 0)] {
            history.record(Time::from_micros(ms * 1000), value);
        }
        assert_eq!([1, 2, 60].map(|seconds| history.peak(seconds)), [0, 7, 7]);
        assert_eq!(history.seconds_at(5), 4, "a value lasts until the next measurement");
        assert_eq!(history.periods_at(5), 2);

        history.record(Time::from_micros(65_000_000), 0);
        assert_eq!(history.peak(60), 0);
    }
}

//! Two compact records of what a benchmark client has observed.
//!
//! A [`Histogram`] counts latencies in buckets, from which the report computes percentiles. Small
//! values have a bucket each. Larger values are split into *octaves*, each of which ends at twice
//! its start and has 32 equal buckets. So 64 to 127 have buckets of width 2, 128 to 255 have
//! buckets of width 4, and so on.
//!
//! [`SeenNumbers`] records which of a sender's messages have arrived, to find lost and duplicated
//! ones.

use std::collections::BTreeSet;

/// Each value below this has its own bucket. The first octave starts at this value.
const EXACT_BUCKETS: u64 = 64;
/// The number of buckets in each octave, which gives a precision of 3%.
const BUCKETS_PER_OCTAVE: u32 = 32;

/// A histogram of latencies in microseconds.
#[derive(Clone, Debug, Default)]
pub struct Histogram {
    /// How many values are in each bucket, up to the highest bucket in use.
    counts: Vec<u64>,
    /// How many values there are in all buckets together.
    total: u64,
    /// The exact largest value, or 0 if there are no values.
    max: u64,
}

impl Histogram {
    /// Records one latency.
    pub fn add(&mut self, micros: u64) {
        let bucket = bucket_of(micros);
        if self.counts.len() <= bucket {
            self.counts.resize(bucket + 1, 0);
        }
        if let Some(count) = self.counts.get_mut(bucket) {
            *count += 1;
        }
        self.total += 1;
        self.max = self.max.max(micros);
    }

    /// Adds all latencies of `other` to this histogram.
    pub fn merge(&mut self, other: &Self) {
        if self.counts.len() < other.counts.len() {
            self.counts.resize(other.counts.len(), 0);
        }
        for (sum, count) in self.counts.iter_mut().zip(&other.counts) {
            *sum += count;
        }
        self.total += other.total;
        self.max = self.max.max(other.max);
    }

    /// How many latencies have been recorded.
    pub const fn total(&self) -> u64 {
        self.total
    }

    pub const fn max(&self) -> u64 {
        self.max
    }

    /// The latency that `permille` thousandths of the values do not exceed, rounded up to the top
    /// of its bucket. For example, `permille(990)` is the 99th percentile.
    pub fn permille(&self, permille: u64) -> u64 {
        // The position of the wanted value among all values in ascending order, counted from 1.
        let rank = (self.total * permille).div_ceil(1000).max(1);
        let mut counted = 0;
        for (bucket, count) in self.counts.iter().enumerate() {
            counted += count;
            if counted >= rank {
                return top_of(bucket).min(self.max);
            }
        }
        self.max
    }
}

/// The index of the bucket that holds a value.
fn bucket_of(micros: u64) -> usize {
    let bucket = if micros < EXACT_BUCKETS {
        micros
    } else {
        let octave = micros.ilog2() - EXACT_BUCKETS.ilog2();

        // The octave's buckets are 2^(octave + 1) wide. Measured in that width, every octave starts
        // at `BUCKETS_PER_OCTAVE`.
        let value_in_widths = micros >> (octave + 1);
        let bucket_in_octave = value_in_widths - u64::from(BUCKETS_PER_OCTAVE);
        EXACT_BUCKETS + u64::from(octave * BUCKETS_PER_OCTAVE) + bucket_in_octave
    };
    usize::try_from(bucket).unwrap_or(usize::MAX)
}

/// The largest value of a bucket.
fn top_of(bucket: usize) -> u64 {
    let bucket = u64::try_from(bucket).unwrap_or(u64::MAX);
    if bucket < EXACT_BUCKETS {
        return bucket;
    }

    let buckets_per_octave = u64::from(BUCKETS_PER_OCTAVE);
    let octave = (bucket - EXACT_BUCKETS) / buckets_per_octave;
    let bucket_in_octave = (bucket - EXACT_BUCKETS) % buckets_per_octave;

    // This reverses `bucket_of` for the following bucket.
    let next_bucket_start = (buckets_per_octave + bucket_in_octave + 1) << (octave + 1);
    next_bucket_start - 1
}

/// A set of sequence numbers, which start at 0. It stays small if they arrive mostly in order.
#[derive(Clone, Debug, Default)]
pub struct SeenNumbers {
    /// The lowest number that is not in the set.
    first_missing: u64,
    /// The numbers in the set that are above `first_missing`.
    after_gap: BTreeSet<u64>,
}

impl SeenNumbers {
    /// Records a number and returns whether it is new.
    pub fn insert(&mut self, number: u64) -> bool {
        if number < self.first_missing || self.after_gap.contains(&number) {
            return false;
        }
        if number > self.first_missing {
            self.after_gap.insert(number);
            return true;
        }

        // The number was the first missing one. Advance past it and any that directly follow it.
        self.first_missing += 1;
        while self.after_gap.remove(&self.first_missing) {
            self.first_missing += 1;
        }
        true
    }

    pub fn contains(&self, number: u64) -> bool {
        number < self.first_missing || self.after_gap.contains(&number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn percentiles_are_within_a_bucket_of_the_truth() {
        let mut histogram = Histogram::default();
        (1..=10_000).for_each(|micros| histogram.add(micros));
        for (permille, truth) in [(500, 5000), (900, 9000), (990, 9900)] {
            let measured = histogram.permille(permille);
            assert!(measured >= truth && measured <= truth + truth / 30, "{permille}: {measured}");
        }
        assert_eq!((histogram.max(), histogram.total()), (10_000, 10_000));
    }

    proptest! {
        #[test]
        fn a_value_lies_in_its_bucket(micros in 0u64..1 << 40) {
            let bucket = bucket_of(micros);
            prop_assert!(micros <= top_of(bucket));
            prop_assert!(bucket == 0 || micros > top_of(bucket - 1));
        }

        #[test]
        fn each_number_is_new_once(numbers in prop::collection::vec(0u64..20, 0..60)) {
            let mut seen = SeenNumbers::default();
            let mut model = BTreeSet::new();
            for number in numbers {
                prop_assert_eq!(seen.insert(number), model.insert(number));
            }
            for number in 0..20 {
                prop_assert_eq!(seen.contains(number), model.contains(&number));
            }
        }
    }
}

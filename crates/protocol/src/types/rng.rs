//! A seeded random number generator: SplitMix64 (Steele, Lea, Flood, 2014).
//!
//! The caller always supplies the seed, and the same seed gives the same numbers. That makes tests
//! and simulations repeatable.

/// A deterministic random number generator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rng(u64);

impl Rng {
    /// Creates a generator from a seed.
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns 64 random bits.
    pub const fn bits(&mut self) -> u64 {
        // Advance the state by a fixed step, and scramble a copy of it. The constants and shifts
        // are those of the reference implementation.
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns 128 random bits.
    pub const fn bits128(&mut self) -> u128 {
        let high = self.bits() as u128;
        let low = self.bits() as u128;
        (high << 64) | low
    }

    /// Returns a random number in `0..end`, or 0 if `end` is 0.
    pub const fn below(&mut self, end: u64) -> u64 {
        // This scales the random fraction `bits / 2^64` by `end`. Some results are slightly more
        // likely than others, but the bias is below 2^-32 for the small ranges used here.
        ((self.bits() as u128 * end as u128) >> 64) as u64
    }

    /// Returns `true` once in `n` calls, on average.
    #[cfg(any(test, feature = "kit"))]
    pub const fn one_in(&mut self, n: u64) -> bool {
        self.below(n) == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stream_is_splitmix64() {
        // The reference implementation's first numbers for the seed 1234567.
        let mut rng = Rng::new(1_234_567);
        let bits = [(); 3].map(|()| rng.bits());
        assert_eq!(
            bits,
            [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]
        );
        let mut rng = Rng::new(1_234_567);
        let wide = (u128::from(bits[0]) << 64) | u128::from(bits[1]);
        assert_eq!(rng.bits128(), wide);
    }

    #[test]
    fn numbers_below_an_end_are_spread_evenly() {
        let mut rng = Rng::new(1);
        let mut counts = [0; 10];
        (0..10_000).for_each(|_| counts[rng.below(10) as usize] += 1);
        assert!(counts.iter().all(|count| (850..1150).contains(count)), "{counts:?}");
        let hits = (0..10_000).filter(|_| rng.one_in(4)).count();
        assert!((2350..2650).contains(&hits), "{hits}");
        assert_eq!(rng.below(0), 0);
    }
}

//! A world's randomness, with a separate stream for each consumer. Removing an entry from a
//! schedule then changes the rest as little as possible.

use chatty_core::rng::Rng;

/// Identifies a random stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stream {
    /// The route from one server to another.
    Way(usize, usize),
    /// A server's event loop, identity and shutdown.
    Server(usize),
    /// A server's disk.
    Disk(usize),
    /// A client and its connections.
    Client(usize),
    /// The fault that is being injected.
    Strike,
}

/// An upper bound on a run's servers, including copies, and on its clients.
pub(crate) const NAMES_MAX: usize = 32;

impl Stream {
    const fn place(self) -> usize {
        const SQUARE: usize = NAMES_MAX * NAMES_MAX;
        match self {
            Self::Way(from, to) => (from % NAMES_MAX) * NAMES_MAX + to % NAMES_MAX,
            Self::Server(n) => SQUARE + n % NAMES_MAX,
            Self::Disk(n) => SQUARE + NAMES_MAX + n % NAMES_MAX,
            Self::Client(n) => SQUARE + 2 * NAMES_MAX + n % NAMES_MAX,
            Self::Strike => SQUARE + 3 * NAMES_MAX,
        }
    }
}

/// The source of all random numbers.
pub(crate) enum Luck {
    /// One stream for everything, as in the simulator's first version.
    One(Rng),
    /// One generator per stream.
    Many(Vec<Rng>),
}

impl Luck {
    /// Derives a generator for each stream from one seed.
    pub(crate) fn many(seed: u64) -> Self {
        let mut seeds = Rng::new(seed);
        Self::Many((0..=Stream::Strike.place()).map(|_| Rng::new(seeds.bits())).collect())
    }

    pub(crate) fn of(&mut self, stream: Stream) -> &mut Rng {
        match self {
            Self::One(rng) => rng,
            Self::Many(all) => &mut all[stream.place()],
        }
    }

    /// Reseeds the injection stream, because each injection has its own seed.
    pub(crate) fn begin_strike(&mut self, luck: u64) {
        if let Self::Many(all) = self {
            all[Stream::Strike.place()] = Rng::new(luck);
        }
    }
}

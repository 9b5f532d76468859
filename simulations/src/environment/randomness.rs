//! A world's randomness, with a separate stream for each consumer. Removing an entry from a
//! schedule then changes the rest as little as possible.

use chatty_core::rng::Rng;

/// Identifies a random stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RandomStream {
    /// The route from one server to another.
    Route(usize, usize),
    /// A server's event loop, identity and shutdown.
    Server(usize),
    /// A server's disk.
    Disk(usize),
    /// A client and its connections.
    Client(usize),
    /// The fault that is being injected.
    Injection,
}

/// An upper bound on a run's servers, including copies, and on its clients.
pub(crate) const PARTICIPANTS_MAX: usize = 32;

impl RandomStream {
    const fn index(self) -> usize {
        const SQUARE: usize = PARTICIPANTS_MAX * PARTICIPANTS_MAX;
        match self {
            Self::Route(from, to) => {
                (from % PARTICIPANTS_MAX) * PARTICIPANTS_MAX + to % PARTICIPANTS_MAX
            }
            Self::Server(n) => SQUARE + n % PARTICIPANTS_MAX,
            Self::Disk(n) => SQUARE + PARTICIPANTS_MAX + n % PARTICIPANTS_MAX,
            Self::Client(n) => SQUARE + 2 * PARTICIPANTS_MAX + n % PARTICIPANTS_MAX,
            Self::Injection => SQUARE + 3 * PARTICIPANTS_MAX,
        }
    }
}

/// The source of all random numbers.
pub(crate) enum Randomness {
    /// One stream for everything, as in the simulator's first version.
    Shared(Rng),
    /// One generator per stream.
    PerStream(Vec<Rng>),
}

impl Randomness {
    /// Derives a generator for each stream from one seed.
    pub(crate) fn per_stream(seed: u64) -> Self {
        let mut seeds = Rng::new(seed);
        Self::PerStream(
            (0..=RandomStream::Injection.index()).map(|_| Rng::new(seeds.bits())).collect(),
        )
    }

    pub(crate) fn of(&mut self, stream: RandomStream) -> &mut Rng {
        match self {
            Self::Shared(rng) => rng,
            Self::PerStream(all) => &mut all[stream.index()],
        }
    }

    /// Reseeds the injection stream, because each injection has its own seed.
    pub(crate) fn begin_injection(&mut self, seed: u64) {
        if let Self::PerStream(all) = self {
            all[RandomStream::Injection.index()] = Rng::new(seed);
        }
    }
}

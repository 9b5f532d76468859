//! Generates the salt, 16 random bytes, that is stored with each message and edit.
//!
//! An erased event leaves its hash in the log. Without a salt, anyone with the disk could find a
//! short text by hashing candidates until one matches. The salts are derived from a secret key that
//! is never stored or logged.

/// A generator of salts. Each salt is a keyed hash of a counter.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub(crate) struct Salts {
    key: [u8; 32],
    /// How many salts have been generated.
    used: u64,
}

impl Salts {
    pub(crate) const fn new(key: [u8; 32]) -> Self {
        Self { key, used: 0 }
    }

    /// Generates a new salt.
    pub(crate) fn next(&mut self) -> [u8; 16] {
        self.used += 1;
        let hash = blake3::keyed_hash(&self.key, &self.used.to_be_bytes());
        // The salt is the first 16 of the hash's 32 bytes, so the default is never used.
        hash.as_bytes().first_chunk().copied().unwrap_or_default()
    }
}

/// Omits the secret key, so that it never reaches a log.
impl std::fmt::Debug for Salts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Salts({} used)", self.used)
    }
}

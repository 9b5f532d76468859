//! The random bytes in each message and edit.
//!
//! An erased event leaves its hash in the log. Without random bytes, anyone with the disk could find
//! a short text by trying candidates. They are derived from a key that is never stored or logged.

/// A stream of unpredictable bytes.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub(crate) struct Salts {
    key: [u8; 32],
    used: u64,
}

impl Salts {
    pub(crate) const fn new(key: [u8; 32]) -> Self {
        Self { key, used: 0 }
    }

    pub(crate) fn next(&mut self) -> [u8; 16] {
        self.used += 1;
        let hash = blake3::keyed_hash(&self.key, &self.used.to_be_bytes());
        hash.as_bytes().first_chunk().copied().unwrap_or_default()
    }
}

/// Omits the key.
impl std::fmt::Debug for Salts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Salts({} used)", self.used)
    }
}

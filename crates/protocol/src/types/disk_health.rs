//! Whether a server's disk still has all the events that the server has announced.
//!
//! A server *announces* to its peers which events are on its disk, by sending them its vector. They
//! rely on that when they count the copies of an event, so a disk must keep everything that was
//! ever announced. If it doesn't, either its server reports the loss or the peers detect it.

use serde::{Deserialize, Serialize};

/// Whether a disk has lost events that its server announced, and how.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub enum DiskHealth {
    /// The disk is healthy: it has everything that was ever announced.
    #[default]
    Sound,
    /// The disk lost events when damaged data was removed, and its server knows that. The server's
    /// current vector replaces its earlier announcements.
    Lossy,
    /// The disk lost events without its server noticing, because an older state was restored or a
    /// copy of the disk was started. The server still replicates, but doesn't count towards a
    /// majority until it returns as a new server.
    RolledBack,
}

// The released name of this type.
#[doc(hidden)]
pub use DiskHealth as Standing;

impl std::fmt::Display for DiskHealth {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Sound => "sound",
            Self::Lossy => "lossy",
            Self::RolledBack => "rolled back",
        })
    }
}

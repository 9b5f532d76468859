//! The health of a server's disk.

use serde::{Deserialize, Serialize};

/// The health of a disk. A disk must keep everything that it has ever announced. If it does not,
/// either its server reports that or the other servers detect it.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub enum DiskHealth {
    /// Healthy: it holds everything that it ever announced.
    #[default]
    Sound,
    /// It knowingly lost data when damage was removed. Its current vector replaces its earlier
    /// announcements.
    Lossy,
    /// It lost data unknowingly, because an older state was restored or a copy was started. It
    /// replicates, but does not count towards a quorum until it returns as a new server.
    RolledBack,
}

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

//! The server version that each feature's data requires.

use chatty_protocol::wire::frame::CHANGES_FROM;

/// The features that store data, each with the first minor version that enforces it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FeatureVersions(pub &'static [(u16, u16)]);

impl FeatureVersions {
    /// The first version that enforces a feature's data, or `None` if this program does not know
    /// the feature.
    pub fn enforced_since(self, feature: u16) -> Option<u16> {
        self.0.iter().find(|(known, _)| *known == feature).map(|(_, since)| *since)
    }

    /// The version that a server needs to receive a feature's data. For an unknown feature, support
    /// for changes is enough.
    pub fn needed(self, feature: u16) -> u16 {
        self.enforced_since(feature).unwrap_or(CHANGES_FROM)
    }
}

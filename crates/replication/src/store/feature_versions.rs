//! Looks up the server version that each feature's data requires.
//!
//! A feature stores its data in `Change` events. A version *enforces* a feature if it acts on that
//! data, for example by keeping a banned user out. An older server would ignore the data, so it
//! must not receive it. All versions here are minor versions of the protocol between servers.

use chatty_protocol::wire::frame::CHANGES_FROM;

/// A table of the features that store data, as `(feature number, first version that enforces it)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FeatureVersions(pub &'static [(u16, u16)]);

impl FeatureVersions {
    /// The first version that enforces a feature's data, or `None` if this program does not know
    /// the feature.
    pub fn enforced_since(self, feature: u16) -> Option<u16> {
        let (_, version) = self.0.iter().find(|(number, _)| *number == feature)?;
        Some(*version)
    }

    /// The version that a server needs to receive a feature's data. For an unknown feature, that is
    /// [`CHANGES_FROM`], the first version that has `Change` events.
    pub fn needed(self, feature: u16) -> u16 {
        self.enforced_since(feature).unwrap_or(CHANGES_FROM)
    }
}

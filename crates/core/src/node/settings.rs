//! The settings that should be equal on all servers, as each of the others last announced them.

use std::collections::BTreeMap;

use super::Node;
use crate::bugs::bug;
use crate::types::event::Retention;
use crate::types::id::Slot;

/// What a server has announced of its configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Settings {
    /// The retention of rooms that have no policy of their own.
    pub retention: Retention,
    /// Whether it admits guests, if it said so.
    pub admits_guests: Option<bool>,
}

/// The settings of the other members.
pub type PeerSettings = BTreeMap<Slot, Settings>;

impl Node {
    /// The retention of rooms without a policy: the most lenient that any member has. A member whose
    /// setting is unknown keeps everything.
    pub(crate) fn default_retention(&self) -> Retention {
        let laxer = |a: u64, b: u64| if a == 0 || b == 0 { 0 } else { a.max(b) };
        let others = self.members().others().filter(|_| !bug!(OwnRetentionDecides));
        others.fold(self.config.retention, |all, server| {
            let Retention { age_ms, messages } =
                self.peer_settings.get(&server.name).copied().unwrap_or_default().retention;
            Retention { age_ms: laxer(all.age_ms, age_ms), messages: laxer(all.messages, messages) }
        })
    }
}

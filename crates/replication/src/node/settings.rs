//! Works out which values of the cluster-wide settings are in effect on this server.
//!
//! A setting has two sources. A *stored* value is replicated to all servers, and takes precedence.
//! Without one, each server uses the *configured* value from its own configuration file.
//! [`ClusterSettings`] holds both.
//!
//! The files can differ, so servers *announce* two of their configured values to their peers, as
//! [`Settings`]. One is the retention. Unless a value is stored for it, each server applies the
//! most lenient retention of all members.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Retention;
use chatty_protocol::types::id::ServerName;

use super::Node;
use super::setting_table::{GUESTS, SettingValues};
use crate::config::{Config, Limits};

/// The part of its configuration that a server announces to its peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Settings {
    /// The retention of rooms that have no policy of their own.
    pub retention: Retention,
    /// Whether the server admits guests, or `None` if it hasn't announced that.
    pub admits_guests: Option<bool>,
}

/// The settings that each other member has announced.
pub type PeerSettings = BTreeMap<ServerName, Settings>;

impl Settings {
    /// Replaces each announced setting for which there is a stored value. The result is what is in
    /// effect on the announcing server.
    #[must_use]
    pub fn overridden_by(self, stored: &SettingValues) -> Self {
        Self {
            retention: stored.retention(self.retention),
            admits_guests: stored.switch(GUESTS).or(self.admits_guests),
        }
    }
}

/// The values of the cluster-wide settings from each source, as this server knows them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClusterSettings {
    /// The replicated values.
    pub stored: SettingValues,
    /// The values in this server's configuration file, or else the defaults.
    pub configured: SettingValues,
    /// A note that is shown with the setting for guests. It names this server's listeners that
    /// refuse guests regardless of that setting, and is `None` if there are none.
    pub guests_note: Option<String>,
    /// The limits before any stored value was applied, so that they return when a stored value is
    /// removed.
    configured_limits: Limits,
    /// What the other members have announced of their configuration.
    #[doc(hidden)]
    pub peers: PeerSettings,
}

impl ClusterSettings {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            stored: SettingValues::default(),
            configured: SettingValues::of(&config.limits, config.retention),
            guests_note: None,
            configured_limits: config.limits.clone(),
            peers: PeerSettings::new(),
        }
    }

    /// The values that are in effect: for each setting the stored one, or else the configured one.
    pub fn effective(&self) -> SettingValues {
        self.stored.over(&self.configured)
    }
}

impl Node {
    /// Replaces the stored values, and recomputes this server's limits from them.
    #[doc(hidden)]
    pub fn apply_settings(&mut self, stored: SettingValues) {
        let limits = &mut Arc::make_mut(&mut self.config).limits;
        limits.clone_from(&self.settings.configured_limits);
        stored.apply_to(limits);
        self.settings.stored = stored;
    }

    /// The retention of rooms that have no policy of their own. Stored values take precedence over
    /// [`Self::configured_retention`].
    #[doc(hidden)]
    pub fn default_retention(&self) -> Retention {
        self.settings.stored.retention(self.configured_retention())
    }

    /// The most lenient retention in any member's configuration file.
    #[doc(hidden)]
    pub fn configured_retention(&self) -> Retention {
        if bug!(OwnRetentionDecides) {
            return self.config.retention;
        }

        let mut retention = self.config.retention;
        for server in self.members().others() {
            // A member that has announced nothing yet gets the default, which retains everything.
            let announced = self.settings.peers.get(&server.name).copied().unwrap_or_default();
            retention = most_lenient(retention, announced.retention);
        }
        retention
    }
}

/// Combines two retentions by taking the more lenient age limit and the more lenient message limit.
pub fn most_lenient(first: Retention, second: Retention) -> Retention {
    Retention {
        age_ms: most_lenient_limit(first.age_ms, second.age_ms),
        messages: most_lenient_limit(first.messages, second.messages),
    }
}

/// The higher of two limits, where 0 means that there is no limit.
fn most_lenient_limit(first: u64, second: u64) -> u64 {
    if first == 0 || second == 0 { 0 } else { first.max(second) }
}

//! The settings that apply to the whole cluster.
//!
//! A setting has two sources. A *stored* value is replicated to all servers, and takes precedence. Without one, each
//! server uses the *configured* value from its own configuration file.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Retention;
use chatty_protocol::types::id::ServerName;

use super::Node;
use super::setting_table::{GUESTS, SettingValues};
use crate::config::{Config, Limits};

/// What a server has announced of its configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Settings {
    /// The retention of rooms that have no policy of their own.
    pub retention: Retention,
    /// Whether the server admits guests, or `None` if it hasn't announced that.
    pub admits_guests: Option<bool>,
}

/// The settings of the other members.
pub type PeerSettings = BTreeMap<ServerName, Settings>;

impl Settings {
    /// The settings that are in effect on the server that announced these, given the stored values.
    #[must_use]
    pub fn overridden_by(self, stored: &SettingValues) -> Self {
        Self {
            retention: stored.retention(self.retention),
            admits_guests: stored.switch(GUESTS).or(self.admits_guests),
        }
    }
}

/// The settings from all sources.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClusterSettings {
    /// The replicated values.
    pub stored: SettingValues,
    /// The values of this server's file, or else the defaults.
    pub configured: SettingValues,
    /// Names the listeners that refuse guests whatever is stored, if there are any.
    pub guests_note: Option<String>,
    /// The limits before any stored value was applied, so that they return when a stored value is removed.
    configured_limits: Limits,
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

    /// The values that apply.
    pub fn effective(&self) -> SettingValues {
        self.stored.over(&self.configured)
    }
}

impl Node {
    /// Puts the stored values into effect.
    #[doc(hidden)]
    pub fn apply_settings(&mut self, stored: SettingValues) {
        let limits = &mut Arc::make_mut(&mut self.config).limits;
        limits.clone_from(&self.settings.configured_limits);
        stored.apply_to(limits);
        self.settings.stored = stored;
    }

    /// The retention of rooms without a policy.
    #[doc(hidden)]
    pub fn default_retention(&self) -> Retention {
        self.settings.stored.retention(self.configured_retention())
    }

    /// The most lenient retention in any member's file. A member whose file is unknown keeps everything.
    #[doc(hidden)]
    pub fn configured_retention(&self) -> Retention {
        if bug!(OwnRetentionDecides) {
            return self.config.retention;
        }

        let mut retention = self.config.retention;
        for server in self.members().others() {
            let announced = self.settings.peers.get(&server.name).copied().unwrap_or_default();
            retention = most_lenient(retention, announced.retention);
        }
        retention
    }
}

/// Combines two retentions by taking the more lenient age limit and the more lenient message limit.
pub fn most_lenient(one: Retention, other: Retention) -> Retention {
    Retention {
        age_ms: laxer_limit(one.age_ms, other.age_ms),
        messages: laxer_limit(one.messages, other.messages),
    }
}

/// The higher of two limits, where 0 means that there is no limit.
fn laxer_limit(first: u64, second: u64) -> u64 {
    if first == 0 || second == 0 { 0 } else { first.max(second) }
}

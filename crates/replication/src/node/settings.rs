//! The settings that apply to all servers. A stored value wins. Without one, each server's file applies.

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
    /// Whether it admits guests, if it said so.
    pub admits_guests: Option<bool>,
}

/// The settings of the other members.
pub type PeerSettings = BTreeMap<ServerName, Settings>;

impl Settings {
    /// What applies on that server, given the stored values.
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
        let others = self.members().others().filter(|_| !bug!(OwnRetentionDecides));
        others.fold(self.config.retention, |all, server| {
            most_lenient(
                all,
                self.settings.peers.get(&server.name).copied().unwrap_or_default().retention,
            )
        })
    }
}

/// The retention that erases only what both would, by each of its limits.
pub fn most_lenient(one: Retention, other: Retention) -> Retention {
    let laxer = |a: u64, b: u64| if a == 0 || b == 0 { 0 } else { a.max(b) };
    Retention {
        age_ms: laxer(one.age_ms, other.age_ms),
        messages: laxer(one.messages, other.messages),
    }
}

//! How the stored cluster settings combine with `server.toml`.
//!
//! Cluster settings are replicated to all servers. Where one is stored, it overrides the file,
//! except that `guests = "no"` in `[web]` or `[irc]` always keeps that listener closed to guests.

use chatty_core::node::setting_table::{
    ALL, GUESTS, PUSH_CONTACT, PUSH_ENABLED, PUSH_EXTRA_HOSTS, PUSH_INCLUDE_TEXT, SettingValues,
};
use chatty_core::types::push::Authority;
use chatty_core::types::setting_kind::{Kind, parse_switch, size_warning, switch_text};
use chatty_runtime::gateway::guests::{GuestRule, GuestRules};
use chatty_runtime::system::files;
use toml::{Table, Value};

use super::{Config, GuestPolicy, Push};

/// The keys that a configuration file sets, as opposed to their defaults.
#[doc(hidden)]
pub struct FileKeys(Table);

impl FileKeys {
    /// Reads the file again. If it is unreadable or invalid, it counts as having no keys.
    pub fn read(config: &Config) -> Self {
        let table: Option<Table> =
            files::read(&config.file).ok().and_then(|text| text.parse().ok());
        Self(table.unwrap_or_default())
    }

    /// Looks up a top-level key, or one that is written as `section.key`.
    fn get(&self, key: &str) -> Option<&Value> {
        match key.split_once('.') {
            Some((section, key)) => self.0.get(section)?.get(key),
            None => self.0.get(key),
        }
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Describes each size that seems to lack its unit.
    pub fn suspicious_sizes(&self) -> Vec<String> {
        let sizes = ALL.iter().filter(|setting| matches!(setting.kind, Kind::Size(_)));
        sizes
            .filter_map(|setting| size_warning(setting.key, &self.get(setting.key)?.to_string()))
            .collect()
    }

    /// Describes each line that has no effect because of a stored value.
    pub fn overridden(&self, stored: &SettingValues) -> Vec<String> {
        let is_open = |key: &&str| {
            self.get(key).is_some_and(|value| parse_switch(&value.to_string()) == Some(true))
        };
        // The setting `guests` also overrides the listeners' own keys, where those admit guests.
        let open_listeners = ["web.guests", "irc.guests"].into_iter().filter(is_open);
        let listener_keys = open_listeners.map(|key| (key, GUESTS));
        let setting_keys = ALL.iter().map(|setting| (setting.key, *setting));

        let mut descriptions = Vec::new();
        for (key, setting) in setting_keys.chain(listener_keys) {
            let Some(file_value) = self.get(key) else { continue };
            let Some(stored_value) = stored.get(setting) else { continue };
            descriptions.push(format!(
                "{key} = {file_value} in server.toml is overridden by the cluster setting {} = \
                 {stored_value}",
                setting.key
            ));
        }
        descriptions
    }
}

impl Config {
    /// What the file says about guests on each kind of listener.
    pub(crate) fn guest_rules(&self) -> GuestRules {
        let keys = FileKeys::read(self);
        let rule = |key, configured| GuestRule {
            configured,
            is_closed: configured == GuestPolicy::Refused && keys.has(key),
        };
        GuestRules {
            native: GuestRule { configured: self.guests, is_closed: false },
            web: rule("web.guests", self.web.guests),
            irc: rule("irc.guests", self.irc.as_ref().map(|irc| irc.guests).unwrap_or_default()),
        }
    }

    /// Whether the file lets people join without an invitation on any listener.
    pub(crate) fn admits_guests_anywhere(&self) -> bool {
        let in_native_clients = self.guests == GuestPolicy::Allowed;
        let in_web_app = !self.web.listen.is_empty() && self.web.guests == GuestPolicy::Allowed;
        let on_irc = self.irc.as_ref().is_some_and(|irc| irc.guests == GuestPolicy::Allowed);
        in_native_clients || in_web_app || on_irc
    }

    /// The file's values of the settings that the core's configuration lacks.
    pub(crate) fn setting_values(&self) -> SettingValues {
        let mut values = SettingValues::default();

        let differs = self.guests != self.web.guests && !self.web.listen.is_empty();
        let exception = if differs { ", except in the web app" } else { "" };
        values.set(GUESTS, Some(switch_text(self.guests == GuestPolicy::Allowed) + exception));

        let push = &self.push;
        let extra_hosts: Vec<String> = push.extra_hosts.iter().map(Authority::to_string).collect();
        values.set(PUSH_ENABLED, Some(switch_text(push.is_enabled)));
        values.set(PUSH_INCLUDE_TEXT, Some(switch_text(push.includes_text)));
        values.set(PUSH_CONTACT, push.contact.clone());
        values.set(PUSH_EXTRA_HOSTS, Some(extra_hosts.join(",")));
        values
    }
}

impl Push {
    /// Replaces each value for which a cluster setting is stored.
    pub(crate) fn overridden_by(self, stored: &SettingValues) -> Self {
        let extra_hosts = match stored.get(PUSH_EXTRA_HOSTS) {
            Some(hosts) => hosts.split(',').filter_map(Authority::parse).collect(),
            None => self.extra_hosts,
        };
        Self {
            is_enabled: stored.switch(PUSH_ENABLED).unwrap_or(self.is_enabled),
            contact: stored.get(PUSH_CONTACT).map(Into::into).or(self.contact),
            extra_hosts,
            includes_text: stored.switch(PUSH_INCLUDE_TEXT).unwrap_or(self.includes_text),
        }
    }
}

//! How the stored cluster settings combine with `server.toml`.
//!
//! Cluster settings are replicated to all servers. Where one is stored, it overrides the file,
//! except that `guests = "no"` in `[web]` or `[irc]` always keeps that listener closed to guests.
//!
//! A [`Config`] has a value for every key, and so can't tell what the file sets from what is a
//! default. [`FileKeys`] can, and uses that to warn the operator about lines without effect.
//! Parameters named `stored` are the values of the cluster settings that have been stored.

use chatty_core::node::setting_table::{
    ALL as ALL_SETTINGS, GUESTS, PUSH_CONTACT, PUSH_ENABLED, PUSH_EXTRA_HOSTS, PUSH_INCLUDE_TEXT,
    SettingValues,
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
    /// Reads the file that `config` came from again. If it is unreadable or invalid, it counts as
    /// having no keys.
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

    /// Returns a warning for each size that is so small that its unit was probably forgotten.
    pub fn suspicious_sizes(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for setting in ALL_SETTINGS.iter().filter(|setting| matches!(setting.kind, Kind::Size(_))) {
            let Some(value) = self.get(setting.key) else { continue };
            warnings.extend(size_warning(setting.key, &value.to_string()));
        }
        warnings
    }

    /// Whether the file sets `key` to "yes", in any of its spellings.
    fn is_yes(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| parse_switch(&value.to_string()) == Some(true))
    }

    /// Describes each line of the file that has no effect because of a stored value.
    pub fn overridden(&self, stored: &SettingValues) -> Vec<String> {
        // Pair keys of the file with the settings that override them. Each setting overrides the
        // key of the same name. `guests` also overrides the listeners' own keys, if those say yes.
        let setting_keys = ALL_SETTINGS.iter().map(|setting| (setting.key, *setting));
        let listener_keys = ["web.guests", "irc.guests"]
            .into_iter()
            .filter(|key| self.is_yes(key))
            .map(|key| (key, GUESTS));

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
        let file_keys = FileKeys::read(self);

        // A *closed* listener refuses guests whatever the cluster setting says. That takes an
        // explicit `guests = "no"` in its section. A default of "no" is not enough.
        let rule = |key, configured| GuestRule {
            configured,
            is_closed: configured == GuestPolicy::Refused && file_keys.has(key),
        };
        let irc_policy = self.irc.as_ref().map(|irc| irc.guests).unwrap_or_default();
        GuestRules {
            native: GuestRule { configured: self.guests, is_closed: false },
            web: rule("web.guests", self.web.guests),
            irc: rule("irc.guests", irc_policy),
        }
    }

    /// Whether the file lets people join without an invitation on any listener.
    pub(crate) fn admits_guests_anywhere(&self) -> bool {
        let in_native_clients = self.guests == GuestPolicy::Allowed;
        let in_web_app = !self.web.listen.is_empty() && self.web.guests == GuestPolicy::Allowed;
        let on_irc = self.irc.as_ref().is_some_and(|irc| irc.guests == GuestPolicy::Allowed);
        in_native_clients || in_web_app || on_irc
    }

    /// The file's values of `guests` and the push settings, as text. The replica reports them where
    /// no value is stored. It gets the file's other settings through its own configuration.
    pub(crate) fn setting_values(&self) -> SettingValues {
        let mut values = SettingValues::default();

        let web_differs = self.guests != self.web.guests && !self.web.listen.is_empty();
        let exception = if web_differs { ", except in the web app" } else { "" };
        let yes_or_no = switch_text(self.guests == GuestPolicy::Allowed);
        values.set(GUESTS, Some(yes_or_no + exception));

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

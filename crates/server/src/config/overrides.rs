//! How the stored cluster settings combine with `server.toml`.

use chatty_core::node::setting_table::{
    ALL, GUESTS, PUSH_CONTACT, PUSH_ENABLED, PUSH_EXTRA_HOSTS, PUSH_INCLUDE_TEXT, SettingValues,
};
use chatty_core::types::push::Authority;
use chatty_core::types::setting_kind::switch_text;
use toml::{Table, Value};

use super::{Config, GuestPolicy, Push};
use crate::system::files;

/// The keys that a configuration file sets, as opposed to their defaults.
pub(crate) struct FileKeys(Table);

/// Who may join on one kind of listener.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GuestRule {
    configured: GuestPolicy,
    /// Whether the listener has its own `guests = "no"`, which always wins.
    is_closed: bool,
}

/// The rules of all listeners.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GuestRules {
    pub(crate) native: GuestRule,
    pub(crate) web: GuestRule,
    pub(crate) irc: GuestRule,
}

impl FileKeys {
    pub(crate) fn read(config: &Config) -> Self {
        Self(files::read(&config.file).ok().and_then(|it| it.parse().ok()).unwrap_or_default())
    }

    fn get(&self, key: &str) -> Option<&Value> {
        match key.split_once('.') {
            Some((section, key)) => self.0.get(section)?.get(key),
            None => self.0.get(key),
        }
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Describes each line that has no effect because of a stored value.
    pub(crate) fn overridden(&self, stored: &SettingValues) -> Vec<String> {
        let is_open = |key: &&str| {
            self.get(key).and_then(Value::as_str).is_some_and(|it| it.eq_ignore_ascii_case("yes"))
        };
        let listeners =
            ["web.guests", "irc.guests"].into_iter().filter(is_open).map(|key| (key, GUESTS));
        let lines = ALL.iter().map(|it| (it.key, *it)).chain(listeners);
        lines
            .filter_map(|(key, setting)| {
                Some(format!(
                    "{key} = {} in server.toml is overridden by the cluster setting {} = {}",
                    self.get(key)?,
                    setting.key,
                    stored.get(setting)?
                ))
            })
            .collect()
    }
}

impl GuestRule {
    pub(crate) fn policy(self, stored: &SettingValues) -> GuestPolicy {
        match stored.switch(GUESTS) {
            Some(true) if !self.is_closed => GuestPolicy::Allowed,
            Some(_) => GuestPolicy::Refused,
            None => self.configured,
        }
    }
}

impl GuestRules {
    pub(crate) fn of(config: &Config) -> Self {
        let keys = FileKeys::read(config);
        let rule = |key, configured| GuestRule {
            configured,
            is_closed: configured == GuestPolicy::Refused && keys.has(key),
        };
        Self {
            native: GuestRule { configured: config.guests, is_closed: false },
            web: rule("web.guests", config.web.guests),
            irc: rule("irc.guests", config.irc.as_ref().map(|it| it.guests).unwrap_or_default()),
        }
    }

    /// Names the listeners that the setting cannot open.
    pub(crate) fn note(self) -> Option<String> {
        let closed = match (self.web.is_closed, self.irc.is_closed) {
            (false, false) => return None,
            (true, false) => "[web]",
            (false, true) => "[irc]",
            (true, true) => "[web] and [irc]",
        };
        Some(format!(
            "This server's server.toml has guests = \"no\" in {closed}, which always applies there."
        ))
    }
}

impl Config {
    /// Whether the file lets people join without an invitation on any listener.
    pub(crate) fn admits_guests_anywhere(&self) -> bool {
        let web = (!self.web.listen.is_empty()).then_some(self.web.guests);
        let irc = self.irc.as_ref().map(|irc| irc.guests);
        [Some(self.guests), web, irc].contains(&Some(GuestPolicy::Allowed))
    }

    /// The file's values of the settings that the core's configuration lacks.
    pub(crate) fn setting_values(&self) -> SettingValues {
        let (mut values, push) = (SettingValues::default(), &self.push);
        let differs = self.guests != self.web.guests && !self.web.listen.is_empty();
        let exception = if differs { ", except in the web app" } else { "" };
        values.set(GUESTS, Some(switch_text(self.guests == GuestPolicy::Allowed) + exception));
        values.set(PUSH_ENABLED, Some(switch_text(push.is_enabled)));
        values.set(PUSH_INCLUDE_TEXT, Some(switch_text(push.includes_text)));
        values.set(PUSH_CONTACT, push.contact.clone());
        values.set(
            PUSH_EXTRA_HOSTS,
            Some(Vec::from_iter(push.extra_hosts.iter().map(Authority::to_string)).join(",")),
        );
        values
    }
}

impl Push {
    pub(crate) fn overridden_by(self, stored: &SettingValues) -> Self {
        Self {
            is_enabled: stored.switch(PUSH_ENABLED).unwrap_or(self.is_enabled),
            contact: stored.get(PUSH_CONTACT).map(Into::into).or(self.contact),
            extra_hosts: stored.get(PUSH_EXTRA_HOSTS).map_or(self.extra_hosts, |it| {
                it.split(',').filter_map(Authority::parse).collect()
            }),
            includes_text: stored.switch(PUSH_INCLUDE_TEXT).unwrap_or(self.includes_text),
        }
    }
}

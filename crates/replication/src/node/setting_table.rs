//! Holds the values of cluster settings as text, and converts them to and from the typed [`Limits`]
//! and [`Retention`].
//!
//! A [`Setting`] describes one setting: its key, its kind of value and its default. The *table* of
//! all settings is declared in the protocol crate, and re-exported here. It has a constant for
//! each, such as [`FILE_SIZE`], and the list [`ALL`].
//!
//! A [`SettingValues`] has the values from one source, such as a server's configuration file.
//! `settings.rs` combines the sources.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::types::event::Retention;
use chatty_protocol::types::setting_kind::Kind;
use chatty_protocol::types::setting_kind::{parse_size, parse_switch, size_text};
pub use chatty_protocol::types::setting_table::*;

use crate::config::Limits;

const DAY_MS: u64 = 86_400_000;

/// The values of some settings as text, by the setting's key. The map is shared until it is
/// changed, so cloning it and comparing clones are cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SettingValues(Arc<BTreeMap<&'static str, String>>);

/// Generates the conversions in both directions from one list that pairs each setting with its
/// field of [`Limits`].
macro_rules! limit_conversions {
    ($($setting:ident => $field:ident,)*) => {
        impl SettingValues {
            /// Sets each listed setting to the value of its field in `limits`.
            fn set_limits(&mut self, limits: &Limits) {
                $(self.set_number($setting, limits.$field as u64);)*
            }

            /// Overwrites each field of `limits` whose setting has a value here.
            pub(crate) fn apply_to(&self, limits: &mut Limits) {
                $(limits.$field = self.number($setting).unwrap_or(limits.$field);)*
            }
        }
    };
}
limit_conversions! {
    FILE_SIZE => file_bytes,
    ACCOUNT_FILES_SIZE => account_file_bytes,
    CLUSTER_FILES_SIZE => cluster_file_bytes,
    PASSWORD_LENGTH => password_chars,
    ACCOUNTS => accounts,
    ROOMS => rooms,
    ROOMS_FOUNDED => rooms_founded,
    CONVERSATIONS => conversations,
    CONVERSATIONS_EACH => conversations_each,
    SESSION_RATE => session_rate,
    ROOM_RATE => room_rate,
    GUEST_RATE => guest_rate,
    GUEST_BURST => guest_burst,
    LIST_RATE => list_rate,
}

impl SettingValues {
    /// Creates the values that describe these limits and this retention. All other settings get
    /// their defaults from the table.
    pub fn of(limits: &Limits, retention: Retention) -> Self {
        // An empty default means that the table has none for the setting.
        let defaults = ALL
            .iter()
            .filter(|setting| !setting.default.is_empty())
            .map(|setting| (setting.key, setting.default.to_owned()));
        let mut values = Self(Arc::new(defaults.collect()));
        values.set_limits(limits);
        values.set_number(RETENTION_DAYS, retention.age_ms / DAY_MS);
        values.set_number(RETENTION_MESSAGES, retention.messages);
        values
    }

    /// Sets a setting's value. `None` removes it.
    pub fn set(&mut self, setting: Setting, value: Option<String>) {
        let values = Arc::make_mut(&mut self.0);
        match value {
            Some(value) => values.insert(setting.key, value),
            None => values.remove(setting.key),
        };
    }

    /// Sets a numeric setting. A size in bytes is written with a unit.
    fn set_number(&mut self, setting: Setting, number: u64) {
        let text = match setting.kind {
            Kind::Size(_) => size_text(number),
            _ => number.to_string(),
        };
        self.set(setting, Some(text));
    }

    /// A setting's value, or `None` if it has none here.
    pub fn get(&self, setting: Setting) -> Option<&str> {
        self.0.get(setting.key).map(String::as_str)
    }

    /// A setting's value, or else its default in the table.
    pub fn get_or_default(&self, setting: Setting) -> &str {
        self.get(setting).unwrap_or(setting.default)
    }

    /// A setting's value for lists and logs, with a placeholder instead of a secret or of
    /// certificates.
    pub fn shown(&self, setting: Setting) -> Option<&str> {
        self.get(setting).map(|value| match setting.kind {
            Kind::Secret => "(hidden)",
            Kind::Certificates => "(certificates)",
            _ => value,
        })
    }

    /// The value of a number or a size. Returns `None` if it is missing or malformed, or doesn't
    /// fit into `T`.
    pub fn number<T: TryFrom<u64>>(&self, setting: Setting) -> Option<T> {
        let text = self.get(setting)?;

        // A plain number parses as a size without a unit.
        let number = parse_size(text)?;
        number.try_into().ok()
    }

    /// The value of a yes-or-no setting. Returns `None` if it is missing or malformed.
    pub fn switch(&self, setting: Setting) -> Option<bool> {
        parse_switch(self.get(setting)?)
    }

    /// Merges these values with `base`. Where both have a value for a setting, the one here wins.
    #[must_use]
    pub fn over(&self, base: &Self) -> Self {
        // Of two entries with the same key, the map keeps the later one.
        let entries = base.0.iter().chain(self.0.iter());
        let merged = entries.map(|(key, value)| (*key, value.clone())).collect();
        Self(Arc::new(merged))
    }

    /// The retention that these values describe. If they lack the maximum age or the maximum number
    /// of messages, that is taken from `base`.
    pub fn retention(&self, base: Retention) -> Retention {
        Retention {
            age_ms: self
                .number(RETENTION_DAYS)
                .map_or(base.age_ms, |days| DAY_MS.saturating_mul(days)),
            messages: self.number(RETENTION_MESSAGES).unwrap_or(base.messages),
        }
    }
}

//! The values of the cluster settings, and their conversion to and from [`Limits`] and [`Retention`].
//!
//! The settings themselves, with their keys and defaults, are declared in the protocol crate and re-exported here.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::types::event::Retention;
use chatty_protocol::types::setting_kind::Kind::{self, Size};
use chatty_protocol::types::setting_kind::{parse_size, parse_switch, size_text};
pub use chatty_protocol::types::setting_table::*;

use crate::config::Limits;

const DAY_MS: u64 = 86_400_000;

/// The values of some settings, as text. Cloning them and comparing clones is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SettingValues(Arc<BTreeMap<&'static str, String>>);

/// Generates the conversions in both directions from one list that pairs each setting with its field of [`Limits`].
macro_rules! limits {
    ($($setting:ident => $field:ident,)*) => {
        impl SettingValues {
            fn set_limits(&mut self, limits: &Limits) {
                $(self.set_number($setting, limits.$field as u64);)*
            }

            /// Overrides the limits that have a value here.
            pub(crate) fn apply_to(&self, limits: &mut Limits) {
                $(limits.$field = self.number($setting).unwrap_or(limits.$field);)*
            }
        }
    };
}
limits! {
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
    /// The defaults, with these limits and this retention.
    pub fn of(limits: &Limits, retention: Retention) -> Self {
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

    fn set_number(&mut self, setting: Setting, number: u64) {
        let text = match setting.kind {
            Size(_) => size_text(number),
            _ => number.to_string(),
        };
        self.set(setting, Some(text));
    }

    /// A setting's value.
    pub fn get(&self, setting: Setting) -> Option<&str> {
        self.0.get(setting.key).map(String::as_str)
    }

    /// A setting's value, or else its default in the table.
    pub fn get_or_default(&self, setting: Setting) -> &str {
        self.get(setting).unwrap_or(setting.default)
    }

    /// A setting's value for lists and logs, with a placeholder instead of a secret or of certificates.
    pub fn shown(&self, setting: Setting) -> Option<&str> {
        self.get(setting).map(|value| match setting.kind {
            Kind::Secret => "(hidden)",
            Kind::Certificates => "(certificates)",
            _ => value,
        })
    }

    /// The value of a number or a size. Returns `None` if it is missing or malformed, or doesn't fit into `T`.
    pub fn number<T: TryFrom<u64>>(&self, setting: Setting) -> Option<T> {
        parse_size(self.get(setting)?)?.try_into().ok()
    }

    /// The value of a switch. Returns `None` if it is missing or malformed.
    pub fn switch(&self, setting: Setting) -> Option<bool> {
        parse_switch(self.get(setting)?)
    }

    /// These values, and those of `base` for the other settings.
    #[must_use]
    pub fn over(&self, base: &Self) -> Self {
        // Of two entries with the same key, the map keeps the later one.
        let entries = base.0.iter().chain(self.0.iter());
        let merged = entries.map(|(key, value)| (*key, value.clone())).collect();
        Self(Arc::new(merged))
    }

    /// Returns `base`, with each of its limits replaced if that limit has a value here.
    pub fn retention(&self, base: Retention) -> Retention {
        Retention {
            age_ms: self
                .number(RETENTION_DAYS)
                .map_or(base.age_ms, |days| DAY_MS.saturating_mul(days)),
            messages: self.number(RETENTION_MESSAGES).unwrap_or(base.messages),
        }
    }
}

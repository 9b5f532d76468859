//! The settings of the whole chat, which the owner and administrators can change.
//!
//! The server describes each setting in English, as a [`SettingInfo`]. [`ChatSetting`] is that
//! description in the user's language, from which a front end builds its form.

use chatty_protocol::features::admin::cluster_settings::SettingInfo;
use chatty_protocol::types::setting_table::Setting;
use serde::Serialize;

use crate::translation::translate;

/// A setting of the whole chat.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ChatSetting {
    /// What to change it by.
    pub key: String,
    /// Its title.
    pub label: String,
    /// What it does.
    pub description: String,
    /// Whether its values are `yes` and `no`.
    pub is_switch: bool,
    /// Its value, if someone has set it.
    pub value: Option<String>,
    /// What applies otherwise.
    pub default: String,
    /// Whether administrators can't change it.
    pub is_owner_only: bool,
}

impl From<SettingInfo> for ChatSetting {
    fn from(info: SettingInfo) -> Self {
        let is_owner_only = info.is_owner_only();
        let SettingInfo { key, label, description, is_switch, value, default, .. } = info;

        // The key selects the translation, and the server's English text is the fallback.
        let label = translate(&Setting::label_text(&key, &label));
        let description = translate(&Setting::description_text(&key, &description));
        Self { key, label, description, is_switch, value, default, is_owner_only }
    }
}

//! Cluster settings.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::setting_table::Setting;

/// Asks for the [`ClusterSettingList`]. Only the owner and administrators can.
///
/// - Response: `ClusterSettingList` (65), then `Done`.
#[request(117, Reads, response = ClusterSettingList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListClusterSettings {}

/// Changes a setting. Only the owner and administrators can.
///
/// - Response: `Done`. If it shortens retention and is not confirmed, `ErasureWarning` (66) comes first, and
///   nothing changes.
#[request(118, Changes, response = ErasureWarning)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetClusterSetting {
    /// The setting.
    pub key: String,
    /// The new value, or `None` to remove the stored one.
    pub value: Option<String>,
    /// Without this, a change that shortens retention only gets an [`ErasureWarning`].
    pub is_confirmed: bool,
}

/// The settings that the owner can change.
#[update(65)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClusterSettingList {
    /// In the order in which to show them.
    pub settings: Vec<SettingInfo>,
}

/// A setting and its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SettingInfo {
    /// Its key.
    pub key: String,
    /// Its title.
    pub label: String,
    /// What it does.
    pub description: String,
    /// Whether its values are `yes` and `no`.
    pub is_switch: bool,
    /// The stored value.
    pub value: Option<String>,
    /// What applies on this server without one.
    pub default: String,
}

/// Says that a change was not made, because it needs to be confirmed.
#[update(66)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ErasureWarning {
    /// How much it would erase.
    pub text: String,
}

impl SettingInfo {
    /// Whether administrators can only see it.
    pub fn is_owner_only(&self) -> bool {
        Setting::is_owner_only(&self.key)
    }
}

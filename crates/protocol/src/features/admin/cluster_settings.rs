//! Lets the owner and administrators list and change the settings of the whole cluster.
//!
//! A setting has a key, such as `offline_days`, and a value in text form. A value that is set here
//! is stored and replicated. Without a stored value, each server applies its default.
//!
//! Shortening retention erases data, so it takes two requests. The first only gets an
//! [`ErasureWarning`]. If the user agrees, the client repeats the request with
//! [`SetClusterSetting::is_confirmed`] set.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::setting_table::Setting;

/// Lists the cluster's settings. Only the owner and administrators can do this.
///
/// - Response: `ClusterSettingList` (65), then `Done`.
#[request(117, Reads, response = ClusterSettingList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListClusterSettings {}

/// Changes a cluster setting. Only the owner and administrators can do this, and some settings are
/// only for the owner.
///
/// - Response: `Done`. If it shortens retention and is not confirmed, `ErasureWarning` (66) comes
///   first, and nothing changes.
#[request(118, Changes, response = ErasureWarning)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetClusterSetting {
    /// The setting's key.
    pub key: String,
    /// The new value, or `None` to remove the stored value, so that the default applies.
    pub value: Option<String>,
    /// Whether the user has agreed to erase data. If not, a change that shortens retention only
    /// gets an [`ErasureWarning`].
    pub is_confirmed: bool,
}

/// The cluster's settings: the response to [`ListClusterSettings`].
#[update(65)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClusterSettingList {
    /// The settings, in the order in which a client should show them.
    pub settings: Vec<SettingInfo>,
}

/// A setting and its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SettingInfo {
    /// The key by which [`SetClusterSetting`] names the setting.
    pub key: String,
    /// The title to show to the user.
    pub label: String,
    /// What the setting does.
    pub description: String,
    /// Whether the only possible values are `yes` and `no`.
    pub is_switch: bool,
    /// The stored value, or `None` if the default applies.
    pub value: Option<String>,
    /// The value that the answering server uses if none is stored.
    pub default: String,
}

/// Says that a setting was not changed, because the change would erase data and was not confirmed.
#[update(66)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ErasureWarning {
    /// A warning for the user that says how much the change would erase.
    pub text: String,
}

impl SettingInfo {
    /// Whether only the owner can change the setting. Administrators can still see it.
    pub fn is_owner_only(&self) -> bool {
        Setting::is_owner_only(&self.key)
    }
}

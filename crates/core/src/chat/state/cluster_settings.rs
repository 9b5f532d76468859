//! Reads the settings of the whole cluster, such as whether guests can join.
//!
//! Each [`Setting`] has one register. It holds the value as text, or `None` if the value was
//! removed.

use super::ReplicatedState;
use crate::chat::registers;
use crate::node::setting_table::Setting;

impl ReplicatedState {
    /// A setting's stored value, in its standard spelling. Returns `None` if the setting was never
    /// set or was removed, or if its value is not valid.
    pub(crate) fn cluster_setting(&self, setting: Setting) -> Option<String> {
        let text = self.get(registers::cluster_setting(setting)).flatten()?;
        setting.kind.normalize(text)
    }

    /// Whether a setting has or once had a value.
    pub(crate) fn was_ever_set(&self, setting: Setting) -> bool {
        self.has(registers::cluster_setting(setting))
    }
}

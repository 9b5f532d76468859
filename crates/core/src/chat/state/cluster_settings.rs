//! The stored values of cluster settings.

use super::ReplicatedState;
use crate::chat::registers;
use crate::node::setting_table::Setting;

impl ReplicatedState {
    /// A setting's value in its register.
    pub(crate) fn cluster_setting(&self, setting: Setting) -> Option<String> {
        setting.kind.normalize(self.get(registers::cluster_setting(setting))??)
    }

    /// Whether a setting has or once had a value.
    pub(crate) fn was_ever_set(&self, setting: Setting) -> bool {
        self.has(registers::cluster_setting(setting))
    }
}

//! How long the web app may store messages for use without a network.

pub use chatty_protocol::features::admin::offline::OfflinePolicy;

use crate::chat::features::CommitContext;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::node::setting_table::OFFLINE_DAYS;

/// The policy, if it has ever been set.
pub(crate) fn offline_policy(state: &ReplicatedState) -> Option<OfflinePolicy> {
    let days = state.cluster_setting(OFFLINE_DAYS).and_then(|days| days.parse().ok());
    state
        .was_ever_set(OFFLINE_DAYS)
        .then(|| days.map_or_else(OfflinePolicy::default, OfflinePolicy::new))
}

/// Sends the policy to everyone who is connected, if it is the setting that changed.
pub(crate) fn setting_changed(context: &mut CommitContext<'_>) {
    if context.change.about == registers::cluster_setting(OFFLINE_DAYS).key.about {
        context.changed_for_all_devices();
    }
}

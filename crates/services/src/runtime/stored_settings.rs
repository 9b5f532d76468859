//! Logs changes of the cluster settings, and keeps a copy of the settings in a file.
//!
//! The *cluster settings* are stored in the replicated database, and override the keys of the same
//! name in each server's `server.toml`. A running server copies them to a JSON file in its data
//! folder (`follow`). `chatty-server check` reads that copy ([`read`]), so it needs neither a
//! running server nor the database.

use std::collections::BTreeMap;

use chatty_core::node::setting_table::{ALL as ALL_SETTINGS, SettingValues};
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::system::state_file::StateFile;

use crate::config::{Config, FileKeys};

/// The name of the copy in the data folder.
const FILE_NAME: &str = "cluster-settings.json";

/// The contents of the copy: the value of each setting that is set, by the setting's key.
type ValuesByKey = BTreeMap<String, String>;

/// Reads the cluster settings that this server last saw. Secrets and certificates have a
/// placeholder instead of their value. If the copy is missing or unusable, all settings are unset.
pub fn read(config: &Config) -> SettingValues {
    let (_file, contents) = StateFile::open::<ValuesByKey>(&config.data, FILE_NAME);
    let mut values_by_key = contents.unwrap_or_default();

    let mut values = SettingValues::default();
    for setting in ALL_SETTINGS.iter() {
        values.set(*setting, values_by_key.remove(setting.key));
    }
    values
}

/// Logs and copies the cluster settings whenever they change, until the server stops.
pub(crate) async fn follow(config: Config, mut cluster: ClusterWatch) {
    let (mut file, _contents) = StateFile::open::<ValuesByKey>(&config.data, FILE_NAME);
    let server_toml = FileKeys::read(&config);

    // All settings begin as unset here, so those that are set at startup are logged too.
    let mut old = SettingValues::default();
    while let Some(new) = wait_for_change(&mut cluster, &old).await {
        log_changes(&old, &new);
        warn_of_newly_overridden_keys(&server_toml, &old, &new);

        // `shown` replaces secrets and certificates with a placeholder, and is `None` if unset.
        let values_by_key: BTreeMap<_, _> = ALL_SETTINGS
            .iter()
            .filter_map(|setting| Some((setting.key, new.shown(*setting)?)))
            .collect();
        file.save(&values_by_key).await;
        old = new;
    }
}

/// Waits until the cluster settings differ from `old`, and returns them. Returns `None` if the
/// server stops first.
async fn wait_for_change(cluster: &mut ClusterWatch, old: &SettingValues) -> Option<SettingValues> {
    let state = cluster.wait_for(|state| state.settings != *old).await.ok()?;
    Some(state.settings.clone())
}

fn log_changes(old: &SettingValues, new: &SettingValues) {
    for setting in ALL_SETTINGS.iter() {
        if new.get(*setting) != old.get(*setting) {
            let value = new.shown(*setting).unwrap_or("unset");
            tracing::info!("the cluster setting {} is {value}", setting.key);
        }
    }
}

/// Warns of each line of `server.toml` that the `new` settings override, unless the `old` ones have
/// already caused the same warning.
fn warn_of_newly_overridden_keys(server_toml: &FileKeys, old: &SettingValues, new: &SettingValues) {
    let old_warnings = server_toml.overridden(old);
    for warning in server_toml.overridden(new) {
        if !old_warnings.contains(&warning) {
            tracing::warn!("{warning}");
        }
    }
}

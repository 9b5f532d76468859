//! Logs changes of the cluster settings, and keeps a copy of them for `chatty-server check`.

use std::collections::BTreeMap;

use chatty_core::node::setting_table::{ALL, SettingValues};
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::system::state_file::StateFile;

use crate::config::{Config, FileKeys};

const FILE: &str = "cluster-settings.json";

/// The stored values that a server last saw.
pub fn read(config: &Config) -> SettingValues {
    let mut copy: BTreeMap<String, String> =
        StateFile::open(&config.data, FILE).1.unwrap_or_default();
    let mut values = SettingValues::default();
    ALL.iter().for_each(|setting| values.set(*setting, copy.remove(setting.key)));
    values
}

/// Runs until the server stops.
pub(crate) async fn follow(config: Config, mut cluster: ClusterWatch) {
    let (mut file, _) = StateFile::open::<BTreeMap<String, String>>(&config.data, FILE);
    let keys = FileKeys::read(&config);
    let mut old = SettingValues::default();
    while let Ok(new) = cluster
        .wait_for(|current| current.settings != old)
        .await
        .map(|current| current.settings.clone())
    {
        for setting in ALL.iter().filter(|setting| new.get(**setting) != old.get(**setting)) {
            tracing::info!(
                "the cluster setting {} is {}",
                setting.key,
                new.shown(*setting).unwrap_or("unset")
            );
        }

        let logged = keys.overridden(&old);
        keys.overridden(&new)
            .iter()
            .filter(|warning| !logged.contains(warning))
            .for_each(|warning| tracing::warn!("{warning}"));
        let copy: BTreeMap<_, _> =
            ALL.iter().filter_map(|setting| Some((setting.key, new.shown(*setting)?))).collect();
        file.save(&copy).await;
        old = new;
    }
}

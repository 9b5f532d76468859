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
    ALL.iter().for_each(|it| values.set(*it, copy.remove(it.key)));
    values
}

/// Runs until the server stops.
pub(crate) async fn follow(config: Config, mut cluster: ClusterWatch) {
    let (mut file, _) = StateFile::open::<BTreeMap<String, String>>(&config.data, FILE);
    let (keys, mut old) = (FileKeys::read(&config), SettingValues::default());
    while let Ok(new) =
        cluster.wait_for(|it| it.settings != old).await.map(|it| it.settings.clone())
    {
        for setting in ALL.iter().filter(|it| new.get(**it) != old.get(**it)) {
            tracing::info!(
                "the cluster setting {} is {}",
                setting.key,
                new.shown(*setting).unwrap_or("unset")
            );
        }
        let logged = keys.overridden(&old);
        keys.overridden(&new)
            .iter()
            .filter(|it| !logged.contains(it))
            .for_each(|it| tracing::warn!("{it}"));
        let copy = BTreeMap::from_iter(ALL.iter().filter_map(|it| Some((it.key, new.shown(*it)?))));
        file.save(&copy).await;
        old = new;
    }
}

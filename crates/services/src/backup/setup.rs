//! What a backup holds besides the data, so that a cluster can be set up again from it alone.

use std::collections::BTreeMap;

use chatty_core::id::{ServerId, ServerName};
use chatty_core::replica::Replica;
use chatty_core::session::LinkState;
use chatty_core::session::ServerAddr;
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_core::types::time::Now;
use chatty_runtime::links::peer_retention;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files;
use serde::{Deserialize, Serialize};

use super::BackupError;
use crate::config::Config;
use crate::enrolment::settings::Settings;
use crate::identity::authority;
use crate::lineage::Lineage;

const DAY_MS: u64 = 86_400_000;
/// The private root and the certificates for browsers, in the data folder.
pub const WEB_KEY_FILES: [&str; 4] = [
    "web-root.key",
    "web-certificate.key",
    "web-previous-certificate.key",
    "web-direct-certificate.key",
];

/// A server's configuration. The stored cluster settings are among the events.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Setup {
    pub settings: Settings,
    pub servers: Vec<ServerAddr>,
    pub view: Option<ClusterView>,
    pub keys: Option<Keys>,
    #[serde(default)]
    pub lineage: Lineage,
    /// Only a running server knows this, and only since 0.5.0.
    #[serde(default)]
    pub coverage: Option<Coverage>,
}

/// How much of the chat a server had when it began a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    pub events: u64,
    /// Whether it lacked the majority that it should have had.
    pub is_cut_off: bool,
    /// The files that it was not expected to have: unfinished uploads, and those of other sites.
    pub unavailable_files: u64,
    /// How many other servers it was linked to.
    #[serde(default)]
    pub links: usize,
}

impl Coverage {
    pub(crate) fn of(replica: &mut Replica, now: Now) -> Self {
        let server = replica.observe(now);
        let is_cut_off = !server.has_quorum && !server.may_be_away;
        Self {
            events: replica.durable().iter().map(|(_, upto)| upto).sum(),
            is_cut_off,
            links: server.peers.iter().filter(|peer| peer.link == LinkState::Up).count(),
            // It can't know what the unreachable servers have.
            unavailable_files: if is_cut_off {
                0
            } else {
                (server.files.incomplete + server.files.elsewhere) as u64
            },
        }
    }
}

/// The contents of the cluster's key files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Keys {
    pub authority_certificate: String,
    pub authority_key: Secret,
    pub token_key: Secret,
    /// Those of [`WEB_KEY_FILES`] that exist.
    pub web: BTreeMap<String, Secret>,
}

impl Setup {
    /// A member's site, unless that is the main one or the member votes.
    pub fn site_of(&self, disk: ServerId) -> Option<ServerName> {
        self.view.as_ref().filter(|view| view.may_be_away(disk))?.site_name(disk)
    }

    pub(crate) fn of(config: &Config, with_keys: bool) -> Result<Self, BackupError> {
        let view = roster_file::read(&config.data)?.map(|stored| stored.view);
        let servers = view.as_ref().map_or_else(|| config.servers.clone(), ClusterView::servers);
        let mut settings =
            Settings::of(config).map_err(|error| BackupError::Unfinished(error.to_string()))?;

        // A restored server is alone, so a stricter value in this file would erase what the cluster kept.
        let retention =
            peer_retention::in_effect(&config.data, &config.name, config.retention, &servers);
        for (key, limit) in [("days", retention.age_ms / DAY_MS), ("messages", retention.messages)]
        {
            settings.retention.remove(key);
            settings.retention.extend(
                i64::try_from(limit)
                    .ok()
                    .filter(|limit| *limit > 0)
                    .map(|limit| (key.to_owned(), limit.into())),
            );
        }

        Ok(Self {
            settings,
            lineage: Lineage::read(&config.data)?,
            coverage: None,
            servers,
            keys: with_keys
                .then(|| view.as_ref().map_or(Err(BackupError::NoKeys), |_| Keys::of(config)))
                .transpose()?,
            view,
        })
    }
}

impl Keys {
    fn of(config: &Config) -> Result<Self, BackupError> {
        let mut web = BTreeMap::new();
        for name in WEB_KEY_FILES.into_iter().filter(|name| config.data.join(name).exists()) {
            web.insert(name.to_owned(), Secret::new(files::read(&config.data.join(name))?));
        }

        Ok(Self {
            authority_certificate: files::read(&config.authority)?,
            authority_key: Secret::new(files::read(&authority::key_file(&config.data))?),
            token_key: Secret::new(files::read(&config.token_key)?),
            web,
        })
    }
}

//! The recoveries that a server's data descends from, and the secrets that those have retired.
//!
//! It is a file in the data folder, because a server needs it before its database. Backups have it, and a server that joins
//! gets that of its cluster.

use std::path::Path;

use chatty_core::types::secret::Secret;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use serde::{Deserialize, Serialize};

const FILE: &str = "lineage.json";
/// How many recoveries and secrets are remembered.
const ENTRIES_MAX: usize = 256;

pub const HOW_TO_REPLACE_SECRET: &str =
    "Give all servers a new CHATTY_SECRET from `openssl rand -hex 32`, and restart them.";

/// A restore or a replacement of the keys. It starts a new history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub id: u32,
    pub at_ms: u64,
    /// The time of the data that it started from.
    pub from_ms: u64,
    pub has_new_keys: bool,
}

impl Recovery {
    /// Whether a server of the chat itself got new keys. A restore, in contrast, may be only practice.
    pub(crate) const fn is_after_theft(&self) -> bool {
        self.has_new_keys && self.from_ms == self.at_ms
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SecretHash {
    salt: u64,
    hash: String,
    is_retired: bool,
}

fn hash(salt: u64, secret: &Secret) -> String {
    let key = blake3::derive_key("chatty 7 recorded secret of serve", &salt.to_be_bytes());
    blake3::keyed_hash(&key, secret.reveal().as_bytes()).to_string()
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    /// The oldest comes first.
    recoveries: Vec<Recovery>,
    secrets: Vec<SecretHash>,
}

fn push_bounded<T>(list: &mut Vec<T>, entry: T) {
    if list.len() >= ENTRIES_MAX {
        list.remove(0);
    }
    list.push(entry);
}

impl Lineage {
    /// A damaged file is an error, because an empty one would admit a retired secret.
    pub fn read(data: &Path) -> Result<Self, FileError> {
        let file = data.join(FILE);
        if !files::exists(&file)? {
            return Ok(Self::default());
        }

        serde_json::from_str(&files::read(&file)?).map_err(|error| {
            FileError::new(&file, "reading")(std::io::Error::other(format!(
                "{error}; copy this file from another server"
            )))
        })
    }

    pub fn write(&self, data: &Path) -> Result<(), FileError> {
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        as_owner_of(data, || files::write(&data.join(FILE), &text, Readable::ByOwner))
    }

    pub fn add(&mut self, recovery: Recovery) {
        push_bounded(&mut self.recoveries, recovery);
    }

    /// The recovery that began the current history. The original history has none.
    pub fn history(&self) -> Option<Recovery> {
        self.recoveries.last().copied()
    }

    /// The recoveries that lead from an ancestor to this lineage. Any other lineage yields none.
    pub fn since(&self, ancestor: &Self) -> &[Recovery] {
        let Some(last) = ancestor.history() else { return &self.recoveries };
        self.recoveries.split(|recovery| *recovery == last).nth(1).unwrap_or_default()
    }

    pub fn has_new_keys(&self) -> bool {
        self.recoveries.iter().any(|recovery| recovery.has_new_keys)
    }

    fn find(&self, secret: &Secret) -> Option<&SecretHash> {
        self.secrets.iter().rfind(|known| known.hash == hash(known.salt, secret))
    }

    /// Returns whether the secret is new.
    pub fn record_secret(&mut self, secret: &Secret, salt: u64) -> bool {
        let is_new = self.find(secret).is_none();
        if is_new {
            push_bounded(
                &mut self.secrets,
                SecretHash { salt, hash: hash(salt, secret), is_retired: false },
            );
        }
        is_new
    }

    pub fn has_secret(&self) -> bool {
        !self.secrets.is_empty()
    }

    pub fn is_retired(&self, secret: &Secret) -> bool {
        self.find(secret).is_some_and(|known| known.is_retired)
    }

    pub fn retire_secrets(&mut self) {
        self.secrets.iter_mut().for_each(|known| known.is_retired = true);
    }
}

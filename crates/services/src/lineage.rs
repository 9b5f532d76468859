//! A server's *lineage*: the recoveries that its data has been through, and the secrets that the
//! server has run with.
//!
//! - A *recovery* is a restore from a backup, or a replacement of the cluster's keys. Each recovery
//!   starts a new *history* of the chat. Comparing the lineages of two backups shows whether one
//!   history continues the other.
//! - A *secret* is a value of `CHATTY_SECRET`, with which servers that run `chatty-server serve`
//!   admit each other. Replacing the keys *retires* all secrets so far, because a thief may know
//!   them. Only salted hashes of the secrets are stored.
//!
//! The lineage is a file in the data folder, because a server needs it before it opens its
//! database. Backups include the lineage, and a server that joins gets a copy from its cluster.

use std::path::Path;

use chatty_core::types::secret::Secret;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use serde::{Deserialize, Serialize};

const FILE: &str = "lineage.json";
/// How many recoveries are remembered, and also how many secrets.
const ENTRIES_MAX: usize = 256;

/// The advice for an operator whose servers have a retired secret.
pub const HOW_TO_REPLACE_SECRET: &str =
    "Give all servers a new CHATTY_SECRET from `openssl rand -hex 32`, and restart them.";

/// A restore from a backup, a replacement of the keys, or both at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    /// A random number that identifies the history that this recovery started.
    pub id: u32,
    /// When the recovery took place, in Unix milliseconds.
    pub at_ms: u64,
    /// When the restored backup was taken, in Unix milliseconds. If the server kept its own data
    /// instead, this equals `at_ms`.
    pub from_ms: u64,
    /// Whether the recovery replaced the cluster's keys.
    pub has_new_keys: bool,
}

impl Recovery {
    /// Whether the keys were replaced on a server's own data, as is done after another server was
    /// stolen. A restore with new keys doesn't count, because it may be only practice on a copy.
    pub(crate) const fn is_after_theft(&self) -> bool {
        let kept_own_data = self.from_ms == self.at_ms;
        self.has_new_keys && kept_own_data
    }
}

/// What is stored about one secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SecretHash {
    salt: u64,
    hash: String,
    /// Whether the keys have been replaced since the secret was recorded.
    is_retired: bool,
}

fn salted_hash(salt: u64, secret: &Secret) -> String {
    let key = blake3::derive_key("chatty 7 recorded secret of serve", &salt.to_be_bytes());
    blake3::keyed_hash(&key, secret.reveal().as_bytes()).to_string()
}

/// The contents of the lineage file. In both lists, the oldest entry comes first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    recoveries: Vec<Recovery>,
    secrets: Vec<SecretHash>,
}

/// Appends an entry. If the list is full, its oldest entry is dropped.
fn push_bounded<T>(list: &mut Vec<T>, entry: T) {
    if list.len() >= ENTRIES_MAX {
        list.remove(0);
    }
    list.push(entry);
}

impl Lineage {
    /// Reads the lineage from a data folder. Without a file, the lineage is empty.
    ///
    /// A damaged file is an error, because an empty lineage would accept a retired secret.
    pub fn read(data: &Path) -> Result<Self, FileError> {
        let file = data.join(FILE);
        if !files::exists(&file)? {
            return Ok(Self::default());
        }

        serde_json::from_str(&files::read(&file)?).map_err(|error| {
            let cause =
                std::io::Error::other(format!("{error}; copy this file from another server"));
            FileError::new(&file, "reading")(cause)
        })
    }

    /// Writes the lineage to a data folder. The file belongs to the folder's owner, even if root
    /// writes it.
    pub fn write(&self, data: &Path) -> Result<(), FileError> {
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        as_owner_of(data, || files::write(&data.join(FILE), &text, Readable::ByOwner))
    }

    /// Appends a recovery, which starts a new history.
    pub fn add(&mut self, recovery: Recovery) {
        push_bounded(&mut self.recoveries, recovery);
    }

    /// The recovery that started the current history, or `None` if there has been no recovery.
    pub fn history(&self) -> Option<Recovery> {
        self.recoveries.last().copied()
    }

    /// The recoveries that lead from `ancestor` to this lineage, oldest first. The result is empty
    /// if this lineage doesn't descend from `ancestor`.
    pub fn since(&self, ancestor: &Self) -> &[Recovery] {
        // Every lineage descends from one without recoveries.
        let Some(ancestors_last) = ancestor.history() else { return &self.recoveries };

        // Take the part after the ancestor's last recovery. If that recovery is not in the list,
        // there is no second part.
        let mut parts = self.recoveries.split(|recovery| *recovery == ancestors_last);
        parts.nth(1).unwrap_or_default()
    }

    /// Whether any of the recoveries replaced the keys.
    pub fn has_new_keys(&self) -> bool {
        self.recoveries.iter().any(|recovery| recovery.has_new_keys)
    }

    fn find_secret(&self, secret: &Secret) -> Option<&SecretHash> {
        self.secrets.iter().rfind(|known| known.hash == salted_hash(known.salt, secret))
    }

    /// Records a secret's hash, unless the secret is known already. Returns whether it was new.
    pub fn record_secret(&mut self, secret: &Secret, salt: u64) -> bool {
        let is_new = self.find_secret(secret).is_none();
        if is_new {
            push_bounded(
                &mut self.secrets,
                SecretHash { salt, hash: salted_hash(salt, secret), is_retired: false },
            );
        }
        is_new
    }

    /// Whether any secret is recorded, retired or not.
    pub fn has_secret(&self) -> bool {
        !self.secrets.is_empty()
    }

    /// Whether a secret is recorded as retired.
    pub fn is_retired(&self, secret: &Secret) -> bool {
        self.find_secret(secret).is_some_and(|known| known.is_retired)
    }

    /// Retires all recorded secrets.
    pub fn retire_secrets(&mut self) {
        self.secrets.iter_mut().for_each(|known| known.is_retired = true);
    }
}

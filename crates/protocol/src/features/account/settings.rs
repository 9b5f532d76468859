//! Notification settings: muted rooms, ignored users and highlight words.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, RoomId};
use crate::types::{first_sixteen, to_bytes};

/// The maximum number of active settings per account.
pub const SETTINGS_MAX: usize = 1000;

/// The maximum length of a highlight word, in bytes.
pub const WORD_BYTES_MAX: usize = 100;

/// Enables or disables a setting.
#[request(6, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSetting {
    /// The setting.
    pub what: Setting,
    /// Its new state.
    pub to: Switch,
}

/// A setting.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Setting {
    /// Messages in this room notify the account only if they mention it.
    Muted(RoomId),
    /// Messages from this account are hidden.
    Ignored(AccountId),
    /// A message with this word notifies the account like a mention.
    Word(String),
}

/// All of an account's settings. Sent to its followers initially and on each change.
#[update(3)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Settings {
    /// The enabled settings.
    pub settings: Vec<Setting>,
}

impl Setting {
    /// Its register's subkey: half a hash, so that it is short for every setting.
    #[doc(hidden)]
    pub fn subkey(&self) -> u128 {
        first_sixteen(&blake3::hash(&to_bytes(self)))
    }
}

/// On or off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Switch {
    /// Enabled.
    On,
    /// Disabled.
    Off,
}

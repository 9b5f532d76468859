//! Notification settings: muted rooms, ignored users and highlight words.
//!
//! A [`Setting`] is one entry, such as "this room is muted", that a user turns on or off. Settings
//! are stored with the account, so all of its devices share them.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, RoomId};
use crate::types::{first_sixteen, to_bytes};

/// The number of the registers that hold settings, each as a [`Setting`] and its [`Switch`].
#[doc(hidden)]
pub const SETTINGS: u16 = 2;
/// The maximum number of settings that an account can have turned on.
pub const SETTINGS_MAX: usize = 1000;

/// The maximum length of a highlight word, in bytes.
pub const WORD_BYTES_MAX: usize = 100;

/// Turns one of the account's notification settings on or off.
#[request(6, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSetting {
    /// The setting to change.
    pub what: Setting,
    /// Whether the setting is on or off from now on.
    pub to: Switch,
}

/// Asks for the account's notification settings, without following the account.
#[request(269, Reads, response = Settings)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GetSettings {}

/// One entry in an account's notification settings. Each variant says what applies while it is on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Setting {
    /// Messages in this room notify the user only if they mention the user.
    Muted(RoomId),
    /// Messages from this account are hidden.
    Ignored(AccountId),
    /// A message with this highlight word notifies the user as a mention does.
    Word(String),
}

/// All of an account's notification settings. Sessions that follow their account receive this at
/// the start and after each change.
#[update(3)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Settings {
    /// The settings that are turned on.
    pub settings: Vec<Setting>,
}

impl Setting {
    /// The part of a register's key that distinguishes this setting from the account's other
    /// settings. It is the first 16 bytes of the setting's hash, so that even a long word fits.
    #[doc(hidden)]
    pub fn subkey(&self) -> u128 {
        first_sixteen(&blake3::hash(&to_bytes(self)))
    }
}

/// Whether something is on or off. Requests of other features use this type too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Switch {
    /// Enabled.
    On,
    /// Disabled.
    Off,
}

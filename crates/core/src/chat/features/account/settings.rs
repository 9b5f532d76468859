//! Notification settings: muted rooms, ignored users and highlight words. They are stored with the
//! account and shared by its devices.

use serde::{Deserialize, Serialize};

use crate::chat::features::{
    CommitContext, Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::chat::register_kinds::SETTINGS;
use crate::chat::rooms::Rooms;
pub use crate::chat::rooms::members::Switch;
use crate::text;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::Why;

/// The feature number of its registers.
pub(crate) const FEATURE_ID: u16 = SETTINGS;

/// The maximum number of active settings per account.
pub const SETTINGS_MAX: usize = 1000;

/// The maximum length of a highlight word, in bytes.
pub const WORD_BYTES_MAX: usize = 100;

/// Enables or disables a setting.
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

impl Feature for ChangeSetting {
    const EFFECT: Effect = Effect::Changes;
}

/// All of an account's settings. Sent to its followers initially and on each change.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Settings {
    /// The enabled settings.
    pub settings: Vec<Setting>,
}

impl Tell for Settings {}

impl Settings {
    /// Reads an account's settings.
    pub(crate) fn of(rooms: &Rooms, account: AccountId) -> Self {
        let made = |value: &[u8]| match postcard::from_bytes::<(Setting, Switch)>(value) {
            Ok((setting, Switch::On)) => Some(setting),
            _ => None,
        };
        let stored = rooms.features(FEATURE_ID, RoomId::own(account));
        let mut settings: Vec<Setting> = stored.filter_map(|(_, value, _)| made(value)).collect();
        settings.sort_unstable();
        Self { settings }
    }
}

/// Whether one user ignores another.
pub(crate) fn ignores(rooms: &Rooms, account: AccountId, other: AccountId) -> bool {
    let stored = rooms.feature(FEATURE_ID, RoomId::own(account), Setting::Ignored(other).subkey());
    let to = stored.and_then(|(value, _)| postcard::from_bytes::<(Setting, Switch)>(value).ok());
    to.is_some_and(|(_, to)| to == Switch::On)
}

impl Setting {
    /// Its register's subkey: half a hash, so that it is short for every setting.
    fn subkey(&self) -> u128 {
        first_sixteen(&blake3::hash(&to_bytes(self)))
    }

    fn check(&self) -> Result<(), Refusal> {
        match self {
            Self::Word(word) if word.is_empty() || word.contains(char::is_control) => {
                let reason = text!(
                    "highlight-invalid",
                    "a highlight word can't be empty or contain control characters"
                );
                Err((Why::Invalid, reason))
            }
            _ => Ok(()),
        }
    }
}

impl FeatureHandler for ChangeSetting {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        match &self.what {
            Setting::Word(text) => vec![TextField { what: "word", text, max: WORD_BYTES_MAX }],
            Setting::Muted(_) | Setting::Ignored(_) => Vec::new(),
        }
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.what.check()?;
        let (room, about) = (RoomId::own(context.account()), self.what.subkey());
        let Settings { settings } = Settings::of(context.rooms(), context.account());
        let is_made = settings.contains(&self.what);
        let full = text!(
            "limit-settings",
            "you have reached the limit of {max} active settings; remove one first",
            max = SETTINGS_MAX
        );
        if self.to == Switch::On && !is_made && settings.len() >= SETTINGS_MAX {
            return Err((Why::Full, full));
        }
        if is_made != (self.to == Switch::On) || !context.is_caught_up() {
            context.require_capacity(FEATURE_ID, room, about, SETTINGS_MAX, full)?;
            context.change(FEATURE_ID, room, about, Merge::Last, &(&self.what, self.to))?;
        }
        context.done();
        Ok(())
    }
}

/// Updates the user's devices, and recomputes unread counts with the new settings.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_unread_settings();
    context.changed_push_settings();
    context.changed_for_own_devices();
    context.changed_blocked_users();
}

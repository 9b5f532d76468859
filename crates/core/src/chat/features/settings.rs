//! What an account does not want to hear, and what it does: kept with it, so that each device knows.

use serde::{Deserialize, Serialize};

use super::kept::SETTINGS;
use super::{After, Ask, Effect, Feature, Refusal, Tell, Text, Turn, cost};
use crate::chat::rooms::Rooms;
pub use crate::chat::rooms::members::Switch;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::{first_sixteen, written};
use crate::wire::session::Why;

/// The number of its changes.
pub(crate) const KEPT: u16 = SETTINGS;

/// The most settings that one account may have.
pub const SETTINGS_MAX: usize = 1000;
/// The same, including those taken back. These are kept, or an older change that comes late would bring them back.
const SETTINGS_KEPT_MAX: usize = 10_000;
/// The most bytes that a word which highlights may have.
pub const WORD_BYTES_MAX: usize = 100;

/// Makes a setting, or takes it back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Set {
    /// Which.
    pub what: Setting,
    /// Made or taken back.
    pub to: Switch,
}

/// A setting.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Setting {
    /// Lines in this room call the account only if they name it.
    Muted(RoomId),
    /// Nothing is shown of what this account says.
    Ignored(AccountId),
    /// A line with this word calls the account, as a line with its name does.
    Word(String),
}

impl Feature for Set {
    const EFFECT: Effect = Effect::Changes;
}

/// All settings of the account; told to whoever follows it, and again when they change.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Settings {
    /// Those that are made.
    pub settings: Vec<Setting>,
}

impl Tell for Settings {}

impl Settings {
    /// Those of an account.
    pub(crate) fn of(rooms: &Rooms, account: AccountId) -> Self {
        let made = |value: &[u8]| match postcard::from_bytes::<(Setting, Switch)>(value) {
            Ok((setting, Switch::On)) => Some(setting),
            _ => None,
        };
        let kept = rooms.features(KEPT, RoomId::own(account));
        let mut settings: Vec<Setting> = kept.filter_map(|(_, value, _)| made(value)).collect();
        settings.sort_unstable();
        Self { settings }
    }
}

/// Whether somebody wants to hear nothing of somebody else.
pub(crate) fn ignores(rooms: &Rooms, account: AccountId, other: AccountId) -> bool {
    let kept = rooms.feature(KEPT, RoomId::own(account), Setting::Ignored(other).about());
    let to = kept.and_then(|(value, _)| postcard::from_bytes::<(Setting, Switch)>(value).ok());
    to.is_some_and(|(_, to)| to == Switch::On)
}

impl Setting {
    /// The name it is kept under: half of a hash, which is short for all of them.
    fn about(&self) -> u128 {
        first_sixteen(&blake3::hash(&written(self)))
    }

    fn check(&self) -> Result<(), Refusal> {
        match self {
            Self::Word(word) if word.is_empty() || word.contains(char::is_control) => {
                let why = "a highlight word can't be empty or contain control characters";
                Err((Why::Invalid, why.into()))
            }
            _ => Ok(()),
        }
    }
}

impl Ask for Set {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        match &self.what {
            Setting::Word(text) => vec![Text { what: "word", text, max: WORD_BYTES_MAX }],
            Setting::Muted(_) | Setting::Ignored(_) => Vec::new(),
        }
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        self.what.check()?;
        let (room, about) = (RoomId::own(turn.account()), self.what.about());
        let Settings { settings } = Settings::of(turn.rooms(), turn.account());
        let is_made = settings.contains(&self.what);
        if self.to == Switch::On && !is_made && settings.len() >= SETTINGS_MAX {
            let why = format!(
                "you have reached the limit of {SETTINGS_MAX} active settings; remove one first"
            );
            return Err((Why::Full, why));
        }
        if is_made != (self.to == Switch::On) || !turn.is_abreast() {
            let full = format!(
                "you have reached the limit of {SETTINGS_KEPT_MAX} settings; you can still change existing ones"
            );
            turn.must_fit(KEPT, room, about, SETTINGS_KEPT_MAX, full)?;
            turn.change(KEPT, room, about, Merge::Last, &(&self.what, self.to))?;
        }
        turn.done();
        Ok(())
    }
}

/// Each of his devices is told, and what is new to him is counted by his settings.
pub(super) fn changed(after: &mut After<'_>) {
    after.changed_what_is_new();
    after.changed_for_own_devices();
}

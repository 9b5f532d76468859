//! Notification settings: muted rooms, ignored users and highlight words. They are stored with the
//! account and shared by its devices.

pub use chatty_protocol::features::account::settings::{
    ChangeSetting, SETTINGS_MAX, Setting, Settings, Switch, WORD_BYTES_MAX,
};

use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::SETTINGS;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

/// Reads an account's settings.
pub(crate) fn settings_of(state: &ReplicatedState, account: AccountId) -> Settings {
    let hashes = state.subjects(SETTINGS, RoomId::own(account));
    let stored = hashes.filter_map(|hash| state.get(registers::setting(account, hash)));
    let mut settings: Vec<Setting> =
        stored.filter_map(|(setting, switch)| (switch == Switch::On).then_some(setting)).collect();
    settings.sort_unstable();
    Settings { settings }
}

/// Whether one user ignores another.
pub(crate) fn ignores(state: &ReplicatedState, account: AccountId, other: AccountId) -> bool {
    matches!(
        state.get(registers::setting(account, Setting::Ignored(other).subkey())),
        Some((_, Switch::On))
    )
}

fn check_setting(setting: &Setting) -> Result<(), Refusal> {
    match setting {
        Setting::Word(word) if word.is_empty() || word.contains(char::is_control) => {
            let reason = text!(
                "highlight-invalid",
                "a highlight word can't be empty or contain control characters"
            );
            Err((ErrorReason::Invalid, reason))
        }
        _ => Ok(()),
    }
}

impl FeatureHandler for ChangeSetting {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        match &self.what {
            Setting::Word(text) => vec![TextField { what: "word", text, max: WORD_BYTES_MAX }],
            Setting::Muted(_) | Setting::Ignored(_) => Vec::new(),
        }
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_setting(&self.what)?;
        let register = registers::setting(context.account(), self.what.subkey());
        let Settings { settings } = settings_of(context.state(), context.account());
        let is_made = settings.contains(&self.what);
        let full = text!(
            "limit-settings",
            "you have reached the limit of {max} active settings; remove one first",
            max = SETTINGS_MAX
        );
        if self.to == Switch::On && !is_made && settings.len() >= SETTINGS_MAX {
            return Err((ErrorReason::Full, full));
        }

        if is_made != (self.to == Switch::On) || !context.is_caught_up() {
            context.require_capacity(register, SETTINGS_MAX, full)?;
            // A removed word must not stay on disk, and the register's key says which it was.
            let is_erased = self.to == Switch::Off && matches!(self.what, Setting::Word(_));
            let stored =
                if is_erased { Setting::Muted(RoomId::default()) } else { self.what.clone() };
            context.change(register, &(stored, self.to))?;
        }
        context.done();
        Ok(())
    }
}

/// Updates the user's devices, and recomputes unread counts with the new settings.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_unread_settings();
    context.changed_push_settings();
    context.changed_blocked_users();
}

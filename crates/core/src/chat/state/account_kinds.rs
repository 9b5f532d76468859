//! What each kind of account can be, and who is behind a bot.
#![deny(clippy::wildcard_enum_match_arm)]

use super::Refusal;
use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AccountKind {
    /// A registered user, a guest or a visitor.
    Member,
    External,
    App,
    Webhook,
    Imported,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ability {
    /// This includes inheriting a room.
    HoldRole,
    HaveVoice,
    BeAddedToRoom,
    /// Through a user group.
    BePaged,
    /// This includes having a password or a reset link, and claiming an imported author.
    LogIn,
}

pub(crate) fn not_a_person() -> Refusal {
    (
        ErrorReason::Forbidden,
        text!(
            "account-is-not-a-person",
            "nobody logs in to that account; choose a person's account"
        ),
    )
}

impl AccountKind {
    pub(crate) fn can(self, ability: Ability) -> bool {
        use Ability::{BeAddedToRoom, BePaged, HaveVoice, HoldRole, LogIn};
        let abilities: &[Ability] = match self {
            Self::Member => &[HoldRole, HaveVoice, BeAddedToRoom, BePaged, LogIn],
            Self::External => &[BeAddedToRoom, BePaged, LogIn],
            Self::App if bug!(AppHoldsRole) => &[HoldRole, HaveVoice, BeAddedToRoom],
            Self::App => &[HaveVoice, BeAddedToRoom],
            Self::Webhook => &[],
            // It keeps its rooms for whoever claims it.
            Self::Imported => &[HoldRole],
        };
        abilities.contains(&ability)
    }
}

impl ReplicatedState {
    pub(crate) fn account_kind(&self, account: AccountId) -> AccountKind {
        if account.is_app() {
            AccountKind::App
        } else if account.is_webhook() {
            AccountKind::Webhook
        } else if account.is_imported() {
            AccountKind::Imported
        } else if self.is_external(account) {
            AccountKind::External
        } else {
            AccountKind::Member
        }
    }

    pub(crate) fn can_hold_role(&self, account: AccountId) -> bool {
        self.account_kind(account).can(Ability::HoldRole)
    }

    /// The user who knows a bot's secret. What the bot reads or posts counts as read or posted by them.
    pub(crate) fn person_behind(&self, bot: AccountId) -> Option<AccountId> {
        if bot.is_app() {
            self.author(registers::app(bot))
        } else if bot.is_webhook() {
            self.author(registers::webhook(bot))
        } else {
            None
        }
    }

    /// Whether the person behind an app can read nothing. It still posts, so that alerts don't stop during a holiday.
    pub(crate) fn can_only_post(&self, app: AccountId) -> bool {
        self.person_behind(app)
            .is_some_and(|person| self.is_account_deleted(person) || self.is_login_expired(person))
            && !bug!(AppReadsOn)
    }
}

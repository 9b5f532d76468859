//! The kinds of account, and what each kind is able to do or be.
//!
//! [`AccountKind::can`] is the one table of these abilities. For example, an app can be added to a
//! room, but can't become a moderator. Handlers consult it before they give an account a role, a
//! login or the like.
//!
//! Apps and webhooks are *bots*. This file also finds the person who is responsible for a bot.
#![deny(clippy::wildcard_enum_match_arm)]

use super::Refusal;
use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// What sort of person or program an account stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AccountKind {
    /// An ordinary user: a registered user, a guest or a visitor.
    Member,
    /// An external member, who sees only their own rooms and the people in them.
    External,
    /// A program that has an account of its own.
    App,
    /// The author of a webhook's messages.
    Webhook,
    /// An imported identity: the placeholder for a user of another chat.
    Imported,
}

/// Something that only some kinds of account can do or be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ability {
    /// Be a moderator, a founder or an administrator. This includes inheriting a room.
    HoldRole,
    /// Be allowed to post in a room where otherwise only moderators can (IRC's `+v`).
    HaveVoice,
    /// Be made a member of a room by another user.
    BeAddedToRoom,
    /// Be alerted as a member of a user group.
    BePaged,
    /// Log in. This includes having a password or a reset link, and taking over an imported
    /// identity.
    LogIn,
}

/// The refusal for a request that needs an account to which a person can log in.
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
            // An imported identity keeps its roles for the account that takes it over.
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

    /// The user who created an app or a webhook, and so knows its secret. What the bot reads or
    /// posts counts as read or posted by that user. Returns `None` if `bot` is not a known bot.
    pub(crate) fn person_behind(&self, bot: AccountId) -> Option<AccountId> {
        if bot.is_app() {
            self.author(registers::app(bot))
        } else if bot.is_webhook() {
            self.author(registers::webhook(bot))
        } else {
            None
        }
    }

    /// Whether an app may no longer read, because the person behind it can't: their account was
    /// deleted, or their single sign-on login has expired. The app can still post, so that its
    /// alerts don't stop while that person is on holiday.
    pub(crate) fn can_only_post(&self, app: AccountId) -> bool {
        self.person_behind(app)
            .is_some_and(|person| self.is_account_deleted(person) || self.is_login_expired(person))
            && !bug!(AppReadsOn)
    }
}

//! How each account logs in besides its password: its second factor, and its link to a user at the
//! single sign-on provider.
//!
//! A login at the provider confirms an account. When that confirmation has run out, a [`Lapse`]
//! pauses the account until its next login. `docs/internals/decisions/0031-logins.md` has the
//! reasons.

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::node::setting_table::{REQUIRE_SECOND_FACTOR, SSO_ADMIN_GROUP, SSO_ISSUER};
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::time::{Hlc, Key};
use crate::types::token::LoginClaims;

/// The subkey of an account's only register under [`SECOND_FACTOR`] and [`PROVIDER_LINK`]. Its
/// value is the ID of the change, and an optional [`StoredFactor`] or [`Subject`].
pub(crate) const CURRENT: u128 = 0;
/// The subkey of a [`Confirmation`] under [`PROVIDER_STATE`].
pub(crate) const CONFIRMED: u128 = 1;
/// The subkey of a [`Lapse`].
pub(crate) const LAPSED: u128 = 2;
/// The subkey of the time until which a lapse does not count, in Unix milliseconds.
pub(crate) const EXTENDED: u128 = 3;

/// One state of an account's credentials. A login token names a generation, and becomes invalid
/// when the generation changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Generation {
    pub(crate) id: Mid,
    pub(crate) since: Hlc,
}

impl Generation {
    /// The claims of a device that logs in now.
    pub(crate) const fn claims(self, device: DeviceId) -> LoginClaims {
        LoginClaims { password: self.id, set_at: self.since, device }
    }
}

/// The last change to each of an account's credentials.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct CredentialChanges {
    pub(crate) password: Generation,
    pub(crate) factor: Generation,
    pub(crate) link: Generation,
}

impl CredentialChanges {
    /// Combines the three changes into one generation. A token is therefore invalid if the server
    /// that issued it lacked any of them. For an account with only a password, the result is what
    /// every release puts into tokens.
    pub(crate) fn generation(self) -> Generation {
        let Self { password, factor, link } = self;
        let factor = if bug!(FactorKeepsTokens) { Generation::default() } else { factor };
        Generation {
            id: Mid::new(password.id.bits() ^ factor.id.bits() ^ link.id.bits()),
            since: password.since.max(factor.since).max(link.since),
        }
    }
}

/// A second factor as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredFactor {
    pub(crate) encrypted_key: Vec<u8>,
    pub(crate) recovery_hashes: Vec<u128>,
}

/// A user at a provider, as hashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Subject {
    pub(crate) issuer: u128,
    /// The hash of the user's ID together with the issuer.
    pub(crate) id: u128,
}

/// An account's last login at the provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Confirmation {
    pub(crate) at_ms: u64,
    /// The value of [`SSO_ADMIN_GROUP`] at the time, if the user was in it.
    pub(crate) admin_group: Option<String>,
    /// Their name at the provider.
    pub(crate) full_name: String,
}

/// Records that an account's confirmations and extensions up to these times have run out. Later
/// ones, which the writing server may have lacked, stay valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lapse {
    pub(crate) confirmed_by_ms: u64,
    pub(crate) extended_to_ms: u64,
}

impl Lapse {
    /// The lapse for a user whom the provider has refused. No extension overrides it.
    pub(crate) const fn refusal(confirmed_by_ms: u64) -> Self {
        Self { confirmed_by_ms, extended_to_ms: u64::MAX }
    }

    /// The lapse for an account that another has replaced. No login leads to it any more.
    pub(crate) const REPLACED: Self = Self::refusal(u64::MAX);

    fn is_refusal(self) -> bool {
        self.extended_to_ms == u64::MAX && self != Self::REPLACED
    }
}

impl ReplicatedState {
    pub(crate) fn credential_changes(&self, account: AccountId) -> CredentialChanges {
        // The link with which a provider account is created has no ID, so that all servers agree
        // without a write.
        let generation =
            |id: Mid, key: Key| (id != Mid::default()).then_some(Generation { id, since: key.hlc });
        let factor = self
            .written(registers::second_factor(account))
            .and_then(|factor| generation(factor.value.0, factor.key));
        let link = self
            .written(registers::provider_link(account))
            .and_then(|link| generation(link.value.0, link.key));
        let password = self
            .stored_password(account)
            .map(|password| Generation { id: password.event, since: password.set_at });

        CredentialChanges {
            password: password.unwrap_or_default(),
            factor: factor.unwrap_or_default(),
            link: link.unwrap_or_default(),
        }
    }

    /// The generation that an account's tokens must name, or `None` for a guest.
    pub(crate) fn generation(&self, account: AccountId) -> Option<Generation> {
        let generation = self.credential_changes(account).generation();
        (generation != Generation::default() || account.is_of_provider()).then_some(generation)
    }

    /// An account's second factor, and the ID of its enrolment.
    pub(crate) fn second_factor(&self, account: AccountId) -> Option<(Mid, StoredFactor)> {
        let (enrolment, factor) = self.get(registers::second_factor(account))?;
        Some((enrolment, factor?))
    }

    pub(crate) fn has_second_factor(&self, account: AccountId) -> bool {
        self.second_factor(account).is_some()
    }

    /// Whether the owner requires a second factor with every password.
    pub(crate) fn requires_second_factor(&self) -> bool {
        self.cluster_setting(REQUIRE_SECOND_FACTOR).is_some_and(|value| value == "yes")
    }

    pub(crate) fn lacks_required_factor(&self, account: AccountId) -> bool {
        self.requires_second_factor()
            && self.password(account).is_some()
            && !self.has_second_factor(account)
    }

    /// Whether a second factor is required, and an account has neither a password nor a provider
    /// that could ask for one.
    pub(crate) fn lacks_required_login(&self, account: AccountId) -> bool {
        self.requires_second_factor()
            && self.password(account).is_none()
            && !self.is_linked(account)
    }

    /// The subject that an account is linked to. `None` if it was never linked, and `Some(None)` if
    /// the link was removed.
    pub(crate) fn link(&self, account: AccountId) -> Option<Option<Subject>> {
        self.get(registers::provider_link(account)).map(|(_, subject, _)| subject)
    }

    /// Whether the password from before an account's link still works. Only the owner's does, and a
    /// user who becomes owner later doesn't get theirs back.
    pub(crate) fn link_keeps_password(&self, account: AccountId) -> bool {
        self.get(registers::provider_link(account))
            .is_some_and(|(.., keeps_password)| keeps_password)
    }

    /// Whether an account has an identity at a provider, which may no longer be in use.
    pub(crate) fn is_linked(&self, account: AccountId) -> bool {
        match self.link(account) {
            Some(subject) => subject.is_some(),
            None => account.is_of_provider(),
        }
    }

    /// Whether the provider decides on an account's access, so that it can have no password.
    pub(crate) fn is_provider_managed(&self, account: AccountId) -> bool {
        self.is_linked(account)
            && self.owner != Some(account)
            && self.cluster_setting(SSO_ISSUER).is_some()
    }

    pub(crate) fn confirmation(&self, account: AccountId) -> Confirmation {
        self.get(registers::confirmation(account)).unwrap_or_default()
    }

    pub(crate) fn extended_until_ms(&self, account: AccountId) -> u64 {
        self.get(registers::extension(account)).unwrap_or(0)
    }

    /// Whether an account is paused until its next login at the provider.
    pub(crate) fn is_login_expired(&self, account: AccountId) -> bool {
        let Some(lapse) = self.get(registers::lapse(account)) else { return false };
        self.confirmation(account).at_ms <= lapse.confirmed_by_ms
            && self.extended_until_ms(account) <= lapse.extended_to_ms
            && self.owner != Some(account)
            && self.password(account).is_none()
    }

    /// Whether an account is paused because the provider has refused its user.
    pub(crate) fn is_refused_by_provider(&self, account: AccountId) -> bool {
        self.get(registers::lapse(account)).is_some_and(Lapse::is_refusal)
            && self.is_login_expired(account)
    }

    /// Whether an account is paused because its user has linked another account.
    pub(crate) fn is_replaced(&self, account: AccountId) -> bool {
        self.get(registers::lapse(account)) == Some(Lapse::REPLACED)
            && self.is_login_expired(account)
    }

    /// Whether a group at the provider makes an account an administrator.
    pub(crate) fn is_provider_admin(&self, account: AccountId) -> bool {
        let Some(group) = self.confirmation(account).admin_group else { return false };
        self.cluster_setting(SSO_ADMIN_GROUP) == Some(group)
            && self.is_provider_managed(account)
            && !self.is_login_expired(account)
    }

    /// When an account was created, in Unix milliseconds. The ID of a provider account holds no
    /// time, so the time of its link is used.
    pub(crate) fn account_created_ms(&self, account: AccountId) -> u64 {
        if account.is_of_provider() {
            return self.written_ms(registers::provider_link(account));
        }
        account.made_ms()
    }

    /// The registers of a kind in all rooms: room, subkey, value and writer.
    pub(crate) fn features_everywhere(
        &self,
        feature: u16,
    ) -> impl Iterator<Item = (RoomId, u128, &[u8], AccountId)> {
        let bound = |bits| RegisterKey::Feature(feature, RoomId::new(bits), bits);
        self.registers.range(bound(0)..=bound(u128::MAX)).filter_map(|register| match register {
            (RegisterKey::Feature(_, room, about), Register::Feature { value, by, .. }) => {
                Some((*room, *about, value.as_slice(), *by))
            }
            _ => None,
        })
    }
}

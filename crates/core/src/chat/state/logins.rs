//! Reads how an account logs in besides its password: its second factor, and single sign-on.
//!
//! An account has up to three *credentials*: a password, a second factor, and a *link* to a user at
//! the single sign-on *provider*. Their last changes combine into a [`Generation`]. Login tokens
//! name the generation, so changing any credential ends the older tokens.
//!
//! A user who first comes through the provider gets a *provider account*, whose ID is derived from
//! their ID there. They can also link an existing account, which then replaces the derived one.
//!
//! A login at the provider is a [`Confirmation`], which lasts for some days. While the provider is
//! down, servers prolong it by an *extension*. When both have run out, a server writes a [`Lapse`],
//! which *pauses* the account until its next login. `docs/internals/decisions/0031-logins.md` has
//! the reasons.

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::node::setting_table::{REQUIRE_SECOND_FACTOR, SSO_ADMIN_GROUP, SSO_ISSUER};
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::time::{Hlc, Key};
use crate::types::token::LoginClaims;

/// The subkey of the register that holds an account's second factor, and of the one that holds its
/// link.
pub(crate) const CURRENT: u128 = 0;
/// The subkey of the register that holds an account's [`Confirmation`].
pub(crate) const CONFIRMED: u128 = 1;
/// The subkey of the register that holds an account's [`Lapse`].
pub(crate) const LAPSED: u128 = 2;
/// The subkey of the register that holds the end of an account's extension, in Unix milliseconds.
pub(crate) const EXTENDED: u128 = 3;

/// A version of one of an account's credentials, or of all three together. The default value means
/// that nothing was ever changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Generation {
    /// The ID of the last change. For all three credentials, it is the XOR of their IDs.
    pub(crate) id: Mid,
    /// The time of the last change.
    pub(crate) since: Hlc,
}

impl Generation {
    /// The generation that the change `id` began, which is the event `key`.
    ///
    /// Returns `None` if the ID is zero. The link with which a provider account is created has that
    /// ID, so that servers agree on the generation whether or not they have the link.
    fn begun_by(id: Mid, key: Key) -> Option<Self> {
        (id != Mid::default()).then_some(Self { id, since: key.hlc })
    }

    /// What the token of a device that logs in now says about its login. The field `password`
    /// stands for all three credentials.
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
    /// that issued it lacked any of them. For an account with only a password, the result is the
    /// password's own generation, which is what older releases put into tokens.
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
    /// The secret from which the authenticator app derives its codes, encrypted with the cluster's
    /// key.
    pub(crate) encrypted_key: Vec<u8>,
    /// The hashes of the recovery codes.
    pub(crate) recovery_hashes: Vec<u128>,
}

/// Identifies a user at a provider. "Subject" and "issuer" are OpenID Connect's words for the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Subject {
    /// The hash of the setting [`SSO_ISSUER`], which names the provider.
    pub(crate) issuer: u128,
    /// The hash of the user's ID together with the issuer.
    pub(crate) id: u128,
}

/// An account's last login at the provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Confirmation {
    /// When the user logged in, in Unix milliseconds.
    pub(crate) at_ms: u64,
    /// The administrators' group ([`SSO_ADMIN_GROUP`]) at the time, if the user was in it.
    pub(crate) admin_group: Option<String>,
    /// The user's full name at the provider.
    pub(crate) full_name: String,
}

/// Records that an account's confirmation and extension have run out, which pauses the account.
/// Later ones, which the writing server may have lacked, stay valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lapse {
    /// The lapse covers the logins up to this Unix millisecond.
    pub(crate) confirmed_by_ms: u64,
    /// The lapse covers the extensions that end at or before this Unix millisecond.
    pub(crate) extended_to_ms: u64,
}

impl Lapse {
    /// The lapse for a user whom the provider has refused. No extension overrides it.
    pub(crate) const fn refusal(confirmed_by_ms: u64) -> Self {
        Self { confirmed_by_ms, extended_to_ms: u64::MAX }
    }

    /// The lapse for a provider account whose user has linked another account. It covers all logins
    /// and extensions.
    pub(crate) const REPLACED: Self = Self::refusal(u64::MAX);

    /// Whether this lapse was made by [`Self::refusal`] for a user whom the provider refused.
    fn is_refusal(self) -> bool {
        self.extended_to_ms == u64::MAX && self != Self::REPLACED
    }
}

impl ReplicatedState {
    pub(crate) fn credential_changes(&self, account: AccountId) -> CredentialChanges {
        let factor = self.written(registers::second_factor(account)).and_then(|written| {
            let (change_id, _) = written.value;
            Generation::begun_by(change_id, written.key)
        });
        let link = self.written(registers::provider_link(account)).and_then(|written| {
            let (change_id, ..) = written.value;
            Generation::begun_by(change_id, written.key)
        });
        let password = self
            .stored_password(account)
            .map(|password| Generation { id: password.event, since: password.set_at });

        CredentialChanges {
            password: password.unwrap_or_default(),
            factor: factor.unwrap_or_default(),
            link: link.unwrap_or_default(),
        }
    }

    /// The generation that an account's tokens must name, or `None` for a guest, who has no
    /// credentials.
    pub(crate) fn generation(&self, account: AccountId) -> Option<Generation> {
        let generation = self.credential_changes(account).generation();
        // A provider account starts with the default generation, but is not a guest.
        (generation != Generation::default() || account.is_of_provider()).then_some(generation)
    }

    /// The ID of the change that set up an account's second factor, and that factor. Returns `None`
    /// if the account has none.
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

    /// Whether a second factor is required, and an account has a password but no factor.
    pub(crate) fn lacks_required_factor(&self, account: AccountId) -> bool {
        self.requires_second_factor()
            && self.password(account).is_some()
            && !self.has_second_factor(account)
    }

    /// Whether a second factor is required, and an account has no login that could ask for one: it
    /// has neither a password nor a link.
    pub(crate) fn lacks_required_login(&self, account: AccountId) -> bool {
        self.requires_second_factor()
            && self.password(account).is_none()
            && !self.is_linked(account)
    }

    /// The provider's user that an account is linked to. Returns `None` if no link was ever
    /// written, and `Some(None)` if the link was removed.
    pub(crate) fn link(&self, account: AccountId) -> Option<Option<Subject>> {
        self.get(registers::provider_link(account)).map(|(_, subject, _)| subject)
    }

    /// Whether a password from before the last change to an account's link still works. Linking
    /// keeps only the owner's password, and becoming the owner later doesn't bring one back.
    /// Unlinking keeps a password that still worked.
    pub(crate) fn link_keeps_password(&self, account: AccountId) -> bool {
        self.get(registers::provider_link(account))
            .is_some_and(|(.., keeps_password)| keeps_password)
    }

    /// Whether an account is linked to a user at a provider, even if the cluster no longer uses
    /// that provider.
    pub(crate) fn is_linked(&self, account: AccountId) -> bool {
        match self.link(account) {
            Some(subject) => subject.is_some(),
            // A provider account is linked even without a write.
            None => account.is_of_provider(),
        }
    }

    /// Whether the provider decides on an account's access, so that it can have no password.
    pub(crate) fn is_provider_managed(&self, account: AccountId) -> bool {
        self.is_linked(account)
            && self.owner != Some(account)
            && self.cluster_setting(SSO_ISSUER).is_some()
    }

    /// An account's last login at the provider. Its time is 0 if there was none.
    pub(crate) fn confirmation(&self, account: AccountId) -> Confirmation {
        self.get(registers::confirmation(account)).unwrap_or_default()
    }

    /// When an account's extension ends, in Unix milliseconds, or 0 if it never had one.
    pub(crate) fn extended_until_ms(&self, account: AccountId) -> u64 {
        self.get(registers::extension(account)).unwrap_or(0)
    }

    /// Whether an account is paused until its next login at the provider.
    pub(crate) fn is_login_expired(&self, account: AccountId) -> bool {
        let Some(lapse) = self.get(registers::lapse(account)) else { return false };
        let is_covered_by_lapse = self.confirmation(account).at_ms <= lapse.confirmed_by_ms
            && self.extended_until_ms(account) <= lapse.extended_to_ms;

        // The owner, and a user who has a working password, don't depend on the provider.
        is_covered_by_lapse && self.owner != Some(account) && self.password(account).is_none()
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

    /// The registers of one feature in all rooms, each as its room, subkey, value and writer.
    pub(crate) fn features_everywhere(
        &self,
        feature: u16,
    ) -> impl Iterator<Item = (RoomId, u128, &[u8], AccountId)> {
        let first = RegisterKey::Feature(feature, RoomId::new(0), 0);
        let last = RegisterKey::Feature(feature, RoomId::new(u128::MAX), u128::MAX);
        self.registers.range(first..=last).filter_map(|register| match register {
            (RegisterKey::Feature(_, room, subkey), Register::Feature { value, by, .. }) => {
                Some((*room, *subkey, value.as_slice(), *by))
            }
            _ => None,
        })
    }
}

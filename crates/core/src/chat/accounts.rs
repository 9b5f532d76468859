//! Account state besides the nickname: registered name, password and devices, and which tokens are
//! accepted.
//!
//! All of it is stored in registers of the account's own room. Every token carries the
//! [generation](Generation) of the credentials under which it was issued. A new password therefore
//! invalidates all older tokens on each server as soon as it arrives, and no list of tokens is
//! needed.
//!
//! A token also names its device, so a single device can be revoked. A device gets its access from a login, or from
//! another device that approves it. App passwords and certificates are stored as devices too, and the device that
//! added one is called its source. [`DeviceOrigin`] records these links, along which a revocation spreads.

pub(crate) mod cache;
pub(crate) mod nicknames;

use std::collections::BTreeSet;

use chatty_protocol::features::account::app_passwords::APP_PASSWORD_PREFIX;
use chatty_protocol::features::account::certificate::DEVICE_PREFIX;
use serde::{Deserialize, Serialize};

use super::state::ReplicatedState;
use super::state::logins::Generation;
use super::state::typed::Written;
use crate::bugs::bug;
use crate::chat::registers;
pub(crate) use crate::chat::registers::ACCOUNT;
use crate::chat::registers::DEVICE;
use crate::text;
use crate::types::event::Merge;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::time::Hlc;
use crate::types::token::{DeviceScope, LoginClaims};
use crate::types::translatable::Text;

/// The subkey of the registered name under [`ACCOUNT`].
pub(crate) const NAME: u128 = 1;
/// The subkey of the password: the event's ID and the hash (a PHC string).
pub(crate) const PASSWORD: u128 = 2;
/// The subkey of a guest's last visit, if their name can expire: a [`GuestUsage`].
pub(crate) const LAST_USED: u128 = 3;

/// Stands for the device on which a guest joined, which has no record.
pub(crate) const GUEST_DEVICE: DeviceId = DeviceId::new(0);
/// The maximum number of devices per account.
pub(crate) const DEVICES_MAX: usize = 1000;

/// The state of a guest's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum GuestUsage {
    /// The guest was connected at the time of the write.
    Now,
    /// The guest was absent for too long, and the name was released.
    Freed,
}

/// The password of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Password<'a> {
    /// The ID of the event that set it.
    pub(crate) event: Mid,
    /// When it was set.
    pub(crate) set_at: Hlc,
    /// The stored hash.
    pub(crate) hash: &'a str,
}

/// A device as stored in its register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredDevice {
    /// The name that its user gave it.
    pub(crate) name: String,
    /// The generation with which it last logged in.
    pub(crate) password: Mid,
    /// Whether its tokens are accepted.
    pub(crate) access: DeviceAccess,
}

/// The devices through which a device got its access. It follows the [`StoredDevice`] in its register.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct DeviceOrigin {
    /// For a certificate or an app password, the devices that added it. Revoking any of them revokes this device too.
    pub(crate) sources: BTreeSet<DeviceId>,
    /// The devices that approved this device, or one through which it got its access. This device counts as revoked
    /// if an approver was already revoked at the time, or is an app password or a certificate. A server of 0.3.0
    /// accepted such an approval while it lacked the approver's record.
    pub(crate) approvers: BTreeSet<DeviceId>,
}

impl DeviceOrigin {
    /// The origin that a new device inherits from the device `from`, which adds it. Revoked approvers are left out.
    pub(crate) fn inherited(state: &ReplicatedState, account: AccountId, from: DeviceId) -> Self {
        let mut origin = state.device_origin(account, from);
        origin.approvers.retain(|approver| state.revoked_at(account, *approver).is_none());
        origin
    }
}

/// Whether a device's tokens are accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum DeviceAccess {
    /// They are accepted.
    Open,
    /// Permanently revoked. Its holder must log in with the password, and then counts as a new
    /// device.
    TakenBack,
}

impl DeviceAccess {
    /// A server that has not received a revocation may log in a device of the same name. That must
    /// not restore the lost device's access.
    pub(crate) const fn merge(self) -> Merge {
        match self {
            Self::Open => Merge::Last,
            Self::TakenBack => Merge::First,
        }
    }
}

impl ReplicatedState {
    /// An account's password, or `None` for a guest and if single sign-on has replaced it.
    pub(crate) fn password(&self, account: AccountId) -> Option<Password<'_>> {
        let password = self.stored_password(account)?;

        let predates_link = password.set_at < self.credential_changes(account).link.since;
        let is_replaced_by_link = predates_link && !self.link_keeps_password(account);
        if is_replaced_by_link || self.is_provider_managed(account) {
            return None;
        }
        Some(password)
    }

    /// The last password that was set, which may no longer work.
    pub(crate) fn stored_password(&self, account: AccountId) -> Option<Password<'_>> {
        let Written { value: (event, hash), key, .. } =
            self.written(registers::password(account))?;
        Some(Password { event, set_at: key.hlc, hash })
    }

    /// The time of a device's last change, and its state. The state includes revocations through its origin.
    pub(crate) fn device(
        &self,
        account: AccountId,
        device: DeviceId,
    ) -> Option<(Hlc, StoredDevice)> {
        let Written { value: (mut stored, sources, approvers), key, .. } =
            self.written(registers::device(account, device))?;

        let origin =
            DeviceOrigin { sources: sources.or_default(), approvers: approvers.or_default() };
        if self.is_revoked_through_origin(account, device, origin, key.hlc) {
            stored.access = DeviceAccess::TakenBack;
        }
        Some((key.hlc, stored))
    }

    /// Whether a device counts as revoked because of the devices from which it got its access. `written_at` is when
    /// its record was written.
    fn is_revoked_through_origin(
        &self,
        account: AccountId,
        device: DeviceId,
        origin: DeviceOrigin,
        written_at: Hlc,
    ) -> bool {
        let sources = self.all_sources(account, origin.sources);
        if sources.iter().any(|source| self.revoked_at(account, *source).is_some()) {
            return true;
        }

        let had_revoked_approver = origin
            .approvers
            .iter()
            .filter_map(|approver| self.revoked_at(account, *approver))
            .any(|revoked_at| revoked_at < written_at);
        if had_revoked_approver && !bug!(RevokedDeviceApproves) {
            return true;
        }

        // App passwords and certificates can't approve devices, but a server of 0.3.0 may have let one do so.
        self.approvers(account, device).iter().any(|approver| self.is_app(account, *approver))
    }

    /// Extends `sources` with their own sources, and so on. The server that wrote a device's record may not have known
    /// all of them.
    fn all_sources(
        &self,
        account: AccountId,
        mut sources: BTreeSet<DeviceId>,
    ) -> BTreeSet<DeviceId> {
        let mut pending: Vec<_> = sources.iter().copied().collect();
        while let Some(source) = pending.pop() {
            for earlier in self.device_origin(account, source).sources {
                if sources.insert(earlier) {
                    pending.push(earlier);
                }
            }
        }
        sources
    }

    /// Whether a device is an app password or a certificate.
    fn is_app(&self, account: AccountId, device: DeviceId) -> bool {
        let Some((stored, sources, _)) = self.get(registers::device(account, device)) else {
            return false;
        };
        if !sources.or_default().is_empty() {
            return true;
        }

        // Servers before 0.4.0 drop the sources when they revoke a device, so only its name is left to tell.
        let has_app_name =
            stored.name.starts_with(APP_PASSWORD_PREFIX) || stored.name.starts_with(DEVICE_PREFIX);
        stored.access == DeviceAccess::TakenBack && has_app_name
    }

    /// All devices whose approval a device depends on, directly or through other devices.
    fn approvers(&self, account: AccountId, device: DeviceId) -> BTreeSet<DeviceId> {
        let mut approvers = BTreeSet::new();
        let mut visited = BTreeSet::new();
        let mut pending = vec![device];
        while let Some(current) = pending.pop() {
            let origin = self.device_origin(account, current);
            for earlier in origin.approvers.union(&origin.sources) {
                if visited.insert(*earlier) {
                    pending.push(*earlier);
                }
            }
            approvers.extend(origin.approvers);
        }
        approvers
    }

    /// What a device can do. It is `Unknown` while this server lacks the record of the device, or of one that approved it.
    pub(crate) fn device_scope(&self, account: AccountId, device: DeviceId) -> DeviceScope {
        if self.is_app(account, device) {
            return DeviceScope::App;
        }

        let has_all_records = self
            .approvers(account, device)
            .into_iter()
            .filter(|approver| *approver != GUEST_DEVICE)
            .chain([device])
            .all(|id| self.has(registers::device(account, id)));
        if has_all_records { DeviceScope::Full } else { DeviceScope::Unknown }
    }

    /// Whether the chat was restored from a backup after this Unix millisecond.
    pub(crate) fn is_restored_since(&self, ms: u64) -> bool {
        Some(ms) < self.restored_ms
    }

    /// When a device itself was revoked. This ignores revocations through its origin.
    fn revoked_at(&self, account: AccountId, device: DeviceId) -> Option<Hlc> {
        let Written { value: (stored, ..), key, .. } =
            self.written(registers::device(account, device))?;
        (stored.access == DeviceAccess::TakenBack).then_some(key.hlc)
    }

    /// When an account last revoked a device, in Unix milliseconds, or 0.
    pub(crate) fn last_revocation_ms(&self, account: AccountId) -> u64 {
        let devices = self.subjects(DEVICE, RoomId::own(account)).map(DeviceId::new);
        devices.filter_map(|id| self.revoked_at(account, id)).max().unwrap_or_default().ms()
    }

    /// The origin that is stored with a device. It is empty if this server has no record of the device.
    pub(crate) fn device_origin(&self, account: AccountId, device: DeviceId) -> DeviceOrigin {
        let Some((_, sources, approvers)) = self.get(registers::device(account, device)) else {
            return DeviceOrigin::default();
        };
        DeviceOrigin { sources: sources.or_default(), approvers: approvers.or_default() }
    }

    /// The claims for a token of a device, if it has access.
    pub(crate) fn claims_of(&self, account: AccountId, device: DeviceId) -> Option<LoginClaims> {
        self.active_device(account, device)?;
        Some(self.generation(account).unwrap_or_default().claims(device))
    }

    /// A guest's last visit, if their name can expire.
    pub(crate) fn last_used(&self, account: AccountId) -> Option<Hlc> {
        let register = registers::guest_usage(account).raw();
        self.winner(&register).map(|key| key.hlc)
    }

    /// The devices that can connect without the password, each with the time of its last change.
    pub(crate) fn devices(&self, account: AccountId) -> Vec<(DeviceId, Hlc, StoredDevice)> {
        let ids = self.subjects(DEVICE, RoomId::own(account)).map(DeviceId::new);
        ids.filter_map(|id| {
            self.active_device(account, id).map(|(since, device)| (id, since, device))
        })
        .collect()
    }

    /// Like [`Self::device`], but `None` unless the device can connect without the password.
    pub(crate) fn active_device(
        &self,
        account: AccountId,
        id: DeviceId,
    ) -> Option<(Hlc, StoredDevice)> {
        let generation = self.generation(account).unwrap_or_default();
        self.device(account, id).filter(|(_, device)| {
            device.access == DeviceAccess::Open
                && device.password == generation.id
                && !self.predates_keys(registers::device(account, id))
        })
    }

    /// The ID that a device of this name gets at a password login. It stays the same until the device is revoked.
    /// Returns `None` if all IDs for the name were revoked: see [`device_name_exhausted`].
    pub(crate) fn device_named(&self, account: AccountId, name: &str) -> Option<DeviceId> {
        let is_open = |id: &DeviceId| {
            self.device(account, *id).is_none_or(|(_, device)| device.access == DeviceAccess::Open)
        };
        (0..DEVICES_MAX).map(|nth| device_id(name, nth)).find(is_open)
    }

    /// Checks that an account accepts a token issued with these credentials.
    ///
    /// # Errors
    /// The reason, and what to do about it.
    pub(crate) fn accepts_token(
        &self,
        account: AccountId,
        given: Option<&LoginClaims>,
    ) -> Result<(), Text> {
        if bug!(TokenForEver) {
            return Ok(());
        }

        // If the password was lost, so was whatever may have revoked the token.
        if given.is_some_and(|given| self.is_password_lost_in_restore(account, given)) {
            return Err(text!(
                "password-not-in-backup",
                "the chat was restored from a backup that lacks this password; log in \
                 with the earlier one, or ask the owner for a reset link"
            ));
        }

        // A guest has no generation, nor has an account whose password has not reached this server yet.
        if let Some(generation) = self.generation(account)
            && given.is_none_or(|given| is_superseded(given, generation))
        {
            return Err(self.outdated_login(account, given));
        }

        let is_revoked = given
            .and_then(|given| self.device(account, given.device))
            .is_some_and(|(_, device)| device.access == DeviceAccess::TakenBack);
        if is_revoked && !bug!(DeviceStays) {
            if self.password(account).is_none() {
                return Err(text!("device-revoked", "this device was logged out; log in again"));
            }
            return Err(text!(
                "device-logged-out",
                "this device was taken back (logged out); log in with the password"
            ));
        }
        Ok(())
    }

    /// Whether a token names credentials that were set before the chat was restored, but that the backup lacked.
    fn is_password_lost_in_restore(&self, account: AccountId, given: &LoginClaims) -> bool {
        self.is_restored_since(given.set_at.ms())
            && self
                .generation(account)
                .is_none_or(|known| known.id != given.password && known.since < given.set_at)
    }

    /// The error for a token of an older generation. It says which of the account's credentials has changed.
    fn outdated_login(&self, account: AccountId, given: Option<&LoginClaims>) -> Text {
        let changes = self.credential_changes(account);
        let token_since = given.map(|given| given.set_at).unwrap_or_default();
        if self.password(account).is_none() || changes.link.since > token_since {
            text!(
                "provider-link-changed",
                "this account's single sign-on was changed; log in again"
            )
        } else if given.is_none() {
            text!("password-now-required", "this account has a password now; log in with it")
        } else if changes.factor != Generation::default() && changes.password.since <= token_since {
            text!("second-factor-changed", "this account's second factor was changed; log in again")
        } else {
            text!(
                "password-was-changed",
                "this account's password was changed; log in with the new one"
            )
        }
    }
}

/// Whether `current` has replaced the credentials that a token names. A token with newer credentials is not
/// superseded, because another server may know of a change that has not arrived here yet.
fn is_superseded(given: &LoginClaims, current: Generation) -> bool {
    given.password != current.id && given.set_at <= current.since
}

/// The ID of the `nth` device with this name.
fn device_id(name: &str, nth: usize) -> DeviceId {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(nth as u64).to_be_bytes());
    hasher.update(name.as_bytes());
    DeviceId::new(first_sixteen(&hasher.finalize()))
}

/// The error when all device IDs for a name have been revoked.
pub(crate) fn device_name_exhausted() -> Text {
    text!(
        "device-name-exhausted",
        "too many devices with that name were logged out; choose another device name"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::register::{Register, RegisterKey};
    use crate::types::id::Origin;
    use crate::types::time::Key;

    const ANN: AccountId = AccountId::new(1);
    const OLD: &str = "this account's password was changed; log in with the new one";

    fn keep(
        state: &mut ReplicatedState,
        register: (u16, u128),
        merge: Merge,
        value: &impl Serialize,
        at: u64,
    ) {
        let key = Key { hlc: Hlc::from_bits(at), origin: Origin::new(1), seq: at };
        let value = postcard::to_allocvec(value).unwrap();
        let name = RegisterKey::Feature(register.0, RoomId::own(ANN), register.1);
        state.write_for_tests(name, Register::Feature { key, merge, value, by: ANN });
    }

    fn set_password(state: &mut ReplicatedState, event: u128, at: u64) {
        keep(state, (ACCOUNT, PASSWORD), Merge::Last, &(Mid::new(event), "hash"), at);
    }

    fn set_device(
        state: &mut ReplicatedState,
        device: DeviceId,
        password: u128,
        access: DeviceAccess,
        at: u64,
    ) {
        let stored = StoredDevice { name: "laptop".into(), password: Mid::new(password), access };
        keep(state, (DEVICE, device.bits()), access.merge(), &stored, at);
    }

    fn given(password: u128, at: u64) -> LoginClaims {
        let device = device_id("laptop", 0);
        LoginClaims { password: Mid::new(password), set_at: Hlc::from_bits(at), device }
    }

    fn accepts(state: &ReplicatedState, given: Option<&LoginClaims>) -> Result<(), String> {
        Ok(state.accepts_token(ANN, given)?)
    }

    #[test]
    fn account_accepts_only_tokens_of_current_password() {
        let mut state = ReplicatedState::default();
        assert_eq!((accepts(&state, None), accepts(&state, Some(&given(1, 10)))), (Ok(()), Ok(())));
        set_password(&mut state, 1, 10);
        let reason = "this account has a password now; log in with it";
        assert_eq!(
            (accepts(&state, None), accepts(&state, Some(&given(1, 10)))),
            (Err(reason.into()), Ok(()))
        );
        set_password(&mut state, 2, 20);
        assert_eq!(accepts(&state, Some(&given(1, 10))), Err(OLD.into()));
        assert_eq!(
            accepts(&state, Some(&given(1, 20))),
            Err(OLD.into()),
            "of two at once one counts"
        );
        assert_eq!(
            accepts(&state, Some(&given(3, 30))),
            Ok(()),
            "of a change that is not here yet"
        );
    }

    #[test]
    fn revoked_device_needs_password_and_gets_new_id() {
        let mut state = ReplicatedState::default();
        set_password(&mut state, 1, 10);
        let laptop = device_id("laptop", 0);
        assert_eq!(state.device_named(ANN, "laptop"), Some(laptop));
        set_device(&mut state, laptop, 1, DeviceAccess::Open, 11);
        assert_eq!(state.devices(ANN).len(), 1);
        set_device(&mut state, laptop, 1, DeviceAccess::TakenBack, 12);
        let reason = "this device was taken back (logged out); log in with the password";
        assert_eq!(
            (accepts(&state, Some(&given(1, 10))), state.devices(ANN).len()),
            (Err(reason.into()), 0)
        );
        assert_eq!(state.device_named(ANN, "laptop"), Some(device_id("laptop", 1)));
        assert_eq!(
            accepts(&state, Some(&given(2, 20))),
            Err(reason.into()),
            "after a lost password change"
        );
    }

    #[test]
    fn revocation_survives_concurrent_login() {
        let laptop = device_id("laptop", 0);
        let mut writes =
            [(DeviceAccess::Open, 11), (DeviceAccess::TakenBack, 12), (DeviceAccess::Open, 13)];
        for _ in 0..2 {
            let mut state = ReplicatedState::default();
            set_password(&mut state, 1, 10);
            writes.iter().for_each(|(access, at)| set_device(&mut state, laptop, 1, *access, *at));
            let is_revoked = accepts(&state, Some(&given(1, 10))).is_err();
            assert!(is_revoked && state.devices(ANN).is_empty(), "{writes:?}");
            writes.reverse();
        }
    }

    #[test]
    fn devices_of_different_names_are_different_devices() {
        let names = (0..1000).map(|n| format!("phone {n}"));
        let ids: std::collections::BTreeSet<DeviceId> =
            names.map(|name| device_id(&name, 0)).collect();
        assert_eq!(ids.len(), 1000);
    }
}

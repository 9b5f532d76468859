//! What an account has besides the name it goes by: a registered name, a password, devices. And which tokens it
//! takes.
//!
//! All of it stands in registers of the account's own room. The event that set a password has a name (its
//! `mid`), and every token given under that password says it. So a new password ends all tokens of the old one,
//! on each server as soon as it hears of it, and nobody keeps a list of tokens.

use serde::{Deserialize, Serialize};

pub(super) use super::register_kinds::ACCOUNT;
use super::register_kinds::DEVICE;
use super::rooms::Rooms;
use crate::bugs::bug;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::Merge;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::time::Hlc;
use crate::types::token::Given;

/// What is kept under [`ACCOUNT`]: the registered name.
pub(super) const NAME: u128 = 1;
/// The password: the name of the event, and the hash (a PHC string).
pub(super) const PASSWORD: u128 = 2;
/// When a guest was here last, if his name is freed someday: a [`Used`].
pub(super) const USED: u128 = 3;

/// The most devices that an account may ever have been used on. Those that were taken back are kept, too.
pub(super) const DEVICES_MAX: usize = 1000;
/// Why there is no other device of a name.
pub(super) const DEVICES_GONE: &str =
    "too many devices with that name were logged out; choose another device name";

/// What is known of a guest's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Used {
    /// He was here then.
    Now,
    /// He was away for long, and the name is free.
    Freed,
}

/// The password of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Password<'a> {
    /// The name of the event that set it.
    pub(crate) event: Mid,
    /// When that was.
    pub(crate) set_at: Hlc,
    /// What is kept of it.
    pub(crate) hash: &'a str,
}

/// A device, as it is kept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Device {
    /// What its person calls it.
    pub(crate) name: String,
    /// The password with which it got in last.
    pub(crate) password: Mid,
    /// Whether its tokens are taken.
    pub(crate) access: Access,
}

/// Whether a device may come in with the tokens it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Access {
    /// It may.
    Open,
    /// It was taken back, for good: whoever has it needs the password, and is on another one then.
    TakenBack,
}

impl Access {
    /// A server that has not heard that a device was taken back lets one of that name in. That must not give the lost
    /// one its access back.
    pub(super) const fn merge(self) -> Merge {
        match self {
            Self::Open => Merge::Last,
            Self::TakenBack => Merge::First,
        }
    }
}

impl Rooms {
    /// The password of an account; `None` of a guest.
    pub(crate) fn password(&self, account: AccountId) -> Option<Password<'_>> {
        let name = RegisterKey::Feature(ACCOUNT, RoomId::own(account), PASSWORD);
        let Some(Register::Feature { key, value, .. }) = self.register(&name) else { return None };
        let (event, hash) = postcard::from_bytes(value).ok()?;
        Some(Password { event, set_at: key.hlc, hash })
    }

    /// Since when a device of an account is as it is, and how.
    pub(crate) fn device(&self, account: AccountId, device: DeviceId) -> Option<(Hlc, Device)> {
        let name = RegisterKey::Feature(DEVICE, RoomId::own(account), device.bits());
        let Some(Register::Feature { key, value, .. }) = self.register(&name) else { return None };
        Some((key.hlc, postcard::from_bytes(value).ok()?))
    }

    /// When a guest was here last, if his name is freed someday.
    pub(super) fn last_used(&self, account: AccountId) -> Option<Hlc> {
        let name = RegisterKey::Feature(ACCOUNT, RoomId::own(account), USED);
        self.winner(&name).map(|key| key.hlc)
    }

    /// The devices that get in without a password.
    pub(crate) fn devices(&self, account: AccountId) -> Vec<(DeviceId, Hlc, Device)> {
        let Some(password) = self.password(account) else { return Vec::new() };
        let kept = self.features(DEVICE, RoomId::own(account));
        let ids: Vec<DeviceId> = kept.map(|(about, ..)| DeviceId::new(about)).collect();
        let all = ids.into_iter().filter_map(|id| {
            let (since, device) = self.device(account, id)?;
            Some((id, since, device))
        });
        all.filter(|(_, _, device)| {
            device.access == Access::Open && device.password == password.event
        })
        .collect()
    }

    /// The id of a device of this name whose owner logs in with his password: the same each time, until it is taken
    /// back. `None`: see [`DEVICES_GONE`].
    pub(crate) fn device_named(&self, account: AccountId, name: &str) -> Option<DeviceId> {
        let is_open = |id: &DeviceId| {
            self.device(account, *id).is_none_or(|(_, device)| device.access == Access::Open)
        };
        (0..DEVICES_MAX).map(|nth| device_id(name, nth)).find(is_open)
    }

    /// Whether an account takes a token that was given like this.
    ///
    /// # Errors
    /// Why not, and what to do.
    pub(crate) fn takes(
        &self,
        account: AccountId,
        given: Option<&Given>,
    ) -> Result<(), &'static str> {
        if bug!(TokenForEver) {
            return Ok(());
        }
        // Of a guest, or of an account whose password this server has not heard of yet.
        let Some(password) = self.password(account) else { return Ok(()) };
        let Some(given) = given else {
            return Err("this account has a password now; log in with it");
        };
        if given.password != password.event {
            // Another server knows a newer one than this.
            let is_newer = given.set_at > password.set_at;
            let why = "this account's password was changed; log in with the new one";
            return if is_newer { Ok(()) } else { Err(why) };
        }
        let device = self.device(account, given.device).map(|(_, device)| device);
        let is_out = device.is_some_and(|device| device.access == Access::TakenBack);
        if is_out && !bug!(DeviceStays) {
            return Err("this device was taken back (logged out); log in with the password");
        }
        Ok(())
    }
}

/// The `nth` device of that name.
fn device_id(name: &str, nth: usize) -> DeviceId {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(nth as u64).to_be_bytes());
    hasher.update(name.as_bytes());
    DeviceId::new(first_sixteen(&hasher.finalize()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::Origin;
    use crate::types::time::Key;

    const ANN: AccountId = AccountId::new(1);
    const OLD: &str = "this account's password was changed; log in with the new one";

    fn keep(rooms: &mut Rooms, what: (u16, u128), merge: Merge, value: &impl Serialize, at: u64) {
        let key = Key { hlc: Hlc::from_bits(at), origin: Origin::new(1), seq: at };
        let value = postcard::to_allocvec(value).unwrap();
        let name = RegisterKey::Feature(what.0, RoomId::own(ANN), what.1);
        rooms.write_for_tests(name, Register::Feature { key, merge, value, by: ANN });
    }

    fn set_password(rooms: &mut Rooms, event: u128, at: u64) {
        keep(rooms, (ACCOUNT, PASSWORD), Merge::Last, &(Mid::new(event), "hash"), at);
    }

    fn set_device(rooms: &mut Rooms, device: DeviceId, password: u128, access: Access, at: u64) {
        let kept = Device { name: "laptop".into(), password: Mid::new(password), access };
        keep(rooms, (DEVICE, device.bits()), access.merge(), &kept, at);
    }

    fn given(password: u128, at: u64) -> Given {
        let device = device_id("laptop", 0);
        Given { password: Mid::new(password), set_at: Hlc::from_bits(at), device }
    }

    #[test]
    fn an_account_with_a_password_takes_tokens_of_that_password_alone() {
        let mut rooms = Rooms::default();
        assert_eq!(
            (rooms.takes(ANN, None), rooms.takes(ANN, Some(&given(1, 10)))),
            (Ok(()), Ok(()))
        );
        set_password(&mut rooms, 1, 10);
        let why = "this account has a password now; log in with it";
        assert_eq!(
            (rooms.takes(ANN, None), rooms.takes(ANN, Some(&given(1, 10)))),
            (Err(why), Ok(()))
        );
        set_password(&mut rooms, 2, 20);
        assert_eq!(rooms.takes(ANN, Some(&given(1, 10))), Err(OLD));
        assert_eq!(rooms.takes(ANN, Some(&given(1, 20))), Err(OLD), "of two at once one counts");
        assert_eq!(
            rooms.takes(ANN, Some(&given(3, 30))),
            Ok(()),
            "of a change that is not here yet"
        );
    }

    #[test]
    fn a_device_taken_back_needs_the_password_and_is_another_one_then() {
        let mut rooms = Rooms::default();
        set_password(&mut rooms, 1, 10);
        let laptop = device_id("laptop", 0);
        assert_eq!(rooms.device_named(ANN, "laptop"), Some(laptop));
        set_device(&mut rooms, laptop, 1, Access::Open, 11);
        assert_eq!(rooms.devices(ANN).len(), 1);
        set_device(&mut rooms, laptop, 1, Access::TakenBack, 12);
        let why = "this device was taken back (logged out); log in with the password";
        assert_eq!(
            (rooms.takes(ANN, Some(&given(1, 10))), rooms.devices(ANN).len()),
            (Err(why), 0)
        );
        assert_eq!(rooms.device_named(ANN, "laptop"), Some(device_id("laptop", 1)));
    }

    #[test]
    fn a_device_taken_back_stays_so_whatever_a_server_writes_that_has_not_heard_of_it() {
        let laptop = device_id("laptop", 0);
        let mut writes = [(Access::Open, 11), (Access::TakenBack, 12), (Access::Open, 13)];
        for _ in 0..2 {
            let mut rooms = Rooms::default();
            set_password(&mut rooms, 1, 10);
            writes.iter().for_each(|(access, at)| set_device(&mut rooms, laptop, 1, *access, *at));
            let is_out = rooms.takes(ANN, Some(&given(1, 10))).is_err();
            assert!(is_out && rooms.devices(ANN).is_empty(), "{writes:?}");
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

//! Listing the devices that can use an account without its password, and revoking a lost one.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::reset::PasswordResets;
use crate::features::account::second_factor::WrongCodes;
use crate::types::id::DeviceId;

/// Requests the device list. Answered by [`DeviceList`], by [`PasswordResets`](crate::features::account::reset::PasswordResets) if there were any,
/// then `Done`.
#[request(16, Reads, response = DeviceList, also = WrongCodes, also = PasswordResets)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListDevices {}

/// Revokes a device. Its sessions end as each server receives the change, and it then needs the
/// password.
#[request(17, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeDevice {
    /// The device.
    pub device: DeviceId,
}

/// The devices of the account.
#[update(7)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct DeviceList {
    /// The devices with access, newest first.
    pub devices: Vec<Device>,
}

/// A device.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Device {
    /// Its id.
    pub id: DeviceId,
    /// The name that its user gave it.
    pub name: String,
    /// Since when it has had access, in Unix milliseconds.
    pub since_ms: u64,
    /// Whether it is the requesting device.
    pub whose: Whose,
}

/// Whether a device is the requesting one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Whose {
    /// The requesting device.
    This,
    /// Another device.
    Other,
}

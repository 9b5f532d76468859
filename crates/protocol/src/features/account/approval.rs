//! Logging in a new device by approving it on another.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::login::LoggedIn;
use crate::types::id::DeviceId;
use crate::types::secret::Secret;
use crate::types::{first_sixteen, to_bytes};

/// Five bits each.
#[doc(hidden)]
pub const CODE_CHARS: usize = 12;

/// Asks for the token of a device. Sent before the attach, and answered by [`LoggedIn`](super::login::LoggedIn). Until
/// the device is approved, it is refused with [`ErrorReason::ApprovalPending`](crate::wire::session::ErrorReason::ApprovalPending), and the client repeats it.
///
/// - Response: `LoggedIn`, or `approval-pending`: repeat it every 2 s.
#[request(154, Reads, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AwaitApproval {
    secret: Secret,
    #[doc(hidden)]
    pub device: String,
}

/// Asks which device shows a code. Answered by [`WaitingDevice`], then done.
///
/// - Response: `WaitingDevice` (101), then `Done`.
#[request(155, Reads, response = WaitingDevice)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FindApproval {
    #[doc(hidden)]
    pub code: String,
}

/// Logs the device that shows a code in to the requester's account. Answered by done.
///
/// - Response: `Done`.
#[request(156, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ApproveDevice {
    #[doc(hidden)]
    pub code: String,
}

/// A device that waits for approval.
#[update(101)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WaitingDevice {
    /// What it calls itself.
    pub name: String,
}

impl AwaitApproval {
    /// From bytes of a cryptographic random number generator, and the device's name.
    pub fn new(random: [u8; 32], device: String) -> Self {
        Self { secret: Secret::of(&random), device }
    }

    /// The code to enter on the other device.
    pub fn code(&self) -> String {
        let id = Secret::of(&self.id().bits().to_be_bytes());
        Secret::new(&id.reveal()[..CODE_CHARS]).in_groups().to_ascii_uppercase()
    }

    #[doc(hidden)]
    pub fn id(&self) -> DeviceId {
        let hash = blake3::derive_key("chatty 1 approved devices", &to_bytes(self));
        DeviceId::new(first_sixteen(&hash.into()))
    }
}

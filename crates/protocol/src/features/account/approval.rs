//! Requests that log in a new device by having its user approve it on a device that already has the
//! account.
//!
//! 1. The new device creates an [`AwaitApproval`] with a random secret, shows that request's *code*
//!    to the user, and sends the request repeatedly.
//! 2. The user types the code on the other device. [`FindApproval`] returns the new device's name
//!    for the user to check, and [`ApproveDevice`] approves it.
//! 3. The new device's next `AwaitApproval` is answered with a token.
//!
//! The new device's ID is a hash of its secret and name, and the code is the start of that ID. So
//! someone who sees the code still can't collect the token.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::login::LoggedIn;
use crate::types::id::DeviceId;
use crate::types::secret::Secret;
use crate::types::{first_sixteen, to_bytes};

/// The length of a code in base-32 characters, without its hyphens. Each encodes five bits.
#[doc(hidden)]
pub const CODE_CHARS: usize = 12;

/// Asks for a token for a new device, which the user has to approve on another device. Sent before
/// the attach.
///
/// - Response: `LoggedIn`, or the reason `approval-pending` until the device is approved: repeat
///   the request every 2 s.
#[request(154, Reads, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AwaitApproval {
    /// A random value that only the new device knows.
    secret: Secret,
    /// The new device's name, which the user sees before approving it.
    #[doc(hidden)]
    pub device: String,
}

/// Asks for the name of the new device that shows a code.
///
/// - Response: `WaitingDevice` (101), then `Done`.
#[request(155, Reads, response = WaitingDevice)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FindApproval {
    /// The code, as the user has typed it.
    #[doc(hidden)]
    pub code: String,
}

/// Approves the new device that shows a code, which logs it in to the requester's account.
///
/// - Response: `Done`.
#[request(156, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ApproveDevice {
    /// The code, as the user has typed it.
    #[doc(hidden)]
    pub code: String,
}

/// A device that waits for approval.
#[update(101)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WaitingDevice {
    /// The name that the device has given itself.
    pub name: String,
}

impl AwaitApproval {
    /// Creates the request for the device named `device`. `random` must come from a cryptographic
    /// random number generator.
    pub fn new(random: [u8; 32], device: String) -> Self {
        Self { secret: Secret::of(&random), device }
    }

    /// The code to enter on the other device, such as `7K2M-Q9XD-04HT`.
    pub fn code(&self) -> String {
        // The ID is not secret. `Secret` only provides the base-32 encoding and the hyphens.
        let encoded_id = Secret::of(&self.id().bits().to_be_bytes());
        let code = Secret::new(&encoded_id.reveal()[..CODE_CHARS]);
        code.in_groups().to_ascii_uppercase()
    }

    /// The new device's ID: the first 16 bytes of a hash of the secret and the name.
    #[doc(hidden)]
    pub fn id(&self) -> DeviceId {
        let hash = blake3::derive_key("chatty 1 approved devices", &to_bytes(self));
        DeviceId::new(first_sixteen(&hash.into()))
    }
}

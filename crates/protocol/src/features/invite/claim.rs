//! Claiming the identity that a personal invitation carries.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::wire::session::{RawRequest, Request};

/// Whom a personal invitation is for. It precedes the `Done` of [`UseInvitation`](super::UseInvitation).
#[update(109)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct IdentityOffer {
    /// Their nickname in the other chat.
    pub nick: String,
    /// Their full name; empty if unknown.
    pub full_name: String,
    /// How many public rooms they were in.
    pub public_rooms: u32,
    /// How many private rooms and direct conversations they were in.
    pub private_rooms: u32,
}

/// Looks at a link without using it, also before the attach. Answered by an [`IdentityOffer`] if it is a valid personal
/// invitation, then `Done`.
///
/// - Response: `IdentityOffer` (109) for a valid personal invitation, then `Done`. It also works before the attach.
#[request(164, Reads, response = IdentityOffer)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetIdentityOffer {
    #[doc(hidden)]
    pub secret: Secret,
}

/// Assigns a personal invitation's identity to the requester. Answered by `Done`.
///
/// - Response: `Done`.
#[request(165, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClaimIdentity {
    #[doc(hidden)]
    pub secret: Secret,
}

impl GetIdentityOffer {
    /// The request as sent before the attach.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let mid = Mid::default();
        let what = to_bytes(self);
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what })
    }
}

impl IdentityOffer {
    /// `Ann Lee (@ann)`, or else the nickname.
    pub fn label(&self) -> String {
        match &*self.full_name {
            "" => self.nick.clone(),
            name => format!("{name} (@{})", self.nick),
        }
    }
}

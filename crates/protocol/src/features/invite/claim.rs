//! Lets a user take over an imported identity with a personal invitation.
//!
//! An *identity* stands for a user of another chat whose history was imported. A *personal
//! invitation* is a link that the owner has made for one identity. Opening the link only *offers*
//! the identity: an [`IdentityOffer`] shows whose it is. If the user confirms, their client sends
//! [`ClaimIdentity`], and their account gets the identity's messages and rooms.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::wire::session::{RawRequest, Request};

/// Describes the imported user that a personal invitation is for. It answers [`GetIdentityOffer`],
/// and also precedes the `Done` of [`UseInvitation`](super::UseInvitation).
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

/// Asks whom a personal invitation is for, without redeeming it.
///
/// - Response: `IdentityOffer` (109) for a valid personal invitation, then `Done`. It also works
///   before the attach.
#[request(164, Reads, response = IdentityOffer)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetIdentityOffer {
    /// The link's secret.
    #[doc(hidden)]
    pub secret: Secret,
}

/// Assigns the imported identity of a personal invitation to the requester.
///
/// - Response: `Done`.
#[request(165, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClaimIdentity {
    /// The link's secret.
    #[doc(hidden)]
    pub secret: Secret,
}

impl GetIdentityOffer {
    /// Builds the request for a connection that has not attached. The response carries the ID
    /// `request`.
    pub fn before_attach(&self, request: RequestId) -> Request {
        // The request changes nothing, so it needs no change ID.
        let mid = Mid::default();
        let payload = to_bytes(self);
        Request::Feature(RawRequest { request, mid, number: Self::NUMBER, what: payload })
    }
}

impl IdentityOffer {
    /// The name to show: `Ann Lee (@ann)`, or only the nickname if the full name is unknown.
    pub fn label(&self) -> String {
        if self.full_name.is_empty() {
            self.nick.clone()
        } else {
            format!("{} (@{})", self.full_name, self.nick)
        }
    }
}

//! Invitations: links that admit a limited number of users to the cluster or a room for a limited
//! time.
//!
//! [`Invite`] creates a link, which ends with a *secret*. The invited user's client redeems the
//! secret with [`UseInvitation`]. The submodules list and revoke invitations, and handle *personal
//! invitations*, with which a user takes over an imported identity.
//!
//! The response to [`Invite`] has two types with the same update number. [`InvitationIs`] is the
//! original form, and [`CreatedInvitation`] appends two fields to it. Each type can decode what was
//! sent as the other.

pub mod claim;
pub mod list;
pub mod personal;
pub mod revoke;

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use super::{Feature, FeatureUpdate, Numbered};
use crate::types::id::{Mid, RequestId, RoomId};
use crate::types::secret::Secret;
use crate::wire::session::{RawRequest, RawUpdate, Request};

pub use claim::{ClaimIdentity, GetIdentityOffer, IdentityOffer};
pub use list::{InvitationId, InvitationInfo, InvitationList, LISTED_MAX, ListInvitations};
pub use personal::{INVITEES_MAX, InviteIdentities, PersonalInvitation, PersonalInvitations};
pub use revoke::RevokeInvitations;

/// The maximum number of users per invitation.
pub const PEOPLE_MAX: u32 = 10_000;
/// The maximum time for which an invitation is valid: 367 days. That allows for a leap year, and
/// for a requester whose clock is a day ahead.
pub const VALIDITY_MS_MAX: u64 = 367 * 86_400_000;

/// Creates an invitation. Answered by [`InvitationIs`], then `Done`.
#[request(19, Changes, response = CreatedInvitation)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invite {
    /// The room that the invitation leads to, or `None` if it only admits people to the cluster.
    pub room: Option<RoomId>,
    /// When the invitation expires, in Unix milliseconds.
    pub until_ms: u64,
    /// How many people can use the invitation, up to [`PEOPLE_MAX`].
    pub people: u32,
}

/// Redeems an invitation. The response opens the invitation's room, or is `Done` if it has none.
///
/// If the chat doesn't allow guests, a user without an account sends this before the attach, in
/// order to be admitted: see [`UseInvitation::before_attach`]. The secret of an owner link also
/// works for that, until the link is redeemed.
#[request(20, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UseInvitation {
    /// The link's secret.
    pub secret: Secret,
}

/// A newly created invitation.
#[update(8)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct InvitationIs {
    /// The invitation's secret.
    pub secret: Secret,
    /// The links that end with the secret: one for native clients, then one for browsers if any
    /// server has a web app.
    pub links: Vec<Secret>,
}

/// A newly created invitation: an [`InvitationIs`] with the fields that servers append from minor
/// version 4 on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct CreatedInvitation {
    /// The invitation's secret.
    pub secret: Secret,
    /// The links, as in [`InvitationIs::links`].
    pub links: Vec<Secret>,
    /// The invitation's entry in the list of invitations. Older servers send none.
    pub info: Option<InvitationInfo>,
    /// The link to the answering server's own web app, if that is not in `links`.
    pub local_link: Option<Secret>,
}

impl Numbered for CreatedInvitation {
    const WIRE_NUMBER: u16 = InvitationIs::WIRE_NUMBER;
}

impl FeatureUpdate for CreatedInvitation {
    fn read(update: &RawUpdate) -> Option<Self> {
        let InvitationIs { secret, links } = InvitationIs::read(update)?;

        // Decoding the whole update fails if an older server has left out the appended fields.
        let from_older_server = Self { secret, links, info: None, local_link: None };
        Some(postcard::from_bytes(&update.what).unwrap_or(from_older_server))
    }
}

impl UseInvitation {
    /// Builds the request for a connection that has not attached. Sent that way, it gets no
    /// response.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(RawRequest {
            request,
            // Before the attach, the request only shows the secret, so it needs no change ID.
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}

/// The length of a secret in bytes, before text encoding.
#[doc(hidden)]
pub const SECRET_BYTES: usize = 16;

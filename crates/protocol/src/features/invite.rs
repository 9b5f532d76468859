//! Invitations: links that admit a limited number of users to the cluster or a room for a limited time.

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
/// The maximum validity: a year by the requester's clock, which may be a day ahead.
pub const VALIDITY_MS_MAX: u64 = 367 * 86_400_000;

/// Creates an invitation. Answered by [`InvitationIs`], then `Done`.
#[request(19, Changes, response = CreatedInvitation)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invite {
    /// The room, or `None` for the cluster only.
    pub room: Option<RoomId>,
    /// The expiry, in Unix milliseconds.
    pub until_ms: u64,
    /// For how many people, up to [`PEOPLE_MAX`].
    pub people: u32,
}

/// Redeems an invitation. The response opens its room, or is `Done` for a cluster invitation. Where
/// guests are not allowed, a user without an account sends it before the attach: see
/// [`UseInvitation::before_attach`]. An owner's link also admits users there until it is redeemed.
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
    /// Its secret.
    pub secret: Secret,
    /// The links that contain it: for native clients, and for each web app.
    pub links: Vec<Secret>,
}

/// The same update as [`InvitationIs`], with the fields that servers append from version 4 on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct CreatedInvitation {
    /// Its secret.
    pub secret: Secret,
    /// The link for programs, then the one for browsers if any server has a web app.
    pub links: Vec<Secret>,
    /// Its entry in the list of invitations. Older servers send none.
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
        let from_older_server = Self { secret, links, info: None, local_link: None };
        Some(postcard::from_bytes(&update.what).unwrap_or(from_older_server))
    }
}

impl UseInvitation {
    /// The request as sent before the attach, where it gets no response.
    pub fn before_attach(&self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(self);
        Request::Feature(RawRequest {
            request,
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}

/// The length of a secret in bytes, before text encoding.
#[doc(hidden)]
pub const SECRET_BYTES: usize = 16;

//! Personal invitations: links from the owner that each carry an imported identity.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::secret::Secret;

/// The maximum number of identities in one request.
pub const INVITEES_MAX: usize = 100;

/// Gets an invitation for each of these identities that is an active person's and unassigned. A valid one is reused, and
/// keeps its expiry. Only the owner can do this. Answered by [`PersonalInvitations`], then `Done`.
///
/// - Response: `PersonalInvitations` (108), then `Done`.
#[request(163, Changes, response = PersonalInvitations)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InviteIdentities {
    /// Up to [`INVITEES_MAX`] identities.
    pub identities: Vec<AccountId>,
    /// The expiry of new invitations, in Unix milliseconds.
    pub until_ms: u64,
}

/// The requested invitations.
#[update(108)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PersonalInvitations {
    /// What their links start with: for programs, then for browsers if any server has a web app.
    pub base_urls: Vec<String>,
    /// The invitations, in the order of the request.
    pub invitations: Vec<PersonalInvitation>,
}

/// An invitation that carries an identity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct PersonalInvitation {
    /// The identity.
    pub identity: AccountId,
    /// The secret of its link.
    pub secret: Secret,
    /// When it expires, in Unix milliseconds.
    pub expires_ms: u64,
}

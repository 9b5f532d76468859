//! Lets the owner create personal invitations.
//!
//! An *identity* stands for a user of another chat whose history was imported. A *personal
//! invitation* is a link for one identity, with which that user joins this chat and takes the
//! identity over. [`super::claim`] has that second step.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::secret::Secret;

/// The maximum number of identities in one request.
pub const INVITEES_MAX: usize = 100;

/// Requests a personal invitation for each of these imported identities. Only the owner can do
/// this. Bots, deactivated users and identities that are already assigned are skipped. If an
/// identity already has a valid invitation, that is returned with its expiry unchanged.
///
/// - Response: `PersonalInvitations` (108), then `Done`.
#[request(163, Changes, response = PersonalInvitations)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InviteIdentities {
    /// The placeholder accounts of up to [`INVITEES_MAX`] identities.
    pub identities: Vec<AccountId>,
    /// The expiry of new invitations, in Unix milliseconds.
    pub until_ms: u64,
}

/// The response to [`InviteIdentities`].
#[update(108)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PersonalInvitations {
    /// The URLs from which the client builds each invitation's links: one for native clients, then
    /// one for browsers if any server has a web app.
    pub base_urls: Vec<String>,
    /// The invitations, in the order of the request.
    pub invitations: Vec<PersonalInvitation>,
}

/// The invitation for one imported identity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct PersonalInvitation {
    /// The identity's placeholder account.
    pub identity: AccountId,
    /// The secret with which the invitation's links end.
    pub secret: Secret,
    /// When the invitation expires, in Unix milliseconds.
    pub expires_ms: u64,
}

//! Lets the owner list imported identities and assign them to accounts.
//!
//! An *identity* stands for a user of another chat whose history was imported. It has a placeholder
//! `AccountId`, which is the author of its messages, but nobody can log in to it. The account that
//! an identity is assigned to is its *holder*, which gets the identity's messages and rooms. A
//! *personal invitation* is a link with which a user takes over one identity.
//!
//! [`IdentityList`] has a custom encoding. The identities come first, without their
//! [`IdentityDetails`]. A *trailer* follows with the details of each, in the same order. Servers
//! before minor version 5 send no trailer, and older clients ignore it.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::FeatureUpdate;
use crate::features::invite::InvitationId;
use crate::types::id::AccountId;
use crate::types::to_bytes;
use crate::wire::session::RawUpdate;

/// The maximum number of identities that one account can hold.
pub const HELD_MAX: usize = 64;

/// Lists imported identities. Only the cluster's owner can do this.
///
/// - Response: `IdentityList` (43) chunks with up to 5,000 identities in all, then `Done`.
#[request(69, Reads, response = IdentityList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListIdentities {
    /// The list continues after the identity with this ID. The ID 0 starts at the beginning.
    pub after: AccountId,
}

/// Assigns an imported identity to an account, which replaces any previous holder. Only the
/// cluster's owner can do this.
///
/// - Response: `Done`, once the linked servers have the change.
#[request(70, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AssignIdentity {
    /// The identity.
    pub identity: AccountId,
    /// The new holder, or `None` to leave the identity unassigned.
    pub account: Option<AccountId>,
}

/// One chunk of the response to [`ListIdentities`], sorted by ID.
#[update(43, custom_encoding)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct IdentityList {
    /// The identities.
    pub identities: Vec<ImportedIdentity>,
}

/// An identity's entry in an [`IdentityList`].
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedIdentity {
    /// The identity's placeholder account.
    pub id: AccountId,
    /// Who the user was in the other chat.
    pub profile: IdentityProfile,
    /// The holder's account and name, or `None` if the identity is unassigned.
    pub holder: Option<(AccountId, String)>,
    /// How many public rooms the identity is in.
    pub public_rooms: u32,
    /// How many private rooms and direct conversations the identity is in.
    pub private_rooms: u32,
    /// The details from the list's trailer. They are empty if the server sent no trailer.
    #[serde(skip)]
    pub details: IdentityDetails,
}

/// What the owner needs to tell identities apart, and to invite their users.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IdentityDetails {
    /// The full name; empty if unknown.
    pub full_name: String,
    /// The user's email address, and whether they were still active.
    pub contact: IdentityContact,
    /// The ID and the expiry, in Unix milliseconds, of each valid personal invitation. There are
    /// several only if they were created concurrently.
    pub invitations: Vec<(InvitationId, u64)>,
}

/// The imported identities that the user holds, whose messages count as the user's own. Once the
/// cluster has assigned any identity, sessions that follow their account receive this.
#[update(44)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OwnIdentities {
    /// The identities' placeholder accounts.
    pub identities: Vec<AccountId>,
}

impl FeatureUpdate for IdentityList {
    fn to_raw(&self) -> RawUpdate {
        let trailer: Vec<_> = self.identities.iter().map(|identity| &identity.details).collect();
        RawUpdate { number: Self::NUMBER, what: to_bytes(&(self, trailer)) }
    }

    fn read(update: &RawUpdate) -> Option<Self> {
        if update.number != Self::NUMBER {
            return None;
        }

        let (mut list, trailer_bytes) = postcard::take_from_bytes::<Self>(&update.what).ok()?;

        // An older server sends no trailer, which leaves the details empty.
        let trailer: Vec<IdentityDetails> = postcard::from_bytes(trailer_bytes).unwrap_or_default();
        for (identity, details) in list.identities.iter_mut().zip(trailer) {
            identity.details = details;
        }
        Some(list)
    }
}

/// How to reach an identity's user. Only the owner sees this. It is personal data, so it is stored
/// in the identity's own room, and is erased with the identity.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct IdentityContact {
    /// The email address; empty if unknown.
    pub email: String,
    /// Whether the user was deactivated in the other chat. If so, they get no personal invitation.
    pub is_deactivated: bool,
}

/// Who an identity's user was in the other chat. This is personal data too, and is stored like an
/// [`IdentityContact`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct IdentityProfile {
    /// The user's name in the other chat.
    pub name: String,
    /// The chat from which the user was imported.
    pub source: String,
    /// The user's ID in the other chat.
    pub source_id: String,
    /// Whether the user was a bot.
    pub is_bot: bool,
}

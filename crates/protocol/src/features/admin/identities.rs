//! Listing imported identities and assigning them to accounts.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::FeatureUpdate;
use crate::features::invite::InvitationId;
use crate::types::id::AccountId;
use crate::types::to_bytes;
use crate::wire::session::RawUpdate;

/// The maximum number of identities that one account can hold.
pub const HELD_MAX: usize = 64;

/// Lists imported identities for the cluster's owner, up to [`LIST_ENTRIES_MAX`](crate::features::admin::census::LIST_ENTRIES_MAX) at a time. Answered
/// by [`IdentityList`] chunks, then `Done`.
///
/// - Response: `IdentityList` (43) chunks with up to 5,000 identities in all, then `Done`.
#[request(69, Reads, response = IdentityList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListIdentities {
    /// Continues after this identity; 0 starts at the beginning.
    pub after: AccountId,
}

/// Assigns an identity to an account, in place of any earlier one. Only the cluster's owner can do this.
///
/// - Response: `Done`, once the linked servers have the change.
#[request(70, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AssignIdentity {
    /// The identity.
    pub identity: AccountId,
    /// Its new holder, or `None` for nobody.
    pub account: Option<AccountId>,
}

/// One chunk of the list, sorted by ID.
#[update(43, custom_encoding)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct IdentityList {
    /// The identities.
    pub identities: Vec<ImportedIdentity>,
}

/// An identity in the list.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedIdentity {
    /// Its placeholder account, which is the author of its messages.
    pub id: AccountId,
    /// Who it was in the other chat.
    pub profile: IdentityProfile,
    /// The account that holds it, and that account's name.
    pub holder: Option<(AccountId, String)>,
    /// How many public rooms it is in.
    pub public_rooms: u32,
    /// How many private rooms and direct conversations it is in.
    pub private_rooms: u32,
    /// What follows the chunk from version 5 on.
    #[serde(skip)]
    pub details: IdentityDetails,
}

/// What the owner needs to tell identities apart and to invite them.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IdentityDetails {
    /// The full name; empty if unknown.
    pub full_name: String,
    /// The email address, and whether to invite them.
    pub contact: IdentityContact,
    /// The valid personal invitations, with their expiry in Unix milliseconds. Only concurrent requests create several.
    pub invitations: Vec<(InvitationId, u64)>,
}

/// The identities whose messages are the recipient's own. Sent to an account's followers once the
/// cluster has assigned any.
#[update(44)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct OwnIdentities {
    /// Their placeholder accounts.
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

        let (mut list, trailer) = postcard::take_from_bytes::<Self>(&update.what).ok()?;
        let trailer: Vec<IdentityDetails> = postcard::from_bytes(trailer).unwrap_or_default();
        for (identity, details) in list.identities.iter_mut().zip(trailer) {
            identity.details = details;
        }
        Some(list)
    }
}

/// What only the owner sees of an identity. It is personal data, stored in the identity's own room.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct IdentityContact {
    /// The email address; empty if unknown.
    pub email: String,
    /// Whether the account was deactivated in the other chat.
    pub is_deactivated: bool,
}

/// Who an identity was in the other chat. It is personal data, stored in the identity's own room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct IdentityProfile {
    /// The user's name there.
    pub name: String,
    /// The chat that it was imported from.
    pub source: String,
    /// The user's ID there.
    pub source_id: String,
    /// Whether it was a program.
    pub is_bot: bool,
}
